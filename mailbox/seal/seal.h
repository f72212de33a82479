/* mailbox/seal/seal.h - whether an account is sealed, and to which key (docs/internals/format.md, "Sealed accounts").
 */
#ifndef MAILBOX_SEAL_SEAL_H
#define MAILBOX_SEAL_SEAL_H

#include "mailbox/mailbox.h"
#include "mailbox/seal/seal_keys.h"

#define SEAL_TABLE       VIEW(".seal")
#define SEAL_STATE       VIEW("state") /* the record with the line below */
#define SEAL_CURRENT_KEY "current"     /* the public key that new mail is encrypted to, "age1…"; "-": sealing is off */

/* Reads the public key that the account's new mail is encrypted to.  FAIL_NOTFOUND: the account is not sealed.
 * FAIL_AGAIN: as the source.  FAIL_CORRUPT. */
enum fail seal_current_key(const struct home *h, struct source *s, struct age_key *out, struct failure *why);

/* True if the account has the table, so that its messages may be sealed, or may have been.  Reads nothing. */
bool home_was_ever_sealed(const struct home *h);

/* The line `current`, as merges and ops compare it. */
struct seal_state {
	struct seal_key_id key; /* none: the account is not sealed */
	struct stamp stamp;     /* zeros: it never was */
};

/* Fails as the source does.  A malformed key counts as none. */
enum fail seal_read_state(const struct home *h, struct source *s, struct seal_state *out, struct failure *why);

#define SEAL_DOMAIN_KEY "seal" /* a line of a domain's record: "on" if its new users are sealed */

struct directory;

/* True if new users of this user's domain are sealed. */
bool seal_is_default(const struct directory *d, struct view user);

#endif
