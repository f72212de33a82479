/* davd/expand.h - time ranges in requests, and recurrences expanded within them (RFC 4791 9.6.5, 9.9). */
#ifndef DAVD_EXPAND_H
#define DAVD_EXPAND_H

#include "davd/properties.h"

/* Reads the attributes `start` and `end`, of which one may be missing.  False: they are not a range in UTC. */
bool dav_read_range(const struct xml_element *e, struct ical_span *out);
/* Gets the item, which has been read, with one instance for each occurrence in item->expansion.  If the occurrences
 * cannot all be found, it is the text as it is stored, so that none is hidden from the client. */
enum fail dav_expand(struct dav_item *item, struct view *out);

#endif
