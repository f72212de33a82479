/* mailbox/directory_batch.h - prepares the ops of a DIRECTORY_BATCH (directory.h).  Nothing here blocks. */
#ifndef MAILBOX_DIRECTORY_BATCH_H
#define MAILBOX_DIRECTORY_BATCH_H

#include "mailbox/directory.h"

/* Replaces the reference *draft by the state that the op would lead to, without making its objects.  The result is only
 * for lookups and further calls of this function.  Fails as directory_apply. */
enum fail directory_draft_apply(struct directory **draft, const struct directory_op *op, struct failure *why);

#endif
