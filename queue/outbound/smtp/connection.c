#include "queue/outbound/smtp/connection.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/fiber.h"
#include "lib/base/limits.h"
#include "lib/base/mem.h"
#include "lib/net/dial.h"
#include "queue/answer.h"

#include "lib/base/banned.h"

#define IN_MAX        4096u       /* bytes per read */
#define UNSENT_MAX    (128 << 10) /* bytes that the kernel buffers beyond the server's window */
#define BURST_MAX     16u         /* reads and writes in a row, before other fibers get a turn */
#define ENDING_WORDS  "this node was shut down during the attempt"
#define ENDING_DOT_MS 10000 /* how long a stopping node still waits for the reply to a final dot; ours */

struct call {
	const struct connection_env *env;   /* of the current message */
	const struct connection_plan *plan; /* of the current message */
	struct arena arena;                 /* for what `settings` borrows */
	struct smtp_client_settings settings;
	struct smtp_client *client;
	struct tls *tls;
	int fd;
	struct peer_socket *peer; /* owns `fd`; NULL: this node has connected */
	struct buf in, out;
	size_t sent; /* bytes of `out`, without TLS */
	uint64_t progress;
	int64_t since_ms; /* of that progress */
	int64_t last_ms;  /* the deadline while the node stops; else 0 */
	unsigned burst;   /* reads and writes since the last wait */
	bool is_dot_out;
	bool told_tls;
	bool is_used; /* by an earlier message */
	bool is_idle; /* ready for another message */
};

/* The result of a read or write. */
enum moved { MOVED, NEEDS_READ, NEEDS_WRITE, GONE };

static enum moved of_tls(enum tls_result r)
{
	return r == TLS_MOVED ? MOVED : r == TLS_WANT_READ ? NEEDS_READ : r == TLS_WANT_WRITE ? NEEDS_WRITE : GONE;
}

static enum moved of_errno(struct failure *why)
{
	if (errno == EAGAIN || errno == EWOULDBLOCK)
		return NEEDS_READ;
	(void)fail_errno(why, errno, "connection lost");
	return GONE;
}

static enum moved push(struct call *c, struct failure *why)
{
	if (c->tls)
		return c->out.len ? of_tls(tls_write(c->tls, &c->out, why)) : MOVED;
	while (c->sent < c->out.len) {
		ssize_t n = send(c->fd, c->out.at + c->sent, c->out.len - c->sent, MSG_NOSIGNAL);

		if (n < 0 && errno != EINTR)
			return of_errno(why) == GONE ? GONE : NEEDS_WRITE;
		c->sent += n > 0 ? (size_t)n : 0;
	}
	c->sent = 0;
	buf_clear(&c->out);
	return MOVED;
}

static enum moved pull(struct call *c, struct failure *why)
{
	size_t room = c->in.max - c->in.len;
	uint8_t *to;
	ssize_t n;

	if (c->tls)
		return of_tls(tls_read(c->tls, &c->in, room, why));
	to = buf_reserve(&c->in, room);
	do
		n = recv(c->fd, to, room, 0);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return of_errno(why);
	if (n == 0)
		(void)fail_with(why, FAIL_LATER, "the server closed the connection");
	c->in.len += (size_t)n;
	return n > 0 ? MOVED : GONE;
}

/* Waits until the socket is ready.  Returns false on timeout or shutdown; `why` says which.  During shutdown, the reply
 * to a final dot is still awaited for a while, because otherwise the message would be sent again. */
static bool wait_for(struct call *c, short events, int64_t end_ms, struct failure *why)
{
	struct clock *clock = c->env->clock;
	const int64_t left_ms = (c->last_ms ? c->last_ms : end_ms) - clock->steady_ms(clock);
	const int error = left_ms > 0
				  ? dial_await(c->fd, events, c->last_ms ? -1 : c->env->dial.cancel_fd, (int)left_ms)
				  : ETIMEDOUT;

	c->burst = 0;
	if (error == ECANCELED && c->is_dot_out) {
		c->last_ms = clock->steady_ms(clock) + ENDING_DOT_MS;
		return true;
	}
	if (error != ECANCELED && error != ETIMEDOUT)
		return true;
	(void)fail_with(why, FAIL_LATER, "%s",
			error == ECANCELED || c->last_ms ? ENDING_WORDS : "the server did not answer in time");
	return false;
}

/* Returns the deadline of the current phase. */
static int64_t patience_end(struct call *c)
{
	uint64_t progress = smtp_client_progress(c->client);
	int64_t end_ms;

	if (c->since_ms == 0 || progress != c->progress) {
		c->progress = progress;
		c->since_ms = c->env->clock->steady_ms(c->env->clock);
	}
	end_ms = c->since_ms + smtp_client_timeout_ms(c->client);
	return c->env->deadline_ms > 0 && c->env->deadline_ms < end_ms ? c->env->deadline_ms : end_ms;
}

/* Keeps a fast server from monopolizing the loop.  Returns false as wait_for does. */
static bool take_turns(struct call *c, struct failure *why)
{
	return wait_for(c, POLLIN | POLLOUT, patience_end(c), why);
}

/* Writes and reads what the socket allows, or else waits.  Returns false if the connection is lost. */
static bool move(struct call *c, bool reads, struct failure *why)
{
	const enum moved out = push(c, why);
	/* A write that needs input is in the TLS handshake.  If a read finished that, the write would stall. */
	const enum moved in = out == GONE || out == NEEDS_READ || !reads ? NEEDS_READ : pull(c, why);
	short events = 0;

	if (out == GONE || in == GONE)
		return false;
	if (in == MOVED || (!reads && out == MOVED))
		return ++c->burst < BURST_MAX || take_turns(c, why);
	if (reads)
		events |= in == NEEDS_READ ? POLLIN : POLLOUT;
	if (out != MOVED)
		events |= out == NEEDS_READ ? POLLIN : POLLOUT;
	return wait_for(c, events, patience_end(c), why);
}

/* Sends all buffered output. */
static bool flush(struct call *c, struct failure *why)
{
	while (c->out.len)
		if (!move(c, false, why))
			return false;
	return true;
}

/* TLS. ------------------------------------------------------------------------------------------------------------- */

static void secure(struct call *c)
{
	struct tls_demand any = c->plan->tls;

	if (!c->plan->needs_tls && any.trust != TLS_AUDIT)
		any.trust = TLS_ANY;
	c->tls = tls_dial(c->env->tls, c->fd, &any);
	if (!c->plan->needs_tls)
		tls_allow_weak(c->tls);
}

/* Traces how the server was authenticated, once the handshake is done. */
static void tell_tls(struct call *c)
{
	static const char *const proofs[] = {
		[TLS_ANY] = "certificate not verified: the recipient's domain publishes no DANE or MTA-STS policy",
		[TLS_NAMED] = "certificate valid for the host name",
		[TLS_DANE] = "certificate matches the TLSA record (DANE)",
	};
	struct view how = c->tls ? tls_describe(c->tls) : VIEW_NONE;

	if (c->told_tls || how.len == 0)
		return;
	c->told_tls = true;
	trace_printf(c->env->stories, c->env->id, "encrypted, %.*s; %s", VIEW_FMT(how),
		     proofs[c->plan->needs_tls ? c->plan->tls.trust : TLS_ANY]);
}

static struct view source_of(int fd, struct sockaddr_storage *room)
{
	socklen_t len = sizeof(*room);

	if (getsockname(fd, (struct sockaddr *)room, &len) != 0)
		return VIEW_NONE;
	if (room->ss_family == AF_INET)
		return view_of(&((struct sockaddr_in *)room)->sin_addr, sizeof(struct in_addr));
	return view_of(&((struct sockaddr_in6 *)room)->sin6_addr, sizeof(struct in6_addr));
}

static bool is_call_broken(const struct call *c)
{
	return c->peer && atomic_load(&c->peer->is_broken);
}

/* Tells of the negotiation, after the first message. */
static void tell_negotiation(struct call *c)
{
	const struct smtp_client_trouble *trouble = smtp_client_trouble(c->client);
	const bool has_failed = trouble && trouble->stage == CLIENT_TLS;
	struct connection_tls result = { .is_offered = c->tls != NULL,
					 .is_established = c->tls && !has_failed,
					 .error = "" };
	struct sockaddr_storage source = { 0 };

	if (!c->env->negotiated || c->plan->in_the_clear || (trouble && trouble->stage < CLIENT_TLS))
		return;
	if (has_failed && answer_awaits_server(view_str(trouble->reply))) /* no fault of the server */
		return;
	if (c->tls)
		result.fault = tls_dial_fault(c->tls, &result.error);
	if (c->tls && has_failed)
		result.error = trouble->reply;
	result.source = c->peer ? view_of(c->peer->source.at, c->peer->source.len) : source_of(c->fd, &source);
	c->env->negotiated(c->env->negotiated_ctx, &result);
}

/* The SMTP session. ------------------------------------------------------------------------------------------------ */

static bool ask_for_dot(struct call *c)
{
	if (!c->tls)
		trace_printf(c->env->stories, c->env->id, "not encrypted: %s",
			     c->plan->in_the_clear ? "the TLS handshake failed" : "the server offers no TLS");
	return c->env->may_end(c->env->ctx);
}

/* Returns false if nothing is left to do, or the connection is lost. */
static bool step(struct call *c, struct failure *why)
{
	switch (smtp_client_step(c->client, &c->in, &c->out)) {
	case CLIENT_READ:
		return move(c, true, why);
	case CLIENT_WRITE:
		return flush(c, why);
	case CLIENT_STARTTLS:
		if (!flush(c, why))
			return false;
		secure(c);
		smtp_client_secured(c->client);
		return true;
	case CLIENT_ASKS:
		if (!flush(c, why))
			return false;
		buf_finish(&c->out); /* the reply may take minutes */
		c->is_dot_out = ask_for_dot(c);
		if (is_call_broken(
			    c)) { /* recording the dot waits for a link that has ended; now nothing is in doubt */
			c->is_dot_out = false;
			return false;
		}
		if (c->is_dot_out)
			smtp_client_dot(c->client);
		else
			smtp_client_cancel(c->client);
		return true;
	case CLIENT_IDLE:
		c->is_idle = true;
		break;
	case CLIENT_CLOSE:
		break;
	}
	return false;
}

static bool is_over(struct call *c)
{
	return smtp_client_step(c->client, &c->in, &c->out) == CLIENT_CLOSE;
}

/* Runs the session until the server is ready for another message, or the connection is lost. */
static void converse(struct call *c)
{
	struct failure why = { .text = "the server closed the connection" };

	c->is_idle = c->is_dot_out = false;
	c->since_ms = c->last_ms = 0;
	while (step(c, &why))
		tell_tls(c);
	if (c->is_idle || is_over(c))
		return;
	if (is_call_broken(c) && c->is_dot_out)
		(void)fail_with(&why, FAIL_LATER, "the connection to %s was lost", c->plan->through->name);
	else if (is_call_broken(c))
		(void)fail_with(&why, FAIL_LATER, ANSWER_AWAITS_SERVER "%s: the connection to it was lost",
				c->plan->through->name);
	smtp_client_lost(c->client, why.text);
	(void)is_over(c);
}

static bool connect_directly(struct call *c, struct failure *why)
{
	const int yes = 1, unsent_max = UNSENT_MAX;

	trace_printf(c->env->stories, c->env->id, "connecting to %s", c->plan->to.text);
	if (dial_by_policy(&c->env->dial, &c->plan->to, &c->fd, why) != FAIL_NONE)
		return false;
	/* Otherwise the dot waits 40 ms for the server's delayed ACK of the message. */
	(void)setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
	(void)setsockopt(c->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof(unsent_max));
	return true;
}

static bool connect_through_peer(struct call *c, struct failure *why)
{
	const struct connection_plan *plan = c->plan;

	trace_printf(c->env->stories, c->env->id, "connecting to %s through %s", plan->to.text, plan->through->name);
	c->peer = through_peer_connect(c->env->through_peer, plan->through, &plan->to, why);
	c->fd = c->peer ? c->peer->fd : -1;
	return c->peer != NULL;
}

struct call *connection_open(const struct connection_env *w, const struct connection_plan *plan, struct failure *why)
{
	struct call *c = mem_zalloc(sizeof(*c));

	c->env = w;
	c->plan = plan;
	if (!(plan->through ? connect_through_peer(c, why) : connect_directly(c, why))) {
		mem_free(c);
		return NULL;
	}
	arena_init(&c->arena);
	c->settings = (struct smtp_client_settings){
		.hostname = c->peer ? c->peer->name : w->hostname,
		.starttls = plan->needs_tls      ? CLIENT_TLS_MUST
			    : plan->in_the_clear ? CLIENT_TLS_NEVER
						 : CLIENT_TLS_MAY,
		.secure = plan->tls_at_once,
		.user = arena_copy(&c->arena, plan->user),
		.password = arena_copy(&c->arena, plan->password),
		.loopback = plan->is_here,
	};
	buf_init(&c->in, IN_MAX);
	buf_init(&c->out, SMTP_CLIENT_OUT_MAX);
	if (plan->tls_at_once)
		secure(c);
	c->client = smtp_client_create(&c->settings);
	return c;
}

bool connection_send(struct call *c, const struct connection_env *w, const struct connection_plan *plan,
		     struct smtp_client_mail *mail)
{
	c->env = w;
	c->plan = plan;
	if (c->peer && w->peer_source)
		*w->peer_source = c->peer->source;
	smtp_client_send(c->client, mail);
	converse(c);
	if (!c->is_used)
		tell_negotiation(c);
	c->is_used = true;
	return c->is_idle;
}

void connection_close(struct call **at)
{
	struct call *c = *at;

	*at = NULL;
	if (c->is_idle) {
		smtp_client_quit(c->client);
		(void)is_over(c);
	}
	(void)push(c, NULL); /* QUIT, if the socket accepts it now */
	smtp_client_destroy(&c->client);
	tls_destroy(&c->tls);
	if (c->peer)
		peer_socket_close(&c->peer);
	else
		(void)close(c->fd);
	buf_finish(&c->in);
	buf_finish(&c->out);
	arena_finish(&c->arena);
	mem_free(c);
}

enum fail connection_test(const struct connection_env *w, const struct connection_plan *plan,
			  enum smtp_client_stage *stage, struct failure *why)
{
	const struct smtp_client_trouble *trouble;
	struct call *c = connection_open(w, plan, why);
	enum fail f = FAIL_NONE;

	*stage = CLIENT_GREETING;
	if (!c)
		return why->class;
	converse(c);
	trouble = smtp_client_trouble(c->client);
	if (trouble) {
		*stage = trouble->stage;
		f = fail_with(why, FAIL_LATER, "%s", trouble->reply);
	}
	connection_close(&c);
	return f;
}
