/* groupware/subscription.h - calendars that mirror a URL.  Their names begin with SUBSCRIBED_PREFIX.
 *
 * The outcome of the last fetch is stored in the calendar's properties, so every node knows when the next one is due,
 * and the user sees a failure.  Calls block. */
#ifndef GROUPWARE_SUBSCRIPTION_H
#define GROUPWARE_SUBSCRIPTION_H

#include "groupware/collection.h"

#define PROPERTY_SOURCE      NODE_PROPERTY("source")      /* the URL; given when the calendar is created */
#define PROPERTY_FETCHED     NODE_PROPERTY("fetched")     /* Unix time of the last attempt */
#define PROPERTY_FETCH_ERROR NODE_PROPERTY("fetch-error") /* why it has failed, wholly or in part */

#define SUBSCRIPTION_LEN_MAX (16u << 20) /* bytes of a feed; ours */

/* Checks a collection that is to be created.  FAIL_REFUSED: it has only one of the prefix and a source, the source is
 * no https URL, or the account is sealed. */
enum fail subscription_check(const struct groupware_account *a, struct view name,
			     struct collection_properties properties, struct failure *why);
/* Makes a subscription due at once. */
enum fail subscription_refresh(struct collection *c, struct failure *why);

/* Finds a subscription that is new or was refreshed; or, if `with_aged`, whose last fetch is too long ago.
 * FAIL_NOTFOUND: none is due. */
enum fail subscription_find_due(struct groupware_account *a, bool with_aged, struct view *name, struct view *url,
				struct failure *why);
/* Stores the differences from a feed, and the outcome.  If `feed` is NULL, the fetch has failed for the reason in
 * `why`. The caller must not have the account open for writing.  Fails only if the outcome cannot be stored. */
enum fail subscription_store(struct node_host *host, struct view user, struct view name, struct buf *feed,
			     struct failure *why);

#endif
