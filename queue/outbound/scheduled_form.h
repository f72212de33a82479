/* queue/outbound/scheduled_form.h - the header of a scheduled message, as it leaves and as Sent keeps it.  Internal to
 * queue/outbound/.  Nothing here blocks. */
#ifndef QUEUE_OUTBOUND_SCHEDULED_FORM_H
#define QUEUE_OUTBOUND_SCHEDULED_FORM_H

#include "queue/entry.h"

/* Returns the Date of a scheduled message that leaves at `now_s`: the scheduled time, which every retry and every node
 * thus agree on, unless it is sent early.  0: the message is not scheduled. */
int64_t scheduled_form_date(const struct queue_entry *e, int64_t now_s);
/* Replaces the Date header field, unless `date_s` is 0 or the client has signed the message with DKIM. */
void scheduled_form_set_date(struct buf *message, int64_t date_s);
/* Adds a Bcc header field with the recipients that the header does not name.  Submission has removed the client's. */
void scheduled_form_restore_bcc(struct buf *message, const struct queue_entry *e);

#endif
