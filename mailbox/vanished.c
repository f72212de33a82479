/* mailbox/vanished.c - which UIDs can have vanished (vanished.h).
 *
 * All bounds follow from one property of a state: whoever assigned a UID had seen each lower UID of that state, since
 * a merge renumbers a message for which that is not so. */
#include "mailbox/vanished.h"

#include "mailbox/state.h"

#include "lib/base/banned.h"

typedef uint64_t message_key_fn(const struct message *);

static uint64_t modseq_of_arrival(const struct message *msg)
{
	return modseq_of(msg->origin);
}

static uint64_t modseq_of_change(const struct message *msg)
{
	return msg->modseq;
}

/* Finds two neighbours: the key of `first` is at most `bound`, and that of `last` is greater.  At the ends of the
 * mailbox, they are 0 and UIDNEXT.  Keys mostly ascend; where they do not, any such pair is a valid bound. */
static enum fail bisect(struct mailbox *m, struct source *s, message_key_fn *key, uint64_t bound, struct uid_range *out,
			struct failure *why)
{
	uint32_t low = 1;
	uint32_t high = m->info.messages + 1;

	*out = (struct uid_range){ 0, m->info.uidnext };
	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;
		struct mailbox_cursor cursor;
		struct message msg;
		enum fail f = mailbox_seek_seq(m, s, middle, &cursor, why);

		if (f == FAIL_NONE)
			f = mailbox_next(&cursor, s, &msg, nullptr, why);
		if (f != FAIL_NONE)
			return f;
		if (key(&msg) > bound) {
			high = middle;
			out->last = msg.uid;
		} else {
			low = middle + 1;
			out->first = msg.uid;
		}
	}
	return FAIL_NONE;
}

enum fail vanished_uid_assigned_by(struct mailbox *m, struct source *s, uint64_t modseq, uint32_t *out,
				   struct failure *why)
{
	struct uid_range pair;
	const enum fail f = bisect(m, s, modseq_of_change, modseq, &pair, why);

	*out = pair.first;
	return f;
}

enum fail vanished_uid_assigned_after(struct mailbox *m, struct source *s, uint64_t modseq, uint32_t *out,
				      struct failure *why)
{
	struct uid_range pair;
	const enum fail f = bisect(m, s, modseq_of_arrival, modseq, &pair, why);

	*out = pair.last;
	return f;
}

enum fail vanished_range_with_tombstones(struct mailbox *m, struct source *s, uint64_t modseq, struct uid_range *out,
					 struct failure *why)
{
	const uint64_t complete_since = m->info.deleted_mail.since;

	*out = (struct uid_range){ 1, complete_since ? UID_LAST : 0 };
	if (modseq >= complete_since || modseq_of(m->created) >= complete_since)
		return FAIL_NONE;
	return vanished_uid_assigned_after(m, s, complete_since, &out->first, why);
}

enum fail vanished_find_trace(struct mailbox *m, struct source *s, uint32_t uid, struct failure *why)
{
	struct mailbox *deleted;
	struct message msg;
	enum fail f = mailbox_message(m, s, uid, &msg, why);

	if (f == FAIL_NOTFOUND && (f = mailbox_deleted(m, s, &deleted, why)) == FAIL_NONE)
		f = mailbox_message(deleted, s, uid, &msg, why);
	return f;
}
