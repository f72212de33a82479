#include "main/conn_take_over.h"

#include "lib/auth/password.h"
#include "lib/base/log.h"
#include "lib/base/resumable.h"
#include "main/conn_limit.h"
#include "main/conn_login.h"
#include "main/conn_pass_wire.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

#define DIRECTORY_LAG_MS  5000 /* how long a new user or password is waited for; ours */
#define DIRECTORY_POLL_MS 50

struct arriving {
	struct task task; /* first: it is cast back */
	struct worker *worker;
	struct pass_conn *call;
	const struct pass_request *request;
	struct passed_session session;
};

static bool is_from_laptop(const struct arriving *a)
{
	return strcmp(a->request->service, LAPTOP_SERVICE) == 0;
}

static bool is_own_imap_login(const struct passed_session *s)
{
	return (s->kind == LISTEN_IMAP || s->kind == LISTEN_IMAPS) && view_equal(s->login->person, s->login->user);
}

static void log_arrival(const struct arriving *a, const struct conn *c)
{
	struct log_line line;

	log_begin(&line, LOG_INFO, "session-taken-over");
	log_text(&line, "session", c->id);
	log_text(&line, "address", c->address);
	log_view(&line, "user", a->request->user);
	log_text(&line, "protocol", listener_kind_name(c->kind));
	log_text(&line, "node", node_hex(pass_peer(a->call)).s);
	log_text(&line, "node-session", a->session.id);
	log_end(&line);
}

void conn_take_over_settled(struct conn *c, enum fail result)
{
	passed_result_put(&c->out, result);
	if (result == FAIL_NONE && c->login)
		c->type->take_over(c);
	c->closing = result != FAIL_NONE;
	c->is_login_elsewhere = false;
	conn_login_end(c);
	conn_answered(c);
}

/* On the user's worker. */
static void arrive(struct task *t)
{
	struct arriving *a = (struct arriving *)t;
	struct conn *c = conn_accept_passed(a->worker, a->session.kind, a->call, a->request->client);

	atomic_fetch_sub(&a->worker->node->connections[c->kind], 1);
	log_arrival(a, c);
	c->login = a->session.login;
	if (a->worker->draining) {
		conn_take_over_settled(c, FAIL_LATER);
	} else if (is_from_laptop(a)) {
		c->imap_host.visit = NULL; /* the laptop is not to see other users' mail */
		conn_login_verify_passed(c);
	} else if (c->login) {
		conn_login_take_over(c);
	} else {
		smtp_session_take_over(c->smtp, &a->session.smtp);
		c->has_logged_in = a->session.smtp.is_logged_in;
		c->person = a->session.is_own_login ? mem_str(a->session.smtp.user) : NULL;
		conn_take_over_settled(c, FAIL_NONE);
	}
	mem_free(a);
}

static bool is_known(struct node *n, const struct arriving *a)
{
	struct directory *dir = node_directory(n);
	struct directory_user user;
	const bool known = directory_user(dir, a->request->user, &user) &&
			   (!a->session.login || conn_login_agrees(a->session.login, dir));

	directory_unref(&dir);
	return known;
}

/* The other node's directory may be a moment ahead, as after it has replaced an imported password hash. */
static enum fail await_directory(struct node *n, const struct arriving *a, struct failure *why)
{
	for (int waited_ms = 0; !is_known(n, a); waited_ms += DIRECTORY_POLL_MS) {
		if (waited_ms >= DIRECTORY_LAG_MS || atomic_load(&n->draining))
			return fail_with(why, FAIL_LATER, "the two nodes differ about the user or the password");
		resumable_sleep(DIRECTORY_POLL_MS);
	}
	return FAIL_NONE;
}

static enum fail check_room(struct node *n, enum listener_kind kind, struct failure *why)
{
	struct conf *conf = node_conf(n);
	const bool is_full = !conn_limit_admits(n, kind, conf->connections_max);

	conf_unref(&conf);
	return is_full ? fail_with(why, FAIL_LATER, "connections_max") : FAIL_NONE;
}

static enum fail read_session(struct arriving *a, struct failure *why)
{
	struct buf secret;
	enum fail f;

	buf_init(&secret, PASS_HEADER_MAX);
	f = pass_read_frame(a->call, &secret, why);
	if (f == FAIL_NONE && !passed_session_read(a->request, buf_view(&secret), &a->session))
		f = fail_with(why, FAIL_REFUSED, "the description of the session is malformed");
	else if (f == FAIL_NONE && is_from_laptop(a) && !is_own_imap_login(&a->session))
		f = fail_with(why, FAIL_REFUSED, "a laptop passes on only its users' own IMAP sessions");
	password_wipe(&secret);
	buf_finish(&secret);
	return f;
}

static void serve(void *node, struct pass_conn *call, const struct pass_request *r)
{
	struct arriving *a = mem_alloc(sizeof(*a));
	struct node *n = node;
	struct failure why;

	*a = (struct arriving){ .task.run = arrive, .worker = worker_of_user(n, r->user), .call = call, .request = r };
	if (read_session(a, &why) == FAIL_NONE && await_directory(n, a, &why) == FAIL_NONE &&
	    check_room(n, a->session.kind, &why) == FAIL_NONE) {
		atomic_fetch_add(&n->connections[a->session.kind], 1); /* keeps the worker running until `arrive` */
		runq_post(&a->worker->q, &a->task);
		return;
	}
	log_say(LOG_WARN, "connection-refused", "address", r->client ? r->client : "", "reason", why.text, NULL);
	login_destroy(&a->session.login);
	pass_close(&call);
	mem_free(a);
}

void conn_take_over_start(struct node *n)
{
	pass_serve(n->host->pass, SESSION_SERVICE, serve, n);
	pass_serve_limited(n->host->pass, LAPTOP_SERVICE, serve, n);
}
