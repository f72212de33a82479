/* admin/health/webhooks.c - health checks of webhooks. */
#include "admin/health/checks.h"
#include "admin/health/monitor.h"
#include "lib/net/fetch.h"
#include "queue/webhook.h"
#include "services/system/cluster_table.h"
#include "services/system/webhook_events.h"

#include "lib/base/banned.h"

#define FAILING_S 900 /* a receiver may be down this long, which spans two retries; ours */

/* True if the failure will not pass by itself. */
static bool needs_action(const struct webhook *w)
{
	return view_search(w->failure, 0, VIEW("status 410")) != SIZE_MAX ||
	       view_search(w->failure, 0, VIEW(FETCH_NOT_PUBLIC)) != SIZE_MAX;
}

static void check_webhook(struct health *h, const struct webhook *w)
{
	const int64_t age_s = h->now_s - w->failing_since_s;
	struct health_finding *f;

	if (w->failing_since_s == 0 || (age_s >= 0 && age_s < FAILING_S && !needs_action(w)))
		return;
	f = health_report(h, HEALTH_WEBHOOK_FAILING, w->id, "posts to the webhook %.*s fail: %.*s", VIEW_FMT(w->id),
			  VIEW_FMT(w->failure));
	f->lasting = age_s >= HEALTH_LASTING_S;
	health_fix(
		h, f,
		"repair the receiver, then run: %s webhook test %.*s; `queue retry --deferred` then posts what is deferred",
		called(), VIEW_FMT(w->id));
}

static void check_dropped(struct health *h)
{
	const unsigned long long dropped = webhook_events_dropped(health_monitor_webhooks(h->host->health));

	if (dropped > 0)
		health_fix(h,
			   health_report(h, HEALTH_WEBHOOK_EVENTS_DROPPED, VIEW_NONE,
					 "events for webhooks were dropped because too many were waiting: %llu",
					 dropped),
			   "repair the receiver, or unsubscribe it from the events");
}

void health_check_webhooks(struct health *h)
{
	struct table_records all = { 0 };
	struct failure why;
	struct webhook w;

	/* A laptop has no webhooks, and health_check_queue reports an account that cannot be read. */
	if (cluster_table_read(h->host, WEBHOOKS_TABLE, &all, &why) == FAIL_NONE) {
		for (size_t i = 0; i < all.n; i++)
			if (webhook_read(all.at[i], &w))
				check_webhook(h, &w);
		if (all.n > 0 && h->host->health)
			check_dropped(h);
	}
	table_records_finish(&all);
}
