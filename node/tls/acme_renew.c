#include "node/tls/acme_renew.h"

#include <openssl/evp.h>
#include <stdlib.h>

#include "lib/acme/acme.h"
#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "lib/confine/broker.h"
#include "node/tls/acme_challenge.h"
#include "node/tls/acme_dns.h"
#include "node/tls/acme_state.h"
#include "node/tls/acme_turn.h"
#include "node/tls/certificate_names.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/links.h"
#include "services/dns/dns_challenge.h"
#include "services/dns/dns_check.h"
#include "services/dns/host_roles.h"

#include "lib/base/banned.h"

#define ACCOUNT_FILE "acme-account.pem"
#define FILE_MAX     ((size_t)256 << 10) /* bytes */
#define NEVER_S      INT32_MAX

/* Minimum time between the starts of two orders.  Let's Encrypt allows 5 failures per hour, and 300 orders in 3
 * hours. */
#define FAILED_S     3600  /* after the first failure; doubles with each further one */
#define FAILED_MAX_S 86400 /* the limit of that backoff */
#define MENDED_S     900   /* after a failure and a configuration reload */
#define MENDED_ONE_S 60    /* the same, if it was the first failure */
#define BROKEN_OFF_S 60    /* after an order that a shutdown interrupted */
#define RENEWED_S    86400 /* after a success: clocks may differ by years */

/* Polling intervals. */
#define UNKNOWN_S    60    /* DNS, while the node's name or `client_host` does not resolve */
#define VERDICT_S    2     /* this node's abilities, while the first verdict is awaited (C4) */
#define ABILITIES_S  60    /* the same afterwards */
#define LACKING_S    3600  /* DNS, while another name does not resolve */
#define WEB_HOSTS_S  600   /* DNS, for the web hosts */
#define WINDOW_MAX_S 86400 /* renewal window: the maximum, in case the clock was set back */
#define WINDOW_S     21600 /* renewal window, if the CA gives no interval (RFC 9773 4.3) */

/* (C3), in percent of a certificate's lifetime; ours. */
#define AGE_EARLY 60 /* a renewal that the CA wants before this suggests a revocation */
#define AGE_LATE  80 /* ahead of the health check certificate-expiring */

struct certifying {
	struct node *node;
	struct periodic *job;
	pthread_mutex_t lock;
	bool mended;
	atomic_bool reloaded;
	struct node_certificate told;
	/* Used only by the job: */
	struct acme_state state;
	char *server;                       /* the CA that `state` is about */
	bool unknown;                       /* the name that the node needs most does not resolve */
	bool is_closed;                     /* as dns_check_is_closed */
	int64_t look_s;                     /* earliest next DNS check (unix); 0: at once */
	struct certificate_names web_hosts; /* as in certificate_names.h */
	int64_t web_look_ms;                /* when they are next looked up, on the monotonic clock */
};

/* One call into lib/acme/acme.h: the context of its callbacks. */
struct ca_call {
	struct certifying *c;
	const struct conf *conf;
	struct view pem;             /* the current certificate, or empty */
	struct failure name_failure; /* "NAME: why" for the first name that has failed */
	bool keeps_name;             /* (C3) holds for a name that has failed */
};

static int64_t now_s(const struct certifying *c)
{
	return clock_unix_s(c->node->clock);
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

static enum fail replace(const char *data, const char *name, struct view octets, struct failure *why)
{
	int lock;
	enum fail f = datafile_lock(data, &lock, why);

	if (f != FAIL_NONE)
		return f;
	f = datafile_replace(data, name, octets, why);
	datafile_unlock(&lock);
	return f;
}

static enum fail save_state(const struct certifying *c, const struct conf *conf, struct failure *why)
{
	return acme_state_write(conf->data, c->node->name, c->server, &c->state, why);
}

/* If this fails, the state still holds until the node is restarted. */
static void save_state_or_log(const struct certifying *c, const struct conf *conf)
{
	struct failure why;

	if (save_state(c, conf, &why) != FAIL_NONE)
		log_say(LOG_WARN, "certificate-failed", "name", c->node->name, "error", why.text, NULL);
}

/* Reads the state at the start, and when the configuration names another CA. */
static void load_state(struct certifying *c, const struct conf *conf)
{
	if (c->server && strcmp(c->server, conf->acme_server) == 0)
		return;
	mem_free(c->server);
	c->server = mem_str(view_str(conf->acme_server));
	acme_state_read(conf->data, c->node->name, c->server, &c->state);
}

static enum fail read_account(const char *data, struct buf *out, struct failure *why)
{
	enum fail f = datafile_read(data, ACCOUNT_FILE, out, why);

	if (f == FAIL_NONE ? acme_is_key(buf_view(out)) : f != FAIL_NOTFOUND)
		return f;
	if (f == FAIL_NONE)
		log_say(LOG_WARN, "file-rebuilt", "file", ACCOUNT_FILE, "meaning",
			"the file was corrupt; a new ACME account is created", NULL);
	buf_clear(out);
	acme_make_key(out);
	return replace(data, ACCOUNT_FILE, buf_view(out), why);
}

static unsigned count_covered(struct view pem, const char *const *names, unsigned n)
{
	unsigned covered = 0;

	for (unsigned i = 0; i < n; i++)
		covered += acme_names(pem, names[i]);
	return covered;
}

/* Appends the current certificate if the configured server issued it for any of the node's names. */
static void read_certificate(const struct certifying *c, const struct conf *conf, struct buf *out)
{
	struct buf pem;
	struct view rest;

	buf_init(&pem, FILE_MAX);
	if (datafile_read(conf->data, CONF_ACME_FILE, &pem, NULL) == FAIL_NONE) {
		rest = buf_view(&pem);
		if (view_equal(view_cut(&rest, '\n'), view_str(conf->acme_server)) &&
		    (acme_names(rest, c->node->name) || acme_names(rest, conf_client_host(conf)) ||
		     count_covered(rest, conf->acme_names, conf->n_acme_names) > 0))
			buf_put(out, rest);
	}
	buf_finish(&pem);
}

/* An order. -------------------------------------------------------------------------------------------------------- */

/* Returns when the certificate is to be renewed (unix); 0 if there is none. */
static int64_t renewal_s(const struct certifying *c, struct view pem)
{
	return pem.len > 0 && c->state.renew_s ? c->state.renew_s : acme_renewal_s(pem);
}

static void show(void *ctx, const struct acme_challenge *proof)
{
	const struct certifying *c = ((struct ca_call *)ctx)->c;

	proofs_show(c->node, proof);
	links_await_facts(c->node->links); /* the CA may validate at another node immediately */
}

static bool has_dns_provider(void *ctx, const char *name)
{
	return dns_challenge_is_possible(((struct ca_call *)ctx)->c->node->host, name);
}

static enum fail publish_in_dns(void *ctx, const char *name, struct view value, struct failure *why)
{
	const struct certifying *c = ((struct ca_call *)ctx)->c;

	return acme_dns_publish(c->node, c->job, name, value, why);
}

static void withdraw_from_dns(void *ctx, const char *name)
{
	acme_dns_withdraw(((struct ca_call *)ctx)->c->node, name);
}

static const struct acme_dns by_dns = { has_dns_provider, publish_in_dns, withdraw_from_dns };

/* A reload does not cut this short (C1). */
static bool wait_ms(void *ctx, unsigned ms)
{
	return periodic_sleep(((struct ca_call *)ctx)->c->job, ms);
}

/* (C1) */
static void hold(void *ctx, int64_t seconds)
{
	const struct ca_call *call = ctx;
	struct acme_state *s = &call->c->state;

	s->hold_from_s = now_s(call->c);
	s->hold_until_s = s->hold_from_s + seconds + 1; /* the clock is read in whole seconds */
	save_state_or_log(call->c, call->conf);
}

/* (C3) */
static bool is_urgent(const struct certifying *c, struct view pem)
{
	const int64_t now = now_s(c), renewal = renewal_s(c, pem);

	return now >= acme_age_s(pem, AGE_LATE) || (now >= renewal && renewal < acme_age_s(pem, AGE_EARLY));
}

static enum own_name judge_own_name(const struct certifying *c, struct view pem)
{
	return !c->is_closed ? OWN_NAME_NEEDED : acme_names(pem, c->node->name) ? OWN_NAME_OPTIONAL : OWN_NAME_OMITTED;
}

static void name_failed(void *ctx, const char *name, const struct failure *why)
{
	struct ca_call *call = ctx;
	const bool keeps = acme_names(call->pem, name) && !is_urgent(call->c, call->pem);

	if (call->c->is_closed && strcasecmp(name, call->c->node->name) == 0)
		return;
	log_say(LOG_WARN, "certificate-name-failed", "name", name, "error", why->text, NULL);
	if (call->name_failure.class == FAIL_NONE || keeps)
		(void)fail_with(&call->name_failure, FAIL_REFUSED, "%s: %s", name, why->text);
	call->keeps_name = call->keeps_name || keeps;
}

/* CAs limit duplicate certificates, so one for names that are all covered is ordered only as a renewal. */
static bool is_needed(const struct certifying *c, struct view pem, const char *const *names, unsigned n)
{
	return renewal_s(c, pem) <= now_s(c) || count_covered(pem, names, n) < n;
}

static bool wants(void *ctx, const char *const *names, unsigned n)
{
	const struct ca_call *call = ctx;

	return !call->keeps_name && is_needed(call->c, call->pem, names, n);
}

/* A certificate that was uploaded during the order stays in force. */
static enum fail put_in_force(struct certifying *c, const struct conf *conf, struct view pem, struct failure *why)
{
	struct tls_context *tls;
	int lock;
	enum fail f = datafile_lock(conf->data, &lock, why);

	if (f != FAIL_NONE)
		return f;
	f = datafile_replace(conf->data, CONF_ACME_FILE, pem, why);
	if (f == FAIL_NONE && !conf_has_uploaded_certificate(conf)) {
		f = tls_context_load(conf->acme_file, conf->acme_file, &tls, why);
		if (f == FAIL_NONE)
			node_set_tls(c->node, tls);
	}
	datafile_unlock(&lock);
	return f;
}

static bool listens(const struct conf *conf, enum listener_kind kind)
{
	unsigned n;

	(void)conf_listeners(conf, kind, &n);
	return n > 0;
}

static struct acme_order describe_order(struct ca_call *call, struct view account)
{
	const struct conf *conf = call->conf;

	return (struct acme_order){ .server = conf->acme_server,
				    .authority = conf->acme_authority,
				    .contact = conf->acme_contact,
				    .eab_id = conf->acme_eab_id,
				    .eab_key_file = conf->acme_eab_key,
				    .http = listens(conf, LISTEN_HTTP),
				    .tls = listens(conf, LISTEN_HTTPS),
				    .dns = conf->acme_dns ? &by_dns : NULL,
				    .account = account,
				    .ctx = call,
				    .show = show,
				    .wait = wait_ms,
				    .hold = hold,
				    .name_failed = name_failed,
				    .wants = wants };
}

static enum fail order(struct ca_call *call, const struct certificate_names *names, struct failure *why)
{
	struct broker_file authority;
	struct acme_order o;
	struct buf account, pem;
	enum fail f;

	buf_init(&account, FILE_MAX);
	buf_init(&pem, FILE_MAX);
	f = read_account(call->conf->data, &account, why);
	if (f == FAIL_NONE) {
		buf_printf(&pem, "%s\n", call->conf->acme_server);
		o = describe_order(call, buf_view(&account));
		o.names = names->at;
		o.n_names = names->n;
		o.before = call->pem;
		broker_file_open(o.authority, &authority);
		o.authority = authority.path;
		f = acme_get_certificate(&o, &pem, why);
		broker_file_close(&authority);
	}
	if (f == FAIL_NONE)
		f = put_in_force(call->c, call->conf, buf_view(&pem), why);
	buf_finish(&account);
	buf_finish(&pem);
	return f;
}

/* Returns the earliest time for the next order (unix).  Where the CA has named a time, that replaces most of our own
 * backoff. */
static int64_t earliest_s(const struct certifying *c, struct view pem, bool mended)
{
	const struct acme_state *s = &c->state;
	const unsigned failed = s->failed > 0 ? s->failed : s->incomplete;
	const bool is_told =
		s->failed > 0 && s->hold_from_s >= s->last_s && s->hold_until_s > s->hold_from_s + MENDED_ONE_S;
	int64_t pause = pem.len > 0 && !mended ? RENEWED_S : BROKEN_OFF_S, next;

	if (failed > 0)
		pause = !mended && !is_told ? backoff_after(failed, FAILED_S, FAILED_MAX_S)
			: failed == 1       ? MENDED_ONE_S
					    : MENDED_S;
	next = s->last_s > now_s(c) ? 0 : s->last_s + pause; /* the clock was set back */
	return next > s->hold_until_s ? next : s->hold_until_s;
}

static void log_failure(const struct certifying *c, struct view pem, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "certificate-failed");
	log_text(&l, "name", c->node->name);
	log_text(&l, "error", why->text);
	log_number(&l, "again_in_s", (uint64_t)(earliest_s(c, pem, false) - c->state.last_s));
	log_text(&l, "remedy", "after fixing the cause, to retry sooner: systemctl reload posthorn");
	log_end(&l);
}

static void note_failure(struct certifying *c, const char *text)
{
	pthread_mutex_lock(&c->lock);
	(void)snprintf(c->told.why, sizeof(c->told.why), "%s", text);
	pthread_mutex_unlock(&c->lock);
}

/* The node has the best certificate that it can get now (C2). */
static void note_success(const struct ca_call *call)
{
	struct acme_state *s = &call->c->state;

	s->failed = 0;
	s->incomplete = call->name_failure.class == FAIL_NONE ? 0 : s->incomplete + 1;
	(void)snprintf(s->name_error, sizeof(s->name_error), "%s", call->name_failure.text);
}

static void try_order(struct certifying *c, const struct conf *conf, const struct certificate_names *names,
		      struct view pem)
{
	struct ca_call call = { .c = c, .conf = conf, .pem = pem };
	struct failure why;
	enum fail f;

	c->state.failed++;
	c->state.last_s = now_s(c);
	f = save_state(c, conf, &why);
	if (f == FAIL_NONE)
		f = order(&call, names, &why);
	if (f == FAIL_NONE) {
		c->state.ask_s = c->state.renew_s = 0;
		log_say(LOG_INFO, "certificate-new", "name", c->node->name, "from", conf->acme_server, NULL);
	} else if (f == FAIL_CONFLICT && call.name_failure.class != FAIL_NONE) {
		f = call.keeps_name ? fail_with(&why, FAIL_REFUSED, "%s", call.name_failure.text) : FAIL_NONE;
	}
	if (f == FAIL_NONE)
		note_success(&call);
	else if (periodic_is_stopping(c->job))
		c->state.failed--; /* interrupted by shutdown */
	else
		log_failure(c, pem, &why);
	save_state_or_log(c, conf);
	note_failure(c, f == FAIL_NONE ? "" : why.text);
}

/* Scheduling. ------------------------------------------------------------------------------------------------------ */

/* Picks a random time in the window, so that nodes with certificates of the same age do not renew together (RFC 9773
 * 4.2). */
static void choose_moment(struct certifying *c, const struct acme_window *w)
{
	struct acme_state *s = &c->state;

	if (s->renew_s && w->from_s == s->window_from_s && w->to_s == s->window_to_s)
		return;
	s->window_from_s = w->from_s;
	s->window_to_s = w->to_s;
	s->renew_s = w->from_s + (int64_t)rng_below(c->node->rng, (uint64_t)(w->to_s - w->from_s + 1));
}

static int64_t after_hold_s(const struct certifying *c)
{
	return c->state.hold_until_s > now_s(c) ? c->state.hold_until_s : now_s(c);
}

/* If the CA does not respond, its previous window stays in effect. */
static void ask_window(struct certifying *c, const struct conf *conf, struct view pem)
{
	struct ca_call call = { .c = c, .conf = conf, .pem = pem };
	struct acme_window window = { 0 };
	struct broker_file authority;
	struct acme_order o;
	struct buf account;
	struct failure why;
	enum fail f;

	buf_init(&account, FILE_MAX);
	f = read_account(conf->data, &account, &why);
	o = describe_order(&call, buf_view(&account));
	broker_file_open(o.authority, &authority);
	o.authority = authority.path;
	if (f == FAIL_NONE)
		f = acme_get_window(&o, pem, &window, &why);
	broker_file_close(&authority);
	if (f == FAIL_NONE)
		choose_moment(c, &window);
	else
		log_say(LOG_DEBUG, "certificate-window", "error", why.text, NULL);
	/* After a Retry-After, an order that is due goes first. */
	c->state.ask_s = after_hold_s(c) + (window.again_s > 0 ? window.again_s : WINDOW_S);
	save_state_or_log(c, conf);
	buf_finish(&account);
}

/* After the clock was set back, a delay lasts no longer than the CA asked for. */
static void follow_clock(struct certifying *c, const struct conf *conf)
{
	struct acme_state *s = &c->state;
	const int64_t now = now_s(c);

	if (s->hold_from_s > now) {
		s->hold_until_s -= s->hold_from_s - now;
		s->hold_from_s = now;
		save_state_or_log(c, conf);
	}
	if (s->ask_s > after_hold_s(c) + WINDOW_MAX_S)
		s->ask_s = now;
}

static bool lacks_client_host(const struct conf *conf, struct view pem)
{
	return conf->client_host && !acme_names(pem, conf->client_host);
}

/* True if the name has not failed, but had no address at the last order.  That is usual for a new site, which should
 * not wait a day for the next order. */
static bool awaits_client_host(const struct certifying *c, const struct conf *conf, struct view pem)
{
	return pem.len > 0 && lacks_client_host(conf, pem) && c->state.failed == 0 && c->state.incomplete == 0 &&
	       renewal_s(c, pem) > now_s(c);
}

static bool is_lacking(const struct certifying *c, const struct conf *conf, struct view pem)
{
	return (!c->is_closed && !acme_names(pem, c->node->name)) || lacks_client_host(conf, pem) ||
	       count_covered(pem, conf->acme_names, conf->n_acme_names) < conf->n_acme_names ||
	       count_covered(pem, c->web_hosts.at, c->web_hosts.n) < c->web_hosts.n;
}

/* The name that failed may have been taken out of the configuration. */
static void forget_moot_failures(struct certifying *c, const struct conf *conf, struct view pem)
{
	if (is_lacking(c, conf, pem))
		return;
	c->state.incomplete = 0;
	c->state.name_error[0] = '\0';
	if (renewal_s(c, pem) > now_s(c))
		c->state.failed = 0;
}

/* Returns when the next order is due (unix). */
static int64_t due_s(const struct certifying *c, const struct conf *conf, struct view pem, bool mended)
{
	const int64_t renewal = renewal_s(c, pem);
	const int64_t earliest = earliest_s(c, pem, mended || awaits_client_host(c, conf, pem));
	const int64_t next = earliest > c->look_s ? earliest : c->look_s;

	return next > renewal || is_lacking(c, conf, pem) ? next : renewal;
}

/* Returns when the CA is next asked for the renewal window (unix). */
static int64_t ask_due_s(const struct certifying *c, struct view pem)
{
	if (pem.len == 0)
		return NEVER_S;
	return c->state.ask_s > c->state.hold_until_s ? c->state.ask_s : c->state.hold_until_s;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* (C4).  Without a link no verdict comes, and the order goes ahead. */
static bool awaits_verdict(const struct certifying *c)
{
	struct node *n = c->node;

	return clock_steady_ms(n->clock) - n->started_ms < HOST_ROLES_WAIT_S * 1000L &&
	       host_roles_awaits_own_verdict(n->host);
}

/* A change counts as a reload: other names are needed now, and what has failed may be moot. */
static void follow_abilities(struct certifying *c, const struct conf *conf)
{
	const bool is_closed = conf->acme_contact && dns_check_is_closed(c->node->host);

	if (is_closed == c->is_closed)
		return;
	c->is_closed = is_closed;
	c->unknown = false;
	if (c->web_look_ms == 0)
		return; /* a restart shortens no pause */
	atomic_store(&c->reloaded, true);
	pthread_mutex_lock(&c->lock);
	c->mended = true;
	pthread_mutex_unlock(&c->lock);
}

/* True if the node cannot be reached, and has no other name than its own to order. */
static bool has_no_name(const struct certifying *c, const struct conf *conf, struct view pem)
{
	return c->is_closed && pem.len == 0 && !conf->client_host && conf->n_acme_names == 0 && !conf->acme_dns;
}

/* Checks the DNS first: an order for names that do not resolve would fail. */
static void look_and_order(struct certifying *c, const struct conf *conf, struct view pem)
{
	struct certificate_names names;

	certificate_names_find(c->node, conf, judge_own_name(c, pem), &c->web_hosts, &names);
	c->unknown = c->is_closed ? names.n == 0 : !names.has_own;
	if (c->unknown && (names.n == 0 || renewal_s(c, pem) > now_s(c) || pem.len == 0)) {
		c->look_s = now_s(c) + UNKNOWN_S;
	} else if (is_needed(c, pem, names.at, names.n)) {
		if (!names.has_client_host ||
		    acme_turn_await(c->node, c->job, listens(conf, LISTEN_HTTP) && !conf->acme_dns))
			try_order(c, conf, &names, pem);
	} else {
		c->state.name_error[0] = '\0';
		c->look_s = now_s(c) + (lacks_client_host(conf, pem) ? UNKNOWN_S : LACKING_S);
	}
	certificate_names_finish(&names);
}

/* True if a web host that is found at startup has not been ordered yet.  A restart shortens no pause after a
 * failure. */
static bool has_unordered_web_host(const struct certifying *c, struct view pem)
{
	return c->state.failed == 0 && c->state.incomplete == 0 &&
	       count_covered(pem, c->web_hosts.at, c->web_hosts.n) < c->web_hosts.n;
}

/* A new web host is ordered as soon as a name that was added to the configuration. */
static void find_web_hosts(struct certifying *c, const struct conf *conf, struct view pem)
{
	const int64_t now_ms = c->node->clock->steady_ms(c->node->clock);
	const unsigned before = c->web_hosts.n;
	const bool is_first = c->web_look_ms == 0;

	if (!atomic_exchange(&c->reloaded, false) && now_ms < c->web_look_ms)
		return;
	c->web_look_ms = now_ms + WEB_HOSTS_S * 1000L;
	if (conf->acme_contact && listens(conf, LISTEN_HTTPS))
		certificate_names_find_web_hosts(c->node, conf, judge_own_name(c, pem), &c->web_hosts);
	else
		certificate_names_finish(&c->web_hosts);
	pthread_mutex_lock(&c->lock);
	c->mended = c->mended || (is_first ? has_unordered_web_host(c, pem) : c->web_hosts.n > before);
	pthread_mutex_unlock(&c->lock);
}

/* Under the lock. */
static void tell(struct certifying *c, bool orders, bool has, int64_t due)
{
	c->told.failed = c->state.failed;
	c->told.next_s = due;
	(void)snprintf(c->told.name_error, sizeof(c->told.name_error), "%s", due == NEVER_S ? "" : c->state.name_error);
	if (due != NEVER_S && !c->told.name_error[0] && c->web_hosts.omitted)
		(void)snprintf(c->told.name_error, sizeof(c->told.name_error), "%s: a certificate has at most %u names",
			       c->web_hosts.omitted, CERTIFICATE_NAMES_MAX);
	if (due == NEVER_S)
		c->told.state = CERTIFICATE_BY_HAND;
	else if (c->unknown)
		c->told.state = CERTIFICATE_UNKNOWN;
	else if (!has && (orders || c->state.failed == 0))
		c->told.state = CERTIFICATE_COMING;
	else
		c->told.state = c->state.failed > 0 ? CERTIFICATE_FAILS : CERTIFICATE_THERE;
}

/* Reads the certificate and the state, and publishes the status.  Under the lock. */
static void assess(struct certifying *c, const struct conf *conf, struct buf *pem, int64_t *ask_s, int64_t *order_s)
{
	buf_clear(pem);
	*ask_s = *order_s = NEVER_S;
	c->told.is_configured = conf->has_configured_certificate;
	c->told.is_uploaded = conf_has_uploaded_certificate(conf);
	if (conf->acme_contact && !c->told.is_uploaded) {
		load_state(c, conf);
		follow_clock(c, conf);
		read_certificate(c, conf, pem);
		forget_moot_failures(c, conf, buf_view(pem));
		*ask_s = ask_due_s(c, buf_view(pem));
		if (c->mended)
			c->look_s = 0;
		if (!has_no_name(c, conf, buf_view(pem)))
			*order_s = due_s(c, conf, buf_view(pem), c->mended);
	}
	tell(c, *ask_s > now_s(c) && *order_s <= now_s(c), pem->len > 0,
	     awaits_client_host(c, conf, buf_view(pem)) ? renewal_s(c, buf_view(pem)) : *order_s);
}

/* Asks for the renewal window or orders, if either is due, and schedules the next run. */
static void run_renewal(void *ctx)
{
	struct certifying *c = ctx;
	struct conf *conf = node_conf(c->node);
	int64_t ask_s, order_s, next_s;
	bool asks, orders, waits;
	struct buf pem;

	buf_init(&pem, FILE_MAX);
	/* Asked first, so that a verdict which comes in between is not missed. */
	waits = conf->acme_contact && awaits_verdict(c);
	follow_abilities(c, conf);
	pthread_mutex_lock(&c->lock);
	if (c->web_look_ms == 0) /* after a start, the status does not wait for the lookups below */
		assess(c, conf, &pem, &ask_s, &order_s);
	pthread_mutex_unlock(&c->lock);
	find_web_hosts(c, conf, buf_view(&pem));
	pthread_mutex_lock(&c->lock);
	assess(c, conf, &pem, &ask_s, &order_s);
	waits = waits && pem.len == 0;
	asks = ask_s <= now_s(c);
	orders = !asks && !waits && order_s <= now_s(c);
	c->mended = c->mended && !orders;
	pthread_mutex_unlock(&c->lock);
	if (asks)
		ask_window(c, conf, buf_view(&pem));
	else if (orders)
		look_and_order(c, conf, buf_view(&pem));
	next_s = ask_s < order_s ? ask_s : order_s;
	if (conf->acme_contact && next_s > now_s(c) + ABILITIES_S)
		next_s = now_s(c) + ABILITIES_S;
	if (asks || orders)
		periodic_next_in(c->job, 0);
	else if (waits)
		periodic_next_in(c->job, VERDICT_S * 1000L);
	else if (next_s != NEVER_S)
		periodic_next_at(c->job, next_s);
	buf_finish(&pem);
	conf_unref(&conf);
}

struct certifying *certifying_create(struct node *n)
{
	const struct periodic_job job = { .name = "certifying", .run = run_renewal };
	struct certifying *c = mem_zalloc(sizeof(*c));
	struct conf *conf = node_conf(n);

	c->node = n;
	c->told.state = conf->acme_contact ? CERTIFICATE_COMING : CERTIFICATE_BY_HAND;
	conf_unref(&conf);
	pthread_mutex_init(&c->lock, NULL);
	scheduler_add(c->node->host->scheduler, job, c, &c->job);
	return c;
}

void certifying_wake(struct certifying *c)
{
	pthread_mutex_lock(&c->lock);
	c->mended = true;
	pthread_mutex_unlock(&c->lock);
	atomic_store(&c->reloaded, true);
	periodic_wake(c->job);
}

void certifying_status(struct certifying *c, struct node_certificate *out)
{
	pthread_mutex_lock(&c->lock);
	*out = c->told;
	pthread_mutex_unlock(&c->lock);
}

void certifying_destroy(struct certifying **at)
{
	struct certifying *c = *at;

	*at = NULL;
	pthread_mutex_destroy(&c->lock);
	certificate_names_finish(&c->web_hosts);
	mem_free(c->server);
	mem_free(c);
}
