/* objstore/backpressure.c - decides when a change may enter the journal (backpressure.h).
 *
 *     backlog     the collector                                changes
 *     < 3/8       waits for a pause in the writing             pass
 *     < 1/2       runs, and yields to writers                  pass
 *     < 1         runs at full speed, before all other work    are delayed
 *     the bound   the same                                     wait for it
 *
 * The delay is proportional to the change's size, and grows with the cube of (half the bound / the space left).  So the
 * space lasts for minutes even if nothing is collected, and a delivery overtakes the batches of an import.  A submitter
 * notices only a later result, and clients only a later reply.
 *
 * (B1) Changes of one ref keep their order.
 * (B2) Changes that add no messages have a higher bound, so flags and deletions go on while mail waits.
 * (B3) Nothing waits indefinitely for a collector that fails.  Mail that does not fit is then refused after
 *      WAIT_MAX_US, or at once during a shutdown.  Other changes pass, because deleting may be the remedy.
 * (B4) A change that is larger than the bound passes when no collection is due. */
#include "objstore/backpressure.h"

#include <xxhash.h>

#include "lib/base/clock.h"
#include "objstore/oid_set.h"
#include "objstore/store.h"

#include "lib/base/banned.h"

#define BYTES_PER_US  64.0     /* the scale of delays: with a quarter of the bound left, a writer gets 1/7 of this */
#define WAIT_MAX_US   10000000 /* for a change that fits */
#define NOTICED_US    10000    /* a shorter delay is not reported */
#define PERIOD_GAP_US 30000000 /* without a delay, which ends a period of them */
#define EXTRA_SHARE   8u       /* (B2): 1/n of the bound */

static int64_t now_us(void)
{
	return clock_steady_us(clock_system());
}

void backpressure_init(struct backpressure *b, uint64_t bound)
{
	*b = (struct backpressure){ .bound = bound };
	b->last = &b->first;
}

static uint64_t collection_threshold(const struct backpressure *b)
{
	return b->bound / 8 * 3;
}

static uint64_t delay_threshold(const struct backpressure *b)
{
	return b->bound / 2;
}

bool backpressure_wants_collection(struct objstore *s)
{
	return __atomic_load_n(&s->pressure.backlog, __ATOMIC_RELAXED) >= collection_threshold(&s->pressure);
}

/* A large change may be waiting below the threshold of delays. */
bool backpressure_is_on(struct objstore *s)
{
	return __atomic_load_n(&s->pressure.backlog, __ATOMIC_RELAXED) >= delay_threshold(&s->pressure) ||
	       (__atomic_load_n(&s->pressure.delaying, __ATOMIC_RELAXED) && backpressure_wants_collection(s));
}

void backpressure_update(struct objstore *s, uint64_t committed)
{
	struct backpressure *b = &s->pressure;

	pthread_mutex_lock(&s->queue.lock);
	b->admitted -= committed;
	__atomic_store_n(&b->backlog, journal_backlog(&s->journal), __ATOMIC_RELAXED);
	if (b->first)
		pthread_cond_broadcast(&s->queue.wake);
	pthread_mutex_unlock(&s->queue.lock);
}

void backpressure_note_collector(struct objstore *s, bool failed)
{
	pthread_mutex_lock(&s->queue.lock);
	s->pressure.collector_failed = failed;
	pthread_mutex_unlock(&s->queue.lock);
	backpressure_update(s, 0);
}

void objstore_prepare_close(struct objstore *s)
{
	pthread_mutex_lock(&s->queue.lock);
	s->pressure.stopping = true;
	pthread_mutex_unlock(&s->queue.lock);
	backpressure_update(s, 0);
}

/* Reporting -------------------------------------------------------------------------------------------------------- */

static bool period_lasts(const struct backpressure *b, int64_t at_us)
{
	return b->last_delay_us && at_us - b->last_delay_us < PERIOD_GAP_US;
}

static void note_delay(struct backpressure *b, const struct change *c, int64_t now)
{
	if (now - c->submitted_us < NOTICED_US)
		return;
	if (!period_lasts(b, c->submitted_us))
		b->began_us = c->submitted_us;
	b->last_delay_us = now;
}

void backpressure_stats(struct objstore *s, struct objstore_stats *out)
{
	const struct backpressure *b = &s->pressure;

	pthread_mutex_lock(&s->queue.lock);
	out->backlog = (struct objstore_backlog){
		.bytes = b->backlog, .bound = b->bound, .delays = b->delays, .delay_ms = b->delay_us / 1000
	};
	for (const struct change *c = b->first; c; c = c->next)
		out->backlog.waiting++;
	if (period_lasts(b, b->first ? b->first->submitted_us : now_us()))
		out->backlog.slowed_s = (b->last_delay_us - b->began_us) / 1000000;
	pthread_mutex_unlock(&s->queue.lock);
}

/* Admitting -------------------------------------------------------------------------------------------------------- */

static void admit(struct objstore *s, struct change *c)
{
	c->next = NULL;
	*s->queue.last = c;
	s->queue.last = &c->next;
	s->pressure.admitted += c->len;
}

void backpressure_submit(struct objstore *s, struct change *c)
{
	struct backpressure *b = &s->pressure;

	c->overflows = false;
	if (s->manual || (!b->first && b->backlog + b->admitted + c->len <= delay_threshold(b))) {
		admit(s, c);
		return;
	}
	c->submitted_us = now_us();
	c->next = NULL;
	*b->last = c;
	b->last = &c->next;
	pthread_cond_signal(&s->queue.wake);
}

/* Returns the change's delay in µs; INT64_MAX if it does not fit. */
static int64_t delay_of(const struct backpressure *b, const struct change *c)
{
	uint64_t load = b->backlog + b->admitted;
	uint64_t bound = b->bound + (c->n_blobs ? 0 : b->bound / EXTRA_SHARE); /* (B2) */
	double ratio, delay;

	if (load < collection_threshold(b) || (b->collector_failed && !c->n_blobs)) /* (B4), (B3) */
		return 0;
	if (load + c->len > bound)
		return INT64_MAX;
	if (load <= delay_threshold(b))
		return 0;
	ratio = (double)(bound - delay_threshold(b)) / (double)(bound - load);
	delay = (double)c->len / BYTES_PER_US * (ratio * ratio * ratio - 1);
	return delay < WAIT_MAX_US ? (int64_t)delay : WAIT_MAX_US;
}

/* Returns the steady time at which the change is due, as things stand. */
static int64_t due_at(const struct backpressure *b, struct change *c)
{
	int64_t delay = delay_of(b, c);

	c->overflows = delay == INT64_MAX && b->collector_failed; /* (B3) */
	if (c->overflows)
		delay = WAIT_MAX_US;
	if (delay == INT64_MAX)
		return INT64_MAX;
	return b->stopping ? 0 : c->submitted_us + delay;
}

/* Returns a key for the change's ref.  A collision only delays a change. */
static struct oid key_of_ref(const struct change *c)
{
	XXH64_hash_t hash = XXH3_64bits(c->ref, strlen(c->ref));
	struct oid key = { { 0 } };

	memcpy(key.at, &hash, sizeof(hash));
	return key;
}

/* Returns when the change is due.  `blocked` has the refs of earlier changes that stay, and may get this one's (B1). */
static int64_t due_in_order(struct objstore *s, struct change *c, struct oid_set *blocked, int64_t now)
{
	int64_t due = due_at(&s->pressure, c);
	struct oid key;

	if (s->queue.ending)
		return now;
	if (!c->ref)
		return due;
	key = key_of_ref(c);
	if (oid_set_find(blocked, &key))
		return INT64_MAX;
	if (due > now)
		oid_set_add(blocked, &key, NULL);
	return due;
}

int64_t backpressure_release(struct objstore *s)
{
	struct backpressure *b = &s->pressure;
	struct oid_set blocked;
	int64_t now, next;

	if (!b->first)
		return 0;
	now = now_us();
	next = now + 1000000; /* so that the period of delays is seen to last */
	oid_set_init(&blocked, (uint64_t)now);
	for (b->last = &b->first; *b->last;) {
		struct change *c = *b->last;
		int64_t due = due_in_order(s, c, &blocked, now);

		note_delay(b, c, now);
		if (due > now) {
			next = due < next ? due : next;
			b->last = &c->next;
			continue;
		}
		*b->last = c->next;
		b->delays += now - c->submitted_us >= NOTICED_US;
		b->delay_us += (uint64_t)(now - c->submitted_us);
		admit(s, c);
	}
	oid_set_finish(&blocked);
	__atomic_store_n(&b->delaying, b->first != NULL, __ATOMIC_RELAXED);
	return b->first ? next : 0;
}
