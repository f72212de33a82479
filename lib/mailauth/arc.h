/* lib/mailauth/arc.h - validates and extends an Authenticated Received Chain (RFC 8617).
 *
 * Each forwarder adds an ARC set: the results that it saw at arrival, a signature of the message as it leaves, and a
 * seal over all sets.  Anybody can do that, so a valid chain proves nothing by itself.  A sealer *vouches* for a
 * message only if:
 *
 * (A1) The chain is valid, and the sealer's domain is trusted.
 * (A2) The message has one From field with one domain, and the sealer recorded a pass for exactly that domain.
 * (A3) Only trusted sealers can have changed the message since: the message signature before the first untrusted later
 *      set still verifies.  No signature from the sealer's up to that one has l=.
 *
 * Pure, except for the DNS queries; blocks if they do. */
#ifndef LIB_MAILAUTH_ARC_H
#define LIB_MAILAUTH_ARC_H

#include "lib/mailauth/dkim_verify.h"

#define ARC_SETS_MAX      50u                 /* RFC 8617 4.2.1 */
#define ARC_CHECKS_MAX    (ARC_SETS_MAX + 1u) /* the seals, and the newest message signature */
#define ARC_CHAIN_LEN_MAX (256u << 10)        /* bytes of all ARC fields; ours: a set has about 2 KiB */

/* True if the field ("Name: value") is one of the three of an ARC set. */
bool arc_is_field(struct view field);
/* True if the header has such a field. */
bool arc_is_present(struct view message);

/* Validation. ------------------------------------------------------------------------------------------------------ */

struct arc_input {
	struct view message;
	struct view author;  /* the From domain; empty if there is none, or several */
	struct view trusted; /* domains of sealers, separated by spaces */
	int64_t unix_s;
};

struct arc_result {
	enum verdict verdict;  /* VERDICT_NONE, PASS or FAIL; TEMPERROR if only a DNS failure prevents a pass */
	const char *why;       /* it has not passed, for users; or NULL */
	enum verdict vouching; /* PASS: a sealer vouches.  TEMPERROR: a DNS failure leaves that open.  Else NONE */
	/* Of the seal that vouches, else of the newest; unset after NONE and FAIL: */
	unsigned instance;
	struct view sealer, selector;
};

/* As with DKIM, only the first step reads the message, and only the second queries the DNS. */
struct arc_hashed {
	struct dkim_check *checks; /* the newest message signature, then the seal of each instance; all must pass */
	unsigned n;       /* 0: there is no chain.  Of a chain that has failed already, only the cause is kept */
	unsigned voucher; /* the instance that claims to vouch; or 0 */
	struct dkim_check unchanged; /* the message signature of (A3) */
};

/* Reads the body at most twice, and not at all without a chain.  `out` points into `arena`. */
void arc_hash(const struct arc_input *q, struct arena *arena, struct arc_hashed *out);
/* A further call repeats only the checks whose DNS query has failed. */
struct arc_result arc_verify_hashed(const struct dns_source *dns, struct arc_hashed *hashed, struct arena *arena);

/* Sealing. --------------------------------------------------------------------------------------------------------- */

/* Appends the next ARC set, to be prepended to `message`, which must not change afterwards.  `results` is from
 * auth_results_put_summary, and decides the chain status: the message may have been changed since it arrived.
 *
 * FAIL_REFUSED: the chain has ended, is full or was not validated; or as dkim_sign. */
enum fail arc_seal(struct view message, struct view results, const struct dkim_signer *signer, struct buf *out,
		   struct failure *why);

#endif
