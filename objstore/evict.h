/* objstore/evict.h - keeps a store in promisor mode (promise.h) within a bound, by dropping bodies that trees still
 * name.
 *
 * The bound is for the whole data directory.  The store knows its own files and when each body was last read; the
 * caller knows the other files, and which bodies a peer has.  Safe from any thread. */
#ifndef OBJSTORE_EVICT_H
#define OBJSTORE_EVICT_H

#include "objstore/objstore.h"

/* The bound. ------------------------------------------------------------------------------------------------------- */

/* Sets the bound, in bytes; 0: none.  The journal, its reserve, the largest pack and the history shrink in proportion,
 * and grow again only when the store is next opened.  Blocks. */
void objstore_set_bound(struct objstore *s, uint64_t bound);
/* Tells how many bytes of the bound are taken by files other than packs and journal.  Does not block. */
void objstore_set_other_bytes(struct objstore *s, uint64_t bytes);

/* True if the directory is above the bound, so that an eviction is due.  Blocks until a running one has ended. */
bool objstore_exceeds_bound(struct objstore *s);

/* How much may be fetched ahead of need.  Eviction leaves nine tenths of the bound in use, and old mail is fetched only
 * up to eight tenths.  Beyond that, only mail of the last day is, if it is newer than all that was ever dropped.  So no
 * body is fetched and dropped in a loop. */
struct prefetch_budget {
	uint64_t for_any, for_new; /* bytes */
	int64_t new_after_s, now_s;
	uint64_t drops; /* counts the wanted bodies that were dropped since the store was opened */
};
/* Does not block. */
struct prefetch_budget objstore_prefetch_budget(struct objstore *s);
/* Deducts `size` bytes of a message with that INTERNALDATE.  False: they do not fit, and are not to be fetched. */
bool prefetch_budget_take(struct prefetch_budget *b, int64_t date_s, uint64_t size);

/* Reads. ----------------------------------------------------------------------------------------------------------- */

/* Notes that a user has read the body, or asked for it.  objstore_read_nowait does so by itself; objstore_read, which
 * background work uses too, does not.  Does nothing outside promisor mode, and does not block. */
void objstore_note_read(struct objstore *s, const struct oid *id);
/* Saves the times of reads, if there are new ones; objstore_close does too.  A failure is logged.  Blocks. */
void objstore_save_reads(struct objstore *s);

/* Evicting. -------------------------------------------------------------------------------------------------------- */

struct eviction;

/* Offers a body that a peer has confirmed.  `date_s`: its message's INTERNALDATE.  `priority`: 0 if the policy would
 * not fetch it ahead, and higher the earlier it would.  Of several offers of one body, the one that keeps it longest
 * counts. */
void eviction_offer(struct eviction *e, const struct oid *body, int64_t date_s, unsigned priority);
/* Keeps a blob, or all below a tree, even if it is offered.  FAIL_NOTFOUND, FAIL_CORRUPT: a tree is unreadable. */
enum fail eviction_keep(struct eviction *e, const struct oid *id, bool is_tree, struct failure *why);

struct eviction_order {
	/* Offers and keeps bodies.  It must keep each body that a message in the newest state of any ref names, unless
	 * a peer has confirmed that message.  Later changes need no care, as they bring their bodies.  It may read the
	 * store, but must not wait for a change.  If it fails, nothing is dropped. */
	enum fail (*list)(void *ctx, struct eviction *e, struct failure *why);
	void *ctx;
	bool all_unwanted; /* drops what is neither wanted nor was ever read, even below the bound */
};

struct eviction_result {
	uint64_t dropped, dropped_bytes;
	uint64_t remaining_bytes;   /* of the data directory, without what has arrived meanwhile; these include … */
	uint64_t unconfirmed_bytes; /* … what eviction_keep has kept, … */
	uint64_t in_use_bytes;      /* … and offered bodies that stay because they are being read */
};

/* Collects the journal, sweeps, and drops offered bodies until nine tenths of the bound are in use: first those that
 * are not wanted and were not read for a day, then those that were not read for longest.  A body that was never read
 * counts as read at its date.  Of bodies that were read within an hour, those of lower priority go first.  A body stays
 * if the others that go free enough.  Walks the whole store; blocks for long.
 * FAIL_REFUSED: not in promisor mode.  FAIL_CORRUPT: damage hides what names the bodies.  FAIL_FULL, FAIL_LATER: the
 * disk failed. */
enum fail objstore_evict(struct objstore *s, const struct eviction_order *order, struct eviction_result *out,
			 struct failure *why);

#endif
