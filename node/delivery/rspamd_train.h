/* node/delivery/rspamd_train.h - trains rspamd and the Bayesian filter (bayes_train.h) from users' actions: mail that
 * is moved into Junk is spam, and mail that is moved out of it is ham.
 *
 * A move to Trash is ignored.  A copy counts too, because many clients move by copying.  The node that the client is
 * connected to trains once, in a background job.  A sample ("lesson") is lost if rspamd fails three times, or if
 * LESSONS_WAITING_MAX others are queued. */
#ifndef NODE_DELIVERY_RSPAMD_TRAIN_H
#define NODE_DELIVERY_RSPAMD_TRAIN_H

#include "mailbox/op.h"
#include "node/node_state.h"

struct lessons;
/* Adds the job, which runs when a sample is queued. */
struct lessons *lessons_start(struct node *n);
/* After scheduler_stop, once the workers have ended.  Drops the samples that are still queued. */
void lessons_destroy(struct lessons **l);

struct lesson;
/* Returns the sample that a user's op on the account `h` may yield, or NULL.  Call it before the op is submitted.  Does
 * not block. */
struct lesson *lesson_begin(struct lessons *l, struct view user, struct home *h, struct op *op);
/* Queues the sample, unless `result` is NULL because the op has failed.  Takes ownership of `lesson`, which may be
 * NULL.  Does not block. */
void lesson_end(struct lessons *l, struct lesson *lesson, const struct op_result *result);

#endif
