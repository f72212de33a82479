/* davd/properties.h - the table of live properties: those that the node computes. */
#ifndef DAVD_PROPERTIES_H
#define DAVD_PROPERTIES_H

#include "davd/target.h"

/* What one DAV:response describes. */
struct dav_item {
	struct dav_call *call;
	struct dav_target *target;           /* open */
	const struct resource *resource;     /* NULL: the target itself */
	struct view href;                    /* as the client wrote it; empty: it is derived */
	struct view text;                    /* of the resource, once it has been read */
	const struct ical_window *expansion; /* in which its recurrences are expanded; or NULL */
	struct view card_version;            /* that was asked for; may be empty */
	bool lacks_token;                    /* its state cannot be told now */
};

struct dav_property {
	const char *name;
	/* Appends the value to call->out.  FAIL_NOTFOUND: this item has none. */
	enum fail (*put)(struct dav_item *item);
	const char *constant; /* the value, if there is no `put` */
	unsigned kinds;       /* of the items that have it */
	bool is_in_allprop;
};

/* Ends with a row without a name. */
extern const struct dav_property dav_properties[];

/* NULL: it is no live property. */
const struct dav_property *dav_property_find(struct view name);
enum dav_kind dav_item_kind(const struct dav_item *item);
/* Fills in item->text. */
enum fail dav_item_read(struct dav_item *item);
/* Appends the value of a property that a client has stored.  FAIL_NOTFOUND. */
enum fail dav_put_stored_property(struct dav_item *item, struct view name);

#endif
