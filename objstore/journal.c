/* objstore/journal.c - which segments there are, and what becomes of each.
 *
 * Files are journal/NNNNNNNN, a number in hexadecimal.  A segment is spare (spares.c), then live: the newest live one,
 * `current`, is appended to, the others are full and wait to be collected.  Then it is blank and spare again, or removed.
 *
 * (N1) Segments are read back in the order of their lives.  A batch whose sequence a later life begins at or below is
 *      what a failed write left, and never was.
 * (N2) Nothing is appended after a failed write or sync until the acknowledged batches of the segment were read from
 *      the device and found whole; then the same octets are written again, and if that fails too, another segment.
 * (N3) A segment gets a new life only when the index names nothing in it and nobody reads it.
 * (N4) Before reading back, what a killed process had not synced is, and what a failed sync left in memory alone is
 *      forgotten: what is found then is on the device, and as durable as it will look.
 * (N5) Once the header of a life may be on the device, even if writing it failed, no earlier life gets a batch: by
 * (N1), it would not count. */
#include "objstore/journal.h"

#include <assert.h>

#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "objstore/octets.h"
#include "objstore/spares.h"

#include "lib/base/banned.h"

#define TRIES_AT_ONE 2u /* at one place, before another segment is taken */

/* Reading back ---------------------------------------------------------------------------------------------------- */

struct names {
	struct journal *j;
	char (*tmp)[64];
	size_t n_tmp;
};

static void note_name(void *ctx, const char *name)
{
	struct names *names = ctx;
	struct view v = view_str(name);
	uint64_t number;

	if (v.len == 8 && view_hex(v, UINT32_MAX, &number)) {
		struct segment *s = segment_create((uint32_t)number);

		if (!segment_add(names->j, s))
			segment_destroy(names->j, &s);
		else if (number >= names->j->number)
			names->j->number = (uint32_t)number + 1;
	} else if (v.len < 50 && v.len > 4 && view_equal(view_from(v, v.len - 4), VIEW(".tmp"))) {
		names->tmp = mem_grow(names->tmp, names->n_tmp + 1, sizeof(names->tmp[0]));
		snprintf(names->tmp[names->n_tmp++], sizeof(names->tmp[0]), JOURNAL_FOLDER "/%s", name);
	}
}

static enum fail open_segment(struct journal *j, struct segment *s, struct failure *why)
{
	struct disk *d = j->disk;
	enum fail result = d->open(d, s->path, DISK_WRITE, &s->file, why);

	if (!result)
		result = d->sync(d, s->file, why); /* (N4) */
	if (!result)
		result = d->length(d, s->file, &s->len, why);
	if (result)
		return result;
	s->used = true; /* nobody knows */
	d->forget(d, s->file);
	s->len -= s->len % BLOCK_LEN;
	if (s->len > INDEX_PLACE_MAX)
		return fail_with(why, FAIL_REFUSED, "%s exceeds the maximum segment size", s->path);
	result = segment_read_header(d, s, why);
	if (result)
		return result;
	if (s->state == SEGMENT_UNKNOWN || s->damaged)
		log_say(LOG_ERROR, "journal-damaged", "segment", s->path, "what",
			s->life || s->len == 0 ? "it is truncated" : "its header cannot be read", NULL);
	if (s->state == SEGMENT_LIVE && s->life >= j->life)
		j->life = s->life + 1;
	return FAIL_NONE;
}

/* A spare of another size, or a file that is too short for a batch. */
static bool is_useless(const struct journal *j, const struct segment *s)
{
	return (s->state == SEGMENT_SPARE && s->len > j->segment_len) || s->len <= BLOCK_LEN;
}

static enum fail open_segments(struct journal *j, struct failure *why)
{
	struct names names = { .j = j };
	enum fail result = j->disk->list(j->disk, JOURNAL_FOLDER, note_name, &names, why);

	for (size_t i = 0; i < names.n_tmp; i++)
		(void)!j->disk->remove(j->disk, names.tmp[i], NULL); /* or the next start does */
	mem_free(names.tmp);
	for (uint32_t i = 0; i < INDEX_SLOTS_MAX && !result; i++) {
		struct segment *s = j->segments[i];

		if (s)
			result = open_segment(j, s, why);
		if (s && !result && is_useless(j, s) && j->disk->remove(j->disk, s->path, NULL) == FAIL_NONE)
			segment_destroy(j, &j->segments[i]);
	}
	return result;
}

static int by_life(const void *a, const void *b)
{
	const struct segment *x = *(struct segment *const *)a, *y = *(struct segment *const *)b;

	if (x->first != y->first) /* the same order, also for a segment whose life was lost with its header */
		return x->first > y->first ? 1 : -1;
	return (x->life > y->life) - (x->life < y->life);
}

/* The live ones, oldest first; the caller frees the array. */
static struct segment **live_segments(struct journal *j, size_t *n)
{
	struct segment **live = mem_array(INDEX_SLOTS_MAX, sizeof(struct segment *));

	*n = 0;
	for (uint32_t i = 0; i < INDEX_SLOTS_MAX; i++)
		if (j->segments[i] && j->segments[i]->state == SEGMENT_LIVE)
			live[(*n)++] = j->segments[i];
	if (*n)
		qsort(live, *n, sizeof(struct segment *), by_life);
	return live;
}

struct replay {
	struct journal *j;
	struct segment *segment;
	uint64_t packed;
	void (*move)(void *ctx, struct view ref, const struct oid *old, const struct oid *new);
	void *ctx;
};

static void put_in_index(struct journal *j, const struct oid *id, struct place at);

static void replay_move(void *ctx, struct view ref, const struct oid *old, const struct oid *new, uint64_t sequence)
{
	struct replay *r = ctx;

	if (sequence >= r->packed)
		r->move(r->ctx, ref, old, new);
}

static void replay_object(void *ctx, const struct oid *id, enum object_type type, struct place at, bool sound)
{
	struct replay *r = ctx;

	(void)type;
	(void)sound; /* a damaged one is FAIL_CORRUPT to whoever reads it, not FAIL_NOTFOUND */
	put_in_index(r->j, id, at);
}

static void replay_damage(void *ctx, uint64_t from, uint64_t to, const char *what)
{
	struct replay *r = ctx;
	struct log_line l;

	log_begin(&l, LOG_ERROR, "journal-damaged");
	log_text(&l, "segment", r->segment->path);
	log_number(&l, "from", from);
	log_number(&l, "to", to);
	log_text(&l, "what", what);
	log_end(&l);
}

static void replay_all(struct journal *j, struct replay *r)
{
	const struct scan scan = { .ctx = r, .move = replay_move, .object = replay_object, .damage = replay_damage };
	size_t n;
	struct segment **live = live_segments(j, &n);

	for (size_t i = 0; i < n; i++) {
		uint64_t stop = i + 1 < n ? live[i + 1]->first : UINT64_MAX; /* (N1) */

		/* Of those that are packed already some may be gone, so that a gap says nothing. */
		r->segment = live[i];
		segment_scan(j->disk, live[i], stop, i + 1 == n || stop <= r->packed, &scan);
		j->current = live[i];
		if (live[i]->next > j->sequence)
			j->sequence = live[i]->next;
	}
	j->must_rotate = n > 0 && live[n - 1]->damaged;
	j->oldest = n > 0 ? live[0]->first : 0;
	mem_free(live);
}

enum fail journal_open(struct journal *j, struct disk *d, struct rng *rng, const struct journal_lens *lens, uint64_t packed,
		       void (*move)(void *ctx, struct view ref, const struct oid *old, const struct oid *new),
		       void *ctx, struct failure *why)
{
	struct replay replay = { j, NULL, packed, move, ctx };
	enum fail result;

	assert(lens->segment % BLOCK_LEN == 0 && lens->segment >= 4 * BLOCK_LEN && lens->segment <= INDEX_PLACE_MAX);
	assert(lens->piece % BLOCK_LEN == 0 && lens->piece <= lens->segment);
	*j = (struct journal){ .disk = d, .rng = rng, .segment_len = lens->segment, .piece_len = lens->piece };
	pthread_mutex_init(&j->lock, NULL);
	pthread_cond_init(&j->made, NULL);
	j->index = index_create(rng_u64(rng));
	j->life = 1;
	j->sequence = packed ? packed : 1;
	result = open_segments(j, why);
	if (result)
		return result;
	spares_begin(j);
	replay_all(j, &replay);
	return FAIL_NONE;
}

/* What a failed write left behind may not come back as if it had been promised. */
static void wipe_failed(struct journal *j)
{
	static const uint8_t zeros[BLOCK_LEN];
	struct segment *s = j->current;

	if (j->failures && s && s->end + BLOCK_LEN <= s->len &&
	    j->disk->write(j->disk, s->file, view_of(zeros, sizeof(zeros)), s->end, NULL) == FAIL_NONE)
		(void)!j->disk->sync(j->disk, s->file, NULL);
}

void journal_close(struct journal *j)
{
	if (!j->index)
		return;
	wipe_failed(j);
	for (uint32_t i = 0; i < INDEX_SLOTS_MAX; i++)
		segment_destroy(j, &j->segments[i]);
	index_destroy(&j->index);
	pthread_cond_destroy(&j->made);
	pthread_mutex_destroy(&j->lock);
}

/* Appending ------------------------------------------------------------------------------------------------------- */

size_t journal_room(const struct journal *j)
{
	return j->current ? (size_t)(j->current->len - j->current->end) : 0;
}

size_t journal_room_max(const struct journal *j)
{
	return j->segment_len - BLOCK_LEN;
}

enum fail journal_rotate(struct journal *j, const struct spare_want *want, struct failure *why)
{
	struct segment *s = NULL;
	enum fail result = spares_take(j, want, &s, why);

	if (result)
		return result;
	s->seed = rng_u64(j->rng);
	s->first = s->next = j->sequence;
	s->end = BLOCK_LEN;
	s->damaged = s->collecting = false;
	j->must_rotate = true; /* (N5) */
	result = segment_write_header(j->disk, s, why);
	pthread_mutex_lock(&j->lock);
	s->state = result ? SEGMENT_SPARE : SEGMENT_LIVE;
	if (!result) {
		j->filled += j->current && j->current->end > j->current->len / 2;
		j->current = s;
	}
	pthread_mutex_unlock(&j->lock);
	if (result)
		return result;
	j->must_rotate = false;
	j->failures = 0;
	return FAIL_NONE;
}

static void note_damaged(struct segment *s)
{
	__atomic_store_n(&s->damaged, true, __ATOMIC_RELAXED);
}

/* (N2) */
static bool verify_current(struct journal *j)
{
	struct segment *s = j->current, seen = *s;
	struct replay replay = { .j = j, .segment = s };
	const struct scan scan = { .ctx = &replay, .damage = replay_damage };

	j->disk->forget(j->disk, s->file);
	seen.damaged = false;
	segment_scan(j->disk, &seen, s->next, true, &scan);
	if (seen.next == s->next && seen.end == s->end && !seen.damaged)
		return true;
	log_say(LOG_ERROR, "journal-damaged", "segment", s->path, "what", "acknowledged batches cannot be read", NULL);
	note_damaged(s);
	return false;
}

enum fail journal_prepare(struct journal *j, const struct spare_want *want, bool *rotated, struct failure *why)
{
	bool broken = j->current && j->failures && (!verify_current(j) || j->failures >= TRIES_AT_ONE);
	enum fail result;

	*rotated = broken || !j->current || j->must_rotate || journal_room(j) < want->len;
	if (!*rotated)
		return FAIL_NONE;
	result = journal_rotate(j, want, why);
	*rotated = !result;
	return result;
}

/* What cannot be read may be it: taking it for absent could lose what is below it. */
static bool may_be_same(struct journal *j, struct place at, const struct oid *id)
{
	struct segment *s = j->segments[at.slot];
	uint8_t header[RECORD_HEADER];

	if (j->disk->read(j->disk, s->file, header, sizeof(header), at.at, NULL)) {
		note_damaged(s);
		return true;
	}
	return memcmp(header + 4, id->at, OID_LEN) == 0;
}

/* The newest record of an object is the one that counts: it outlives the others. */
static void put_in_index(struct journal *j, const struct oid *id, struct place at)
{
	struct place held[INDEX_CANDIDATES_MAX];
	unsigned n = index_add_new(j->index, id, at, held), i = 0;

	if (n == 0)
		return;
	while (i < n && !may_be_same(j, held[i], id))
		i++;
	if (i < n)
		index_replace(j->index, id, held[i], at);
	else
		index_add(j->index, id, at);
	index_give_back(j->index, held, n);
}

static void index_object(void *ctx, const struct oid *id, uint64_t at)
{
	struct journal *j = ctx;

	put_in_index(j, id, (struct place){ j->current->slot, j->current->end + at });
}

enum fail journal_append(struct journal *j, struct batch *b, struct failure *why)
{
	struct segment *s = j->current;
	enum fail result;

	batch_end(b, s->seed, j->sequence);
	assert(b->len <= s->len - s->end);
	result = j->disk->write(j->disk, s->file, view_of(b->at, b->len), s->end, why);
	if (!result)
		result = j->disk->sync(j->disk, s->file, why);
	if (result) {
		j->failures++;
		return result;
	}
	batch_each(b, index_object, j);
	pthread_mutex_lock(&j->lock);
	s->end += b->len;
	pthread_mutex_unlock(&j->lock);
	s->next = ++j->sequence;
	j->failures = 0;
	return FAIL_NONE;
}

void journal_seal(struct journal *j, struct batch *b)
{
	size_t len = batch_len(0, 0);

	if (j->failures || j->must_rotate || journal_room(j) < len || j->current->next == j->current->first)
		return;
	batch_begin(b, len);
	(void)!journal_append(j, b, NULL); /* without it, the journal is as after a crash */
}

/* Reading --------------------------------------------------------------------------------------------------------- */

static enum fail read_one(struct journal *j, const struct oid *id, bool nowait, bool kept, enum object_type *type,
			  struct buf *out, struct failure *why)
{
	struct place held[INDEX_CANDIDATES_MAX];
	unsigned n = index_find(j->index, id, held);
	enum fail result = FAIL_NOTFOUND, one;

	for (unsigned i = 0; i < n && result; i++) {
		struct segment *s = j->segments[held[i].slot];

		if (kept && __atomic_load_n(&s->collecting, __ATOMIC_RELAXED))
			continue;
		one = segment_read(j->disk, s, held[i].at, id, nowait, type, out, why);
		if (one == FAIL_CORRUPT || one == FAIL_LATER)
			note_damaged(s);
		if (one != FAIL_NOTFOUND)
			result = one;
	}
	index_give_back(j->index, held, n);
	return result == FAIL_NOTFOUND ? fail_with(why, FAIL_NOTFOUND, "no object %s", oid_hex(id).s) : result;
}

enum fail journal_read(struct journal *j, const struct oid *id, bool nowait, enum object_type *type, struct buf *out,
		       struct failure *why)
{
	return read_one(j, id, nowait, false, type, out, why);
}

enum fail journal_read_kept(struct journal *j, const struct oid *id, struct buf *out, struct failure *why)
{
	return read_one(j, id, false, true, NULL, out, why);
}

bool journal_has(struct journal *j, const struct oid *id)
{
	struct place held[INDEX_CANDIDATES_MAX];
	unsigned n = index_find(j->index, id, held), i = 0;

	while (i < n && !may_be_same(j, held[i], id))
		i++;
	index_give_back(j->index, held, n);
	return i < n;
}

/* Collecting ------------------------------------------------------------------------------------------------------ */

unsigned journal_count_full(struct journal *j)
{
	unsigned n = 0;

	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < j->n_slots; i++)
		n += j->segments[i] && j->segments[i]->state == SEGMENT_LIVE && j->segments[i] != j->current;
	pthread_mutex_unlock(&j->lock);
	return n;
}

bool journal_is_damaged(struct journal *j)
{
	bool any = false;

	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < j->n_slots; i++) {
		const struct segment *s = j->segments[i];

		any |= s && (s->state == SEGMENT_UNKNOWN ||
			     (s->state == SEGMENT_LIVE && __atomic_load_n(&s->damaged, __ATOMIC_RELAXED)));
	}
	pthread_mutex_unlock(&j->lock);
	return any;
}

static bool set_collecting(struct segment *s, bool to)
{
	__atomic_store_n(&s->collecting, to, __ATOMIC_RELAXED);
	return to;
}

bool journal_begin_collecting(struct journal *j)
{
	bool any = false;

	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < INDEX_SLOTS_MAX; i++) {
		struct segment *s = j->segments[i];

		if (s && s->state == SEGMENT_LIVE && s != j->current)
			any = set_collecting(s, true);
	}
	pthread_mutex_unlock(&j->lock);
	return any;
}

void journal_end_collecting(struct journal *j, bool done, bool keep_damaged)
{
	bool *gone = mem_array(INDEX_SLOTS_MAX, sizeof(bool));
	struct segment **retired = mem_array(INDEX_SLOTS_MAX, sizeof(struct segment *));
	size_t n = 0;

	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < INDEX_SLOTS_MAX; i++) {
		struct segment *s = j->segments[i];

		if (!s || !s->collecting)
			continue;
		if (done && !(keep_damaged && __atomic_load_n(&s->damaged, __ATOMIC_RELAXED))) {
			gone[i] = true;
			retired[n++] = s;
		} else {
			set_collecting(s, false);
		}
	}
	pthread_mutex_unlock(&j->lock);
	index_remove(j->index, gone);
	for (size_t i = 0; i < n; i++)
		spares_retire(j, retired[i]);
	mem_free(retired);
	mem_free(gone);
}

void journal_drop_collected(struct journal *j, struct segment *s, bool keep_damaged)
{
	bool *gone;

	if (keep_damaged && __atomic_load_n(&s->damaged, __ATOMIC_RELAXED))
		return;
	gone = mem_array(INDEX_SLOTS_MAX, sizeof(bool));
	gone[s->slot] = true;
	index_remove(j->index, gone);
	spares_retire(j, s);
	mem_free(gone);
}

static uint64_t sum_live(struct journal *j, bool with_damaged)
{
	uint64_t octets = 0;

	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < j->n_slots; i++) {
		const struct segment *s = j->segments[i];

		if (s && s->state == SEGMENT_LIVE && (with_damaged || !__atomic_load_n(&s->damaged, __ATOMIC_RELAXED)))
			octets += s->end - BLOCK_LEN;
	}
	pthread_mutex_unlock(&j->lock);
	return octets;
}

uint64_t journal_octets(struct journal *j)
{
	return sum_live(j, true);
}

uint64_t journal_backlog(struct journal *j)
{
	return sum_live(j, false);
}

void journal_files(struct journal *j, uint64_t *others, uint64_t *held)
{
	*others = *held = 0;
	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < j->n_slots; i++) {
		const struct segment *s = j->segments[i];

		if (s && s->state != SEGMENT_GONE)
			*(s->state == SEGMENT_SPARE && s->held ? held : others) += s->len;
	}
	pthread_mutex_unlock(&j->lock);
}

struct segment *journal_copies(struct journal *j, size_t *n)
{
	struct segment *copies = mem_array(INDEX_SLOTS_MAX, sizeof(*copies));

	*n = 0;
	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < INDEX_SLOTS_MAX; i++) {
		struct segment *s = j->segments[i];

		if (s && (s->state == SEGMENT_LIVE || s->state == SEGMENT_UNKNOWN))
			copies[(*n)++] = *s;
	}
	pthread_mutex_unlock(&j->lock);
	return copies;
}
