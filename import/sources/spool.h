/* import/sources/spool.h - a temporary file for mail that must be unpacked or converted before it can be read in
 * any order.
 *
 * The file is in $TMPDIR, or else in /var/tmp, and has no name: no other user can open it, and it disappears however
 * the process ends.  It is encrypted with a key that is stored nowhere, so its freed blocks reveal nothing.
 * Calls block on the disk. */
#ifndef IMPORT_SOURCES_SPOOL_H
#define IMPORT_SOURCES_SPOOL_H

#include "import/sources/mail_file.h"
#include "lib/base/fail.h"
#include "lib/base/view.h"

/* Initialize it to zero. */
struct spool {
	bool is_open;
	struct mail_file file;
	uint64_t len;
	const char *directory; /* NULL: the default */
	uint64_t len_max;      /* 0: no limit */
};

/* A file's content within a spool. */
struct spooled {
	const char *path;      /* for messages: "takeout.zip/Takeout/Mail/Inbox.mbox" */
	struct view name;      /* within its archive; empty: the content of a compressed file */
	int64_t time;          /* of its last change, in seconds since 1970 */
	struct mail_file file; /* the spool's */
	uint64_t at, end;
};

/* Appends bytes.  FAIL_FULL: beyond `len_max`, or the disk is almost full; the node may need the rest. */
enum fail spool_put(struct spool *s, struct view bytes, struct failure *why);
void spool_finish(struct spool *s);

#endif
