/* mime/preview.h - the visible text of a message, on one line. */
#ifndef MIME_PREVIEW_H
#define MIME_PREVIEW_H

#include "mime/mime.h"

/* Appends the beginning (a few screens) of each text part, including quoted lines, link targets and alt texts; at most
 * `max` characters. */
void mime_words(struct view message, const struct summary *s, size_t max, struct buf *out);

/* True if the text is at most `max` characters of UTF-8, without control characters. */
bool preview_is_valid(struct view text, size_t max);

#endif
