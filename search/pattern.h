/* search/pattern.h - regular expressions in searches (docs/search.md).
 *
 * A pattern sees the same decoded and case-folded text as other search terms do, but with accents composed, so that "."
 * matches "ü".  The patterns of a query share an allowance of work, which grows with the text that they are given.
 * In a node, pattern_matches_body waits for a helper (mime/isolation.h). */
#ifndef SEARCH_PATTERN_H
#define SEARCH_PATTERN_H

#include "lib/base/mem.h"
#include "mime/mime.h"

#define PATTERNS_MAX           32u        /* in a query; ours, like the rest */
#define PATTERN_STEPS_FREE     100000000u /* about a second */
#define PATTERN_STEPS_PER_BYTE 64u        /* ordinary patterns take less than 10 */

struct pattern;

/* Zeroed at first. */
struct pattern_work {
	unsigned patterns;
	uint64_t bytes, steps;
	bool is_exhausted; /* nothing matches any more, so the query's results are void */
};

/* Compiles UTF-8 into `arena`.  FAIL_REFUSED: `why` is for the user. */
enum fail pattern_compile(struct pattern_work *work, struct view text, struct arena *arena, const struct pattern **out,
			  struct failure *why);
/* FAIL_REFUSED if the allowance is exhausted. */
enum fail pattern_check_work(const struct pattern_work *work, struct failure *why);

/* True if the pattern occurs in text from mime_fold. */
bool pattern_matches(struct pattern_work *work, const struct pattern *re, struct view folded);
/* The same for a header field.  An address in angle brackets is also tried by itself. */
bool pattern_matches_field(struct pattern_work *work, const struct pattern *re, const struct summary_texts *texts,
			   enum summary_text field);
/* The same for the text parts of a message. */
bool pattern_matches_body(struct pattern_work *work, const struct pattern *re, struct view message,
			  const struct summary *summary);

#endif
