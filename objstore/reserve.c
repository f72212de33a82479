/* objstore/reserve.c - the reserve shrinks while housekeeping writes to a full disk, and grows again when it frees
 * space.
 *
 * Space that is given to the file system belongs to whoever writes next: the search index, the log, another program. So
 * the reserve is never released ahead of need.
 *
 * (V1) A spare segment is cut short only for a write that has just failed, and only by what that write needs.
 * (V2) It keeps a minimum length, so that the journal can always go on to another segment.
 * (V3) Freed space goes to the reserve first; mail is refused until the reserve is whole (spares.c, R1).
 * (V4) The last piece is not spent on a writer that takes what is lent.  It is for when that writer has stopped, and
 *      finding out whether it has costs one block. */
#include "objstore/reserve.h"

#include <time.h>

#include "lib/base/mem.h"
#include "objstore/spares.h"

#include "lib/base/banned.h"

#define GROW_LEN (256u << 10) /* bytes at a time, where there is no space for more */
#define PROBE_NS 250000000    /* enough for the other writer to get a turn on a busy machine */

static uint64_t in_blocks(uint64_t len)
{
	return (len + BLOCK_LEN - 1) / BLOCK_LEN * BLOCK_LEN;
}

/* Lending ---------------------------------------------------------------------------------------------------------- */

static bool can_lend(const struct journal *j, const struct segment *s)
{
	return s->len > spares_min_len(j);
}

static bool is_extra(const struct journal *j, const struct segment *s)
{
	return !s->held && can_lend(j, s);
}

/* (V1), (V2).  Returns the bytes that were freed. */
static uint64_t shrink(struct journal *j, struct segment *s, uint64_t by, bool contested)
{
	uint64_t most = s->len - spares_min_len(j);

	by = by < most ? by : most;
	if (segment_cut(j->disk, s, s->len - by, NULL))
		return 0;
	s->len -= by;
	if (contested) /* otherwise the file system has not freed it yet */
		(void)!j->disk->sync(j->disk, s->file, NULL);
	return by;
}

static uint64_t release(struct journal *j, uint64_t wanted, bool contested)
{
	uint64_t freed = 0, more = 1;
	struct segment *s;

	while (freed < wanted && more && (spares_borrow(j, is_extra, &s, 1) || spares_borrow(j, can_lend, &s, 1))) {
		more = shrink(j, s, wanted - freed, contested);
		freed += more;
		spares_give_back(j, &s, 1);
	}
	return freed;
}

static bool has_free_block(struct journal *j)
{
	struct disk_room room;

	return j->disk->room(j->disk, &room, NULL) == FAIL_NONE && room.free >= BLOCK_LEN;
}

/* (V4) True if a block that is released stays free. */
static bool rival_has_stopped(struct journal *j)
{
	static const struct timespec pause = { 0, PROBE_NS };

	if (!release(j, BLOCK_LEN, true) || !has_free_block(j))
		return false;
	nanosleep(&pause, NULL);
	return has_free_block(j);
}

static bool lend(void *journal, uint64_t len, unsigned lost)
{
	struct journal *j = journal;
	uint64_t wanted = in_blocks(len);

	if (lost > 0)
		__atomic_store_n(&j->outrun, true, __ATOMIC_RELAXED);
	if (__atomic_load_n(&j->outrun, __ATOMIC_RELAXED) && spares_lendable(j) < wanted + j->piece_len) {
		if (!rival_has_stopped(j))
			return false;
		__atomic_store_n(&j->outrun, false, __ATOMIC_RELAXED);
	}
	return release(j, wanted, lost > 1) > 0;
}

void reserve_offer(struct journal *j)
{
	j->disk->lend = j->piece_len ? lend : NULL;
	j->disk->lender = j;
}

/* Others may take half of what is free meanwhile, and more than half of what is lent. */
uint64_t reserve_budget(struct journal *j)
{
	struct disk_room room;

	if (j->disk->room(j->disk, &room, NULL))
		return UINT64_MAX; /* free space is unknown: just try */
	return room.free / 2 + spares_lendable(j) / 4;
}

/* Taking back ------------------------------------------------------------------------------------------------------ */

/* Writes incompressible data. */
static enum fail write_noise(struct journal *j, struct segment *s, uint64_t from, uint64_t to, struct failure *why)
{
	uint8_t *noise = mem_alloc(GROW_LEN);
	enum fail result = FAIL_NONE;

	j->rng->fill(j->rng, noise, to - from < GROW_LEN ? (size_t)(to - from) : GROW_LEN);
	for (uint64_t at = from; at < to && !result; at += GROW_LEN)
		result = j->disk->write(j->disk, s->file, view_sub(view_of(noise, GROW_LEN), 0, (size_t)(to - at)), at,
					why);
	mem_free(noise);
	return result;
}

static bool extend(struct journal *j, struct segment *s, uint64_t from, uint64_t to)
{
	bool kept = false;

	return j->disk->reserve(j->disk, s->file, to, &kept, NULL) == FAIL_NONE &&
	       write_noise(j, s, kept ? to - BLOCK_LEN : from, to, NULL) == FAIL_NONE;
}

/* Returns how long the file has become. */
static uint64_t grow(struct journal *j, struct segment *s)
{
	uint64_t len = s->len;

	while (len < j->piece_len) {
		uint64_t next = len + GROW_LEN < j->piece_len ? len + GROW_LEN : j->piece_len;

		if (!extend(j, s, len, next))
			break;
		len = next;
	}
	return len;
}

static bool is_short(const struct journal *j, const struct segment *s)
{
	return s->held && s->len < j->piece_len;
}

/* All space is taken before the first sync, which is slow.  No batch may rely on a length that is not durable. */
static bool regrow(struct journal *j)
{
	struct segment *s[RESERVE_PIECES];
	uint64_t len[RESERVE_PIECES];
	unsigned n = spares_borrow(j, is_short, s, RESERVE_PIECES);
	bool whole = true;

	for (unsigned i = 0; i < n; i++)
		len[i] = grow(j, s[i]);
	for (unsigned i = 0; i < n; i++) {
		if (len[i] > s[i]->len && j->disk->sync(j->disk, s[i]->file, NULL) == FAIL_NONE)
			s[i]->len = len[i];
		whole &= s[i]->len == j->piece_len;
	}
	spares_give_back(j, s, n);
	return whole;
}

/* (V3) */
void reserve_refill(struct journal *j)
{
	while (spares_reserve_shortfall(j) && !(regrow(j) && spares_make_reserve(j)) && spares_remove_extra(j))
		;
}

static bool was_used(const struct journal *j, const struct segment *s)
{
	(void)j;
	return s->held && s->used;
}

enum fail reserve_wipe(struct journal *j, struct failure *why)
{
	enum fail result = FAIL_NONE;
	struct segment *s;

	while (!result && spares_borrow(j, was_used, &s, 1)) {
		result = segment_cut(j->disk, s, s->len, why);
		if (!result)
			result = write_noise(j, s, BLOCK_LEN, s->len, why);
		if (!result)
			result = j->disk->sync(j->disk, s->file, why);
		s->used = result != FAIL_NONE;
		spares_give_back(j, &s, 1);
	}
	return result;
}
