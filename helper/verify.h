/* helper/verify.h - has helpers authenticate the sender of a message (SPF, DKIM, DMARC, ARC), and tokenize it.
 *
 * That takes a call for each round of DNS questions (dns_replay.h), usually two.  Only the first call carries the
 * message. No helper is held while the node waits for the DNS. */
#ifndef HELPER_VERIFY_H
#define HELPER_VERIFY_H

#include "filter/bayes/features.h"
#include "helper/pool.h"
#include "lib/mailauth/auth_results.h"

/* From either of these on, further questions about a message fail temporarily; ours: SPF may need about 120. */
#define VERIFY_QUESTIONS_MAX  256u
#define VERIFY_TRANSCRIPT_MAX (256u << 10) /* bytes of answers */

struct verify_request {
	struct auth_results_input input;
	bool with_features;
	bool with_detail;            /* for an aggregate report */
	struct view organization_of; /* a domain, as dmarc_find_organization takes it; may be empty */
	enum verify_arc { VERIFY_WITHOUT_ARC, VERIFY_WITH_ARC, VERIFY_ONLY_ARC } arc;
	struct view trusted_sealers; /* as in struct arc_input */
};

struct verify_result {
	struct auth_results results;
	struct features features; /* the caller finishes them */
	bool has_detail;
	struct dmarc_detail detail; /* its record has only `wants_reports`, `testing` and `percent` */
	struct view organization;   /* a suffix of `organization_of`; empty: a query failed */
};

/* Runs the checks; `out` points into `arena` and `q`.  Blocks while a helper computes, and waits for `dns` by
 * resumable_wait.  Needs a scope, which names the party.  Fails as helper_pool_call does. */
enum fail helper_verify(struct helper_pool *pool, const struct dns_source *dns, const struct verify_request *q,
			struct arena *arena, struct verify_result *out, struct failure *why);

#endif
