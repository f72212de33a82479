/* mailbox/mailbox_id.h - the mark of a mailbox that an import created with mail (docs/internals/merge.md).
 *
 * It is part of the id, so it never changes, and all nodes rank two mailboxes alike. */
#ifndef MAILBOX_MAILBOX_ID_H
#define MAILBOX_MAILBOX_ID_H

#include "mailbox/message.h"

#define IMPORTED_MARK VIEW("import") /* the last bytes of the id */

static inline void mailbox_id_mark_imported(struct guid *id)
{
	memcpy(id->at + GUID_LEN - IMPORTED_MARK.len, IMPORTED_MARK.at, IMPORTED_MARK.len);
}

static inline bool mailbox_id_is_imported(const struct guid *id)
{
	return view_equal(view_of(id->at + GUID_LEN - IMPORTED_MARK.len, IMPORTED_MARK.len), IMPORTED_MARK);
}

#endif
