#include "replicate/cluster/trace.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <utlist.h>

#include "lib/base/clock.h"
#include "lib/base/mem.h"
#include "lib/base/resumable.h"

#include "lib/base/banned.h"

#define LINE_MAX_LEN 1024u /* bytes, including the NUL */

struct trace_listener {
	struct stories *all;
	struct trace_listener *prev, *next;
	struct view id;
	struct buf lines;
	struct fiber_cond told;
	struct arena arena;
};

struct stories {
	atomic_uint listeners; /* lets trace_printf skip the lock when there are none */
	pthread_mutex_t lock;
	struct trace_listener *open;
};

struct stories *stories_create(void)
{
	struct stories *s = mem_zalloc(sizeof(*s));

	pthread_mutex_init(&s->lock, NULL);
	return s;
}

void stories_destroy(struct stories **at)
{
	struct stories *s = *at;

	*at = NULL;
	if (!s)
		return;
	pthread_mutex_destroy(&s->lock);
	mem_free(s);
}

void trace_printf(struct stories *s, struct view id, const char *fmt, ...)
{
	char text[LINE_MAX_LEN];
	struct trace_listener *l;
	va_list args;

	if (atomic_load_explicit(&s->listeners, memory_order_relaxed) == 0)
		return;
	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	pthread_mutex_lock(&s->lock);
	DL_FOREACH(s->open, l) {
		if (!view_equal(l->id, id) || l->lines.len + strlen(text) >= TRACE_UNREAD_MAX)
			continue;
		buf_puts(&l->lines, text);
		buf_putc(&l->lines, '\n');
		fiber_cond_signal(&l->told);
	}
	pthread_mutex_unlock(&s->lock);
}

struct trace_listener *trace_subscribe(struct stories *s, struct view id)
{
	struct trace_listener *l = mem_zalloc(sizeof(*l));

	l->all = s;
	arena_init(&l->arena);
	l->id = arena_copy(&l->arena, id);
	buf_init(&l->lines, TRACE_UNREAD_MAX);
	pthread_mutex_lock(&s->lock);
	DL_APPEND(s->open, l);
	atomic_fetch_add(&s->listeners, 1);
	pthread_mutex_unlock(&s->lock);
	return l;
}

struct awaited_lines {
	struct trace_listener *listener;
	int64_t deadline_ms;
};

static void await_lines(void *arg)
{
	const struct awaited_lines *a = arg;
	struct trace_listener *l = a->listener;

	pthread_mutex_lock(&l->all->lock);
	if (l->lines.len == 0)
		(void)fiber_cond_wait(&l->told, &l->all->lock, a->deadline_ms);
	pthread_mutex_unlock(&l->all->lock);
}

void trace_read(struct trace_listener *l, unsigned wait_ms, struct buf *out)
{
	resumable_wait(await_lines, &(struct awaited_lines){ l, clock_system()->steady_ms(clock_system()) + wait_ms });
	pthread_mutex_lock(&l->all->lock);
	buf_put(out, buf_view(&l->lines));
	buf_clear(&l->lines);
	pthread_mutex_unlock(&l->all->lock);
}

void trace_unsubscribe(struct trace_listener **at)
{
	struct trace_listener *l = *at;

	*at = NULL;
	if (!l)
		return;
	pthread_mutex_lock(&l->all->lock);
	DL_DELETE(l->all->open, l);
	atomic_fetch_sub(&l->all->listeners, 1);
	pthread_mutex_unlock(&l->all->lock);
	buf_finish(&l->lines);
	arena_finish(&l->arena);
	mem_free(l);
}
