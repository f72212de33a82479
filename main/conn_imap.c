/* main/conn_imap.c - what an IMAP session needs of its node: logins (conn_login.h), the user's state (conn_user.h), ops. */
#include "lib/base/log.h"
#include "mime/isolation.h"
#include "mime/outline.h"
#include "main/conn_login.h"
#include "main/conn_state.h"
#include "main/conn_take_over.h"
#include "main/conn_user.h"
#include "main/conn_shared.h"
#include "node/jobs/indexing.h"
#include "node/jobs/thread_settling.h"
#include "node/urlauth.h"
#include "node/delivery/rspamd_train.h"
#include "replicate/cluster/links.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

static struct conn *conn_of(struct imap_host *h)
{
	if (h->own) /* for another user's mail */
		h = h->own;
	return (struct conn *)((uint8_t *)h - offsetof(struct conn, imap_host));
}

/* Logging in. --------------------------------------------------------------------------------------------------------- */

static void login_end(struct conn *c, enum fail result)
{
	if (result == FAIL_NONE && c->guest.name.at) {
		if (conn_login_shares(c, keeper_home(worker_user_keeper(c->user)))) {
			c->imap_host.guest = &c->guest;
			c->imap_host.visit = NULL;
		} else {
			conn_user_leave(c);
			result = FAIL_REFUSED;
		}
	}
	if (c->passed) {
		conn_take_over_settled(c, result);
		return;
	}
	imap_session_authenticated(c->imap, result, &c->imap_host, conn_login_user(c));
	conn_login_end(c);
	conn_answered(c);
}

static void accept_login(struct conn *c)
{
	imap_session_authenticated(c->imap, FAIL_NONE, &c->imap_host, conn_login_user(c));
}

/* After it. ----------------------------------------------------------------------------------------------------------- */

static struct view owner_of(struct imap_host *h)
{
	return h->owner.len > 0 ? h->owner : keeper_user(worker_user_keeper(conn_of(h)->user));
}

static struct home *host_home(struct imap_host *h)
{
	return keeper_shown(worker_user_keeper(conn_of(h)->user));
}

static struct source *host_source(struct imap_host *h)
{
	return &conn_of(h)->worker->source;
}

static void warmed(struct conn *c)
{
	imap_session_resume(c->imap);
}

static void host_warm(struct imap_host *h, struct imap_session *s)
{
	(void)s;
	conn_user_warm(conn_of(h));
}

/* One of the session's ops, until it is answered. */
struct op_wait {
	struct keeper_wait wait;
	struct conn *conn;
	unsigned number;
	struct lesson *lesson;
};

static void op_done(struct keeper_wait *w, enum fail class, const struct op_result *result, const struct failure *why)
{
	struct op_wait *o = (struct op_wait *)((uint8_t *)w - offsetof(struct op_wait, wait));
	struct conn *c = o->conn;
	bool all = imap_session_op_done(c->imap, o->number, class, result, why);

	lesson_end(c->worker->node->lessons, o->lesson, class == FAIL_NONE ? result : NULL);
	mem_free(o);
	if (all)
		conn_answered(c);
}

static void host_submit(struct imap_host *h, struct imap_session *s, struct op *op, unsigned number)
{
	struct conn *c = conn_of(h);
	struct op_wait *o = mem_alloc(sizeof(*o));

	(void)s;
	*o = (struct op_wait){ { op_done }, c, number, lesson_begin(c->worker->node->lessons, owner_of(h), host_home(h), op) };
	keeper_submit(worker_user_keeper(c->user), op, &o->wait);
}

static bool host_catch_up(struct imap_host *h)
{
	struct op_wait *o = mem_alloc(sizeof(*o));

	*o = (struct op_wait){ { op_done }, conn_of(h) };
	if (keeper_catch_up(worker_user_keeper(o->conn->user), true, &o->wait))
		return true;
	mem_free(o);
	return false;
}

static uint32_t host_claim_recent(struct imap_host *h, const struct guid *mailbox, uint32_t uidnext, bool take)
{
	return claims_look(worker_user_claims(conn_of(h)->worker, conn_of(h)->user), mailbox, uidnext, take);
}

static struct orders *host_orders(struct imap_host *h)
{
	return conn_of(h)->worker->orders;
}

static void host_keep_summary(struct imap_host *h, const struct summary_entry *e)
{
	summarizer_keep(conn_of(h)->worker->node->summarizer, e);
}

static bool host_room(struct imap_host *h, int64_t octets)
{
	return conn_memory_reserve(conn_of(h), octets);
}

static bool host_person(struct imap_host *h, struct view text, struct buf *name, int64_t *created)
{
	struct directory *dir = node_directory(conn_of(h)->worker->node);
	struct directory_user known;
	bool found = directory_user_by_address(dir, text, &known);

	if (found) {
		buf_put(name, known.name);
		*created = known.created;
	}
	directory_unref(&dir);
	return found;
}

static void host_put_address(struct imap_host *h, struct view name, struct buf *address)
{
	buf_puts(address, user_address(conn_of(h)->worker->node->host, name).s);
}

static void host_quota(struct imap_host *h, struct quota *limit)
{
	struct directory *dir = node_directory(conn_of(h)->worker->node);

	*limit = directory_quota(dir, h->own ? h->owner : keeper_user(worker_user_keeper(conn_of(h)->user)));
	directory_unref(&dir);
}

/* A job after which the session goes on. */
struct session_job {
	struct job job;
	struct conn *conn;
	struct search_question *question;
	struct parse_batch *batch;
	struct view owner;
};

static void ask_index(struct job *j)
{
	struct session_job *a = (struct session_job *)j;

	indexing_ask(a->conn->worker->node->indexing, a->question);
}

static void session_job_done(struct job *j)
{
	struct session_job *a = (struct session_job *)j;
	struct conn *c = a->conn;

	mem_free(a);
	imap_session_resume(c->imap);
	conn_answered(c);
}

static void host_ask_index(struct imap_host *h, struct imap_session *s, struct search_question *q)
{
	struct conn *c = conn_of(h);
	struct session_job *a = mem_alloc(sizeof(*a));

	(void)s;
	q->user = owner_of(h);
	*a = (struct session_job){ { .work = ask_index, .done = session_job_done, .home = &c->worker->q }, c, q };
	jobs_submit(c->worker->node->jobs, &a->job);
}

static void run_parse_batch(struct job *j)
{
	struct session_job *a = (struct session_job *)j;

	parse_batch_run(a->batch, a->owner);
}

static void host_parse(struct imap_host *h, struct parse_batch *batch)
{
	struct conn *c = conn_of(h);
	struct session_job *a = mem_alloc(sizeof(*a));

	*a = (struct session_job){ .job = { .work = run_parse_batch, .done = session_job_done, .home = &c->worker->q },
				   .conn = c,
				   .batch = batch,
				   .owner = owner_of(h) };
	jobs_submit(c->worker->node->jobs, &a->job);
}

static void url_answered(void *ctx)
{
	struct conn *c = ctx;

	imap_session_resume(c->imap);
	conn_answered(c);
}

static void host_run_url(struct imap_host *h, struct imap_session *s, struct url_request *r)
{
	struct conn *c = conn_of(h);

	(void)s;
	urlauth_submit(&(struct url_caller){ c->worker, c->id, c->unlocked.keys, c->memory.reserved, url_answered, c }, r);
}

struct fetching_outlines {
	struct need need; /* first: it is cast back */
	struct task task;
	struct conn *conn;
	struct outline_request request;
	bool came[OUTLINE_REQUEST_MAX];
};

static void outlines_came(struct task *t)
{
	struct fetching_outlines *f = (struct fetching_outlines *)((uint8_t *)t - offsetof(struct fetching_outlines, task));
	struct conn *c = f->conn;

	mem_free(f);
	imap_session_resume(c->imap);
	conn_answered(c);
}

/* On the links' loop. */
static void outlines_answered(struct need *n)
{
	struct fetching_outlines *f = (struct fetching_outlines *)n;

	runq_post(&f->conn->worker->q, &f->task);
}

static void host_fetch_outlines(struct imap_host *h, struct imap_session *s, const struct outline_request *r)
{
	struct fetching_outlines *f = mem_alloc(sizeof(*f));

	(void)s;
	*f = (struct fetching_outlines){ .task.run = outlines_came, .conn = conn_of(h), .request = *r };
	f->need = (struct need){
		.ids = f->request.stored, .came = f->came, .n = r->n, .outlines = f->request.ids,
		.user = owner_of(h), .done = outlines_answered
	};
	links_need(f->conn->worker->node->links, &f->need);
}

struct settling_threads {
	struct job job; /* first: it is cast back */
	struct conn *conn;
	struct view user;
	struct thread_edits edits;
	unsigned outstanding;
};

struct settling_op {
	struct keeper_wait wait; /* first: it is cast back */
	struct settling_threads *all;
};

static void plan_threads(struct job *j)
{
	struct settling_threads *t = (struct settling_threads *)j;

	thread_settling_plan(indexing_threads(t->conn->worker->node->indexing), t->user, &t->edits);
}

static void count_settled(struct settling_threads *t)
{
	struct conn *c = t->conn;

	if (--t->outstanding > 0)
		return;
	thread_edits_finish(&t->edits);
	mem_free(t);
	imap_session_resume(c->imap);
	conn_answered(c);
}

/* After a failure the replies keep their computed ids, until the indexer tries again and logs it. */
static void settling_op_done(struct keeper_wait *w, enum fail class, const struct op_result *result,
			     const struct failure *why)
{
	struct settling_threads *all = ((struct settling_op *)w)->all;

	(void)class;
	(void)result;
	(void)why;
	mem_free(w);
	count_settled(all);
}

static void store_threads(struct job *j)
{
	struct settling_threads *t = (struct settling_threads *)j;
	struct op *op;

	while ((op = thread_edits_take_op(&t->edits))) {
		struct settling_op *o = mem_alloc(sizeof(*o));

		*o = (struct settling_op){ { settling_op_done }, t };
		t->outstanding++;
		keeper_submit(worker_user_keeper(t->conn->user), op, &o->wait);
	}
	count_settled(t);
}

static void host_settle_threads(struct imap_host *h, struct imap_session *s)
{
	struct conn *c = conn_of(h);
	struct settling_threads *t = mem_alloc(sizeof(*t));

	(void)s;
	*t = (struct settling_threads){ .job = { .work = plan_threads, .done = store_threads, .home = &c->worker->q },
					.conn = c,
					.user = keeper_user(worker_user_keeper(c->user)),
					.outstanding = 1 };
	thread_edits_init(&t->edits);
	jobs_submit(c->worker->node->jobs, &t->job);
}

/* As a connection drives it. ------------------------------------------------------------------------------------------ */

static void create(struct conn *c)
{
	struct node *n = c->worker->node;
	struct imap_peer peer = { c->kind == LISTEN_IMAPS, c->loopback, view_str(c->address), view_str(c->id) };

	c->imap_host = (struct imap_host){
		.auth = conn_login_backend(c),
		.home = host_home,
		.source = host_source,
		.warm = host_warm,
		.parse = host_parse,
		.submit = host_submit,
		.catch_up = host_catch_up,
		.claim_recent = host_claim_recent,
		.cache = n->cache,
		.orders = host_orders,
		.keep_summary = host_keep_summary,
		.room = host_room,
		.ask_index = host_ask_index,
		.run_url = host_run_url,
		.fetch_outlines = host_fetch_outlines,
		.settle_threads = host_settle_threads,
		.person = host_person,
		.put_address = host_put_address,
		.sharers = visit_each_sharer,
		.visit = visit_begin,
		.quota = host_quota,
	};
	c->imap = imap_session_create(&c->settings->imap, &c->imap_host, &peer, n->clock, n->rng);
	imap_session_greet(c->imap, &c->out);
}

static void destroy(struct conn *c)
{
	imap_session_destroy(&c->imap);
	visits_end(c);
	conn_user_leave(c);
}

static enum session_want step(struct conn *c)
{
	return imap_session_step(c->imap, &c->in, &c->out);
}

static size_t room(const struct conn *c)
{
	return imap_session_room(c->imap);
}

static size_t memory(const struct conn *c)
{
	return imap_session_memory(c->imap);
}

static uint32_t patience_ms(const struct conn *c)
{
	return imap_session_patience_ms(c->imap);
}

static void expire(struct conn *c)
{
	imap_session_expire(c->imap, &c->out);
}

static void secured(struct conn *c)
{
	imap_session_secured(c->imap);
}

static void deflated(struct conn *c)
{
	imap_session_deflated(c->imap);
}

static void drain(struct conn *c)
{
	imap_session_drain(c->imap);
}

static bool wants_news(const struct conn *c)
{
	return imap_session_wants_news(c->imap);
}

const struct session_type session_imap = {
	.create = create,
	.destroy = destroy,
	.step = step,
	.room = room,
	.memory = memory,
	.patience_ms = patience_ms,
	.expire = expire,
	.secured = secured,
	.deflated = deflated,
	.drain = drain,
	.logged_in = conn_user_logged_in,
	.settled = login_end,
	.accept_login = accept_login,
	.take_over = accept_login,
	.warmed = warmed,
	.hurry = conn_login_hurry,
	.wants_news = wants_news,
	.crowded = "* BYE [UNAVAILABLE] too many connections\r\n",
	.banned = "* BYE your address is temporarily banned\r\n",
};
