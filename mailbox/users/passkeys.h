/* mailbox/users/passkeys.h - a user's passkeys: WebAuthn credentials, as lines of the user's record (directory.h).
 *
 *     each-passkey ID CREATED verified|present HANDLE RP-ID HOST KEY NAME
 *
 * A line never changes.  A changed line would be a new member of the set, and would undo a removal on the other side of
 * a partition; so the signature counter is kept elsewhere (services/credentials/passkey_use.h).  Nothing here blocks.
 */
#ifndef MAILBOX_USERS_PASSKEYS_H
#define MAILBOX_USERS_PASSKEYS_H

#include "lib/base/fail.h"
#include "mailbox/record.h"

#define PASSKEY_KEY      "each-passkey"
#define PASSKEYS_MAX     20u  /* per user; ours */
#define PASSKEY_NAME_MAX 256u /* bytes; ours */

struct directory;

struct passkey {
	struct view id;     /* the credential ID, in base64url */
	int64_t created;    /* Unix time */
	bool is_verified;   /* the authenticator verified the user at registration, so it may replace the password */
	struct view handle; /* the user handle, in base64url */
	struct view rp_id;  /* the domain that the credential is bound to */
	struct view host;   /* of the page on which it was registered */
	struct view key;    /* the public key: a SubjectPublicKeyInfo, in base64url */
	struct view name;
};

/* Reads the user's next passkey; the views live as long as the record.  Start with *at = 0.  False: no more. */
bool passkey_next(const struct record *user, size_t *at, struct passkey *out);
unsigned passkey_count(const struct record *user);
/* Finds the user's passkey with this credential ID. */
bool passkey_find(const struct record *user, struct view id, struct passkey *out);
/* Finds a passkey by its credential ID and user handle, and lends its user's record.  NULL: there is none. */
const struct record *passkey_find_user(const struct directory *d, struct view id, struct view handle,
				       struct passkey *out);

/* FAIL_REFUSED: the user has PASSKEYS_MAX already. */
enum fail passkey_check_room(const struct record *user, struct failure *why);

#endif
