/* admin/health/webhooks.c - health checks of webhooks. */
#include "admin/commands/webhooks/webhook_table.h"
#include "admin/health/checks.h"
#include "admin/health/monitor.h"
#include "lib/net/fetch.h"
#include "services/system/webhook_events.h"

#include "lib/base/banned.h"

#define FAILING_S 900   /* a receiver may be down this long, which spans two retries; ours */
#define REPORT_MS 15000 /* a peer has sent its report once it is connected this long */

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

static void check_running(struct health *h)
{
	struct node_host *host = h->host;
	const unsigned long long dropped = webhook_events_dropped(health_monitor_webhooks(host->health));
	struct directory_node node;

	if (dropped > 0)
		health_fix(h,
			   health_report(h, HEALTH_WEBHOOK_EVENTS_DROPPED, VIEW_NONE,
					 "events for webhooks were dropped because too many were waiting: %llu",
					 dropped),
			   "repair the receiver, or unsubscribe it from the events");
	for (const struct peer_status *p = h->peers; p < h->peers + h->n_peers; p++)
		if (p->connected && p->connected_ms > REPORT_MS && directory_node(h->directory, &p->id, &node) &&
		    webhook_table_is_old_node(host, &node))
			health_fix(h,
				   health_report(h, HEALTH_WEBHOOK_OLD_NODE, node.name,
						 "%.*s does not support webhooks, so their mail waits there",
						 VIEW_FMT(node.name)),
				   "upgrade that node");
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
			check_running(h);
	}
	table_records_finish(&all);
}
