#include "queue/outbound/smtp/pool.h"

#include <assert.h>
#include <stdio.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/base/clock_steady.h"
#include "lib/base/mem.h"
#include "queue/answer.h"

#include "lib/base/banned.h"

#define OUTAGE_MS (DIAL_TIMEOUT_MS / 2) /* a failure that takes this long is a timeout, not a refusal */

/* A pooled connection, in use or idle. */
struct line {
	struct line *prev, *next;     /* among the idle ones of its server */
	struct line *older, *younger; /* among all idle ones */
	struct pool_server *server;
	struct call *call;
	unsigned mails;
	int64_t opened_ms, idle_until_ms;
};

/* A server with one set of requirements.  Exists while it has connections or waiters. */
struct pool_server {
	UT_hash_handle hh;
	struct buf key;
	struct line *idle;
	unsigned n_lines, n_waiters;
	struct fiber_cond change; /* a connection became idle or was closed */
	int64_t answered_ms;      /* when a session last ended in which it had greeted */
	uint64_t outages;         /* times it was found unreachable, most recently with `error` */
	char error[SMTP_CLIENT_TEXT_MAX];
};

struct connection_pool {
	pthread_mutex_t lock;
	struct fiber_loop *loop;
	struct slots *descriptors;
	struct pool_server *servers;
	struct line *idle;        /* the oldest first */
	bool has_closer;          /* the fiber that closes idle connections is running */
	struct fiber_cond closer; /* `ending` was set, or `has_closer` cleared */
	bool ending;
};

static void put_key(const struct connection_plan *plan, struct buf *key)
{
	buf_printf(key, "%s %d %d %d %d %d %.*s\n", plan->to.text, plan->needs_tls, plan->tls_at_once,
		   plan->in_the_clear, plan->is_here, (int)plan->tls.trust, VIEW_FMT(plan->tls.name));
	buf_printf(key, "%s\n", plan->through ? node_hex(&plan->through->id).s : "");
	buf_put(key, plan->user);
	buf_putc(key, '\0');
	buf_put(key, plan->password);
}

/* Servers and connections, under the lock. ------------------------------------------------------------------------- */

static struct pool_server *find_server(struct connection_pool *all, const struct connection_plan *plan)
{
	struct pool_server *s;
	struct buf key;

	buf_init(&key, SIZE_MAX);
	put_key(plan, &key);
	HASH_FIND(hh, all->servers, key.at, key.len, s);
	if (s) {
		buf_finish(&key);
		return s;
	}
	s = mem_zalloc(sizeof(*s));
	s->key = key;
	HASH_ADD_KEYPTR(hh, all->servers, key.at, key.len, s);
	return s;
}

static void free_if_unused(struct connection_pool *all, struct pool_server *s)
{
	if (s->n_lines > 0 || s->n_waiters > 0)
		return;
	HASH_DEL(all->servers, s);
	buf_finish(&s->key);
	mem_free(s);
}

/* Closing does not wait for the server. */
static void close_line(struct connection_pool *all, struct line *l)
{
	if (l->call)
		connection_close(&l->call);
	l->server->n_lines--;
	fiber_cond_signal(&l->server->change);
	free_if_unused(all, l->server);
	mem_free(l);
}

static struct line *end_idling(struct connection_pool *all, struct line *l)
{
	DL_DELETE(l->server->idle, l);
	DL_DELETE2(all->idle, l, older, younger);
	slots_release(all->descriptors, 1);
	return l;
}

/* A fiber; runs while there are idle connections. */
static void close_idle(void *arg)
{
	struct connection_pool *all = arg;

	pthread_mutex_lock(&all->lock);
	while (all->idle) {
		if (all->ending || all->idle->idle_until_ms <= clock_system_steady_ms())
			close_line(all, end_idling(all, all->idle));
		else
			(void)fiber_cond_wait(&all->closer, &all->lock, all->idle->idle_until_ms);
	}
	all->has_closer = false;
	fiber_cond_signal(&all->closer);
	pthread_mutex_unlock(&all->lock);
}

static void begin_idling(struct connection_pool *all, struct line *l)
{
	l->idle_until_ms = clock_system_steady_ms() + POOL_IDLE_MS;
	DL_PREPEND(l->server->idle, l);
	DL_APPEND2(all->idle, l, older, younger);
	fiber_cond_signal(&l->server->change);
	if (!all->has_closer)
		fiber_start(all->loop, close_idle, all);
	all->has_closer = true;
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

struct connection_pool *pool_create(struct fiber_loop *loop, struct slots *descriptors)
{
	struct connection_pool *all = mem_zalloc(sizeof(*all));

	pthread_mutex_init(&all->lock, NULL);
	all->loop = loop;
	all->descriptors = descriptors;
	return all;
}

void pool_destroy(struct connection_pool **at)
{
	struct connection_pool *all = *at;

	*at = NULL;
	pthread_mutex_lock(&all->lock);
	all->ending = true;
	fiber_cond_signal(&all->closer);
	while (all->has_closer)
		(void)fiber_cond_wait(&all->closer, &all->lock, FIBER_FOREVER);
	pthread_mutex_unlock(&all->lock);
	assert(!all->servers);
	pthread_mutex_destroy(&all->lock);
	mem_free(all);
}

/* Sending. --------------------------------------------------------------------------------------------------------- */

static struct line *add_line(struct pool_server *s)
{
	struct line *l = mem_zalloc(sizeof(*l));

	l->server = s;
	l->opened_ms = clock_system_steady_ms();
	s->n_lines++;
	return l;
}

/* Returns an idle connection, or a new one that is not connected yet.  NULL: the server was found unreachable. */
static struct line *take_line(struct connection_pool *all, const struct connection_plan *plan, struct failure *why)
{
	struct pool_server *s;
	struct line *l = NULL;
	uint64_t outages;

	pthread_mutex_lock(&all->lock);
	s = find_server(all, plan);
	outages = s->outages;
	s->n_waiters++;
	while (!s->idle && s->n_lines >= POOL_PER_SERVER_MAX && s->outages == outages)
		(void)fiber_cond_wait(&s->change, &all->lock, FIBER_FOREVER);
	s->n_waiters--;
	if (s->outages != outages)
		(void)fail_with(why, FAIL_LATER, "%s", s->error);
	else
		l = s->idle ? end_idling(all, s->idle) : add_line(s);
	free_if_unused(all, s);
	pthread_mutex_unlock(&all->lock);
	return l;
}

/* Returns the error if the server has not even greeted; else NULL. */
static const char *find_silence(const struct smtp_client_mail *mail)
{
	const struct smtp_client_recipient *r = mail->recipients;
	struct answer a;

	for (unsigned i = 0; i < mail->n; i++)
		if (r[i].result != CLIENT_LATER || r[i].stage != CLIENT_GREETING)
			return NULL;
	answer_read(view_str(r->reply), &a);
	return a.code == 0 ? r->reply : NULL;
}

/* Under the lock.  Without this, waiters would run into the timeout POOL_PER_SERVER_MAX at a time.  A server that only
 * limits our connections is still reachable: it answers on the others. */
static void note_outage(struct line *l, const char *silence)
{
	struct pool_server *s = l->server;

	if (!silence) {
		s->answered_ms = clock_system_steady_ms();
		return;
	}
	if (s->answered_ms >= l->opened_ms || clock_system_steady_ms() - l->opened_ms < OUTAGE_MS)
		return;
	s->outages++;
	(void)snprintf(s->error, sizeof(s->error), "%s", silence);
	fiber_cond_broadcast(&s->change);
}

static void give_back(struct connection_pool *all, struct line *l, bool is_usable, const char *silence)
{
	pthread_mutex_lock(&all->lock);
	note_outage(l, silence);
	if (is_usable && l->mails < POOL_MESSAGES_MAX && slots_try(all->descriptors, 1))
		begin_idling(all, l);
	else
		close_line(all, l);
	pthread_mutex_unlock(&all->lock);
}

/* A server may close an idle connection at any time, even silently; the message then uses another connection.  Reopens
 * the recipients that were deferred before RCPT, and returns false if there are none. */
static bool reopen(struct smtp_client_mail *mail)
{
	bool any = false;

	for (unsigned i = 0; i < mail->n; i++) {
		struct smtp_client_recipient *r = &mail->recipients[i];

		if (r->result != CLIENT_LATER || r->stage > CLIENT_MAIL)
			continue;
		r->result = CLIENT_OPEN;
		any = true;
	}
	return any;
}

void pool_send(struct connection_pool *all, const struct connection_env *w, const struct connection_plan *plan,
	       struct smtp_client_mail *mail)
{
	struct failure why;
	bool again = true;

	while (again) {
		struct line *l = take_line(all, plan, &why);
		const bool is_used = l && l->mails > 0;
		bool is_usable = false;

		if (!l) {
			smtp_client_settle(mail, CLIENT_LATER, CLIENT_GREETING, why.text);
			return;
		}
		if (!l->call)
			l->call = connection_open(w, plan, &why);
		else
			trace_printf(w->stories, w->id, "over the open connection to %s%s%s", plan->to.text,
				     plan->through ? " through " : "", plan->through ? plan->through->name : "");
		l->mails++;
		if (l->call)
			is_usable = connection_send(l->call, w, plan, mail);
		else
			smtp_client_settle(mail, CLIENT_LATER, CLIENT_GREETING, why.text);
		give_back(all, l, is_usable, find_silence(mail));
		again = is_used && !is_usable && reopen(mail);
	}
}
