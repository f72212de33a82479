/* import/sources/eml_list.h - lists a mailbox with one file per message.  Listing reads every file, since a new
 * export may reuse file names for other messages; only metadata is kept. */
#ifndef IMPORT_SOURCES_EML_LIST_H
#define IMPORT_SOURCES_EML_LIST_H

#include "import/sources/digest_key.h"
#include "import/sources/folders.h"
#include "lib/base/buf.h"
#include "lib/base/fail.h"

struct eml {
	const char *path;
	const struct spooled *spooled; /* NULL: it is not from an archive */
	struct digest_key name;
	int64_t date;
	unsigned flags;
	struct view keywords;
	uint64_t size;
	struct failure *why; /* why it is unreadable; NULL: it is readable */
};

struct eml_list {
	struct arena arena;
	struct eml *at; /* the oldest first */
	size_t n, room;
};

/* Replaces the list with the messages of `folder` (eml_find.h).  Zero `l` before the first call. */
enum fail eml_list_read(struct eml_list *l, const struct folder *folder, struct failure *why);
void eml_list_finish(struct eml_list *l);

/* Appends the content of a message.  FAIL_CONFLICT: the file has changed since it was listed. */
enum fail eml_list_message(const struct eml *m, struct buf *out, struct failure *why);

#endif
