/* node/push/subscription.h - a stored push subscription: an entry of a user's client record
 * (services/credentials/client_record.h). Internal to node/push/.
 *
 * Besides the members of jmapd/push_store.h, it has:
 *
 *     origin        of its URL
 *     vapid         the public key that was current at its creation
 *     credentials   the fingerprint of the session's credentials, or of the password's hash
 *     session       the id of the browser session that made it; or
 *     person        the user whose password did, who may be a delegate
 *
 * Nothing here blocks. */
#ifndef NODE_PUSH_SUBSCRIPTION_H
#define NODE_PUSH_SUBSCRIPTION_H

#include "lib/webpush/webpush.h"
#include "node/push/announce.h"
#include "services/credentials/client_record.h"

/* Returns a new object with the verified subscriptions of a record, which may be NULL, by id. */
json_t *subscriptions_verified(const struct record *clients);
/* True if the subscription has not expired, and the credentials that made it still open the account. */
bool subscription_is_valid(struct node *n, const struct record *clients, const json_t *subscription);
/* FAIL_NOTFOUND: the subscription has no keys.  FAIL_REFUSED: they are invalid. */
enum fail subscription_read_keys(const json_t *subscription, struct webpush_keys *out, struct failure *why);
/* Returns a new StateChange with the types that the subscription asks for, or NULL if none has changed. */
json_t *subscription_state_change(struct view user, const json_t *subscription, const struct announcement *a);

#endif
