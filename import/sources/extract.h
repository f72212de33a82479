/* import/sources/extract.h - copies the mail in an archive or a compressed file into the spool of an import.
 *
 * Member names never reach the file system, so path traversal is impossible. */
#ifndef IMPORT_SOURCES_EXTRACT_H
#define IMPORT_SOURCES_EXTRACT_H

#include "import/sources/folders.h"

struct extraction {
	/* Selects members by name and first bytes.  The others are recorded as skipped, with `unwanted_reason`. */
	bool (*is_wanted)(struct view name, struct view head);
	const char *unwanted_reason;

	struct spooled *members; /* the result, in the arena of the folders */
	size_t n;
};

/* Reads the whole file, or into->upload.  FAIL_CORRUPT: it is damaged.  FAIL_FULL: there is no space for its content.
 */
enum fail extract_archive(struct folders *into, const char *path, struct extraction *e, struct failure *why);

#endif
