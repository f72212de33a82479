/* mailbox/users/references_apply.c - changes the references to a user, in ops and in merges (references.h). */
#include "lib/base/percent.h"
#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/subaddress.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/reference_places.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/suspension.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

struct editing {
	struct directory *next;
	const struct directory *before; /* has the references; it keeps them valid */
	struct arena *arena;
	struct stamp stamp; /* of the op; zeros in a merge */
	struct view key;    /* of the user */
	enum user_fate fate;
	struct view only;     /* when following: the one plain address to rewrite; empty: all */
	struct view too_long; /* the name of a record that could not take its new line */
};

/* Lines. ----------------------------------------------------------------------------------------------------------- */

static bool is_merge(const struct editing *e)
{
	return e->stamp.clock == 0;
}

/* Lends the present state of the reference's record; NULL if that or the line is gone. */
static const struct record *record_now(const struct editing *e, const struct reference *ref)
{
	const struct reference_place *place = &reference_places[ref->kind];
	const struct record *r = directory_find(e->next, place->table, ref->record->name);

	return r && record_has(r, place->key, ref->line->value) ? r : NULL;
}

static void put_line(struct editing *e, enum directory_table t, struct view name, const char *key, struct view value,
		     struct stamp stamp)
{
	struct record *next = record_with(directory_find(e->next, t, name), key, value, stamp);

	if (next)
		directory_put(e->next, t, next);
	else
		e->too_long = arena_copy(e->arena, name);
}

static void remove_line(struct editing *e, const struct reference *ref)
{
	const struct reference_place *place = &reference_places[ref->kind];

	directory_put(e->next, place->table, record_without(record_now(e, ref), place->key, ref->line->value));
}

/* Returns the line's value with another name, and with `suffix` behind it. */
static struct view value_with(struct editing *e, const struct reference *ref, struct view name, struct view suffix)
{
	const struct view value = ref->line->value, stored = reference_stored_name(ref);
	const size_t start = (size_t)(stored.at - value.at);
	struct view text;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_put(&b, view_head(value, start));
	if (reference_places[ref->kind].is_encoded)
		percent_encode(&b, name, "@.");
	else
		buf_put(&b, name);
	buf_put(&b, view_from(value, start + stored.len));
	buf_put(&b, suffix);
	text = arena_copy(e->arena, buf_view(&b));
	buf_finish(&b);
	return text;
}

/* Returns the user's present address with the detail of the reference, and in its alias domain.  A target is always in
 * the user's own domain, where N4 of user_names.h finds it. */
static struct view present_address(struct editing *e, const struct reference *ref)
{
	struct view domain = directory_address(e->next, e->key), address, detail = VIEW_NONE;
	struct address was;
	struct buf local;

	if (directory_read_address(e->before, ref->name, e->arena, &was, NULL) != FAIL_NONE)
		return domain;
	buf_init(&local, SIZE_MAX);
	buf_put(&local, view_cut(&domain, '@'));
	if (ref->kind == REFERENCE_TARGET) {
		(void)directory_target_user(e->before, ref->name, ref->line->stamp, e->arena, &detail);
		if (detail.len > 0)
			buf_printf(&local, "+%.*s", VIEW_FMT(detail));
	} else {
		buf_put(&local, view_from(was.local, subaddress_stored_base(e->before, was.whole).len));
		if (view_equal(domain_alias_of(directory_find_domain(e->next, was.domain)), domain))
			domain = was.domain;
	}
	address = directory_join_address(buf_view(&local), domain, e->arena);
	buf_finish(&local);
	return address;
}

/* Replaces the line.  A set of names then has the new one only once. */
static void rewrite(struct editing *e, const struct reference *ref, struct view name)
{
	const struct reference_place *place = &reference_places[ref->kind];
	struct reference other;

	for (size_t at = 0; reference_next(place->table, ref->record, &at, e->arena, &other);)
		if (record_now(e, &other) && (other.line == ref->line || (place->is_last && other.kind == ref->kind &&
									  view_equal(other.name, name))))
			remove_line(e, &other);
	put_line(e, place->table, ref->record->name, place->key, value_with(e, ref, name, VIEW("")), e->stamp);
}

static enum fail edit_references(struct editing *e, void (*edit)(void *editing, const struct reference *ref),
				 struct failure *why)
{
	references_each(e->before, e->key, edit, e);
	if (e->too_long.len > 0)
		return fail_with(why, FAIL_REFUSED, "the directory's record of %.*s is full", VIEW_FMT(e->too_long));
	return FAIL_NONE;
}

/* Ending. ---------------------------------------------------------------------------------------------------------- */

/* (R3) */
static void await_user(struct editing *e, const struct reference *ref)
{
	const struct view address = directory_address(e->before, e->key);
	struct buf value;

	buf_init(&value, SIZE_MAX);
	buf_printf(&value, "%.*s %.*s", VIEW_FMT(e->key), VIEW_FMT(address));
	rewrite(e, ref, present_address(e, ref));
	put_line(e, reference_places[ref->kind].table, ref->record->name, REFERENCE_WAIT_KEY, buf_view(&value),
		 e->stamp);
	buf_finish(&value);
}

/* A group is marked, so that it does not become its last member's personal address. */
static void end_target(struct editing *e, const struct reference *ref)
{
	const struct view alias = ref->record->name;
	struct record *rest = record_without(record_now(e, ref), "target", ref->line->value);

	if (record_value(rest, "target").len > 0) {
		directory_put(e->next, DIRECTORY_ALIASES, record_ref(rest));
		if (!is_merge(e) && !group_is_marked(rest) && directory_is_group(e->before, alias))
			put_line(e, DIRECTORY_ALIASES, alias, GROUP_KEY, VIEW("on"), e->stamp);
	} else if (e->fate == USER_REMOVED && is_merge(e)) {
		directory_remove(e->next, DIRECTORY_ALIASES, alias);
	} else if (e->fate == USER_REMOVED) {
		await_user(e, ref);
	}
	record_unref(&rest);
}

/* Gives a line of the user's own record to another user to whom its address leads. */
static void pass_on(struct editing *e, const struct reference *ref)
{
	struct directory_targets to = { 0 };

	if (view_find(ref->name, 0, '@') < ref->name.len)
		(void)!directory_resolve(e->next, ref->name, e->arena, &to, NULL);
	for (unsigned i = 0; i < to.n; i++) {
		const struct record *heir = directory_find(e->next, DIRECTORY_USERS, to.at[i].user);

		if (heir && !view_equal(heir->name, e->key) && !user_has_left(heir)) {
			put_line(e, DIRECTORY_USERS, heir->name, reference_places[ref->kind].key, ref->line->value,
				 e->stamp);
			return;
		}
	}
}

static void end_reference(struct editing *e, const struct reference *ref)
{
	const struct reference_place *place = &reference_places[ref->kind];

	if (ref->kind == REFERENCE_TARGET) {
		end_target(e, ref);
	} else if (ref->kind == REFERENCE_ARCHIVE && e->fate == USER_REMOVED && !is_merge(e)) {
		await_user(e, ref);
	} else if (place->stays_ended) {
		put_line(e, place->table, ref->record->name, place->key, value_with(e, ref, ref->name, REFERENCE_ENDED),
			 is_merge(e) ? ref->line->stamp : e->stamp);
	} else {
		remove_line(e, ref);
		if (place->form == NAMES_RECORD && !is_merge(e))
			pass_on(e, ref);
	}
}

static void end_if_due(void *editing, const struct reference *ref)
{
	struct editing *e = editing;

	if (record_now(e, ref) && reference_ends_at(e->before, ref, e->fate))
		end_reference(e, ref);
}

enum fail directory_references_end(struct directory_apply *a, struct view key, enum user_fate fate, struct failure *why)
{
	struct directory *before = directory_copy(a->next);
	struct editing e = { a->next, before, &a->arena, a->stamp, arena_copy(&a->arena, key), fate };
	const enum fail f = edit_references(&e, end_if_due, why);

	directory_unref(&before);
	return f;
}

/* Following (R1). -------------------------------------------------------------------------------------------------- */

/* A device is set up with its address, so it keeps that for as long as it leads to the user. */
static bool must_follow(struct editing *e, const struct reference *ref)
{
	const enum reference_form form = reference_places[ref->kind].form;

	if (e->only.len == 0)
		return form == NAMES_ADDRESS;
	return form != NAMES_KEY && view_equal(reference_plain_address(e->before, ref->name, e->arena), e->only);
}

static void follow(void *editing, const struct reference *ref)
{
	struct editing *e = editing;
	struct view address;

	if (!record_now(e, ref) || !must_follow(e, ref))
		return;
	address = present_address(e, ref);
	if (ref->kind == REFERENCE_TARGET || directory_resolves_to(e->next, address, e->key))
		rewrite(e, ref, address);
	else /* that form of the new address is somebody else's */
		end_reference(e, ref);
}

static enum fail follow_user(struct directory_apply *a, const struct directory *before, struct view key,
			     struct failure *why)
{
	return edit_references(&(struct editing){ a->next, before, &a->arena, a->stamp, key }, follow, why);
}

/* A user who has lost an address in a merge gets it once it is free (user_names.h, N2). */
enum fail directory_references_follow(struct directory_apply *a, const struct directory *before, struct view key,
				      struct failure *why)
{
	const struct view freed = directory_address(before, key);
	enum fail f = directory_find(a->next, DIRECTORY_USERS, key) ? follow_user(a, before, key, why) : FAIL_NONE;
	const struct record *rival;

	for (size_t at = 0; f == FAIL_NONE && (rival = directory_next_naming(before, DIRECTORY_USERS, freed, &at));)
		if (!view_equal(rival->name, key) &&
		    !view_equal(directory_address(a->next, rival->name), directory_record_address(before, rival)))
			f = follow_user(a, before, rival->name, why);
	return f;
}

enum fail directory_drop_user(struct directory_apply *a, struct view key, struct failure *why)
{
	enum fail f = directory_references_end(a, key, USER_REMOVED, why);
	struct directory *before = directory_copy(a->next);

	if (f == FAIL_NONE && directory_find(before, DIRECTORY_USERS, key)) {
		directory_remove(a->next, DIRECTORY_USERS, key);
		f = directory_references_follow(a, before, key, why);
	}
	directory_unref(&before);
	return f;
}

enum fail directory_references_vacate(struct directory_apply *a, const struct directory *before, struct view address,
				      struct failure *why)
{
	const struct view plain = reference_plain_address(before, address, &a->arena);
	const struct record *user = reference_address_user(before, plain, (struct stamp){ 0 });

	if (!user || view_equal(directory_record_address(before, user), plain))
		return FAIL_NONE;
	return edit_references(&(struct editing){ a->next, before, &a->arena, a->stamp, user->name, .only = plain },
			       follow, why);
}

/* Handing over (R5). ----------------------------------------------------------------------------------------------- */

enum fail directory_references_check_new(struct directory_apply *a, const struct directory *before, struct failure *why)
{
	struct sorted_diff diff = { .of = { &before->tables[a->table].records, &a->next->tables[a->table].records } };
	struct reference ref;

	for (void *pair[2]; sorted_diff_next(&diff, pair);) {
		const struct record *r = pair[1];

		for (size_t at = 0; r && reference_next(a->table, r, &at, &a->arena, &ref);) {
			const bool is_new_handover =
				stamp_equal(ref.line->stamp, a->stamp) && reference_places[ref.kind].is_handover;
			const struct record *user = is_new_handover ? reference_user(a->next, &ref) : NULL;

			if (user && user_check_present(a->next, user, why) != FAIL_NONE)
				return FAIL_REFUSED;
		}
	}
	return FAIL_NONE;
}

/* Merging (R4). ---------------------------------------------------------------------------------------------------- */

/* Returns what the other side has done to the user whom the reference names on this side. */
static enum user_fate fate_in_merge(const struct directory *merged, const struct reference *ref,
				    const struct record *user)
{
	const struct record *now = directory_find(merged, DIRECTORY_USERS, user->name);

	if (!now || stamp_is_newer(record_origin(now), record_origin(user))) /* it may have been added again */
		return USER_REMOVED;
	if (reference_places[ref->kind].form == NAMES_ADDRESS && reference_user(merged, ref) != now)
		return USER_REMOVED; /* the address is no longer this user's */
	return user_has_left(now) && !user_has_left(user) ? USER_LEFT : USER_STAYS;
}

/* `r` may be NULL. */
static bool has_very_line(const struct record *r, const struct record_line *line)
{
	for (size_t i = 0; r && i < r->n; i++)
		if (stamp_equal(r->lines[i].stamp, line->stamp) && view_equal(r->lines[i].value, line->value) &&
		    view_equal(r->lines[i].key, line->key))
			return true;
	return false;
}

static void merge_reference(void *editing, const struct reference *ref)
{
	struct editing *e = editing;
	const struct record *now = directory_find(e->next, reference_places[ref->kind].table, ref->record->name);
	const struct record *user = has_very_line(now, ref->line) ? reference_user(e->before, ref) : NULL;

	if (!user)
		return;
	e->key = user->name;
	e->fate = fate_in_merge(e->next, ref, user);
	end_if_due(e, ref);
}

/* A line that both sides have can only change its meaning with its user's address. */
static void merge_record(struct editing *e, enum directory_table t, const struct record *ours,
			 const struct record *theirs)
{
	struct reference ref;

	for (size_t at = 0; reference_next(t, ours, &at, e->arena, &ref);)
		if (!has_very_line(theirs, ref.line))
			merge_reference(e, &ref);
	if (t == DIRECTORY_USERS && theirs && !view_equal(user_wanted_address(ours), user_wanted_address(theirs)))
		references_each(e->before, ours->name, merge_reference, e);
}

static void merge_side(struct directory *merged, const struct directory *side, const struct directory *other)
{
	struct directory *plain = directory_copy(side);
	struct arena arena;
	struct editing e = { merged, plain, &arena };

	subaddress_set_delimiters(plain, NULL); /* a merge must not depend on the settings of a node */
	arena_init(&arena);
	for (enum directory_table t = 0; t < DIRECTORY_TABLES; t++) {
		struct sorted_diff diff = { .of = { &side->tables[t].records, &other->tables[t].records } };

		for (void *pair[2]; sorted_diff_next(&diff, pair);)
			if (pair[0])
				merge_record(&e, t, pair[0], pair[1]);
	}
	arena_finish(&arena);
	directory_unref(&plain);
}

/* An alias that goes may have been a former address, through which other references led. */
void references_merge(struct directory *merged, const struct directory *const sides[2])
{
	size_t n_aliases;

	do {
		n_aliases = directory_count(merged, DIRECTORY_ALIASES);
		merge_side(merged, sides[0], sides[1]);
		merge_side(merged, sides[1], sides[0]);
	} while (directory_count(merged, DIRECTORY_ALIASES) < n_aliases);
}
