/* import/engine/folders.c - mailboxes that vanished from the source (folders.h).
 *
 * A renamed mailbox is recognized by its messages: they have the recorded keys and the same content as the local
 * copies.  Keys alone are not enough, as some servers give all mailboxes the same UIDVALIDITY.  If a server assigns new
 * UIDs on a rename, the mailbox is new locally too, or mail clients would not find those UIDs.  Mail that exists only
 * locally is kept, and what is deleted can be restored like other deleted mail. */
#include "import/engine/folders.h"

#include <stdlib.h>

#include "import/engine/origin.h"
#include "lib/base/array.h"
#include "mailbox/delete_empty.h"
#include "mailbox/imports.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

/* A mailbox that has a record but is no longer in the source. */
struct gone {
	struct record *record; /* a reference */
	bool moved;
	bool is_here; /* false: it was deleted locally too */
};

struct import_folders {
	struct oid_hex *there; /* record names of the source's mailboxes; sorted once `gone` is known */
	size_t n_there, room;
	size_t n_named, n_read; /* source mailboxes: all, and those that were listed completely */
	bool known;             /* the members below are valid */
	struct gone *gone;
	size_t n_gone, stayed; /* stayed: recorded mailboxes still in the source, except INBOX */
};

struct import_folders *import_folders_create(void)
{
	return mem_zalloc(sizeof(struct import_folders));
}

void import_folders_destroy(struct import_folders **at)
{
	struct import_folders *f = *at;

	*at = NULL;
	if (!f)
		return;
	for (size_t k = 0; k < f->n_gone; k++)
		record_unref(&f->gone[k].record);
	mem_free(f->gone);
	mem_free(f->there);
	mem_free(f);
}

static void add_there(struct import_folders *f, struct oid_hex record)
{
	ARRAY_RESERVE(f->there, f->n_there, f->room, 64);
	f->there[f->n_there++] = record;
}

void import_folders_add(struct import_folders *f, struct view source_and_name)
{
	f->n_named++;
	add_there(f, imported_record_name(source_and_name));
}

/* Finding vanished mailboxes. -------------------------------------------------------------------------------------- */

static int by_hex(const void *a, const void *b)
{
	return strcmp(((const struct oid_hex *)a)->s, ((const struct oid_hex *)b)->s);
}

static bool is_there(const struct import_folders *f, struct view record)
{
	struct oid_hex wanted = { 0 };

	if (record.len != sizeof(wanted.s) - 1)
		return false;
	memcpy(wanted.s, record.at, record.len);
	return f->n_there && bsearch(&wanted, f->there, f->n_there, sizeof(wanted), by_hex);
}

bool import_folders_has(const struct import *i, struct view name)
{
	const struct oid_hex record = imported_first_record_name(i->from, name);

	return is_there(i->folders, view_str(record.s));
}

static bool is_of_source(const struct import *i, const struct record *r)
{
	bool is_old = record_value(r, "target").len == 0; /* (O3) in origin.c */
	uint64_t of;

	return i->of && view_hex(record_value(r, "of"), UINT64_MAX, &of) &&
	       (of == i->of || (is_old && of == i->place)) && view_equal(record_value(r, "from"), i->from) &&
	       !view_equal(record_value(r, "mailbox"), VIEW("INBOX"));
}

static int deepest_first(const void *a, const void *b)
{
	const struct gone *x = a, *y = b;

	return view_compare(record_value(y->record, "mailbox"), record_value(x->record, "mailbox"));
}

/* True if a current source mailbox, renamed or different, is recorded for the same local mailbox as `gone`. */
static bool is_noted_again(const struct import_folders *f, const struct table_records *all, const struct record *gone)
{
	for (size_t k = 0; k < all->n; k++)
		if (is_there(f, all->at[k]->name) &&
		    view_equal(record_value(all->at[k], "into"), record_value(gone, "into")))
			return true;
	return false;
}

static enum fail note_gone(struct import *i, const struct table_records *all, struct record *r, struct failure *why)
{
	struct gone *g = &i->folders->gone[i->folders->n_gone++];
	struct guid into = { { 0 } };
	struct mailbox *m;
	enum fail f;

	*g = (struct gone){ record_ref(r), is_noted_again(i->folders, all, r), false };
	(void)guid_of_hex(record_value(r, "into"), &into);
	f = home_find_id(i->home, &i->source.source, &into, &m, why);
	g->is_here = f == FAIL_NONE;
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail find_gone(struct import *i, struct failure *why)
{
	struct import_folders *f = i->folders;
	struct table_records all = { 0 };
	enum fail failed;

	if (f->known)
		return FAIL_NONE;
	for (size_t k = 0, n = f->n_there; k < n; k++) {
		add_there(f, imported_other_record_name(&f->there[k], i->of));
		add_there(f, imported_other_record_name(&f->there[k], i->place));
	}
	if (f->n_there)
		qsort(f->there, f->n_there, sizeof(f->there[0]), by_hex);
	failed = home_read_table(i->home, &i->source.source, IMPORTS_TABLE, &all, why);
	f->gone = mem_array(all.n + 1, sizeof(f->gone[0]));
	for (size_t k = 0; failed == FAIL_NONE && k < all.n; k++) {
		if (!is_of_source(i, all.at[k]))
			continue;
		if (is_there(f, all.at[k]->name))
			f->stayed++;
		else
			failed = note_gone(i, &all, all.at[k], why);
	}
	if (f->n_gone)
		qsort(f->gone, f->n_gone, sizeof(f->gone[0]), deepest_first);
	table_records_finish(&all);
	f->known = failed == FAIL_NONE;
	return failed;
}

/* Renamed. --------------------------------------------------------------------------------------------------------- */

/* Counts the recorded messages that are in the current mailbox; 0 if any differs in content from its local copy. */
static size_t count_same(const struct import *i, const struct imported *was, const struct import_local_list *here)
{
	size_t n = 0;

	for (size_t k = 0; k < i->n; k++) {
		const struct imported_message *m = imported_find(was, i->at[k].listed.key);
		const struct import_local_message *h = m ? import_find_guid(here, m->guid) : NULL;

		if (h && i->at[k].stored && !oid_equal(&h->blob, &i->at[k].blob))
			return 0;
		n += h && i->at[k].stored;
	}
	return n;
}

/* Adopts the old record, as if the source mailbox always had its new name. */
static void take_notes(struct import *i)
{
	i->moved = true;
	for (size_t k = 0; k < i->n; k++) {
		struct import_message *m = &i->at[k];

		m->was = imported_find(&i->was, m->listed.key);
		if (!m->was)
			continue;
		m->was->listed = true;
		m->stored = false;
	}
}

/* Finds the prefix that the local name adds to the name in the source. */
static bool find_prefix(const struct import *i, struct view *out)
{
	if (i->here.len < i->name.len || !view_equal(view_from(i->here, i->here.len - i->name.len), i->name))
		return false;
	*out = view_sub(i->here, 0, i->here.len - i->name.len);
	return true;
}

static enum fail subscribe(struct import *i, struct view name, bool on, struct failure *why)
{
	struct op *op;

	if (home_is_subscribed(i->home, name) == on)
		return FAIL_NONE;
	op = import_mailbox_op(OP_SUBSCRIBE, name);
	op->on = on;
	return import_change(i, op, why);
}

static enum fail rename_here(struct import *i, struct view from, struct view to, struct failure *why)
{
	struct op *op = op_create(OP_RENAME);
	enum fail f;

	op->name = arena_copy(&op->arena, from);
	op->target = arena_copy(&op->arena, to);
	f = import_change(i, op, why);
	return f == FAIL_NONE ? import_load(i, why) : f;
}

/* Finds the local name that an import gave to the mailbox i->was.there. */
static bool find_old_name(struct import *i, struct view *out)
{
	struct view there = i->was.there, prefix;
	struct buf b;

	if (there.len == 0 || !find_prefix(i, &prefix))
		return false;
	buf_init(&b, prefix.len + there.len);
	buf_put(&b, prefix);
	buf_put(&b, there);
	*out = arena_copy(&i->arena, import_valid_name(i, buf_view(&b)));
	buf_finish(&b);
	return true;
}

/* The mailbox may have moved with its parent. */
enum fail import_folders_rename(struct import *i, struct failure *why)
{
	struct view to = import_valid_name(i, i->here), from, now;
	struct mailbox *m, *other;
	struct import_sharers others;
	enum fail f = import_sharers_read(i, &others, why);
	const bool is_shared = others.any;

	import_sharers_finish(&others);
	if (f != FAIL_NONE || is_shared)
		return f;
	f = home_find_id(i->home, &i->source.source, &i->was.into, &m, why);
	if (f != FAIL_NONE || !find_old_name(i, &from))
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	now = mailbox_info(m)->name;
	if (view_equal(now, from)) {
		f = home_find(i->home, &i->source.source, to, &other, why);
		if (f != FAIL_NOTFOUND)
			return f;
		f = rename_here(i, from, to, why);
	} else if (!view_equal(now, to)) {
		return FAIL_NONE;
	}
	if (f != FAIL_NONE || !home_is_subscribed(i->home, from))
		return f;
	f = subscribe(i, from, false, why);
	return f == FAIL_NONE ? subscribe(i, to, true, why) : f;
}

static enum fail try_gone(struct import *i, struct gone *g, struct failure *why)
{
	struct import_local_list here = { 0 };
	struct view name = i->here;
	struct imported was;
	size_t same = 0;
	enum fail f = imported_read_record(&i->source.source, g->record, &was, why);

	if (f == FAIL_NONE && was.n) {
		imported_finish(&i->was);
		i->was = was;
		f = import_list_local(i, &here, why);
		same = f == FAIL_NONE ? count_same(i, &was, &here) : 0;
		i->here = name;
		mem_free(here.at);
		was = (struct imported){ 0 };
	}
	if (f == FAIL_NONE && same > 0 && 2 * same >= i->was.n) {
		g->moved = true;
		take_notes(i);
		return import_folders_rename(i, why);
	}
	imported_finish(&was);
	imported_finish(&i->was);
	arena_init(&i->was.arena);
	return f;
}

enum fail import_folders_move(struct import *i, struct failure *why)
{
	struct import_folders *folders = i->folders;
	enum fail f = find_gone(i, why);

	folders->n_read += !i->is_partial;
	for (size_t k = 0; k < folders->n_gone && f == FAIL_NONE && !i->was.exists; k++)
		if (!folders->gone[k].moved)
			f = try_gone(i, &folders->gone[k], why);
	return f;
}

/* Deleted. --------------------------------------------------------------------------------------------------------- */

/* Special-use mailboxes are kept. */
static enum fail delete_empty(struct import *i, struct mailbox *m, struct failure *why)
{
	enum fail f;

	if (mailbox_info(m)->messages || mailbox_has_pending(m) || mailbox_info(m)->special_use ||
	    home_has_children(i->home, i->here))
		return FAIL_NONE;
	f = import_change(i, op_create_delete_empty(i->here), why);
	if (f == FAIL_EXISTS)
		return FAIL_NONE;
	return f == FAIL_NONE ? subscribe(i, i->here, false, why) : f;
}

static enum fail delete_gone(struct import *i, const struct record *r, struct failure *why)
{
	struct import_local_list here = { 0 };
	struct mailbox *m;
	enum fail f = import_load(i, why);

	if (f == FAIL_NONE)
		f = imported_read_record(&i->source.source, r, &i->was, why);
	i->gone = true;
	i->of = i->was.of;
	if (f == FAIL_NONE)
		f = home_find_id(i->home, &i->source.source, &i->was.into, &m, why);
	if (f == FAIL_NONE)
		f = import_list_local(i, &here, why);
	if (f == FAIL_NONE)
		f = import_apply_changes(i, &here, why);
	mem_free(here.at);
	if (f == FAIL_NONE)
		f = import_load(i, why);
	if (f == FAIL_NONE)
		f = import_find_local_mailbox(i, &m, why);
	if (f != FAIL_NONE)
		return f;
	i->name = i->was.there.len ? i->was.there : i->here;
	i->counts.here = mailbox_info(m)->messages;
	f = delete_empty(i, m, why);
	return f == FAIL_NONE ? import_remove_record(i, r->name, why) : f;
}

/* Refuses if the source server seems faulty, or if the mail may be in a mailbox that could not be read. */
static enum fail may_delete(const struct import_folders *folders, struct failure *why)
{
	size_t deleted = 0, moved = 0;

	for (size_t k = 0; k < folders->n_gone; k++) {
		moved += folders->gone[k].moved;
		deleted += !folders->gone[k].moved && folders->gone[k].is_here;
	}
	if (deleted > 1 && moved + folders->stayed == 0)
		return fail_with(
			why, FAIL_REFUSED,
			"the old server lists none of the %zu mailboxes besides INBOX that it had last time, so "
			"nothing is deleted here; if they were deleted on purpose, delete them here too",
			deleted);
	if (deleted > 0 && folders->n_read < folders->n_named)
		return fail_with(
			why, FAIL_REFUSED,
			"some mailboxes are gone from the old server, and others could not be read.  Nothing is "
			"deleted here, because the mail may have moved to the unreadable mailboxes");
	return FAIL_NONE;
}

enum fail import_folders_delete(struct import *i, void (*each)(struct import *i), struct failure *why)
{
	struct import_folders *folders = i->folders;
	enum fail f = may_delete(folders, why);

	for (size_t k = 0; k < folders->n_gone && f == FAIL_NONE; k++) {
		const struct gone *g = &folders->gone[k];

		if (!g->moved && !g->is_here)
			continue;
		f = g->moved ? import_remove_record(i, g->record->name, why) : delete_gone(i, g->record, why);
		if (f == FAIL_NONE && !g->moved)
			each(i);
		if (f == FAIL_NOTFOUND) /* already deleted locally */
			f = FAIL_NONE;
		import_clear(i);
	}
	return f;
}
