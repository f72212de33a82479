/* queue/mx.h - finds the MX hosts of a domain, their order and their TLS requirements.
 *
 * RFC 5321 5.1, RFC 7505 (null MX), RFC 7672 2.2 (DANE).  Pure except for the DNS callback; blocks if the callback
 * does. */
#ifndef QUEUE_MX_H
#define QUEUE_MX_H

#include "lib/base/fail.h"
#include "lib/base/rng.h"
#include "lib/net/dns.h"
#include "lib/net/tls_demand.h"

#define MX_TRIED_HOSTS_MAX 10u /* tried per domain; ours */
#define MX_ADDRESSES_MAX   8u  /* tried per host; ours */
#define MX_TROUBLE_MAX     3u  /* hosts with failed, often slow, lookups before giving up */

struct mx_env {
	/* As dns_ask (lib/net/dns.h). */
	void (*ask)(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out);
	void *ctx;
	struct rng *rng;        /* shuffles hosts of equal preference */
	const struct view *own; /* host names of this node and of nodes with the same mail */
	size_t n_own;
};

struct mx_host {
	struct view name;       /* in lower case, without the final dot */
	struct view *addresses; /* 4 or 16 bytes each, in the order to try */
	size_t n_addresses;
	struct tls_demand tls; /* applies if TLS is used */
	bool needs_tls;        /* false: fall back to cleartext if the host offers no TLS */
};

struct mx_hosts {
	struct mx_host *hosts; /* in the order to try; at least one */
	size_t n;
};

/* Finds the hosts for `domain`, spelled as in an address.  `out` is allocated in `arena`.  FAIL_REFUSED: the domain
 * permanently accepts no mail.  FAIL_LATER: temporary DNS failure.  `why` is worded for the sender. */
enum fail mx_find(const struct mx_env *w, struct view domain, struct arena *arena, struct mx_hosts *out,
		  struct failure *why);

#endif
