#include "node/http/transfer.h"

#include "node/http/pages.h"

#include "lib/base/banned.h"

/* Receiving. ------------------------------------------------------------------------------------------------------- */

struct flush {
	struct spool *spool;
	transfer_refusal *refuse;
	enum fail result;
	struct failure why;
};

static void flush(void *ctx)
{
	struct flush *f = ctx;

	f->result = spool_flush(f->spool, &f->why);
}

static void flushed(struct http_exchange *x, void *ctx)
{
	struct flush *f = ctx;

	if (f->result == FAIL_NONE)
		http_resume(x);
	else if (!http_is_answered(x))
		f->refuse(x, 503, "the server cannot write to its disk; try again later");
	mem_free(f);
}

void transfer_receive(struct http_exchange *x, struct spool *spool, struct view piece, transfer_refusal *refuse)
{
	struct flush *f;

	if (!spool_add(spool, piece)) {
		refuse(x, 503, PAGE_NO_MEMORY);
		return;
	}
	if (!spool_is_due(spool))
		return;
	f = mem_zalloc(sizeof(*f));
	*f = (struct flush){ .spool = spool, .refuse = refuse };
	http_pause(x);
	page_work(x, flush, flushed, f);
}

/* Sending. --------------------------------------------------------------------------------------------------------- */

struct download {
	struct http_producer producer; /* first: it is cast back */
	struct http_exchange *x;
	struct transfer_source *source;
	struct http_range rest;
	bool is_reading; /* a job fills `piece` and `result` */
	struct buf piece;
	enum fail result;
};

static void read_piece(void *ctx)
{
	struct download *d = ctx;
	struct failure why;

	d->result = d->source->read(d->source, d->rest.from, &d->piece, &why);
}

static void send_piece(struct http_exchange *x, void *ctx)
{
	struct download *d = ctx;
	const struct view piece = view_sub(buf_view(&d->piece), 0, (size_t)d->rest.len);

	d->is_reading = false;
	d->rest = (struct http_range){ d->rest.from + piece.len, d->rest.len - piece.len };
	if (d->result != FAIL_NONE || !http_send(x, piece))
		http_abort(x);
	else if (d->rest.len == 0)
		http_end(x);
	buf_release(&d->piece);
}

static void more(struct http_producer *p)
{
	struct download *d = (struct download *)p;

	if (d->is_reading)
		return;
	d->is_reading = true;
	page_work(d->x, read_piece, send_piece, d);
}

static void destroy(struct http_producer *p)
{
	struct download *d = (struct download *)p;

	d->source->destroy(d->source);
	mem_free(d);
}

void transfer_stream(struct http_exchange *x, struct http_range part, struct transfer_source *source)
{
	struct download *d;

	if (part.len == 0) {
		source->destroy(source);
		http_end(x);
		return;
	}
	d = mem_alloc(sizeof(*d));
	*d = (struct download){ .producer = { more, destroy }, .x = x, .source = source, .rest = part };
	buf_init(&d->piece, SPOOL_PIECE);
	http_set_producer(x, &d->producer);
}

struct spool_source {
	struct transfer_source source; /* first: it is cast back */
	struct spool *spool;
};

static enum fail read_spool(struct transfer_source *s, uint64_t offset, struct buf *out, struct failure *why)
{
	return spool_read(((struct spool_source *)s)->spool, offset, out, why);
}

static void destroy_spool(struct transfer_source *s)
{
	spool_destroy(&((struct spool_source *)s)->spool);
	mem_free(s);
}

void transfer_send(struct http_exchange *x, unsigned status, const char *type, struct spool **spool)
{
	struct spool_source *s = mem_alloc(sizeof(*s));

	*s = (struct spool_source){ { read_spool, destroy_spool }, *spool };
	*spool = NULL;
	http_begin(x, status, type, spool_len(s->spool));
	transfer_stream(x, (struct http_range){ 0, spool_len(s->spool) }, &s->source);
}
