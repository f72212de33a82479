/* mime/text_reader.h - streams the searchable text of a message, as case-folded UTF-8 (text.h).
 *
 * SEARCH and the search index read the same text in the same chunks, so the index covers all that a search can find. */
#ifndef MIME_TEXT_READER_H
#define MIME_TEXT_READER_H

#include "mime/mime.h"

struct text_reader {
	/* Receives each text in chunks; unconsumed bytes precede the next chunk.  Returns true to stop. */
	bool (*take)(struct text_reader *r, struct buf *window);
	/* Receives a whole ASCII text, not case-folded. */
	bool (*take_ascii)(struct text_reader *r, struct view text);
	bool ascii;         /* the query is ASCII, so decodings in other charsets make no difference */
	bool visible_only;  /* of headers, read only the addresses, the subject and file names */
	size_t keeps_max;   /* most bytes that `take` leaves in the window */
	bool ambiguous;     /* out: a reader with the opposite `ascii` may have been given other text */
	bool is_last_chunk; /* set for `take`: the text ends with this chunk */
};

/* Read the text parts, and the headers of all parts, respectively.  True if the reader asked to stop. */
bool texts_read(struct view message, const struct summary *s, struct text_reader *r);
bool headers_read(struct view message, const struct summary *s, struct text_reader *r);
/* For take_ascii: folds the text, and gives it to `take`. */
bool text_reader_fold_ascii(struct text_reader *r, struct view text);

/* As mime_text_contains and mime_headers_contain, but without accents (accents.h), and with `visible_only`. */
bool visible_text_contains(struct view message, const struct summary *s, struct view stripped);
bool visible_headers_contain(struct view message, const struct summary *s, struct view stripped);

#endif
