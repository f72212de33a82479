/* lib/dnscheck/zone.h - determines which DNS records a local domain needs, and whether they are published.
 *
 * Equivalent records count as correct, since administrators have reasons for those they already publish. Pure, except
 * for the DNS queries; blocks if they do. */
#ifndef LIB_DNSCHECK_ZONE_H
#define LIB_DNSCHECK_ZONE_H

#include "lib/dnscheck/address.h"

enum zone_group {
	ZONE_NEEDED, /* without it, mail is lost or refused */
	ZONE_BETTER,
	ZONE_LATER,
};
#define ZONE_GROUPS (ZONE_LATER + 1u)

enum zone_state {
	ZONE_CORRECT,
	ZONE_MISSING,
	ZONE_DIFFERS,
	ZONE_UNKNOWN, /* the lookup failed, or the answer cannot be evaluated */
	ZONE_STALE,   /* the record is published, and leads to a server that has left or cannot be reached */
};

/* What the records announce a server for. */
enum zone_role {
	ZONE_RECEIVER, /* MX and TLSA */
	ZONE_SERVER,   /* `client_host`, SRV, and the aliases for autoconfiguration and MTA-STS */
	ZONE_SENDER,   /* SPF and PTR */
	ZONE_ROLES,
};

enum zone_fitness {
	ZONE_FIT,      /* it needs the records of the role */
	ZONE_UNPROVEN, /* it needs none, but those that it has may stay */
	ZONE_UNFIT,    /* they must go */
};

/* What is known of the domain.  All names are in ASCII and lower case, without a final dot. */
struct zone_facts {
	struct view domain;
	const struct zone_host {
		struct view name;
		bool takes_mail;     /* other servers may be able to reach it, so the MTA-STS policy names it */
		struct view address; /* the public address that it has reported: 4 or 16 bytes, or empty */
		enum zone_fitness fitness[ZONE_ROLES];
		bool is_unlisted;       /* it is being replaced, and gives up only its addresses at `client_host` */
		const struct view *lan; /* its private addresses, as far as they are known */
		size_t n_lan;
	} *hosts; /* the nodes that store the domain's mail */
	size_t n_hosts;
	const struct zone_host *departed; /* the servers that have left; only `name` and `address` are set */
	size_t n_departed;
	bool is_authoritative;   /* the answers come from the zone's provider, not from a resolver */
	struct view client_host; /* the name that mail clients are given; empty: each host gives its own */
	bool direct;             /* the hosts deliver directly, not only through relays */
	const struct zone_relay {
		struct view name;    /* "ses" */
		struct view include; /* the SPF include that allows the relay; empty: unknown */
		bool own_sender;     /* it uses its own envelope sender domain, whose SPF record applies */
	} *relays;                   /* in use */
	size_t n_relays;
	const struct zone_key {
		struct view selector;
		struct view record; /* as dkim_record (lib/mailauth/dkim.h) */
		bool signs;
	} *keys;
	size_t n_keys;
	bool keys_are_coming; /* other nodes may have keys and settings that have not replicated here yet */
	struct view sts_id;   /* of the MTA-STS policy that the nodes serve; empty: there is none */
	/* These describe the checking node only: other nodes may have other ports and certificates. */
	struct view self;
	struct view address;  /* its local source address: 4 or 16 bytes, or empty */
	struct view *sources; /* the local addresses that it sends mail from, the preferred one first */
	size_t n_sources;
	const struct zone_service {
		const char *name; /* "imaps", as in an SRV record */
		uint16_t port;
	} *services;
	size_t n_services;
	bool serves_pages; /* serves HTTP to other hosts */
	/* The TLSA data (lib/net/dns.h) for the node's certificate, or empty; and a test whether published TLSA data
	 * matches the certificate. */
	struct view tlsa;
	bool (*certificate_fits)(void *ctx, struct view tlsa);
	void *certificate;
};

struct zone_entry {
	struct zone_entry *next; /* NULL: the last */
	enum zone_group group;
	enum zone_state state;
	const char *purpose; /* a short description for users */
	struct view name;    /* without the final dot */
	const char *type;    /* "MX" */
	struct view value;   /* expected, or published if correct or stale: "10 mx.example.org"; empty: unknown */
	struct view found;   /* the differing published value, or empty */
	struct view merged;  /* SPF only: what to publish, even if the published record cannot be evaluated */
	struct view note;    /* for users, or empty */
	bool only_advice;    /* not to be published verbatim */
	bool is_idle;        /* has no effect while the zone is unsigned */
	bool is_served_here; /* this node answers HTTPS at `name`, so its certificate needs that name */

	const struct zone_host *server; /* for an address of `client_host`, whose it is; else NULL */
	struct view source; /* as text, the address of `sources` for which alone the record is wanted; or empty */
};

/* True if the host needs the records of the role. */
bool zone_host_has_role(const struct zone_host *h, enum zone_role role);
/* True if the SPF term `mx` would allow a host that must not send. */
bool zone_mx_allows_too_much(const struct zone_facts *f);
/* Returns the host with this name, or NULL. */
const struct zone_host *zone_find_host(const struct zone_facts *f, struct view name);

/* True if there is a `client_host`, and it is not the name of a host. */
bool zone_has_shared_name(const struct zone_facts *f);

/* Returns the server to which a host entry in the local router points `client_host`, given the resolver's answer for
 * that name; NULL: the answer is the public one.  Such an entry hides the public records. */
const struct zone_host *zone_find_host_entry(const struct dns_source *w, const struct zone_facts *f,
					     const struct zone_addresses *answer, struct arena *arena);

/* Returns the first entry; all live in `arena`. */
struct zone_entry *zone_check(const struct dns_source *w, const struct zone_facts *f, struct arena *arena);

/* Removes the correct entries, and returns the first remaining one. Entries whose lookup failed, or that would have no
 * effect, become advice only. */
struct zone_entry *zone_keep_missing(struct zone_entry *first);

/* True if a required record is missing or wrong. */
bool zone_is_incomplete(const struct zone_entry *first);

#endif
