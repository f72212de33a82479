/* queue/outbound/housekeeping.h - maintains what the sender sees of a queued message: the copies in Sent and Outbox,
 * and DSNs.  Internal to queue/outbound/. */
#ifndef QUEUE_OUTBOUND_HOUSEKEEPING_H
#define QUEUE_OUTBOUND_HOUSEKEEPING_H

#include "queue/outbound/attempt.h"

struct copy_ids;

/* True if the Sent copy, the Outbox copy or a DSN is due. */
bool housekeeping_is_due(struct view user, const struct queue_entry *e, int64_t now_s);
/* Brings the copies and DSNs up to date.  FAIL_NOTFOUND: the message is no longer queued.  Blocks. */
enum fail housekeeping_run(const struct attempt_env *w, struct copy_ids *ids, struct view user, struct view id,
			   struct failure *why);

#endif
