/* mailbox/seal/seal_password.h - what the directory tells about sealing, for a node that lacks the account.
 *
 * Only sealing gives SCRAM keys this many iterations; an imported hash is never stored as SCRAM keys.  Sealing writes
 * the account's table first, and that table stays when sealing is turned off.  Nothing here blocks. */
#ifndef MAILBOX_SEAL_SEAL_PASSWORD_H
#define MAILBOX_SEAL_SEAL_PASSWORD_H

#include "mailbox/directory.h"

#define SEAL_PASSWORD_ITERATIONS 600000u /* PASSWORD_SEALED_ITERATIONS of lib/auth/password.h */

struct home;

/* True if the user's password protects sealed mail, or once did. */
bool seal_password_is_set(const struct directory *d, struct view user);
/* True if it does, and `h` is a state from before the sealing, or NULL.  The state with the key has not arrived, or is
 * lost. */
bool seal_password_is_ahead(const struct directory *d, struct view user, const struct home *h);
/* Fills in `why` for mail that must wait for that state, and returns FAIL_LATER. */
enum fail seal_password_defer(struct failure *why);

#endif
