/* replicate/cluster/trace.h - a live trace of what this node does with a message, for a user who is waiting for it.
 *
 * A trace is a sequence of text lines, kept only while it has a listener.  Thread-safe. */
#ifndef REPLICATE_CLUSTER_TRACE_H
#define REPLICATE_CLUSTER_TRACE_H

#include "lib/base/buf.h"

#define TRACE_UNREAD_MAX 65536u /* bytes of unread lines; further lines are dropped */

struct stories;
struct stories *stories_create(void);
/* Frees `s`, which must have no listeners. */
void stories_destroy(struct stories **s);

/* Adds a line, given without a newline, to the trace of message `id`.  Does not block. */
void trace_printf(struct stories *s, struct view id, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

struct trace_listener;
/* Subscribes to future lines about message `id`. */
struct trace_listener *trace_subscribe(struct stories *s, struct view id);
/* Moves the unread lines to `out`.  If there are none, waits (lib/base/resumable.h) up to `wait_ms` for some. */
void trace_read(struct trace_listener *l, unsigned wait_ms, struct buf *out);
void trace_unsubscribe(struct trace_listener **l);

#endif
