/* mailbox/users/sent_policy.h - whether the node saves a copy of a user's sent mail in Sent.
 *
 * The user's record may have the line `sent-copy on` or `sent-copy off`.  Without it, the copies must not cost the user
 * inbound mail: an account with a quota gets none while it is read by POP3, which shows only INBOX, and none that would
 * nearly fill it.  Nothing here blocks, except the source. */
#ifndef MAILBOX_USERS_SENT_POLICY_H
#define MAILBOX_USERS_SENT_POLICY_H

#include "mailbox/directory.h"
#include "mailbox/op.h"

#define SENT_POLICY_KEY "sent-copy"

enum sent_policy { SENT_POLICY_DEFAULT, SENT_POLICY_ON, SENT_POLICY_OFF };

enum sent_policy sent_policy_of(const struct directory *d, struct view user);

/* Returns why the default policy saves no copy of that size, or NULL if it does. */
const char *sent_policy_objection(const struct directory *d, struct view user, struct home *h, struct source *s,
				  uint64_t size, int64_t now_s);

/* Returns the op that records a POP3 login in the account, or NULL if none is needed. */
struct op *sent_policy_note_pop3(const struct directory *d, struct view user, const struct home *h, int64_t now_s);

#endif
