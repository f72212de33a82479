/* search/feed_state.h - the update of one mailbox while it runs.  For feed*.c and refill.c only. */
#ifndef SEARCH_FEED_STATE_H
#define SEARCH_FEED_STATE_H

#include "objstore/octets.h"
#include "search/index_state.h"
#include "search/segment.h"

/* A message that no segment has. */
struct missing {
	uint32_t uid;
	struct oid blob, parts;
	struct seal_key_id key;
	int64_t date;
};

struct feeding {
	struct search_index *ix;
	struct indexed_mailbox *m;
	struct source *source;
	const struct age_key *key; /* of the segments, or NULL */
	struct part *parts;
	unsigned n_parts;
	uint32_t *old; /* obsolete files */
	unsigned n_old;
	struct missing *missing;
	size_t n_missing, room_missing;
	uint32_t dead;     /* expunged messages that no part has dropped */
	size_t n_promised; /* of `missing`: their text is not on this thin node */
	uint32_t n_locked; /* not in `missing`: their keys are not open */
	bool has_halted;   /* the other messages would fail as the last one did */
};

/* Returns segment_message.mark. */
static inline uint32_t feed_mark_of(const struct oid *blob)
{
	return get_be32(blob->at);
}

static inline enum fail feed_stopped(struct failure *why)
{
	return fail_with(why, FAIL_AGAIN, "the search index is being closed or removed");
}

/* Reads f->missing from *next up to `end` into the draft, and advances *next.  Without a draft, it only fills the
 * summary cache.  FAIL_AGAIN: stopped.  Other failures: some messages are missing, and the draft has the rest. */
enum fail feed_fill_draft(struct feeding *f, struct segment_draft *draft, size_t *next, size_t end,
			  struct failure *why);

#endif
