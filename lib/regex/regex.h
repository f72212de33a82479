/* lib/regex/regex.h - POSIX extended regular expressions (IEEE 1003.2), matched in time linear in the text.
 *
 * An expression is compiled to a small program, whose paths are all followed in parallel, one UTF-8 character at a
 * time, without backtracking.  Only an expression with a backreference, such as "\1", backtracks, as far as the
 * caller's steps allow.  The leftmost longest match wins. */
#ifndef LIB_REGEX_REGEX_H
#define LIB_REGEX_REGEX_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

struct regex;

/* Compiles the pattern into `arena`.  `nocase`: ASCII letters match case-insensitively.  FAIL_REFUSED: see `why`. */
enum fail regex_create(struct view pattern, bool nocase, struct arena *arena, struct regex **out, struct failure *why);

/* Appends a non-ASCII character as the searched text has it: one or more characters, in UTF-8. */
typedef void regex_fold(uint32_t c, struct buf *out);

/* The same for an expression that a user types into a search field, for case-folded text with LF line ends.  "^" and
 * "$" match at each line, and "." matches no LF.  Perl's "(?:", lazy repetitions and escapes within [ ] are understood,
 * and unknown escapes and backreferences are refused. */
enum fail regex_create_for_search(struct view pattern, regex_fold *fold, struct arena *arena, struct regex **out,
				  struct failure *why);
/* True if the expression was written in ASCII. */
bool regex_is_ascii(const struct regex *re);

/* True if the expression matches anywhere in the text.  groups[0] is then the match, the others are its first
 * subexpressions, and *used is their number; `n` may be 0.  Decrements `steps`, and returns false when they run out.
 * They do not cover a table lookup for each character. */
bool regex_match(const struct regex *re, struct view text, struct view *groups, size_t n, size_t *used,
		 uint64_t *steps);

#endif
