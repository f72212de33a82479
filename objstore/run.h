/* objstore/run.h - the current run of a store, and what it has learned about other runs of the same node
 * (docs/internals/merge.md, "Runs").
 *
 * A run is a period in which a node certainly remembers all that it did.  It begins when the store is opened, when a
 * write fails, and when the wall clock or the hardware clock jumps against the monotonic one, as after a suspend or a
 * resume from a snapshot with memory (run_clock.h).  Without a hardware clock, such a snapshot may be noticed only much
 * later, but its links break at once: so a run also gets a new id then.
 *
 * Safe from any thread.  Nothing here blocks. */
#ifndef OBJSTORE_RUN_H
#define OBJSTORE_RUN_H

#include <stdbool.h>
#include <stdint.h>

struct objstore;

#define RUN_RANDOM_BITS 22u

struct store_run {
	uint64_t id;      /* never 0: the time in ms, then RUN_RANDOM_BITS random bits, which all its ids share */
	int64_t began_ms; /* since 1970 */
	uint64_t twin;    /* an id of the previous run, if that ended because it had a twin; else 0 */
};

struct store_run objstore_run(struct objstore *s);
/* Returns how far the hardware clock shows the wall clock to be behind.  A restart forgets that. */
int64_t objstore_clock_lag_s(struct objstore *s);
/* Gives the run a new id, and keeps its began_ms. */
void objstore_continue_run(struct objstore *s);

static inline bool run_ids_are_twins(uint64_t a, uint64_t b)
{
	return a != 0 && (a ^ b) % (UINT64_C(1) << RUN_RANDOM_BITS) == 0;
}

/* True if the run has had that id, or a twin of it that came from a snapshot of the memory. */
static inline bool run_has_id(const struct store_run *run, uint64_t id)
{
	return run_ids_are_twins(run->id, id) && (int64_t)(id >> RUN_RANDOM_BITS) >= run->began_ms;
}

/* Reports changes in this node's name that the store lacked, made in the run `id`, or 0 if that is not known.  Returns
 * true if a clone is running, and false if the store was rolled back.  The note of a rollback is stored with the next
 * change. */
bool objstore_note_other_run(struct objstore *s, uint64_t id);

/* Withdraws the report of a clone, whose changes were those of another member with the same lane. */
void objstore_forget_clone(struct objstore *s);

/* Reports that a merge would have dropped mail that nobody has deleted.  That note, too, is stored with the next
 * change. */
void objstore_note_retained(struct objstore *s);

/* Reports that a limited node's keys of a sealed account were not taken, which a rollback can cause.  Stored likewise.
 */
void objstore_note_declined_keys(struct objstore *s);

/* Times are seconds since 1970; 0: never. */
struct other_runs {
	int64_t rolled_back_s; /* when the last rollback was noticed */
	int64_t retained_s;    /* of the last objstore_note_retained */
	int64_t declined_s;    /* of the last objstore_note_declined_keys */
	int64_t clone_s;       /* when a clone was last noticed, if that was less than RUN_CLONE_S ago */
};

#define RUN_CLONE_S 900 /* ours: a clone that changes nothing for so long is taken to have stopped */

struct other_runs objstore_other_runs(struct objstore *s);

#endif
