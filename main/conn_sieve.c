/* main/conn_sieve.c - connects a ManageSieve session to its node: logins (conn_login.h), the account (conn_user.h) and
 * ops. */
#include "main/conn_login.h"
#include "main/conn_state.h"
#include "main/conn_take_over.h"
#include "main/conn_user.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

static struct conn *conn_of(struct sieved_host *h)
{
	return (struct conn *)((uint8_t *)h - offsetof(struct conn, sieved_host));
}

/* Logging in. ------------------------------------------------------------------------------------------------------ */

static void settled(struct conn *c, enum fail result)
{
	if (c->passed) {
		conn_take_over_settled(c, result);
		return;
	}
	sieved_session_authenticated(c->sieved, result, conn_login_user(c));
	conn_login_end(c);
	conn_answered(c);
}

static struct user_address owner_of(const struct conn *c)
{
	return user_address(c->worker->node->host, conn_login_user(c));
}

static void accept_login(struct conn *c)
{
	sieved_session_authenticated(c->sieved, FAIL_NONE, view_str(owner_of(c).s));
}

static void take_over(struct conn *c)
{
	sieved_session_take_over(c->sieved, view_str(owner_of(c).s));
}

/* After login. ----------------------------------------------------------------------------------------------------- */

static struct home *host_home(struct sieved_host *h)
{
	return keeper_home(worker_user_keeper(conn_of(h)->user));
}

static struct source *host_source(struct sieved_host *h)
{
	return &conn_of(h)->worker->source;
}

static void warmed(struct conn *c)
{
	sieved_session_resume(c->sieved);
}

static void host_warm(struct sieved_host *h)
{
	conn_user_warm(conn_of(h));
}

/* The session has at most one pending op. */
static bool op_done(struct conn *c, enum fail class, const struct failure *why)
{
	sieved_session_op_done(c->sieved, class, why);
	return true;
}

static void host_submit(struct sieved_host *h, struct op *op)
{
	conn_user_submit(conn_of(h), op, op_done);
}

/* The session type. ------------------------------------------------------------------------------------------------ */

static void create(struct conn *c)
{
	struct node *n = c->worker->node;
	struct sieved_peer peer = { c->loopback, c->settings->pop.tls_offered, view_str(c->address), view_str(c->id) };

	c->sieved_host = (struct sieved_host){
		.auth = conn_login_backend(c),
		.home = host_home,
		.source = host_source,
		.warm = host_warm,
		.submit = host_submit,
	};
	c->sieved = sieved_session_create(&c->sieved_host, &peer, n->clock, n->rng);
	sieved_session_greet(c->sieved, &c->out);
}

static void destroy(struct conn *c)
{
	sieved_session_destroy(&c->sieved);
	conn_user_leave(c);
}

static enum session_want step(struct conn *c)
{
	return sieved_session_step(c->sieved, &c->in, &c->out);
}

static size_t room(const struct conn *c)
{
	return sieved_session_input_max(c->sieved);
}

static uint32_t patience_ms(const struct conn *c)
{
	return sieved_session_timeout_ms(c->sieved);
}

static void expire(struct conn *c)
{
	sieved_session_expire(c->sieved, &c->out);
}

static void secured(struct conn *c)
{
	sieved_session_secured(c->sieved, &c->out);
}

static void drain(struct conn *c)
{
	sieved_session_drain(c->sieved);
}

const struct session_type session_sieve = {
	.create = create,
	.destroy = destroy,
	.step = step,
	.room = room,
	.patience_ms = patience_ms,
	.expire = expire,
	.secured = secured,
	.drain = drain,
	.logged_in = conn_user_logged_in,
	.settled = settled,
	.accept_login = accept_login,
	.take_over = take_over,
	.warmed = warmed,
	.hurry = conn_login_hurry,
	.crowded = "BYE (TRYLATER) \"too many connections\"\r\n",
	.banned = "BYE \"your address is temporarily banned\"\r\n",
};
