/* replicate/erasure/seal_erase.h - erases what sealed accounts have left readable on this node (sealing.h).
 *
 * The accounts must have no plain message.  An erasure reads the whole store, so it serves many accounts at once. */
#ifndef REPLICATE_ERASURE_SEAL_ERASE_H
#define REPLICATE_ERASURE_SEAL_ERASE_H

#include "mailbox/seal/seal_progress.h"
#include "replicate/erasure/purging.h"

struct seal_erase_task {
	struct view user;
	struct seal_eraser self;
	struct seal_erasure erasure; /* as read from the account */
	struct failure result;       /* set by seal_erase; as of objstore_erase */
};

/* Sets *is_due if this node must call seal_erase.  If it only has to look for plaintext, it does, and records the
 * outcome in the account.  Reads no other account.  Blocks.  FAIL_AGAIN: the account is still being fetched. */
enum fail seal_erase_check(struct node_host *host, const struct seal_erase_task *t, bool *is_due, struct failure *why);

/* Erases, and confirms that in the accounts.  After a failure or a crash, a later call finishes the work.  Returns how
 * many of the tasks, from the first on, have a result: at least one.  Blocks for long. */
size_t seal_erase(const struct purging_node *node, struct seal_erase_task **tasks, size_t n);

#endif
