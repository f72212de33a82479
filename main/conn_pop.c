/* main/conn_pop.c - connects a POP3 session to its node: logins (conn_login.h), the account (conn_user.h) and ops. */
#include "lib/base/log.h"
#include "mailbox/users/sent_policy.h"
#include "main/conn_login.h"
#include "main/conn_state.h"
#include "main/conn_take_over.h"
#include "main/conn_user.h"
#include "node/node_accounts.h"
#include "popd/handover.h"

#include "lib/base/banned.h"

static struct conn *conn_of(struct pop_host *h)
{
	return (struct conn *)((uint8_t *)h - offsetof(struct conn, pop_host));
}

/* Logging in. ------------------------------------------------------------------------------------------------------ */

static void login_recorded(void *ctx, struct view user, enum fail class, const struct op_result *result,
			   const struct failure *why)
{
	struct log_line line;

	(void)ctx;
	(void)result;
	if (class == FAIL_NONE)
		return;
	log_begin(&line, LOG_WARN, "pop-login-not-recorded");
	log_view(&line, "user", user);
	log_text(&line, "error", why->text);
	log_end(&line);
}

/* The session does not wait for this.  After a failure, the next login tries again. */
static void record_login(struct conn *c)
{
	struct node *n = c->worker->node;
	struct directory *d = node_directory(n);
	struct op *op =
		sent_policy_note_pop3(d, conn_login_user(c), c->pop_host.home(&c->pop_host), clock_unix_s(n->clock));

	directory_unref(&d);
	if (op)
		node_post_op(n, conn_login_user(c), op, login_recorded, NULL);
}

static void settled(struct conn *c, enum fail result)
{
	if (result == FAIL_NONE)
		record_login(c);
	if (c->passed) {
		conn_take_over_settled(c, result);
		return;
	}
	pop_session_authenticated(c->pop, result, conn_login_user(c));
	conn_login_end(c);
	conn_answered(c);
}

static void take_over(struct conn *c)
{
	pop_session_take_over(c->pop, conn_login_user(c));
}

/* After login. ----------------------------------------------------------------------------------------------------- */

static struct home *host_home(struct pop_host *h)
{
	return keeper_shown(worker_user_keeper(conn_of(h)->user));
}

static struct source *host_source(struct pop_host *h)
{
	return &conn_of(h)->worker->source;
}

static void warmed(struct conn *c)
{
	pop_session_resume(c->pop);
}

static void host_warm(struct pop_host *h, struct pop_session *s)
{
	(void)s;
	conn_user_warm(conn_of(h));
}

static bool op_done(struct conn *c, enum fail class, const struct failure *why)
{
	return pop_session_op_done(c->pop, class, why);
}

static void host_submit(struct pop_host *h, struct pop_session *, struct op *op)
{
	conn_user_submit(conn_of(h), op, op_done);
}

static bool host_room(struct pop_host *h, int64_t octets)
{
	return conn_memory_reserve(conn_of(h), octets);
}

/* The session type. ------------------------------------------------------------------------------------------------ */

static void create(struct conn *c)
{
	struct node *n = c->worker->node;
	struct pop_peer peer = { c->kind == LISTEN_POP3S, c->loopback, view_str(c->address), view_str(c->id) };

	c->pop_host = (struct pop_host){
		.auth = conn_login_backend(c),
		.home = host_home,
		.source = host_source,
		.warm = host_warm,
		.submit = host_submit,
		.room = host_room,
	};
	c->pop = pop_session_create(&c->settings->pop, &c->pop_host, &peer, n->clock, n->rng);
	pop_session_greet(c->pop, &c->out);
}

static void destroy(struct conn *c)
{
	pop_session_destroy(&c->pop);
	conn_user_leave(c);
}

static enum session_want step(struct conn *c)
{
	return pop_session_step(c->pop, &c->in, &c->out);
}

static uint32_t patience_ms(const struct conn *c)
{
	return pop_session_timeout_ms(c->pop);
}

static void expire(struct conn *c)
{
	pop_session_expire(c->pop);
}

static void secured(struct conn *c)
{
	pop_session_secured(c->pop);
}

/* A client has usually just downloaded the messages it marked, and some clients would download them again.  So at
 * shutdown a session with marks has until conn_cut to send QUIT. */
static void drain(struct conn *c)
{
	if (!c->worker->draining || !pop_session_has_deletions(c->pop))
		pop_session_drain(c->pop);
}

const struct session_type session_pop = {
	.create = create,
	.destroy = destroy,
	.step = step,
	.patience_ms = patience_ms,
	.expire = expire,
	.secured = secured,
	.drain = drain,
	.logged_in = conn_user_logged_in,
	.settled = settled,
	.take_over = take_over,
	.warmed = warmed,
	.hurry = conn_login_hurry,
	.crowded = "-ERR [SYS/TEMP] too many connections\r\n",
	.banned = "-ERR your address is temporarily banned\r\n",
};
