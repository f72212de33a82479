/* node/tls/acme_dns.h - answers ACME's dns-01 challenge (RFC 8555 8.4) through the zone's DNS provider.  Calls block.
 */
#ifndef NODE_TLS_ACME_DNS_H
#define NODE_TLS_ACME_DNS_H

#include "lib/base/periodic.h"
#include "node/node_state.h"

/* Publishes the TXT record for the host `name`, and waits until the resolver sees it.  After two minutes it returns
 * anyway: the resolver may have cached the record's absence, but the CA asks the zone's own servers. */
enum fail acme_dns_publish(struct node *n, struct periodic *job, const char *name, struct view value,
			   struct failure *why);
/* Removes the record.  A failure is logged; the next order for that name then removes it. */
void acme_dns_withdraw(struct node *n, const char *name);

#endif
