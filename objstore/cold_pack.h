/* objstore/cold_pack.h - the local record of a cold pack: its idx, and which of its rows count.
 *
 * Cold packs are in the list of packs, so lookups and marks treat them like any other.  pack_read finds nothing in
 * them.  A pack without rows is *retired*: it stays listed until its file is deleted, so that erasures find it. */
#ifndef OBJSTORE_COLD_PACK_H
#define OBJSTORE_COLD_PACK_H

#include <stdatomic.h>

#include "objstore/cold.h"
#include "objstore/pack.h"

enum cold_row { COLD_DROPPED, COLD_HELD, COLD_DAMAGED };

/* Rows are added and dropped, and the record is saved, under the collector's lock.  Any thread may note damage. */
struct cold_pack {
	struct cold_file file;
	_Atomic uint8_t *rows;  /* enum cold_row, by row of the idx */
	uint32_t *lens;         /* bytes of each row's entry */
	_Atomic uint64_t bytes; /* of the rows that are not dropped */
	atomic_uint n_rows, n_damaged;
	atomic_bool has_erased; /* the file has bytes that must go at once */
	atomic_bool is_missing; /* from the bucket, as last seen; not saved */
	/* Changed only during a step (cold_tier.h): */
	bool was_used;     /* false: its upload was never completed */
	int64_t retired_s; /* when it was first seen without rows; 0: not yet */
};

/* Returns a pack whose rows are all dropped.  It is in no list, and not saved.  Sorts `rows`. */
struct pack *cold_pack_create(struct disk *d, const struct cold_file *file, struct pack_row *rows, uint32_t n);
/* Parses a record.  FAIL_CORRUPT: it is damaged. */
enum fail cold_pack_parse(struct disk *d, const struct oid *name, struct view record, struct pack **out,
			  struct failure *why);
/* Reads the record of that name.  Blocks. */
enum fail cold_pack_open(struct disk *d, const struct oid *name, struct pack **out, struct failure *why);
void cold_pack_destroy(struct cold_pack **c);
/* Replaces the record, durably.  Blocks. */
enum fail cold_pack_save(const struct pack *p, struct failure *why);

/* Both do nothing if the row is in that state already. */
void cold_pack_hold(struct pack *p, uint32_t row);
void cold_pack_drop(struct pack *p, uint32_t row);
/* Notes the result of reading a row. */
void cold_pack_note_read(struct pack *p, uint32_t row, bool is_intact);
/* True if the row is held, and neither damaged nor in a missing file. */
bool cold_pack_is_readable(const struct pack *p, uint32_t row);

#endif
