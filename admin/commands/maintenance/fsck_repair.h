/* admin/commands/maintenance/fsck_repair.h - the two ways in which `fsck --repair` handles a damaged or missing object:
 * it fetches a copy, or it accepts the loss.  Both block for a long time. */
#ifndef ADMIN_COMMANDS_MAINTENANCE_FSCK_REPAIR_H
#define ADMIN_COMMANDS_MAINTENANCE_FSCK_REPAIR_H

#include "admin/command_table.h"

/* Where copies come from: the other nodes, and then the backup if the command was given its key (fsck_sources.c). */
struct fsck_sources;

/* FAIL_REFUSED: an address or the key is malformed.  `ctx` and `args` are borrowed. */
enum fail fsck_sources_open(struct command_ctx *ctx, const struct command_args *args, struct fsck_sources **out,
			    struct failure *why);
void fsck_sources_close(struct fsck_sources **s);
/* Stores a copy of each object for which one is found, and sets came[i], which must start as false.  Fails if the
 * backup cannot be read, or the store cannot be written. */
enum fail fsck_sources_fetch(struct fsck_sources *s, struct oid *ids, bool *came, unsigned n, struct failure *why);

/* Moves the ref of a stopped node to a state without the lost objects (mailbox/salvage.h), and prints what is lost.
 * Salvage the directory before the accounts.  FAIL_REFUSED: the cluster has other members (fsck_salvage.c). */
enum fail fsck_salvage(struct command_ctx *ctx, const char *ref, struct failure *why);
/* True if the directory in the store can be read, and does not know this node's key. */
bool fsck_key_is_lost(const struct node_host *h);
/* Makes a stopped node whose key was lost a member again, under its new key.  FAIL_REFUSED: as fsck_salvage. */
enum fail fsck_adopt_key(const struct node_host *h, struct failure *why);

#endif
