/* node/http/stream.c - a response that blocking code writes (stream.h).
 *
 * The writer appends to `pending`, and posts a task to the exchange's thread, which moves those bytes to the exchange
 * once it has asked for more.  The end of the job arrives by the same queue, so it follows the last task. */
#include "node/http/stream.h"

#include "node/http/api.h"
#include "node/requests.h"
#include "node/worker.h"

#include "lib/base/banned.h"

#define PIECE_LEN 131072u /* bytes in `pending`; ours: several fit into HTTP_HELD_MAX */
#define POLL_MS   500     /* between a waiting writer's checks for a client that has gone */

struct stream {
	struct job job; /* first: it is cast back */
	struct task task;
	struct http_producer producer;
	struct node *node;
	struct stream_writer writer;
	enum fail result;
	struct failure why;
	atomic_bool is_closed;

	/* Of the exchange's thread: */
	struct http_exchange *x;
	bool has_begun, wants_more;

	pthread_mutex_t lock; /* guards the rest */
	struct fiber_cond emptied;
	struct buf pending;
	bool is_posted;
};

#define STREAM_OF(at, member) ((struct stream *)((char *)(at) - offsetof(struct stream, member)))

/* The writer's thread. --------------------------------------------------------------------------------------------- */

bool stream_is_closed(struct stream *s)
{
	if (atomic_load(&s->node->draining))
		atomic_store(&s->is_closed, true);
	return atomic_load(&s->is_closed);
}

static void post(struct stream *s)
{
	if (!s->is_posted)
		runq_post(s->job.home, &s->task);
	s->is_posted = true;
}

static void await_space(struct stream *s)
{
	struct clock *clock = clock_system();
	const int64_t deadline_ms = clock->steady_ms(clock) + STREAM_STALL_MS;

	while (s->pending.len == PIECE_LEN && !stream_is_closed(s)) {
		const int64_t now_ms = clock->steady_ms(clock);

		if (now_ms >= deadline_ms)
			atomic_store(&s->is_closed, true);
		else if (!fiber_cond_wait(&s->emptied, &s->lock, now_ms + POLL_MS))
			post(s);
	}
}

void stream_put(struct stream *s, struct view bytes)
{
	pthread_mutex_lock(&s->lock);
	while (bytes.len > 0 && !stream_is_closed(s)) {
		const struct view piece = view_sub(bytes, 0, PIECE_LEN - s->pending.len);

		buf_put(&s->pending, piece);
		bytes = view_from(bytes, piece.len);
		post(s);
		await_space(s);
	}
	pthread_mutex_unlock(&s->lock);
}

static void run_writer(struct job *j)
{
	struct stream *s = (struct stream *)j;

	s->result = s->writer.write(s, s->writer.ctx, &s->why);
	if (s->result == FAIL_NONE && atomic_load(&s->is_closed))
		s->result = fail_with(&s->why, FAIL_LATER, "the transfer was interrupted");
	page_end_slow_work(s->node);
}

/* The exchange's thread. ------------------------------------------------------------------------------------------- */

static void send_pending(struct stream *s)
{
	struct buf piece;

	pthread_mutex_lock(&s->lock);
	piece = s->pending;
	buf_init(&s->pending, PIECE_LEN);
	fiber_cond_signal(&s->emptied);
	pthread_mutex_unlock(&s->lock);
	s->wants_more = piece.len == 0;
	if (piece.len > 0 && !http_send(s->x, buf_view(&piece)))
		atomic_store(&s->is_closed, true);
	buf_finish(&piece);
}

static void more(struct http_producer *p)
{
	send_pending(STREAM_OF(p, producer));
}

static void destroy(struct http_producer *p)
{
	struct stream *s = STREAM_OF(p, producer);

	buf_finish(&s->pending);
	pthread_mutex_destroy(&s->lock);
	mem_free(s);
}

static void begin_response(struct stream *s)
{
	struct buf field;

	if (s->has_begun || http_is_answered(s->x))
		return;
	buf_init(&field, SIZE_MAX);
	buf_printf(&field, "attachment; filename=\"%.*s\"", VIEW_FMT(s->writer.file_name));
	if (s->writer.file_name.len > 0)
		http_set_field(s->x, "Content-Disposition", buf_view(&field));
	buf_finish(&field);
	s->has_begun = s->wants_more = true;
	http_begin(s->x, 200, s->writer.type, HTTP_UNKNOWN);
}

static void on_posted(struct task *t)
{
	struct stream *s = STREAM_OF(t, task);

	pthread_mutex_lock(&s->lock);
	s->is_posted = false;
	pthread_mutex_unlock(&s->lock);
	begin_response(s);
	if (!s->has_begun || http_is_gone(s->x))
		atomic_store(&s->is_closed, true);
	else if (s->wants_more)
		send_pending(s);
}

static void on_written(struct job *j)
{
	struct stream *s = (struct stream *)j;

	if (s->result == FAIL_NONE)
		begin_response(s);
	if (s->has_begun && s->result == FAIL_NONE) {
		send_pending(s);
		http_end(s->x);
	} else if (s->has_begun) {
		buf_clear(&s->pending);
		http_abort(s->x);
	} else if (!http_is_answered(s->x)) {
		api_refuse(s->x, 503, s->why.text);
	}
	page_release(s->node, s->x);
}

void stream_answer(struct http_exchange *x, const struct stream_writer *writer)
{
	struct worker *w = page_worker(x);
	struct stream *s;

	if (!page_begin_slow_work(w->node)) {
		api_refuse(x, 503, "this node is shutting down; try again in a moment");
		return;
	}
	s = mem_zalloc(sizeof(*s));
	s->job = (struct job){ .work = run_writer, .done = on_written, .home = &w->q };
	s->task.run = on_posted;
	s->producer = (struct http_producer){ more, destroy };
	s->node = w->node;
	s->writer = *writer;
	s->x = x;
	pthread_mutex_init(&s->lock, NULL);
	buf_init(&s->pending, PIECE_LEN);
	http_set_producer(x, &s->producer);
	page_hold(x);
	resumable_submit(w->node->requests->slow_commands, &s->job);
}
