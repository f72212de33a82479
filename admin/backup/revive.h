/* admin/backup/revive.h - gives a holder the backup's state of an account that no server has.
 *
 * The account goes on from that state as after a rollback, with its mailboxes, UIDs, filters, shares and keys.  So a
 * sealed user stays sealed, and a laptop merges what it has beyond the backup.
 *
 * (V1) The state comes without its messages, as it does from a peer, and the account is incomplete until heal.h has
 *      fetched them.  An interruption leaves no state, or one that the next restore completes.
 * (V2) A node that had the account before serves it only once (M3) of replicate/mover.h allows that.
 * (V3) Queued mail may have been sent since the backup, so it is held before its messages arrive. */
#ifndef ADMIN_BACKUP_REVIVE_H
#define ADMIN_BACKUP_REVIVE_H

#include "admin/command_table.h"

/* Stores `state`, which is read through `backup`, and waits until this node serves the account.  *n_held: (V3).
 * Blocks for long.  FAIL_REFUSED: going on from this state would assign UIDs twice.  FAIL_CONFLICT: a state has
 * arrived meanwhile.  Otherwise fails as `backup` and objstore_commit do. */
enum fail backup_revive(struct command_ctx *ctx, struct view user, const struct home *state, struct source *backup,
			size_t *n_held, struct failure *why);
/* (V3) for an account that this node has: if it is incomplete, as after an interruption, holds the queued mail of
 * `state` whose messages are yet to come.  Fails as queue_change_apply. */
enum fail backup_revive_resume(struct command_ctx *ctx, struct view user, const struct home *state,
			       struct source *backup, size_t *n_held, struct failure *why);

#endif
