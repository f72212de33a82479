/* admin/backup/holders.h - backups of a cluster that places users, so that no node has all mail.
 *
 * One node still makes the run, and only it uses the target.  It asks the servers in turn to upload, through it, the
 * accounts that the run does not have yet (share.h).  So a run is a backup of the whole cluster, as it is without
 * placement.  All calls block. */
#ifndef ADMIN_BACKUP_HOLDERS_H
#define ADMIN_BACKUP_HOLDERS_H

#include "admin/backup/state.h"

/* As backup_run, with the accounts of all servers.  Names the accounts that are left out, in the log and to the
 * command's caller. */
enum fail backup_run_on_holders(struct command_ctx *ctx, struct backup *b, struct backup_result *out,
				struct failure *why);

/* A path is usually a target on one host only, but any holder may need it.  If the cluster places users, replaces
 * b->target with that of the server that has the last backup there, or else of any that has the target.  `b` must have
 * its callbacks. */
void backup_locate_target(struct node_host *h, const struct backups *settings, struct backup *b);

#endif
