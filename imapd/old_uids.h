/* imapd/old_uids.h - lets a command reach a renumbered message by its old UID (docs/internals/merge.md, "Clients").
 *
 * A client spans gaps with ranges, so a UID that a set merely covers proves nothing.  An old UID is followed if
 *
 * (O1) it stands alone, or is an end of a range, unless that is the customary "1:"; or
 * (O2) it is inside a range whose last UID was renumbered along with it: the client then has neither removal yet; or
 * (O3) the session still shows it, as a ghost.
 * (O4) But it is not once the session has reported its removal, other than in reply to a command that itself followed a
 *      UID: the rest of that client's queue was made before.
 *
 * Messages that are renumbered after the session's state are followed by the account actor (op->view). */
#ifndef IMAPD_OLD_UIDS_H
#define IMAPD_OLD_UIDS_H

#include "imapd/session.h"

/* As session_resolve, for a change or a copy: adds the new UIDs, and lists them in s->followed. */
enum fail old_uids_resolve(struct imap_session *s, const struct imap_set *set, bool uids, struct uid_range **out,
			   unsigned *n, struct failure *why);
/* True if `m` is a ghost for which that has added a new UID. */
bool old_uids_is_replaced(const struct imap_session *s, const struct message *m);
/* (O4) Notes that the client is being told of the removal of these UIDs. */
void old_uids_note_removed(struct imap_session *s, const struct ranges *removed);

#endif
