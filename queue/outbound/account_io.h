/* queue/outbound/account_io.h - the sender's reads and writes of accounts.  Internal to queue/outbound/.  Reads block
 * on the disk, except account_io_await_record.  Changes wait (lib/base/fiber.h), except account_io_begin_change_entry.
 */
#ifndef QUEUE_OUTBOUND_ACCOUNT_IO_H
#define QUEUE_OUTBOUND_ACCOUNT_IO_H

#include "mailbox/mailbox.h"
#include "mailbox/record.h"
#include "queue/entry.h"
#include "queue/outbound/attempt.h"
#include "queue/outbound/queue_trace.h"

/* Loads the latest state of an account, to be read through `s`.  FAIL_NOTFOUND: this node does not have it. */
enum fail account_io_load(struct node_host *host, struct view user, struct source *s, struct home **out,
			  struct failure *why);
/* Reads a record of the account; *out is a reference. */
enum fail account_io_read_record(struct node_host *host, struct view user, struct view table, struct view name,
				 struct record **out, struct failure *why);
/* As account_io_read_record, for attempts: what is not in the page cache is read by a job. */
enum fail account_io_await_record(const struct attempt_env *env, struct view user, struct view table, struct view name,
				  struct record **out, struct failure *why);

/* True if the entry's message is on this node, with all its pieces.  Waits as account_io_await_record does. */
bool account_io_has_message(const struct attempt_env *env, const struct queue_entry *e);
/* Appends a queued message, given its stored form.  Fails as content_read. */
enum fail account_io_read_message(struct node_host *host, const struct oid *stored, struct buf *out,
				  struct failure *why);

/* Applies the edits (mailbox/table.h) to a record; empty edits delete it.  `beside`: the message of a new record, or
 * empty.  The change is durable on return. */
enum fail account_io_change(const struct sender_node *node, struct view user, struct view table, struct view name,
			    struct view edits, struct view beside, struct failure *why);
/* Adds a queue entry with that id, unless there is one.  If that one cannot read its message, it gets `message`. */
enum fail account_io_add_entry(const struct sender_node *node, struct view user, const struct queue_entry *e,
			       struct view message, struct queue_origin origin, struct failure *why);
/* The same, with the form that `message` may already have (forward.h). */
struct forward_form;
enum fail account_io_add_formed_entry(const struct sender_node *node, struct view user, const struct queue_entry *e,
				      struct view message, const struct forward_form *form, struct queue_origin origin,
				      struct failure *why);
/* As account_io_change, for a queue entry. */
enum fail account_io_change_entry(const struct sender_node *node, struct view user, struct view id, struct view edits,
				  struct failure *why);
/* As account_io_change_entry, but does not block: c->done reports the result. */
void account_io_begin_change_entry(const struct sender_node *node, struct view user, struct view id, struct view edits,
				   struct home_change *c);

/* A source for fibers: it leaves reads from the disk to a job. */
struct waiting_source {
	struct source source; /* first: it is cast back */
	struct jobs *jobs;
};
void account_io_waiting_source(const struct attempt_env *env, struct waiting_source *out);
/* As account_io_load, through a given source. */
enum fail account_io_load_from(struct source *s, struct view user, struct home **out, struct failure *why);

/* True if this node has a state of the account.  Does not block. */
bool account_io_exists(struct node_host *host, struct view user);

#endif
