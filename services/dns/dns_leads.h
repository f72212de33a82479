/* services/dns/dns_leads.h - tells whether the DNS still depends on a server, and whether it shows its successor. */
#ifndef SERVICES_DNS_DNS_LEADS_H
#define SERVICES_DNS_DNS_LEADS_H

#include "lib/base/cancel.h"
#include "replicate/cluster/host.h"

/* Where `client_host`, or a domain's MX records, lead. */
struct dns_lead {
	struct dns_lead *next; /* NULL: the last */
	struct view name;      /* in ASCII */
	bool is_mx;

	bool to_server;
	bool only_to_server; /* and to no other server that can be reached; hosts outside the cluster do not count */
	bool to_successor;
	unsigned ttl_s; /* the longest of the records; a resolver's cache gives the time that is left */

	bool is_unknown; /* a lookup has failed, so the records may lead to more servers */
	/* The local router answers for the name with a server's private address.  The fields describe that entry, and
	 * only a node in another network sees the public records. */
	bool is_host_entry;
};

/* Looks up `client_host`, if it is set, and then the MX records of each domain, without a cache of its own. `successor`
 * may be NULL.  *first lives in `arena`, and is NULL on a node that no DNS can lead to: a test installation on
 * loopback, or a cluster without a fully qualified name.  Blocks on the DNS; after two timeouts in a row, the rest is
 * unknown. */
enum fail dns_leads_find(struct node_host *host, struct cancel cancel, const struct node_id *server,
			 const struct node_id *successor, struct arena *arena, struct dns_lead **first,
			 struct failure *why);

#endif
