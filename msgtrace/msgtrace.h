/* msgtrace/msgtrace.h - records the message trace of a running node (docs/trace.md).  query.h reads it.
 *
 * The trace is derived data of one node: it is not replicated, and may be lost without harm to mail.  A thread of its
 * own writes it, so recording never blocks and never fails.  A node has it as `msgtrace` in struct node and struct
 * node_host. */
#ifndef MSGTRACE_MSGTRACE_H
#define MSGTRACE_MSGTRACE_H

#include "lib/base/clock_trust.h"
#include "lib/base/fail.h"
#include "msgtrace/entry.h"

#define MSGTRACE_SIZE_MIN (256u << 10) /* bytes; ours: below that, the files' own overhead leaves no room */

struct msgtrace;

struct msgtrace_limits {
	int64_t keep_s; /* 0: nothing is stored, and what was stored is removed */
	uint64_t size;  /* bytes of all files; below MSGTRACE_SIZE_MIN: as with a `keep_s` of 0 */
};

/* Starts the trace in the data directory `data`.  `clock` and `trust` must outlive it.  Does not touch the disk. */
struct msgtrace *msgtrace_create(const char *data, struct clock *clock, struct clock_trust *trust,
				 struct msgtrace_limits limits);
/* Writes the backlog and frees `t`, once no thread uses it.  Blocks. */
void msgtrace_destroy(struct msgtrace **t);
/* Applies new limits, also to what is stored.  Any thread; does not block. */
void msgtrace_set_limits(struct msgtrace *t, struct msgtrace_limits limits);
/* Writes the backlog now, and removes what is beyond the limits.  Any thread.  Blocks. */
void msgtrace_flush(struct msgtrace *t);
/* Returns why writing has failed repeatedly, up to now; FAIL_NONE if it works.  Any thread; does not block. */
enum fail msgtrace_check(struct msgtrace *t, struct failure *why);

/* Decides whether an entry must be recorded without `from`, `message_id` and `subject`.  It must not block. */
typedef bool msgtrace_is_private(void *ctx, const struct msgtrace_entry *entry);
/* Sets that test, before any entry is recorded. */
void msgtrace_set_privacy(struct msgtrace *t, msgtrace_is_private *is_private, void *ctx);

/* Returns the time that an entry recorded now would get.  Any thread; does not block. */
int64_t msgtrace_now_ms(const struct msgtrace *t);
/* Copies the entry into the backlog.  Any thread; does not block. */
void msgtrace_record(struct msgtrace *t, const struct msgtrace_entry *entry);

/* Returns how many entries with that outcome there were since the start, stored or not.  Lock-free. */
uint64_t msgtrace_total(const struct msgtrace *t, enum msgtrace_outcome outcome);

/* Is told of every entry, stored or not, on the thread that records it.  It must not block.  The entry's text is cut
 * and cleaned as a query would return it, and lasts until the call returns. */
typedef void msgtrace_observer(void *ctx, const struct msgtrace_entry *entry);
/* Sets the one observer; NULL removes it.  When this returns, no call of the previous observer is running. */
void msgtrace_observe(struct msgtrace *t, msgtrace_observer *observer, void *ctx);

#endif
