/* node/push/store.h - keeps the push subscriptions of JMAP requests in the user's client record
 * (jmapd/push_store.h). */
#ifndef NODE_PUSH_STORE_H
#define NODE_PUSH_STORE_H

#include "jmapd/push_store.h"
#include "node/node_state.h"

#define PUSH_SUBSCRIPTIONS_MAX 20u /* per user; ours */
#define PUSH_CREATIONS_MAX     60u /* per user and hour, since each makes the node contact a URL; ours */

/* How a request was authenticated.  The views are borrowed. */
struct push_owner {
	struct view user;
	struct view session;     /* the id of a browser session; empty: by password */
	int64_t session_until_s; /* its expiry */
	struct view person;      /* whose password it was */
	struct view credentials; /* of the session; or the hash of the password or app password */
};

struct push_store {
	struct jmap_push_store jmap; /* first: it is cast back */
	struct node *node;
	struct push_owner owner;
};

/* The store needs no cleanup. */
void push_store_init(struct push_store *s, struct node *n, const struct push_owner *owner);

#endif
