/* replicate/cluster/pass.c - the connections of pass.h: who has them, and when they end.
 *
 * Every connection is on a list of its peer.  Only its user closes it.  Anyone else cuts it, with shutdown(2) under the
 * lock, which wakes the user wherever it waits. */
#include <assert.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utlist.h>

#include "replicate/cluster/pass_state.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

#define THREADS          8u
#define BUSY_MAX         4096u /* each takes up to two stacks */
#define POOL_MAX         32u   /* idle connections to one peer */
#define DRAIN_MS         3000  /* for calls to finish at shutdown */
#define KEEPALIVE_S      60    /* a NAT must not forget the connection of an idle session */
#define KEEPALIVE_NEXT_S 10

int64_t pass_now_ms(void)
{
	return clock_system()->steady_ms(clock_system());
}

struct pass_member *pass_member(struct pass *p, const struct node_id *id)
{
	struct pass_member *m;

	for (m = p->members; m; m = m->next)
		if (node_id_equal(&m->id, id))
			return m;
	m = mem_zalloc(sizeof(*m));
	m->pass = p;
	m->id = *id;
	LL_PREPEND(p->members, m);
	return m;
}

static bool is_full(const struct directory *d, const struct node_id *id)
{
	struct directory_node n;

	return directory_node(d, id, &n) && !n.left && n.n_grants == 0;
}

static bool may_call(const struct directory *d, const struct node_id *caller, const struct node_id *callee)
{
	struct directory_node n;

	return directory_node(d, caller, &n) && !n.left && is_full(d, callee);
}

static bool may_connect(struct pass *p, const struct node_key *key, bool is_outgoing)
{
	const struct node_id peer = node_id_of_key(key), *me = identity_id(p->host->identity);
	struct directory *d = p->host->directory(p->host);
	const bool may =
		directory_has_member(d, key) && (is_outgoing ? may_call(d, me, &peer) : may_call(d, &peer, me));

	directory_unref(&d);
	return may;
}

bool pass_may_serve(struct pass *p, const struct node_key *key)
{
	return may_connect(p, key, false);
}

bool pass_may_call(struct pass *p, const struct node_key *key)
{
	return may_connect(p, key, true);
}

bool pass_may_talk_to(struct pass *p, const struct node_key *key)
{
	return may_connect(p, key, true) && may_connect(p, key, false);
}

/* Work in progress. ------------------------------------------------------------------------------------------------ */

enum fail pass_enter(struct pass *p, struct failure *why)
{
	enum fail f = FAIL_NONE;

	pthread_mutex_lock(&p->lock);
	if (p->is_draining)
		f = fail_with(why, FAIL_LATER, "%s is shutting down", p->host->name);
	else if (p->busy >= BUSY_MAX)
		f = fail_with(why, FAIL_LATER, "%s is too busy", p->host->name);
	else
		p->busy++;
	pthread_mutex_unlock(&p->lock);
	return f;
}

void pass_leave(struct pass *p)
{
	pthread_mutex_lock(&p->lock);
	if (--p->busy == 0)
		fiber_cond_broadcast(&p->quiet);
	pthread_mutex_unlock(&p->lock);
}

void pass_start_fiber(struct pass *p, void (*run)(void *arg), void *arg)
{
	p->busy++;
	fiber_start(p->loop, run, arg);
}

void pass_submit(struct pass *p, struct job *j)
{
	resumable_submit(p->jobs, j);
}

/* Connections. ----------------------------------------------------------------------------------------------------- */

static void set_option(int fd, int level, int name, int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof(value));
}

struct pass_conn *pass_conn_create(struct pass *p, const struct node_id *peer, struct tls *tls, int fd)
{
	struct pass_conn *c = mem_zalloc(sizeof(*c));

	set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, 0); /* a slow client may keep the window closed for long */
	set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S);
	set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_NEXT_S);
	set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	c->tls = tls;
	c->fd = fd;
	c->timeout_ms = PASS_OPEN_MS;
	c->since_ms = pass_now_ms();
	pthread_mutex_lock(&p->lock);
	c->member = pass_member(p, peer);
	DL_APPEND(c->member->conns, c);
	pthread_mutex_unlock(&p->lock);
	return c;
}

static void destroy_conn(struct pass_conn *c)
{
	tls_destroy(&c->tls);
	if (c->fd >= 0)
		(void)close(c->fd);
	json_decref(c->header);
	mem_free(c);
}

void pass_conn_use(struct pass_conn *c, enum pass_use use)
{
	pthread_mutex_lock(&c->member->pass->lock);
	c->use = use;
	c->since_ms = pass_now_ms();
	pthread_mutex_unlock(&c->member->pass->lock);
	c->timeout_ms = PASS_TIMEOUT_MS;
}

const struct node_id *pass_peer(const struct pass_conn *c)
{
	return &c->member->id;
}

void pass_cut(struct pass_conn *c)
{
	if (!atomic_exchange(&c->is_broken, true))
		(void)shutdown(c->fd, SHUT_RDWR);
}

static void unlist_conn(struct pass_conn *c)
{
	pthread_mutex_lock(&c->member->pass->lock);
	DL_DELETE(c->member->conns, c);
	pthread_mutex_unlock(&c->member->pass->lock);
}

void pass_close(struct pass_conn **at)
{
	struct pass_conn *c = *at;

	if (!c)
		return;
	*at = NULL;
	unlist_conn(c);
	destroy_conn(c);
}

int pass_take_socket(struct pass_conn **at)
{
	struct pass_conn *c = *at;
	const int fd = c->fd;

	*at = NULL;
	unlist_conn(c);
	tls_peer_abandon(c->tls);
	c->fd = -1;
	destroy_conn(c);
	return fd;
}

void pass_release(struct pass_conn **at)
{
	struct pass_conn *c = *at;

	*at = NULL;
	if (!c || atomic_load(&c->is_broken))
		pass_close(&c);
	else if (c->header)
		pass_await_call(c);
	else
		pass_pool_put(c);
}

void pass_open_stream(struct pass_conn *c, struct stream *s, stream_callback *readable, stream_callback *writable)
{
	pass_conn_use(c, PASS_AS_STREAM);
	stream_open(s, c->fd, readable, writable);
	stream_secure(s, c->tls);
}

bool pass_end_output(struct pass_conn *c)
{
	return tls_peer_end_output(c->tls);
}

void pass_close_stream(struct pass_conn **c, struct stream *s)
{
	uint8_t unread[256];

	/* An unread close_notify would make the kernel reset the connection, and drop the last replies. */
	(void)!recv(s->fd, unread, sizeof(unread), MSG_DONTWAIT);
	s->tls = NULL;
	s->fd = -1;
	stream_close(s);
	pass_close(c);
}

/* Idle connections. ------------------------------------------------------------------------------------------------ */

void pass_pool_put(struct pass_conn *c)
{
	struct pass_member *m = c->member;
	struct pass_conn *each;
	unsigned n;
	bool is_kept;

	pass_conn_use(c, PASS_BETWEEN_CALLS);
	pthread_mutex_lock(&m->pass->lock);
	DL_DELETE(m->conns, c);
	DL_COUNT(m->pool, each, n);
	is_kept = n < POOL_MAX && !m->pass->is_draining;
	if (is_kept) {
		DL_PREPEND(m->pool, c);
		fiber_cond_signal(&m->changed);
	}
	pthread_mutex_unlock(&m->pass->lock);
	if (!is_kept)
		destroy_conn(c);
}

struct pass_conn *pass_pool_take(struct pass_member *m)
{
	struct pass_conn *c = m->pool;

	if (c) {
		DL_DELETE(m->pool, c);
		DL_APPEND(m->conns, c);
		c->since_ms = pass_now_ms();
	}
	return c;
}

static void close_idle_before(struct pass_member *m, int64_t before_ms)
{
	struct pass_conn *rest = m->pool;

	m->pool = NULL;
	while (rest) {
		struct pass_conn *c = rest;

		rest = c->next;
		if (c->since_ms < before_ms)
			destroy_conn(c);
		else
			DL_APPEND(m->pool, c);
	}
}

/* From the links. -------------------------------------------------------------------------------------------------- */

/* A peer that links anew may have another address, and its old connections are then dead without notice.  Those that
 * cost nothing to replace are ended: idle ones, and relayed ones, which their laptops dial again. */
static void end_replaceable(struct pass_member *m)
{
	close_idle_before(m, INT64_MAX);
	for (struct pass_conn *c = m->conns; c; c = c->next)
		if (c->use == PASS_RELAYING)
			pass_cut(c);
}

void pass_note_link_up(struct pass *p, const struct node_id *peer, const struct host_port *dialled)
{
	struct pass_member *m;

	pthread_mutex_lock(&p->lock);
	m = pass_member(p, peer);
	end_replaceable(m);
	m->is_linked = true;
	m->link_address = dialled ? *dialled : (struct host_port){ 0 };
	m->silent_until_ms = 0;
	m->unanswered = 0;
	pthread_mutex_unlock(&p->lock);
}

void pass_note_link_down(struct pass *p, const struct node_id *peer)
{
	struct pass_member *m;

	pthread_mutex_lock(&p->lock);
	m = pass_member(p, peer);
	if (m->is_linked) {
		m->is_linked = false;
		m->link_address.text[0] = '\0';
		m->unlinked_ms = pass_now_ms();
		close_idle_before(m, INT64_MAX);
		fiber_cond_broadcast(&m->changed);
	}
	pthread_mutex_unlock(&p->lock);
}

void pass_set_addresses(struct pass *p, const struct addresses *a)
{
	pthread_mutex_lock(&p->lock);
	for (struct pass_member *m = p->members; m; m = m->next) {
		m->override.text[0] = '\0';
		close_idle_before(m, INT64_MAX);
	}
	for (unsigned i = 0; i < a->n; i++)
		pass_member(p, &a->at[i].id)->override = a->at[i].address;
	pthread_mutex_unlock(&p->lock);
}

static bool is_overdue(const struct pass *p, const struct pass_conn *c, int64_t now_ms)
{
	const struct pass_member *m = c->member;

	if (p->is_draining && c->use != PASS_AS_STREAM)
		return c->use == PASS_BETWEEN_CALLS || now_ms - p->drained_ms >= DRAIN_MS;
	return !m->is_linked && now_ms - m->unlinked_ms >= PASS_UNLINKED_MS && now_ms - c->since_ms >= PASS_UNLINKED_MS;
}

/* (P1) */
static void check_connections(struct pass *p, struct pass_member *m, bool is_trusted)
{
	const int64_t now_ms = pass_now_ms();

	close_idle_before(m, is_trusted && !p->is_draining ? now_ms - PASS_IDLE_MS : INT64_MAX);
	if (is_trusted && m->is_linked && !p->is_draining)
		return;
	for (struct pass_conn *c = m->conns; c; c = c->next)
		if (!is_trusted || is_overdue(p, c, now_ms))
			pass_cut(c);
}

void pass_tick(struct pass *p)
{
	const struct node_id *me = identity_id(p->host->identity);
	struct directory *d = p->host->directory(p->host);

	pthread_mutex_lock(&p->lock);
	for (struct pass_member *m = p->members; m; m = m->next)
		if (m->conns || m->pool)
			check_connections(p, m, may_call(d, me, &m->id) || may_call(d, &m->id, me));
	pthread_mutex_unlock(&p->lock);
	directory_unref(&d);
}

/* Life. ------------------------------------------------------------------------------------------------------------ */

static bool accepts_key(void *pass, const struct node_key *key)
{
	return pass_may_call(pass, key);
}

struct pass *pass_create(struct node_host *host, struct fiber_loop *loop, struct runq *home)
{
	struct pass *p = mem_zalloc(sizeof(*p));

	p->host = host;
	p->tls = tls_peer_context(host->identity, accepts_key, p);
	p->loop = loop;
	p->jobs = resumable_pool_create(THREADS, loop);
	p->home = home;
	p->cancel_fd = eventfd(0, EFD_CLOEXEC); /* without it, shutdown waits for a dial to time out */
	pthread_mutex_init(&p->lock, NULL);
	return p;
}

void pass_drain(struct pass *p)
{
	pthread_mutex_lock(&p->lock);
	p->is_draining = true;
	p->drained_ms = pass_now_ms();
	for (struct pass_member *m = p->members; m; m = m->next)
		fiber_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&p->lock);
	(void)eventfd_write(p->cancel_fd, 1);
	pass_tick(p);
}

void pass_stop(struct pass *p)
{
	pthread_mutex_lock(&p->lock);
	while (p->busy > 0)
		(void)fiber_cond_wait(&p->quiet, &p->lock, FIBER_FOREVER);
	pthread_mutex_unlock(&p->lock);
}

void pass_destroy(struct pass **at)
{
	struct pass *p = *at;

	if (!p)
		return;
	resumable_pool_destroy(&p->jobs);
	*at = NULL;
	while (p->members) {
		struct pass_member *m = p->members;

		assert(!m->conns && !m->pool);
		p->members = m->next;
		mem_free(m);
	}
	if (p->cancel_fd >= 0)
		(void)close(p->cancel_fd);
	tls_context_unref(&p->tls);
	pthread_mutex_destroy(&p->lock);
	mem_free(p);
}
