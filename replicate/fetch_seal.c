/* replicate/fetch_seal.c - removes refs/partial/USER once a fetch has all its messages (fetch.c).
 *
 * The messages are packed first, because a collection looks below packed trees only while such a ref exists.  That
 * checkpoint takes time in proportion to the whole store.  So one checkpoint serves all fetches that are ready, and
 * checkpoints are spaced out while more messages are arriving. */
#include <utlist.h>

#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define PAUSE_FACTOR 4 /* the pause after a checkpoint, in multiples of its duration */

static struct peers *peers_of(struct job *j)
{
	return (struct peers *)((uint8_t *)j - offsetof(struct peers, sealing.job));
}

/* A message that was already here, and so was skipped, may have been dropped by a collection that began before the
 * state was ours. */
static bool has_all_messages(const struct fetch *f)
{
	size_t i = 0;

	while (i < f->n_blobs && objstore_has(f->store, &f->blobs[i].id))
		i++;
	return i == f->n_blobs;
}

static void seal_batch(struct job *j)
{
	struct peers *p = peers_of(j);
	struct failure why;
	enum fail checkpoint = objstore_checkpoint(p->o.store, &why);

	for (struct fetch *f = p->sealing.batch; f; f = f->sealed_next) {
		if (checkpoint == FAIL_NONE) {
			f->class = has_all_messages(f) ? partial_remove(f, &f->why) : FAIL_AGAIN;
		} else {
			f->class = checkpoint;
			f->why = why;
		}
	}
}

static void batch_sealed(struct job *j)
{
	struct peers *p = peers_of(j);
	struct sealing *s = &p->sealing;

	p->jobs--;
	s->next_ms = peers_now_ms(p) + PAUSE_FACTOR * (peers_now_ms(p) - s->began_ms);
	for (struct fetch *f = s->batch, *next; f; f = next) {
		next = f->sealed_next;
		fetch_sealed(f);
	}
	s->batch = NULL; /* only now, so that no job starts during the loop */
	fetch_seal_run(p);
}

static bool is_any_filling(const struct peers *p)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (p->slots[slot] && (p->slots[slot]->filling || p->slots[slot]->large_slot))
			return true;
	return false;
}

static void add_ready(struct sealing *s, struct link *l)
{
	for (struct fetch *f = l->fills; f; f = f->next) {
		if (f->phase != FETCH_SEAL || !f->large || partial_is_awaited(f)) /* (F4) */
			continue;
		f->working = true;
		LL_PREPEND2(s->batch, f, sealed_next);
	}
}

void fetch_seal_run(struct peers *p)
{
	struct sealing *s = &p->sealing;

	if (s->batch || (peers_now_ms(p) < s->next_ms && is_any_filling(p)))
		return;
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (p->slots[slot])
			add_ready(s, p->slots[slot]);
	if (!s->batch)
		return;
	s->began_ms = peers_now_ms(p);
	s->job = (struct job){ .work = seal_batch, .done = batch_sealed, .home = p->o.home };
	p->jobs++;
	jobs_submit(p->o.jobs, &s->job);
}
