/* mailbox/delete_empty.h - deletes a mailbox without taking along mail that has arrived since the caller looked. */
#ifndef MAILBOX_DELETE_EMPTY_H
#define MAILBOX_DELETE_EMPTY_H

#include "mailbox/op.h"

/* Returns an OP_DELETE that fails with FAIL_EXISTS if the mailbox has live or pending messages.  The condition,
 * `if_unchanged`, is not sent: peers replay only ops that have succeeded, and on the same state. */
struct op *op_create_delete_empty(struct view name);

#endif
