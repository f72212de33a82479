/* queue/webhook.h - webhooks, stored as records in the system account (docs/internals/format.md).
 *
 * A post is a queue entry of the system account whose recipient is the webhook's address (mailbox/webhook_address.h).
 * It carries either mail for an alias, or an event.  Nothing here blocks or reads a clock. */
#ifndef QUEUE_WEBHOOK_H
#define QUEUE_WEBHOOK_H

#include "mailbox/webhook_address.h"
#include "queue/entry.h"

#define WEBHOOKS_TABLE     VIEW(".webhooks")
#define WEBHOOK_ROUTE      VIEW("(webhook)") /* recorded for an attempt, in place of a route */
#define WEBHOOK_URL_MAX    2000u             /* bytes; ours */
#define WEBHOOK_OVERLAP_S  86400             /* how long a rotated secret still signs; ours */
#define WEBHOOK_SECRET_TAG "whsec_"          /* precedes the base64 of a secret (Standard Webhooks) */

enum webhook_event { WEBHOOK_DELIVERED, WEBHOOK_BOUNCED, WEBHOOK_HEALTH, WEBHOOK_AUDIT, WEBHOOK_EVENTS };

struct webhook {
	struct view id, url;
	struct view secret;
	struct view old_secret; /* or empty */
	int64_t old_until_s;    /* the old secret signs until then */
	unsigned events;        /* bits of 1u << enum webhook_event */
	/* All posts since this time have failed; 0: the last one succeeded. */
	int64_t failing_since_s;
	struct view failure; /* why the last of them failed */
};

struct webhook_id {
	char s[WEBHOOK_ID_LEN + 1];
};

/* Derives the id from the URL, so that both sides of a partition create the same webhook. */
struct webhook_id webhook_id_of(struct view url);
const char *webhook_event_name(enum webhook_event event); /* "delivered", "bounced", "health", "audit" */

/* Parses the record; `out` borrows from it.  Returns false if it is not a valid webhook. */
bool webhook_read(const struct record *r, struct webhook *out);

/* These append edits (mailbox/table.h).  The first fails with FAIL_EXISTS if the webhook exists, the others if it does
 * not. */
void webhook_put_new(struct view url, struct rng *rng, struct buf *edits);
void webhook_put_events(const struct webhook *w, unsigned events, struct buf *edits);
/* Replaces the secret.  The present one goes on signing until `old_until_s`. */
void webhook_put_rotation(const struct webhook *w, int64_t old_until_s, struct rng *rng, struct buf *edits);
/* Records the outcome of a post; `failure` is empty after a success.  Appends nothing if the record says so already. */
void webhook_put_outcome(const struct record *r, struct view failure, int64_t now_s, struct buf *edits);

/* Events. ---------------------------------------------------------------------------------------------------------- */

struct webhook_event_post {
	struct view webhook; /* its id */
	struct view key;     /* unique for the event, and the same on all nodes that may announce it */
	struct view type;    /* "message.delivered" */
	struct view json;    /* the request body, on one line */
	struct view owner;   /* this node, as in struct queue_entry */
	int64_t now_s;
	int64_t until_s; /* as `until` in struct queue_entry */
};

struct webhook_entry_id {
	char s[QUEUE_ID_LEN + 1];
};

struct op;
/* Returns the op for the system account that queues the event.  It fails with FAIL_EXISTS if the event is queued. */
struct op *webhook_event_op(const struct webhook_event_post *p, struct webhook_entry_id *id);
/* True if `entry_id` is that of an event for this webhook. */
bool webhook_event_is_for(struct view entry_id, struct view webhook);
/* Returns the request body in the stored message of an event. */
struct view webhook_event_body(struct view message);

#endif
