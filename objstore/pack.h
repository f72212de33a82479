/* objstore/pack.h - old objects: git packs with their idx, version 2 of both (gitformat-pack(5)).
 *
 * Ours hold whole objects.  Git may have put others there, with deltas, which are read as well.  A pack is there if both files are; idx comes first and goes last, so that one
 * without the other is never our doing when it is the pack that is left. */
#ifndef OBJSTORE_PACK_H
#define OBJSTORE_PACK_H

#include <pthread.h>

#include "objstore/disk.h"
#include "objstore/oid.h"
#include "objstore/pack_locator.h"

#define PACK_FOLDER "objects/pack"
#define PACK_HEADER_LEN 12u /* bytes before the first entry */

struct pack {
	unsigned refs; /* atomically */
	unsigned index_refs; /* atomic: keep the struct and `idx`, but not the file; `refs` count as one */
	struct disk *disk;
	struct disk_file *file;
	struct cold_pack *cold; /* in place of `file`, if its bytes are in a bucket (cold_pack.h) */
	uint64_t len; /* when it was opened */
	struct view idx; /* all of it, in memory of our own: nobody waits for the disk to find an object, nor dies of a bad sector */
	struct buf idx_bytes; /* holds `idx` */
	bool idx_stale;  /* atomically: the idx file is damaged or missing, and `idx` is to replace it */
	uint32_t n;      /* objects */
	struct oid name; /* in its files' names; also what it ends in */
	bool damaged;    /* that was seen since it was opened; atomically */
	uint64_t gone; /* atomically: its objects are moving to other packs, and those from that octet on are not here; 0: all are (repack.c) */
	uint64_t cut;  /* atomic: where the entries end since the file was truncated; 0: it was not */
	uint32_t slot; /* unique in a list */
	/* Under the collector's lock: */
	bool settled;         /* the list's large locator covers it */
	uint64_t bases_checked; /* no entry up to this offset needs a later one */
};

/* What is there at some moment, held until given back. */
struct pack_list {
	unsigned refs; /* atomically */
	bool indexes_only;
	struct pack_locator *recent, *settled;
	struct pack **slots; /* the same packs by slot, or NULL */
	size_t n_slots, n, n_cold;
	struct pack *at[]; /* newest first */
};

struct packs {
	struct disk *disk;
	pthread_mutex_t lock;
	struct pack_list *list;
	uint64_t len_max; /* bytes of a pack with more than one object */
	bool promisor;    /* atomically: promisor mode (promise.h), in which each pack has a .promisor file for git */
	bool had_cold;    /* atomically: there has been a cold pack since the start */
	bool has_cold;    /* atomically: there is one now */
	uint64_t added_bytes; /* atomically: of all local packs that were opened or written since the start */
};

/* Opens all there are; removes what a crash left half made.  A damaged or missing idx is rebuilt in memory.  A pack that
 * cannot be read is logged and left out. */
FAIL_CHECK enum fail packs_open(struct packs *p, struct disk *d, uint64_t len_max, struct failure *why);
void packs_close(struct packs *p);
/* The same for what is there now, as git may have added packs.  The caller sees to it that nobody writes one.
 * FAIL_CORRUPT: a pack cannot be opened, or a leftover not removed. */
FAIL_CHECK enum fail packs_look_again(struct packs *p, struct failure *why);

/* Returns a pack without a file or an idx. */
struct pack *pack_create(struct disk *d, const struct oid *name);
/* FAIL_REFUSED: the file is too short to hold anything. */
FAIL_CHECK enum fail pack_open(struct disk *d, const struct oid *name, struct pack **out, struct failure *why);
struct pack *pack_ref(struct pack *p);
void pack_unref(struct pack *p);
void pack_index_ref(struct pack *p);
void pack_index_unref(struct pack *p);

struct pack_list *packs_hold(struct packs *p);
/* Returns a list for pack_search alone.  It keeps no file open, and so no disk space in use. */
struct pack_list *packs_hold_indexes(struct packs *p);
void packs_let_go(struct pack_list **l);

/* Iterates over the packs whose idx lists an id, even if that entry has moved (pack_still_has). */
struct pack_search {
	struct pack *pack; /* the result … */
	uint32_t row;      /* … and the entry in its idx */
	const struct pack_list *list;
	const struct oid *id;
	struct pack_candidates candidates;
	bool in_settled;
};
struct pack_search pack_search_begin(const struct pack_list *l, const struct oid *id);
bool pack_search_next(struct pack_search *s);

/* The next eight are for the one thread at a time that adds and removes packs. */

/* Opens the pack of that name and puts it first; one that was opened by that name before leaves the list. */
FAIL_CHECK enum fail packs_add(struct packs *p, const struct oid *name, struct failure *why);
void packs_add_cold(struct packs *p, struct pack *pack);
/* True if git must take the directory for a partial clone. */
bool packs_are_partial(const struct packs *p);
/* Takes the pack out of the list and removes its files, unless a new pack of the same name has replaced it. */
void packs_remove(struct packs *p, const struct pack *pack);
bool packs_contain(const struct packs *p, const struct pack *pack);
/* Returns a reference to each pack, in an array that the caller frees. */
struct pack **packs_hold_each(struct packs *p, size_t *n);
/* Creates the .promisor file of a pack, unless it exists.  Does not sync the directory. */
FAIL_CHECK enum fail pack_mark_promisor(struct disk *d, const struct oid *name, struct failure *why);
/* Waits for all lookups that began before this call.  The caller holds one reference to the pack, and no list. */
void packs_await_readers(struct packs *p, const struct pack *pack);

/* Whether a pack that is in no list is whole: git has added it since the start. */
bool pack_can_be_opened(struct disk *d, const struct oid *name);

/* As objstore_page_in.  False also for a delta, and in a pack in which damage was met. */
bool packs_page_in(struct packs *p, const struct oid *id);
bool pack_page_in(const struct pack *p, uint32_t i);
/* As objstore_read, from local packs. */
FAIL_CHECK enum fail packs_read(struct packs *p, const struct oid *id, bool nowait, enum object_type *type,
				struct buf *out, struct failure *why);
/* True if damage was met in one of them, or an idx file is still to be replaced. */
bool packs_any_damaged(struct packs *p);
bool packs_have(struct packs *p, const struct oid *id);
/* True if another pack has an intact copy, which is read into `scratch`. */
bool packs_have_elsewhere(struct packs *p, const struct pack *except, const struct oid *id, struct buf *scratch);

/* Whether objects are moving away from it, and whether that one is still there. */
bool pack_is_leaving(const struct pack *p);
bool pack_still_has(const struct pack *p, uint32_t i);

/* The idx, entry by entry in order of id. */
struct oid pack_id_at(const struct pack *p, uint32_t i);
uint64_t pack_offset_at(const struct pack *p, uint32_t i); /* not checked against the pack's length */
uint32_t pack_crc_at(const struct pack *p, uint32_t i);
bool pack_find(const struct pack *p, const struct oid *id, uint32_t *out); /* also if the entry has moved */
FAIL_CHECK enum fail pack_read(struct pack *p, uint32_t i, bool nowait, enum object_type *type, struct buf *out,
			       struct failure *why);

/* As pack_read, for a whole blob whose entry is in memory. */
FAIL_CHECK enum fail pack_decode_blob(const struct pack *p, uint32_t i, struct view entry, struct buf *out,
				      struct failure *why);
/* Computes the id of the whole blob whose entry begins `entries`.  Returns the entry's length; 0 if there is none. */
size_t pack_identify_blob(struct view entries, struct oid *out);

/* Kinds of entries besides the types of whole objects. */
enum { PACK_DELTA_AT = 6, PACK_DELTA_OF = 7 };

static inline bool pack_is_delta(uint8_t first) /* octet of an entry */
{
	return (first >> 4 & 7) == PACK_DELTA_AT || (first >> 4 & 7) == PACK_DELTA_OF;
}

/* True if the entry at byte `at` is a delta whose base comes later in the file, or if it cannot be read. */
bool pack_base_may_follow(const struct pack *p, uint64_t at);

struct pack_entry {
	unsigned kind; /* of a whole object: its type */
	uint64_t base; /* of a delta: where what it is made from begins */
};

/* Reads the kind and length at the start of an entry.  Returns how many bytes they take; 0 if they are damaged. */
size_t pack_parse_header(struct view entry, unsigned *kind, uint64_t *len);
/* Appends what the entry that begins at octet `at` holds, which is not checked against an id. */
FAIL_CHECK enum fail pack_read_entry(const struct pack *p, uint64_t at, bool nowait, struct pack_entry *e, struct buf *out,
				     struct failure *why);
/* As pack_read, of an object that is a delta (pack_delta.c). */
FAIL_CHECK enum fail pack_read_delta(const struct pack *p, uint32_t i, bool nowait, enum object_type *type, struct buf *out,
				     struct failure *why);

/* Computes the id of the object that the delta at byte `at` yields. */
FAIL_CHECK enum fail pack_delta_id(const struct pack *p, uint64_t at, struct oid *out, struct failure *why);

/* The idx as bytes (pack_index.c). */
struct pack_row {
	struct oid id;
	uint32_t crc;
	uint64_t offset;
};

/* Sorts the rows, and writes their idx into the empty buffer. */
void pack_index_put(struct buf *b, struct pack_row *rows, uint32_t n, const struct oid *pack_sum);
/* Checks the checksum and the tables; *n: objects.  FAIL_CORRUPT. */
FAIL_CHECK enum fail pack_index_check(struct view idx, uint32_t *n, struct failure *why);
/* True if the checked idx was written for the pack with this checksum. */
bool pack_index_is_of(struct view idx, const struct oid *pack_sum);
/* Builds p->idx from p->file (pack_scan.c).  Fails only if the file cannot be read. */
FAIL_CHECK enum fail pack_scan(struct pack *p, struct failure *why);
/* Notes that the idx file differs from p->idx. */
void pack_index_note_stale(struct pack *p);
/* Replaces each such file atomically, and logs it.  The caller sees to it that nobody adds or drops a pack. */
void packs_save_indexes(struct packs *p);

/* Notes that some of its octets are not what they were; pack_read does so itself. */
void pack_note_damaged(struct pack *p);
void pack_note_sound(struct pack *p); /* fsck has found no damage */
bool pack_is_damaged(const struct pack *p);

/* Writes packs.  A pack that the next entry would make larger than packs->len_max is flushed first.  After a failure,
 * only pack_writer_destroy may be called; the packs that were flushed stay. */
struct pack_writer;

struct pack_writer *pack_writer_create(struct packs *packs);
/* Discards what was not flushed. */
void pack_writer_destroy(struct pack_writer **w);
FAIL_CHECK enum fail pack_writer_add(struct pack_writer *w, enum object_type type, const struct oid *id, struct view octets,
				     struct failure *why);
/* An entry as it stands in another pack. */
FAIL_CHECK enum fail pack_writer_copy(struct pack_writer *w, const struct oid *id, struct view entry, uint32_t crc,
				      struct failure *why);
/* Objects are written class by class, so that rewriting one class leaves the packs of the others alone. */
enum pack_class {
	PACK_BULK,     /* messages */
	PACK_METADATA, /* trees, and blobs so small that they are most likely the texts which each state has anew; they die young */
	PACK_COMMITS,  /* few, however much mail there is; a purge erases all those of an account */
	PACK_CLASSES
};
enum pack_class pack_class_of(enum object_type type, uint64_t len);
/* Called between two classes.  The next gets a pack of its own, unless the current pack is nearly empty. */
FAIL_CHECK enum fail pack_writer_end_class(struct pack_writer *w, struct failure *why);
/* Makes the current pack durable and adds it to the list, unless it is empty. */
FAIL_CHECK enum fail pack_writer_flush(struct pack_writer *w, struct failure *why);

#define PACK_PATH_MAX 80u

struct pack_path {
	char s[PACK_PATH_MAX];
};
struct pack_path pack_path(const struct oid *name, const char *suffix);

#endif
