/* queue/transient.h - queued messages of sealed users, which must not outlast their stay in the queue
 * (docs/internals/format.md, "Transient messages").
 *
 * A node sends mail while its sender is logged out, so a queued message cannot be sealed.  It is listed in the table
 * `.transient` of the account whose queue has it.  Backups omit it, and each node erases it once it has left the queue
 * (node/jobs/queue_erasure.h).
 *
 * (T1) The record is written before the queue entry, so no state has the message without it.
 * (T2) The message is stored whole, so the record's name is all that a node needs to erase it.
 *
 * Nothing here blocks or reads a clock. */
#ifndef QUEUE_TRANSIENT_H
#define QUEUE_TRANSIENT_H

#include "mailbox/nodes.h"
#include "mailbox/op.h"
#include "mailbox/safeguard/safeguard.h" /* TRANSIENT_TABLE */
#include "mailbox/table.h"

bool home_has_transient(const struct home *h);

/* Returns the op that lists a message, which must be stored whole. */
struct op *transient_list(const struct oid *message, int64_t now_s);
/* Makes the message of `entry`, the op that creates a queue entry, transient.  Returns the op to apply before it. */
struct op *transient_prepare(struct op *entry, int64_t now_s);

/* Returns the message that a record of the table lists; zeros if the record is malformed. */
struct oid transient_message(const struct record *r);
/* Returns when the message was last queued, in Unix time. */
int64_t transient_queued_at(const struct record *r);
/* Returns when the node erased the message, in Unix time; 0 if it has not since the message was last queued. */
int64_t transient_erased_at(const struct record *r, const struct node_id *node);
/* Returns the op which records that the node has erased the message. */
struct op *transient_note_erased(const struct record *r, const struct node_id *node, int64_t now_s);

/* Calls each() for the queue entries whose attachment is among `listed`, the records of the table.  Fails as
 * home_read_table does. */
enum fail transient_each_queued(const struct home *h, struct source *s, const struct table_records *listed,
				void (*each)(void *ctx, struct view table, struct view id, size_t index), void *ctx,
				struct failure *why);

#endif
