#include "node/http/relay_call.h"

#include <zlib.h>

#include "node/worker_call.h"

#include "lib/base/banned.h"

const char *const relay_request_fields[] = { "Authorization",         "Content-Type", "Cookie",
					     "Last-Event-ID",         "Brief",        "Depth",
					     "Destination",           "If-Match",     "If-None-Match",
					     "If-Schedule-Tag-Match", "Overwrite",    "Prefer",
					     "Schedule-Reply",        "User-Agent",   NULL };
const char *const relay_response_fields[] = { "Content-Disposition",
					      "Content-Security-Policy",
					      "Content-Type",
					      "X-Accel-Buffering",
					      "Allow",
					      "ETag",
					      "Preference-Applied",
					      "Schedule-Tag",
					      NULL };

enum fail relay_write_piece(struct pass_conn *c, struct view piece, bool is_compressed, struct failure *why)
{
	uLongf len = compressBound(piece.len);
	uint8_t *packed;
	enum fail f;

	if (!is_compressed || piece.len == 0)
		return pass_write_frame(c, piece, why);
	packed = mem_alloc(len);
	f = compress(packed, &len, piece.at, piece.len) == Z_OK ? pass_write_frame(c, view_of(packed, len), why)
								: fail_with(why, FAIL_LATER, "out of memory");
	mem_free(packed);
	return f;
}

enum fail relay_read_piece(struct pass_conn *c, bool is_compressed, struct buf *out, struct failure *why)
{
	uLongf len = RELAY_PIECE_MAX;
	struct buf packed;
	enum fail f;

	if (!is_compressed)
		return pass_read_frame(c, out, why);
	buf_init(&packed, compressBound(RELAY_PIECE_MAX));
	f = pass_read_frame(c, &packed, why);
	if (f == FAIL_NONE && packed.len > 0) {
		uint8_t *to = buf_reserve(out, len);

		if (to && uncompress(to, &len, packed.at, packed.len) == Z_OK)
			out->len += len;
		else
			f = fail_with(why, FAIL_REFUSED, "the holder's response is malformed");
	}
	buf_finish(&packed);
	return f;
}

struct relay_step {
	bool (*run)(void *ctx);
	void *ctx;
	bool result;
};

static void run_step(struct worker *w, void *ctx, struct worker_call *call)
{
	struct relay_step *s = ctx;

	(void)w;
	s->result = s->run(s->ctx);
	worker_call_done(call);
}

bool relay_try(struct relay_waiter *w, bool (*step)(void *ctx), void *ctx)
{
	struct relay_step s = { step, ctx, false };
	struct clock *clock = clock_system();

	worker_call(w->worker, 1, run_step, &s);
	pthread_mutex_lock(&w->lock);
	if (!s.result && !w->is_woken)
		(void)fiber_cond_wait(&w->woken, &w->lock, clock->steady_ms(clock) + RELAY_POLL_MS);
	w->is_woken = false;
	pthread_mutex_unlock(&w->lock);
	return s.result;
}

void relay_wake(struct relay_waiter *w)
{
	pthread_mutex_lock(&w->lock);
	w->is_woken = true;
	fiber_cond_signal(&w->woken);
	pthread_mutex_unlock(&w->lock);
}
