/* lib/base/parse_time.h - parses times as users type them: "2026-12-18", "yesterday 9:00", "2h". */
#ifndef LIB_BASE_PARSE_TIME_H
#define LIB_BASE_PARSE_TIME_H

#include "lib/base/fail.h"
#include "lib/base/view.h"

/* Parses `text` into seconds since 1970, in the process's time zone unless the text names one. Case and spacing are
 * free. FAIL_REFUSED: the time is invalid or in the future; `why` gives examples. */
enum fail parse_time(struct view text, int64_t now, int64_t *out, struct failure *why);

#endif
