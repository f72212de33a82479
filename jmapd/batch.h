/* jmapd/batch.h - changes of many Emails, put together: what is done to several of a mailbox in the same way is one op,
 * so one commit and one wait for the disk.  For jmapd/ alone.
 *
 * All is planned in one state of the mail, then done: marks first, then copies, moves, and what goes.  An Email whose
 * change has failed is left alone by what would have followed. */
#ifndef JMAPD_BATCH_H
#define JMAPD_BATCH_H

#include "jmapd/method.h"

struct batches;

struct batches *batches_create(struct call *c);
/* Has that done to the message `copy`.  Takes the op, which names no messages: those with others that say the same go
 * together.  `key`: of the Email, as the client has it; it is lent until the end. */
void batches_add(struct batches *b, const char *key, const struct mail_copy *copy, struct op *op);
/* Does it all.  `errors` gets {key: error} of what could not be done, and may have some already. */
void batches_run(struct batches **b, json_t *errors);

#endif
