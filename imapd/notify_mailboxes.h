/* imapd/notify_mailboxes.h - the events of NOTIFY other than those of the selected mailbox's messages (RFC 5465 5).
 *
 * Events are the difference between two states of an account, so they are the same whichever session, protocol or node
 * caused them.  For a guest, both states hold only the mailboxes that LIST shows: gaining or losing the "l" right is
 * then a creation or a deletion (5.4). */
#ifndef IMAPD_NOTIFY_MAILBOXES_H
#define IMAPD_NOTIFY_MAILBOXES_H

#include "imapd/session.h"

/* Sorts the mailbox names of each group, which the functions below rely on. */
void notify_sort_names(struct imap_notify *asked);

/* Appends the initial response of NOTIFY SET for the mailbox with this index: STATUS, LIST with \NoAccess, or nothing
 * (3.1).  FAIL_AGAIN: nothing was appended. */
enum fail notify_put_initial(struct imap_session *s, const struct imap_notify *asked, struct home *home, unsigned index,
			     struct buf *out);
/* Appends the events between two states.  FAIL_AGAIN: nothing was appended.  A damaged mailbox has no events. */
enum fail notify_put_changes(struct imap_session *s, const struct imap_notify *asked, struct home *was, struct home *is,
			     struct buf *out);

#endif
