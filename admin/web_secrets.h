/* admin/web_secrets.h - the secrets of logins by browser, which all nodes share that hold the cluster's home
 * (queue/signing.h).  All blocks. */
#ifndef ADMIN_WEB_SECRETS_H
#define ADMIN_WEB_SECRETS_H

#include "admin/cluster_table.h"
#include "queue/signing.h"

struct web_secrets {
	struct table_records records;
	struct view at[SECRETS_MAX]; /* that to sign with first */
	unsigned n;
};

/* FAIL_REFUSED: this node does not hold them; names one that does.  Finish it in any case. */
FAIL_CHECK enum fail web_secrets_read(struct command_ctx *ctx, struct web_secrets *out, struct failure *why);
/* The same, and makes the first one if there is none yet.  Also as cluster_table_check. */
FAIL_CHECK enum fail web_secrets_need(struct command_ctx *ctx, struct web_secrets *out, struct failure *why);
void web_secrets_finish(struct web_secrets *s);

#endif
