/* main/conn_pass.c - calls a holder in a job, while the session waits (conn_pass.h). */
#include "main/conn_pass.h"

#include "lib/base/log.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/released.h"
#include "main/conn_login.h"
#include "main/conn_pass_wire.h"
#include "main/conn_relay.h"
#include "main/conn_user.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

struct passing {
	struct job job; /* first: it is cast back */
	struct conn *conn;
	struct pass *pass;
	enum pass_reason reason;
	char *user;
	json_t *fields;
	struct view secret;
	struct pass_conn *call;
	enum fail result;
	struct failure why;
};

bool conn_pass_is_needed(struct node *n, struct view user)
{
	struct directory *dir = node_directory(n);
	struct directory_node me;
	const bool is_needed = !account_is_served(n->store, dir, &n->id, user) && directory_node(dir, &n->id, &me) &&
			       !me.left && me.n_grants == 0;

	directory_unref(&dir);
	return is_needed;
}

bool conn_pass_suits_arrival(const struct conn *c)
{
	return c->imap && !c->passed && !c->login->stays && passed_session_secret(c).len > 0;
}

static enum fail offer_session(struct passing *p)
{
	json_t *answer = NULL;
	enum fail f;

	if (pass_write_frame(p->call, p->secret, &p->why) != FAIL_NONE ||
	    pass_read_json(p->call, PASS_HEADER_MAX, &answer, &p->why) != FAIL_NONE)
		return FAIL_LATER;
	f = passed_result_of(answer);
	json_decref(answer);
	return f == FAIL_NONE ? f : fail_with(&p->why, f, "the holder could not open the account (%s)", fail_name(f));
}

/* A holder that fails has seen no command of the client, so the next one can be tried.  A refusal is final. */
static void call_holders(struct job *j)
{
	struct passing *p = (struct passing *)j;
	struct node_id tried[PLACEMENT_HOLDERS_MAX];
	struct pass_request request = { .service = p->reason == PASS_FOR_ARRIVAL ? LAPTOP_SERVICE : SESSION_SERVICE,
					.user = view_str(p->user),
					.client = p->conn->address,
					.fields = p->fields,
					.tried = tried,
					.brings_mail = p->conn->smtp != NULL,
					.is_open_to_limited = p->reason == PASS_FOR_ARRIVAL };

	p->result = FAIL_LATER;
	while (request.n_tried < PLACEMENT_HOLDERS_MAX &&
	       pass_open(p->pass, &request, &p->call, &p->why) == FAIL_NONE) {
		p->result = offer_session(p);
		if (p->result != FAIL_LATER && p->result != FAIL_CORRUPT)
			return;
		log_say(LOG_INFO, "pass-failed", "node", node_hex(pass_peer(p->call)).s, "service", request.service,
			"error", p->why.text, NULL);
		tried[request.n_tried++] = *pass_peer(p->call);
		pass_close(&p->call);
	}
}

static void log_outcome(const struct passing *p)
{
	const bool is_passed = p->result == FAIL_NONE;
	struct log_line line;

	log_begin(&line, is_passed ? LOG_INFO : LOG_WARN, is_passed ? "session-passed" : "session-not-passed");
	log_text(&line, "session", p->conn->id);
	log_text(&line, "address", p->conn->address);
	log_text(&line, "user", p->user);
	if (p->call)
		log_text(&line, "node", node_hex(pass_peer(p->call)).s);
	if (!is_passed)
		log_text(&line, "error", p->why.text);
	log_end(&line);
}

void conn_pass_confirm_login(struct conn *c)
{
	struct buf ahead = c->in, unsent = c->out;

	buf_init(&c->in, SIZE_MAX);
	buf_init(&c->out, SIZE_MAX);
	c->type->accept_login(c);
	while (conn_user_step(c) == SESSION_WRITE)
		continue;
	buf_put(&unsent, buf_view(&c->out));
	buf_finish(&c->in);
	buf_finish(&c->out);
	c->in = ahead;
	c->out = unsent;
}

static void begin_relay(struct conn *c, const struct passing *p)
{
	if (c->pop) /* the holder answers, with the size of the maildrop */
		pop_session_authenticated(c->pop, FAIL_NONE, conn_login_user(c));
	else if (c->login)
		conn_pass_confirm_login(c);
	conn_login_end(c);
	conn_relay_begin(c, p->call);
	if (p->reason == PASS_FOR_ARRIVAL)
		conn_relay_end_on_arrival(c, view_str(p->user));
	conn_answered(c);
}

static void report_failure(struct conn *c, enum fail result)
{
	if (c->smtp) {
		smtp_session_handover_failed(c->smtp, &c->out);
		conn_answered(c);
		return;
	}
	conn_login_forget(c);
	c->has_logged_in = false;
	c->type->logged_in(c, result);
}

static void holder_answered(struct job *j)
{
	struct passing *p = (struct passing *)j;
	struct conn *c = p->conn;

	c->is_login_elsewhere = false;
	if (p->result == FAIL_NONE && c->is_draining)
		p->result = fail_with(&p->why, FAIL_LATER, "the session was ended meanwhile");
	log_outcome(p);
	if (p->result == FAIL_NONE) {
		begin_relay(c, p);
	} else if (p->reason == PASS_FOR_ARRIVAL && c->login && !c->is_draining) {
		pass_close(&p->call);
		c->login->stays = true;
		c->type->logged_in(c, FAIL_NONE);
	} else if (p->reason == PASS_FOR_PLACEMENT && !p->call && c->login && !c->is_draining &&
		   !conn_pass_is_needed(c->worker->node, view_str(p->user))) {
		c->type->logged_in(c, FAIL_NONE); /* the user has moved here meanwhile */
	} else {
		pass_close(&p->call);
		report_failure(c, p->result);
	}
	json_decref(p->fields);
	mem_free(p->user);
	mem_free(p);
}

static void begin(struct conn *c, enum pass_reason reason, struct view user, json_t *fields, struct view secret)
{
	struct passing *p = mem_alloc(sizeof(*p));

	*p = (struct passing){ .job = { .work = call_holders, .done = holder_answered, .home = &c->worker->q },
			       .conn = c,
			       .pass = c->worker->node->host->pass,
			       .reason = reason,
			       .user = mem_str(user),
			       .fields = fields,
			       .secret = secret };
	pass_submit(p->pass, &p->job);
}

void conn_pass_login(struct conn *c, enum pass_reason reason)
{
	c->is_login_elsewhere = true;
	begin(c, reason, conn_login_user(c), passed_session_fields(c, NULL), passed_session_secret(c));
}

void conn_pass_submission(struct conn *c, const struct smtp_handover *state)
{
	begin(c, PASS_FOR_PLACEMENT, state->user, passed_session_fields(c, state), VIEW(""));
}
