/* lib/dnscheck/address.h - looks up the IP addresses of a name. */
#ifndef LIB_DNSCHECK_ADDRESS_H
#define LIB_DNSCHECK_ADDRESS_H

#include "lib/net/dns.h"

#define ZONE_ADDRESSES_MAX 32u /* per name; ours: further addresses are ignored */

struct zone_addresses {
	struct view at[ZONE_ADDRESSES_MAX]; /* 4 or 16 bytes each */
	size_t n;
	struct view canonical; /* the end of the CNAME chain */
	unsigned ttl_s;        /* the longest of the records that were found */
	bool silent;           /* a lookup failed */
	bool bogus;            /* a lookup failed DNSSEC validation */
	bool secure;           /* validated by DNSSEC */
};

/* All of `out` lives in `arena`. */
void zone_addresses_find(const struct dns_source *w, struct view name, struct arena *arena, struct zone_addresses *out);
bool zone_addresses_have(const struct zone_addresses *a, struct view address);
/* True if clients of `name` may reach this node: it shares an address with `self`, or with `client_host` (may be
 * empty). */
bool zone_name_leads_here(const struct dns_source *w, struct view name, struct view self, struct view client_host,
			  struct arena *arena);
/* True for an address that other networks cannot reach. */
bool zone_address_is_private(struct view a);
bool zone_addresses_have_public(const struct zone_addresses *a);
/* Parses an IPv4 or IPv6 address into 4 or 16 bytes, allocated in `arena`; empty: the text is no address. */
struct view zone_address_read(struct view text, struct arena *arena);
/* Returns the address as text, allocated in `arena`. */
struct view zone_address_text(struct view address, struct arena *arena);

#endif
