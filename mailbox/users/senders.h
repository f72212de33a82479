/* mailbox/users/senders.h - the sender addresses that a user may use: their own, with any +detail, aliases that resolve
 * to them, and explicitly allowed addresses.  Each allowed address is a line of the user's record (directory.h):
 *
 *     each-sender 1795359399 team@example.org 9.0
 *
 * The fields are creation time (seconds since 1970) and address; `@example.org` means every address in that domain.
 * Nothing here blocks. */
#ifndef MAILBOX_USERS_SENDERS_H
#define MAILBOX_USERS_SENDERS_H

#include "mailbox/directory.h"

#define SENDER_KEY "each-sender"

struct sender_allowed {
	struct view address;
	int64_t created;
};

/* Reads the user's next allowed address, starting at line *at, and advances *at.  False: there are no more. */
bool sender_next(const struct record *user, size_t *at, struct sender_allowed *out);

/* True if mail to `address` reaches the user. */
bool directory_resolves_to(const struct directory *d, struct view address, struct view user);
/* The same, but groups and catch-alls do not count: the address stands for this user alone. */
bool directory_is_address_of(const struct directory *d, struct view address, struct view user);

/* Checks that the user may send as `address`.  FAIL_REFUSED: not allowed; `why` is meant for the user. */
enum fail directory_may_send(const struct directory *d, struct view user, struct view address, struct failure *why);

/* Calls each() once for the user's own address, each alias that resolves to the user, and each allowed address.
 * `@example.org` means every address in that domain. */
void directory_each_sender(const struct directory *d, struct view user, void (*each)(void *ctx, struct view address),
			   void *ctx);

#endif
