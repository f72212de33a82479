/* admin/backup/omit_transient.h - keeps the queued mail of sealed users (queue/transient.h) out of backups, where it
 * would stay readable for as long as they are kept. */
#ifndef ADMIN_BACKUP_OMIT_TRANSIENT_H
#define ADMIN_BACKUP_OMIT_TRANSIENT_H

#include "replicate/cluster/host.h"

/* If the account's state *commit has such queue entries or keys, replaces it with a new commit that lacks them, and
 * moves its PIN_BACKUP there.  No ref moves.  FAIL_CORRUPT: the account is damaged.  Also fails as objstore_commit
 * does.  Blocks. */
enum fail backup_omit_transient(void *node_host, struct oid *commit, struct failure *why);

#endif
