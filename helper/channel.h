/* helper/channel.h - frames on the stream socket between the node and a helper.
 *
 * A frame is a length of 4 bytes, then that many bytes.  A new helper sends its pid once it is confined.  After
 * that, the node sends two frames, the task with its arguments and the message, and the helper answers with one. */
#ifndef HELPER_CHANNEL_H
#define HELPER_CHANNEL_H

#include <stdatomic.h>
#include <sys/types.h>

#include "lib/base/buf.h"

#define CHANNEL_FRAMES_MAX 2u  /* sent at once */
#define CHANNEL_SLICE_MS   100 /* a wait is long after this time (jobs_begin_long_wait) */
#define CHANNEL_STALL_S    40  /* without any CPU time for the helper; ours */

enum channel_result {
	CHANNEL_OK,
	CHANNEL_CLOSED,
	CHANNEL_TIMEOUT,   /* the helper has stalled, or `left_us` is over */
	CHANNEL_CPU_SPENT, /* `cpu_left_us` is over */
	CHANNEL_CANCELLED,
	CHANNEL_TOO_LONG, /* for the receiving buffer */
};

struct channel {
	int fd;
	bool has_timeout;          /* false: calls block for ever, and the next five are ignored */
	int64_t left_us;           /* how long all further calls may wait together */
	pid_t helper;              /* 0: not known yet */
	int64_t cpu_left_us;       /* how much CPU time it may use meanwhile */
	const atomic_bool *cancel; /* may be NULL */
	bool keeps_thread;         /* no other thread takes the place of a job that waits for long */
	size_t sent;               /* bytes so far */
	int64_t cpu_us;            /* the helper's CPU clock, as last read; 0: not yet */
	int64_t stalled_us;        /* for how long that has stood still */
};

enum channel_result channel_send(struct channel *c, const struct view *frames, unsigned n);
/* Replaces the content of `out` with the next frame. */
enum channel_result channel_receive(struct channel *c, struct buf *out);

#endif
