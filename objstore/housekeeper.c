/* objstore/housekeeper.c - the threads that work ahead of the committer and behind it: one keeps spare segments ready, the
 * other collects the full ones, and gives back the octets of what was deleted.
 *
 * Collecting takes processor and disk from whoever writes, and the later it comes, the more trees have died meanwhile.  So it
 * is put off until nobody has written for QUIET_S, but no further than FULL_MAX segments or than back-pressure allows, nor while the disk has no room.
 *
 * What was deleted is looked for SWEEP_S later, at once if room is short, and no more than a small part of the time; also after a
 * start if a sweep is owed (swept.h).  What a pin keeps then is looked for again when the pin is
 * released or its deadline passes, and not before.  A sweep that fails is repeated at growing intervals.
 *
 * A sweep walks the whole store.  So in a large one, small deletions wait until they add up, or for a day.
 *
 * Oversized packs are split, and many small ones merged, when there is nothing else to do. */
#include <assert.h>
#include <time.h>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "objstore/collect.h"
#include "objstore/reserve.h"
#include "objstore/spares.h"
#include "objstore/swept.h"

#include "lib/base/banned.h"

#define QUIET_S       1
#define FULL_MAX      8u
#define SWEEP_S       30
#define TELL_AGAIN_S  3600
#define SWEEP_SHORT_S 1
#define RETRY_MAX_S   60
#define SPACE_CHECK_S 2
#define SWEEP_REST    20 /* a sweep is followed by a pause of so many times its processor time: on a busy machine it mostly waits */

#define SMALL_STORE    10000u /* objects, which are walked in about 20 ms */
#define FREED_SHARE    100u   /* this part of a larger store is worth a sweep */
#define SWEEP_LATEST_S 86400

#define FIRST_SWEEP_REFS  250u /* each so many refs postpone the sweep after a start by SWEEP_S */
#define FIRST_SWEEP_MAX_S 3600

static int64_t now_s(void)
{
	return clock_steady_us(clock_system()) / 1000000;
}

/* It is tried again for each message that finds no room.  On a disk that is nearly full it fails, works and fails again each
 * second for as long as mail comes in, which nobody wants to read. */
static void keep_spare(struct objstore *s)
{
	static const struct spare_want mail = { .mail = true };
	int64_t now = now_s() + 1;
	struct failure why;

	if (spares_make(&s->journal, &mail, &why) == FAIL_NONE || __atomic_load_n(&s->journal.closing, __ATOMIC_RELAXED) ||
	    (s->spares.told_s && now - s->spares.told_s < TELL_AGAIN_S))
		return;
	s->spares.told_s = now;
	log_say(LOG_WARN, "no-spare-segment", "error", why.text, "meaning",
		"the disk is nearly full; once it is full, no new mail is accepted", NULL);
}

static void watch_full_disk(struct objstore *s)
{
	struct housekeeper *k = &s->spares;

	if (!__atomic_load_n(&s->full, __ATOMIC_RELAXED)) {
		k->space_s = 0;
	} else if (now_s() >= k->space_s) {
		commit_check_space(s);
		k->space_s = now_s() + SPACE_CHECK_S;
	}
}

/* One at once, the others ahead of need: writing zeros while mail comes in takes half of the disk from it. */
static void keep_spares(struct objstore *s)
{
	struct failure why;

	keep_spare(s);
	reserve_refill(&s->journal);
	watch_full_disk(s);
	(void)!spares_make_ahead(&s->journal, true, &why); /* there is one yet; a lack of it will be said */
}

/* False: it failed, as the log says; the segments stay until it works. */
static bool collect_full(struct objstore *s)
{
	struct failure why;

	return (!journal_count_full(&s->journal) && !backpressure_wants_collection(s)) || collect(s, &why) == FAIL_NONE;
}

static void wake(struct housekeeper *k)
{
	pthread_mutex_lock(&k->lock);
	k->due = true;
	pthread_cond_signal(&k->wake);
	pthread_mutex_unlock(&k->lock);
}

void housekeepers_wake(struct objstore *s)
{
	if (s->manual) {
		s->due = true;
		return;
	}
	wake(&s->spares);
	wake(&s->collecting);
}

void housekeepers_work(struct objstore *s)
{
	struct failure why;

	s->due = false;
	keep_spare(s);
	reserve_refill(&s->journal);
	if (s->journal.piece_len)
		(void)!spares_make_ahead(&s->journal, false, &why);
	(void)collect_full(s);
}

/* Of this thread, in milliseconds. */
static int64_t worked_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static int64_t earlier_alarm(int64_t a_s, int64_t b_s)
{
	return a_s && (!b_s || a_s < b_s) ? a_s : b_s;
}

static int64_t next_alarm_s(const struct housekeeper *k)
{
	int64_t at_s = earlier_alarm(earlier_alarm(k->sweep_s, k->pins_s), earlier_alarm(k->repack_s, k->weigh_s));

	return earlier_alarm(at_s, k->space_s);
}

static bool wait_until_due(struct housekeeper *k)
{
	bool ending;

	pthread_mutex_lock(&k->lock);
	while (!k->due && !k->ending && !(next_alarm_s(k) && now_s() >= next_alarm_s(k))) {
		struct timespec until = { .tv_sec = next_alarm_s(k) };

		if (until.tv_sec)
			pthread_cond_timedwait(&k->wake, &k->lock, &until);
		else
			pthread_cond_wait(&k->wake, &k->lock);
	}
	k->due = false;
	ending = k->ending;
	pthread_mutex_unlock(&k->lock);
	return !ending;
}

/* `yields`: it ends when the backlog calls for a collection.  False: the store is being closed. */
static bool rest(struct housekeeper *k, bool yields)
{
	struct timespec end;
	bool ending;

	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec += QUIET_S;
	pthread_mutex_lock(&k->lock);
	while (!k->ending && !(yields && backpressure_wants_collection(k->store)) &&
	       pthread_cond_timedwait(&k->wake, &k->lock, &end) == 0)
		;
	ending = k->ending;
	pthread_mutex_unlock(&k->lock);
	return !ending;
}

static uint64_t batches_so_far(struct objstore *s)
{
	return __atomic_load_n(&s->batches, __ATOMIC_RELAXED);
}

/* False: no collection can be made now. */
static bool collect_in_time(struct objstore *s)
{
	uint64_t batches;
	unsigned full;

	if (collector_lacked_space(s) && spares_are_short(&s->journal))
		return false; /* each attempt may lose some of the reserve: retry_after_failure makes the next */
	do {
		full = journal_count_full(&s->journal);
		batches = batches_so_far(s);
		if (full == 0 || full >= FULL_MAX || __atomic_load_n(&s->read_only, __ATOMIC_RELAXED) ||
		    spares_are_short(&s->journal) || backpressure_wants_collection(s))
			break;
		if (!rest(&s->collecting, true))
			return false;
	} while (batches_so_far(s) != batches);
	if (collect_full(s))
		return true;
	(void)rest(&s->collecting, false); /* on a full disk each message that is refused asks for another */
	return false;
}

static void sweep_by(struct housekeeper *k, int64_t at_s, bool rests)
{
	pthread_mutex_lock(&k->lock);
	if (rests && at_s < k->rests_s)
		at_s = k->rests_s;
	if (!k->sweep_s || at_s < k->sweep_s) {
		k->sweep_s = at_s;
		pthread_cond_signal(&k->wake);
	}
	pthread_mutex_unlock(&k->lock);
}

void housekeepers_sweep(struct objstore *s, bool at_once)
{
	sweep_set_owed(s, true);
	if (!s->manual)
		sweep_by(&s->collecting, now_s() + (at_once ? SWEEP_SHORT_S : SWEEP_S), !at_once);
}

void housekeepers_note_freed(struct objstore *s, uint64_t bytes)
{
	struct housekeeper *k = &s->collecting;

	if (s->manual || objstore_is_short(s)) {
		housekeepers_sweep(s, true);
		return;
	}
	s->freed_bytes += bytes;
	sweep_set_owed(s, true);
	pthread_mutex_lock(&k->lock);
	if (!k->weigh_s) {
		k->weigh_s = now_s() + SWEEP_S;
		pthread_cond_signal(&k->wake);
	}
	pthread_mutex_unlock(&k->lock);
}

static void weigh_freed(struct objstore *s)
{
	struct housekeeper *k = &s->collecting;
	struct objstore_stats stats;
	bool is_due, may_wait;

	pthread_mutex_lock(&k->lock);
	is_due = k->weigh_s && now_s() >= k->weigh_s;
	if (is_due)
		k->weigh_s = 0;
	pthread_mutex_unlock(&k->lock);
	if (!is_due)
		return;
	objstore_stats(s, &stats);
	may_wait = stats.pack_objects + stats.journal_objects > SMALL_STORE && !objstore_is_short(s) &&
		   s->freed_bytes < (stats.pack_octets + stats.journal_octets) / FREED_SHARE;
	sweep_by(k, now_s() + (may_wait ? SWEEP_LATEST_S : 0), true);
}

bool housekeepers_sweep_is_due(struct objstore *s)
{
	struct housekeeper *k = &s->collecting;
	bool due;

	pthread_mutex_lock(&k->lock);
	due = k->sweep_s && now_s() >= k->sweep_s;
	pthread_mutex_unlock(&k->lock);
	return due;
}

/* The pin may have been renewed: then there is nothing to sweep yet. */
static void check_pins(struct objstore *s)
{
	struct housekeeper *k = &s->collecting;
	int64_t deadline;
	bool is_short;

	if (!k->pins_s || now_s() < k->pins_s)
		return;
	is_short = objstore_is_short(s);
	deadline = pins_next_deadline(&s->pins, is_short);
	k->pins_s = deadline > now_s() ? deadline : 0;
	if (deadline <= now_s())
		sweep_by(k, now_s(), !is_short);
}

static bool begin_sweep(struct housekeeper *k)
{
	bool begins;

	pthread_mutex_lock(&k->lock);
	begins = k->sweep_s && now_s() >= k->sweep_s && !k->ending;
	if (begins)
		k->sweep_s = k->weigh_s = 0;
	pthread_mutex_unlock(&k->lock);
	return begins;
}

static void sweep_in_time(struct objstore *s)
{
	struct housekeeper *k = &s->collecting;
	int64_t worked = worked_ms();
	struct failure why;
	enum fail result;

	if (!begin_sweep(k))
		return;
	result = objstore_sweep(s, &why); /* which logs a failure */
	worked = worked_ms() - worked;
	pthread_mutex_lock(&k->lock);
	k->rests_s = now_s() + worked * SWEEP_REST / 1000;
	pthread_mutex_unlock(&k->lock);
	k->pins_s = result ? 0 : pins_next_deadline(&s->pins, objstore_is_short(s));
	wake(&s->spares); /* the reserve may have been used */
	if (!result && backpressure_wants_collection(s))
		wake(k); /* collections work again, and changes may be waiting */
}

/* Nothing else may come that asks for another collection. */
static void retry_after_failure(struct objstore *s)
{
	struct objstore_trouble trouble;
	int64_t wait_s;

	objstore_trouble(s, &trouble);
	wait_s = trouble.collector.for_s < RETRY_MAX_S ? trouble.collector.for_s + 1 : RETRY_MAX_S;
	if (trouble.collector.failures > 0)
		sweep_by(&s->collecting, now_s() + wait_s, true);
}

static void repack_in_time(struct objstore *s)
{
	struct housekeeper *k = &s->collecting;
	struct failure why;
	bool more = false;
	enum fail result;

	if (!s->serves || now_s() < k->repack_s)
		return;
	result = repack_in_background(s, &more, &why); /* which logs a failure */
	if (result)
		k->repack_s = now_s() + (result == FAIL_AGAIN ? 1 : RETRY_MAX_S);
	else
		k->repack_s = more ? now_s() : 0;
}

static void tidy(struct objstore *s)
{
	bool collects = collect_in_time(s);

	commit_has_room(s);
	check_pins(s);
	weigh_freed(s);
	sweep_in_time(s);
	repack_in_time(s);
	retry_after_failure(s);
	if (collects && backpressure_wants_collection(s)) /* so much came meanwhile */
		wake(&s->collecting);
}

static void *loop(void *housekeeper)
{
	struct housekeeper *k = housekeeper;

	while (wait_until_due(k))
		k->work(k->store);
	return NULL;
}

static void start(struct objstore *s, struct housekeeper *k, const char *name, void (*work)(struct objstore *s))
{
	pthread_condattr_t steady;
	int error;

	*k = (struct housekeeper){ .store = s, .work = work };
	pthread_mutex_init(&k->lock, NULL);
	pthread_condattr_init(&steady);
	pthread_condattr_setclock(&steady, CLOCK_MONOTONIC);
	pthread_cond_init(&k->wake, &steady);
	pthread_condattr_destroy(&steady);
	error = pthread_create(&k->thread, NULL, loop, k);
	assert(error == 0);
	pthread_setname_np(k->thread, name); /* for top and perf */
}

int64_t housekeepers_first_sweep_s(size_t n_refs)
{
	const int64_t delay_s = SWEEP_S * (1 + (int64_t)(n_refs / FIRST_SWEEP_REFS));

	return delay_s < FIRST_SWEEP_MAX_S ? delay_s : FIRST_SWEEP_MAX_S;
}

void housekeepers_start(struct objstore *s)
{
	start(s, &s->spares, "spares", keep_spares);
	start(s, &s->collecting, "collector", tidy);
	housekeepers_wake(s); /* there may be full segments from before */
	if (objstore_is_short(s))
		sweep_by(&s->collecting, now_s() + SWEEP_S, true);
	else if (sweep_is_owed(s))
		sweep_by(&s->collecting, now_s() + housekeepers_first_sweep_s(refs_count(s->refs)), true);
}

static void stop(struct housekeeper *k)
{
	pthread_mutex_lock(&k->lock);
	k->ending = true;
	pthread_cond_signal(&k->wake);
	pthread_mutex_unlock(&k->lock);
	pthread_join(k->thread, NULL);
	pthread_mutex_destroy(&k->lock);
	pthread_cond_destroy(&k->wake);
}

void housekeepers_stop(struct objstore *s)
{
	stop(&s->spares);
	stop(&s->collecting);
}
