/* node/delivery/resubmission.c - a resumable job for each resubmission (resubmission.h). */
#include "node/delivery/resubmission.h"

#include "lib/base/user_input.h"
#include "mime/pieces.h"
#include "node/delivery/first_copy.h"
#include "node/node_accounts.h"
#include "node/requests.h"
#include "node/worker_call.h"
#include "queue/outbound/entry_repair.h"
#include "queue/outbound/sent_copy.h"

#include "lib/base/banned.h"

/* For an account that has the message. */
struct copy_wait {
	struct node_change_result change; /* first: its task is cast back */
	struct view user;
	struct worker_call *call;
	struct copy_wait *next;
};

struct securing {
	struct worker *worker;
	struct node *node;
	const struct smtp_delivery *delivery;
	struct blob *retry;  /* as the queue stores it */
	struct parts *parts; /* of `retry`, or NULL */
	struct copy_wait *waits;
	struct arena arena;
};

/* Reading a first copy. -------------------------------------------------------------------------------------------- */

struct copy_call {
	struct first_copy copy; /* first: it is cast back */
	struct worker_call *call;
};

static void copy_checked(struct first_copy *c)
{
	worker_call_done(((struct copy_call *)c)->call);
}

static void begin_copy_check(struct worker *w, void *copy_call, struct worker_call *call)
{
	struct copy_call *c = copy_call;

	c->call = call;
	c->copy.home = &w->q;
	first_copy_check(&c->copy);
}

/* Returns the answer of first_copy_check. */
static struct first_copy check_copy(const struct securing *s, struct view user, struct guid mailbox, struct guid guid)
{
	struct copy_call c = { { s->node, user, mailbox, guid, s->retry, s->parts, .done = copy_checked } };

	worker_call(s->worker, 1, begin_copy_check, &c);
	return c.copy;
}

/* Copies on other nodes. ------------------------------------------------------------------------------------------- */

static void add_wait(struct securing *s, struct view user)
{
	struct copy_wait *wait = arena_alloc(&s->arena, sizeof(*wait));

	*wait = (struct copy_wait){ .user = arena_copy(&s->arena, user), .next = s->waits };
	s->waits = wait;
}

static void end_wait(struct task *t)
{
	worker_call_done(((struct copy_wait *)t)->call);
}

/* Every record has the line `created`, so these ops are always duplicates. */
static void begin_waits(struct worker *w, void *securing, struct worker_call *call)
{
	const struct securing *s = securing;

	for (struct copy_wait *wait = s->waits; wait; wait = wait->next) {
		struct op *op = op_create_record(view_str(queue_table_at(0).s), VIEW("retry"), VIEW("!created\n"));

		op_add_message(op, blob_ref(s->retry), 0, 0, NULL, 0);
		wait->change = (struct node_change_result){ .task.run = end_wait, .home = &w->q };
		wait->call = call;
		worker_call_extend(call);
		node_post_change(s->node, wait->user, op, &wait->change);
	}
	worker_call_done(call);
}

static enum fail await_copies(struct securing *s, struct failure *why)
{
	worker_call(s->worker, 1, begin_waits, s);
	for (const struct copy_wait *wait = s->waits; wait; wait = wait->next)
		if (wait->change.class != FAIL_EXISTS)
			return fail_with(why, FAIL_LATER, "%s", wait->change.why.text);
	return FAIL_NONE;
}

/* The sender's account. -------------------------------------------------------------------------------------------- */

/* A copy that is no longer in Sent was moved or deleted on purpose. */
static enum fail secure_sent_copy(const struct securing *s, const struct queue_entry *e, struct failure *why)
{
	const struct view user = s->delivery->user;
	struct guid mailbox, guid;
	struct first_copy c;
	enum fail f = sent_copy_locate(s->node->host, user, e, &mailbox, &guid, why);

	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	c = check_copy(s, user, mailbox, guid);
	if (c.is_found && !c.is_readable)
		f = sent_copy_refile(s->node->host, user, e, s->retry, c.flags & ~(unsigned)FLAG_DELETED, why);
	if (f == FAIL_NONE && c.lost_uid > 0)
		f = node_expunge(s->node, user, &mailbox, &(struct uid_range){ c.lost_uid, c.lost_uid }, 1, why);
	return f;
}

/* The retry has not passed the content filters, so it goes into no entry that may still be sent.  The open recipients
 * of an unreadable entry get a new one. */
static enum fail secure_entry(const struct securing *s, const struct queue_entry *e, struct failure *why)
{
	const struct entry_retry retry = { e->id, view_of(s->retry->at, s->retry->len) };
	enum fail f;

	for (unsigned i = 0; i < e->n; i++)
		if (queue_is_open(&e->to[i]))
			return FAIL_NONE;
	f = entry_repair(s->node->host, s->node->jobs, s->delivery->user, &retry, why);
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

/* Local recipients. ------------------------------------------------------------------------------------------------ */

static bool has_readable_copy(struct securing *s, const struct directory_target *t, struct view id)
{
	const struct guid seed = first_copy_seed(id, t->user, text_compose(t->detail, &s->arena));

	return t->user.len > 0 && !sender_leaves_account(s->node->host, t->user) &&
	       check_copy(s, t->user, (struct guid){ 0 }, guid_derive(&seed, 0)).is_readable;
}

/* True if the address leads only to users of this node who can read the message that was delivered as `id`. */
static bool secure_recipient(struct securing *s, struct view address, struct view id)
{
	struct directory *d = node_directory(s->node);
	struct directory_targets targets = { 0 };
	bool has_all = directory_resolve(d, address, &s->arena, &targets, NULL) == FAIL_NONE;

	for (unsigned i = 0; has_all && i < targets.n; i++)
		has_all = has_readable_copy(s, &targets.at[i], id);
	for (unsigned i = 0; has_all && i < targets.n; i++)
		add_wait(s, targets.at[i].user);
	directory_unref(&d);
	return has_all;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static enum fail secure_all(struct securing *s, struct submit_dedup_check *c, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < c->n_earlier && f == FAIL_NONE; i++) {
		f = secure_sent_copy(s, &c->earlier[i], why);
		if (f == FAIL_NONE)
			f = secure_entry(s, &c->earlier[i], why);
	}
	if (f != FAIL_NONE || c->id.len == 0)
		return f;
	add_wait(s, s->delivery->user);
	for (size_t i = 0; i < s->delivery->n; i++)
		if (c->delivered_as[i].len > 0 &&
		    secure_recipient(s, s->delivery->recipients[i].address, c->delivered_as[i]))
			c->delivered_as[i] = VIEW_NONE;
	return await_copies(s, why);
}

static struct resubmission *resubmission_of(struct job *j)
{
	return (struct resubmission *)((uint8_t *)j - offsetof(struct resubmission, job));
}

static void run_securing(struct job *j)
{
	struct resubmission *r = resubmission_of(j);
	const struct smtp_delivery *d = r->check->delivery;
	const struct view message = view_from(view_of(d->message->at, d->message->len), d->own_len);
	struct securing s = { r->worker, r->worker->node, d, blob_create(message), pieces_cut(message) };

	arena_init(&s.arena);
	if (secure_all(&s, r->check, &r->why) != FAIL_NONE)
		r->result = r->why.class = FAIL_LATER;
	arena_finish(&s.arena);
	parts_unref(&s.parts);
	blob_unref(&s.retry);
	limiter_release(s.node->requests->limiters[REQUEST_SUBMISSION], d->user);
}

static void report(struct job *j)
{
	struct resubmission *r = resubmission_of(j);

	r->done(r);
}

void resubmission_secure(struct resubmission *r)
{
	struct requests *requests = r->worker->node->requests;

	r->job = (struct job){
		.work = run_securing, .done = report, .home = &r->worker->q, .group = REQUEST_SUBMISSION
	};
	r->result = limiter_acquire(requests->limiters[REQUEST_SUBMISSION], r->check->delivery->user, &r->why);
	if (r->result == FAIL_NONE)
		resumable_submit(requests->checks, &r->job);
	else
		jobs_post_done(&r->job);
}
