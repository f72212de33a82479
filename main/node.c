/* main/node.c - a serving node: what it opens and in which order, its signals, its end.
 *
 * Order matters twice.  Beginning: sockets are bound while we may still be root, then root is given up, then the store
 * is opened, so that every file in it is ours.  End: listeners close, sessions end, what is on its way becomes durable,
 * the workers end, and only then jobs, cache and store do. */
#include "main/node.h"

#include <assert.h>
#include <errno.h>
#include <ev.h>
#include <malloc.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "admin/control.h"
#include "helper/spawner.h"
#include "lib/base/progname.h"
#include "lib/base/log.h"
#include "mailbox/renew_all.h"
#include "main/subsystems.h"
#include "replicate/cluster/links.h"
#include "replicate/cluster/place.h"
#include "replicate/cluster/rescue.h"
#include "conf/conf_spool.h"
#include "sendmail/spool.h"
#include "node/delivery/filter_health.h"
#include "node/dnsbl_health.h"
#include "node/http/pages.h"
#include "node/push/push.h"
#include "node/requests.h"
#include "main/node_cluster.h"
#include "node/tls/acme_challenge.h"
#include "node/delivery/sender_rule_cache.h"
#include "lib/base/machine_memory.h"
#include "lib/base/privilege.h"
#include "main/service.h"
#include "main/settings.h"
#include "main/confinement.h"
#include "main/loop.h"
#include "mime/mime.h"
#include "lib/net/listen.h"
#include "migrate/migrate.h"
#include "queue/outbound/sender.h"

#include "lib/base/banned.h"

#define STORE_HELD_POLL_US 10000
#define CERTIFICATE_LOOK_S 86400.0

/* Signals. ------------------------------------------------------------------------------------------------------------
 */

static void begin_drain(struct serving *s)
{
	if (s->draining)
		return;
	s->draining = true;
	atomic_store(&s->node.draining, true);
	log_say(LOG_INFO, "stopping", NULL);
	service_tell("STOPPING=1");
	objstore_prepare_close(s->node.store);
	subsystems_run(&s->node, SUBSYSTEM_DRAIN);
	for (unsigned i = 0; i < s->node.n_workers; i++)
		loop_drain(&s->node.workers[i]);
	ev_break(s->loop, EVBREAK_ALL);
}

static void on_signal(struct ev_loop *loop, ev_signal *sig, int revents)
{
	(void)loop;
	(void)revents;
	begin_drain(sig->data);
}

static void on_stop(struct ev_loop *loop, ev_async *a, int revents)
{
	(void)loop;
	(void)revents;
	begin_drain(a->data);
}

/* A renewal that fails is silent otherwise, until nobody can connect. */
static void on_certificate(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct serving *s = t->data;
	struct tls_context *tls = node_tls(&s->node);
	struct conf *conf = node_conf(&s->node);
	struct failure why;

	(void)loop;
	(void)revents;
	if (tls_context_check_end(tls, clock_unix_s(s->node.clock), &why) != FAIL_NONE)
		log_say(LOG_WARN, "certificate-ends", "meaning", why.text, "remedy",
			conf->acme_contact ? "the node will renew it; if that fails, see certificate-failed in the log"
					   : "renew it, then: systemctl reload posthorn",
			NULL);
	conf_unref(&conf);
	tls_context_unref(&tls);
}

/* What cannot change while serving is said; the rest is in force for what begins from now on. */
static void on_reload(struct ev_loop *loop, ev_signal *sig, int revents)
{
	struct serving *s = sig->data;
	struct failure why;

	(void)loop;
	(void)revents;
	if (settings_reload_file(s, &why) != FAIL_NONE) {
		log_say(LOG_ERROR, "reload-refused", "error", why.text, NULL);
		return;
	}
	log_say(LOG_INFO, "reloaded", "file", s->conf_path, NULL);
	ev_feed_event(s->loop, &s->certificate, EV_TIMER); /* it may be the old one */
}

static void watch_signals(struct serving *s)
{
	signal(SIGPIPE, SIG_IGN);
	ev_signal_init(&s->terminate, on_signal, SIGTERM);
	ev_signal_init(&s->interrupt, on_signal, SIGINT);
	ev_signal_init(&s->reload, on_reload, SIGHUP);
	s->terminate.data = s->interrupt.data = s->reload.data = s;
	ev_signal_start(s->loop, &s->terminate);
	ev_signal_start(s->loop, &s->interrupt);
	ev_signal_start(s->loop, &s->reload);
	ev_timer_init(&s->certificate, on_certificate, 0, CERTIFICATE_LOOK_S);
	s->certificate.data = s;
	ev_timer_start(s->loop, &s->certificate);
	ev_async_init(&s->stop, on_stop);
	s->stop.data = s;
	ev_async_start(s->loop, &s->stop);
}

/* Beginning and end. --------------------------------------------------------------------------------------------------
 */

static enum fail bind_all(struct node *n, const struct conf *conf, struct failure *why)
{
	n->listeners = mem_array(conf->n_listeners, sizeof(n->listeners[0]));
	for (unsigned i = 0; i < conf->n_listeners; i++) {
		const struct listener *l = &conf->listeners[i];
		bool is_unix = l->address.ss_family == AF_UNIX;
		int fd;
		enum fail f = listen_open(l, conf->listeners, conf->n_listeners, &fd, why);

		if (f != FAIL_NONE)
			return f;
		if (fd < 0) {
			log_say(LOG_WARN, "not-listening", "protocol", listener_kind_name(l->kind), "address", l->text,
				"reason", "IPv6 is not available on this node", NULL);
			continue;
		}
		n->listeners[n->n_listeners++] = (struct node_listener){
			l->kind, fd, is_unix ? ((const struct sockaddr_un *)&l->address)->sun_path : NULL
		};
		log_say(LOG_INFO, "listening", "protocol", listener_kind_name(l->kind), "address", l->text, NULL);
	}
	return FAIL_NONE;
}

/* A command that found no node at work has the store for a moment, and is waited for. */
static enum fail open_objects(struct node *n, const struct conf *conf, struct failure *why)
{
	struct objstore_options options = { .rng = n->rng, .history = conf->history, .serves = true,
					    .pack_len = conf->pack_size, .journal_len = conf->journal_size,
					    .bound = hold_disk_bound(&conf->hold) };
	int64_t end_ms = n->clock->steady_ms(n->clock) + STORE_HELD_MS;
	enum fail f;

	for (;;) {
		f = disk_open_folder(conf->data, &options.disk, why);
		if (f == FAIL_NONE)
			f = objstore_open(&options, &n->store, why);
		if (f == FAIL_NOTFOUND)
			return fail_with(why, f,
					 "there is no store in %s; to create one: %s init; to join a cluster: %s "
					 "setup --join TOKEN",
					 conf->data, called(), called());
		if (f != FAIL_CONFLICT || n->clock->steady_ms(n->clock) >= end_ms)
			return f;
		usleep(STORE_HELD_POLL_US);
	}
}

static void migrate_data(struct node *n, const struct conf *conf)
{
	struct migration m = { .store = n->store, .data = conf->data, .node = view_str(conf->name),
			       .id = identity_id(n->identity), .clock = n->clock, .rng = n->rng, .directory = &n->directory };

	migrate_run(&m);
	n->redaction = m.credentials;
}

static enum fail open_store(struct serving *s, const struct conf *conf, struct failure *why)
{
	struct buf path;
	enum fail f = open_objects(&s->node, conf, why);

	if (f == FAIL_NONE)
		f = identity_open(conf->data, &s->node.identity, why);
	if (f == FAIL_NONE)
		f = rescue_load_directory(s->node.store, s->node.identity, conf->data, &s->node.directory, why);
	if (f != FAIL_NONE)
		return f;
	migrate_data(&s->node, conf);
	buf_init(&path, 4096);
	buf_printf(&path, "%s/summaries", conf->data);
	buf_putc(&path, '\0');
	s->node.cache = summary_cache_open((const char *)path.at);
	buf_finish(&path);
	return FAIL_NONE;
}

/* At the start root may have read the certificate; at a reload the user reads it whom the node has become. */
static void warn_of_reload(const struct conf *conf)
{
	struct tls_context *tls;
	struct failure why;

	if (tls_context_load(conf->tls_certificate, conf->tls_key, &tls, &why) == FAIL_NONE)
		tls_context_unref(&tls);
	else
		log_say(LOG_WARN, "reload-will-fail", "error", why.text, "user", conf->user, "meaning",
			"a renewed certificate needs a restart; give this user read access to certificate and key",
			NULL);
}

/* The name of the machine may have changed since `init` made a certificate for it. */
static enum fail load_certificate(const struct conf *conf, struct tls_context **out, struct failure *why)
{
	if (conf->has_own_certificate &&
	    tls_rename_certificate(conf->name, conf->client_host, conf->tls_certificate, conf->tls_key, why) != FAIL_NONE)
		log_say(LOG_WARN, "certificate-not-renamed", "error", why->text, NULL);
	return tls_context_load(conf->tls_certificate, conf->tls_key, out, why);
}

/* A copy without other members relies on the floor of UIDs alone.  Where that cannot help, it skips UIDs. */
static void skip_unprotected_uids(struct node *n, const char *data)
{
	const struct renewal by = { .time = clock_unix_s(n->clock),
				    .lane = directory_lane(n->directory, identity_id(n->identity)),
				    .node = view_str(n->name),
				    .skips = true };
	struct renewed count = { 0 };
	struct log_line line;
	struct failure why;
	bool is_renewed = false;
	enum fail f = place_is_renewed(data, &is_renewed, &why);

	if (f == FAIL_NONE && !is_renewed)
		f = renew_all(n->store, n->directory, &by, &count, &why);
	if (f != FAIL_NONE)
		log_say(LOG_ERROR, "uids-not-skipped", "error", why.text, "remedy",
			"stop the node, and run: posthorn restored", NULL);
	if (count.users == 0)
		return;
	log_begin(&line, LOG_WARN, "uids-skipped");
	log_number(&line, "users", count.users);
	log_text(&line, "meaning", "the data directory is a copy, and the clock does not rule out that UIDs are reused");
	log_end(&line);
}

static enum fail begin(struct serving *s, struct conf *conf, struct failure *why)
{
	struct node *n = &s->node;
	struct failure no_relay;
	enum fail f;

	/* Large blocks (argon2's, messages) go back to the system at once, also after glibc has seen many of them. */
	mallopt(M_MMAP_THRESHOLD, 4 << 20);
	/* Small ones stay: to ask for them page by page, and for each message, costs more than to write it. */
	mallopt(M_TRIM_THRESHOLD, 8 << 20);
	mallopt(M_TOP_PAD, 256 << 10);
	machine_memory_fit_threads();
	mime_init();
	page_manual_load();
	/* A session that is passed on takes two descriptors. */
	s->files_max = privilege_raise_files(2 * CONNECTIONS_MAX + SENDER_DESCRIPTORS + REQUESTS_FILES + PUSH_FILES);
	f = load_certificate(conf, &n->tls, why);
	if (f == FAIL_NONE)
		f = bind_all(n, conf, why);
	if (f == FAIL_NONE && access(conf->data, F_OK) == 0) /* `init` of older releases made none */
		(void)!drop_create(conf_spool(conf).s, conf->user, NULL);
	if (f == FAIL_NONE)
		f = privilege_drop(conf->user, why);
	if (f == FAIL_NONE)
		f = confinement_enter(conf, why);
	if (log_relay(&no_relay) != FAIL_NONE) /* only now, so that its thread is confined */
		log_say(LOG_WARN, "log-may-wait", "error", no_relay.text, NULL);
	if (f == FAIL_NONE)
		warn_of_reload(conf);
	if (f == FAIL_NONE)
		f = privilege_check_data(conf->data, conf->user, why);
	if (f == FAIL_NONE)
		f = open_store(s, conf, why);
	if (f == FAIL_NONE)
		settings_refresh(s);
	if (f == FAIL_NONE)
		f = node_check_hold(n, conf, why);
	if (f == FAIL_NONE)
		f = directory_check_own(n->directory, identity_id(n->identity), why);
	if (f == FAIL_NONE)
		f = place_has_moved(conf->data, &s->moved, why);
	if (f == FAIL_NONE && s->moved && directory_members(n->directory) <= 1)
		skip_unprotected_uids(n, conf->data);
	if (f == FAIL_NONE)
		f = control_listen(conf->data, &s->control_fd, why);
	return f;
}

static void start(struct serving *s, const struct conf *conf)
{
	struct node *n = &s->node;

	n->started_ms = n->clock->steady_ms(n->clock);
	n->id = *identity_id(n->identity);
	n->n_workers = conf->workers;
	n->workers = mem_array(n->n_workers, sizeof(n->workers[0]));
	n->exchange = (struct exchange){ .me = n->id,
					 .links = &n->workers[LINKS_WORKER].q,
					 .workers = mem_array(n->n_workers, sizeof(n->exchange.workers[0])),
					 .n_workers = n->n_workers };
	for (unsigned i = 0; i < n->n_workers; i++)
		n->exchange.workers[i] = &n->workers[i].exchange;
	subsystems_run(n, SUBSYSTEM_CREATE);
	for (unsigned i = 0; i < n->n_workers; i++)
		worker_start(&n->workers[i]);
	subsystems_run(n, SUBSYSTEM_START);
}

static void stop_all(struct serving *s)
{
	struct node *n = &s->node;

	subsystems_run(n, SUBSYSTEM_STOP);
	atomic_store(&n->is_quiet, true);
	for (unsigned i = 0; i < n->n_workers; i++)
		if (i != LINKS_WORKER)
			worker_join(&n->workers[i]);
	links_stop(n->links);
	worker_join(&n->workers[LINKS_WORKER]);
	links_destroy(&n->links);
	for (unsigned i = 0; i < n->n_workers; i++)
		loop_finish(&n->workers[i]);
	subsystems_run(n, SUBSYSTEM_CLOSE);
	subsystems_run(n, SUBSYSTEM_DESTROY);
	mem_free(n->exchange.workers);
	mem_free(n->workers);
}

/* Also after a beginning that failed halfway. */
static void end(struct serving *s)
{
	struct node *n = &s->node;

	for (unsigned i = 0; i < n->n_listeners; i++) {
		close(n->listeners[i].fd);
		if (n->listeners[i].path)
			confinement_unlink_socket(n->listeners[i].path);
	}
	confinement_finish();
	mem_free(n->listeners);
	if (s->control_fd >= 0)
		close(s->control_fd);
	summary_cache_close(&n->cache);
	objstore_close(&n->store);
	directory_unref(&n->directory);
	identity_close(&n->identity);
	tls_context_unref(&n->tls);
	settings_destroy(s);
	pthread_mutex_destroy(&n->lock);
	pthread_mutex_destroy(&n->changing);
	list_health_destroy(&n->list_health);
	filter_health_destroy(&n->filter_health);
	sender_rule_cache_destroy(&n->sender_rules);
	spawner_destroy(&s->spawner);
	ev_loop_destroy(s->loop);
}

int node_serve(const struct conf *given, const char *conf_path)
{
	struct serving *s = mem_zalloc(sizeof(*s));
	struct conf *conf = conf_ref((struct conf *)given);
	struct failure why;
	int code = 1;
	const enum fail forked = spawner_create(conf->user, &s->spawner, &why); /* first: before threads and keys */

	s->node.clock = clock_system();
	s->node.rng = rng_system();
	s->node.name = conf->name;
	s->node.prover = (struct tls_prover){ proofs_find, &s->node };
	s->conf_path = conf_path;
	s->conf = conf;
	s->control_fd = -1;
	s->loop = ev_default_loop(EVFLAG_AUTO);
	pthread_mutex_init(&s->node.lock, NULL);
	pthread_mutex_init(&s->node.changing, NULL);
	s->node.list_health = list_health_create(s->node.clock);
	s->node.filter_health = filter_health_create();
	s->node.sender_rules = sender_rule_cache_create();
	settings_create(s, conf);
	watch_signals(s);
	if (forked != FAIL_NONE || begin(s, conf, &why) != FAIL_NONE) {
		log_say(LOG_ERROR, "not-started", "error", why.text, NULL);
	} else {
		start(s, conf);
		log_say(LOG_INFO, "ready", "name", conf->name, "data", conf->data, NULL);
		service_tell("READY=1");
		ev_run(s->loop, 0);
		stop_all(s);
		log_say(LOG_INFO, "stopped", NULL);
		code = 0;
	}
	end(s);
	conf_unref(&conf);
	mem_free(s);
	return code;
}
