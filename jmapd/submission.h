/* jmapd/submission.h - EmailSubmission objects: the user's queue entries (queue/entry.h) that were submitted by JMAP.
 * Internal to jmapd/. */
#ifndef JMAPD_SUBMISSION_H
#define JMAPD_SUBMISSION_H

#include "jmapd/method.h"

/* Returns a reference to the object with this id; NULL if there is none or the call has failed. */
json_t *submission_find(struct call *c, struct view id);

/* Outbox/status, an extension: the deliveryStatus of each queued Email, whether it was submitted by JMAP or by SMTP. */
void submission_outbox_status(struct call *c);
/* Outbox/cancel, an extension: cancels the mail behind these Emails of Outbox, and tells which may still be sent. */
void submission_outbox_cancel(struct call *c);

#endif
