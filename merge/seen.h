/* merge/seen.h - which changes of the other side one side of a merge has seen (docs/internals/merge.md, "Runs").
 * Private to merge/. */
#ifndef MERGE_SEEN_H
#define MERGE_SEEN_H

#include "mailbox/runs.h"

/* All zeros: the side has seen nothing. */
struct seen {
	const struct lanes *lanes; /* borrowed */
	struct runs *lacking;      /* owned */
};

static inline struct seen seen_of(struct past side, struct past other)
{
	return (struct seen){ side.seen, runs_equal(side.runs, other.runs) ? NULL : runs_lacking(side, other) };
}

static inline void seen_finish(struct seen *s)
{
	runs_unref(&s->lacking);
}

/* True if the side has the change that has this stamp on the other side. */
static inline bool seen_has(const struct seen *s, struct stamp stamp)
{
	return s->lanes ? stamp_is_seen(s->lanes, stamp) && !runs_find(s->lacking, stamp) : stamp.clock == 0;
}

#endif
