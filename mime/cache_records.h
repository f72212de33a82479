/* mime/cache_records.h - the file that holds the values of the summary cache (cache.c).
 *
 * Records are appended and never moved, so each has exactly one copy, which can be overwritten with zeros.  A record is
 * read from a memory map: call records_read inside mapped_try (mapped.h).  One thread at a time may
 * write, while others read.  Functions that return int return 0 or an errno, and block on disk. */
#ifndef MIME_CACHE_RECORDS_H
#define MIME_CACHE_RECORDS_H

#include "lib/base/buf.h"

struct records {
	int fd;
	const uint8_t *map; /* NULL: the file is closed */
	size_t map_len;
	_Atomic uint64_t len; /* of the file, in bytes */
};

/* The bytes of a record in the file.  `len` 0: there is none. */
struct record_extent {
	uint64_t at : 40, len : 24;
};

static inline struct record_extent record_extent_of(uint64_t at, size_t len)
{
	return (struct record_extent){ at & ((UINT64_C(1) << 40) - 1), len & ((1u << 24) - 1) };
}

/* Opens or creates the file, and maps `map_len` bytes, at least its size. */
int records_open(struct records *r, const char *path, size_t map_len);
/* Enlarges the map.  No thread may be reading. */
int records_remap(struct records *r, size_t map_len);
/* Accepts a file that is not open. */
void records_close(struct records *r);

/* Appends to `out` a record of `value`.  `name` is a hash of the value's key.  Appends nothing if the value is too long
 * for a record. */
void record_encode(uint64_t name, struct view value, struct buf *out);
/* Appends encoded records to the file; they must fit in the map.  After a failure, r->len includes what was written. */
int records_append(struct records *r, struct view encoded);
/* Overwrites a range of the file with zeros.  Does not sync. */
int records_erase(struct records *r, uint64_t at, uint64_t len);

/* Replaces the contents of `value` with the value of the record at offset `at`, and returns the offset of the next
 * record.  Returns 0 if no intact record of that name is there. */
uint64_t records_read(const struct records *r, uint64_t at, uint64_t name, struct buf *value);

#endif
