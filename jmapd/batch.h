/* jmapd/batch.h - batches changes to many Emails: the same change to several messages of a mailbox becomes one op, and
 * so one commit and one wait for the disk.  Internal to jmapd/.
 *
 * All changes are planned against one account state, then applied in this order: flags, copies, moves, removals.  Once
 * a change to an Email fails, later steps skip that Email.  If one is forbidden, all steps do. */
#ifndef JMAPD_BATCH_H
#define JMAPD_BATCH_H

#include "jmapd/method.h"

struct batches;

struct batches *batches_create(struct call *c);
/* Schedules `op` for the message `copy`.  Takes ownership of `op`, which must name no messages; equal ops are batched.
 * `key` is the client's id of the Email, borrowed until batches_run. */
void batches_add(struct batches *b, const char *key, const struct mail_copy *copy, struct op *op);
/* Applies all changes and frees *b.  Adds {key: error} for each failure to `errors`, which may already have entries. */
void batches_run(struct batches **b, json_t *errors);

#endif
