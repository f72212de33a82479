/* lib/base/user_input.h - normalizes and parses what users type: names, passwords, sizes and durations.
 *
 * A Mac writes é as e plus a combining accent, a phone capitalizes the first letter, and pasted text brings whitespace
 * and invisible characters. Nothing here blocks. */
#ifndef LIB_BASE_USER_INPUT_H
#define LIB_BASE_USER_INPUT_H

#include "lib/base/buf.h"
#include "lib/base/mem.h"

/* Returns the length in bytes of the Unicode space or invisible character that starts the text, or 0. */
size_t user_input_blank(struct view utf8);
/* Returns the text without leading and trailing Unicode spaces, line endings and invisible characters. */
struct view typed_trim(struct view utf8);

/* Returns a name in lower case and Normalization Form KC (like RFC 8265 3.3, which distinguishes more characters). If
 * it differs from `utf8`, it lives in `arena`. */
struct view typed_name(struct view utf8, struct arena *arena);

/* `utf8` in Normalization Form C, as names are compared (RFC 5198 3); what is not in it already is put into `arena`. */
struct view text_compose(struct view utf8, struct arena *arena);
/* True if valid UTF-8 is in Normalization Form C, as mailbox names are.  Quick for most text. */
bool user_input_is_composed(struct view utf8);
/* True if `typed` is the mailbox name `composed`, in whatever normalization form. */
bool user_input_is_mailbox(struct view typed, struct view composed);

/* Appends a password prepared by SASLprep (RFC 4013), as SCRAM requires (RFC 5802 2.2): Unicode spaces become ' ',
 * invisible characters are dropped, and the result is in Normalization Form KC. Passwords that are equal under RFC 8265
 * 4.2 are equal here too. Rejects nothing: see password_check. */
void typed_password(struct view utf8, struct buf *out);

/* Parses "50M", "8192", "25 MB". K, M, G and T, also with B or iB, are powers of 1024. False: not a size, or above
 * `max`. */
bool user_input_size(struct view text, uint64_t max, uint64_t *out);
/* Returns the seconds in a time unit such as "h" or "weeks"; 0: unknown unit. A month has 30 days, a year 365. */
unsigned user_input_time_unit(struct view word);
/* Parses "30 days", "4 weeks", "12h", "10min" into seconds. A bare number counts units of `bare_s` seconds, and is
 * invalid if `bare_s` is 0. False: not a duration, or above `max_s`. */
bool user_input_duration(struct view text, unsigned bare_s, uint64_t max_s, int64_t *out);

#endif
