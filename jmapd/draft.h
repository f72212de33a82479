/* jmapd/draft.h - a message of what a client says it should have (RFC 8621 4.6): for jmapd/ alone. */
#ifndef JMAPD_DRAFT_H
#define JMAPD_DRAFT_H

#include "jmapd/method.h"

/* Appends the message.  Returns the error of the object, a reference; NULL: all is well. */
json_t *draft_write(struct call *c, const json_t *asked, struct buf *out);

/* The error of what no message can be made of (RFC 8621 4.6), a reference; NULL: there is none. */
json_t *draft_check(const json_t *asked);

#endif
