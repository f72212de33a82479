/* search/pacer.h - decides when the indexer pauses, so that a burst of deliveries gets the CPU.
 *
 * A low priority is not enough: the threads of a delivery wait for each other, and a busy core delays every wake-up.
 * While the store commits many changes a second, the indexer therefore runs for a twentieth of the time; if the load
 * lasts, for half of it.  Pure computation, for one thread. */
#ifndef SEARCH_PACER_H
#define SEARCH_PACER_H

#include <stdbool.h>
#include <stdint.h>

#define PACER_BUSY_PER_S 300   /* changes a second that count as a burst */
#define PACER_BURST_MS   60000 /* a longer burst is a lasting load */

/* A zeroed struct is ready for use.  Times are those of a monotonic clock. */
struct pacer {
	int64_t sampled_ms;
	uint64_t changes; /* at that time */
	bool busy, paused;
	int64_t busy_ms; /* when the burst began */
	int64_t turn_ms; /* when the current pause ends, or the last one ended */
};

/* Returns 0 if a piece of work may be done now; otherwise the time to sleep before asking again, in ms.  `changes`
 * counts all changes that the store has committed. */
int64_t pacer_delay_ms(struct pacer *p, int64_t now_ms, uint64_t changes);

#endif
