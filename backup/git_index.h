/* backup/git_index.h - the index of a git remote: which bundle holds which file (git_layout.h).  Pure.
 *
 * The text is one line "NAME LENGTH BUNDLE" for each file, sorted by name. */
#ifndef BACKUP_GIT_INDEX_H
#define BACKUP_GIT_INDEX_H

#include "backup/target.h"
#include "lib/base/mem.h"

struct bundled_file {
	const char *name;
	uint64_t len;       /* bytes */
	const char *bundle; /* its branch, after the common prefix */
	bool removed;       /* bundle_index_write omits it */
};

/* Initialize to zero. */
struct bundle_index {
	struct bundled_file *at;
	size_t n;
	struct arena arena;
};

/* Adds the lines of `text` to an empty index.  FAIL_CORRUPT: a line is malformed, out of order or truncated. */
enum fail bundle_index_read(struct bundle_index *index, struct view text, struct failure *why);
void bundle_index_write(const struct bundle_index *index, struct buf *out);
void bundle_index_finish(struct bundle_index *index); /* leaves it empty */

/* Copies the strings.  Call bundle_index_sort before the next search or write. */
void bundle_index_add(struct bundle_index *index, struct view name, uint64_t len, struct view bundle);
/* Drops removed files, and all but one file of each name. */
void bundle_index_sort(struct bundle_index *index);
/* Returns the file of that name, removed or not, or NULL. */
struct bundled_file *bundle_index_find(const struct bundle_index *index, const char *name);

#endif
