/* mailbox/users/references.h - the settings that name a user, and what becomes of them when the user is renamed, leaves
 * or is removed.  A setting follows the person, never the address.
 *
 * A *reference* is a line of the directory that names one user: by key, by the present address, or by a former address
 * that is still that user's alias.  Other aliases, such as info@, stand for a role, and name nobody.
 *
 *     kind            line                 ends when the user
 *     target          target               leaves, if it is a group's and not the last; otherwise is removed
 *     owner           owner                leaves
 *     delegate        each-delegate        leaves; this includes the members of shared mailboxes and rooms
 *     device          each-device          leaves.  One that sends as a group passes to another member
 *     local sender    each-local-sender    the same
 *     forward         absence              is removed.  Until then, a leaver's successor reads the mail
 *     sender          each-sender          is removed
 *     archive         copy-to              is removed
 *
 * (R1) A rename rewrites the references by address.  So does an op that changes where a former address leads.
 * (R2) A forward that ends keeps its line, with REFERENCE_ENDED behind it, so that it can be reported.
 * (R3) An archive, and the last target of an alias, wait for their account: adding a user who was removed without the
 *      mail restores them.  They get this line, with the same stamp, and lead to nobody but the user with its key:
 *
 *          each-awaited ada@example.org ada.king@example.org 14.0          the key, and the last address
 *
 * (R4) A merge ends the references that one side made to a user whose fate it did not know.  It has no stamp of its
 *      own to give a new line, so it removes lines, and marks an archive as it does a forward.
 * (R5) No op hands mail to a user who has left.
 *
 * Shares are in their owners' accounts, where A2 of acl.h voids them.  Grants of laptops and `each-guest` have the key,
 * which a successor never gets.  Nothing here blocks. */
#ifndef MAILBOX_USERS_REFERENCES_H
#define MAILBOX_USERS_REFERENCES_H

#include "mailbox/directory.h"

#define REFERENCE_ENDED    VIEW(" (ended)")
#define REFERENCE_WAIT_KEY "each-awaited"

enum reference_kind {
	REFERENCE_TARGET,
	REFERENCE_OWNER,
	REFERENCE_DELEGATE,
	REFERENCE_DEVICE,
	REFERENCE_LOCAL_SENDER,
	REFERENCE_FORWARD,
	REFERENCE_SENDER,
	REFERENCE_ARCHIVE,
};
#define REFERENCE_KINDS (REFERENCE_ARCHIVE + 1u)

/* In ascending order: each ends what those before it end. */
enum user_fate { USER_STAYS, USER_LEFT, USER_REMOVED };

/* A line that can name a user. */
struct reference {
	enum reference_kind kind;
	const struct record *record;
	const struct record_line *line;
	struct view name; /* the address or key in it */
};

/* Reads the record's next such line, starting at line *at, and advances *at.  False: there are no more. */
bool reference_next(enum directory_table t, const struct record *r, size_t *at, struct arena *arena,
		    struct reference *out);
/* Lends the record of the user whom the line names; NULL if it names nobody. */
const struct record *reference_user(const struct directory *d, const struct reference *ref);
/* Lends the user who had the address before a rename, if it is still an alias of that user alone; otherwise NULL. */
const struct record *reference_former_holder(const struct directory *d, struct view address);
/* True if this line of an alias or domain waits for a user who is not back (R3). */
bool reference_is_waiting(const struct directory *d, const struct record *r, const struct record_line *line);
/* True if the line has ended or waits, or is older than a rename or retirement that gave its address away.  Only
 * earlier releases leave the latter kind. */
bool reference_is_outdated(const struct directory *d, const struct reference *ref);
/* The same for the record's line with this key and value; false if there is none. */
bool reference_line_is_outdated(const struct directory *d, enum directory_table t, const struct record *r,
				const char *key, struct view value);
/* True if that fate of its user ends the reference. */
bool reference_ends_at(const struct directory *d, const struct reference *ref, enum user_fate fate);
/* Calls each() for the references to the user with this key, who may have been removed, in the order of their kinds. */
void references_each(const struct directory *d, struct view key, void (*each)(void *ctx, const struct reference *ref),
		     void *ctx);

/* For merge/.  Applies R4 to `merged`. */
void references_merge(struct directory *merged, const struct directory *const sides[2]);

#endif
