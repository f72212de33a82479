/* mailbox/runs.h - which run of a node made the changes of its lane (docs/internals/merge.md, "Runs").
 *
 * A node that is rolled back uses the stamps of its lane a second time, so `seen` alone cannot tell whether a state
 * includes a change.  So a state also lists the ranges of clocks that it has of each run.
 *
 * (U1) A state that has a change of a range has all earlier changes of that range.
 * (U2) Of a lane's ranges, the one that reaches furthest is open: it ends at `seen`, so that it grows without being
 *      written.
 * (U3) A lane's base stands for its changes without a run, and for the ranges that were folded into it to keep the
 *      list short.  A lane without ranges has only its base.
 * (U4) A range counts as folded into a base if it begins within the base, and its id is at most the base's.  Ids ascend
 *      with time, so the run that follows a rollback is never mistaken for a folded one.
 * (U5) A lost branch that is older than a folded range would count as folded.  So an account's list is shortened only
 *      when no other node can have such a branch, or beyond RUNS_APART_MAX ranges.
 *
 * Nothing here blocks. */
#ifndef MAILBOX_RUNS_H
#define MAILBOX_RUNS_H

#include "lib/base/buf.h"
#include "mailbox/message.h"

#define RUNS_MAX       64u   /* ranges of a shortened list besides the bases; ours: about 3 kB of text */
#define RUNS_APART_MAX 1024u /* of any list; ours: three starts or wakeups a day, for a year without a peer */

struct run_range {
	uint32_t lane;
	uint64_t first; /* 0: the lane's base */
	uint64_t last;  /* 0: open */
	uint64_t id;    /* of the run (objstore/run.h); of a base: the greatest that was folded into it, or 0 */
};

/* An immutable list, sorted by lane, first clock and id.  Any thread may read it.  NULL is the empty list. */
struct runs {
	unsigned refs; /* atomic */
	unsigned n;
	struct run_range at[];
};

/* The changes that a state includes.  Both parts are borrowed. */
struct past {
	const struct lanes *seen;
	const struct runs *runs;
};

struct runs *runs_ref(const struct runs *r);
void runs_unref(struct runs **r);
bool runs_equal(const struct runs *a, const struct runs *b);

/* True if the lane's next change extends a range of the run `id`. */
bool runs_is_open(const struct runs *r, uint32_t lane, uint64_t id);
/* Returns the list after a change that begins a range of the run `id`.  `before` is the past without that change. */
struct runs *runs_begin(struct past before, struct stamp change, uint64_t id);
/* Returns the list of the merge of two states. */
struct runs *runs_merge(struct past a, struct past b);
/* Takes a state's list, and returns it with at most RUNS_MAX ranges (U5). */
struct runs *runs_shorten(struct runs *r, const struct lanes *seen);
/* True if the list has more than that. */
bool runs_are_long(const struct runs *r);

/* Returns the changes that `other` has and `p` lacks, as ranges that are not open; NULL: there are none. */
struct runs *runs_lacking(struct past p, struct past other);
/* True if `p` has all changes of `other`. */
bool past_covers(struct past p, struct past other);
/* Returns the range that has the stamp, or NULL.  An open range has all later clocks. */
const struct run_range *runs_find(const struct runs *r, struct stamp s);
/* True if the state has a change with this stamp, as far as its ranges tell. */
bool past_has(struct past p, struct stamp s);

/* The text is LANE.FIRST.LAST.ID for each range, in decimal, separated by commas. */
void runs_put(struct buf *b, const struct runs *r);
/* False: the text is malformed. */
bool runs_of_text(struct view text, struct runs **out);

#endif
