/* lib/dnscheck/lead.h - finds the servers to which the DNS now leads mail clients, or a domain's mail.
 *
 * Needs only `hosts` and `client_host` of the facts.  Blocks if the DNS source does; the results live in `arena`. */
#ifndef LIB_DNSCHECK_LEAD_H
#define LIB_DNSCHECK_LEAD_H

#include "lib/dnscheck/zone.h"

struct zone_lead {
	bool *to;           /* for each of the hosts: the records name it, or have an address of its name */
	unsigned ttl_s;     /* the longest of the records; a resolver's cache gives the time that is left */
	bool is_unknown;    /* a lookup has failed, so `to` may lack a host */
	bool is_host_entry; /* the local router answers with a server's private address, and hides the public records */
};

struct zone_lead zone_lead_of_client_host(const struct dns_source *w, const struct zone_facts *f, struct arena *arena);
/* Follows the MX records or, without any, the addresses of the domain itself (RFC 5321 5.1). */
struct zone_lead zone_lead_of_mail(const struct dns_source *w, const struct zone_facts *f, struct view domain,
				   struct arena *arena);

#endif
