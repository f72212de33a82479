/* lib/base/domain.h - host names, and the domains of mail addresses. */
#ifndef LIB_BASE_DOMAIN_H
#define LIB_BASE_DOMAIN_H

#include "lib/base/mem.h"

/* True if `domain` is acceptable as one of our names: dot-separated labels of letters, digits, '-' and UTF-8, 1..63
 * bytes each in ASCII form, SMTP_DOMAIN_MAX bytes in all. Characters that affect the surrounding text (view_steers) are
 * invalid. */
bool domain_is_valid(struct view domain);
/* True if the last label is a number, as in an IP address.  No top-level domain is (RFC 3696 2). */
bool domain_is_numeric(struct view domain);
/* True if `name` is `domain` or a subdomain of it, in any ASCII case.  Nothing is within an empty domain. */
bool domain_is_within(struct view name, struct view domain);

/* The following results live in `arena`. */

/* Returns `name` with its ASCII letters in lower case, and without a final dot. */
struct view domain_normalize(struct view name, struct arena *arena);
/* Returns the name of an IP address of 4 or 16 bytes in `zone`: "7.2.0.192.ZONE"; for IPv6, the 32 nibbles. */
struct view domain_of_address(struct view address, struct view zone, struct arena *arena);
/* The same in the zone of reverse DNS: "7.2.0.192.in-addr.arpa". */
struct view domain_reverse_dns(struct view address, struct arena *arena);

#endif
