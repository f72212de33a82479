/* import/sources/decompress.h - streams compressed files (gzip, bzip2, xz, zstd) and archives (ZIP, tar).  In
 * import/sources/, only decompress.c uses libarchive and zlib.  Calls block on the disk. */
#ifndef IMPORT_SOURCES_DECOMPRESS_H
#define IMPORT_SOURCES_DECOMPRESS_H

#include "lib/base/fail.h"
#include "lib/base/view.h"

enum packing {
	PACKING_NONE,
	PACKING_COMPRESSED, /* holds one file, which may be a tar archive */
	PACKING_ARCHIVE,
};
/* Returns how a file is packed, by its first 512 bytes or more. */
enum packing packing_of(struct view head);

struct unpacker;
struct unpacker_member {
	struct view name; /* its path in the archive, in UTF-8 if it is ZIP; empty: the content of a compressed file */
	int64_t time;     /* of its last change, in seconds since 1970; 0: unknown */
	bool is_link;     /* or another special file: it has no content */
};

/* Begins to read `fd`, a regular file at offset 0, which stays the caller's.  With PACKING_COMPRESSED the content is
 * one member, whatever it is; with PACKING_ARCHIVE the members of an archive come one by one.  `path` is for messages.
 * All calls fail with FAIL_CORRUPT if the file is damaged, truncated or encrypted. */
enum fail unpacker_open(int fd, const char *path, enum packing depth, struct unpacker **out, struct failure *why);
/* The same with PACKING_ARCHIVE, in bounded memory, for a file that is not trusted.  FAIL_REFUSED, also from later
 * calls: it is compressed by another method than deflate.  FAIL_FULL: its list of members or a header is too long. */
enum fail unpacker_open_untrusted(int fd, const char *path, struct unpacker **out, struct failure *why);
/* Moves to the next member that is no directory; its name lives until the next call.  FAIL_NOTFOUND: there is none. */
enum fail unpacker_next(struct unpacker *u, struct unpacker_member *out, struct failure *why);
/* Returns the next piece of the member, which lives until the next call.  A piece is 64 KiB, except for the last; an
 * empty piece marks the end.  The member has then passed its checksum; that of a tar archive comes with the last. */
enum fail unpacker_read(struct unpacker *u, struct view *out, struct failure *why);
void unpacker_close(struct unpacker **u); /* takes NULL */

#endif
