#include "admin/health/monitor.h"

#include <pthread.h>
#include <stdlib.h>

#include "admin/audit/writer.h"
#include "admin/commands/cluster/site_move_job.h"
#include "admin/health/directory.h"
#include "admin/health/dns.h"
#include "admin/health/events.h"
#include "admin/health/mail.h"
#include "admin/health/office_name.h"
#include "admin/health/queue.h"
#include "admin/health/reports.h"
#include "conf/host.h"
#include "lib/base/periodic.h"
#include "lib/base/version.h"
#include "services/dns/dns_upkeep.h"
#include "services/system/node_report.h"

#include "lib/base/banned.h"

#define CHECK_S        5
#define SNOOZE_KEPT_MS 60000
#define ROOM_KEPT_MS   60000
#define PROXY_KEPT_MS  600000
#define CROWD_KEPT_MS  600000
#define HIDDEN_KEPT_MS 21600000

/* A finding of the last run. */
struct seen {
	char *key;
	int64_t since_ms; /* monotonic clock */
};

struct recent_failure {
	struct failure why;
	int64_t noted_ms; /* monotonic clock */
};

struct health_monitor {
	struct node_host *host;
	struct periodic *job;
	struct dns_watch *dns;
	struct dns_upkeep *dns_upkeep;
	struct office_watch *office;
	struct health_queue_cache *queue;
	struct health_reports_cache *reports;
	struct health_directory_cache *directory;
	struct seen *seen;
	size_t n_seen;
	struct health_mail mail;
	struct webhook_events *webhooks;
	struct audit_writer *audit;
	struct site_move_job *site_move;
	struct health_events announced;
	pthread_mutex_t lock; /* protects the fields below */
	struct backup_outcome backup;
	struct recent_failure snooze, room, proxy, crowding, hidden_client;
};

static char *key_of(const struct health_finding *f)
{
	struct buf b;
	char *key;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%s\n%s\n%s", f->name, f->node, f->subject);
	key = mem_str(buf_view(&b));
	buf_finish(&b);
	return key;
}

static void forget_seen(struct health_monitor *m)
{
	for (size_t i = 0; i < m->n_seen; i++)
		mem_free(m->seen[i].key);
	mem_free(m->seen);
}

/* Marks the findings that every run has seen for HEALTH_LASTING_S. */
static void mark_lasting(struct health_monitor *m, struct health *h)
{
	int64_t now_ms = m->host->clock->steady_ms(m->host->clock);
	struct seen *seen = mem_array(h->n + 1, sizeof(seen[0]));

	for (size_t i = 0; i < h->n; i++) {
		seen[i] = (struct seen){ key_of(&h->at[i]), now_ms };
		for (size_t k = 0; k < m->n_seen; k++)
			if (strcmp(m->seen[k].key, seen[i].key) == 0)
				seen[i].since_ms = m->seen[k].since_ms;
		h->at[i].lasting |= (now_ms - seen[i].since_ms) / 1000 >= HEALTH_LASTING_S;
	}
	forget_seen(m);
	m->seen = seen;
	m->n_seen = h->n;
}

/* For the failover of webmail (node/http/failover.h). */
static void add_https_port(const struct conf *conf, json_t *report)
{
	const uint16_t public_port = host_port(conf, LISTEN_HTTPS);
	const uint16_t port = host_listening_port(conf, LISTEN_HTTPS, public_port);

	if (port != 0)
		(void)json_object_set_new(report, public_port != 0 ? "https" : "https_loopback", json_integer(port));
}

/* The least severe findings are left out if the report would be too long. */
static void publish_report(const struct health *h, bool mails)
{
	json_t *limits = json_array(), *findings = json_array();
	json_t *report = json_pack("{s:s, s:s, s:b, s:b, s:o, s:o}", "version", version_name, "commit", version_commit,
				   "mails", (int)mails, "webhooks", 1, "limits", limits, "health", findings);
	char *text;

	add_https_port(h->policy.conf, report);
	office_name_add_to_report(h, report);
	for (unsigned i = 0; i < h->policy.n_limits; i++)
		(void)json_array_append_new(limits, json_make_text(view_str(h->policy.limits[i].value)));
	for (const struct health_finding *f = h->at; f < h->at + h->n; f++) {
		json_t *finding;

		if (f->scope != HEALTH_OF_NODE || f->severity == HEALTH_ADVICE)
			continue;
		finding = health_finding_json(f);
		(void)json_object_set_new(finding, "lasting", json_boolean(f->lasting));
		(void)json_array_append_new(findings, finding);
	}
	while (json_dumpb(report, NULL, 0, JSON_COMPACT) > NODE_REPORT_MAX && json_array_size(findings) > 0)
		(void)json_array_remove(findings, json_array_size(findings) - 1);
	text = json_dumps(report, JSON_COMPACT);
	json_decref(report);
	node_report_publish(h->host, view_str(text), h->now_s);
	free(text);
}

static void run_checks(void *ctx)
{
	struct health_monitor *m = ctx;
	struct health h;

	health_gather(m->host, periodic_cancel(m->job), HEALTH_BACKGROUND, &h);
	if (!periodic_is_stopping(m->job)) {
		mark_lasting(m, &h);
		if (h.n_peers > 0)
			publish_report(&h, health_mail_is_possible(&h));
		health_mail_tend(&m->mail, &h);
		health_events_tend(&m->announced, &h, m->webhooks);
	}
	health_finish(&h);
}

void health_monitor_create(struct node_host *host)
{
	const struct periodic_job job = { .name = "health", .interval_s = CHECK_S, .run = run_checks };
	struct health_monitor *m = mem_zalloc(sizeof(*m));

	m->host = host;
	pthread_mutex_init(&m->lock, NULL);
	m->queue = health_queue_cache_create();
	m->reports = health_reports_cache_create();
	m->directory = health_directory_cache_create();
	m->dns = dns_watch_start(host);
	m->office = office_watch_start(host);
	m->webhooks = webhook_events_create(host);
	host->health = m;
	webhook_events_start(m->webhooks); /* first, so that it stops last */
	m->audit = audit_writer_create(host, m->webhooks);
	m->site_move = site_move_job_create(host);
	scheduler_add(m->host->scheduler, job, m, &m->job);
	m->dns_upkeep = dns_upkeep_create(host);
}

void health_monitor_wake(struct health_monitor *m)
{
	periodic_wake(m->job);
}

void health_monitor_destroy(struct health_monitor **at)
{
	struct health_monitor *m = *at;

	*at = NULL;
	dns_watch_destroy(&m->dns);
	site_move_job_destroy(&m->site_move);
	office_watch_destroy(&m->office);
	audit_writer_destroy(&m->audit);
	webhook_events_destroy(&m->webhooks);
	dns_upkeep_destroy(&m->dns_upkeep);
	health_queue_cache_destroy(&m->queue);
	health_reports_cache_destroy(&m->reports);
	health_directory_cache_destroy(&m->directory);
	forget_seen(m);
	pthread_mutex_destroy(&m->lock);
	mem_free(m);
}

struct dns_watch *health_monitor_dns(struct health_monitor *m)
{
	return m->dns;
}

struct dns_upkeep *health_monitor_dns_upkeep(struct health_monitor *m)
{
	return m->dns_upkeep;
}

struct office_watch *health_monitor_office(struct health_monitor *m)
{
	return m->office;
}

struct health_queue_cache *health_monitor_queue(struct health_monitor *m)
{
	return m->queue;
}

struct health_reports_cache *health_monitor_reports(struct health_monitor *m)
{
	return m->reports;
}

struct health_directory_cache *health_monitor_directory(struct health_monitor *m)
{
	return m->directory;
}

struct webhook_events *health_monitor_webhooks(struct health_monitor *m)
{
	return m->webhooks;
}

struct audit_writer *health_monitor_audit(struct health_monitor *m)
{
	return m->audit;
}

struct site_move_job *health_monitor_site_move(struct health_monitor *m)
{
	return m->site_move;
}

void health_monitor_note_account(struct health_monitor *m, struct view user, const struct home *h)
{
	webhook_events_note(m->webhooks, user, h);
}

void health_monitor_note_backup(struct health_monitor *m, const struct backup_outcome *outcome)
{
	pthread_mutex_lock(&m->lock);
	m->backup = *outcome;
	pthread_mutex_unlock(&m->lock);
}

struct backup_outcome health_monitor_backup(struct health_monitor *m)
{
	struct backup_outcome outcome;

	pthread_mutex_lock(&m->lock);
	outcome = m->backup;
	pthread_mutex_unlock(&m->lock);
	return outcome;
}

static void note_failure(struct health_monitor *m, struct recent_failure *recent, const struct failure *why)
{
	pthread_mutex_lock(&m->lock);
	*recent = (struct recent_failure){ *why, m->host->clock->steady_ms(m->host->clock) };
	pthread_mutex_unlock(&m->lock);
}

static struct failure failure_within(struct health_monitor *m, const struct recent_failure *recent, int64_t kept_ms)
{
	struct failure why = { 0 };

	pthread_mutex_lock(&m->lock);
	if (m->host->clock->steady_ms(m->host->clock) - recent->noted_ms < kept_ms)
		why = recent->why;
	pthread_mutex_unlock(&m->lock);
	return why;
}

void health_monitor_note_snooze(struct health_monitor *m, const struct failure *why)
{
	note_failure(m, &m->snooze, why);
}

struct failure health_monitor_snooze(struct health_monitor *m)
{
	return failure_within(m, &m->snooze, SNOOZE_KEPT_MS);
}

void health_monitor_note_room(struct health_monitor *m, const struct failure *why)
{
	note_failure(m, &m->room, why);
}

struct failure health_monitor_room(struct health_monitor *m)
{
	return failure_within(m, &m->room, ROOM_KEPT_MS);
}

void health_monitor_note_proxy(struct health_monitor *m, const struct failure *why)
{
	note_failure(m, &m->proxy, why);
}

struct failure health_monitor_proxy(struct health_monitor *m)
{
	return failure_within(m, &m->proxy, PROXY_KEPT_MS);
}

void health_monitor_note_crowding(struct health_monitor *m, const struct failure *why)
{
	note_failure(m, &m->crowding, why);
}

struct failure health_monitor_crowding(struct health_monitor *m)
{
	return failure_within(m, &m->crowding, CROWD_KEPT_MS);
}

void health_monitor_note_hidden_client(struct health_monitor *m, const struct failure *why)
{
	note_failure(m, &m->hidden_client, why);
}

struct failure health_monitor_hidden_client(struct health_monitor *m)
{
	return failure_within(m, &m->hidden_client, HIDDEN_KEPT_MS);
}
