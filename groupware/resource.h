/* groupware/resource.h - the events, tasks and contacts of a collection.
 *
 * A call that finds concurrent versions of a resource first merges them, and stores the result (settle.c).  Any call
 * may fail with FAIL_LOCKED, or with FAIL_LATER while content is unavailable: a listing never omits a resource. */
#ifndef GROUPWARE_RESOURCE_H
#define GROUPWARE_RESOURCE_H

#include "groupware/collection.h"
#include "ical/occurrences.h"
#include "ical/version.h"

#define ETAG_LEN      32u
#define RESOURCES_MAX 200000u /* of a collection; ours */

/* What is known of a resource without reading it. */
struct resource {
	struct view name, uid;   /* a contact may have no UID */
	char etag[ETAG_LEN + 1]; /* without quotes */
	enum ical_kind kind;
	bool is_redacted;       /* it is private, and the user is a guest */
	uint32_t len;           /* of the text, in bytes; 0 if it is redacted */
	uint64_t stamp;         /* of its last edit (ical/version.h) */
	uint64_t meeting_stamp; /* of a meeting: that of its last edit that was not minor (ical/ledger.h); else 0 */
	struct ical_extent extent;
	struct resource_place { /* where its version is stored; private */
		struct guid guid;
		uint32_t uid; /* 0: it is pending */
		uint64_t size;
	} place;
};

struct resources {
	struct resource *at;
	size_t n;
};

/* Gets an event's Schedule-Tag, without quotes (RFC 6638 3.2.10).  Answers and personal fields do not change it. */
void resource_schedule_tag(const struct resource *r, char out[ETAG_LEN + 1]);

/* Lists the resources that may have an occurrence in the range; NULL: all. */
enum fail resource_list(struct collection *c, const struct ical_span *range, struct resources *out,
			struct failure *why);
/* FAIL_NOTFOUND. */
enum fail resource_find(struct collection *c, struct view name, struct resource *out, struct failure *why);
enum fail resource_find_uid(struct collection *c, struct view uid, struct resource *out, struct failure *why);

/* Read the text that the user may see, and its parsed version. */
enum fail resource_read_text(struct collection *c, const struct resource *r, struct arena *arena, struct view *out,
			     struct failure *why);
enum fail resource_read(struct collection *c, const struct resource *r, struct arena *arena, struct version *out,
			struct failure *why);
/* Calls each() for every resource, with concurrent versions merged even where the result cannot be stored, as on a
 * stopped node.  Not for guests.  A failure of each() ends the walk. */
enum fail resource_export(struct collection *c,
			  enum fail (*each)(void *ctx, const struct version *v, struct failure *why), void *ctx,
			  struct failure *why);

/* As ical_find_occurrences, but cached.  `instance` counts in what resource_read gives.  Not for is_by_id. */
enum fail resource_find_occurrences(struct collection *c, const struct resource *r, const struct ical_window *window,
				    struct arena *arena, struct ical_occurrences *out, struct failure *why);
/* Tells whether it has an occurrence in the window, or may have one (RFC 4791 9.9).  Mostly reads nothing. */
enum fail resource_overlaps(struct collection *c, const struct resource *r, const struct ical_window *window, bool *out,
			    struct failure *why);

/* Synchronization (RFC 6578). -------------------------------------------------------------------------------------- */

/* Gets a URI that names the collection's state, alike on all nodes.  Reads no resource.  After a listing it names the
 * state that was listed. */
enum fail resource_sync_token(struct collection *c, struct view *out, struct failure *why);

struct resource_changes {
	struct resources changed;
	struct view *removed; /* names */
	size_t n_removed;
	struct view token;
};

/* Lists what has changed since `token`; everything if it is empty.  FAIL_REFUSED: this node cannot tell, and the client
 * must start again. */
enum fail resource_list_changes(struct collection *c, struct view token, struct resource_changes *out,
				struct failure *why);

#endif
