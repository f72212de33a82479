/* queue/outbound/change.c - retries, holds or cancels a queued message (change.h). */
#include "queue/outbound/change.h"

#include "lib/base/clock_trust.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/op.h"
#include "mailbox/table.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/reach.h"
#include "queue/schedule.h"
#include "queue/steps.h"

#include "lib/base/banned.h"

#define TRIES 8u /* of a change that conflicts with other writers */

static const enum queue_state targets[] = { [QUEUE_ACTION_RETRY] = QUEUE_PENDING,
					    [QUEUE_ACTION_DROP] = QUEUE_DROPPED,
					    [QUEUE_ACTION_HOLD] = QUEUE_HELD };

void queue_change_init(struct queue_change *c, struct node_host *host, enum queue_action action,
		       queue_change_report *report, void *arg)
{
	*c = (struct queue_change){ .host = host,
				    .action = action,
				    .now_s = clock_unix_s(host->clock),
				    .report = report,
				    .arg = arg,
				    .reach = mem_zalloc(sizeof(*c->reach)) };
	queue_reach_init(c->reach, host);
}

void queue_change_finish(struct queue_change *c)
{
	queue_reach_finish(c->reach);
	mem_free(c->reach);
}

static enum fail read_record(struct node_host *host, struct view user, struct view id, struct record **out,
			     struct failure *why)
{
	return account_io_read_record(host, user, view_str(queue_table_of(id).s), id, out, why);
}

/* A clock that has jumped ahead does not make a send time pass.  `at_s` 0: there is none. */
static bool is_ahead(const struct queue_change *c, int64_t at_s)
{
	return at_s != 0 && at_s > clock_trust_for_deadline(c->host->trust);
}

bool queue_change_affects(const struct queue_change *c, const struct queue_entry *e, const struct queue_recipient *r)
{
	if (c->keeps_holds && queue_awaits_release(e, r))
		return false;
	if (r->state == QUEUE_DOT)
		return !c->sparing || queue_is_in_doubt(r, c->now_s);
	if (queue_is_scheduled(r) && is_ahead(c, r->at))
		return !c->sparing;
	return r->state == QUEUE_PENDING || (r->state == QUEUE_HELD && c->action != QUEUE_ACTION_HOLD);
}

bool queue_change_reschedules(const struct queue_change *c, const struct queue_entry *e,
			      const struct queue_recipient *r)
{
	return c->action == QUEUE_ACTION_RETRY && r->state == QUEUE_HELD && r->tries == 0 && is_ahead(c, e->release);
}

/* Junk that is held for postmaster is forwarded only if its id is given.  Otherwise it fails again, and so is offered
 * to postmaster again. */
enum queue_state queue_change_target(const struct queue_change *c, const struct queue_entry *e,
				     const struct queue_recipient *r)
{
	return c->sparing && e->passed.junk && queue_is_unclaimed(r) ? QUEUE_FAILED : targets[c->action];
}

/* A running attempt notices a retry only because the recipient's state and `retried` have changed.  Times are whole
 * seconds, so these two return a value that differs from the stored one. */
static int64_t retry_due(const struct queue_recipient *r, int64_t now_s)
{
	return r->state == QUEUE_PENDING && r->at <= now_s && !clock_differs(now_s - r->at) ? r->at - 1 : now_s;
}

static int64_t retry_stamp(const struct queue_entry *e, int64_t now_s)
{
	return e->retried >= now_s && !clock_is_future(e->retried, now_s) ? e->retried + 1 : now_s;
}

/* Appends the edits that apply the action to the entry's current state. */
static void put_edits(const struct queue_change *c, const struct record *r, const struct queue_entry *e,
		      struct buf *edits)
{
	static const enum queue_recall recalls[] = { [QUEUE_ACTION_RETRY] = RECALL_NONE,
						     [QUEUE_ACTION_DROP] = RECALL_DROPPED,
						     [QUEUE_ACTION_HOLD] = RECALL_HELD };
	const int64_t now_s = clock_unix_s(c->host->clock);

	for (unsigned i = 0; i < e->n; i++) {
		struct queue_recipient next = e->to[i];

		if (!queue_change_affects(c, e, &next))
			continue;
		next.state = queue_change_target(c, e, &next);
		next.at = next.state == QUEUE_PENDING ? retry_due(&e->to[i], now_s) : now_s;
		if (c->reason.len > 0) {
			next.answer = c->reason;
			next.stage = ANSWER_STAGE_UNKNOWN;
			next.through = VIEW_NONE;
		}
		if (queue_change_reschedules(c, e, &e->to[i]))
			next.at = next.later = e->release;
		queue_put_state(r, i, &next, edits);
		queue_put_recall(r, i, recalls[c->action], edits);
	}
	if (c->action == QUEUE_ACTION_RETRY && edits->len > 0)
		queue_put_retried(retry_stamp(e, now_s), edits);
}

/* Called once the sending node has the change.  If that node had just passed the message to a server, `e` takes over
 * that state. */
static void note_race(struct queue_change *c, struct view user, struct arena *arena, struct queue_entry *e)
{
	struct record *r = NULL;
	struct queue_entry now;
	struct failure why;

	if (read_record(c->host, user, e->id, &r, &why) == FAIL_NONE && queue_entry_read(r, arena, &now))
		for (unsigned i = 0; i < e->n && i < now.n; i++)
			if (now.to[i].state > QUEUE_DROPPED)
				e->to[i].state = now.to[i].state;
	record_unref(&r);
}

static enum fail put_changes(struct queue_change *c, struct view user, struct view id, const struct buf *edits,
			     struct failure *why)
{
	struct op *op = op_create_record(view_str(queue_table_of(id).s), id, buf_view(edits));
	unsigned came;

	return c->host->change_home(c->host, user, op, &came, why);
}

/* True if the recipient counts as dropped, and no node is known to have missed that. */
static bool is_to_recheck(const struct queue_change *c, const struct queue_recipient *r)
{
	return c->rechecks && r->state == QUEUE_DROPPED && r->apart == APART_NO;
}

/* Records that the message was dropped while the sending node was unreachable, so the sender is told the outcome. */
static void note_apart(struct queue_change *c, struct view user, const struct queue_entry *e)
{
	struct failure why;
	struct buf edits;

	buf_init(&edits, RECORD_LEN_MAX);
	for (unsigned i = 0; i < e->n; i++)
		if (e->to[i].state == QUEUE_PENDING || e->to[i].state == QUEUE_HELD || is_to_recheck(c, &e->to[i]))
			queue_put_apart(i, APART_DROPPED, &edits);
	if (edits.len && put_changes(c, user, e->id, &edits, &why) != FAIL_NONE)
		log_say(LOG_WARN, "queue-trouble", "error", why.text, NULL);
	buf_finish(&edits);
}

static void confirm(struct queue_change *c, struct view user, const struct record *r, struct arena *arena,
		    struct queue_entry *e, bool changed)
{
	bool calls_back = c->action != QUEUE_ACTION_RETRY;
	bool must_reach = changed;
	struct buf away;

	for (unsigned i = 0; i < e->n; i++)
		must_reach |= is_to_recheck(c, &e->to[i]);
	buf_init(&away, 8 * SMTP_DOMAIN_MAX);
	if (must_reach && !queue_is_out_of_reach(c->reach, c->host, user, r, e, calls_back, &away) && calls_back)
		note_race(c, user, arena, e);
	if (away.len > 0 && c->action == QUEUE_ACTION_DROP)
		note_apart(c, user, e);
	if (changed && c->action == QUEUE_ACTION_DROP)
		queue_trace_dropped(c->host, user, e, "canceled by its sender or an administrator");
	if (c->report)
		c->report(c->arg, user, e, buf_view(&away));
	buf_finish(&away);
}

/* FAIL_EXISTS: the entry changed concurrently.  Nothing is reported until the change is stored. */
static enum fail try_change(struct queue_change *c, struct view user, struct view id, struct failure *why)
{
	struct record *r = NULL;
	struct queue_entry e;
	struct arena arena;
	struct buf edits;
	enum fail f = read_record(c->host, user, id, &r, why);

	arena_init(&arena);
	buf_init(&edits, 2 * RECORD_LEN_MAX);
	if (f == FAIL_NONE && !queue_entry_read(r, &arena, &e))
		f = fail_with(why, FAIL_CORRUPT, "the record of message %.*s is damaged", VIEW_FMT(id));
	if (f == FAIL_NONE)
		put_edits(c, r, &e, &edits);
	if (f == FAIL_NONE && edits.len)
		f = put_changes(c, user, id, &edits, why);
	if (f == FAIL_NONE)
		confirm(c, user, r, &arena, &e, edits.len > 0);
	buf_finish(&edits);
	arena_finish(&arena);
	record_unref(&r);
	return f;
}

enum fail queue_change_apply(struct queue_change *c, struct view user, struct view id, struct failure *why)
{
	enum fail f = FAIL_EXISTS;

	for (unsigned i = 0; i < TRIES && f == FAIL_EXISTS; i++)
		f = try_change(c, user, id, why);
	return f;
}

enum fail queue_cancel(struct node_host *host, struct view account, struct view id, struct failure *why)
{
	struct queue_change c;
	enum fail f;

	queue_change_init(&c, host, QUEUE_ACTION_DROP, NULL, NULL);
	c.rechecks = true;
	f = queue_change_apply(&c, account, id, why);
	queue_change_finish(&c);
	return f;
}
