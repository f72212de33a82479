/* mailbox/attachments.h - finds the attachments of the records in an account's tables (table.h), such as queued
 * messages.  Sources must block (source_blocking). */
#ifndef MAILBOX_ATTACHMENTS_H
#define MAILBOX_ATTACHMENTS_H

#include "mailbox/mailbox.h"

struct record_attachment {
	struct view table, name; /* the record's name is escaped */
	struct oid record;       /* the record's blob */
	/* For presence.h.  `guid` follows from the table and the name, and `blob` is the id of the stored form. */
	struct message message;
};

struct attachment_walk {
	struct source *source;
	const struct home *since; /* tables that are the same in this state are skipped */
	/* The views in `a` last until it returns.  Anything but FAIL_NONE ends the walk, and is its result. */
	enum fail (*each)(void *ctx, const struct record_attachment *a, struct failure *why);
	void *ctx;
};

/* Walks the state whose root tree is `root`, without reading records.  Also fails as the source does. */
enum fail attachment_walk_run(const struct attachment_walk *w, const struct oid *root, struct failure *why);

#endif
