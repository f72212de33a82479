/* objstore/spares.c - preallocates journal segments and maintains the reserve.
 *
 * A new segment is filled with zeros under a name ending in .tmp, then renamed.  When free space is low, segments are
 * shorter: the disk can then be filled almost completely, and each collection stays small relative to the free space.
 *
 * The reserve is RESERVE_PIECES short spare segments.  If the file system does not guarantee their space, they are
 * filled with incompressible data.  They serve collections and changes that add no messages, such as flags, moves and
 * deletions.  So deleting works, and frees space, on a full disk.  A collection truncates them as it needs their space
 * (reserve.c).
 *
 * (R1) A change that adds messages is accepted only while the reserve is complete, or could be refilled from free
 *      space.
 * (R2) A segment for messages is created only if enough space remains to pack all live data in the journal.
 * (R3) A change that adds messages is accepted only while the fullest segment could be packed in free or lendable
 *      space.  Other programs may have taken the space that (R2) counted on; segments are then collected one at a
 *      time.
 * (R4) The journal continues in the shortest piece of the reserve.  While full segments await collection, it does not
 *      take the only piece that can still lend: without it, no collection could write, and so free space. */
#include "objstore/spares.h"

#include <errno.h>
#include <time.h>

#include "lib/base/log.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define FILL_LEN        (1u << 20)   /* bytes per write */
#define FILL_GENTLY_LEN (128u << 10) /* bytes per write when not urgent; a pause follows each */
#define FILL_PAUSE_NS   5000000
#define YOUNG_LEN       (16u << 20) /* of a store's first segment; each later one may be twice as long */
#define SPARES_AHEAD    4u          /* for a busy journal, in addition to the reserve */
#define FREE_SHARE      16u         /* a new segment takes at most 1/n of free space, if it may be that short */
#define TINY_SHARE      16u         /* without a reserve, deletions make do with 1/n of a reserve piece */
#define LENDABLE        (RESERVE_PIECES - 1)

/* The table of segments ------------------------------------------------------------------------------------------- */

struct segment *segment_create(uint32_t number)
{
	struct segment *s = mem_zalloc(sizeof(*s));

	s->number = number;
	snprintf(s->path, sizeof(s->path), JOURNAL_FOLDER "/%08x", number);
	return s;
}

void segment_destroy(struct journal *j, struct segment **s)
{
	if (*s)
		j->disk->close(j->disk, &(*s)->file);
	mem_free(*s);
	*s = NULL;
}

bool segment_add(struct journal *j, struct segment *s)
{
	uint32_t i = 0;

	pthread_mutex_lock(&j->lock);
	while (i < INDEX_SLOTS_MAX && j->segments[i])
		i++;
	if (i < INDEX_SLOTS_MAX) {
		s->slot = i;
		j->segments[i] = s;
		j->n_slots = i < j->n_slots ? j->n_slots : i + 1;
	}
	pthread_mutex_unlock(&j->lock);
	return i < INDEX_SLOTS_MAX;
}

/* Frees the slots of removed segments that have no more readers. */
static void reap_locked(struct journal *j)
{
	for (uint32_t i = 0; i < j->n_slots; i++)
		if (j->segments[i] && j->segments[i]->state == SEGMENT_GONE && index_is_idle(j->index, i))
			segment_destroy(j, &j->segments[i]);
}

struct tally {
	unsigned held, others; /* spare segments */
	unsigned in_use;       /* the current segment and the full ones */
	uint64_t held_octets, others_octets;
	uint64_t lendable; /* bytes of spare segments */
	uint64_t live;     /* bytes written and not yet collected */
	uint64_t fullest;  /* the same, in the fullest segment */
	uint64_t lives;    /* segment generations since the last renewal */
};

uint64_t spares_min_len(const struct journal *j)
{
	uint64_t len = j->piece_len / TINY_SHARE / BLOCK_LEN * BLOCK_LEN;

	return len > 2 * BLOCK_LEN ? len : 2 * BLOCK_LEN;
}

static uint64_t lendable_of(const struct journal *j, const struct segment *s)
{
	return j->piece_len && s->len > spares_min_len(j) ? s->len - spares_min_len(j) : 0;
}

static struct tally tally_locked(const struct journal *j)
{
	struct tally t = { .lives = j->life - 1 - j->renewed };

	for (uint32_t i = 0; i < j->n_slots; i++) {
		const struct segment *s = j->segments[i];

		if (s && s->state == SEGMENT_LIVE) {
			t.in_use++;
			t.live += s->end;
			t.fullest = s->end > t.fullest ? s->end : t.fullest;
		}
		if (s && s->state == SEGMENT_SPARE)
			t.lendable += lendable_of(j, s);
		if (!s || s->state != SEGMENT_SPARE || (j->renewing && s->used))
			continue;
		*(s->held ? &t.held : &t.others) += 1;
		*(s->held ? &t.held_octets : &t.others_octets) += s->len;
	}
	return t;
}

static struct tally tally(struct journal *j)
{
	struct tally t;

	pthread_mutex_lock(&j->lock);
	t = tally_locked(j);
	pthread_mutex_unlock(&j->lock);
	return t;
}

static bool reserve_lacks_locked(const struct journal *j)
{
	return j->piece_len && tally_locked(j).held < RESERVE_PIECES;
}

void spares_begin(struct journal *j)
{
	for (uint32_t i = 0; i < j->n_slots; i++) {
		struct segment *s = j->segments[i];

		if (s && s->state == SEGMENT_SPARE && s->len <= j->piece_len)
			s->held = reserve_lacks_locked(j);
	}
}

/* Free space ------------------------------------------------------------------------------------------------------- */

/* Returns UINT64_MAX if there is no reserve or free space is unknown: the caller then just tries. */
static uint64_t free_octets(struct journal *j)
{
	struct disk_room room;

	return !j->piece_len || j->disk->room(j->disk, &room, NULL) ? UINT64_MAX : room.free;
}

/* Returns the reserve's shortfall in bytes. */
static uint64_t reserve_lacks(const struct journal *j, const struct tally *t)
{
	uint64_t whole = RESERVE_PIECES * j->piece_len;

	return t->held_octets < whole ? whole - t->held_octets : 0;
}

uint64_t spares_reserve_shortfall(struct journal *j)
{
	struct tally t = tally(j);

	return reserve_lacks(j, &t);
}

uint64_t spares_lendable(struct journal *j)
{
	return tally(j).lendable;
}

static enum fail no_room(struct failure *why)
{
	return fail_errno(why, ENOSPC, "allocate space for mail");
}

enum fail spares_allow_mail(struct journal *j, struct failure *why)
{
	struct tally t = tally(j);
	uint64_t lacks = reserve_lacks(j, &t);          /* (R1) */
	uint64_t to_collect = t.fullest + j->piece_len; /* (R3); meanwhile the journal continues in a reserve piece */

	if (to_collect > t.lendable + lacks)
		lacks = to_collect - t.lendable;
	return lacks && free_octets(j) < lacks ? no_room(why) : FAIL_NONE;
}

bool spares_are_short(struct journal *j)
{
	struct tally t = tally(j);

	return free_octets(j) < RESERVE_PIECES * j->piece_len + t.live;
}

/* Returns the maximum segment length after `lives` generations, so that a store with little mail takes little space. */
static uint64_t young_len(const struct journal *j, uint64_t lives)
{
	uint64_t len = (uint64_t)YOUNG_LEN << (lives < 32 ? lives : 32);

	return j->usual_len && j->usual_len < len && j->piece_len ? j->usual_len : len;
}

/* Chooses the length of a new segment, in bytes. */
static enum fail choose_len(struct journal *j, const struct spare_want *want, uint64_t *out, struct failure *why)
{
	uint64_t room = free_octets(j), len = j->segment_len, packs;
	uint64_t least = want->mail ? j->piece_len : j->piece_len / TINY_SHARE;
	struct tally t = tally(j);

	if (least < want->len + BLOCK_LEN)
		least = want->len + BLOCK_LEN;
	while ((room / FREE_SHARE < len || len > young_len(j, t.lives)) && len / 2 >= least)
		len = len / 2 / BLOCK_LEN * BLOCK_LEN;
	if (len == j->piece_len && len < j->segment_len)
		len += BLOCK_LEN; /* or startup mistakes it for a reserve segment, filled differently */
	*out = len;
	if (!want->mail || room == UINT64_MAX)
		return FAIL_NONE;
	packs = t.live + len;
	packs -= packs < LENDABLE * j->piece_len ? packs : LENDABLE * j->piece_len;
	return room < len + reserve_lacks(j, &t) + packs ? no_room(why) : FAIL_NONE; /* (R1), (R2) */
}

/* Choosing -------------------------------------------------------------------------------------------------------- */

/* (R4) */
static bool is_kept_for_lending_locked(const struct journal *j, const struct segment *s)
{
	struct tally t = tally_locked(j);

	return s->held && t.in_use > 1 && t.lendable > 0 && t.lendable == lendable_of(j, s);
}

/* (N3), (R4) */
static struct segment *find_locked(struct journal *j, const struct spare_want *want)
{
	struct segment *best = NULL;

	for (uint32_t i = 0; i < j->n_slots; i++) {
		struct segment *s = j->segments[i];

		if (s && s->state == SEGMENT_SPARE && s->len >= want->len + BLOCK_LEN && !(want->mail && s->held) &&
		    !(j->renewing && s->used) && (!best || (best->held && (!s->held || s->len <= best->len))) &&
		    index_is_idle(j->index, i))
			best = s;
	}
	return best && !is_kept_for_lending_locked(j, best) ? best : NULL;
}

/* True if a suitable spare segment exists.  Also takes it, unless `taken` is NULL. */
static bool claim_locked(struct journal *j, const struct spare_want *want, struct segment **taken)
{
	struct segment *s = find_locked(j, want);

	if (s && taken) {
		s->life = j->life++;
		s->state = SEGMENT_TAKEN;
		*taken = s;
		reap_locked(j);
	}
	return s != NULL;
}

/* Creating --------------------------------------------------------------------------------------------------------- */

/* True if no spare segment exists, and a thread waits for one or the current segment will soon be full. */
static bool is_urgent(struct journal *j)
{
	static const struct spare_want mail = { .mail = true };
	bool urgent;

	pthread_mutex_lock(&j->lock);
	urgent = !find_locked(j, &mail) && (j->spare_wanted || !j->current || j->current->end > j->current->len / 2);
	pthread_mutex_unlock(&j->lock);
	return urgent;
}

/* Yields the disk to other syncs, which would otherwise wait behind a whole segment of zeros. */
static enum fail step_aside(struct journal *j, struct segment *s, struct failure *why)
{
	static const struct timespec pause = { 0, FILL_PAUSE_NS };
	enum fail result = j->disk->sync(j->disk, s->file, why);

	nanosleep(&pause, NULL);
	return result;
}

static enum fail fill(struct journal *j, struct segment *s, bool gently, struct failure *why)
{
	size_t most = s->len < FILL_LEN ? (size_t)s->len : FILL_LEN;
	uint8_t *octets = mem_zalloc(most);
	bool kept = false;
	enum fail result = j->disk->reserve(j->disk, s->file, s->len, &kept, why);

	if (s->held)
		j->rng->fill(j->rng, octets, most);
	if (!result)
		result = segment_blank(j->disk, s, why);
	/* If the file system guarantees the space, writing the last block is enough to set the length. */
	for (uint64_t at = s->held && kept ? s->len - BLOCK_LEN : BLOCK_LEN, len; at < s->len && !result; at += len) {
		bool slow = gently && !is_urgent(j);

		len = slow ? FILL_GENTLY_LEN : FILL_LEN;
		if (len > s->len - at)
			len = s->len - at;
		result = j->disk->write(j->disk, s->file, view_of(octets, (size_t)len), at, why);
		if (!result && slow)
			result = step_aside(j, s, why);
		if (!result && __atomic_load_n(&j->closing, __ATOMIC_RELAXED))
			result = fail_with(why, FAIL_LATER, "the store is being closed");
	}
	mem_free(octets);
	return result ? result : j->disk->sync(j->disk, s->file, why);
}

/* A file under its final name is of full length: a crash leaves only the .tmp, which is removed at the next start. */
static enum fail make_file(struct journal *j, struct segment *s, bool gently, struct failure *why)
{
	struct disk *d = j->disk;
	char tmp[sizeof(s->path) + 4];
	enum fail result;

	snprintf(tmp, sizeof(tmp), "%s.tmp", s->path);
	result = d->open(d, tmp, DISK_CREATE | DISK_WRITE, &s->file, why);
	if (result)
		return result;
	result = fill(j, s, gently, why);
	if (!result)
		result = d->rename(d, tmp, s->path, why);
	if (result)
		(void)!d->remove(d, tmp, NULL);
	return result ? result : d->sync_folder(d, JOURNAL_FOLDER, why);
}

static enum fail make(struct journal *j, uint64_t len, bool held, bool gently, struct failure *why)
{
	struct segment *s;
	enum fail result;

	pthread_mutex_lock(&j->lock);
	s = segment_create(j->number++);
	pthread_mutex_unlock(&j->lock);
	s->len = len;
	s->held = held;
	s->state = SEGMENT_SPARE;
	result = make_file(j, s, gently, why);
	if (!result && !segment_add(j, s)) {
		(void)!j->disk->remove(j->disk, s->path, NULL);
		result = fail_with(why, FAIL_FULL, "the journal has %u segments", INDEX_SLOTS_MAX);
	}
	if (result)
		segment_destroy(j, &s);
	return result;
}

static void end_filling(struct journal *j)
{
	pthread_mutex_lock(&j->lock);
	j->filling = false;
	pthread_cond_broadcast(&j->made);
	pthread_mutex_unlock(&j->lock);
}

/* False: a spare segment exists, perhaps created by another thread, and has been claimed.  A waiter continues as soon
 * as one exists, even while the next is being created. */
static bool begin_filling(struct journal *j, const struct spare_want *want, struct segment **taken)
{
	bool begins;

	pthread_mutex_lock(&j->lock);
	j->spare_wanted++;
	while (j->filling && !find_locked(j, want))
		pthread_cond_wait(&j->made, &j->lock);
	j->spare_wanted--;
	begins = !claim_locked(j, want, taken);
	if (begins)
		j->filling = true;
	pthread_mutex_unlock(&j->lock);
	return begins;
}

/* A new segment is taken before the filling ends, because the collector may then borrow it for its space. */
static enum fail provide(struct journal *j, const struct spare_want *want, struct segment **taken, struct failure *why)
{
	enum fail result;
	uint64_t len;

	if (!begin_filling(j, want, taken))
		return FAIL_NONE;
	result = choose_len(j, want, &len, why);
	if (!result)
		result = make(j, len, false, false, why);
	pthread_mutex_lock(&j->lock);
	if (!result && taken && !claim_locked(j, want, taken))
		result = fail_with(why, FAIL_LATER, "no spare segment");
	pthread_mutex_unlock(&j->lock);
	end_filling(j);
	return result;
}

enum fail spares_make(struct journal *j, const struct spare_want *want, struct failure *why)
{
	return provide(j, want, NULL, why);
}

enum fail spares_take(struct journal *j, const struct spare_want *want, struct segment **out, struct failure *why)
{
	return provide(j, want, out, why);
}

/* False: there are enough spare segments, or another thread is filling one. */
static bool begin_filling_ahead(struct journal *j, bool *held)
{
	bool begins;

	pthread_mutex_lock(&j->lock);
	*held = reserve_lacks_locked(j);
	begins = !j->filling &&
		 (*held || tally_locked(j).others < (j->filled < SPARES_AHEAD ? j->filled + 1 : SPARES_AHEAD));
	if (begins)
		j->filling = true;
	pthread_mutex_unlock(&j->lock);
	return begins;
}

bool spares_make_reserve(struct journal *j)
{
	struct failure why;
	bool lacks = tally(j).held > 0 || spares_are_short(j); /* otherwise this is the first reserve: not urgent */
	bool made = true;

	while (lacks && made) {
		pthread_mutex_lock(&j->lock);
		while (j->filling)
			pthread_cond_wait(&j->made, &j->lock);
		lacks = j->filling = reserve_lacks_locked(j);
		pthread_mutex_unlock(&j->lock);
		if (lacks) {
			made = make(j, j->piece_len, true, false, &why) == FAIL_NONE;
			end_filling(j);
		}
	}
	return made;
}

enum fail spares_make_ahead(struct journal *j, bool gently, struct failure *why)
{
	static const struct spare_want mail = { .mail = true };
	enum fail result = FAIL_NONE;
	bool held;

	while (!result && begin_filling_ahead(j, &held)) {
		uint64_t len = j->piece_len;

		if (!held)
			result = choose_len(j, &mail, &len, why);
		if (!result)
			result = make(j, len, held, gently, why);
		end_filling(j);
	}
	return result;
}

/* Releasing space -------------------------------------------------------------------------------------------------- */

unsigned spares_borrow(struct journal *j, bool (*suits)(const struct journal *j, const struct segment *s),
		       struct segment **out, unsigned most)
{
	unsigned n = 0;

	pthread_mutex_lock(&j->lock);
	j->spare_wanted++;
	while (j->filling)
		pthread_cond_wait(&j->made, &j->lock);
	j->spare_wanted--;
	for (uint32_t i = 0; i < j->n_slots && n < most; i++) {
		struct segment *s = j->segments[i];

		if (s && s->state == SEGMENT_SPARE && suits(j, s) && index_is_idle(j->index, i)) {
			s->state = SEGMENT_TAKEN;
			out[n++] = s;
		}
	}
	j->filling = n > 0;
	pthread_mutex_unlock(&j->lock);
	return n;
}

static void leave(struct journal *j, struct segment *s, enum segment_state to)
{
	pthread_mutex_lock(&j->lock);
	s->state = to;
	reap_locked(j);
	pthread_mutex_unlock(&j->lock);
}

void spares_give_back(struct journal *j, struct segment **borrowed, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		leave(j, borrowed[i], SEGMENT_SPARE);
	if (n > 0)
		end_filling(j);
}

static bool is_not_held(const struct journal *j, const struct segment *s)
{
	(void)j;
	return !s->held;
}

static bool remove_one(struct journal *j, bool (*suits)(const struct journal *j, const struct segment *s))
{
	struct segment *s;
	bool gone;

	if (!spares_borrow(j, suits, &s, 1))
		return false;
	gone = j->disk->remove(j->disk, s->path, NULL) == FAIL_NONE;
	leave(j, s, gone ? SEGMENT_GONE : SEGMENT_SPARE);
	end_filling(j);
	return gone;
}

bool spares_remove_extra(struct journal *j)
{
	return remove_one(j, is_not_held);
}

bool spares_is_too_long(const struct journal *j, const struct segment *s)
{
	return j->piece_len && s->len > j->piece_len + (s->held ? 0 : j->usual_len);
}

static bool is_long_extra(const struct journal *j, const struct segment *s)
{
	return !s->held && spares_is_too_long(j, s);
}

void spares_trim(struct journal *j)
{
	struct segment *s[RESERVE_PIECES];
	unsigned n;

	while (remove_one(j, is_long_extra))
		;
	n = spares_borrow(j, spares_is_too_long, s, RESERVE_PIECES);
	for (unsigned i = 0; i < n; i++)
		if (segment_cut(j->disk, s[i], j->piece_len, NULL) == FAIL_NONE)
			s[i]->len = j->piece_len;
	spares_give_back(j, s, n);
}

/* A segment enters an incomplete reserve in place, so that other programs never get the chance to take its space. */
static bool joins_reserve(struct journal *j, struct segment *s, const struct tally *t)
{
	return j->piece_len && t->held < RESERVE_PIECES && (s->len <= j->piece_len || spares_are_short(j));
}

/* Blanking and removing block, so they run without the lock; the caller owns the segment exclusively. */
void spares_retire(struct journal *j, struct segment *s)
{
	static const struct spare_want mail = { .mail = true };
	struct tally t = tally(j);
	struct failure why;
	uint64_t len;
	bool held, keep;
	enum fail result;

	held = joins_reserve(j, s, &t);
	keep = held || j->renewing ||
	       (t.others < SPARES_MAX && choose_len(j, &mail, &len, NULL) == FAIL_NONE && s->len == len);
	result = keep ? segment_blank(j->disk, s, &why) : j->disk->remove(j->disk, s->path, &why);
	if (!result && held && s->len > j->piece_len && segment_cut(j->disk, s, j->piece_len, NULL) == FAIL_NONE)
		s->len = j->piece_len;
	if (result) /* harmless: the next startup reads it, and it is collected again */
		log_say(LOG_WARN, "journal-retire-failed", "segment", s->path, "error", why.text, NULL);
	__atomic_store_n(&s->collecting, false, __ATOMIC_RELAXED);
	s->held = held;
	s->used = true;
	leave(j, s, keep || result ? SEGMENT_SPARE : SEGMENT_GONE);
}

/* Renewing -------------------------------------------------------------------------------------------------------- */

void spares_set_renewing(struct journal *j, bool to)
{
	pthread_mutex_lock(&j->lock);
	j->renewing = to;
	if (to) { /* new segments are filled with zeros, so start over with few and short ones */
		j->filled = 0;
		j->renewed = j->life - 1;
	}
	pthread_mutex_unlock(&j->lock);
}

static struct segment *find_used_locked(const struct journal *j, enum segment_state state)
{
	for (uint32_t i = 0; i < j->n_slots; i++)
		if (j->segments[i] && j->segments[i]->state == state && j->segments[i]->used)
			return j->segments[i];
	return NULL;
}

static struct segment *withdraw_used(struct journal *j)
{
	struct segment *found;

	pthread_mutex_lock(&j->lock);
	while (j->filling && find_used_locked(j, SEGMENT_TAKEN)) /* it may be borrowed */
		pthread_cond_wait(&j->made, &j->lock);
	found = find_used_locked(j, SEGMENT_SPARE);
	if (found)
		found->state = SEGMENT_TAKEN;
	pthread_mutex_unlock(&j->lock);
	return found;
}

enum fail spares_remove_used(struct journal *j, struct failure *why)
{
	enum fail result = FAIL_NONE;
	struct segment *s;

	while (!result && (s = withdraw_used(j))) {
		result = j->disk->remove(j->disk, s->path, why);
		leave(j, s, result ? SEGMENT_SPARE : SEGMENT_GONE);
	}
	return result ? result : j->disk->sync_folder(j->disk, JOURNAL_FOLDER, why);
}

enum fail spares_check_renewed(struct journal *j, uint64_t sequence, struct failure *why)
{
	enum fail result = FAIL_NONE;

	pthread_mutex_lock(&j->lock);
	for (uint32_t i = 0; i < j->n_slots && !result; i++) {
		const struct segment *s = j->segments[i];

		if (s &&
		    (s->state == SEGMENT_UNKNOWN || (s->state == SEGMENT_LIVE && (s->used || s->first < sequence))))
			result = fail_with(why, FAIL_CORRUPT, "%s is damaged, and may contain the objects", s->path);
	}
	pthread_mutex_unlock(&j->lock);
	return result;
}
