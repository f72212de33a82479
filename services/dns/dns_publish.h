/* services/dns/dns_publish.h - publishes a domain's DNS records at its provider (lib/dnspublish/plan.h).  Calls block
 * on the network, until they are cancelled or the node stops. */
#ifndef SERVICES_DNS_DNS_PUBLISH_H
#define SERVICES_DNS_DNS_PUBLISH_H

#include "lib/base/cancel.h"
#include "services/dns/dns_table.h"

struct dns_publication {
	struct node_host *host;
	struct cancel cancel;
	struct arena arena;
	struct dns_domain domain;
	struct provider_zone *zone;
	struct plan plan;
	bool is_unattended; /* as in struct plan_request */
};

void dns_publication_init(struct dns_publication *p, struct node_host *host, struct cancel cancel);
void dns_publication_finish(struct dns_publication *p);

/* Reads the settings of the domain that `word` names into p->domain.  FAIL_NOTFOUND: the domain is not ours. */
enum fail dns_publication_load(struct dns_publication *p, const char *word, struct failure *why);
/* The same for a domain with the closest zone around the host `name`; if p->is_unattended, only for one whose records
 * are published.  FAIL_NOTFOUND: there is none. */
enum fail dns_publication_load_around(struct dns_publication *p, struct view name, struct failure *why);
/* Opens the zone that contains `name` with the domain's account.  FAIL_REFUSED also if it has none. */
enum fail dns_publication_open(struct dns_publication *p, struct view name, struct failure *why);
/* Opens the domain's zone and fills in p->plan.  Changes nothing. */
enum fail dns_publication_plan(struct dns_publication *p, struct failure *why);
/* Carries out p->plan, and logs its changes. */
enum fail dns_publication_apply(struct dns_publication *p, struct failure *why);

/* Adds the names of the domain's DKIM records that no message in transit can need any more. */
void dns_publish_list_expired_keys(struct node_host *host, const struct table_records *keys, struct view domain,
				   struct arena *arena, struct plan_line **names);

/* The full nodes, as this node sees them. */
struct dns_quorum {
	unsigned members, current; /* current: this node, and those that it is connected to and has caught up with */
	bool is_first;             /* no current node in `capable` has a lower id */
};
/* `capable` holds the records of DNS_NODES_TABLE.  Does not block. */
struct dns_quorum dns_publish_quorum(struct node_host *host, const struct table_records *capable);

#endif
