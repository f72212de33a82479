/* davd/members.h - the resources in an open target, whether it is stored, generated or always empty.  The functions are
 * those of groupware/resource.h. */
#ifndef DAVD_MEMBERS_H
#define DAVD_MEMBERS_H

#include "davd/target.h"

enum fail dav_members_list(struct dav_call *call, const struct dav_target *t, const struct ical_span *range,
			   struct resources *out);
enum fail dav_members_find(struct dav_call *call, const struct dav_target *t, struct view name, struct resource *out);
/* The text lives until call->scratch is reset. */
enum fail dav_members_read(struct dav_call *call, const struct dav_target *t, const struct resource *r,
			   struct view *out);
enum fail dav_members_overlap(struct dav_call *call, const struct dav_target *t, const struct resource *r,
			      const struct ical_window *window, bool *out);
enum fail dav_members_token(struct dav_call *call, const struct dav_target *t, struct view *out);
enum fail dav_members_changes(struct dav_call *call, const struct dav_target *t, struct view token,
			      struct resource_changes *out);

#endif
