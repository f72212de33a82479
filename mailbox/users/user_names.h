/* mailbox/users/user_names.h - the addresses of renamed users.
 *
 * The name of a user's record is the permanent *key* of the account: refs, ACLs, delegates, grants and placement use
 * it.  The *address* is what people type and see.  The two are equal unless the record has this line:
 *
 *     each-name new@example.org old@example.org new+9.0@example.org 9.0
 *
 * Its fields are the wanted, the former and a spare address.  A rename replaces all such lines, so only a merge leaves
 * several, or two users who want one address.  These are settled when the directory is read:
 *
 * (N1) Of a user's lines, the newest counts.  The wanted addresses of the others still get the user's mail.
 * (N2) An address belongs to the user who was created with it as the key, or else to the oldest line that wants it.
 * (N3) A user who loses by N2 has the former address; or the spare one, if the former is not free.
 * (N4) An alias target that a rename wrote has the stamp of its line, and leads to that user whoever has the address.
 *
 * Mail outlives its user, so the removal of a user whose key and address differ is noted in a domain's record:
 *
 *     each-removed old@example.org new@example.org 12.0
 *
 * (N5) Adding a user with that address reopens that key, and no other address does.  A new user whose address is
 *      taken as a key gets the key old+2@example.org, which cannot be a user's address.
 *
 * The removal of a user with the mail *retires* the key, whether or not it differs from the address:
 *
 *     each-removed ada@example.org retired 1795359399 ada@example.org 14.0
 *
 * (N6) No address reopens a retired key, so the next user with that address gets a new key, and nothing that names
 *      the old one.  Programs that know only N5 take the rest of the line for an address, and choose the same key.
 * (N7) A user's record takes precedence over these lines.  A merge leaves no record of a key that the other side has
 *      retired.
 *
 * Names are in the directory's form here; directory.h has the lookups for typed names.  Nothing here blocks. */
#ifndef MAILBOX_USERS_USER_NAMES_H
#define MAILBOX_USERS_USER_NAMES_H

#include "mailbox/directory.h"

#define USER_NAME_KEY     "each-name"
#define USER_REMOVED_KEY  "each-removed"
#define USER_RETIRED_WORD "retired"

struct user_name {
	struct view wanted, former, spare;
	struct stamp stamp;
};

/* Reads the user's next line of USER_NAME_KEY, starting at line *at, and advances *at.  False: there are no more. */
bool user_name_next(const struct record *user, size_t *at, struct user_name *out);
/* Lends the address that the user has unless another user wins it (N1).  For other records it is their name. */
struct view user_wanted_address(const struct record *user);
/* Lends an address that the user was given and does not have, by N1 or N2; empty if there is none. */
struct view user_lost_address(const struct directory *d, const struct record *user);

/* These lend a user's record, or return NULL: the user who has the address; a user who was given it, whether or not
 * that counts (N1); the user who was given it by the change with this stamp (N4). */
const struct record *user_with_address(const struct directory *d, struct view address);
const struct record *user_given_address(const struct directory *d, struct view address);
const struct record *user_renamed_by(const struct directory *d, struct view address, struct stamp stamp);

/* Lends the record of the domain whose defaults apply to the user with this key, or returns NULL. */
const struct record *user_domain(const struct directory *d, struct view key);

struct user_removal {
	struct view key, address;
	bool is_retired;
	int64_t retired_s; /* Unix time */
	struct stamp stamp;
};

/* Parses a line of USER_REMOVED_KEY.  False: it is another line. */
bool user_removal_read(const struct record_line *line, struct user_removal *out);
/* These lend the key that an address reopens (N5), and the last address of a key that is noted as removed (N5, N6); or
 * return an empty view. */
struct view user_removed_key(const struct directory *d, struct view address);
struct view user_removed_address(const struct directory *d, struct view key);
/* True if the key is retired, and no user has it (N7). */
bool user_is_retired(const struct directory *d, struct view key);
/* Returns when the key was first retired, in Unix time, even if a user has it; or -1 if it never was. */
int64_t user_retired_at(const struct directory *d, struct view key);
/* Steps through the retired keys that had this address, from the newest.  `at` is zeros at first.  False: no more. */
bool user_next_predecessor(const struct directory *d, struct view address, struct user_removal *at);

#endif
