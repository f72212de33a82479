/* import/sources/upload.h - a file that a user has uploaded, as a source (source.h): an mbox, a message, or an
 * archive of either.
 *
 * Unlike an administrator's files, an upload is not trusted.  Its name never reaches the file system, and the disk
 * space and memory that reading it may take are limited. */
#ifndef IMPORT_SOURCES_UPLOAD_H
#define IMPORT_SOURCES_UPLOAD_H

#include "import/sources/source.h"

#define UPLOAD_MEMBERS_MAX  50000u      /* files in an archive; ours */
#define UPLOAD_NAME_MAX     4096u       /* bytes of a file's name in an archive; ours */
#define UPLOAD_METADATA_MAX (64u << 20) /* bytes of names, offsets and keywords: about 500,000 messages; ours */

struct import_upload {
	int fd; /* stays the caller's */
	uint64_t len;
	const char *name;                /* the file's name on the user's computer */
	int64_t time;                    /* for messages that have no date, in seconds since 1970 */
	const char *directory;           /* for temporary files */
	uint64_t unpacked_max;           /* bytes of each temporary file */
	size_t metadata;                 /* bytes counted by import_upload_count; initially 0 */
	bool (*is_cancelled)(void *ctx); /* polled while the file is unpacked and listed */
	void *ctx;
};

/* Opens the upload, which must outlive the source.  FAIL_NOTFOUND: it holds no mail.  FAIL_CORRUPT: the archive is
 * damaged.  FAIL_REFUSED: its compression method is not allowed.  FAIL_FULL, also from later calls: it exceeds a limit.
 */
enum fail import_source_open_upload(struct import_upload *upload, struct import_source **out, struct failure *why);

/* For the readers: counts memory that they keep for an upload.  `upload` may be NULL. */
void import_upload_count(struct import_upload *upload, size_t bytes);
/* FAIL_FULL: more than UPLOAD_METADATA_MAX has been counted.  FAIL_LATER: the import was cancelled.
 * `upload` may be NULL. */
enum fail import_upload_check(const struct import_upload *upload, struct failure *why);

#endif
