/* jmapd/push_subscription.h - the methods of PushSubscription (RFC 8620 7.2).  Internal to jmapd/.
 *
 * They take no accountId and have no state.  They run in the user's own account. */
#ifndef JMAPD_PUSH_SUBSCRIPTION_H
#define JMAPD_PUSH_SUBSCRIPTION_H

#include "jmapd/method.h"
#include "jmapd/push_store.h"

#define CAPABILITY_VAPID "urn:ietf:params:jmap:webpush-vapid" /* RFC 9749 3 */

method push_subscription_get, push_subscription_set;

#endif
