/* node/push/push.h - sends JMAP push messages by Web Push (RFC 8620 7.2, RFC 8030).
 *
 * A thread follows the accounts that have subscriptions, decides what this node announces (announce.h), and hands the
 * messages to the courier (courier.h).  No delivery or request waits for either. */
#ifndef NODE_PUSH_PUSH_H
#define NODE_PUSH_PUSH_H

#include <jansson.h>

#include "lib/net/fetch.h"
#include "node/node_state.h"

#define PUSH_SENDS_MAX 1024u /* requests to push services at once; ours */
#define PUSH_FILES     (PUSH_SENDS_MAX * FETCH_DESCRIPTORS)

/* Call before the workers start. */
struct push *push_start(struct node *n);
/* Notes an account's new durable state.  On the user's worker; does not block. */
void push_note(struct push *p, struct view user, const struct home *h);
/* Sweeps the client records now, and then each minute until every logout is recorded.  Does not block. */
void push_sweep_clients(struct push *p);
/* Queues a message for one subscription, and takes the reference to `payload`.  Does not block. */
void push_send(struct push *p, struct view user, const char *id, const json_t *subscription, json_t *payload);
/* Sets *out to the last failure if the last few attempts have all failed, lately; else its class to FAIL_NONE. */
void push_status(struct push *p, struct failure *out);
/* Gives queued messages a moment, then drops them.  Call it while the node still accepts changes.  Blocks. */
void push_stop(struct push *p);
void push_destroy(struct push **p);

#endif
