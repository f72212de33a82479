/* mailbox/run_start.c - the floor of a run, and the stamp of an account's next change (run_start.h). */
#include "mailbox/refused.h"
#include "mailbox/state.h"
#include "mailbox/system_account.h"
#include "objstore/format.h"
#include "objstore/run.h"

#include "lib/base/banned.h"

#define BORN_LEAST 1577836800 /* 2020: an earlier time is that of a clock that was not set */
#define AGE_MAX_MS (INT64_C(1) << 41)

#define UIDS_PER_UIDVALIDITY 8u /* ours: an account of ten years is three years ahead of the time */

static uint64_t square_root(uint64_t n)
{
	uint64_t root = 0;

	for (uint64_t bit = UINT64_C(1) << 31; bit; bit >>= 1)
		if ((root | bit) * (root | bit) <= n)
			root |= bit;
	return root;
}

/* 1.5 a second, and a term that gives a young account room for the mail that is moved into it. */
uint32_t run_floor(int64_t age_ms)
{
	const uint64_t age = (uint64_t)(age_ms < 0 ? 0 : age_ms < AGE_MAX_MS ? age_ms : AGE_MAX_MS);
	const uint64_t floor = age * 3 / 2000 + square_root(age << 18);

	return floor < RUN_FLOOR_MAX ? (uint32_t)floor : RUN_FLOOR_MAX;
}

uint32_t run_floor_in_lane(uint32_t floor, uint32_t lane)
{
	const uint32_t stride = UINT32_C(1) << lane_bits(lane), period = stride * UID_BLOCK;

	return floor ? (floor / period + 1) * period + lane % stride * UID_BLOCK + floor % period / stride : 0;
}

int64_t run_floor_uidvalidity(uint32_t floor, int64_t time_s)
{
	return time_s < UINT32_MAX ? time_s + floor / UIDS_PER_UIDVALIDITY : time_s;
}

uint64_t directory_floor(uint64_t id)
{
	const uint64_t began_s = (id >> RUN_RANDOM_BITS) / 1000;

	return began_s > BORN_LEAST ? began_s - BORN_LEAST : 0;
}

/* Returns the time in the line `born`, or 0. */
static uint32_t born_of(const struct home *h)
{
	const struct home_line *l = home_line(h, "born", VIEW(""));
	uint64_t seconds;

	return l && view_decimal(l->value, UINT32_MAX, &seconds) ? (uint32_t)seconds : 0;
}

struct run_start run_start_of(struct objstore *s, const struct home *h, struct view key,
			      const struct home_beginning *user, uint32_t lane)
{
	const bool may_have_rivals = user ? user->has_rivals : home_is_shared(h); /* a removed record tells nothing */
	struct run_start start = { .rival_lead = may_have_rivals ? home_first_lead(key, lane) : 0 };
	const struct store_run run = objstore_run(s);
	bool is_earlier;

	start.id = run.id;
	start.born = born_of(h);
	if (user && user->created <= UINT32_MAX && (start.born == 0 || user->created < start.born))
		start.born = user->created > BORN_LEAST ? (uint32_t)user->created : BORN_LEAST;
	if (start.born == 0)
		return start;
	/* Within the second of its birth, the account counts as new unless an earlier run here is known to have made
	 * it. */
	is_earlier = user && user->origin.lane == lane && user->run != 0 && !run_has_id(&run, user->run);
	start.floor = run_floor(run.began_ms - ((int64_t)start.born + !is_earlier) * 1000);
	return start;
}

struct run_start run_start_in(struct objstore *s, const struct home *h, const struct directory *d, struct view user,
			      uint32_t lane)
{
	struct home_beginning from;

	return run_start_of(s, h, user, home_beginning_of(d, user, &from) ? &from : NULL, lane);
}

bool home_advance(struct home *h, uint32_t lane, const struct run_start *run)
{
	const uint64_t least = run->refused && run->refused->clock >= run->floor ? run->refused->clock + 1 : run->floor;
	const bool is_raised = least > h->clock + 1, begins = run->id && !runs_is_open(h->runs, lane, run->id);
	const struct stamp stamp = { is_raised ? least : h->clock + 1, lane };
	bool shortens;

	if (h->clock > 0) /* the first state has only the marks of the user's record (home_first) */
		home_add_marks(h, FORMAT_MAX, stamp, h->clock);
	if (begins)
		home_take_runs(h, runs_begin(home_past(h), stamp, run->id));
	if (begins && run->born && (born_of(h) == 0 || run->born < born_of(h))) {
		char text[sizeof("4294967295")];

		(void)snprintf(text, sizeof(text), "%u", run->born);
		home_set_line(h, "born", VIEW(""), view_str(text), (struct stamp){ 0, 0 });
	}
	h->clock = stamp.clock;
	h->modseq = modseq_of(stamp);
	h->joined = false;
	lanes_set(&h->seen, lane, stamp.clock);
	shortens = run->shortens && runs_are_long(h->runs);
	if (shortens)
		home_take_runs(h, runs_shorten(runs_ref(h->runs), &h->seen));
	return begins || is_raised || shortens;
}
