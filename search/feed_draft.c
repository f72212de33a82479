/* search/feed_draft.c - reads and parses messages in batches, for a new segment and for the summary cache. */
#include "mime/cache_address.h"
#include "mime/excerpt.h"
#include "mime/isolation.h"
#include "mime/outline.h"
#include "search/feed_state.h"

#include "lib/base/banned.h"

#define BATCH_MAX   64u        /* messages */
#define BATCH_BYTES (4u << 20) /* after which a batch ends */

struct batch {
	struct feeding *f;
	struct segment_draft *draft;
	struct failure unavailable; /* why no message can be processed now */
	struct buf octets[BATCH_MAX];
	const struct missing *messages[BATCH_MAX];
	unsigned n;
};

static struct cache_address address_of(const struct feeding *f, const struct missing *m)
{
	return cache_address_of(&(struct message){ .blob = m->blob, .parts = m->parts, .key = m->key },
				f->source->keys);
}

/* The body may leave this disk later, also of a message that no peer has sent an outline for. */
static bool needs_outline(const struct feeding *f, const struct missing *m)
{
	const struct cache_address address = address_of(f, m);

	return f->ix->summarizer && source_has_remote_bodies(f->source) &&
	       !outline_is_kept(summarizer_cache(f->ix->summarizer), &address.id);
}

/* Adds a message to the draft.  True: `out` is its cache entry, and points into `packet`.  A message that cannot be
 * parsed gets TERMS_UNINDEXED: every search reads it, and it is not tried again. */
static bool add_message(struct batch *b, unsigned i, struct buf *packet, struct summary_entry *out)
{
	struct search_index *ix = b->f->ix;
	const struct missing *m = b->messages[i];
	const struct segment_message at = { m->uid, feed_mark_of(&m->blob) };
	const struct extract_request q = { .user = view_str(b->f->m->user->name),
					   .message = buf_view(&b->octets[i]),
					   .with_outline = needs_outline(b->f, m),
					   .stop = &ix->stop };
	struct failure why;
	struct extract e;
	const enum fail fail = ix->extractor.run(ix->extractor.ctx, &q, packet, &e, &why);

	if (fail != FAIL_NONE && fail != FAIL_CORRUPT)
		b->unavailable = why;
	else if (b->draft)
		segment_draft_add(b->draft, at, fail == FAIL_NONE ? e.terms : TERMS_UNINDEXED);
	if (fail == FAIL_NONE)
		*out = (struct summary_entry){
			m->blob, e.summary, e.texts, e.ordering, e.outline, e.header, e.listing
		};
	return fail == FAIL_NONE;
}

static bool is_interrupted(const struct batch *b)
{
	return b->unavailable.class != FAIL_NONE || atomic_load(&b->f->ix->stop);
}

static void index_batch(void *ctx)
{
	struct batch *b = ctx;
	struct search_index *ix = b->f->ix;
	struct summary_entry entries[BATCH_MAX] = { 0 };
	struct buf packets[BATCH_MAX];
	unsigned tried = 0, n = 0;
	struct arena boxes;

	arena_init(&boxes);
	for (; tried < b->n && !is_interrupted(b); tried++) {
		const struct cache_address address = address_of(b->f, b->messages[tried]);

		buf_init(&packets[tried], EXTRACT_LEN_MAX);
		n += add_message(b, tried, &packets[tried], &entries[n]) &&
		     cache_address_prepare(&address, &entries[n], &boxes);
	}
	if (ix->summarizer && !summarizer_put(ix->summarizer, entries, n) && !b->draft)
		(void)fail_with(&b->unavailable, FAIL_LATER, "the summary cache cannot be written");
	arena_finish(&boxes);
	while (tried > 0)
		buf_finish(&packets[--tried]);
}

/* Reads the next batch of messages and advances *next.  Unreadable messages are skipped, and reported in `why`. */
static enum fail read_batch(struct feeding *f, struct batch *b, size_t *next, size_t end, struct failure *why)
{
	enum fail worst = FAIL_NONE;
	size_t octets = 0;

	for (b->n = 0; *next < end && b->n < BATCH_MAX && octets < BATCH_BYTES; ++*next) {
		const struct missing *m = &f->missing[*next];
		struct buf *excerpt = &b->octets[b->n];
		enum fail fail;

		buf_clear(excerpt);
		fail = excerpt_read(f->source, oid_is_none(&m->parts) ? &m->blob : &m->parts, excerpt, why);
		if (fail == FAIL_NOTFOUND && source_is_thin(f->source)) {
			f->n_promised++;
			continue;
		}
		if (!b->draft &&
		    (fail == FAIL_NOTFOUND || fail == FAIL_CORRUPT)) /* deleted meanwhile, or reported as damage */
			continue;
		if (fail != FAIL_NONE) {
			worst = fail;
			continue;
		}
		octets += excerpt->len;
		b->messages[b->n++] = m;
	}
	return worst;
}

enum fail feed_fill_draft(struct feeding *f, struct segment_draft *draft, size_t *next, size_t end, struct failure *why)
{
	struct batch *b = mem_zalloc(sizeof(*b));
	enum fail worst = FAIL_NONE;
	struct parse_scope scope;

	b->f = f;
	b->draft = draft;
	for (unsigned i = 0; i < BATCH_MAX; i++)
		buf_init(&b->octets[i], SIZE_MAX);
	parse_scope_enter(&scope, view_str(f->m->user->name));
	while (*next < end && !(draft && segment_draft_is_full(draft)) && !is_interrupted(b)) {
		enum fail fail = read_batch(f, b, next, end, why);

		worst = fail == FAIL_NONE ? worst : fail;
		search_run_low_priority(f->ix, index_batch, b);
	}
	parse_scope_leave(&scope);
	if (b->unavailable.class != FAIL_NONE) {
		worst = fail_with(why, b->unavailable.class, "%s", b->unavailable.text);
		f->has_halted = true;
	}
	for (unsigned i = 0; i < BATCH_MAX; i++)
		buf_finish(&b->octets[i]);
	mem_free(b);
	return atomic_load(&f->ix->stop) ? feed_stopped(why) : worst;
}
