/* main/conn.c - a socket and its session.
 *
 * One function drives a connection: conn_run reads what there is, lets the session step, sends what it said, until the
 * session wants something that is not there.  A connection waits for at most one of: input, room in the socket, an answer
 * that the session asked its host for, a delay.  Long work is done in turns; where others use the loop too, it rests after each
 * for as long as that took.
 *
 *  (N1) While the session waits for an answer, it is neither stepped nor destroyed: a connection that breaks meanwhile is
 *       only marked, and ends when the answer comes.
 *  (N2) Input behind STARTTLS is thrown away before the handshake (RFC 3207 6; RFC 9051 6.2.1).
 *  (N3) `in` holds at most what the session has room for; `out` little more than IMAP_OUT_HIGH, or a message for
 *       which memory is reserved.  Both count against the node's memory budget (conn_memory.h). */
#include "main/conn.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "main/conn_limit.h"
#include "main/conn_login.h"
#include "main/conn_proxy.h"
#include "main/conn_state.h"
#include "main/conn_user.h"
#include "node/delivery/deliver.h"
#include "node/delivery/delivery_trace.h"
#include "node/client_policy.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

#define CONN_MAGIC      0x636f6e6eu
#define CONN_READ_MAX   65536u /* octets a read */
#define CONN_ROUNDS_MAX 32u    /* steps before the loop gets its turn, … */
#define CONN_RESTS_S    30     /* after the last input … */
#define CONN_TURN_MS    2      /* … unless they took so long: a search is cut into steps of some milliseconds */

static void conn_destroy(struct conn *c);

/* What is spoken on each kind of listener. */
static const struct protocol {
	const struct session_type *type;
	bool tls; /* from the first octet on */
	const char *alpn; /* what is offered there (tls_offer); NULL: nothing */
} protocols[] = {
	[LISTEN_SMTP] = { &session_smtp, false },
	[LISTEN_LMTP] = { &session_smtp, false },
	[LISTEN_IMAP] = { &session_imap, false },
	[LISTEN_IMAPS] = { &session_imap, true },
	[LISTEN_SUBMISSION] = { &session_smtp, false },
	[LISTEN_SUBMISSIONS] = { &session_smtp, true },
	[LISTEN_POP3] = { &session_pop, false },
	[LISTEN_POP3S] = { &session_pop, true },
	[LISTEN_SIEVE] = { &session_sieve, false },
	[LISTEN_HTTP] = { &session_http, false },
	[LISTEN_HTTPS] = { &session_http, true, TLS_HTTP },
};

/* Moving octets. ------------------------------------------------------------------------------------------------------ */

/* True if the session is stepped once more: one that is passed on ends as conn_relay.h describes. */
static bool end_input(struct conn *c)
{
	c->eof = c->has_input_ended || (!c->relay && !c->passed);
	c->has_input_ended = true;
	if (c->passed) {
		c->type->drain(c);
		c->stream.drained = false; /* no event will follow */
	}
	return !c->eof;
}

/* True: something came.  At the end of input, or when the connection broke, c->eof is set. */
static bool fill(struct conn *c)
{
	size_t most = c->type->room ? c->type->room(c) : CONN_READ_MAX, room, before = c->in.len;
	struct failure why;

	if (c->eof || before >= most)
		return false;
	room = most - before < CONN_READ_MAX ? most - before : CONN_READ_MAX;
	switch (stream_read(&c->stream, &c->in, room, &why)) {
	case STREAM_MOVED:
	case STREAM_WAITS:
		break;
	case STREAM_BROKEN:
		if (c->stream.tls && tls_describe(c->stream.tls).len == 0 && !c->is_balancer) /* not for health checks */
			log_say(LOG_INFO, "tls-failed", "session", c->id, "error", why.text, NULL);
		c->eof = true;
		break;
	case STREAM_CLOSED:
		return end_input(c);
	}
	if (c->in.len == before)
		return false;
	if (!c->has_spoken && conn_proxy_refuses(c->worker->node, c->kind, c->address, buf_view(&c->in))) {
		buf_clear(&c->in);
		c->eof = true;
		return false;
	}
	c->has_spoken = true;
	c->heard = ev_now(c->worker->loop);
	return true;
}

/* True: all is sent, or nothing can be sent any more. */
static bool flush(struct conn *c)
{
	struct failure why;
	enum stream_result r = stream_write(&c->stream, &c->out, &why);

	if (r == STREAM_WAITS)
		return false;
	if (r != STREAM_MOVED) {
		c->eof = true; /* nobody is left to send to */
		stream_drop(&c->stream, &c->out);
	}
	if (c->out.room > CONN_READ_MAX)
		buf_release(&c->out);
	return true;
}

/* Driving. ------------------------------------------------------------------------------------------------------------ */

static void change(struct conn *c, enum session_want to)
{
	struct tls_context *ctx;
	struct tls *tls;

	if (to == SESSION_DEFLATE) {
		stream_deflate(&c->stream);
		c->type->deflated(c);
		return;
	}
	ctx = node_tls(c->worker->node);
	buf_clear(&c->in); /* (N2) */
	tls = tls_create(ctx, c->stream.fd);
	if (c->kind == LISTEN_SMTP) /* it takes no password */
		tls_allow_weak(tls);
	stream_secure(&c->stream, tls);
	tls_context_unref(&ctx);
	c->type->secured(c);
}

/* What the session wants has been done, and it may be stepped again at once. */
static bool oblige(struct conn *c, enum session_want want)
{
	switch (want) {
	case SESSION_READ:
		return !c->stream.drained && fill(c);
	case SESSION_WRITE:
		c->again = !flush(c); /* also if there is room by the time it is left to the socket: nobody else steps it */
		return !c->again;
	case SESSION_WAIT:
		c->waiting = true;
		return false;
	case SESSION_STARTTLS:
	case SESSION_DEFLATE:
		c->changing = want;
		c->again = !flush(c);
		if (c->again)
			return false;
		c->changing = SESSION_READ;
		change(c, want);
		return true;
	case SESSION_CLOSE:
		c->closing = true;
		return false;
	}
	return false;
}

/* A session that reads on while its answer is made may have all the input that it takes. */
static bool is_full(const struct conn *c)
{
	return c->type->room && c->in.len >= c->type->room(c);
}

/* Has the loop tell of what the connection waits for, and of nothing else: whatever is there and not asked for would be told
 * without end. */
static void watch_for_next(struct conn *c, bool all_sent)
{
	struct stream *s = &c->stream;

	if (c->waiting) /* (N1); input that comes meanwhile stops the watcher, most often none does */
		stream_watch(s, (ev_is_active(&s->readable) ? EV_READ : 0) | (all_sent ? 0 : s->to_write & EV_WRITE));
	else
		stream_watch(s, !all_sent ? s->to_write : c->resting ? 0 : c->again ? EV_WRITE : is_full(c) ? 0 : s->to_read);
}

/* Idle connections hold no buffers. */
static void settle(struct conn *c)
{
	bool all_sent = flush(c);

	if (c->waiting) {
		watch_for_next(c, all_sent);
		return;
	}
	if ((all_sent && (c->closing || c->eof || c->worker->cutting)) || !conn_memory_count(c)) {
		conn_destroy(c);
		return;
	}
	if (c->in.len == 0)
		buf_release(&c->in);
	if (c->out.len == 0)
		buf_release(&c->out);
	watch_for_next(c, all_sent);
}

static void on_rested(struct ev_loop *loop, ev_timer *t, int revents);

static void rest(struct conn *c, int64_t ms)
{
	c->resting = true;
	ev_now_update(c->worker->loop); /* it is from before the work */
	ev_timer_init(&c->delay, on_rested, (double)ms / 1000, 0);
	ev_timer_start(c->worker->loop, &c->delay);
}

void conn_wake(struct conn *c)
{
	if (!c->resting)
		rest(c, 0);
}

static void conn_run(struct conn *c)
{
	struct clock *clock = c->worker->node->clock;
	int64_t began = clock->steady_ms(clock), now;
	bool others = worker_takes_turn(c->worker, c);
	unsigned rounds = 0;

	c->again = false;
	if (c->running)
		return;
	if (c->resting)
		ev_timer_stop(c->worker->loop, &c->delay);
	c->resting = false;
	c->running = true;
	if (c->changing != SESSION_READ && !c->waiting)
		(void)oblige(c, c->changing);
	while (!c->waiting && !c->closing && !c->worker->cutting && c->changing == SESSION_READ && !(c->eof && c->in.len == 0)) {
		if (!oblige(c, conn_user_step(c)))
			break;
		now = clock->steady_ms(clock);
		if (++rounds == CONN_ROUNDS_MAX || now >= began + CONN_TURN_MS) {
			c->again = true;
			if (now > began)
				worker_works_long(c->worker);
			if (others && now > began)
				rest(c, now - began);
			break;
		}
	}
	c->running = false;
	settle(c);
}

static void on_rested(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop;
	(void)revents;
	conn_run((struct conn *)((uint8_t *)t - offsetof(struct conn, delay)));
}

static void on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	struct conn *c = (struct conn *)((uint8_t *)io - offsetof(struct conn, stream.readable));

	(void)revents;
	assert(c->magic == CONN_MAGIC);
	if (c->waiting) {
		ev_io_stop(loop, io);
		c->stream.drained = false;
	} else if (fill(c) || c->eof) {
		conn_run(c);
	} else {
		settle(c);
	}
}

static void on_writable(struct ev_loop *loop, ev_io *io, int revents)
{
	struct conn *c = (struct conn *)((uint8_t *)io - offsetof(struct conn, stream.writable));

	(void)loop;
	(void)revents;
	assert(c->magic == CONN_MAGIC);
	if (flush(c))
		conn_run(c);
	else
		watch_for_next(c, false);
}

/* Re-armed only when it fires: a busy connection does not touch its timer. */
static void on_patience(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct conn *c = (struct conn *)((uint8_t *)t - offsetof(struct conn, patience));
	double left = c->heard + c->type->patience_ms(c) / 1000.0 - ev_now(loop);

	(void)revents;
	if (left > 0 || c->waiting) {
		ev_timer_set(t, left > 1 ? left : 1, 0);
		ev_timer_start(loop, t);
		return;
	}
	c->type->expire(c);
	c->closing = true;
	if (flush(c) || left < -30)
		conn_destroy(c);
	else {
		ev_timer_set(t, 30, 0); /* for a peer that does not even take the farewell */
		ev_timer_start(loop, t);
		watch_for_next(c, false);
	}
}

void conn_abort(struct conn *c)
{
	c->type->expire(c);
	(void)flush(c);
	conn_destroy(c);
}

void conn_answered(struct conn *c)
{
	assert(c->waiting);
	c->waiting = false;
	conn_run(c);
}

/* Life. --------------------------------------------------------------------------------------------------------------- */

static void set_address(struct conn *c, const struct sockaddr_storage *from)
{
	char text[INET6_ADDRSTRLEN] = "unix";
	const char *prefix = "";

	if (from->ss_family == AF_INET) {
		const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)from;

		inet_ntop(AF_INET, &in->sin_addr, text, sizeof(text));
		c->loopback = (ntohl(in->sin_addr.s_addr) >> 24) == 127;
	} else if (from->ss_family == AF_INET6) {
		const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)from;

		if (IN6_IS_ADDR_V4MAPPED(&in6->sin6_addr)) {
			inet_ntop(AF_INET, in6->sin6_addr.s6_addr + 12, text, sizeof(text));
			c->loopback = in6->sin6_addr.s6_addr[12] == 127;
		} else {
			inet_ntop(AF_INET6, &in6->sin6_addr, text, sizeof(text));
			c->loopback = IN6_IS_ADDR_LOOPBACK(&in6->sin6_addr);
			prefix = "IPv6:";
		}
	}
	snprintf(c->address, sizeof(c->address), "%s%s", prefix, text);
}

static void turn_away(struct conn *c, const char *words, const char *why)
{
	/* Best effort, and nothing under TLS: the peer learns it from the closed connection. */
	if (!protocols[c->kind].tls)
		(void)!send(c->stream.fd, words, strlen(words), MSG_NOSIGNAL | MSG_DONTWAIT);
	log_say(LOG_WARN, "connection-refused", "address", c->address, "reason", why, NULL);
	if (c->type == &session_smtp)
		delivery_trace_connection(c->worker->node, view_str(c->address), words, why);
	stream_close(&c->stream);
	mem_free(c);
}

static void enter_loop(struct conn *c)
{
	stream_enter(&c->stream, c->worker->loop);
	ev_timer_init(&c->patience, on_patience, c->type->patience_ms(c) / 1000.0, 0);
	ev_timer_start(c->worker->loop, &c->patience);
	DL_APPEND(c->worker->conns, c);
}

static struct conn *conn_create(struct worker *w, enum listener_kind kind)
{
	struct conn *c = mem_zalloc(sizeof(*c));

	c->magic = CONN_MAGIC;
	c->worker = w;
	c->kind = kind;
	c->type = protocols[kind].type;
	return c;
}

static void begin_session(struct conn *c)
{
	struct node *n = c->worker->node;

	c->number = atomic_fetch_add(&n->next_session, 1);
	snprintf(c->id, sizeof(c->id), "s%llx", (unsigned long long)c->number);
	atomic_fetch_add(&n->connections[c->kind], 1);
	ev_now_update(c->worker->loop); /* it may be from before the client connected */
	c->heard = ev_now(c->worker->loop);
	buf_init(&c->in, SIZE_MAX);
	buf_init(&c->out, SIZE_MAX);
	c->settings = node_settings(n);
	c->type->create(c);
	enter_loop(c);
}

struct conn *conn_accept_passed(struct worker *w, enum listener_kind kind, struct pass_conn *call, const char *address)
{
	struct conn *c = conn_create(w, kind);

	c->passed = call;
	pass_open_stream(call, &c->stream, on_readable, on_writable);
	snprintf(c->address, sizeof(c->address), "%s", address);
	begin_session(c);
	buf_clear(&c->out);
	c->has_spoken = c->waiting = true;
	return c;
}

void conn_accept_proxied(struct worker *w, enum listener_kind kind, int fd, const struct sockaddr_storage *from,
			 bool is_on_this_host)
{
	struct node *n = w->node;
	struct conf *conf = node_conf(n);
	const unsigned address_max = conf->connections_address_max + conn_limit_reserve(kind, conf->connections_address_max);
	struct conn *c = conn_create(w, kind);
	int on = 1;

	stream_open(&c->stream, fd, on_readable, on_writable);
	set_address(c, from);
	c->loopback &= is_on_this_host;
	c->is_balancer = client_is_balancer(conf, view_str(c->address));
	if (!conn_limit_admits(n, kind, conf->connections_max) || !conn_limit_admits_descriptor(n, kind, fd)) {
		turn_away(c, c->type->crowded, "connections_max");
	} else if (from->ss_family != AF_UNIX && strangers_are_banned(n, view_str(c->address))) {
		turn_away(c, c->type->banned, "banned");
	} else if (from->ss_family != AF_UNIX &&
		   !guard_connect(n->guard, view_str(c->address), c->is_balancer ? UINT_MAX : address_max)) {
		turn_away(c, c->type->crowded, "connections_address_max");
	} else {
		if (from->ss_family != AF_UNIX)
			(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
		c->counted_address = from->ss_family != AF_UNIX;
		begin_session(c);
		if (protocols[kind].tls) {
			struct tls_context *ctx = node_tls(n);

			stream_secure(&c->stream, tls_create(ctx, fd));
			if (protocols[kind].alpn)
				tls_offer(c->stream.tls, protocols[kind].alpn);
			if (kind == LISTEN_HTTPS)
				tls_prove(c->stream.tls, &n->prover);
			tls_context_unref(&ctx);
		}
		conn_run(c);
	}
	conf_unref(&conf);
}

void conn_accept(struct worker *w, enum listener_kind kind, int fd, const struct sockaddr_storage *from)
{
	conn_accept_proxied(w, kind, fd, from, true);
}

static void conn_destroy(struct conn *c)
{
	struct node *n = c->worker->node;

	assert(!c->waiting);
	DL_DELETE(c->worker->conns, c);
	ev_timer_stop(c->worker->loop, &c->patience);
	ev_timer_stop(c->worker->loop, &c->delay);
	c->type->destroy(c);
	conn_memory_stop(c);
	if (c->passed)
		pass_close_stream(&c->passed, &c->stream);
	else
		stream_close(&c->stream);
	if (c->counted_address)
		guard_disconnect(n->guard, view_str(c->address));
	atomic_fetch_sub(&n->connections[c->kind], 1);
	buf_finish(&c->in);
	buf_finish(&c->out);
	conn_login_forget(c);
	node_settings_unref(&c->settings);
	c->magic = 0;
	mem_free(c);
}

void conn_depart(struct conn *c)
{
	struct ev_loop *loop = c->worker->loop;

	DL_DELETE(c->worker->conns, c);
	stream_watch(&c->stream, 0);
	ev_timer_stop(loop, &c->patience);
	ev_timer_stop(loop, &c->delay);
	conn_memory_stop(c);
}

void conn_arrive(struct conn *c, struct worker *w)
{
	c->worker = w;
	c->heard = ev_now(w->loop);
	enter_loop(c);
}

void conn_rest(struct conn *c)
{
	if (!c->waiting && ev_now(c->worker->loop) - c->heard >= CONN_RESTS_S && stream_rest(&c->stream))
		worker_works_long(c->worker); /* so the machine gets it back */
}

void conn_news(struct conn *c)
{
	if (!c->waiting && !c->closing && !c->running && c->type->wants_news && c->type->wants_news(c))
		conn_run(c);
}

void conn_drain(struct conn *c)
{
	c->is_draining = true;
	c->type->drain(c);
	if (!c->waiting)
		conn_run(c);
	else if (c->type->hurry)
		c->type->hurry(c);
}

void conn_cut(struct conn *c)
{
	stream_drop(&c->stream, &c->out); /* whoever has not read it by now will not */
	if (!c->waiting)
		conn_destroy(c);
	else if (c->type->hurry)
		c->type->hurry(c);
}
