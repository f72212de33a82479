/* node/delivery/moved_copy.c - finds the first copy of a retried message in another mailbox (moved_copy.h). */
#include "node/delivery/moved_copy.h"

#include "mailbox/pending.h"

#include "lib/base/banned.h"

#define RECENT_UIDS 20000u /* whose tombstones are read; ours */

/* Returns the mailbox that a delivery to `name` reaches, or NULL. */
static struct mailbox *find_target(struct home *h, struct source *s, struct view name)
{
	enum special_use use;
	struct mailbox *m;

	if (home_find(h, s, name, &m, NULL) == FAIL_NONE ||
	    (special_use_of(name, &use) && home_find_use(h, s, use, &m, NULL) == FAIL_NONE) ||
	    home_find(h, s, VIEW("INBOX"), &m, NULL) == FAIL_NONE)
		return m;
	return NULL;
}

static bool has_left(struct mailbox *m, struct source *s, const struct guid *guid)
{
	const uint32_t next = mailbox_info(m)->uidnext;
	struct mailbox *deleted;
	uint32_t unused;

	return mailbox_deleted(m, s, &deleted, NULL) == FAIL_NONE &&
	       mailbox_uid_of(deleted, s, guid, next > RECENT_UIDS ? next - RECENT_UIDS : 1, &unused, NULL) ==
		       FAIL_NONE;
}

static bool has_recent(struct mailbox *m, struct source *s, const struct guid *guid)
{
	struct message unused;
	bool is_found = false;

	return mailbox_find_recent(m, s, guid, &unused, &is_found, NULL) == FAIL_NONE && is_found;
}

/* Returns NULL if the message was not moved.  Only a tombstone starts the search, so new mail costs one mailbox. */
static struct mailbox *find_moved(struct home *h, struct source *s, struct view name, const struct guid *guid)
{
	struct mailbox *m = find_target(h, s, name);

	if (!m || !has_left(m, s, guid) || has_recent(m, s, guid))
		return NULL;
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++)
		if (home_mailbox(h, s, i, &m, NULL) == FAIL_NONE && has_recent(m, s, guid))
			return m;
	return NULL;
}

void moved_copy_follow(struct objstore *store, struct view user, struct op *op)
{
	struct home *h = NULL;
	struct source source;

	source_blocking(&source, store);
	if (home_load_user(&source, user, &h, NULL) != FAIL_NONE || !h)
		return;
	for (unsigned i = 0; i < op->n_messages; i++) {
		const struct guid guid = guid_derive(&op->seed, i);
		const struct mailbox *now = find_moved(h, &source, op->places ? op->places[i].name : op->name, &guid);

		if (now && op->places)
			op->places[i] = (struct op_place){ .name = arena_copy(&op->arena, mailbox_info(now)->name) };
		else if (now)
			op->name = arena_copy(&op->arena, mailbox_info(now)->name);
	}
	home_unref(&h);
}
