#include "groupware/subscription.h"

#include <stdio.h>

#include "groupware/account.h"
#include "groupware/importer.h"
#include "lib/net/fetch.h"

#include "lib/base/banned.h"

#define INTERVAL_S (6 * 3600)
#define RETRY_S    1800
#define SEALED     "a sealed account cannot subscribe to calendars"

enum fail subscription_check(const struct groupware_account *a, struct view name,
			     struct collection_properties properties, struct failure *why)
{
	const struct view url = collection_property(properties, PROPERTY_SOURCE);
	struct buf origin;
	enum fail f;
	char *text;

	if (collection_is_subscription(name) != (url.len > 0))
		return fail_with(why, FAIL_REFUSED,
				 "a calendar has a source if, and only if, its name begins with '" SUBSCRIBED_PREFIX
				 "'");
	if (url.len == 0)
		return FAIL_NONE;
	if (a->is_sealed)
		return fail_with(why, FAIL_REFUSED, SEALED);
	text = mem_str(url);
	buf_init(&origin, SIZE_MAX);
	f = fetch_check_url(text, NULL, &origin, why);
	buf_finish(&origin);
	mem_free(text);
	return f;
}

static enum fail set_outcome(struct collection *c, struct view time, struct view error, struct failure *why)
{
	const struct collection_property outcome[] = { { VIEW(PROPERTY_FETCHED), time },
						       { VIEW(PROPERTY_FETCH_ERROR), error } };

	return collection_set_properties(c, (struct collection_properties){ outcome, 2 }, why);
}

enum fail subscription_refresh(struct collection *c, struct failure *why)
{
	if (c->account->is_guest || !collection_is_subscription(c->name))
		return account_deny(c->account, "this is not one of your subscriptions", why);
	return c->account->is_sealed ? fail_with(why, FAIL_REFUSED, SEALED) : set_outcome(c, VIEW_NONE, VIEW_NONE, why);
}

/* A time in the future is from a wrong clock. */
static bool is_due(struct collection_properties all, bool with_aged, int64_t now)
{
	const int64_t interval = collection_property(all, PROPERTY_FETCH_ERROR).len > 0 ? RETRY_S : INTERVAL_S;
	uint64_t fetched;

	if (!view_decimal(collection_property(all, PROPERTY_FETCHED), INT64_MAX, &fetched))
		return true;
	return with_aged && (now - (int64_t)fetched >= interval || (int64_t)fetched - now >= interval);
}

enum fail subscription_find_due(struct groupware_account *a, bool with_aged, struct view *name, struct view *url,
				struct failure *why)
{
	struct collection *c = NULL;
	enum fail f = collection_list(a, &c, why);

	for (; f == FAIL_NONE && c; c = c->next) {
		struct collection_properties all;

		if (!collection_is_subscription(c->name))
			continue;
		f = collection_read_properties(c, &all, why);
		if (f == FAIL_NONE && is_due(all, with_aged, clock_unix_s(a->host->clock))) {
			*name = c->name;
			*url = collection_property(all, PROPERTY_SOURCE);
			return FAIL_NONE;
		}
	}
	return f == FAIL_NONE ? fail_with(why, FAIL_NOTFOUND, "no subscription is due") : f;
}

static void note_left_out(void *failure, struct view title, const char *cause)
{
	(void)title; /* properties are not sealed or purged */
	(void)fail_with(failure, FAIL_REFUSED, "an event was left out: %s", cause);
}

enum fail subscription_store(struct node_host *host, struct view user, struct view name, struct buf *feed,
			     struct failure *why)
{
	struct failure error = feed ? (struct failure){ 0 } : *why;
	const struct import_destination to = { host,          { user, .is_writing = true }, name,
					       IMPORT_MIRROR, &(struct import_tally){ 0 },  note_left_out,
					       &error };
	struct groupware_account *a = NULL;
	struct collection *c;
	char now[24];
	enum fail f;

	if (feed && import_collection_file(&to, feed, why) != FAIL_NONE)
		error = *why;
	(void)snprintf(now, sizeof(now), "%lld", (long long)clock_unix_s(host->clock));
	f = groupware_open(host, &to.access, &a, why);
	if (f == FAIL_NONE)
		f = collection_find(a, name, &c, why);
	if (f == FAIL_NONE && a->is_sealed)
		(void)fail_with(&error, FAIL_LOCKED, SEALED);
	if (f == FAIL_NONE)
		f = set_outcome(c, view_str(now), error.text[0] ? view_str(error.text) : VIEW_NONE, why);
	groupware_close(&a);
	return f;
}
