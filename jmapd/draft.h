/* jmapd/draft.h - a message of what a client says it should have (RFC 8621 4.6): for jmapd/ alone. */
#ifndef JMAPD_DRAFT_H
#define JMAPD_DRAFT_H

#include "jmapd/method.h"

/* Adds each property of which no message can be made to *error, by its path: "attachments/0/size" (add_invalid). */
void draft_check(const json_t *asked, json_t **error);
/* Appends a message in which draft_check has found nothing wrong.  Returns the error of the object, a reference; NULL:
 * all is well. */
json_t *draft_write(struct call *c, const json_t *asked, struct buf *out);

/* Returns a property of an Email or of a part; NULL if it is missing or null. */
const json_t *draft_get(const json_t *object, const char *name);
/* Returns the first property of an Email or of a part that gives this header field; NULL: none does. */
const char *draft_find_field(const json_t *object, struct view field);
/* Returns the part whose header is that of the message; NULL: the client gives no such part. */
const json_t *draft_top_part(const json_t *asked);

#endif
