/* main/serving_sender.c - the callbacks of struct sender_node (queue/outbound/sender.h) on a serving node. */
#include "main/serving.h"

#include "node/account_hold.h"
#include "node/delivery/deliver.h"
#include "node/delivery/rate_limit.h"
#include "node/delivery/report_intake.h"
#include "node/delivery/webhook_host.h"
#include "node/domain_reports/reporting.h"
#include "queue/outbound/sender.h"

#include "lib/base/banned.h"

static void host_note_refused(struct node_host *h, struct view user)
{
	allowance_note_refused(serving_of(h)->node.allowance, user, clock_unix_s(h->clock));
}

static void host_count_tls(struct node_host *h, const struct report_row *row)
{
	reporting_count_tls(serving_of(h)->node.reporting, row);
}

static bool host_forwards_junk(struct node_host *h)
{
	struct conf *conf = node_conf(&serving_of(h)->node);
	bool forwards = conf->forward_junk;

	conf_unref(&conf);
	return forwards;
}

static bool host_adds_arc_sets(struct node_host *h)
{
	struct conf *conf = node_conf(&serving_of(h)->node);
	bool adds = conf->arc_seal;

	conf_unref(&conf);
	return adds;
}

static void host_write_payload(struct node_host *h, const struct queue_entry *e, struct view message,
			       void (*take)(void *ctx, struct view piece), void *ctx)
{
	webhook_host_write_payload(&serving_of(h)->node, e, message, take, ctx);
}

static enum fail host_post(struct node_host *h, const struct fetch *request, struct fetch_status *out,
			   struct failure *why)
{
	return webhook_host_post(&serving_of(h)->node, request, out, why);
}

static enum dial_versions host_ip_versions(struct node_host *h)
{
	struct conf *conf = node_conf(&serving_of(h)->node);
	enum dial_versions versions = conf->outbound_ip;

	conf_unref(&conf);
	return versions;
}

static int64_t host_takeover_s(struct node_host *h)
{
	struct conf *conf = node_conf(&serving_of(h)->node);
	int64_t seconds = conf->takeover_s;

	conf_unref(&conf);
	return seconds;
}

static void host_deliver(struct node_host *h, struct smtp_delivery *d)
{
	deliver_unless_own_report(&serving_of(h)->node, d);
}

static void host_deliver_envelope(struct node_host *h, struct delivery_envelope *e)
{
	deliver_envelope(&serving_of(h)->node, e);
}

static struct account_hold *host_hold_account(struct node_host *h, struct view account)
{
	return account_hold_create(&serving_of(h)->node, account);
}

void serving_start_sender(struct serving *s)
{
	struct node *n = &s->node;

	n->sender = sender_start(&(struct sender_node){ .host = n->host,
							.jobs = n->jobs,
							.hostname = s->conf->name,
							.dns = n->dns,
							.cancel_dns = &s->cancel_dns,
							.descriptors = s->files_max / 2,
							.ip_versions = host_ip_versions,
							.is_copy = s->moved,
							.takeover_s = host_takeover_s,
							.refused = host_note_refused,
							.forwards_junk = host_forwards_junk,
							.adds_arc_sets = host_adds_arc_sets,
							.write_payload = host_write_payload,
							.post = host_post,
							.count_tls = host_count_tls,
							.hold = host_hold_account,
							.end_hold = account_hold_destroy,
							.deliver_envelope = host_deliver_envelope,
							.deliver = host_deliver });
}
