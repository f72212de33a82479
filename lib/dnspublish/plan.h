/* lib/dnspublish/plan.h - decides which changes bring a zone to the records that a domain needs.
 *
 * lib/dnscheck/zone.h decides what is needed, here with the provider's own records in place of cached answers.  What
 * we publish is remembered as claims: lines "NAME TYPE VALUE", or "NAME SPF TERM" for a term that we added to SPF.
 *
 * (P1) Only a claimed record is replaced or removed.  The exceptions are the SPF record, into which ours is merged,
 *      and the servers' addresses at `client_host`.
 * (P2) A claimed record is removed only if it is known to be obsolete, never because it is not known to be needed.  So
 *      a node with an outdated view of the cluster removes nothing that another has added.  A record for a host that
 *      is unfit for its role is obsolete once a fit host can take its place.
 * (P3) The caller stores new claims before it applies the changes, and drops old ones afterwards.  So no record of ours
 *      is left unclaimed by a crash. */
#ifndef LIB_DNSPUBLISH_PLAN_H
#define LIB_DNSPUBLISH_PLAN_H

#include "lib/dnscheck/zone.h"
#include "lib/dnspublish/provider.h"

struct plan_line {
	struct plan_line *next;
	struct view text;
};

/* Returns the host that the claim of an MX record names; nothing for any other claim. */
struct view plan_claimed_mx_host(struct view claim);

struct plan_request {
	struct provider_zone *zone;
	const struct dns_source *resolver; /* for names outside the zone */
	const struct zone_facts *facts;
	const struct plan_line *claims;
	const struct plan_line *obsolete; /* names of removed nodes, and of DKIM records that no message needs */
	bool is_unattended;               /* nothing is changed that would take mail from other servers */
};

/* Something that is left to the administrator. */
struct plan_notice {
	struct plan_notice *next;
	enum plan_reason {
		PLAN_FOREIGN_MX, /* another server also receives the domain's mail */
		PLAN_CONFLICT,   /* a record that is not ours is in the way */
		PLAN_SPF_LIMIT,  /* the merged SPF record would need more than 10 lookups */
		PLAN_MANUAL,     /* the record is in another zone, or its value is not known */
		PLAN_UNKNOWN,    /* a lookup has failed */
		PLAN_PROXIED,    /* a name for mail leads to an HTTP proxy */
	} reason;
	struct view name, value, found; /* the last two may be empty */
	const char *type;
	bool is_blocking; /* a required record of this zone stays wrong */
};

struct plan {
	struct provider_change *changes;
	struct plan_notice *notices;
	struct plan_line *new_claims, *old_claims;
	bool diverts_mail; /* senders prefer another server now, and would deliver to a node after the changes */
};

/* Makes the plan, which lives as long as `arena` and the zone.  Changes nothing.  Blocks, and fails as provider_read.
 */
enum fail plan_make(const struct plan_request *request, struct arena *arena, struct plan *out, struct failure *why);
/* Plans to make `wanted` our only TXT record at its name, or to leave none if its value is empty.  Needs only
 * request->zone and request->claims.  FAIL_REFUSED also if the name is an alias. */
enum fail plan_make_text(const struct plan_request *request, struct provider_record wanted, struct arena *arena,
			 struct plan *out, struct failure *why);

/* Finds the addresses of a name: at the provider or, outside the zone, by the resolver.  FAIL_LATER: no answer. */
enum fail plan_read_addresses(const struct plan_request *request, struct view name, struct arena *arena,
			      struct zone_addresses *out, struct failure *why);
/* True if the record of `client_host` with this address is claimed. */
bool plan_claims_client_address(const struct plan_request *request, struct view address, struct arena *arena);
/* Plans to give `client_host` exactly these addresses, and claims them all.  Fails as provider_read. */
enum fail plan_make_client_addresses(const struct plan_request *request, const struct zone_addresses *wanted,
				     struct arena *arena, struct plan *out, struct failure *why);

/* Prepends a copy of `text` to a list. */
void plan_line_add(struct plan_line **first, struct view text, struct arena *arena);

#endif
