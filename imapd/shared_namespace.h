/* imapd/shared_namespace.h - the namespace of other users' mailboxes, such as "Other Users/ada@example.org/Plans".
 *
 * A session has its own host, and one for each other user whose mailboxes it accesses (imap_host.visit).  On those
 * hosts it is a guest (imapd/rights.h), as if the user had logged in as ada@example.org*bob@example.org.  Before a
 * command runs, others_enter chooses the host of the mailbox that the command names, or else of the selected mailbox.
 * The command then holds the owner's name for the mailbox, and session_put_name restores the prefix.
 *
 * (O1) Between commands the session uses its own host. */
#ifndef IMAPD_SHARED_NAMESPACE_H
#define IMAPD_SHARED_NAMESPACE_H

#include "imapd/session.h"

/* True if the session has this namespace.  Guest sessions do not. */
static inline bool others_are_there(const struct imap_session *s)
{
	return s->own && s->own->visit;
}

/* Chooses the host for the current command, once.  False: the command is refused, and its response is set. */
bool others_enter(struct imap_session *s);
/* True if the name has the form of another user's mailbox. */
bool others_is_in_namespace(struct view name);
/* Switches back to the session's own host, and returns the previous host. */
struct imap_host *others_leave(struct imap_session *s);
/* These switch to the host of the selected mailbox, and to the host of COPY's destination. */
void others_enter_selected(struct imap_session *s);
void others_enter_target(struct imap_session *s);

/* Replaces the reference *home by a state that also has the other users' mailboxes that LIST may show.  *home is NULL
 * after a failure. */
enum fail others_listed(struct imap_session *s, struct home **home, struct failure *why);
/* True if LIST may report the STATUS of this mailbox, which belongs to a state from others_listed. */
bool others_may_read(struct imap_session *s, const struct mailbox_info *info);

#endif
