/* mailbox/users/colleagues.h - the addresses that a user may browse: the users and aliases of the user's own domain.
 * Nothing here blocks. */
#ifndef MAILBOX_USERS_COLLEAGUES_H
#define MAILBOX_USERS_COLLEAGUES_H

#include "mailbox/directory.h"

struct colleague_viewer {
	struct view user;   /* by key */
	bool is_restricted; /* a laptop speaks for the user, and learns only that user's name */
};

struct colleague {
	const struct record *record;
	struct view address;
	struct view full_name; /* may be empty */
	bool is_user;          /* else it is an alias */
};

/* Lends the next colleague: first the users, then the aliases.  Start with *at = 0.  False: there are no more. */
bool colleague_next(const struct directory *d, const struct colleague_viewer *viewer, size_t *at,
		    struct colleague *out);
/* Lends the user with this key.  False: there is none among the viewer's colleagues. */
bool colleague_find(const struct directory *d, const struct colleague_viewer *viewer, struct view key,
		    struct colleague *out);
/* Lends the full name in a record, if the viewer may learn it; else an empty view. */
struct view colleague_full_name(const struct colleague_viewer *viewer, const struct record *r);

#endif
