/* lib/base/limiter.h - bounds the requests of one kind that are in progress, in total and per key.
 *
 * A request past a limit is refused, never queued.  The key is whoever must not take all slots, such as a user.
 * Thread-safe; nothing here blocks. */
#ifndef LIB_BASE_LIMITER_H
#define LIB_BASE_LIMITER_H

#include "lib/base/clock.h"
#include "lib/base/fail.h"
#include "lib/base/view.h"

#define LIMITER_REPORTED_MS 600000 /* how long a refusal is reported; ours */

struct limiter_limits {
	const char *name; /* of the requests, in the plural: "token checks" */
	unsigned total, per_key;
};

struct limiter;

/* `limits` must outlive the result. */
struct limiter *limiter_create(const struct limiter_limits *limits, struct clock *clock);
/* Every slot must have been released. */
void limiter_destroy(struct limiter **l);

/* Takes a slot.  FAIL_LATER: `key` has its share.  FAIL_FULL: all slots are taken, which is logged once a minute. */
enum fail limiter_acquire(struct limiter *l, struct view key, struct failure *why);
void limiter_release(struct limiter *l, struct view key);

/* True if limiter_acquire has returned FAIL_FULL within LIMITER_REPORTED_MS. */
bool limiter_was_full(struct limiter *l);

#endif
