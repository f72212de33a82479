/* mailbox/senders.h - as whom a user may send: their own address, with any +detail, aliases that lead to them, and what
 * they were allowed.  Each address that they were allowed is a line of their record (directory.h):
 *
 *     each-sender 1795359399 team@example.org 9.0
 *
 * when it was added (seconds since 1970), and the address; `@example.org` is every address of that domain.  Nothing
 * here blocks. */
#ifndef MAILBOX_SENDERS_H
#define MAILBOX_SENDERS_H

#include "mailbox/directory.h"

#define SENDER_KEY "each-sender"

struct sender_allowed {
	struct view address;
	int64_t created;
};

/* Reads what the user was allowed next, from line *at on, which moves on.  False: there is no more. */
bool sender_next(const struct record *user, size_t *at, struct sender_allowed *out);

/* Does mail for the address reach the user? */
bool directory_leads_to(const struct directory *d, struct view address, struct view user);

/* FAIL_REFUSED: the user cannot send as that address; `why` is for them. */
FAIL_CHECK enum fail directory_may_send(const struct directory *d, struct view user, struct view address,
					struct failure *why);

/* Calls each() for their own address, each alias that leads to them and each address that they were allowed; none comes
 * twice.  `@example.org` is every address of that domain. */
void directory_each_sender(const struct directory *d, struct view user, void (*each)(void *ctx, struct view address),
			   void *ctx);

#endif
