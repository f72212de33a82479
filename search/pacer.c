#include "search/pacer.h"

#include "lib/base/banned.h"

#define SAMPLE_MS    100 /* interval over which the rate of changes is measured */
#define WORK_MS      50  /* between two pauses; the last piece of work may overrun it */
#define PAUSE_FACTOR 19  /* length of a pause in a burst, as a multiple of the work before it */
#define PAUSE_MAX_MS 5000

static void pause_after(struct pacer *p, int64_t now_ms, int64_t worked_ms)
{
	int64_t pause_ms = now_ms - p->busy_ms < PACER_BURST_MS ? worked_ms * PAUSE_FACTOR : worked_ms;

	p->paused = true;
	p->turn_ms = now_ms + (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
}

static void sample(struct pacer *p, int64_t now_ms, uint64_t changes)
{
	bool was_busy = p->busy;

	p->busy = (changes - p->changes) * 1000 >= (uint64_t)(now_ms - p->sampled_ms) * PACER_BUSY_PER_S;
	p->sampled_ms = now_ms;
	p->changes = changes;
	if (p->busy && !was_busy) {
		p->busy_ms = now_ms;
		pause_after(p, now_ms, WORK_MS);
	}
}

int64_t pacer_delay_ms(struct pacer *p, int64_t now_ms, uint64_t changes)
{
	if (now_ms - p->sampled_ms >= SAMPLE_MS)
		sample(p, now_ms, changes);
	if (!p->busy)
		return 0;
	if (p->paused && now_ms >= p->turn_ms) {
		p->paused = false;
		p->turn_ms = now_ms;
	} else if (!p->paused && now_ms - p->turn_ms >= WORK_MS) {
		pause_after(p, now_ms, now_ms - p->turn_ms);
	}
	return p->paused ? SAMPLE_MS : 0;
}
