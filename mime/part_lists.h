/* mime/part_lists.h - which parts of a message are its text, and which its attachments (RFC 8621 4.1.4). */
#ifndef MIME_PART_LISTS_H
#define MIME_PART_LISTS_H

#include "mime/scan.h"

/* The lists that a part appears in. */
enum body_list {
	BODY_TEXT = 1,     /* textBody */
	BODY_HTML = 2,     /* htmlBody */
	BODY_ATTACHED = 4, /* attachments */
};

/* Returns the bits of enum body_list for each entity of the scan, on the heap. */
uint8_t *part_lists_create(const struct scan *s);
/* True if there is an attachment whose disposition is not inline. */
bool part_lists_have_attachment(const struct scan *s, const uint8_t *lists);
/* Appends the file name as UTF-8, from Content-Disposition or the legacy Content-Type parameter.  False: it has none.
 * `out` may be NULL. */
bool part_put_file_name(const struct entity *e, struct buf *out);

/* Return the first part of a multipart, and the one after `e`; or NULL. */
const struct entity *part_first_in(const struct entity *whole);
const struct entity *part_next_in(const struct entity *whole, const struct entity *e);

#endif
