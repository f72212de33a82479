/* queue/schedule.c - the retry schedule and the choice of the sending node (schedule.h). */
#include "queue/schedule.h"

#include <assert.h>

#include "lib/base/backoff.h"
#include "lib/base/clock_trust.h"
#include "lib/base/limits.h"
#include "queue/route.h"

#include "lib/base/banned.h"

#define SIGHT_S 2 /* maximum age of a struct queue_cluster_view */

/* Retries. --------------------------------------------------------------------------------------------------------- */

static int64_t pause_after(unsigned tries)
{
	/* 5, 10, 20 and 40 minutes; then hourly for a day; then every three hours. */
	return tries <= 4 + 24 ? backoff_after(tries, 300, 3600) : 3 * 3600;
}

int64_t queue_next_try(int64_t created, unsigned tries, int64_t now, struct rng *rng)
{
	int64_t pause = pause_after(tries), end = created + QUEUE_LIFETIME_S;
	int64_t at = now + pause - pause / 10 + (int64_t)rng_below(rng, (uint64_t)(pause / 5) + 1);

	return now < end && at > end ? end : at;
}

int64_t queue_entry_now(const struct queue_entry *e, int64_t now, int64_t trusted)
{
	bool goes_by_now = clock_is_future(e->created, trusted) && e->release > e->created;

	if (e->release <= trusted || goes_by_now)
		return now;
	for (unsigned i = 0; i < e->n; i++)
		if (queue_is_scheduled(&e->to[i]))
			return trusted;
	return now;
}

/* True if the recipient's time was set by a clock that was ahead, or the clock is behind now. */
static bool is_misdated(const struct queue_recipient *r, int64_t now)
{
	return r->at - now > QUEUE_PAUSE_MAX_S;
}

int64_t queue_due(const struct queue_recipient *r, int64_t now)
{
	switch (r->state) {
	case QUEUE_PENDING:
		return is_misdated(r, now) && !queue_is_scheduled(r) ? now : r->at;
	case QUEUE_DOT:
		return is_misdated(r, now) ? now : r->at + (view_equal(r->route, ROUTE_LOCAL) ? 0 : QUEUE_IN_DOUBT_S);
	case QUEUE_FAILED:
	case QUEUE_SENT:
		return queue_needs_dsn(r) ? r->at : QUEUE_NEVER;
	case QUEUE_HELD:
	case QUEUE_DROPPED:
		break;
	}
	return QUEUE_NEVER;
}

bool queue_is_in_doubt(const struct queue_recipient *r, int64_t now)
{
	return r->state == QUEUE_DOT && (r->answer.len > 0 || now - r->at >= QUEUE_DOT_S || is_misdated(r, now));
}

int64_t queue_entry_due(const struct queue_entry *e, int64_t now)
{
	int64_t first = QUEUE_NEVER;

	for (unsigned i = 0; i < e->n; i++) {
		int64_t due = queue_due(&e->to[i], now);

		if (due < first)
			first = due;
	}
	return first;
}

bool queue_has_expired(int64_t created, unsigned tries, int64_t now)
{
	if (clock_is_future(created, now))
		return tries >= QUEUE_TRIES_ALL;
	return tries >= QUEUE_TRIES_MIN && now - created >= QUEUE_LIFETIME_S;
}

/* Choosing the sending node. --------------------------------------------------------------------------------------- */

/* A message created before this node started may have been sent meanwhile, which another node may know.  The same holds
 * for a message dated in the future: the clock was ahead then, or is behind now. */
bool queue_may_be_stale(const struct queue_entry *e, const struct queue_cluster_view *s)
{
	bool is_old = e->created < s->started_s || e->created > s->started_s + s->running_s + SIGHT_S;

	return is_old && !s->has_compared && !s->is_alone && s->running_s < QUEUE_START_S;
}

/* A node that is cut off could not send the message, and its silent owner probably can. */
static bool has_no_owner(const struct queue_entry *e, const struct queue_cluster_view *s)
{
	const bool takes_over = s->takeover_s != QUEUE_NEVER && !s->is_cut_off;

	return e->owner.len == 0 || s->owner_left || (takes_over && s->owner_silent_s >= s->takeover_s);
}

/* True if a local recipient (`ours`), or else a remote one, is still open. */
static bool has_open(const struct queue_entry *e, bool ours)
{
	for (unsigned i = 0; i < e->n; i++)
		if (queue_is_open(&e->to[i]) && view_equal(e->to[i].route, ROUTE_LOCAL) == ours)
			return true;
	return false;
}

/* `takeover` guards against duplicates, which cannot occur for local recipients. */
static enum queue_turn turn_after_silence(const struct queue_entry *e, const struct queue_cluster_view *s)
{
	if (s->owner_silent_s < QUEUE_TAKEOVER_S || !has_open(e, true))
		return TURN_OTHERS;
	return has_open(e, false) ? TURN_DELIVER : TURN_TAKE;
}

enum queue_turn queue_turn(const struct queue_entry *e, const struct queue_cluster_view *s)
{
	if (queue_may_be_stale(e, s))
		return TURN_OTHERS;
	if (!s->sends)
		return e->owner.len == 0 && !s->has_sender ? TURN_DELIVER : TURN_OTHERS;
	if (view_equal(e->owner, s->me))
		return TURN_OURS;
	if (!s->is_first)
		return TURN_OTHERS;
	return has_no_owner(e, s) ? TURN_TAKE : turn_after_silence(e, s);
}

/* A node that seems connected may have given up the link already, and taken the message itself. */
int64_t queue_takeover_delay_s(const struct queue_entry *e, const struct queue_cluster_view *s)
{
	static_assert(QUEUE_STALLED_LINK_S * 1000 > PEER_ANSWER_MS, "a dead link must end first");

	return e->owner.len > 0 && s->has_sender ? QUEUE_STALLED_LINK_S : QUEUE_TAKEOVER_DELAY_S;
}
