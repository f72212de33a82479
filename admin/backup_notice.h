/* admin/backup_notice.h - postmaster hears by mail that backups have stopped: few people ask for a status every day. */
#ifndef ADMIN_BACKUP_NOTICE_H
#define ADMIN_BACKUP_NOTICE_H

#include "cluster/host.h"

/* Puts a message into the INBOX of the users who are postmaster of the first domain.  They get one a day, whichever
 * nodes call this how often.  `late` says how late the backups are, `trouble` why the last attempt failed.  Blocks. */
FAIL_CHECK enum fail backup_notice_send(struct node_host *host, const char *late, const char *trouble,
					struct failure *why);

#endif
