/* admin/backup/relay.h - a backup target that another node operates, over a call of replicate/cluster/pass.h
 * (docs/internals/format.md, "Backups across holders").  All functions but backup_relay_open block. */
#ifndef ADMIN_BACKUP_RELAY_H
#define ADMIN_BACKUP_RELAY_H

#include "backup/target.h"
#include "replicate/cluster/pass.h"

#define RELAY_JSON_MAX (128u << 20) /* bytes; ours: a million accounts, or as many files */

/* Using the target. */

/* Takes the connection, which backup_target_close closes.  Once it is broken, every call fails with FAIL_LATER. */
struct backup_target *backup_relay_open(struct pass_conn *c, enum backup_access access);
/* Tells the other node, every few seconds, that this one is still working.  False: the connection is broken. */
bool backup_relay_keep_alive(struct backup_target *t);
/* Ends backup_relay_serve at the other node with the object `answer`, which is taken, or with `outcome` if that is a
 * failure. */
void backup_relay_answer(struct backup_target *t, json_t *answer, const struct failure *outcome);

/* Operating it. */

/* Runs the other node's calls on `t` until that node answers, and fails as its answer says.  `answer` is NULL if none
 * is expected.  FAIL_LATER also: the connection has ended, or `t` was cancelled (backup_target_watch). */
enum fail backup_relay_serve(struct pass_conn *c, struct backup_target *t, json_t **answer, struct failure *why);

#endif
