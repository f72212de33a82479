/* jmapd/push_store.h - where PushSubscription objects (RFC 8620 7.2) are kept, as one request sees it.
 *
 * A stored subscription is a JSON object.  jmapd/ sets these members, and the store may add others:
 *
 *     deviceClientId, url, keys, types   as the client gave them
 *     expires                            Unix time
 *     code                               the verification code
 *     since                              once verified: the account's Lamport clock at that moment
 *
 * Calls may block. */
#ifndef JMAPD_PUSH_STORE_H
#define JMAPD_PUSH_STORE_H

#include <jansson.h>

#include "lib/base/fail.h"
#include "lib/base/view.h"

/* A SetError. */
struct jmap_push_refusal {
	const char *type;     /* NULL: by the class of `why` */
	const char *property; /* of "invalidProperties" */
	struct failure why;
};

struct jmap_push_store {
	int64_t expires_s; /* of the request's credentials; INT64_MAX: never */
	/* Returns a new string with the VAPID public key (RFC 9749 3), or NULL if this node sends no push messages. */
	json_t *(*vapid_key)(struct jmap_push_store *s);
	/* Gets a new object with the subscriptions that the request's credentials have made, by id. */
	enum fail (*list)(struct jmap_push_store *s, json_t **out, struct failure *why);
	/* Checks the URL, the keys and the limits, stores the subscription, and starts sending its PushVerification. */
	enum fail (*create)(struct jmap_push_store *s, struct view id, json_t *subscription,
			    struct jmap_push_refusal *refusal);
	/* Sets these members of a subscription, or destroys it if `members` is NULL.  FAIL_NOTFOUND: it is not listed.
	 */
	enum fail (*update)(struct jmap_push_store *s, struct view id, json_t *members, struct failure *why);
};

#endif
