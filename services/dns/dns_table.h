/* services/dns/dns_table.h - each domain's DNS provider, the records that we have published there, and its MTA-STS
 * mode: a table of the system account (docs/internals/format.md, "The cluster's home"). */
#ifndef SERVICES_DNS_DNS_TABLE_H
#define SERVICES_DNS_DNS_TABLE_H

#include "lib/dnspublish/plan.h"
#include "replicate/cluster/abilities.h"
#include "services/system/cluster_table.h"

#define DNS_TABLE VIEW(".dns") /* a record for each domain, in ASCII */
/* In a record of DNS_NODES_TABLE; "yes": the server is being replaced, and its addresses are to leave `client_host`. */
#define DNS_UNLISTED_KEY "unlisted"

struct dns_domain {
	struct view name;
	struct provider_account account; /* provider is NULL if the domain has none */
	struct view zone;                /* the apex of the zone that contains the domain */
	bool is_automatic;               /* the records have been published, and are kept up to date */
	bool enforces_sts;
	struct plan_line *claims;
};

/* Parses a record, which may be NULL.  *out lives in `arena`.  Does not block. */
void dns_table_parse(const struct record *r, struct view name, struct arena *arena, struct dns_domain *out);

/* The remaining calls block, and fail as those of cluster_table.h. */
enum fail dns_table_read(struct node_host *host, struct view name, struct arena *arena, struct dns_domain *out,
			 struct failure *why);
/* Stores d->account, d->zone and d->is_automatic.  The claims stay, for a provider that is connected later. */
enum fail dns_table_set_account(struct node_host *host, const struct dns_domain *d, struct failure *why);
enum fail dns_table_set_automatic(struct node_host *host, struct view name, struct failure *why);
enum fail dns_table_set_sts(struct node_host *host, struct view name, bool enforces, struct failure *why);
/* Adds the claims (`kind` '+') or drops them ('-'). */
enum fail dns_table_change_claims(struct node_host *host, struct view name, char kind, const struct plan_line *claims,
				  struct failure *why);

#endif
