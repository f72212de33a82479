/* search/backlog.c - decides whether an account's unindexed changes can wait for more (index.h).  Searches read
 * unindexed mail, so waiting changes no result. */
#include "mailbox/account_ref.h"
#include "mailbox/parts.h"
#include "mailbox/seal/seal.h"
#include "mailbox/table.h"
#include "search/index_state.h"

#include "lib/base/banned.h"

struct index_backlog {
	struct source source;
	struct home *indexed, *newest;
	uint64_t added; /* messages */
	bool is_urgent;
};

/* The deadline for expunged mail starts with the run that notices it. */
static void note_message(void *ctx, const struct message *was, const struct message *is)
{
	struct index_backlog *b = ctx;

	b->added += !was;
	b->is_urgent |= !is;
}

static void note_newer(void *ctx, struct mailbox *is)
{
	struct index_backlog *b = ctx;
	const struct mailbox_info *info = mailbox_info(is);
	struct mailbox *was;
	uint64_t next = 0;

	if (home_find(b->indexed, &b->source, info->name, &was, NULL) != FAIL_NONE)
		b->added += info->messages;
	else if (info->uidvalidity != mailbox_info(was)->uidvalidity ||
		 info->messages >= mailbox_info(was)->messages + SEARCH_BATCH ||
		 mailbox_diff(was, is, &b->source, &next, note_message, b, NULL) != FAIL_NONE)
		b->is_urgent = true;
}

static void note_older(void *ctx, struct mailbox *was)
{
	struct index_backlog *b = ctx;
	struct mailbox *is;

	b->is_urgent |= home_find(b->newest, &b->source, mailbox_info(was)->name, &is, NULL) != FAIL_NONE ||
			memcmp(mailbox_info(is)->id.at, mailbox_info(was)->id.at, GUID_LEN) != 0;
}

static bool has_same_sealing(const struct index_backlog *b)
{
	struct oid before = { 0 }, after = { 0 };

	(void)home_table_id(b->indexed, SEAL_TABLE, &before);
	(void)home_table_id(b->newest, SEAL_TABLE, &after);
	return oid_equal(&before, &after);
}

static bool is_small(struct index_backlog *b, const struct oid *indexed, const struct oid *newest)
{
	if (oid_is_none(indexed))
		b->indexed = home_empty();
	else if (home_load(&b->source, indexed, &b->indexed, NULL) != FAIL_NONE)
		return false;
	return home_load_after(&b->source, newest, b->indexed, &b->newest, NULL) == FAIL_NONE && has_same_sealing(b) &&
	       home_changed(b->indexed, b->newest, ONLY_MAIL, &b->source, note_older, b, NULL) == FAIL_NONE &&
	       !b->is_urgent &&
	       home_changed(b->newest, b->indexed, ONLY_MAIL, &b->source, note_newer, b, NULL) == FAIL_NONE &&
	       !b->is_urgent && b->added < SEARCH_BATCH;
}

/* Finds the fully indexed state, or zeros for a new account.  False: a run is due anyway, or costs less than loading
 * that state would. */
static bool find_indexed(struct search_index *ix, struct view user, struct oid *out, bool *has_deadline)
{
	const struct indexed_user *u;
	bool is_settled;

	pthread_mutex_lock(&ix->lock);
	u = search_find_user(ix, user);
	*out = u ? u->complete : (struct oid){ 0 };
	*has_deadline = u && u->again_s != 0;
	is_settled = !u || (!oid_is_none(out) && HASH_COUNT(u->mailboxes) < MANY_MAILBOXES &&
			    (u->again_s == 0 || u->again_s > clock_unix_s(ix->clock) + SEARCH_WAIT_S));
	pthread_mutex_unlock(&ix->lock);
	return is_settled;
}

/* A body that may leave the disk is indexed while it is there. */
enum search_urgency search_index_urgency(struct search_index *ix, struct objstore *store, struct view user)
{
	struct index_backlog b = { 0 };
	struct oid indexed, newest;
	bool may_wait, has_deadline;

	source_blocking(&b.source, store);
	b.source.may_be_gone = true;
	if (source_has_remote_bodies(&b.source) || !find_indexed(ix, user, &indexed, &has_deadline) ||
	    !account_pin_head(store, user, PIN_REQUEST, &newest))
		return SEARCH_NOW;
	may_wait = is_small(&b, &indexed, &newest);
	objstore_unpin(store, &newest, PIN_REQUEST);
	home_unref(&b.indexed);
	home_unref(&b.newest);
	if (!may_wait)
		return SEARCH_NOW;
	return has_deadline || b.added >= SEARCH_FEW ? SEARCH_AFTER_WAIT : SEARCH_ON_DEMAND;
}
