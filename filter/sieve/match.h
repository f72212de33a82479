/* filter/sieve/match.h - match types and comparators (RFC 5228 2.7, RFC 5231, RFC 4790).
 *
 * Time is linear in the text for keys of one kind, and bounded by `steps` for all. */
#ifndef FILTER_SIEVE_MATCH_H
#define FILTER_SIEVE_MATCH_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"

#define STEP_OCTETS 64u /* bytes compared per step */

enum match_type { MATCH_IS, MATCH_CONTAINS, MATCH_MATCHES, MATCH_REGEX, MATCH_VALUE, MATCH_COUNT };
enum comparator { COMPARE_CASEMAP, COMPARE_OCTET, COMPARE_NUMERIC, COMPARE_UNICODE };
enum relation { RELATION_GT, RELATION_GE, RELATION_LT, RELATION_LE, RELATION_EQ, RELATION_NE };

struct match {
	enum match_type type;
	enum comparator comparator;
	enum relation relation; /* of VALUE and COUNT */
};

struct regex;

/* A key, prepared once for matching. */
struct key {
	struct view text;    /* normalized for the comparator, such as in lower case */
	struct regex *regex; /* of MATCH_REGEX */
	bool ready;
};

/* A text that is compared with many keys.  `folded` is made when it is first needed. */
struct value {
	struct view text;
	struct view folded[2]; /* for COMPARE_CASEMAP, COMPARE_UNICODE; at NULL: not yet made */
};

#define MATCH_VALUES 32u /* ${0} to ${31} (RFC 5229 3.2 asks for 10) */
struct match_values {
	struct view at[MATCH_VALUES];
	size_t n;
};

/* Prepares a key.  FAIL_REFUSED: the regular expression is invalid or too large. */
enum fail key_init(struct key *k, struct match m, struct view text, struct arena *arena, struct failure *why);

/* True if the value matches the key.  For MATCHES and REGEX, a match fills in `values`, which may be NULL.  Decrements
 * `steps`, and returns false when they run out. */
bool match_key(struct match m, struct value *v, const struct key *k, struct arena *arena, struct match_values *values,
	       uint64_t *steps);
/* Compares a number, for MATCH_COUNT. */
bool match_count(struct match m, uint64_t count, struct view key);

#endif
