#include "httpd/relayed.h"

#include "httpd/session.h"

#include "lib/base/banned.h"

/* The exchange is kept where HTTP/1.1 has its only one, so it ends with the session. */
static struct http_exchange *exchange_of(struct http_session *s)
{
	if (!s->one.now)
		s->one.now = exchange_create(s);
	return s->one.now;
}

void http_relayed_add_field(struct http_session *s, const char *name, struct view value)
{
	struct http_exchange *x = exchange_of(s);

	(void)exchange_add_field(x, arena_copy(&x->arena, view_str(name)), arena_copy(&x->arena, value));
}

void http_relayed_begin(struct http_session *s, struct view method, struct view target, uint64_t length)
{
	struct http_exchange *x = exchange_of(s);

	serve_begin(x, &(struct head){ .method = arena_copy(&x->arena, method),
				       .target = arena_copy(&x->arena, target),
				       .length = length });
}

bool http_relayed_put(struct http_session *s, struct view piece)
{
	struct http_exchange *x = s->one.now;

	if (x->is_paused)
		return false;
	if (piece.len > 0)
		serve_body(x, piece);
	else
		serve_end(x);
	return true;
}

unsigned http_relayed_status(struct http_session *s, uint64_t *length)
{
	*length = s->one.now->length;
	return s->one.now->status;
}

struct view http_relayed_field(const struct http_session *s, const char *name)
{
	const struct http_exchange *x = s->one.now;

	for (unsigned i = 0; i < x->n_response_fields; i++)
		if (view_equal_nocase(x->response_fields[i].name, view_str(name)))
			return x->response_fields[i].value;
	return VIEW_NONE;
}

enum http_progress http_relayed_pull(struct http_session *s, struct buf *out)
{
	struct http_exchange *x = s->one.now;
	struct view piece;

	(void)exchange_ask_more(x);
	piece = view_sub(exchange_unsent(x), 0, out->max - out->len);
	buf_put(out, piece);
	exchange_pulled(x, piece.len);
	if (!exchange_is_sent(x))
		return HTTP_GOES_ON;
	session_log_exchange(s, x);
	return x->is_aborted ? HTTP_ABORTED : HTTP_COMPLETE;
}
