/* objstore/collect.h - from the journal into packs, and packs into fewer.  Blocks for long; one thread at a time. */
#ifndef OBJSTORE_COLLECT_H
#define OBJSTORE_COLLECT_H

#include "objstore/mark.h"

/* Failures in a row. */
struct failure_run {
	unsigned n;
	int64_t since_s; /* steady */
	struct failure last;
};

/* What a collection knows from the one before. */
struct collector {
	pthread_mutex_t lock;  /* one collection or fsck at a time */
	struct oid_set cut;    /* what shallow lists */
	struct oid_set tips;   /* where refs stood then: nothing that these reach is lacking (K4) */
	struct walked *walked; /* refs that have not moved need no walk, as long as … */
	unsigned history;      /* … as much is kept of each */
	struct erasure *erasure; /* what is being erased, or NULL */
	bool lost;             /* something could not be read: look everywhere, each time */
	bool unfinished;       /* packed trees may name what only the journal has: look everywhere (L4) */
	unsigned awaited;      /* atomically: calls of collect_now */
	bool heavy;            /* the last sweep found many deleted messages in history, which is to give way */
	pthread_mutex_t trouble_lock; /* over the next two, which others read during a collection */
	struct failure_run collections, erasures;
	int64_t rested_us;     /* steady: when it last let others go first … */
	uint64_t batches;      /* … and how many they had written by then */
};

void collector_init(struct collector *c);
void collector_finish(struct collector *c);
/* Reads shallow.  Damage is logged.  `packed`: the sequence that packed-refs tells. */
FAIL_CHECK enum fail collector_open(struct objstore *s, uint64_t packed, struct failure *why);

/* In the background: those who write meanwhile go first. */
FAIL_CHECK enum fail collect(struct objstore *s, struct failure *why);
/* The same as collect for a caller that waits for it; hurries one that is under way. */
FAIL_CHECK enum fail collect_now(struct objstore *s, struct failure *why);

/* Collects everything but the objects of `e`, and writes the packs that have one of them anew.  The collector's lock is
 * held.  FAIL_AGAIN: e->pin reaches e->named.  FAIL_LATER: the disk failed.
 * FAIL_CORRUPT: damage hides what names them. */
FAIL_CHECK enum fail collect_erasing(struct objstore *s, struct erasure *e, struct failure *why);

/* Marks every object in the segments that are being collected: an unreadable tree or commit may reference any of them,
 * and they are needed again once it is repaired (each_object.c). */
void mark_collected_segments(struct mark *m);

/* Adds a failure to one of the collector's runs, or ends it with FAIL_NONE. */
void collector_note(struct collector *c, struct failure_run *run, enum fail result, const struct failure *why);
/* True if the last collection failed for lack of space. */
bool collector_lacked_space(struct objstore *s);

/* Writes the objects as a new pack.  `young`: lists by type, as in struct mark; unreadable objects leave them. */
FAIL_CHECK enum fail collector_write_pack(struct objstore *s, struct mark *m, struct oid_list *young, struct failure *why);
/* Writes m->young as a pack for each segment, and drops each segment as soon as its pack is there. */
FAIL_CHECK enum fail collector_pack_by_segment(struct objstore *s, struct mark *m, struct failure *why);

/* To be called now and then: lets those who write meanwhile go first. */
void collector_rest(struct objstore *s);

/* Refs as they are now have just been collected. */
void collector_note_tips(struct collector *c, const struct refs_snapshot *refs);

/* All refs and pins at one moment, and the sequence of the first batch after it. */
struct roots {
	struct refs_snapshot refs;
	struct pinned *pins;
	size_t n_pins;
	bool urgent; /* the short deadlines of pins apply */
	uint64_t sequence;
};
void roots_take(struct objstore *s, struct roots *r);
/* Marks what is to stay where packs are written anew: what refs and pins reach, and what packed-refs says they reach, as git may
 * be reading it. */
void mark_kept(struct mark *m, const struct roots *r);
void roots_finish(struct roots *r);

/* Writes packs anew in which there is much that is not marked.  *heavy: much of what there is are messages that only older
 * commits name. */
FAIL_CHECK enum fail sweep_packs(struct objstore *s, const struct mark *m, bool *heavy, struct failure *why);
/* Writes those packs anew that have an object of m->erasure, or a part of one. */
FAIL_CHECK enum fail erase_from_packs(struct objstore *s, const struct mark *m, struct failure *why);
/* Merges the smaller packs when there are PACKS_MAX, leaving out what nothing reaches. */
FAIL_CHECK enum fail merge_packs(struct objstore *s, struct failure *why);

#endif
