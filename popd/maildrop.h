/* popd/maildrop.h - one session's view of INBOX, with messages numbered from 1.  Private to popd/.
 *
 * A maildrop holds an immutable snapshot of the mailbox, and the deletion marks.  A message's unique ID is its GUID,
 * which is permanent and the same on every node.  A GUID may occur several times in a mailbox
 * (docs/internals/merge.md); the second occurrence is then GUID-2, the third GUID-3.  So no two messages share an ID,
 * and the set of IDs stays the same when a merge changes UIDs.
 *
 * Calls that take a source may return FAIL_AGAIN, and can then be retried. */
#ifndef POPD_MAILDROP_H
#define POPD_MAILDROP_H

#include "mailbox/mailbox.h"

struct maildrop {
	struct mailbox *mailbox; /* NULL: the user has no INBOX, so there are no messages */
	uint32_t messages;       /* including marked messages */
	uint64_t octets;
	uint8_t *marks; /* one bit per message; NULL: none is marked */
	uint32_t marked;
	uint64_t marked_octets;
	struct maildrop_duplicates *duplicates; /* NULL until unique IDs are requested */
};

/* Takes over the reference to `mailbox`. */
void maildrop_open(struct maildrop *d, struct mailbox *mailbox);
void maildrop_close(struct maildrop *d);

static inline uint32_t maildrop_count(const struct maildrop *d)
{
	return d->messages - d->marked;
}

static inline uint64_t maildrop_bytes(const struct maildrop *d)
{
	return d->octets - d->marked_octets;
}

bool maildrop_is_marked(const struct maildrop *d, uint32_t number);
void maildrop_mark(struct maildrop *d, uint32_t number, uint64_t octets);
void maildrop_unmark_all(struct maildrop *d);

/* Looks up a message.  FAIL_NOTFOUND: it does not exist or is marked; `why` tells the client which. */
enum fail maildrop_message(const struct maildrop *d, struct source *s, uint32_t number, struct message *out,
			   struct failure *why);
/* Positions a cursor at the first message.  Requires d->mailbox. */
enum fail maildrop_walk(const struct maildrop *d, struct source *s, struct mailbox_cursor *out, struct failure *why);

/* Finds duplicate GUIDs.  Call it before maildrop_put_id. */
enum fail maildrop_find_duplicates(struct maildrop *d, struct source *s, struct failure *why);
void maildrop_put_id(const struct maildrop *d, uint32_t number, const struct message *m, struct buf *out);

#endif
