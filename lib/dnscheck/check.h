/* lib/dnscheck/check.h - the state shared by the parts of a zone check (zone.h). Private to lib/dnscheck/. */
#ifndef LIB_DNSCHECK_CHECK_H
#define LIB_DNSCHECK_CHECK_H

#include "lib/dnscheck/zone.h"

struct check {
	const struct dns_source *world;
	const struct zone_facts *facts;
	struct arena *arena;
	struct zone_entry *first, **last;
	struct zone_addresses *addresses; /* of each of facts->hosts */
	struct view spf;                  /* the SPF record to publish, so far; empty: unknown */
	bool bogus;                       /* some answer failed DNSSEC validation */
};

/* Looks up the addresses of the hosts.  The state has nothing to free but `arena`. */
void check_init(struct check *c, const struct dns_source *w, const struct zone_facts *f, struct arena *arena);
/* Adds an entry, initially ZONE_CORRECT. */
struct zone_entry *check_add(struct check *c, enum zone_group group, struct view name, const char *type,
			     const char *purpose);
struct view check_print(struct check *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Queries the DNS. True if the answer is definite: records, or their absence. */
bool check_ask(struct check *c, struct view name, enum dns_type type, struct dns_answer *out);
/* Counts the TXT records whose v= tag begins with `version`, in any case, and sets *out to the last. */
unsigned check_count_versions(const struct dns_answer *answer, const char *version, struct view *out);
/* True if `name` is the host `h`, by name or by address. *silent: a lookup failed. */
bool check_is_host(struct check *c, const struct zone_host *h, struct view name, bool *silent);
/* Returns the name of a host that mail clients can reach: this node's, if they can. */
struct view check_serving_name(const struct zone_facts *f);
/* Returns the host's probable address when the DNS has none. Empty behind NAT, or for another host that has not
 * reported it. */
struct view check_likely_address(struct check *c, const struct zone_host *h);
/* Adds and checks the entry for a name that must lead to `target`, or to one of our hosts. */
struct zone_entry *check_host_alias(struct check *c, enum zone_group group, struct view name, struct view target,
				    const char *purpose);
/* Adds and checks the PTR entry for an address of the host. */
struct zone_entry *check_reverse_name(struct check *c, const struct zone_host *h, struct view address);

/* Each adds its entries. */
void check_mx(struct check *c);
void check_client_host(struct check *c);
void check_reverse_names(struct check *c);
void check_spf(struct check *c);
void check_sources(struct check *c); /* after check_spf */
void check_keys(struct check *c);
void check_dmarc(struct check *c);
void check_services(struct check *c);
void check_setup_names(struct check *c);
void check_reports(struct check *c);
void check_sts(struct check *c);
void check_certificate(struct check *c);
void check_stale(struct check *c);
/* Diagnoses common mistakes behind the entries that are missing or wrong so far. */
void check_typos(struct check *c);

#endif
