/* queue/outbound/archive_copy.h - sends copies of mail to the domains' archives (mailbox/users/archive.h).
 *
 * A copy is the message below X-Envelope-From and X-Envelope-To fields.  It travels as a notice (notice.h), so it
 * causes no bounce or reply, ignores quotas, and can be repeated safely.
 *
 * (A1) Inbound mail is acknowledged only when its copies are durable.
 * (A2) Other mail is copied before its first attempt.  So canceled mail is not copied, and a laptop's mail is.
 * (A3) An archive gets one copy.  It learns all recipients if the sender is its own, and otherwise only its own.
 * (A4) A copy that cannot be delivered is held in the queue.  It follows its domains to a new archive. */
#ifndef QUEUE_OUTBOUND_ARCHIVE_COPY_H
#define QUEUE_OUTBOUND_ARCHIVE_COPY_H

#include "queue/outbound/sender.h"

/* Only a copy begins so: other mail begins with our trace fields. */
#define ARCHIVE_COPY_START "X-Envelope-From:"

struct attempt_env;
struct queue_entry;

/* (A1) If there are archives, replaces the callback for the end of the delivery by one that first sends the copies, and
 * then calls the original on `home`.  A failure defers the recipients.  Does not block. */
void archive_copy_after_delivery(struct sender *s, struct smtp_delivery *d, struct runq *home, void (**done)(void *ctx),
				 void **ctx);

/* (A2) Sends the copies of a queued message, unless that has been done.  Waits (lib/base/fiber.h). */
enum fail archive_copy_queued(const struct attempt_env *env, struct view account, struct view id, struct failure *why);

/* (A4) Sends a queued copy for `archive` to the archive that has replaced it.  Waits.  FAIL_NOTFOUND, without `why`:
 * there is none.  FAIL_LATER: it could not be sent. */
enum fail archive_copy_pass_on(const struct attempt_env *env, struct view account, const struct queue_entry *e,
			       struct view archive, struct failure *why);

/* True if archive_check_stored accepts the address now. */
bool archive_copy_may_go_here(struct node_host *host, struct view archive, struct failure *why);

#endif
