/* lib/base/text.h - decodes text files: UTF-8 or UTF-16, with or without a byte-order mark, with any line endings. */
#ifndef LIB_BASE_TEXT_H
#define LIB_BASE_TEXT_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* Converts `text` in place to UTF-8 with '\n' line endings. FAIL_REFUSED: it is not text. */
enum fail text_decode(struct buf *text, struct failure *why);
/* Converts Windows-1252, which spreadsheets still write, to UTF-8. Line endings stay. FAIL_REFUSED: it is not
 * Windows-1252 text. */
enum fail text_from_windows(struct buf *text, struct failure *why);

#endif
