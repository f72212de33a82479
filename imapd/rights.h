/* imapd/rights.h - enforces a session's access rights on mailboxes (RFC 4314).
 *
 * The owner has all rights.  A guest is a user with whom the owner shares some mailboxes (mailbox/acl.h).  A guest's
 * session sees the account as filtered by acl_account_view, so the other mailboxes do not exist for any command.  The
 * table in rights.c lists the rights that are checked before each command runs.  The commands themselves check the
 * rights for individual flags, with rights_on and acl_flags. */
#ifndef IMAPD_RIGHTS_H
#define IMAPD_RIGHTS_H

#include "imapd/run.h"
#include "mailbox/acl.h"

struct imap_session;
struct imap_flags;

/* A guest's view of an account; persists between commands. */
struct rights {
	struct home *base;            /* the newest state seen so far */
	struct home *view;            /* the part of `base` that the guest can see */
	bool checked;                 /* the current command is permitted */
	const struct imap_host *host; /* the host of that account */
};

/* Returns the newest account state as the session's user sees it; borrowed until the next step. */
struct home *session_home(const struct imap_session *s);

/* Refreshes the guest's view and checks that the command is permitted.  Call it before each step of a command.
 * *refused: the command is not permitted, and its response is set. */
enum run rights_look(struct imap_session *s, bool *refused, struct buf *out);
void rights_finish(struct rights *r);
/* True if a guest's view is older than the account's newest state. */
bool rights_are_stale(const struct imap_session *s);
/* Returns the rights of the session's user on the mailbox. */
unsigned rights_on(const struct imap_session *s, const struct guid *mailbox);
/* Sets *out to a new reference to the account state, with only the mailboxes that LIST may show. */
enum fail rights_listed(struct imap_session *s, struct home **out, struct failure *why);
/* Makes `op` remove `flags`, and the space-separated `keywords` that are not in `but` (may be NULL). */
void rights_op_take(struct op *op, unsigned flags, struct view keywords, const struct imap_flags *but);

#endif
