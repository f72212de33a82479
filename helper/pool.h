/* helper/pool.h - the node's helper processes, which parse untrusted mail without keys, files or a network.
 *
 * A call takes an idle helper of its role, or starts one, and blocks its thread as the parsing itself would.  A helper
 * keeps no state between calls, and never waits for anything but the next one.
 *
 * (H1) A helper may have been taken over.  Its answer counts only once the call's `decode` has accepted it.
 * (H2) A helper that ends, spins or gives a malformed answer is replaced.  The message that it had is not tried again,
 *      unless the helper only lacked a charset (process.h).  HELPER_PARSE gets a second try, because clients cache
 *      what they are shown, and the helper may have been killed for want of memory.
 * (H3) A helper that was taken over sees later messages.  So it serves one role and one party, and is replaced after
 *      HELPER_CALLS_MAX calls or HELPER_AGE_MAX_S.
 * (H4) A helper that hangs delays only its own call: no user gets more than HELPER_USER_MAX helpers of a role, and a
 *      job that waits for long has another thread take its place, except in the checks of inbound mail.
 * (H5) A message is blamed for a helper's CPU time, never for the time that passes.  A helper that stays silent without
 *      using up its CPU time may be starved by a busy machine: it is replaced too, but the call fails temporarily.
 *
 * Safe from any thread, but not for event loops. */
#ifndef HELPER_POOL_H
#define HELPER_POOL_H

#include "helper/spawner.h"
#include "lib/base/buf.h"
#include "lib/base/periodic.h"
#include "mime/isolation.h"

/* These limits are ours. */
#define HELPER_USER_MAX      4u
#define HELPER_CALLS_MAX     2000u
#define HELPER_AGE_MAX_S     60
#define HELPER_CPU_S         10 /* for a call, plus: */
#define HELPER_CPU_PER_MIB_S 2
#define HELPER_WAIT_FACTOR   60    /* the node waits for at most that many times the CPU time */
#define HELPER_WARNING_S     86400 /* how long a failure on a message is reported, … */
#define HELPER_NOTICE_S      600   /* … and one that no message has caused */

enum helper_task { HELPER_VERIFY, HELPER_TOKENIZE, HELPER_EXTRACT, HELPER_REPORT, HELPER_PARSE, HELPER_PARSE_MANY };
#define HELPER_TASKS (HELPER_PARSE_MANY + 1u)

struct helper_call {
	enum helper_role role;
	struct view party; /* whose mail it is, as in mime/isolation.h */
	uint64_t serial;   /* tells the scopes of PARSE_ALONE apart */
	enum helper_task task;
	struct view arguments, message;
	bool is_nameless;          /* `message` is only some text of one, or several */
	const atomic_bool *cancel; /* may be NULL */
	struct buf *answer;        /* its `max` bounds the answer */
	bool (*decode)(void *ctx, struct view answer);
	void *ctx;
};

/* For naming the messages that helpers fail on.  Any thread; neither call may block. */
struct helper_users {
	bool (*is_sealed)(void *ctx, struct view user);
	void (*put_address)(void *ctx, struct view user, struct buf *out);
	void *ctx;
};

struct helper_pool;

/* Starts no helper yet, and adds the job that retires idle ones.  `spawner` must outlive the pool. */
struct helper_pool *helper_pool_create(struct spawner *spawner, struct scheduler *scheduler, struct helper_users users);
/* Call it after scheduler_stop, with no call in progress. */
void helper_pool_destroy(struct helper_pool **pool);

/* Has a helper run the task, and decodes its answer.  Logs and counts a failure.
 * FAIL_CORRUPT: (H2).  FAIL_LATER: no helper could be started, or (H5).  FAIL_AGAIN: cancelled. */
enum fail helper_pool_call(struct helper_pool *pool, const struct helper_call *call, struct failure *why);

struct helper_status {
	unsigned running;
	uint64_t starts[HELPER_ROLES], failures[HELPER_ROLES]; /* since the node started */
	struct failure last;                                   /* FAIL_NONE: none is recent enough to report */
	bool is_lost;                                          /* the spawner has ended */
};

/* Does not block. */
void helper_pool_status(struct helper_pool *pool, struct helper_status *out);

#endif
