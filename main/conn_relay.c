#include "main/conn_relay.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include "main/loop.h"
#include "node/login/old_login.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

#define OUT_MAX     (4 * TLS_RECORD_MAX)           /* bytes for the client at a time */
#define PATIENCE_MS (IMAP_IDLE_TIMEOUT_MS + 60000) /* the holder's timeouts come first */
#define QUIET_S     1.0  /* at shutdown, a client that is silent for this long is taken to be between commands */
#define PAUSE_S     10.0 /* the same over a slow link */
#define GOODBYE_S   (LOOP_DRAIN_S / 2) /* at shutdown, the time that is kept for the last replies */

struct conn_relay {
	struct pass_conn *call; /* NULL: `holder` leads to an old server */
	struct stream holder;
	ev_timer parting;
	struct worker_user *arriving; /* the account that this laptop is fetching; or NULL */
	ev_timer arrival;
	bool is_shut; /* nothing more goes to the holder */
};

/* False: call again when the socket is writable. */
static bool end_output(struct conn_relay *r)
{
	if (r->call)
		return pass_end_output(r->call);
	(void)shutdown(r->holder.fd, SHUT_WR);
	return true;
}

/* Returns the event to wait for, or 0. */
static int send_to_holder(struct conn *c)
{
	struct conn_relay *r = c->relay;
	struct failure why;
	enum stream_result result;

	if (r->is_shut)
		return 0;
	result = stream_write(&r->holder, &c->in, &why);
	if (result == STREAM_WAITS)
		return r->holder.to_write;
	if (result == STREAM_MOVED && c->has_input_ended && !end_output(r))
		return EV_WRITE;
	if (result != STREAM_MOVED || c->has_input_ended) {
		c->has_input_ended = r->is_shut = true;
		buf_clear(&c->in);
	}
	return 0;
}

static enum stream_result read_from_holder(struct conn *c)
{
	enum stream_result result = STREAM_MOVED;
	struct failure why;

	while (result == STREAM_MOVED && c->out.len + TLS_RECORD_MAX <= OUT_MAX)
		result = stream_read(&c->relay->holder, &c->out, TLS_RECORD_MAX, &why);
	return result;
}

static enum session_want step(struct conn *c)
{
	struct stream *holder = &c->relay->holder;
	const int to_send = send_to_holder(c);
	const size_t before = c->out.len;
	const enum stream_result result = read_from_holder(c);

	if (result == STREAM_CLOSED || result == STREAM_BROKEN) {
		stream_watch(holder, 0);
		return SESSION_CLOSE;
	}
	if (c->out.len > before)
		c->heard = ev_now(c->worker->loop);
	stream_watch(holder, to_send | (result == STREAM_WAITS ? holder->to_read : 0));
	return result == STREAM_WAITS ? SESSION_READ : SESSION_WRITE;
}

static void on_holder(struct ev_loop *loop, ev_io *io, int revents)
{
	struct conn *c = io->data;

	(void)loop;
	(void)revents;
	stream_watch(&c->relay->holder, 0);
	conn_news(c);
}

static bool wants_news(const struct conn *c)
{
	(void)c;
	return true;
}

static size_t room(const struct conn *c)
{
	return c->has_input_ended ? 0 : TLS_RECORD_MAX;
}

/* Ending. ---------------------------------------------------------------------------------------------------------- */

static uint32_t patience_ms(const struct conn *c)
{
	(void)c;
	return PATIENCE_MS;
}

static void expire(struct conn *c)
{
	if (c->relay->call)
		pass_cut(c->relay->call);
}

/* A POP3 client may have marked messages, so it has as long as possible to send QUIT. */
static void on_parting(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct conn *c = t->data;
	const bool is_pop = c->kind == LISTEN_POP3 || c->kind == LISTEN_POP3S;

	(void)revents;
	if ((is_pop || ev_now(loop) - c->heard < QUIET_S) && ev_now(loop) < c->worker->drain_end - GOODBYE_S)
		return;
	ev_timer_stop(loop, t);
	c->has_input_ended = true;
	conn_news(c);
}

static void check_arrival(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct conn *c = t->data;

	(void)revents;
	if (keeper_is_arriving(worker_user_keeper(c->relay->arriving)) || ev_now(loop) - c->heard < PAUSE_S)
		return;
	ev_timer_stop(loop, t);
	c->has_input_ended = true;
	conn_news(c);
}

void conn_relay_end_on_arrival(struct conn *c, struct view user)
{
	struct conn_relay *r = c->relay;

	r->arriving = worker_use(c->worker, user);
	ev_timer_init(&r->arrival, check_arrival, PAUSE_S, QUIET_S);
	r->arrival.data = c;
	ev_timer_start(c->worker->loop, &r->arrival);
}

/* Other than at shutdown, the login is no longer valid. */
static void drain(struct conn *c)
{
	if (c->worker->draining)
		ev_timer_start(c->worker->loop, &c->relay->parting);
	else
		c->has_input_ended = true;
}

static void destroy(struct conn *c)
{
	ev_timer_stop(c->worker->loop, &c->relay->parting);
	if (c->relay->arriving) {
		ev_timer_stop(c->worker->loop, &c->relay->arrival);
		worker_release(c->worker, &c->relay->arriving);
	}
	if (c->relay->call)
		pass_close_stream(&c->relay->call, &c->relay->holder);
	else
		stream_close(&c->relay->holder);
	mem_free(c->relay);
	c->relay = NULL;
}

static const struct session_type session_relay = {
	.destroy = destroy,
	.step = step,
	.room = room,
	.patience_ms = patience_ms,
	.expire = expire,
	.drain = drain,
	.wants_news = wants_news,
};

static void replace_session(struct conn *c, struct conn_relay *r)
{
	stream_enter(&r->holder, c->worker->loop);
	ev_timer_init(&r->parting, on_parting, 0, QUIET_S / 4);
	r->holder.readable.data = r->holder.writable.data = r->parting.data = c;
	c->type->destroy(c);
	c->type = &session_relay;
	c->relay = r;
}

void conn_relay_begin(struct conn *c, struct pass_conn *call)
{
	struct conn_relay *r = mem_zalloc(sizeof(*r));

	r->call = call;
	pass_open_stream(call, &r->holder, on_holder, on_holder);
	replace_session(c, r);
}

void conn_relay_begin_old_server(struct conn *c, struct old_login *login)
{
	struct conn_relay *r = mem_zalloc(sizeof(*r));
	const int on = 1;

	old_login_take_stream(login, on_holder, &r->holder, &c->out);
	(void)setsockopt(r->holder.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	replace_session(c, r);
}
