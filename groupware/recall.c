#include "groupware/recall.h"

#include "groupware/memory.h"
#include "groupware/schedule.h"
#include "groupware/stored.h"
#include "ical/ledger.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

/* Finding. --------------------------------------------------------------------------------------------------------- */

static bool is_unchecked(void *index, const struct table_entry *e)
{
	struct resource_index *x = index;
	uint64_t record;

	if (!view_hex(e->name, MEMORY_RECORDS - 1, &record) || oid_equal(&x->recalled[record], &e->id))
		return false;
	x->recalled[record] = e->id;
	return true;
}

enum fail recall_find(struct collection *c, struct resource_index *x, struct recalled **out, struct failure *why)
{
	struct groupware_account *a = c->account;
	struct table_records changed = { 0 };
	struct oid table;
	enum fail f;

	*out = NULL;
	if (!c->is_calendar || !collection_has_originals(c->name) || !home_table_id(a->home, MEETINGS_TABLE, &table) ||
	    oid_equal(&table, &x->recalled_table))
		return FAIL_NONE;
	x->recalled_table = table;
	f = home_find_entries(a->home, a->source, MEETINGS_TABLE, is_unchecked, x, &changed, why);
	for (size_t i = 0; i < changed.n && f == FAIL_NONE; i++)
		for (size_t k = 1; k < changed.at[i]->n; k++) {
			const struct index_entry *e =
				index_find_hash(x, BY_UID, memory_uid_hash_of(&changed.at[i]->lines[k]));
			struct recalled *r = e ? arena_alloc(&a->arena, sizeof(*r)) : NULL;

			if (r) {
				*r = (struct recalled){ e->resource.place, *out };
				*out = r;
			}
		}
	table_records_finish(&changed);
	return f;
}

/* One version. ----------------------------------------------------------------------------------------------------- */

struct recollection {
	struct collection *calendar;
	struct resource_place place;
	struct version version;
	struct version_map memory;
	struct op *op; /* removes it */
	struct arena arena;
};

static bool is_unseen(const struct recollection *r, uint64_t key)
{
	return version_map_get(&r->memory, key) > version_map_get(&r->version.heard, key);
}

static bool has_stamp(const struct recollection *r, enum ledger_fact fact, uint64_t stamp)
{
	return version_map_get(&r->memory, ledger_key(fact, (int64_t)stamp)) == stamp;
}

/* The removal of a copy from another calendar, and an invitation that stayed mail, are no news for this one. */
static bool has_news(const struct recollection *r)
{
	for (size_t i = 0; i < r->memory.n; i++) {
		const enum ledger_fact fact = ledger_fact_of(r->memory.at[i].key);

		if (fact < FACT_REMOVED && fact != FACT_OFFERED && is_unseen(r, r->memory.at[i].key))
			return true;
	}
	return false;
}

static enum fail add_version(struct recollection *r, struct collection *c, const struct version *v, struct op *op,
			     struct failure *why)
{
	struct blob *message = stored_write(v);

	if (!message)
		return fail_with(why, FAIL_REFUSED, "the event is too large");
	stored_add(c, v, message, guid_derive(&r->place.guid, message->id.at[0] << 8 | message->id.at[1]), op);
	return FAIL_NONE;
}

/* (C1) The other calendar is not settled, which could lead back here.  FAIL_NOTFOUND: none has the event. */
static enum fail join_twin(struct recollection *r, struct failure *why)
{
	struct groupware_account *a = r->calendar->account;

	for (unsigned i = home_mailboxes(a->home, ONLY_MAIL); i < home_mailboxes(a->home, WITH_COLLECTIONS); i++) {
		struct collection other = { a, arena_copy(&r->arena, home_mailbox_name(a->home, i)), true, ACL_ALL };
		struct version moved = r->version;
		const struct index_entry *twin;
		struct resource_index *x;
		struct op *op;
		enum fail f;

		if (!collection_is_calendar(other.name) || !collection_has_originals(other.name) ||
		    view_equal(other.name, r->calendar->name))
			continue;
		f = index_enter(&other, &x, why);
		if (f != FAIL_NONE)
			return f;
		twin = index_find_shown(x, BY_UID, moved.resource.uid);
		moved.name = twin ? arena_copy(&r->arena, twin->resource.name) : VIEW_NONE;
		index_leave(&other);
		if (!twin)
			continue;
		op = op_create_replace(other.name, COLLECTION_CHANGE);
		f = add_version(r, &other, &moved, op, why);
		if (f == FAIL_NONE)
			return groupware_apply(a, op, why);
		op_unref(&op);
		return f;
	}
	return FAIL_NOTFOUND;
}

static enum fail remove_version(struct recollection *r, struct version_map ledger, struct failure *why)
{
	const uint64_t known = version_map_get(&r->memory, memory_removal_key(r->calendar));

	return memory_add_removal(r->calendar, &r->version, known ? known : version_derived_stamp(&r->version), ledger,
				  r->op, &r->arena, why);
}

/* (C3) */
static enum fail bring_back(struct recollection *r, struct failure *why)
{
	struct schedule_change change = { .base = &r->version,
					  .after = &r->version.resource,
					  .stamp = version_derived_stamp(&r->version),
					  .is_from_any_node = true };
	struct version next;
	enum fail f = schedule_change(r->calendar, &change, r->op, &r->arena, why);

	if (f != FAIL_NONE)
		return f;
	next = version_edit(&r->version, r->version.name, change.after, change.stamp, &r->arena);
	next.heard = change.heard;
	ledger_note_last_edit(&next, change.stamp, &r->arena);
	return add_version(r, r->calendar, &next, r->op, why);
}

static enum fail merge_memory(struct recollection *r, struct failure *why)
{
	struct itip_merging m = { (struct version[]){ r->version }, 1, r->memory };
	const enum fail f = schedule_merge(r->calendar, &m, r->op, &r->arena, why);

	if (f != FAIL_NONE)
		return f;
	if (m.is_deleted)
		return remove_version(r, m.merge.result.heard, why);
	return add_version(r, r->calendar, &m.merge.result, r->op, why);
}

/* The organizer takes an attendee's later answer to replace their deletion. */
static bool is_answered_since(const struct recollection *r)
{
	const uint64_t key = ledger_key(FACT_SENT, 0);

	return version_map_get(&r->version.heard, key) > version_map_get(&r->memory, key);
}

/* The memory keeps a request only if nothing of it is left to show, so an older request has nothing to add. */
static bool is_superseded(const struct recollection *r)
{
	const uint64_t rank = itip_last_request(r->version.resource.root, r->version.heard);

	return rank > 0 && rank < itip_last_request(r->version.resource.root, r->memory);
}

/* FAIL_NOTFOUND: nothing is due. */
static enum fail decide(struct recollection *r, struct failure *why)
{
	const struct itip_party party = schedule_party(r->calendar->account);
	const bool is_meeting = itip_organizer(r->version.resource.root).len > 0;
	const bool is_organizer = is_meeting && itip_is_organizer(ical_main(r->version.resource.root), &party);
	const bool is_removed = is_unseen(r, memory_removal_key(r->calendar));
	const bool is_undeleted = has_stamp(r, FACT_REMOVED_LAST, version_newest_stamp(&r->version));
	const bool is_outdated = is_meeting && !is_organizer && is_superseded(r);
	const bool is_unedited = is_removed && has_stamp(r, FACT_REMOVED_SEEN, ledger_last_edit(&r->version));
	const enum fail f =
		is_meeting && (is_removed || is_outdated) && !is_undeleted ? join_twin(r, why) : FAIL_NOTFOUND;

	if (f != FAIL_NOTFOUND)
		return f;
	if ((is_unedited || is_outdated) && !is_undeleted && (is_organizer || !is_answered_since(r)))
		return remove_version(r, r->version.heard, why); /* (C2) */
	if (!is_meeting || !(is_removed || has_news(r)))
		return FAIL_NOTFOUND;
	if (is_removed && (is_undeleted ? has_news(r) : is_organizer))
		return bring_back(r, why);
	return merge_memory(r, why);
}

static enum fail recall_one(struct recollection *r, struct failure *why)
{
	struct groupware_account *a = r->calendar->account;
	enum fail f = stored_read(r->calendar, &r->place, &r->arena, &r->version, why);

	if (f == FAIL_CONFLICT) /* the version that has replaced it is checked by itself */
		return FAIL_NONE;
	if (f == FAIL_NONE)
		f = memory_read(a, &r->version.resource, &r->arena, &r->memory, why);
	if (f != FAIL_NONE)
		return f;
	r->op = op_create_replace(r->calendar->name, COLLECTION_CHANGE);
	op_add_removal(r->op, &r->place.guid, r->place.uid);
	f = decide(r, why);
	if (f == FAIL_NONE)
		return groupware_apply(a, r->op, why);
	op_unref(&r->op);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

enum fail recall_apply(struct collection *c, const struct recalled *all, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (; all && f == FAIL_NONE; all = all->next) {
		struct recollection r = { c, all->place };

		arena_init(&r.arena);
		f = recall_one(&r, why);
		arena_finish(&r.arena);
	}
	return f;
}
