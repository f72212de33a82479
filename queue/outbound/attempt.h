/* queue/outbound/attempt.h - one attempt to deliver a message to its recipients in one domain.  Internal to
 * queue/outbound/. */
#ifndef QUEUE_OUTBOUND_ATTEMPT_H
#define QUEUE_OUTBOUND_ATTEMPT_H

#include "queue/entry.h"
#include "queue/outbound/sender.h"
#include "queue/route_health.h"

struct connection_pool;
struct dead_hosts;
struct liveness;
struct queue_task;
struct routing_cache;
struct outbox_index;
struct outgoing_forms;
struct parsed_entries;
struct slots;
struct sts_cache;
struct through_peer;

/* State shared by all attempts. */
struct attempt_env {
	struct sender_node node;
	struct tls_context *tls;
	int ending; /* becomes readable when the node stops */
	pthread_mutex_t *lock;
	struct route_health *health; /* under the lock */
	struct sts_cache *policies;
	struct connection_pool *pool;
	struct through_peer *through_peer;
	struct dead_hosts *dead_hosts;
	struct liveness *liveness;
	struct routing_cache *routing;
	struct parsed_entries *entries;
	struct outbox_index *outboxes;
	struct outgoing_forms *forms;
	struct jobs *jobs, *large_jobs; /* see sized_job.h */
	struct slots *descriptors;      /* file descriptors beyond the one that each attempt has */
	struct slots *local_deliveries;
	atomic_size_t *transit_bytes; /* of texts in memory (transit_text.h) */
};

/* Attempts delivery of the task's message to the due recipients in its domain, as many as fit into one transaction;
 * the others stay due.  Waits (lib/base/fiber.h) until the attempt ends.
 * Returns true if the outcome is being written to the account: its `outcome` has the edits, and `change` reports the
 * result.  Returns false if there is nothing to record. */
bool attempt_run(const struct attempt_env *w, struct queue_task *task);
/* True if this node may deliver to the recipient.  Unless it owns the message, it may only deliver to mailboxes that it
 * holds. */
bool attempt_is_allowed(const struct attempt_env *w, const struct queue_entry *e, const struct queue_recipient *r);
/* Returns the current time for this message (queue_entry_now). */
int64_t attempt_now(const struct attempt_env *w, const struct queue_entry *e);
/* True once the node is stopping. */
bool attempt_is_ending(const struct attempt_env *w);
/* Logs an unexpected failure; for a task's `change`. */
void attempt_log_failure(enum fail class, const struct failure *why);

/* Returns the part of an address after the last '@'. */
struct view attempt_domain(struct view address);
/* The same with A-labels, as keys and rules name a domain (RFC 5890 2.3.2.1).  Also takes a bare domain. */
struct view attempt_dns_domain(struct view address, struct arena *arena);
/* Returns what attempts are scheduled by, as their `domain`: each webhook is a destination of its own. */
struct view attempt_destination(struct view address);

#endif
