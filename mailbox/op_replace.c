/* mailbox/op_replace.c - the op that changes a collection (collection.h).
 *
 * It removes versions and adds others, and may write records, such as the queue entry of an invitation.  All of that is
 * one commit.  Other nodes get the state, not the op. */
#include <stdlib.h>

#include "mailbox/change_source.h"
#include "mailbox/collection.h"
#include "mailbox/draft.h"

#include "lib/base/banned.h"

static enum fail find_collection(struct draft *d, struct mailbox **out, struct failure *why)
{
	const enum collection_step step = d->op->collection_step;
	const enum fail f = home_find_any(d->next, d->source, d->op->name, out, why);

	if (f == FAIL_NONE && step == COLLECTION_CREATE)
		return fail_with(why, FAIL_EXISTS, "the collection already exists");
	if (f == FAIL_NOTFOUND && (step == COLLECTION_CREATE || step == COLLECTION_ENSURE))
		return draft_create_collection(d, d->op->name, out, why);
	return f;
}

/* Removals. -------------------------------------------------------------------------------------------------------- */

static int by_uid(const void *a, const void *b)
{
	const uint32_t x = ((const struct message *)a)->uid, y = ((const struct message *)b)->uid;

	return (x > y) - (x < y);
}

/* A version may have got another UID, or lost its own, since the caller saw it. */
static enum fail find_version(struct draft *d, struct mailbox *m, const struct op_removal *r, struct message *out,
			      struct failure *why)
{
	uint32_t uid;
	enum fail f = r->uid ? mailbox_message(m, d->source, r->uid, out, why) : FAIL_NOTFOUND;

	if (f == FAIL_NONE ? guid_equal(&out->guid, &r->guid) : f != FAIL_NOTFOUND)
		return f;
	f = mailbox_uid_of(m, d->source, &r->guid, r->uid + 1, &uid, why);
	if (f == FAIL_NOTFOUND)
		return fail_with(why, FAIL_EXISTS, "the collection was changed concurrently");
	if (f == FAIL_NONE && uid == 0)
		*out = (struct message){ .guid = r->guid };
	return f == FAIL_NONE && uid > 0 ? mailbox_message(m, d->source, uid, out, why) : f;
}

/* `gone` is sorted, so those without a UID come first. */
static enum fail remove_pending(struct draft *d, struct mailbox *m, const struct message *gone, size_t n,
				struct failure *why)
{
	const struct pending *all;
	const enum fail f = mailbox_pending(m, d->source, &all, why);

	if (f != FAIL_NONE)
		return f;
	d->pending = pending_create();
	for (const struct pending_entry *e = all->at; e < all->at + all->n; e++) {
		bool stays = true;

		for (size_t i = 0; i < n && gone[i].uid == 0; i++)
			stays &= !guid_equal(&gone[i].guid, &e->guid);
		if (stays)
			pending_put(d->pending, &e->guid, e->name, &e->blob);
	}
	mailbox_note_pending_removed(m, modseq_of(d->stamp));
	return FAIL_NONE;
}

/* Leaves the edits in d->removed. */
static enum fail remove_versions(struct draft *d, struct mailbox *m, struct failure *why)
{
	const size_t n = d->op->n_removals;
	struct message *gone = arena_alloc(&d->arena, n * sizeof(gone[0]));
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < n && f == FAIL_NONE; i++)
		f = find_version(d, m, &d->op->removals[i], &gone[i], why);
	if (f != FAIL_NONE || n == 0)
		return f;
	qsort(gone, n, sizeof(gone[0]), by_uid);
	draft_record_removals(d, m);
	for (size_t i = 0; i < n; i++) {
		if (gone[i].uid == 0 || (i > 0 && gone[i - 1].uid == gone[i].uid))
			continue;
		edits_add(&d->removed, gone[i].uid, VIEW_NONE, NULL);
		count_message(m, &gone[i], gone[i].flags, -1);
		draft_bury(d, m, &gone[i], true);
	}
	return gone[0].uid == 0 ? remove_pending(d, m, gone, n, why) : FAIL_NONE;
}

/* Additions. ------------------------------------------------------------------------------------------------------- */

static enum fail add_versions(struct draft *d, struct mailbox *m, struct failure *why)
{
	const struct op *op = d->op;
	struct flag_set set;
	enum fail f = FAIL_NONE;
	uint32_t uid;

	flag_set_init(&set, &d->arena);
	d->result->to = arena_alloc(&d->result->arena, op->n_messages * sizeof(uint32_t));
	d->result->guids = arena_alloc(&d->result->arena, op->n_messages * sizeof(struct guid));
	d->result->n = op->n_messages;
	for (unsigned i = 0; i < op->n_messages && f == FAIL_NONE; i++) {
		f = draft_add_message(d, m, &set, i, why);
		op_message_add_to_change(&op->messages[i], d->change);
		draft_changed(d, d->result->to[i]);
	}
	for (unsigned i = 0; i < op->n_arrivals && f == FAIL_NONE; i++)
		f = draft_arrive(d, m, &set, &op->arrivals[i], &uid, why);
	return f;
}

/* New UIDs are above all others, so both lists together are in order, and each tree is written once. */
static enum fail replace_versions(struct draft *d, struct mailbox *m, struct failure *why)
{
	enum fail f = remove_versions(d, m, why);

	if (f == FAIL_NONE)
		f = add_versions(d, m, why);
	if (f != FAIL_NONE)
		return f;
	for (const struct edit *e = d->added.at; d->added.n > 0 && e < d->added.at + d->added.n; e++)
		edits_add(&d->removed, e->uid, e->name, &e->blob);
	d->added.n = 0;
	f = draft_edit(d, m, &d->removed, why);
	if (f == FAIL_NONE)
		f = draft_put_added(d, m, why);
	return f == FAIL_NONE ? draft_put_buried(d, m, why) : f;
}

/* Records. --------------------------------------------------------------------------------------------------------- */

/* Two records may be in one table, whose tree the first has just written. */
static enum fail write_records(struct draft *d, size_t first_object, struct failure *why)
{
	struct change_source over = change_source_over(d->source, d->change, first_object);
	const struct op *whole = d->op;
	enum fail f = FAIL_NONE;

	d->source = &over.source;
	for (const struct op *r = whole->next_record; r && f == FAIL_NONE; r = r->next_record) {
		struct op one = *r;

		one.time = whole->time;
		d->op = &one;
		f = run_record(d, why);
	}
	d->op = whole;
	d->source = over.below;
	return f;
}

enum fail run_replace(struct draft *d, struct failure *why)
{
	const size_t first_object = d->change->n_objects;
	const struct op *op = d->op;
	struct mailbox *m = NULL;
	enum fail f = collection_name_check(op->name, why);

	if (f == FAIL_NONE)
		f = find_collection(d, &m, why);
	if (f != FAIL_NONE)
		return f;
	if (op->collection_step == COLLECTION_DELETE) {
		f = draft_delete(d, m, why);
		return f == FAIL_NONE ? write_records(d, first_object, why) : f;
	}
	if (d->n_touched == 0 && op->n_messages + op->n_arrivals + op->n_removals == 0 && !op->next_record) {
		d->result->changed = false;
		return FAIL_NONE;
	}
	m = draft_touch(d, m);
	d->where = m->info.name;
	d->result->target = m->info.id;
	f = replace_versions(d, m, why);
	if (f == FAIL_NONE)
		f = write_records(d, first_object, why);
	for (size_t i = 0; f == FAIL_NONE && i < op->n_lists; i++)
		change_rely_on(d->change, &op->lists[i], PIN_IMPORT);
	d->result->changed = true;
	return f;
}
