/* lib/dnspublish/provider.h - reads and changes a DNS zone at its provider: a name server that accepts dynamic updates
 * (RFC 2136) signed with TSIG (RFC 8945), Cloudflare, or DigitalOcean.
 *
 * Names are in ASCII and lower case, without a final dot.  Calls block on the network.  FAIL_LATER: the provider is
 * unreachable or limits our rate.  FAIL_REFUSED: it rejects the credentials or the change. */
#ifndef LIB_DNSPUBLISH_PROVIDER_H
#define LIB_DNSPUBLISH_PROVIDER_H

#include "lib/base/cancel.h"
#include "lib/base/fail.h"
#include "lib/dnscheck/zone.h"

#define PROVIDER_TTL_S       3600u  /* of a new record set; ours */
#define PROVIDER_RECORDS_MAX 20000u /* in a zone that is read through an HTTP API; ours */

struct provider_account {
	const char *provider; /* "rfc2136", "cloudflare" or "digitalocean" */
	const char *endpoint; /* HOST:PORT of the name server, or the base URL of the API; "": the provider's own */
	const char *key;      /* "[ALGORITHM:]NAME" of the TSIG key, or "" */
	const char *secret;   /* the TSIG secret in base64, or the API token */
};

struct provider_record {
	struct provider_record *next;
	struct view name;
	enum dns_type type;
	struct view value; /* as in struct zone_entry (lib/dnscheck/zone.h): a TXT record's strings are joined */
	unsigned ttl_s;
	const char *handle; /* identifies an existing record to the provider */
	bool is_proxied;    /* resolvers get the address of the provider's HTTP proxy in its place */
};

/* Adds `after`, removes `before`, or replaces one with the other, which then have the same name and type. */
struct provider_change {
	struct provider_change *next;
	const struct provider_record *before; /* from provider_read, or NULL */
	const struct provider_record *after;  /* or NULL */
};

struct provider_zone;

/* Checks the form of the account.  Does not block. */
enum fail provider_check_account(const struct provider_account *a, struct failure *why);

/* Opens the closest zone that contains `name`.  `a` must outlive it.  FAIL_NOTFOUND: the account has no such zone. */
enum fail provider_open(const struct provider_account *a, struct view name, struct cancel cancel,
			struct provider_zone **out, struct failure *why);
void provider_close(struct provider_zone **z);
struct view provider_apex(const struct provider_zone *z);

/* Lends the A, AAAA, CNAME, MX, SRV and TXT records at exactly `name`, without wildcards, as they were when first read.
 * FAIL_NOTFOUND: the name is outside the zone, or delegated. */
enum fail provider_read(struct provider_zone *z, struct view name, const struct provider_record **first,
			struct failure *why);
/* Applies the changes: atomically, except at DigitalOcean, where a failure leaves the earlier ones applied.
 * FAIL_CONFLICT: a record set has changed since it was read. */
enum fail provider_apply(struct provider_zone *z, const struct provider_change *first, struct failure *why);

/* Returns "MX" for DNS_MX. */
const char *provider_type_name(enum dns_type type);
/* The reverse.  False: it is not a type that provider_read returns. */
bool provider_type_read(struct view name, enum dns_type *out);

#endif
