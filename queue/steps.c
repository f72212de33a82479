/* queue/steps.c - the state transitions of a queued message (steps.h). */
#include "queue/steps.h"

#include "queue/route.h"
#include "queue/schedule.h"

#include "lib/base/banned.h"

#define UNCLAIMED VIEW("not delivered, and postmaster has no mailbox here that takes it: ")

void queue_put_takeover(const struct record *r, const struct queue_entry *e, struct view me, int64_t first_at,
			struct buf *edits)
{
	for (unsigned i = 0; i < e->n; i++) {
		struct queue_recipient next = e->to[i];
		const bool is_due_later =
			next.at >= first_at && !queue_awaits_link(&next); /* a link of the old owner */

		if (next.state != QUEUE_PENDING || is_due_later || view_equal(next.route, ROUTE_LOCAL))
			continue;
		next.at = first_at;
		queue_put_state(r, i, &next, edits);
	}
	queue_put_owner(r, me, edits); /* last: the edits above expect the old owner */
}

void queue_put_dropped(const struct record *r, const struct queue_entry *e, int64_t now, struct buf *edits)
{
	for (unsigned i = 0; i < e->n; i++) {
		struct queue_recipient next = e->to[i];

		if (next.state != QUEUE_PENDING && next.state != QUEUE_HELD)
			continue;
		next.state = QUEUE_DROPPED;
		next.at = now;
		queue_put_state(r, i, &next, edits);
		queue_put_recall(r, i, RECALL_DROPPED, edits);
	}
}

void queue_put_recalled(const struct record *r, const struct queue_entry *e, int64_t now, struct buf *edits)
{
	for (unsigned i = 0; i < e->n; i++) {
		struct queue_recipient next = e->to[i];
		bool goes_on = next.state == QUEUE_PENDING || queue_is_in_doubt(&next, now);

		if (next.recall == RECALL_NONE || !goes_on)
			continue;
		next.state = next.recall == RECALL_HELD ? QUEUE_HELD : QUEUE_DROPPED;
		next.at = now;
		queue_put_state(r, i, &next, edits);
		if (e->to[i].state == QUEUE_DOT && next.apart != APART_NO)
			queue_put_apart(i, APART_UNSURE, edits);
	}
}

void queue_put_held(const struct record *r, const struct queue_entry *e, struct view why, int64_t now,
		    struct buf *edits)
{
	for (unsigned i = 0; i < e->n; i++) {
		struct queue_recipient next = e->to[i];

		if (next.state != QUEUE_PENDING && next.state != QUEUE_DOT)
			continue;
		next.state = QUEUE_HELD;
		next.at = now;
		next.answer = why;
		next.through = VIEW_NONE;
		queue_put_state(r, i, &next, edits);
	}
}

void queue_put_unclaimed(const struct record *r, const struct queue_entry *e, unsigned i, int64_t now,
			 struct buf *edits)
{
	struct queue_recipient next = e->to[i];
	struct buf answer;

	buf_init(&answer, UNCLAIMED.len + next.answer.len);
	if (!view_starts(next.answer, UNCLAIMED))
		buf_put(&answer, UNCLAIMED);
	buf_put(&answer, next.answer);
	next.state = QUEUE_HELD;
	next.at = now;
	next.answer = buf_view(&answer);
	queue_put_state(r, i, &next, edits);
	buf_finish(&answer);
}

bool queue_is_unclaimed(const struct queue_recipient *r)
{
	return r->state == QUEUE_HELD && view_starts(r->answer, UNCLAIMED);
}

bool queue_awaits_release(const struct queue_entry *e, const struct queue_recipient *r)
{
	const bool has_failed =
		e->is_for_archive ? !view_equal(r->answer, VIEW(QUEUE_OLD_COPY)) : queue_is_unclaimed(r);

	return r->state == QUEUE_HELD && (r->recall == RECALL_HELD || !has_failed);
}

bool queue_awaits_link(const struct queue_recipient *r)
{
	return r->state == QUEUE_PENDING && !queue_is_scheduled(r) && answer_awaited_links(r->answer).len > 0;
}

void queue_put_dot(const struct record *r, unsigned i, const struct queue_recipient *is, struct view route, int64_t now,
		   struct buf *edits)
{
	struct queue_recipient next = *is;

	next.state = QUEUE_DOT;
	next.at = now;
	next.route = route;
	next.answer = VIEW_NONE; /* no reply to this dot yet (queue_is_in_doubt) */
	queue_put_state(r, i, &next, edits);
}

void queue_put_undot(const struct record *r, unsigned i, const struct queue_recipient *is, int64_t now,
		     struct buf *edits)
{
	struct queue_recipient next = *is;

	next.state = QUEUE_PENDING;
	next.at = now;
	queue_put_state(r, i, &next, edits);
}

struct queue_recipient queue_after(const struct queue_entry *e, const struct queue_recipient *r,
				   const struct queue_attempt *a, enum queue_result result, int64_t now,
				   struct rng *rng)
{
	static const enum queue_state states[] = { [QUEUE_ACCEPTED] = QUEUE_SENT,
						   [QUEUE_REFUSED] = QUEUE_FAILED,
						   [QUEUE_DEFERRED] = QUEUE_PENDING,
						   [QUEUE_IN_DOUBT] = QUEUE_DOT };
	struct queue_recipient next = *r;

	if (result != QUEUE_ACCEPTED &&
	    (r->state == QUEUE_SENT || r->state == QUEUE_FAILED || r->state == QUEUE_DROPPED))
		return next;
	next.state = states[result];
	next.route = a->route;
	next.answer = a->answer;
	next.stage = a->stage;
	next.through = a->through;
	next.at = now; /* for a delivery in doubt, the time of the last attempt */
	next.tries++;
	if (result != QUEUE_DEFERRED)
		return next;
	if (a->was_unsure)
		next.state = QUEUE_DOT;
	else
		next.at = queue_next_try(queue_since(e), next.tries, now, rng);
	if (queue_has_expired(queue_since(e), next.tries, now - a->doubt_s) && !a->had_no_way)
		next.state = QUEUE_FAILED;
	return next;
}
