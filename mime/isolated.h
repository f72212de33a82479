/* mime/isolated.h - the stubs (parse_task.h) of this module's functions.  Each behaves like the function that
 * it is named for, or gives a substitute. */
#ifndef MIME_ISOLATED_H
#define MIME_ISOLATED_H

#include "mime/convert.h"
#include "mime/parse_task.h"
#include "mime/summary.h"

struct outline;

void isolated_summary_build(struct view message, enum scan_mode mode, struct buf *summary, struct buf *texts);
bool isolated_outline_build(struct view message, struct buf *out);
bool isolated_outline_summarize(const struct outline *o, struct buf *summary, struct buf *texts);
enum fail isolated_mime_convert(struct view message, enum mime_transport transport, struct buf *out,
				struct failure *why);

/* The functions that take bytes and perhaps a charset, and append UTF-8. */
enum text_function {
	AS_TEXT_TO_UTF8,
	AS_WORDS_DECODE,
	AS_WORDS_DECODE_REGISTERED,
	AS_MIME_FOLD,
	AS_HEADER_VALUES, /* `charset` is the name of the field */
	AS_HTML_META_CHARSET,
	AS_HTML_TO_TEXT,
};
/* False: mime_fold has refused the text, or the result is a substitute. */
bool isolated_text(enum text_function function, struct view charset, struct view bytes, struct buf *out);
/* mime_preview; with `is_all`, mime_words. */
void isolated_preview(struct view message, const struct summary *s, bool is_all, size_t max, struct buf *out);

#endif
