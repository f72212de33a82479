/* msgtrace/file.h - one file of the trace: an SQLite database (docs/internals/format.md, "The message trace").
 * Internal to msgtrace/.
 *
 * Each call opens and closes the file, and blocks.  The caller lets only one run at a time.  FAIL_CORRUPT: the file is
 * damaged, or of another version.  FAIL_FULL: the disk is. */
#ifndef MSGTRACE_FILE_H
#define MSGTRACE_FILE_H

#include "lib/base/fail.h"
#include "msgtrace/copy.h"
#include "msgtrace/signature.h"

/* Appends entries from the list `first`, at least one, until about `room` bytes are used.  Creates the file if it is
 * missing.  *n: how many were written. */
enum fail msgtrace_file_append(const char *path, const struct msgtrace_copy *first, uint64_t room, size_t *n,
			       struct failure *why);
/* Offers the entries to the selector, newest first. */
enum fail msgtrace_file_scan(const char *path, struct msgtrace_selector *selector, struct failure *why);
/* Removes the entries that match, and leaves none of their bytes in the file.  Deletes the file if none remain. */
enum fail msgtrace_file_remove(const char *path, struct msgtrace_selector *selector, struct failure *why);
/* Deletes the file and its journal. */
enum fail msgtrace_file_delete(const char *path, struct failure *why);

#endif
