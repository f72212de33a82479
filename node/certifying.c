#include "node/certifying.h"

#include <assert.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <time.h>

#include "acme/acme.h"
#include "base/log.h"
#include "cluster/datafile.h"
#include "cluster/links.h"
#include "node/certificate_names.h"
#include "node/proofs.h"

#include "base/banned.h"

#define ACCOUNT_FILE "acme-account.pem"
#define TRIES_FILE   "acme-tries"
#define FILE_MAX     ((size_t)256 << 10) /* octets */
#define NEVER_S      INT32_MAX

/* Between the beginnings of two orders.  Let's Encrypt takes 5 that fail in an hour, and 300 of all in three. */
#define FAILED_S     3600  /* after the first that failed; then twice as long each time, … */
#define FAILED_MAX_S 86400 /* … up to that */
#define MENDED_S     900   /* after a failure, if the configuration was read again … */
#define MENDED_ONE_S 60    /* … and it was the first one */
#define BROKEN_OFF_S 60    /* after one that the node's end broke off */
#define RENEWED_S    86400 /* after a good one: clocks may differ by years */

/* Between two looks. */
#define UNKNOWN_S 60    /* at the DNS, which does not know the node's name yet */
#define LACKING_S 3600  /* at the DNS, which does not know another name yet */
#define WINDOW_S  21600 /* at when to renew, if the authority does not say when to look again (RFC 9773 4.3) */

struct tries {
	unsigned failed; /* since the last good one */
	int64_t last_s;  /* unix; 0: never */
};

struct certifying {
	struct node *node;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool ending;
	bool mended;
	struct node_certificate told;
	/* Of the thread alone: */
	struct tries tries;
	bool unknown;   /* the DNS does not know the node's name */
	int64_t look_s; /* no sooner (unix), because the DNS has nothing new for us; 0: at once */
	int64_t ask_s;  /* when the authority is asked for the window again */
	struct acme_window window;
	int64_t chosen_s; /* in that window; 0: the authority has given none */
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

static enum fail note_tries(struct certifying *c, const struct conf *conf, struct tries tries, struct failure *why)
{
	struct buf text;
	enum fail f;

	c->tries = tries;
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%u %lld %s\n", tries.failed, (long long)tries.last_s, c->node->name);
	f = replace(conf->data, TRIES_FILE, buf_view(&text), why);
	buf_finish(&text);
	return f;
}

/* What failed under another name holds up nothing. */
static struct tries read_tries(const char *data, const char *name)
{
	struct tries tries = { 0 };
	uint64_t failed, last;
	struct buf text;
	struct view rest;

	buf_init(&text, FILE_MAX);
	if (datafile_read(data, TRIES_FILE, &text, NULL) == FAIL_NONE) {
		rest = buf_view(&text);
		if (view_decimal(view_cut(&rest, ' '), UINT32_MAX, &failed) &&
		    view_decimal(view_cut(&rest, ' '), INT64_MAX, &last) &&
		    view_equal(view_cut(&rest, '\n'), view_str(name)))
			tries = (struct tries){ (unsigned)failed, (int64_t)last };
	}
	buf_finish(&text);
	return tries;
}

static enum fail read_account(const char *data, struct buf *out, struct failure *why)
{
	enum fail f = datafile_read(data, ACCOUNT_FILE, out, why);

	if (f == FAIL_NONE ? acme_is_key(buf_view(out)) : f != FAIL_NOTFOUND)
		return f;
	if (f == FAIL_NONE)
		log_say(LOG_WARN, "file-rebuilt", "file", ACCOUNT_FILE, "meaning",
			"it was damaged; a new account is made", NULL);
	buf_clear(out);
	acme_make_key(out);
	return replace(data, ACCOUNT_FILE, buf_view(out), why);
}

/* The certificate that we have, if that server gave it for the node's name; else appends nothing. */
static void read_certificate(const struct certifying *c, const struct conf *conf, struct buf *out)
{
	struct buf pem;
	struct view rest;

	buf_init(&pem, FILE_MAX);
	if (datafile_read(conf->data, CONF_ACME_FILE, &pem, NULL) == FAIL_NONE) {
		rest = buf_view(&pem);
		if (view_equal(view_cut(&rest, '\n'), view_str(conf->acme_server)) && acme_names(rest, c->node->name))
			buf_put(out, rest);
	}
	buf_finish(&pem);
}

/* An order. -------------------------------------------------------------------------------------------------------- */

static void show(void *ctx, const struct acme_proof *proof)
{
	const struct certifying *c = ctx;

	proofs_show(c->node, proof);
	links_await_facts(c->node->links); /* the authority may look at another node, at once */
}

/* Under the lock. */
static void wait_until(struct certifying *c, const struct timespec *end)
{
	(void)pthread_cond_timedwait(&c->wake, &c->lock, end);
}

static bool wait_ms(void *ctx, unsigned ms)
{
	struct certifying *c = ctx;
	struct timespec end;
	bool ending;

	(void)clock_gettime(CLOCK_REALTIME, &end);
	end.tv_sec += ms / 1000;
	end.tv_nsec += (long)(ms % 1000) * 1000000;
	end.tv_sec += end.tv_nsec / 1000000000;
	end.tv_nsec %= 1000000000;
	pthread_mutex_lock(&c->lock);
	if (ms > 0 && !c->ending)
		wait_until(c, &end);
	ending = c->ending;
	pthread_mutex_unlock(&c->lock);
	return !ending;
}

static enum fail put_in_force(struct certifying *c, const struct conf *conf, struct view pem, struct failure *why)
{
	enum fail f = replace(conf->data, CONF_ACME_FILE, pem, why);
	struct tls_context *tls;

	if (f == FAIL_NONE)
		f = tls_context_load(conf->acme_file, conf->acme_file, &tls, why);
	if (f == FAIL_NONE)
		node_set_tls(c->node, tls);
	return f;
}

static bool listens(const struct conf *conf, enum listener_kind kind)
{
	unsigned n;

	(void)conf_listeners(conf, kind, &n);
	return n > 0;
}

static struct acme_order describe_order(struct certifying *c, const struct conf *conf, struct view account)
{
	return (struct acme_order){ .server = conf->acme_server,
				    .authority = conf->acme_authority,
				    .contact = conf->acme_contact,
				    .http = listens(conf, LISTEN_HTTP),
				    .tls = listens(conf, LISTEN_HTTPS),
				    .account = account,
				    .ctx = c,
				    .show = show,
				    .wait = wait_ms };
}

static enum fail order(struct certifying *c, const struct conf *conf, const struct certificate_names *names,
		       struct view before, struct failure *why)
{
	struct acme_order o;
	struct buf account, pem;
	enum fail f;

	buf_init(&account, FILE_MAX);
	buf_init(&pem, FILE_MAX);
	f = read_account(conf->data, &account, why);
	if (f == FAIL_NONE) {
		buf_printf(&pem, "%s\n", conf->acme_server);
		o = describe_order(c, conf, buf_view(&account));
		o.names = names->at;
		o.n_names = names->n;
		o.before = before;
		f = acme_get_certificate(&o, &pem, why);
	}
	if (f == FAIL_NONE)
		f = put_in_force(c, conf, buf_view(&pem), why);
	buf_finish(&account);
	buf_finish(&pem);
	return f;
}

static int64_t failed_pause_s(unsigned failed)
{
	int64_t pause = FAILED_S;

	while (--failed > 0 && pause < FAILED_MAX_S)
		pause *= 2;
	return pause < FAILED_MAX_S ? pause : FAILED_MAX_S;
}

static void log_failure(const struct certifying *c, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "certificate-failed");
	log_text(&l, "name", c->node->name);
	log_text(&l, "error", why->text);
	log_number(&l, "again_in_s", (uint64_t)failed_pause_s(c->tries.failed));
	log_text(&l, "remedy", "once that is mended, to try sooner: systemctl reload posthorn");
	log_end(&l);
}

static void note_failure(struct certifying *c, const char *text)
{
	pthread_mutex_lock(&c->lock);
	(void)snprintf(c->told.why, sizeof(c->told.why), "%s", text);
	pthread_mutex_unlock(&c->lock);
}

static void try_order(struct certifying *c, const struct conf *conf, const struct certificate_names *names,
		      struct view pem)
{
	const struct tries before = c->tries, now = { before.failed + 1, now_s(c) };
	struct failure why;
	enum fail f = note_tries(c, conf, now, &why);

	if (f == FAIL_NONE)
		f = order(c, conf, names, pem, &why);
	if (f == FAIL_NONE) {
		c->ask_s = c->chosen_s = 0;
		f = note_tries(c, conf, (struct tries){ 0, now.last_s }, &why);
		log_say(LOG_INFO, "certificate-new", "name", c->node->name, "from", conf->acme_server, NULL);
	} else if (!wait_ms(c, 0)) {
		f = note_tries(c, conf, (struct tries){ before.failed, now.last_s }, &why);
	}
	if (f != FAIL_NONE)
		log_failure(c, &why);
	note_failure(c, f == FAIL_NONE ? "" : why.text);
}

/* When. ------------------------------------------------------------------------------------------------------------ */

/* Nodes that got theirs together do not renew together: each takes a moment of its own in the window (RFC 9773 4.2). */
static void choose_moment(struct certifying *c, const struct acme_window *w)
{
	uint64_t chance;

	if (c->chosen_s && w->from_s == c->window.from_s && w->to_s == c->window.to_s)
		return;
	c->window = *w;
	c->node->rng->fill(c->node->rng, &chance, sizeof(chance));
	c->chosen_s = w->from_s + (int64_t)(chance % (uint64_t)(w->to_s - w->from_s + 1));
}

/* If the authority does not answer, what it said last counts. */
static void ask_window(struct certifying *c, const struct conf *conf, struct view pem)
{
	struct acme_window window = { 0 };
	struct acme_order o;
	struct buf account;
	struct failure why;
	enum fail f;

	buf_init(&account, FILE_MAX);
	f = read_account(conf->data, &account, &why);
	o = describe_order(c, conf, buf_view(&account));
	if (f == FAIL_NONE)
		f = acme_ask_window(&o, pem, &window, &why);
	if (f == FAIL_NONE)
		choose_moment(c, &window);
	else
		log_say(LOG_DEBUG, "certificate-window", "error", why.text, NULL);
	c->ask_s = now_s(c) + (window.again_s > 0 ? window.again_s : WINDOW_S);
	buf_finish(&account);
}

static bool is_lacking(const struct conf *conf, struct view pem)
{
	for (unsigned i = 0; i < conf->n_acme_names; i++)
		if (!acme_names(pem, conf->acme_names[i]))
			return true;
	return false;
}

/* When the next order is due (unix). */
static int64_t due_s(const struct certifying *c, const struct conf *conf, struct view pem, bool mended)
{
	const int64_t renewal = c->chosen_s ? c->chosen_s : acme_renewal_s(pem);
	const unsigned failed = c->tries.failed;
	int64_t pause = pem.len > 0 && !mended ? RENEWED_S : BROKEN_OFF_S, next;

	if (failed > 0)
		pause = !mended ? failed_pause_s(failed) : failed == 1 ? MENDED_ONE_S : MENDED_S;
	next = c->tries.last_s > now_s(c) ? 0 : c->tries.last_s + pause; /* the clock was set back */
	next = next > c->look_s ? next : c->look_s;
	return next > renewal || (pem.len > 0 && is_lacking(conf, pem)) ? next : renewal;
}

/* Does it lack one that the DNS knows? */
static bool would_gain(const struct certificate_names *names, struct view pem)
{
	for (unsigned i = 0; i < names->n; i++)
		if (!acme_names(pem, names->at[i]))
			return true;
	return false;
}

/* The thread. ------------------------------------------------------------------------------------------------------ */

/* What is due may be in vain, as far as the DNS goes. */
static void look_and_order(struct certifying *c, const struct conf *conf, struct view pem)
{
	const int64_t renewal = c->chosen_s ? c->chosen_s : acme_renewal_s(pem);
	struct certificate_names names;

	certificate_names_find(c->node, conf, &names);
	c->unknown = names.n == 0;
	if (c->unknown)
		c->look_s = now_s(c) + UNKNOWN_S;
	else if (renewal > now_s(c) && !would_gain(&names, pem))
		c->look_s = now_s(c) + LACKING_S;
	else
		try_order(c, conf, &names, pem);
	certificate_names_finish(&names);
}

/* Under the lock. */
static void tell(struct certifying *c, bool orders, bool has, int64_t due)
{
	c->told.failed = c->tries.failed;
	c->told.next_s = due;
	if (due == NEVER_S)
		c->told.state = CERTIFICATE_BY_HAND;
	else if (c->unknown)
		c->told.state = CERTIFICATE_UNKNOWN;
	else if (orders && !has)
		c->told.state = CERTIFICATE_COMING;
	else
		c->told.state = c->tries.failed > 0 ? CERTIFICATE_FAILS : CERTIFICATE_THERE;
}

/* Asks, orders or waits.  Under the lock, but for what takes long. */
static void turn(struct certifying *c)
{
	struct conf *conf = node_conf(c->node);
	struct timespec end = { .tv_sec = NEVER_S };
	bool asks = false, orders;
	struct buf pem;

	buf_init(&pem, FILE_MAX);
	if (conf->acme_contact) {
		read_certificate(c, conf, &pem);
		asks = pem.len > 0 && c->ask_s <= now_s(c);
		if (c->mended)
			c->look_s = 0;
		end.tv_sec = due_s(c, conf, buf_view(&pem), c->mended);
	}
	orders = !asks && end.tv_sec <= now_s(c);
	tell(c, orders, pem.len > 0, end.tv_sec);
	if (asks || orders) {
		c->mended = c->mended && !orders;
		pthread_mutex_unlock(&c->lock);
		if (asks)
			ask_window(c, conf, buf_view(&pem));
		else
			look_and_order(c, conf, buf_view(&pem));
		pthread_mutex_lock(&c->lock);
	} else {
		if (pem.len > 0 && c->ask_s < end.tv_sec)
			end.tv_sec = c->ask_s;
		wait_until(c, &end);
	}
	buf_finish(&pem);
	conf_unref(&conf);
}

static void *run(void *ctx)
{
	struct certifying *c = ctx;

	pthread_mutex_lock(&c->lock);
	while (!c->ending)
		turn(c);
	pthread_mutex_unlock(&c->lock);
	return NULL;
}

struct certifying *certifying_create(struct node *n)
{
	struct certifying *c = mem_zalloc(sizeof(*c));
	struct conf *conf = node_conf(n);

	c->node = n;
	c->tries = read_tries(conf->data, n->name);
	c->told.state = conf->acme_contact ? CERTIFICATE_COMING : CERTIFICATE_BY_HAND;
	conf_unref(&conf);
	pthread_mutex_init(&c->lock, NULL);
	pthread_cond_init(&c->wake, NULL); /* by the time of day: that is what certificates go by */
	return c;
}

void certifying_start(struct certifying *c)
{
	int error = pthread_create(&c->thread, NULL, run, c);

	assert(!error);
	pthread_setname_np(c->thread, "certifying");
}

void certifying_wake(struct certifying *c)
{
	pthread_mutex_lock(&c->lock);
	c->mended = true;
	pthread_cond_signal(&c->wake);
	pthread_mutex_unlock(&c->lock);
}

void certifying_status(struct certifying *c, struct node_certificate *out)
{
	pthread_mutex_lock(&c->lock);
	*out = c->told;
	pthread_mutex_unlock(&c->lock);
}

void certifying_stop(struct certifying *c)
{
	pthread_mutex_lock(&c->lock);
	c->ending = true;
	pthread_cond_signal(&c->wake);
	pthread_mutex_unlock(&c->lock);
	pthread_join(c->thread, NULL);
}

void certifying_destroy(struct certifying **at)
{
	struct certifying *c = *at;

	*at = NULL;
	pthread_cond_destroy(&c->wake);
	pthread_mutex_destroy(&c->lock);
	mem_free(c);
}
