/* services/credentials/web_secrets.h - the secrets for web logins, shared by all nodes that hold the system account
 * (queue/signing.h). Calls may block. */
#ifndef SERVICES_CREDENTIALS_WEB_SECRETS_H
#define SERVICES_CREDENTIALS_WEB_SECRETS_H

#include "queue/signing.h"
#include "services/system/cluster_table.h"

struct web_secrets {
	struct table_records records;
	struct view at[SECRETS_MAX]; /* the first is used for signing */
	unsigned n;
};

/* Reads the secrets; finish `out` even on failure.  FAIL_REFUSED: not held here; `why` names a node that holds them. */
enum fail web_secrets_read(struct node_host *host, struct web_secrets *out, struct failure *why);
/* The same, but creates the first secret if there is none.  May also fail like cluster_table_check. */
enum fail web_secrets_ensure(struct node_host *host, struct web_secrets *out, struct failure *why);
void web_secrets_finish(struct web_secrets *s);

#endif
