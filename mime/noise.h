/* mime/noise.h - signatures, scanner reports and the tokens of tracking links, which a search for a word ignores.
 *
 * Any few letters occur in such text by chance, and its pieces would be most of the search index.  A *run* is a
 * sequence of the characters of base64 and base64url.  A run of at least 60 has *noise* if it has 20 letters and digits
 * in a row, with a digit among them.  The noise ends at the nearest slashes around those, so a link keeps its host and
 * the words of its path.  RFC 9051 6.4.4 allows such a flexible match.
 *
 * Text is case-folded UTF-8 (text.h).  Pure. */
#ifndef MIME_NOISE_H
#define MIME_NOISE_H

#include "lib/base/buf.h"

#define NOISE_UNBROKEN_MAX (256u << 10) /* bytes that a reader need keep to see a run whole; ours */

/* Returns how many bytes of a chunk no later text can join to a word or a run. */
size_t noise_finished_len(struct view chunk);
/* Overwrites the noise in the first `len` bytes with NULs.  True if there was any. */
bool noise_blank(struct buf *text, size_t len);
/* True if a search string is like a code or a pasted link, and so is looked for in noise too. */
bool noise_is_searched(struct view string);

#endif
