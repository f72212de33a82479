/* admin/backup/recovery.h - what a recovered server remembers until `recovery finish`: the file DATA/recovery.
 *
 * It is a JSON object, written by `setup --recover`:
 *
 *     time, backup   of the recovery, and of its backup; seconds since 1970
 *     notes          an array of sentences: what differs from the lost server
 *     listeners      the lost server's addresses, as in struct saved_server
 *     returned       by node id: when that laptop or server had first handed in all its changes
 *
 * All else that remains to be done follows from the node's state (command_recovery.c).  Calls block on disk. */
#ifndef ADMIN_BACKUP_RECOVERY_H
#define ADMIN_BACKUP_RECOVERY_H

#include <jansson.h>

#include "replicate/cluster/host.h"

/* Returns the object; NULL if there is no unfinished recovery. */
json_t *recovery_read(const char *data);
/* These two fail as datafile_replace does. */
enum fail recovery_write(const char *data, const json_t *recovery, struct failure *why);
enum fail recovery_remove(const char *data, struct failure *why);

/* Returns when the peer has returned: now if it just has, and 0 if it has not. */
int64_t recovery_return_time(const json_t *recovery, const struct peer_status *peer, int64_t now_s);

/* If a recovery is unfinished, adds the job that notes who returns, and announces this host's addresses. */
void recovery_job_start(struct node_host *host);

#endif
