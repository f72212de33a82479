/* objstore/erase.c - erases objects from the files on disk, beyond making them unreachable.
 *
 * Their bytes may be in packs, in journal batches, and after the last batch: a recycled segment overwrites only as much
 * as it writes.  So the whole journal is collected without them, every older segment is removed, and the packs that
 * contain them are rewritten, as in a sweep.
 *
 * (E1) An object is erased only if no current state and no pin reaches it, as seen between two batches.  A later change
 *      that references it includes it (C3), in a segment that is kept.
 * (E2) `shallow` records where history is truncated before the first byte is erased.
 * (E3) Each step works from what is on disk and records no progress.  So after a crash, a second call finishes the
 *      work.  That includes commits which the first call has cut off from their ref: they are found by their author. */
#include "objstore/erase.h"

#include <limits.h>
#include <stdlib.h>
#include <xxhash.h>

#include "objstore/cold_tier.h"
#include "objstore/collect.h"
#include "objstore/garbage.h"
#include "objstore/reserve.h"
#include "objstore/spares.h"

#include "lib/base/banned.h"

static int by_ref(const void *a, const void *b)
{
	return strcmp(((const struct erased_account *)a)->ref, ((const struct erased_account *)b)->ref);
}

bool erasure_has_ref(const struct erasure *e, const char *ref)
{
	const struct erased_account key = { .ref = ref };

	return e->n_accounts > 0 && bsearch(&key, e->accounts, e->n_accounts, sizeof(key), by_ref);
}

static bool is_to_go(const struct oid_slot *slot)
{
	return slot->used && !slot->mark;
}

/* On a full disk, the space of a removed segment may not be available for its replacement. */
static enum fail renew_spares(struct journal *j, struct failure *why)
{
	if (spares_are_short(j))
		(void)!reserve_wipe(j, NULL); /* segments that it cannot overwrite are removed */
	return spares_remove_used(j, why);
}

/* Unlisted files may contain the objects too: packs that git added, and packs that could not be removed. */
static enum fail erase_from_files(struct objstore *s, struct erasure *e, struct failure *why)
{
	enum fail result = packs_look_again(&s->packs, why);

	if (!result && spares_are_short(&s->journal))
		result = renew_spares(&s->journal, why); /* the journal needs a clean segment to continue in */
	if (!result)
		result = collect_erasing(s, e, why);
	if (!result)
		result = renew_spares(&s->journal, why);
	return result;
}

/* Checks that the old files of rewritten packs are gone, and makes their removal durable. */
static enum fail check_packs(struct objstore *s, const struct erasure *e, struct failure *why)
{
	enum fail result = packs_look_again(&s->packs, why);

	for (size_t i = 0; i < e->ids.room && !result; i++)
		if (is_to_go(&e->ids.slots[i]) && packs_have(&s->packs, &e->ids.slots[i].id))
			result = fail_with(why, FAIL_LATER, "a pack cannot be removed");
	return result ? result : s->disk->sync_folder(s->disk, PACK_FOLDER, why);
}

static uint64_t next_sequence(struct objstore *s)
{
	uint64_t sequence;

	pthread_mutex_lock(&s->commit_lock);
	sequence = s->journal.sequence;
	pthread_mutex_unlock(&s->commit_lock);
	return sequence;
}

static enum fail erase(struct objstore *s, struct erasure *e, struct failure *why)
{
	uint64_t sequence = next_sequence(s);
	enum fail result;

	spares_set_renewing(&s->journal, true);
	housekeepers_wake(s); /* otherwise the committer has to create segments itself */
	result = erase_from_files(s, e, why);
	spares_set_renewing(&s->journal, false);
	if (!result)
		result = spares_check_renewed(&s->journal, sequence, why);
	return result ? result : check_packs(s, e, why);
}

struct past_search {
	struct mark *mark;
	struct erasure *erasure;
};

/* The root trees of the log have no text of mail, and lie in many packs. */
static void add_id(void *ctx, const struct oid *id)
{
	const struct past_search *search = ctx;
	enum object_type type;

	if (search->erasure->past || !mark_load(search->mark, id, &type) || type == OBJECT_COMMIT)
		oid_set_add(&search->erasure->ids, id, NULL);
}

/* Adds the accounts' earlier commits, which may mention erased mail, and, if everything is to be erased, all that they
 * reference.  Objects of the current states are excluded later. */
static void add_pasts(struct objstore *s, struct erasure *e)
{
	bool has_ref = false;
	struct mark m;

	mark_init(&m, s, true);
	m.partial = true; /* older states may be incomplete */
	m.history = UINT_MAX;
	for (size_t i = 0; i < e->n_accounts; i++) {
		struct oid tip;

		if (!objstore_ref(s, e->accounts[i].ref, &tip))
			continue;
		has_ref = true;
		if (e->past)
			mark_from(&m, &tip, e->accounts[i].ref);
		mark_log(&m, &tip, UINT_MAX);
	}
	marks_each(&m.seen, add_id, &(struct past_search){ &m, e });
	if (has_ref)
		garbage_add_pinned_states(&m, e);
	mark_finish(&m);
}

/* Returns a key that identifies the erasure; never 0. */
static uint64_t key_of(const struct erasure *e, const struct oid *ids, size_t n)
{
	uint64_t of_refs = 0;

	for (size_t i = 0; i < e->n_accounts; i++)
		of_refs = XXH3_64bits_withSeed(e->accounts[i].ref, strlen(e->accounts[i].ref), of_refs);
	return XXH3_64bits_withSeed(ids, n * sizeof(ids[0]), of_refs) | 1;
}

static enum fail blocked_by(const char *owner, struct failure *why)
{
	return fail_with(why, FAIL_AGAIN, "the mail is still in use: %s", owner ? owner : "an expired pin");
}

static enum fail erase_urgently(struct objstore *s, struct erasure *e, struct failure *why)
{
	e->urgent = true;
	e->spares_staged = !e->is_pin_staged;
	e->is_pin_staged = false;
	e->named = e->pin = (struct oid){ { 0 } };
	for (size_t i = 0; i < e->ids.room; i++)
		e->ids.slots[i].mark = 0;
	return erase(s, e, why);
}

/* Idle pins are overridden only if some pin blocks the erasure, and those of uploads and imports only if one of them
 * does.  A pin that still blocks it gets a short deadline. */
static enum fail erase_despite_pins(struct objstore *s, struct erasure *e, uint64_t key, struct failure *why)
{
	enum fail result = erase(s, e, why);

	if (result == FAIL_AGAIN && !e->is_fetching)
		result = erase_urgently(s, e, why);
	if (result == FAIL_AGAIN && !e->is_fetching && e->spares_staged && e->is_pin_staged)
		result = erase_urgently(s, e, why);
	if (result == FAIL_AGAIN && !e->is_fetching)
		return blocked_by(pins_note_erasure(&s->pins, &e->pin, key), why);
	return result;
}

/* Erases `ids`, and what `e` says of accounts.  *n_kept: how many of `ids` stay. */
static enum fail run_erasure(struct objstore *s, struct erasure *e, const struct oid *ids, size_t n, size_t *n_kept,
			     struct failure *why)
{
	struct collector *c = s->collector;
	const uint64_t key = key_of(e, ids, n);
	const char *blocker = pins_blocking_erasure(&s->pins, key);
	struct failure own;
	enum fail result;

	*n_kept = 0;
	if (!why)
		why = &own;
	if (blocker)
		return blocked_by(blocker, why);
	oid_set_init(&e->ids, rng_u64(s->rng));
	for (size_t i = 0; i < n; i++)
		oid_set_add(&e->ids, &ids[i], NULL);
	collector_lock_awaited(s);
	if (e->n_accounts > 0)
		add_pasts(s, e);
	result = erase_despite_pins(s, e, key, why);
	collector_unlock_awaited(s);
	if (!result)
		result = cold_finish_erasures(s, e->has_cold || e->past, why);
	collector_note(c, &c->erasures, result == FAIL_AGAIN ? FAIL_NONE : result, why);
	for (size_t i = 0; i < n; i++)
		*n_kept += oid_set_find(&e->ids, &ids[i])->mark;
	oid_set_finish(&e->ids);
	housekeepers_wake(s); /* spare segments were removed */
	return result;
}

enum fail objstore_erase(struct objstore *s, const struct objstore_erasure *what, size_t *n_kept, struct failure *why)
{
	const struct erased_account account = { what->ref, what->author };
	struct erasure e = { .accounts = &account,
			     .n_accounts = what->ref ? 1 : 0,
			     .author = what->author,
			     .past = what->past,
			     .needs_past = what->needs_past };

	return run_erasure(s, &e, what->ids, what->n, n_kept, why);
}

enum fail objstore_erase_pasts(struct objstore *s, struct erased_account *accounts, size_t n,
			       objstore_needs_past *needs_past, struct failure *why)
{
	struct erasure e = { .accounts = accounts, .n_accounts = n, .past = true, .needs_past = needs_past };
	size_t n_kept;

	qsort(accounts, n, sizeof(accounts[0]), by_ref);
	return run_erasure(s, &e, NULL, 0, &n_kept, why);
}

uint64_t objstore_pin_epoch(struct objstore *s)
{
	return pins_epoch(&s->pins);
}

enum fail objstore_erase_garbage(struct objstore *s, const struct view *authors, size_t n, uint64_t *oldest_pin,
				 struct failure *why)
{
	struct erased_account *accounts = mem_array(n, sizeof(accounts[0]));
	struct erasure e = { .accounts = accounts, .n_accounts = n, .past = true, .oldest_pin = UINT64_MAX };
	enum fail result;
	size_t n_kept;

	for (size_t i = 0; i < n; i++)
		accounts[i] = (struct erased_account){ "", authors[i] }; /* a ref that is back keeps its history */
	result = run_erasure(s, &e, NULL, 0, &n_kept, why);
	if (!result)
		*oldest_pin = e.oldest_pin;
	mem_free(accounts);
	return result;
}
