/* imapd/copy_shared.h - COPY and MOVE between mailboxes of different users (imapd/shared_namespace.h).
 *
 * No change can span two accounts.  The copies are therefore appended as new messages, all in one change, and MOVE then
 * expunges the originals.  If the node stops between the two steps, both exist. */
#ifndef IMAPD_COPY_SHARED_H
#define IMAPD_COPY_SHARED_H

#include "imapd/session.h"
#include "lib/base/limits.h"

#define COPY_SHARED_MESSAGES_MAX WIRE_MESSAGES_MAX /* per command, which is one op */
#define COPY_SHARED_BYTES_MAX    (64u << 20)       /* bytes per command; ours */

enum run carry_run(struct imap_session *s, struct buf *out);

#endif
