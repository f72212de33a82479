/* mime/cache_files.h - the files of the summary cache, and the mark that says whether they can be trusted
 * (rules C1 to C3 in cache.c).  All calls block on disk. */
#ifndef MIME_CACHE_FILES_H
#define MIME_CACHE_FILES_H

#include <stdbool.h>
#include <stddef.h>

#define CACHE_FILE_MODE 0600

struct cache_path {
	char s[4096];
};

struct cache_path cache_file(const char *folder, const char *name);
/* Removes the files of this and all earlier versions. */
void cache_remove_files(const char *folder);
/* Returns the size of the largest file, in bytes. */
size_t cache_largest_file(const char *folder);

enum cache_trust { TRUST_NONE, TRUST_NOTHING_THERE, TRUST_AFTER_READING, TRUST_FULLY };
enum cache_trust cache_read_mark(const char *folder);
/* These write the mark durably.  False: errno says why not. */
bool cache_mark_open(const char *folder);
bool cache_mark_clean(const char *folder);

#endif
