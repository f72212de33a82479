#include "main/settings.h"

#include "conf/conf_reload.h"
#include "conf/conf_store.h"
#include "conf/host.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/system_account.h"
#include "main/node_cluster.h"
#include "main/subsystems.h"
#include "node/http/pages.h"
#include "node/jobs/forgetting.h"
#include "node/node_accounts.h"
#include "node/tls/acme_renew.h"
#include "node/tls/own_certificate.h"
#include "replicate/cluster/account_index.h"
#include "replicate/cluster/links.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define AWAY_MS          (INT64_C(86400) * 1000) /* (S4) */
#define EAGER_MS         10000 /* after a start or a new directory, a link is expected within this time … */
#define EAGER_POLL_MS    100   /* … and looked for this often; later: */
#define POLL_MS          2000
#define RETRY_MS         10000 /* after the table could not be read, or the report not be written */
#define THIN_TRACE_SHARE 32u   /* the message trace gets this fraction of hold.disk at most */

struct live_settings {
	_Atomic(struct periodic *) job; /* NULL until the node runs */
	struct home_change report;
	atomic_bool is_reporting;
	_Atomic int64_t report_due_ms, eager_until_ms; /* steady */

	pthread_mutex_t lock; /* one change of the configuration at a time */
	struct conf *file;    /* (S2) */
	struct table_records table;
	bool is_unreadable;
	bool has_synchronized;
};

static int64_t now_ms(struct serving *s)
{
	return s->node.clock->steady_ms(s->node.clock);
}

static void wake(struct live_settings *l)
{
	struct periodic *job = atomic_load(&l->job);

	if (job)
		periodic_wake(job);
}

/* Putting a configuration in force. -------------------------------------------------------------------------------- */

/* For sessions and messages that begin from now on.  Takes over the reference. */
static void publish(struct node *n, struct conf *conf)
{
	struct node_settings *s = mem_zalloc(sizeof(*s)), *old;

	s->refs = 1;
	s->conf = conf;
	s->smtp = (struct smtp_settings){ n->name, conf->message_max, true, conf->recipients_max, conf->errors_max };
	s->imap = (struct imap_settings){ n->name, conf->message_max, true };
	s->pop = (struct pop_settings){ n->name, true };
	s->http = (struct http_settings){ page_routes, page_n_routes, conf->proxies, conf->n_proxies,
					  host_port(conf, LISTEN_HTTPS) };
	atomic_store(&n->memory_max, conf->memory_max);
	log_set_level(conf->log);
	log_set_json(conf->log_json);
	pthread_mutex_lock(&n->lock);
	old = n->settings;
	n->settings = s;
	pthread_mutex_unlock(&n->lock);
	node_settings_unref(&old);
}

struct msgtrace_limits settings_trace_limits(struct serving *s)
{
	struct conf *conf = node_conf(&s->node);
	const uint64_t bound = hold_disk_bound(&conf->hold), share = bound / THIN_TRACE_SHARE;
	const struct msgtrace_limits limits = { conf->trace_keep_s,
						bound && share < conf->trace_size ? share : conf->trace_size };

	conf_unref(&conf);
	return limits;
}

/* After ACME was switched on or off.  If the other certificate is damaged, the current one stays (S3). */
static void switch_certificate(struct node *n, const struct conf *conf)
{
	struct tls_context *tls;
	struct failure why;

	if (tls_context_load(conf->tls_certificate, conf->tls_key, &tls, &why) == FAIL_NONE)
		node_set_tls(n, tls);
	else
		log_say(LOG_WARN, "certificate-not-loaded", "error", why.text, NULL);
}

static void log_skipped(const struct conf *conf)
{
	for (const struct conf_line *skipped = conf->skipped.at; skipped < conf->skipped.at + conf->skipped.n;
	     skipped++) {
		struct log_line line;

		log_begin(&line, LOG_WARN, "setting-skipped");
		log_view(&line, "key", skipped->key);
		log_view(&line, "reason", skipped->value);
		log_end(&line);
	}
}

static void apply_table(struct serving *s)
{
	struct live_settings *l = s->settings;
	struct node *n = &s->node;
	struct conf *old = node_conf(n), *conf = conf_store_apply(&l->table, identity_id(n->identity), l->file);

	if (!old->acme_contact != !conf->acme_contact)
		switch_certificate(n, conf);
	own_certificate_add_client_host(n, conf);
	publish(n, conf);
	log_skipped(conf);
	if (atomic_load(&l->job))
		subsystems_run(&s->node, SUBSYSTEM_RECONFIGURE);
	conf_unref(&old);
}

/* Following the table. --------------------------------------------------------------------------------------------- */

static bool has_line(const struct conf_lines *lines, const struct conf_line *line)
{
	for (const struct conf_line *l = lines->at; l < lines->at + lines->n; l++)
		if (view_equal(l->key, line->key) && view_equal(l->value, line->value) && l->of_node == line->of_node)
			return true;
	return false;
}

/* True if the lines differ in a key that begins with `prefix`. */
static bool differ(const struct conf_lines *a, const struct conf_lines *b, struct view prefix)
{
	for (size_t i = 0; i < a->n + b->n; i++) {
		const struct conf_line *line = i < a->n ? &a->at[i] : &b->at[i - a->n];

		if (view_starts(line->key, prefix) && !has_line(i < a->n ? b : a, line))
			return true;
	}
	return false;
}

static bool is_same_table(const struct table_records *a, const struct table_records *b)
{
	bool same = a->n == b->n;

	for (size_t i = 0; same && i < a->n; i++)
		same = oid_equal(&a->at[i]->blob, &b->at[i]->blob);
	return same;
}

static bool is_among(const struct settings_change *c, const struct settings_change *all, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (modseq_of(all[i].stamp) == modseq_of(c->stamp) && all[i].is_lost == c->is_lost &&
		    strcmp(all[i].key, c->key) == 0)
			return true;
	return false;
}

static void log_changes(const struct table_records *old, const struct table_records *next, struct arena *arena)
{
	struct settings_change *known, *all;
	const size_t n_known = conf_store_changes(old, arena, &known);

	for (size_t i = conf_store_changes(next, arena, &all); i-- > 0;) {
		const struct settings_change *c = &all[i];

		if (!is_among(c, known, n_known))
			log_say(c->is_lost ? LOG_WARN : LOG_INFO, c->is_lost ? "setting-lost" : "setting-changed",
				"key", c->key, "value", c->value ? c->value : "", "for", arena_str(arena, c->record),
				"node", c->node, NULL);
	}
}

/* Takes over `next`. */
static void take_table(struct serving *s, struct table_records *next)
{
	struct live_settings *l = s->settings;
	const struct node_id *me = identity_id(s->node.identity);
	struct table_records old = l->table;
	struct conf_lines before, after;
	struct arena arena;

	arena_init(&arena);
	l->table = *next;
	*next = (struct table_records){ 0 };
	before = conf_store_lines(&old, me, &arena);
	after = conf_store_lines(&l->table, me, &arena);
	if (differ(&before, &after, VIEW("")))
		apply_table(s);
	if (atomic_load(&l->job) &&
	    (differ(&before, &after, VIEW("tls-")) || differ(&before, &after, VIEW("client-host"))))
		certifying_wake(s->certifying); /* not for other keys: it shortens the pause after a failed order */
	if (atomic_load(&l->job))
		log_changes(&old, &l->table, &arena);
	arena_finish(&arena);
	table_records_finish(&old);
}

/* A table that cannot be read leaves the settings as they are (S3).  Under the lock. */
static void read_table(struct serving *s)
{
	struct live_settings *l = s->settings;
	struct table_records next = { 0 };
	struct failure why;
	const enum fail f = conf_store_load(s->node.store, &next, &why);

	if (f != FAIL_NONE && !l->is_unreadable)
		log_say(LOG_ERROR, "settings-unreadable", "error", why.text, NULL);
	l->is_unreadable = f != FAIL_NONE;
	if (f == FAIL_NONE && !is_same_table(&l->table, &next))
		take_table(s, &next);
	table_records_finish(&next);
}

void settings_refresh(struct serving *s)
{
	pthread_mutex_lock(&s->settings->lock);
	read_table(s);
	pthread_mutex_unlock(&s->settings->lock);
}

enum fail settings_reload_file(struct serving *s, struct failure *why)
{
	struct live_settings *l = s->settings;
	struct conf *file = NULL, *conf;
	struct tls_context *tls;
	enum fail f = conf_load(s->conf_path, &file, why);

	if (f != FAIL_NONE)
		return f;
	pthread_mutex_lock(&l->lock);
	conf = conf_store_apply(&l->table, &s->node.id, file);
	f = node_check_hold(&s->node, conf, why);
	if (f == FAIL_NONE)
		f = tls_context_load(conf->tls_certificate, conf->tls_key, &tls, why);
	if (f == FAIL_NONE) {
		if (conf_needs_restart(s->conf, conf))
			log_say(LOG_WARN, "reload-incomplete", "reason",
				"some changes require a restart; see man posthorn.conf, RELOADING", NULL);
		conf_unref(&l->file);
		l->file = conf_ref(file);
		node_set_tls(&s->node, tls);
		own_certificate_add_client_host(&s->node, conf);
		links_set_hold(s->node.links, &conf->hold);
		publish(&s->node, conf_ref(conf));
		log_skipped(conf);
		subsystems_run(&s->node, SUBSYSTEM_RECONFIGURE);
		subsystems_run(&s->node, SUBSYSTEM_RELOAD);
		wake(l);
	}
	pthread_mutex_unlock(&l->lock);
	conf_unref(&conf);
	conf_unref(&file);
	return f;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static void on_reported(struct home_change *c, enum fail class, const struct failure *why)
{
	struct live_settings *l = (struct live_settings *)((uint8_t *)c - offsetof(struct live_settings, report));

	if (class == FAIL_NONE)
		atomic_store(&l->report_due_ms, 0);
	else
		log_say(LOG_DEBUG, "settings-not-reported", "error", why->text, NULL);
	atomic_store(&l->is_reporting, false);
	wake(l);
}

/* Tells the other nodes what the file overrides.  Returns true if the table has that already.  Under the lock. */
static bool report(struct serving *s)
{
	struct live_settings *l = s->settings;
	struct conf *conf = node_conf(&s->node);
	struct buf edits;
	bool is_current;

	buf_init(&edits, SIZE_MAX);
	conf_store_put_report(&edits, &l->table, &s->node.id, conf);
	is_current = edits.len == 0;
	if (!is_current && now_ms(s) >= atomic_load(&l->report_due_ms) && !atomic_exchange(&l->is_reporting, true)) {
		atomic_store(&l->report_due_ms, now_ms(s) + RETRY_MS);
		node_begin_change(&s->node, CLUSTER_HOME,
				  op_create_record(SETTINGS_TABLE, view_str(conf_store_report_name(&s->node.id).s),
						   buf_view(&edits)),
				  &l->report);
	}
	buf_finish(&edits);
	conf_unref(&conf);
	return is_current;
}

/* (S4); a node reports only after it has synchronized.  Under the lock. */
static void decide_retention(struct serving *s, bool has_peers)
{
	struct live_settings *l = s->settings;
	const bool has_waited =
		now_ms(s) - s->node.started_ms >= AWAY_MS && conf_store_has_report(&l->table, &s->node.id);
	const bool is_known = !l->is_unreadable && (!has_peers || l->has_synchronized || has_waited);

	if (atomic_exchange(&s->node.has_retention, is_known) != is_known)
		forgetting_wake(s->forgetting);
}

static void follow_store(void *ctx)
{
	struct serving *s = ctx;
	struct live_settings *l = s->settings;
	struct directory *d = node_directory(&s->node);
	const bool has_peers = directory_holds(d, &s->node.id, CLUSTER_HOME) && cluster_table_is_shared(d, &s->node.id);
	const bool is_current = has_peers && (l->has_synchronized || cluster_table_is_current(&s->host));
	bool is_reported = true;

	pthread_mutex_lock(&l->lock);
	read_table(s); /* after the peers were asked, so that it has what they have sent */
	l->has_synchronized = is_current;
	decide_retention(s, has_peers);
	if (is_current && !l->is_unreadable && !atomic_load(&s->node.draining))
		is_reported = report(s);
	if (l->is_unreadable)
		account_index_note_unreadable(s->host.accounts, CLUSTER_HOME);
	if (has_peers && !is_current)
		periodic_next_in(atomic_load(&l->job),
				 now_ms(s) < atomic_load(&l->eager_until_ms) ? EAGER_POLL_MS : POLL_MS);
	else if (l->is_unreadable || !is_reported)
		periodic_next_in(atomic_load(&l->job), RETRY_MS);
	pthread_mutex_unlock(&l->lock);
	directory_unref(&d);
}

void settings_note(struct serving *s, struct view user, const struct home *h)
{
	struct oid table;

	if (view_equal(user, CLUSTER_HOME) && home_table_id(h, SETTINGS_TABLE, &table))
		wake(s->settings);
}

void settings_note_members(struct serving *s)
{
	atomic_store(&s->settings->eager_until_ms, now_ms(s) + EAGER_MS);
	wake(s->settings);
}

/* Life cycle. ------------------------------------------------------------------------------------------------------ */

void settings_create(struct serving *s, struct conf *file)
{
	s->settings = mem_zalloc(sizeof(*s->settings));
	s->settings->file = conf_ref(file);
	s->settings->report.done = on_reported;
	pthread_mutex_init(&s->settings->lock, NULL);
	publish(&s->node, conf_ref(file));
}

void settings_start(struct node *n)
{
	const struct periodic_job job = { .name = "settings", .run = follow_store };
	struct serving *s = serving_of_node(n);
	struct live_settings *l = s->settings;
	struct periodic *added;

	atomic_store(&l->eager_until_ms, now_ms(s) + EAGER_MS);
	pthread_mutex_lock(&l->lock); /* the first run needs l->job */
	scheduler_add(n->host->scheduler, job, s, &added);
	atomic_store(&l->job, added);
	/* a browser may have changed a setting since the workers started */
	subsystems_run(&s->node, SUBSYSTEM_RECONFIGURE);
	pthread_mutex_unlock(&l->lock);
}

void settings_destroy(struct serving *s)
{
	node_settings_unref(&s->node.settings);
	table_records_finish(&s->settings->table);
	conf_unref(&s->settings->file);
	pthread_mutex_destroy(&s->settings->lock);
	mem_free(s->settings);
	s->settings = NULL;
}
