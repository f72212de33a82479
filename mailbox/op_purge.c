/* mailbox/op_purge.c - purges messages from all mailboxes and from deleted mail.
 *
 * Messages are identified by content, so copies are purged too.  Each leaves only a tombstone in deleted mail, for
 * VANISHED and so that a merge can tell which side is newer (merge/deleted.c).  Each node then erases the content from
 * its history and packs (replicate/erasure/purging.h). */
#include <assert.h>
#include <stdlib.h>

#include "lib/base/limits.h"
#include "mailbox/draft.h"
#include "mailbox/purges.h"

#include "lib/base/banned.h"

static const struct uid_range everything = { 1, UID_LAST };

struct purging {
	struct oid *blobs; /* sorted */
	bool has_record;   /* false: none is wanted */
	unsigned at;       /* mailboxes visited: first the account's, then deleted ones */
	unsigned stage;    /* in the current mailbox: its messages, then its deleted mail */
	bool any, any_shown,
		any_here; /* matches: anywhere; visible to clients in the current mailbox; any in that mailbox */
};

static int blob_order(const void *a, const void *b)
{
	return memcmp(a, b, OID_LEN);
}

static bool is_purged(const struct draft *d, const struct oid *blob)
{
	const struct purging *p = d->work;

	return bsearch(blob, p->blobs, d->op->n_blobs, sizeof(*blob), blob_order) != NULL;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static unsigned count_mailboxes(const struct draft *d)
{
	return home_mailboxes(d->was, WITH_COLLECTIONS) + deleted_mailboxes_count(d->deleted);
}

/* Returns the i-th mailbox, borrowed. */
static enum fail find_mailbox(struct draft *d, unsigned i, struct mailbox **out, struct failure *why)
{
	int64_t time;

	if (i < home_mailboxes(d->was, WITH_COLLECTIONS))
		return home_mailbox(d->was, d->source, i, out, why);
	return deleted_mailbox(d->deleted, i - home_mailboxes(d->was, WITH_COLLECTIONS), d->source, out, &time, why);
}

/* Continues after FAIL_AGAIN, so that the source can record as many missing objects as possible. */
static enum fail read_mailboxes(struct draft *d, struct failure *why)
{
	enum fail worst = draft_read_deleted(d, why);

	for (unsigned i = 0; worst == FAIL_NONE && i < count_mailboxes(d); i++) {
		const struct pending *pending;
		struct mailbox *m, *deleted;
		enum fail f = find_mailbox(d, i, &m, why);

		if (f == FAIL_NONE)
			f = mailbox_deleted(m, d->source, &deleted, why);
		if (f == FAIL_NONE)
			f = mailbox_pending(m, d->source, &pending, why);
		if (f != FAIL_NONE)
			worst = f;
	}
	return worst;
}

/* Purging selected messages. --------------------------------------------------------------------------------------- */

static enum fail purge_shown(struct draft *d, const struct message *msg, struct failure *why)
{
	struct purging *p = d->work;

	(void)why;
	if (!is_purged(d, &msg->blob))
		return FAIL_NONE;
	edits_add(&d->removed, msg->uid, VIEW_NONE, NULL);
	count_message(d->apart, msg, msg->flags, -1);
	draft_bury(d, d->apart, msg, false);
	p->any_shown = p->any_here = true;
	return FAIL_NONE;
}

static enum fail purge_deleted(struct draft *d, const struct message *msg, struct failure *why)
{
	struct purging *p = d->work;

	(void)why;
	if (msg->size == 0 || !is_purged(d, &msg->blob))
		return FAIL_NONE;
	draft_bury_name(d, d->apart, msg);
	p->any_here = true;
	return FAIL_NONE;
}

static enum fail put_purged(struct draft *d, struct failure *why)
{
	enum fail f = d->removed.n ? draft_edit(d, d->apart, &d->removed, why) : FAIL_NONE;

	return f == FAIL_NONE ? draft_put_buried(d, d->apart, why) : f;
}

/* The mailbox's pending messages are already read. */
static void purge_pending(struct draft *d)
{
	const struct pending *all = NULL;
	struct pending *left = pending_create();
	struct purging *p = d->work;
	enum fail f = mailbox_pending(d->apart, d->source, &all, NULL);

	assert(f == FAIL_NONE);
	for (size_t i = 0; i < all->n; i++) {
		struct message msg;

		pending_message(&all->at[i], &msg);
		if (!is_purged(d, &msg.blob))
			pending_put(left, &all->at[i].guid, all->at[i].name, &all->at[i].blob);
	}
	if (left->n == all->n) {
		pending_unref(&left);
		return;
	}
	mailbox_note_pending_removed(d->apart, modseq_of(d->stamp));
	mailbox_set_pending(d->apart, left);
	p->any_here = true;
}

/* Begins with the messages of the next mailbox, or with its deleted mail.  False: there are no more. */
static bool begin_stage(struct draft *d)
{
	struct purging *p = d->work;
	struct mailbox *m = NULL, *deleted = NULL;
	enum fail f;

	if (p->stage == 1) {
		f = mailbox_own_deleted(d->apart, d->source, &deleted, NULL);
		assert(f == FAIL_NONE);
		pass_begin(d, deleted, &everything, 1, purge_deleted, put_purged);
		return true;
	}
	if (p->at == count_mailboxes(d))
		return false;
	f = find_mailbox(d, p->at, &m, NULL);
	assert(f == FAIL_NONE);
	mailbox_unref(&d->apart);
	d->apart = mailbox_copy(m);
	draft_record_removals(d, d->apart);
	p->any_here = p->any_shown = false;
	pass_begin(d, d->apart, &everything, 1, purge_shown, put_purged);
	return true;
}

static enum fail end_mailbox(struct draft *d, struct failure *why)
{
	struct purging *p = d->work;
	unsigned n = count_mailboxes(d);
	bool was_deleted = p->at >= home_mailboxes(d->was, WITH_COLLECTIONS);
	enum fail f = FAIL_NONE;

	purge_pending(d);
	p->any |= p->any_here;
	if (was_deleted && p->any_here)
		f = draft_put_apart(d, why);
	p->at += count_mailboxes(d) == n; /* a deleted mailbox left without mail was removed */
	if (was_deleted || !p->any_here)
		return f;
	if (p->any_shown)
		d->apart->info.highestmodseq = modseq_of(d->stamp);
	mailbox_write(d->apart, d->change);
	home_put_mailbox(d->next, d->apart);
	return FAIL_NONE;
}

static enum fail purge_messages(struct draft *d, struct failure *why)
{
	struct purging *p = d->work;
	enum fail f = FAIL_NONE;

	while (f == FAIL_NONE && (d->pass.mailbox || begin_stage(d))) {
		f = pass_run(d, why);
		if (f != FAIL_NONE)
			return f;
		d->pass.mailbox = NULL;
		p->stage = !p->stage;
		if (p->stage == 0)
			f = end_mailbox(d, why);
	}
	d->result->changed = p->any;
	return f;
}

/* Purging all mail. ------------------------------------------------------------------------------------------------ */

static bool has_any_mail(struct draft *d)
{
	bool any = home_mailboxes(d->was, WITH_COLLECTIONS) == 0;

	for (unsigned i = 0; i < d->was->n_tables; i++)
		any |= !view_equal(d->was->tables[i].name, PURGES_TABLE);
	for (unsigned i = 0; i < home_mailboxes(d->was, WITH_COLLECTIONS) && !any; i++) {
		struct mailbox *m = NULL;
		enum fail f = home_mailbox(d->was, d->source, i, &m, NULL);

		assert(f == FAIL_NONE);
		any = mailbox_has_had_mail(m);
	}
	return any;
}

static void remove_lines(struct draft *d, const char *key)
{
	for (unsigned i = home_line_count(d->next); i-- > 0;) {
		struct home_line l = *home_line_at(d->next, i);

		if (view_equal(l.key, view_str(key)))
			home_set_line(d->next, key, l.name, VIEW_NONE, d->stamp);
	}
}

static enum fail purge_all(struct draft *d, struct failure *why)
{
	d->result->changed = has_any_mail(d);
	if (!d->result->changed)
		return FAIL_NONE;
	for (unsigned i = home_mailboxes(d->was, WITH_COLLECTIONS); i-- > 0;) {
		struct mailbox *m = NULL;
		enum fail f = home_mailbox(d->was, d->source, i, &m, why);

		assert(f == FAIL_NONE);
		home_note_gone(d->next, m->info.uidnext, d->stamp);
		home_remove_mailbox(d->next, m->info.name);
	}
	for (unsigned i = d->next->n_tables; i-- > 0;)
		if (!view_equal(d->next->tables[i].name, PURGES_TABLE))
			(void)home_put_table(d->next, d->next->tables[i].name, NULL);
	remove_lines(d, "setting");
	remove_lines(d, "subscribe");
	return draft_create_first(d, why);
}

/* The record. ------------------------------------------------------------------------------------------------------ */

/* *out: a reference, or NULL. */
static enum fail find_record(struct draft *d, struct record **out, struct failure *why)
{
	struct table_records all = { 0 };
	enum fail f;

	if (d->op->name.len == 0 || d->op->name.len > RECORD_NAME_MAX)
		return fail_with(why, FAIL_REFUSED, "a purge needs a name");
	f = home_read_table(d->was, d->source, PURGES_TABLE, &all, why);

	*out = NULL;
	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++)
		if (view_equal(all.at[i]->name, d->op->name))
			*out = record_ref(all.at[i]);
	table_records_finish(&all);
	return f;
}

static enum fail put_record(struct draft *d, const struct record *r, struct failure *why)
{
	d->result->changed = true;
	return home_put_record(d->next, d->source, PURGES_TABLE, d->op->name, r, NULL, d->change, why);
}

/* Creates the record, or adds pieces to it. */
static enum fail note_purge(struct draft *d, struct failure *why)
{
	const struct purging *p = d->work;
	const struct op *op = d->op;
	struct record *r = NULL, *more = NULL;
	enum fail f = p->has_record ? find_record(d, &r, why) : FAIL_NONE;
	const bool is_new = p->has_record && !r;

	if (f == FAIL_NONE && is_new)
		r = purge_record(op->name, op->time, p->blobs, op->n_blobs, d->stamp);
	if (r)
		more = purge_with_pieces(r, op->pieces, op->n_pieces, op->unlisted, d->stamp);
	if (r && (is_new || more))
		f = put_record(d, more ? more : r, why);
	record_unref(&more);
	record_unref(&r);
	return f;
}

/* The op. ---------------------------------------------------------------------------------------------------------- */

static enum fail begin_purge(struct draft *d, struct failure *why)
{
	size_t len = d->op->n_blobs * sizeof(struct oid);
	struct purging *p;
	struct record *r = NULL;
	bool has_record = d->op->name.len > 0 || d->op->n_blobs == 0; /* orphans.h */
	enum fail f = read_mailboxes(d, why);

	if (f == FAIL_NONE && has_record)
		f = find_record(d, &r, why); /* so that note_purge need not wait for the disk */
	record_unref(&r);
	if (f != FAIL_NONE)
		return f;
	if (d->op->if_unchanged && home_modseq(d->was) != d->op->unchanged_since && has_any_mail(d))
		return fail_with(why, FAIL_LATER, "the account has changed since its mail was examined");
	p = arena_alloc(&d->arena, sizeof(*p));
	p->has_record = has_record;
	p->blobs = arena_alloc(&d->arena, len);
	if (len > 0)
		memcpy(p->blobs, d->op->blobs, len);
	qsort(p->blobs, d->op->n_blobs, sizeof(p->blobs[0]), blob_order);
	d->work = p;
	return FAIL_NONE;
}

enum fail run_purge(struct draft *d, struct failure *why)
{
	enum fail f = d->work ? FAIL_NONE : begin_purge(d, why);

	if (f == FAIL_NONE)
		f = d->op->n_blobs ? purge_messages(d, why) : purge_all(d, why);
	return f == FAIL_NONE ? note_purge(d, why) : f;
}

enum fail run_purged(struct draft *d, struct failure *why)
{
	struct record *r = NULL, *next = NULL;
	enum fail f = find_record(d, &r, why);

	d->result->changed = false;
	if (f == FAIL_NONE && r && d->op->value.len == 0)
		f = put_record(d, NULL, why);
	else if (f == FAIL_NONE && r && !record_has(r, "each-done", d->op->value) && record_may_hold(d->op->value))
		next = record_with(r, "each-done", d->op->value, d->stamp);
	if (next)
		f = put_record(d, next, why);
	record_unref(&next);
	record_unref(&r);
	return f;
}
