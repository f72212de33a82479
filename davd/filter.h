/* davd/filter.h - the filters of calendar-query (RFC 4791 9.7) and addressbook-query (RFC 6352 10.5).
 *
 * A filter sees only the text that the user may read.  A time range on events, tasks or journal entries applies to the
 * whole resource, so the conditions beside it may be met by another of its instances. */
#ifndef DAVD_FILTER_H
#define DAVD_FILTER_H

#include "davd/properties.h"

struct dav_filter;

/* Reads the `filter` element of a query. */
enum fail dav_filter_read(struct dav_call *call, const struct xml_element *e, bool is_calendar,
			  const struct dav_filter **out);
/* Returns a range in which every match has an occurrence; or NULL. */
const struct ical_span *dav_filter_range(const struct dav_filter *filter);
/* Tests a resource, and reads it only if necessary.  `zone`: as in struct ical_window. */
enum fail dav_filter_test(const struct dav_filter *filter, const struct ical_component *zone, struct dav_item *item,
			  bool *out);

#endif
