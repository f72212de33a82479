/* replicate/bodies.c - transfers promised bodies and outlines (bodies.h; docs/internals/replication.md, "Thin nodes").
 *
 * A want is queued, then asked of a link range by range, then stored by a job.
 *
 * (B1) There is one want per object, however many readers wait for it.  It keeps the bytes that have arrived when its
 *      link ends, so a transfer continues after a reconnect.
 * (B2) A peer answers in order, so a reader waits for all that was asked before.  A link therefore has no more in
 *      flight than it delivers in about a second, and nothing is prefetched while a reader waits or trees are fetched.
 * (B3) Of the readers' wants, the one with the fewest bytes to come is next.
 * (B4) No deadline applies while bytes arrive.  A silent link ends, and its wants go to the next.
 * (B5) While the data directory is a tenth above its bound, new reads wait for the eviction.  If one wait is in vain,
 *      none follows until the directory is below that again.
 * (B6) A server that does not hold the account is asked last.  It may be a former holder. */
#include "replicate/bodies.h"

#include <uthash.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "mime/outline.h"
#include "objstore/evict.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define WINDOW_INITIAL (16u << 10) /* bytes in flight: about two seconds at 56 kbit/s */
#define WINDOW_MIN     (4u << 10)
#define WINDOW_MAX     WIRE_PIECE_MAX
#define GROW_BELOW_MS  1000 /* latency of an answer */
#define SHRINK_FROM_MS 2500
#define COST_MIN       1024u      /* bytes that a want counts for, also if its size is unknown */
#define UNSTORED_MAX   (8u << 20) /* bytes that wait for the disk before prefetching pauses */
#define STALLED_MS     60000      /* without a byte of an answer */
#define EVICTION_MS    20000      /* that readers wait for an eviction; ours: below clients' timeouts */
#define FRAME_WANTS    (WINDOW_MAX / COST_MIN)

struct body_key {
	struct oid id;
	uint8_t is_outline;
};

struct body_want {
	UT_hash_handle hh;
	struct body_key key;
	struct body_want *prev, *next; /* in the list that `state` implies */
	enum { BODY_QUEUED, BODY_ASKED, BODY_ARRIVED } state;
	struct oid message;        /* whose outline it is */
	enum prefetch_stage stage; /* if it is not urgent */
	bool is_urgent;            /* a reader waits */
	uint64_t size;             /* bytes; 0: unknown */
	struct buf bytes;
	uint64_t tried;   /* a bit for each slot whose peer lacks it */
	uint64_t avoided; /* (B6) likewise */
	/* While it is asked: */
	bool was_urgent;
	uint64_t number;
	size_t cost;
	int64_t asked_ms;
	enum fail result; /* of the job */
	char user[];      /* whose message it is */
};

struct bodies {
	struct peers *peers;
	struct body_want *table;
	struct body_want *urgent, *ahead; /* queued: for readers (B3), and for the prefetch */
	struct body_want *arrived;        /* complete, for the next job */
	struct body_want *storing;        /* the job's */
	uint64_t total, unstored;         /* bytes of all wants, and of the last two lists */
	struct need *needs;
	struct need *deferred; /* (B5) oldest first */
	int64_t deferred_ms;   /* monotonic: the end of their wait; 0: the directory was below the limit */
	struct job job;
	struct failure why; /* of the job */
};

/* Wants. ----------------------------------------------------------------------------------------------------------- */

static uint64_t remaining(const struct body_want *w)
{
	return w->size - w->bytes.len;
}

static int compare_remaining(const struct body_want *a, const struct body_want *b)
{
	return remaining(a) > remaining(b) ? 1 : -1;
}

static void enqueue(struct bodies *b, struct body_want *w)
{
	w->state = BODY_QUEUED;
	if (w->is_urgent)
		DL_INSERT_INORDER(b->urgent, w, compare_remaining);
	else
		DL_PREPEND(b->ahead, w);
}

static void dequeue(struct bodies *b, struct body_want *w)
{
	struct body_want **queue = w->is_urgent ? &b->urgent : &b->ahead;

	DL_DELETE(*queue, w);
}

static struct body_want *find_want(const struct bodies *b, const struct oid *id, bool is_outline)
{
	struct body_key key = { *id, is_outline };
	struct body_want *w;

	HASH_FIND(hh, b->table, &key, sizeof(key), w);
	return w;
}

/* Queues a want for a body, or, with `message`, for an outline. */
static struct body_want *want_create(struct bodies *b, const struct oid *id, const struct oid *message, uint64_t size,
				     uint64_t avoided, struct view user)
{
	struct body_want *w = mem_zalloc(sizeof(*w) + user.len + 1);

	if (user.len > 0)
		memcpy(w->user, user.at, user.len);
	w->key = (struct body_key){ *id, message != NULL };
	if (message)
		w->message = *message;
	w->size = size;
	w->avoided = avoided;
	w->stage = PREFETCH_ATTACHMENT;
	buf_init(&w->bytes, OBJECT_LEN_MAX);
	HASH_ADD(hh, b->table, key, sizeof(w->key), w);
	b->total += size;
	enqueue(b, w);
	return w;
}

/* `w` is in no list. */
static void want_destroy(struct bodies *b, struct body_want *w)
{
	HASH_DELETE(hh, b->table, w);
	b->total -= w->size;
	buf_finish(&w->bytes);
	mem_free(w);
}

static void set_urgent(struct bodies *b, struct body_want *w, bool is_urgent)
{
	if (w->state == BODY_QUEUED)
		dequeue(b, w);
	w->is_urgent = is_urgent;
	if (w->state == BODY_QUEUED)
		enqueue(b, w);
}

static bool is_stored(const struct bodies *b, const struct oid *id, const struct oid *message)
{
	const struct peers_options *o = &b->peers->o;

	return message ? outline_is_kept(summarizer_cache(o->summarizer), message) : objstore_has(o->store, id);
}

/* Readers. --------------------------------------------------------------------------------------------------------- */

static bool is_open(const struct bodies *b, const struct need *n)
{
	for (unsigned i = 0; i < n->n; i++) {
		const struct body_want *w = n->came[i] ? NULL : find_want(b, &n->ids[i], n->outlines != NULL);

		if (w && w->is_urgent)
			return true;
	}
	return false;
}

static void note_stored(struct bodies *b, const struct body_want *w)
{
	for (struct need *n = b->needs; n; n = n->next)
		for (unsigned i = 0; i < n->n && w->key.is_outline == (n->outlines != NULL); i++)
			n->came[i] |= oid_equal(&n->ids[i], &w->key.id);
}

/* A need's owner may bring the next at once, so the list is searched anew each time.  If the disk has failed, a repair
 * would only transfer the same bytes again. */
static void answer_needs(struct bodies *b, bool has_disk_failed)
{
	struct need *n = b->needs;

	while (n) {
		if (is_open(b, n)) {
			n = n->next;
			continue;
		}
		LL_DELETE(b->needs, n);
		if (n->outlines || has_disk_failed)
			n->done(n);
		else
			need_repair(b->peers, n);
		n = b->needs;
	}
}

static void begin_need(struct bodies *b, struct need *n)
{
	const uint64_t avoided = prefetch_non_holders(b->peers->prefetch, NULL);

	for (unsigned i = 0; i < n->n && (!n->outlines || b->peers->o.summarizer); i++) {
		const struct oid *message = n->outlines ? &n->outlines[i] : NULL;
		struct body_want *w = find_want(b, &n->ids[i], message != NULL);

		if (!w && !is_stored(b, &n->ids[i], message))
			w = want_create(b, &n->ids[i], message, 0, avoided, n->user);
		if (w)
			set_urgent(b, w, true);
		else
			n->came[i] = message || n->are_promised; /* otherwise the stored copy may be damaged */
	}
	LL_PREPEND(b->needs, n);
}

/* (B5) Without a server, nothing is dropped, and nothing can be fetched. */
static bool awaits_eviction(struct bodies *b)
{
	if (objstore_prefetch_budget(b->peers->o.store).for_new > 0) {
		b->deferred_ms = 0;
		return false;
	}
	if (!bodies_supplier(b->peers, 0))
		return false;
	if (!b->deferred_ms)
		b->deferred_ms = peers_now_ms(b->peers) + EVICTION_MS;
	return peers_now_ms(b->peers) < b->deferred_ms;
}

static void begin_deferred(struct bodies *b)
{
	if (!b->deferred || awaits_eviction(b))
		return;
	while (b->deferred) {
		struct need *n = b->deferred;

		LL_DELETE(b->deferred, n);
		begin_need(b, n);
	}
}

void bodies_need(struct bodies *b, struct need *n)
{
	if (n->are_promised && !n->outlines)
		LL_APPEND(b->deferred, n);
	else
		begin_need(b, n);
	bodies_run(b);
}

/* Storing. --------------------------------------------------------------------------------------------------------- */

static struct bodies *bodies_of(struct job *j)
{
	return (struct bodies *)((uint8_t *)j - offsetof(struct bodies, job));
}

static void set_results(struct bodies *b, bool of_outlines, enum fail result)
{
	for (struct body_want *w = b->storing; w; w = w->next)
		if (w->key.is_outline == of_outlines && w->result == FAIL_NONE)
			w->result = result;
}

static void store_outlines(struct bodies *b)
{
	struct received_outline *all = NULL;
	size_t n = 0;

	for (const struct body_want *w = b->storing; w; w = w->next) {
		if (!w->key.is_outline)
			continue;
		all = mem_grow(all, n + 1, sizeof(all[0]));
		all[n++] = (struct received_outline){ w->message, buf_view(&w->bytes), view_str(w->user) };
	}
	if (n > 0)
		set_results(b, true, outline_keep(b->peers->o.summarizer, all, n, &b->why));
	mem_free(all);
}

static void store_bodies(struct bodies *b)
{
	struct change *c = change_create();

	for (struct body_want *w = b->storing; w; w = w->next) {
		struct blob *blob;

		if (w->key.is_outline)
			continue;
		blob = blob_create(buf_view(&w->bytes));
		if (oid_equal(&blob->id, &w->key.id))
			change_add_blob(c, blob);
		else
			w->result = fail_with(&b->why, FAIL_REFUSED, "object %s hashes to %s", oid_hex(&w->key.id).s,
					      oid_hex(&blob->id).s);
		blob_unref(&blob);
	}
	if (c->n_blobs > 0)
		set_results(b, false, objstore_commit(b->peers->o.store, c, &b->why));
	change_destroy(&c);
}

static void work_store(struct job *j)
{
	store_outlines(bodies_of(j));
	store_bodies(bodies_of(j));
}

static void stored(struct job *j)
{
	struct bodies *b = bodies_of(j);
	bool has_failed = false, has_disk_failed = false;

	b->peers->jobs--;
	while (b->storing) {
		struct body_want *w = b->storing;

		DL_DELETE(b->storing, w);
		if (w->result == FAIL_NONE)
			note_stored(b, w);
		has_failed |= w->result != FAIL_NONE;
		has_disk_failed |= w->result != FAIL_NONE && w->result != FAIL_REFUSED;
		b->unstored -= w->size;
		want_destroy(b, w);
	}
	prefetch_note_stored(b->peers->prefetch);
	prefetch_note_result(b->peers->prefetch, has_failed ? &b->why : NULL);
	if (has_failed)
		log_say(LOG_WARN, "prefetch-failed", "error", b->why.text, NULL);
	if (has_disk_failed)
		prefetch_pause(b->peers->prefetch);
	else if (has_failed)
		prefetch_note_miss(b->peers->prefetch);
	answer_needs(b, has_disk_failed);
	bodies_run(b);
}

static void start_storing(struct bodies *b)
{
	if (b->storing || !b->arrived)
		return;
	b->storing = b->arrived;
	b->arrived = NULL;
	b->peers->jobs++;
	b->job = (struct job){ .work = work_store, .done = stored, .home = b->peers->o.home };
	jobs_submit(b->peers->o.jobs, &b->job);
}

/* Asking. ---------------------------------------------------------------------------------------------------------- */

/* A node that holds all users comes before one that holds some. */
struct link *bodies_supplier(const struct peers *p, uint64_t tried)
{
	struct link *best = NULL;

	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct link *l = p->slots[slot];

		if (!l || l->over || l->thin || tried >> slot & 1)
			continue;
		if (!best || (best->member.limited && !l->member.limited))
			best = l;
	}
	return best;
}

/* (B6) */
static struct link *supplier_of(const struct bodies *b, const struct body_want *w)
{
	struct link *l = bodies_supplier(b->peers, w->tried | w->avoided);

	return l ? l : bodies_supplier(b->peers, w->tried);
}

static size_t window_limit(const struct link *l)
{
	return l->window.limit ? l->window.limit : WINDOW_INITIAL;
}

static struct wire_want ask(struct bodies *b, struct link *l, struct body_want *w)
{
	size_t limit = window_limit(l);

	dequeue(b, w);
	w->state = BODY_ASKED;
	w->was_urgent = w->is_urgent;
	w->number = ++l->asks;
	w->asked_ms = peers_now_ms(b->peers);
	w->cost = remaining(w) < COST_MIN ? COST_MIN : remaining(w) < limit ? remaining(w) : limit;
	DL_APPEND(l->window.asked, w);
	l->window.in_flight += w->cost;
	l->window.n_urgent += w->is_urgent;
	if (w->key.is_outline)
		return (struct wire_want){ .id = w->key.id, .form = WANT_OUTLINE };
	return (struct wire_want){ .id = w->key.id, .from = w->bytes.len, .form = WANT_RANGE, .max = (uint32_t)limit };
}

/* Returns the next want of the prefetch.  A large transfer yields to an earlier stage. */
static struct body_want *next_ahead(struct bodies *b)
{
	struct prefetch_item item;
	uint64_t avoided;

	while (prefetch_next(b->peers->prefetch, b->ahead ? b->ahead->stage : PREFETCH_STAGES, b->total, &item)) {
		const struct oid *message = oid_is_none(&item.message) ? NULL : &item.message;

		if (find_want(b, &item.id, message != NULL) || is_stored(b, &item.id, message))
			continue;
		avoided = prefetch_non_holders(b->peers->prefetch, item.account);
		want_create(b, &item.id, message, item.size, avoided, prefetch_user(item.account))->stage = item.stage;
		break;
	}
	return b->ahead;
}

static struct body_want *next_urgent(struct bodies *b)
{
	return b->urgent;
}

/* Asks for the wants that next() yields, in one frame, until they cost `bytes` or need another link. */
static void ask_batch(struct bodies *b, struct link *l, struct body_want *(*next)(struct bodies *b), size_t bytes)
{
	struct wire_want *wants = mem_array(FRAME_WANTS, sizeof(wants[0]));
	size_t end = l->window.in_flight + bytes;
	struct body_want *w;
	unsigned n = 0;

	while (l->window.in_flight < end && (w = next(b)) && supplier_of(b, w) == l)
		wants[n++] = ask(b, l, w);
	if (n > 0) {
		link_put(l, &(struct wire_message){ .type = WIRE_WANT, .wants = wants, .n = n });
		link_owed(l);
	}
	mem_free(wants);
}

/* A missing outline is no failure: a message with a huge header has none. */
static void note_lacking(struct bodies *b, const struct body_want *w)
{
	struct failure why;

	prefetch_note_miss(b->peers->prefetch);
	if (w->key.is_outline)
		return;
	(void)fail_with(&why, FAIL_NOTFOUND, "no connected server has object %s", oid_hex(&w->key.id).s);
	prefetch_note_result(b->peers->prefetch, &why);
}

/* Gives up the queued wants that no link can supply.  What has partly arrived waits for a reconnect (B1). */
static void drop_hopeless(struct bodies *b)
{
	struct body_want *w, *next;

	DL_FOREACH_SAFE(b->urgent, w, next) {
		if (bodies_supplier(b->peers, w->tried))
			continue;
		if (w->bytes.len > 0 && b->total <= NEED_HELD_MAX + w->size) {
			set_urgent(b, w, false);
			continue;
		}
		dequeue(b, w);
		want_destroy(b, w);
		prefetch_note_miss(b->peers->prefetch); /* it may have been the prefetch's too */
	}
	DL_FOREACH_SAFE(b->ahead, w, next) {
		if (!w->tried || bodies_supplier(b->peers, w->tried))
			continue;
		note_lacking(b, w);
		dequeue(b, w);
		want_destroy(b, w);
	}
}

/* (B2) The window is refilled when half of it is free, so that answers are large enough to compress well. */
static void refill_window(struct bodies *b, struct link *l)
{
	if (l->fetches || l->window.n_urgent > 0 || b->unstored > UNSTORED_MAX)
		return;
	if (l->window.in_flight <= window_limit(l) / 2)
		ask_batch(b, l, next_ahead, window_limit(l) - l->window.in_flight);
	if (!l->window.asked)
		l->window.limit = 0; /* the link may be slower next time */
}

/* Goes on for as long as the next want is for another link. */
static void prefetch_more(struct bodies *b)
{
	struct link *l = b->ahead ? supplier_of(b, b->ahead) : bodies_supplier(b->peers, 0);

	for (const struct link *last = NULL; l && l != last; l = b->ahead ? supplier_of(b, b->ahead) : NULL) {
		refill_window(b, l);
		last = l;
	}
}

void bodies_run(struct bodies *b)
{
	struct link *l;

	begin_deferred(b);
	drop_hopeless(b);
	l = b->urgent ? supplier_of(b, b->urgent) : NULL;
	if (l && l->window.n_urgent == 0)
		ask_batch(b, l, next_urgent, window_limit(l));
	else if (!l)
		prefetch_more(b);
	start_storing(b);
	answer_needs(b, false);
}

bool bodies_are_idle(const struct bodies *b)
{
	return !b->table && !b->deferred;
}

uint64_t bodies_backlog(const struct bodies *b, uint64_t *bytes)
{
	*bytes = 0;
	for (const struct body_want *w = b->table; w; w = w->hh.next)
		*bytes += remaining(w);
	return HASH_COUNT(b->table);
}

/* Answers. --------------------------------------------------------------------------------------------------------- */

uint64_t bodies_next_answer(const struct link *l)
{
	return l->window.asked ? l->window.asked->number : UINT64_MAX;
}

static void leave_window(struct link *l, struct body_want *w)
{
	DL_DELETE(l->window.asked, w);
	l->window.in_flight -= w->cost;
	l->window.n_urgent -= w->was_urgent;
}

/* (B2) */
static void adapt_window(struct link *l, const struct body_want *w)
{
	int64_t latency_ms = peers_now_ms(l->peers) - w->asked_ms;
	size_t limit = window_limit(l);

	if (latency_ms < GROW_BELOW_MS)
		limit = limit + w->cost < WINDOW_MAX ? limit + w->cost : WINDOW_MAX;
	else if (latency_ms >= SHRINK_FROM_MS)
		limit = limit > WINDOW_MIN + w->cost / 2 ? limit - w->cost / 2 : WINDOW_MIN;
	l->window.limit = limit;
}

static bool is_answer_to(const struct wire_object *o, const struct body_want *w)
{
	if (!oid_equal(&o->id, &w->key.id) || o->lacking)
		return oid_equal(&o->id, &w->key.id);
	if (o->is_delta || o->from != w->bytes.len || (o->from > 0 && o->len != w->size))
		return false;
	return o->from + o->octets.len == o->len || (!w->key.is_outline && o->octets.len >= WIRE_RANGE_MIN);
}

void bodies_take_answer(struct link *l, const struct wire_object *o)
{
	struct bodies *b = l->peers->bodies;
	struct body_want *w = l->window.asked;

	if (!is_answer_to(o, w)) {
		link_end(l, true, "object %s was not requested in this form", oid_hex(&o->id).s);
		return;
	}
	leave_window(l, w);
	adapt_window(l, w);
	if (o->lacking || o->type != OBJECT_BLOB) {
		w->tried |= UINT64_C(1) << l->slot;
		enqueue(b, w);
		return;
	}
	b->total += o->len - w->size;
	w->size = o->len;
	buf_put(&w->bytes, o->octets);
	if (remaining(w) > 0) {
		enqueue(b, w);
		return;
	}
	w->state = BODY_ARRIVED;
	b->unstored += w->size;
	DL_APPEND(b->arrived, w);
}

void bodies_link_closed(struct link *l)
{
	struct bodies *b = l->peers->bodies;

	while (l->window.asked) {
		struct body_want *w = l->window.asked->prev;

		leave_window(l, w);
		enqueue(b, w);
	}
	for (struct body_want *w = b->table; w && l->slot != SLOT_NONE; w = w->hh.next) {
		w->tried &= ~(UINT64_C(1) << l->slot);
		w->avoided &= ~(UINT64_C(1) << l->slot);
	}
}

void bodies_link_tick(struct link *l, int64_t now)
{
	const struct body_want *w = l->window.asked;

	if (w && now - w->asked_ms > STALLED_MS && now - l->progress_ms > STALLED_MS)
		link_end(l, true, "requested objects have not arrived for %d seconds", STALLED_MS / 1000);
}

struct bodies *bodies_create(struct peers *p)
{
	struct bodies *b = mem_zalloc(sizeof(*b));

	b->peers = p;
	return b;
}

void bodies_destroy(struct bodies **at)
{
	struct bodies *b = *at;
	struct body_want *w, *next;

	*at = NULL;
	if (!b)
		return;
	w = b->table;
	HASH_CLEAR(hh, b->table);
	for (; w; w = next) {
		next = w->hh.next;
		buf_finish(&w->bytes);
		mem_free(w);
	}
	mem_free(b);
}
