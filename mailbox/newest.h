/* mailbox/newest.h - finds the newest messages of a mailbox without reading the trees of the others. */
#ifndef MAILBOX_NEWEST_H
#define MAILBOX_NEWEST_H

#include "mailbox/mailbox.h"

/* Puts the cursor before the last `n` messages, or before the first if there are fewer; it has no sequence numbers.
 * Fails as the source does.  It asks for one tree at a time, so it suits a source that blocks. */
enum fail mailbox_seek_newest(struct mailbox *m, struct source *s, uint32_t n, struct mailbox_cursor *out,
			      struct failure *why);

#endif
