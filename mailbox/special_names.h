/* mailbox/special_names.h - the names that mail clients and providers give to their special folders, in the common
 * languages.  Case and Unicode normalization do not matter. */
#ifndef MAILBOX_SPECIAL_NAMES_H
#define MAILBOX_SPECIAL_NAMES_H

#include "lib/base/view.h"

enum named_use { NAMED_NONE, NAMED_DRAFTS, NAMED_SENT, NAMED_TRASH, NAMED_JUNK, NAMED_ARCHIVE, NAMED_USES };

struct special_name {
	enum named_use use;
	const char *attribute; /* "\\Sent" (RFC 6154 2) */
	size_t rank;           /* among the names for that use; the lowest is the most customary */
};

/* Looks up a mailbox at the top level, below INBOX, or below Gmail's "[Gmail]". */
struct special_name special_name_find(struct view name);
/* True if mail clients show the inbox under this name. */
bool special_name_is_inbox(struct view name);

#endif
