/* davd/multistatus.h - the properties that a request asks for, and the response that has them (RFC 4918 13). */
#ifndef DAVD_MULTISTATUS_H
#define DAVD_MULTISTATUS_H

#include "davd/properties.h"

struct dav_wanted {
	struct wanted_property *at;
	size_t n;
	bool is_all;        /* DAV:allprop or DAV:propname: stored properties are added */
	bool is_names_only; /* DAV:propname */
	bool is_minimal;    /* missing properties are not mentioned (RFC 8144 2.1) */
	bool is_expanded;   /* calendar data, in this window: */
	struct ical_window window;
	struct view card_version; /* "3.0", "4.0", or empty */
};

/* Reads the DAV:prop, DAV:allprop or DAV:propname in `parent`, which may be NULL; the default is DAV:allprop. */
enum fail dav_wanted_read(struct dav_call *call, const struct xml_element *parent, struct dav_wanted *out);

void multistatus_begin(struct dav_call *call);
/* Appends a DAV:response with the item's properties, and resets call->scratch. */
enum fail multistatus_put_item(const struct dav_wanted *wanted, struct dav_item *item);
/* The same for each of the target's resources in the list. */
enum fail multistatus_put_members(struct dav_call *call, const struct dav_wanted *wanted, struct dav_target *t,
				  struct resources list);
/* Appends a DAV:response with only a status, "404 Not Found", for the item's href, or else for the member `name`. */
void multistatus_put_status(const struct dav_item *item, struct view name, const char *status);
/* Appends the DAV:response which says that there are more results (RFC 6352 8.6.2). */
void multistatus_put_truncation(struct dav_call *call, const struct dav_target *t);
void multistatus_end(struct dav_call *call);

/* Appends an empty element with this name. */
void dav_put_empty_element(struct buf *out, struct view name);

#endif
