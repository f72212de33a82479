/* admin/backup/share.h - what a server does for another node's backup commands: it uploads its share of the accounts,
 * or operates a target on its own disk (docs/internals/format.md, "Backups across holders"). */
#ifndef ADMIN_BACKUP_SHARE_H
#define ADMIN_BACKUP_SHARE_H

#include <jansson.h>

#include "replicate/cluster/host.h"
#include "replicate/cluster/pass.h"

#define BACKUP_SHARE_SERVICE  "backup-share"
#define BACKUP_TARGET_SERVICE "backup-target"
#define BACKUP_SIZE_QUERY     "backup-size"

struct backup;

/* Which copies of accounts a server uploads.  The numbers are part of the protocol. */
enum backup_round {
	BACKUP_ROUND_SERVED, /* those that it serves, if no message is missing */
	BACKUP_ROUND_COPIES, /* those that it replicates in any role, likewise */
	BACKUP_ROUND_GAPS,   /* those that it serves, as they are */
	BACKUP_ROUNDS
};

/* Uploads to b->target the accounts that the request still needs.  FAIL_REFUSED: the request is invalid.  Also fails as
 * backup_send_share.  Blocks. */
enum fail backup_share_upload(struct node_host *h, struct backup *b, json_t *request, json_t **answer,
			      struct failure *why);

/* Each handles a call of its service, and closes the connection.  They block for a long time. */
void backup_serve_share(struct node_host *h, struct pass_conn *c);
void backup_serve_target(struct node_host *h, struct pass_conn *c);

/* The cluster_query_handler for backup_mail_size. */
enum fail backup_size_answer(struct node_host *h, const json_t *request, json_t **answer, struct failure *why);

#endif
