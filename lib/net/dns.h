/* lib/net/dns.h - a DNSSEC-validating resolver.
 *
 * Answers are cached for their TTL, up to a few MB in all. Calls wait (lib/base/fiber.h), and are safe from any
 * thread. libunbound runs its own thread here: never fork after dns_create, except to exec at once. */
#ifndef LIB_NET_DNS_H
#define LIB_NET_DNS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/clock.h"
#include "lib/base/mem.h"
#include "lib/base/view.h"

#define DNS_TIMEOUT_MS  10000  /* total timeout of one query */
#define DNS_GRACE_MS    300000 /* validation stays on this long after a resolver stops returning keys; ours */
#define DNS_RECORDS_MAX 256u   /* per answer; ours: further records are ignored */

enum dns_type {
	DNS_A = 1,
	DNS_CNAME = 5,
	DNS_PTR = 12,
	DNS_MX = 15,
	DNS_TXT = 16,
	DNS_AAAA = 28,
	DNS_SRV = 33,
	DNS_TLSA = 52,
};

enum dns_outcome {
	DNS_FOUND,
	DNS_NO_DATA,  /* the name exists, without such records         */
	DNS_NO_NAME,  /* NXDOMAIN, or the name is invalid */
	DNS_TEMPFAIL, /* timeout or SERVFAIL: retry later */
	DNS_BOGUS,    /* the signatures are missing or wrong           */
};

struct dns_record {
	uint16_t preference;             /* MX */
	uint16_t priority, weight, port; /* SRV */
	struct view name; /* MX, CNAME, PTR, SRV: in lower case, without the final dot; the root is empty */
	/* A, AAAA: 4 or 16 bytes. TXT: its strings, concatenated. TLSA: usage, selector and matching type, one byte
	 * each, then the association data. */
	struct view data;
};

struct dns_answer {
	enum dns_outcome outcome;
	bool secure; /* validated by DNSSEC; also for a negative answer */
	unsigned ttl_s;
	struct view canonical; /* the end of the CNAME chain; the queried name if it is not an alias */
	struct dns_record *at;
	size_t n;
	const char *trouble; /* error text for users; NULL on success */
};

/* If `servers` strip signatures or refuse key queries, `others` are queried instead, and `servers` only for names that
 * `others` do not know, which may be local. No other server is queried. Without `servers`, the two sets are the
 * resolvers of /etc/resolv.conf and the public DNS. */
struct dns_settings {
	const char *const *servers; /* "127.0.0.1@5353", "192.0.2.1" */
	unsigned n_servers;
	const char *const *others;
	unsigned n_others;
	const char *anchors;          /* file of trust anchors, DNSKEY or DS; NULL: the root's */
	unsigned patience_ms;         /* 0: DNS_TIMEOUT_MS */
	const atomic_bool *cancelled; /* once set, queries soon end as DNS_TEMPFAIL; borrowed, may be NULL */
	struct clock *clock;          /* for the intervals at which the servers are tested again; NULL: the system's */
	bool quiet;                   /* do not log `dnssec-unavailable`: for short-lived instances */
};

struct dns;

/* Copies the settings. Sends no query yet. */
struct dns *dns_create(const struct dns_settings *s);
/* No query may be in progress. */
void dns_destroy(struct dns **d);

/* Looks up `name`, which may be UTF-8 and may end with a dot. Always fills `out`; the answer lives in `arena`. */
void dns_ask(struct dns *d, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out);
/* As dns_ask, for a resumable job (lib/base/resumable.h), which holds no thread meanwhile. */
void dns_await(struct dns *d, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out);
/* True while the resolver is answering, but has a backlog that further queries would only lengthen.  Queries that hang
 * are no backlog.  Does not block. */
bool dns_is_congested(struct dns *d);

/* Returns the ASCII form of `name`: xn--mller-kva.example for müller.example. NULL: the name is invalid. */
const char *dns_ascii_name(struct view name, struct arena *arena);

/* A source of DNS answers: dns_ask, or a mock. */
struct dns_source {
	void (*ask)(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out);
	void *ctx;
};

/* True if answers are validated by DNSSEC. False: there was no query yet, or neither the configured resolvers nor the
 * root servers return signatures, so no answer is `secure`. This is retested every few minutes. */
bool dns_is_validating(struct dns *d);

#endif
