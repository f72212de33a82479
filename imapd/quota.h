/* imapd/quota.h - quota checks (RFC 9208) for APPEND, COPY, and MOVE from another user's mailbox (imapd/copy_shared.h).
 * MOVE within one account, flag changes and EXPUNGE are always allowed. */
#ifndef IMAPD_QUOTA_H
#define IMAPD_QUOTA_H

#include "imapd/session.h"
#include "mailbox/quota.h"

/* Checks with quota_admit that `adds` fits into the mailbox after `frees` is released.  RUN_DONE: it fits, or the
 * command's response is set to [OVERQUOTA]. */
FAIL_CHECK enum run quota_check_append(struct imap_session *s, struct view mailbox, struct quota adds,
				       struct quota frees);
/* Like quota_check_append, for copies of these messages of the selected mailbox. */
FAIL_CHECK enum run quota_check_copy(struct imap_session *s, const struct uid_range *uids, unsigned n);

/* Sets *out to the total size of the messages with \Deleted, in octets (RFC 9208 4.1.4). */
enum fail quota_deleted(struct imap_session *s, struct mailbox *mailbox, uint64_t *out, struct failure *why);

#endif
