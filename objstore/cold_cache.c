/* objstore/cold_cache.c - a list in order of use (cold_cache.h).  Ranges are long, so it is short. */
#include "objstore/cold_cache.h"

#include <utlist.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define USUAL_BYTES (64u << 20)
#define BURST_BYTES (256u << 20) /* several sessions may each need all pieces of a large message */
#define BURST_MS    30000        /* a range that was used so lately may still be needed */
#define COST_MIN    (64u << 10)  /* bytes that a range counts for, which bounds their number */

struct cold_range {
	struct cold_range *prev, *next;
	struct oid pack;
	int64_t used_ms;
	uint64_t at;
	size_t len;
	uint8_t bytes[] COUNTED_BY(len);
};

static size_t cost_of(const struct cold_range *r)
{
	return r->len > COST_MIN ? r->len : COST_MIN;
}

static void unlink_range(struct cold_cache *c, struct cold_range *r)
{
	DL_DELETE(c->ranges, r);
	c->bytes -= cost_of(r);
}

static void link_first(struct cold_cache *c, struct cold_range *r)
{
	r->used_ms = c->clock->steady_ms(c->clock);
	DL_PREPEND(c->ranges, r);
	c->bytes += cost_of(r);
}

void cold_cache_init(struct cold_cache *c, struct clock *clock)
{
	*c = (struct cold_cache){ .clock = clock };
	pthread_mutex_init(&c->lock, NULL);
}

void cold_cache_finish(struct cold_cache *c)
{
	for (struct cold_range *r = c->ranges, *next; r; r = next) {
		next = r->next;
		mem_free(r);
	}
	pthread_mutex_destroy(&c->lock);
}

bool cold_cache_copy(struct cold_cache *c, const struct oid *pack, uint64_t at, size_t len, struct buf *out)
{
	struct cold_range *r;

	pthread_mutex_lock(&c->lock);
	r = c->ranges;
	while (r && !(r->at <= at && at + len <= r->at + r->len && oid_equal(&r->pack, pack)))
		r = r->next;
	if (r) {
		buf_put(out, view_of(r->bytes + (at - r->at), len));
		unlink_range(c, r);
		link_first(c, r);
	}
	pthread_mutex_unlock(&c->lock);
	return r;
}

void cold_cache_trim(struct cold_cache *c)
{
	const int64_t now_ms = c->clock->steady_ms(c->clock);

	pthread_mutex_lock(&c->lock);
	while (c->ranges && c->bytes > (now_ms - c->ranges->prev->used_ms < BURST_MS ? BURST_BYTES : USUAL_BYTES)) {
		struct cold_range *oldest = c->ranges->prev;

		unlink_range(c, oldest);
		mem_free(oldest);
	}
	pthread_mutex_unlock(&c->lock);
}

void cold_cache_add(struct cold_cache *c, const struct oid *pack, uint64_t at, struct view bytes)
{
	struct cold_range *r = mem_alloc(sizeof(*r) + bytes.len);

	*r = (struct cold_range){ .pack = *pack, .at = at, .len = bytes.len };
	memcpy(r->bytes, bytes.at, bytes.len);
	pthread_mutex_lock(&c->lock);
	link_first(c, r);
	pthread_mutex_unlock(&c->lock);
	cold_cache_trim(c);
}

void cold_cache_forget(struct cold_cache *c, const struct oid *pack)
{
	pthread_mutex_lock(&c->lock);
	for (struct cold_range *r = c->ranges, *next; r; r = next) {
		next = r->next;
		if (pack && !oid_equal(&r->pack, pack))
			continue;
		unlink_range(c, r);
		mem_free(r);
	}
	pthread_mutex_unlock(&c->lock);
}
