/* groupware/edit.h - changes resources.  The account must have been opened with is_writing.
 *
 * Each call is one commit, which includes the scheduling messages that it causes.  FAIL_FULL: over quota.
 * FAIL_CONFLICT: another node's change of the resource has just arrived; find it again, and repeat the call. */
#ifndef GROUPWARE_EDIT_H
#define GROUPWARE_EDIT_H

#include "groupware/resource.h"
#include "ical/itip.h"

struct resource_edit {
	struct view name;
	const struct resource *before;      /* what has that name now; or NULL */
	const struct ical_resource *after;  /* NULL: it is deleted */
	bool is_silent;                     /* no scheduling message is sent */
	bool is_stale;                      /* the client has checked the Schedule-Tag, and not the ETag */
	struct view comment;                /* for a reply that declines */
	const struct itip_arrival *arrival; /* the message whose result `after` is; or NULL */
	uint64_t fingerprint;               /* unless 0, the random bits of its stamp (import_rules.h) */

	/* The results. */
	char etag[ETAG_LEN + 1], schedule_tag[ETAG_LEN + 1];
	bool is_altered; /* the stored text is not that of `after` */
	enum edit_refusal {
		EDIT_OTHER,
		EDIT_BAD_NAME,
		EDIT_WRONG_KIND, /* the collection does not take such resources */
		EDIT_UID_TAKEN,  /* by the resource `holder`, which may be `before` with another UID */
	} refusal;               /* after FAIL_REFUSED */
	struct view holder;
};

/* Stores or deletes one resource.  A known UID under a new name is refused, unless the stored resource is the user's
 * copy of an invitation: that is replaced. */
enum fail edit_resource(struct collection *c, struct resource_edit *e, struct failure *why);
/* The same for several resources with different names and UIDs: all of them or none.  *failed is the one at fault, or
 * `n`. */
enum fail edit_resources(struct collection *c, struct resource_edit *edits, size_t n, size_t *failed,
			 struct failure *why);
/* Moves a resource to e->name in `to`, a collection of the same account, where it replaces e->before.  Sends nothing.
 * Between two collections it takes two commits, and the copy comes first. */
enum fail edit_move(struct collection *from, const struct resource *r, struct collection *to, struct resource_edit *e,
		    struct failure *why);
/* Deletes a collection.  Unless `is_silent`, that cancels or declines its meetings.  It is denied for a default one. */
enum fail edit_delete_collection(struct collection *c, bool is_silent, struct failure *why);

/* Returns a name for a resource that comes without one.  It follows from the UID, and so is the same on every node. */
struct view edit_derive_name(const struct ical_resource *r, struct arena *arena);

#endif
