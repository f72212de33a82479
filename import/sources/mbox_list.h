/* import/sources/mbox_list.h - the messages of one mbox, found in one pass through the file.
 *
 * Only offsets are kept, not content.  Other programs may append messages meanwhile; if they change existing ones,
 * reading detects that by the message's digest. */
#ifndef IMPORT_SOURCES_MBOX_LIST_H
#define IMPORT_SOURCES_MBOX_LIST_H

#include "import/sources/digest_key.h"
#include "import/sources/folders.h"
#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

struct mbox_message {
	uint64_t at, len;       /* in the file: from the header on, without From_ line and final empty line */
	struct digest_key name; /* digest of its lines, without the fields that mail clients add */
	uint32_t uid;           /* 0: none */
	int64_t date;
	unsigned flags;
	unsigned shape; /* of enum mbox_shape */
	struct view keywords;
	struct view mailboxes; /* from Google Takeout's labels, one per line; empty: not from Takeout */
};

struct mbox_list {
	struct arena arena;
	const char *path;
	struct import_upload *upload; /* see struct folders */
	struct mail_file file;
	uint64_t begin, end; /* of the mbox in `file`, which may be a spool */
	int64_t time;        /* of its last change, in seconds since 1970 */
	struct mbox_message *at;
	size_t n, room;
	uint32_t uidvalidity, uidnext; /* 0: there are no UIDs */
	bool is_unquoted;              /* its writer put no '>' before lines that begin with "From " */
	struct view note;              /* see struct import_source_mailbox */
};

/* Replaces the list with the messages of `file`.  Zero `l` before the first call.  FAIL_REFUSED: the file does not
 * begin with a From_ line. */
enum fail mbox_list_read(struct mbox_list *l, const struct folder *file, struct failure *why);
void mbox_list_finish(struct mbox_list *l);

/* Appends the content of a message, with CRLF.  FAIL_CONFLICT: the file has changed since it was listed.  FAIL_REFUSED:
 * the message is longer than out->max. */
enum fail mbox_list_message(const struct mbox_list *l, const struct mbox_message *m, struct buf *out,
			    struct failure *why);

#endif
