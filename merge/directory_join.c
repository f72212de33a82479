/* merge/directory_join.c - two states of refs/cluster become one (docs/merge.md, "The directory").
 *
 * Nothing here has a UID or is shown to clients, so a state is known by what it has seen alone: one that has seen all
 * that the other has is the newer.  Two that have seen the same are the same; the one with the later clock, then the
 * smaller id, is the answer.  Records merge by name, their lines by key (D1 to D3, records.c), and besides:
 *
 *  (D4) A node that was given two lanes on two sides may have worked with both: the one that it has no more counts as used.
 *  (D5) An alias that is left without targets goes; a domain that still has users or aliases stays.
 *  (D6) A key that one side has retired loses its user.  A domain stays if it has a retirement that
 *       the other side has not seen.
 *  (D7) A setting that one side made for a user ends if the other side's change to that user ends it, or has given
 *       the address away (mailbox/users/references.h). */
#include <assert.h>

#include "lib/base/limits.h"
#include "mailbox/directory_index.h"
#include "mailbox/directory_state.h"
#include "mailbox/state.h"
#include "mailbox/users/references.h"
#include "mailbox/users/user_names.h"
#include "merge/merge.h"
#include "merge/records.h"

#include "lib/base/banned.h"

struct joining {
	const struct directory *sides[2];
	struct seen seen[2]; /* nothing, where one run was used twice */
	struct directory *next;
	struct arena arena;
	struct join_report *report;
};

/* Records. --------------------------------------------------------------------------------------------------------- */

/* D4. */
static struct record *retire_lane(struct joining *j, struct record *r, const struct record *const of[2])
{
	const struct record_line works = { .key = VIEW("works") };
	const struct record_line *a = records_find_line(of[0], &works), *b = records_find_line(of[1], &works);
	struct record_line used;

	if (!a || !b || view_equal(a->value, b->value))
		return r;
	used = records_newer_line(a, b) == a ? *b : *a;
	used.key = VIEW("used");
	return records_find_line(r, &used) ? r : records_add_line(r, &used, &j->arena);
}

static struct record *join_record(struct joining *j, struct record *a, struct record *b)
{
	struct record *const both[2] = { a, b };
	const struct record *const of[2] = { a, b };
	struct record *r;

	r = records_unite(of, j->seen);
	if (r)
		r = retire_lane(j, r, of);
	return r ? r : records_choose(both);
}

/* Tables. ---------------------------------------------------------------------------------------------------------- */

static bool has_targets(const struct record *r)
{
	return record_value(r, "target").len > 0;
}

static bool has_addresses(const struct directory *d, struct view domain)
{
	static const enum directory_table tables[] = { DIRECTORY_USERS, DIRECTORY_ALIASES };

	for (size_t k = 0; k < sizeof(tables) / sizeof(tables[0]); k++) {
		for (size_t i = 0; i < directory_count(d, tables[k]); i++) {
			struct view name = user_wanted_address(directory_record(d, tables[k], i));

			if (view_equal(view_from(name, view_find(name, 0, '@') + 1), domain))
				return true;
		}
	}
	return false;
}

static bool has_unseen_retirement(const struct record *domain, const struct seen *seen)
{
	struct user_removal removal;

	for (size_t i = 0; i < domain->n; i++)
		if (user_removal_read(&domain->lines[i], &removal) && removal.is_retired && !seen_has(seen, removal.stamp))
			return true;
	return false;
}

/* D1, D5, D6: of a record that side `s` alone has. */
static bool stays(const struct joining *j, enum directory_table t, const struct record *r, unsigned s)
{
	if (records_keep(r, &j->seen[!s]))
		return true;
	if (t != DIRECTORY_DOMAINS)
		return false;
	return has_addresses(j->next, r->name) || has_unseen_retirement(r, &j->seen[!s]);
}

/* Returns a reference to what becomes of a record that differs, or NULL if it goes.  One of `of` may be NULL. */
static struct record *join_differing(struct joining *j, enum directory_table t, struct record *const of[2])
{
	const unsigned s = of[0] ? 0 : 1;
	struct record *r = NULL;

	if (of[0] && of[1])
		r = join_record(j, of[0], of[1]);
	else if (stays(j, t, of[s], s))
		r = record_ref(of[s]);
	if (r && t == DIRECTORY_ALIASES && !has_targets(r))
		record_unref(&r);
	return r;
}

/* Starts from the first side's table, and visits only the records that the sides do not share. */
static void join_table(struct joining *j, enum directory_table t)
{
	struct sorted_diff diff = { .of = { &j->sides[0]->tables[t].records, &j->sides[1]->tables[t].records } };

	j->next->tables[t] = directory_table_copy(&j->sides[0]->tables[t]);
	for (void *pair[2]; sorted_diff_next(&diff, pair);) {
		struct record *const of[2] = { pair[0], pair[1] }, *r;

		if (of[0] && of[1] && oid_equal(&of[0]->blob, &of[1]->blob))
			continue;
		j->report->messages++;
		r = join_differing(j, t, of);
		if (r)
			directory_put(j->next, t, r);
		else if (of[0])
			directory_remove(j->next, t, of[0]->name);
	}
}

/* D6.  The side that retired a key has no record of it, so only records that differ can be concerned. */
static void drop_retired_users(struct joining *j)
{
	struct sorted_diff diff = { .of = { &j->sides[0]->tables[DIRECTORY_USERS].records,
					    &j->sides[1]->tables[DIRECTORY_USERS].records } };

	for (void *pair[2]; sorted_diff_next(&diff, pair);) {
		const unsigned s = pair[0] ? 0 : 1;
		const struct record *user = pair[s];

		if (!pair[!s] && user_is_retired(j->sides[!s], user->name) && user_retired_at(j->sides[s], user->name) < 0 &&
		    directory_find(j->next, DIRECTORY_USERS, user->name))
			directory_remove(j->next, DIRECTORY_USERS, user->name);
	}
}

/* Entries that this version does not know: of two with one name the one with the larger id. */
static void join_others(struct joining *j)
{
	struct directory *d = j->next;

	d->others = mem_array(j->sides[0]->n_others + j->sides[1]->n_others + 1, sizeof(d->others[0]));
	for (unsigned s = 0; s < 2; s++) {
		for (size_t i = 0; i < j->sides[s]->n_others; i++) {
			const struct tree_entry *e = &j->sides[s]->others[i];
			size_t k = 0;

			while (k < d->n_others && !view_equal(d->others[k].name, e->name))
				k++;
			if (k < d->n_others && memcmp(d->others[k].id.at, e->id.at, OID_LEN) >= 0)
				continue;
			d->others[k] = (struct tree_entry){ e->is_tree, arena_copy(&d->arena, e->name), e->id };
			d->n_others += k == d->n_others;
		}
	}
}

/* The whole. ------------------------------------------------------------------------------------------------------- */

static void write_commit(struct joining *j, const struct oid *tree, struct change *c)
{
	const struct directory *a = j->sides[0], *b = j->sides[1];
	struct commit commit = { .tree = *tree, .n_parents = 2, .parents = { a->commit, b->commit } };
	struct buf who, message, octets;

	j->next->tree = *tree;
	j->next->time = a->time > b->time ? a->time : b->time;
	buf_init(&who, 200);
	buf_init(&message, COMMIT_LEN_MAX);
	buf_init(&octets, COMMIT_LEN_MAX);
	buf_printf(&who, "posthorn <posthorn@posthorn> %lld +0000", (long long)j->next->time);
	buf_printf(&message, "join %u record%s\n\nJoin: %llu", j->report->messages, j->report->messages == 1 ? "" : "s",
		   (unsigned long long)j->next->clock);
	directory_put_seen(j->next, &message);
	commit.author = commit.committer = buf_view(&who);
	commit.message = buf_view(&message);
	commit_put(&octets, &commit);
	assert(buf_fits(&who) && buf_fits(&octets));
	j->next->commit = change_add(c, OBJECT_COMMIT, buf_view(&octets));
	buf_finish(&who);
	buf_finish(&message);
	buf_finish(&octets);
}

static void begin(struct joining *j)
{
	const struct directory *a = j->sides[0], *b = j->sides[1];

	arena_init(&j->arena);
	j->next = directory_empty();
	j->next->clock = (a->clock > b->clock ? a->clock : b->clock) + 1;
	lanes_copy(&j->next->seen, &a->seen);
	lanes_raise(&j->next->seen, &b->seen);
}

static enum fail run(struct joining *j, struct change *c, struct failure *why)
{
	struct oid root;
	enum fail f;

	for (unsigned t = DIRECTORY_TABLES; t-- > 0;) /* domains last: they ask for users and aliases */
		join_table(j, (enum directory_table)t);
	drop_retired_users(j);
	references_merge(j->next, j->sides);
	join_others(j);
	j->next->runs = runs_shorten(runs_merge(directory_past(j->sides[0]), directory_past(j->sides[1])), &j->next->seen);
	f = directory_write(j->next, j->sides[0], c, &root, why);
	if (f == FAIL_NONE)
		write_commit(j, &root, c);
	return f;
}

static bool covers(const struct directory *a, const struct directory *b)
{
	return past_covers(directory_past(a), directory_past(b));
}

/* NULL: neither state knows the other. */
static struct directory *newer_of(struct directory *a, struct directory *b)
{
	bool a_newer = covers(a, b), b_newer = covers(b, a);

	if (a_newer != b_newer)
		return a_newer ? a : b;
	if (!a_newer || !oid_equal(&a->tree, &b->tree))
		return NULL;
	return a->clock >= b->clock ? a : b; /* `a` has the smaller id */
}

enum fail directory_join(struct directory *x, struct directory *y, struct directory **out, struct change *c,
			 struct join_report *report, struct failure *why)
{
	bool in_order = memcmp(x->commit.at, y->commit.at, OID_LEN) <= 0;
	struct directory *a = in_order ? x : y, *b = in_order ? y : x, *newest = newer_of(a, b);
	bool clash = covers(a, b) && covers(b, a); /* a lane was used twice: nobody has seen what he thinks he has */
	struct join_report made = { .joined = true };
	struct joining j = { .sides = { a, b }, .report = &made };
	size_t n_objects = c->n_objects;
	enum fail f;

	*report = (struct join_report){ 0 };
	if (x->clock > JOIN_CLOCK_MAX || y->clock > JOIN_CLOCK_MAX)
		return fail_with(why, FAIL_REFUSED, "the directory's change counter is exhausted");
	if (newest) {
		*out = directory_ref(newest);
		return FAIL_NONE;
	}
	for (unsigned i = 0; i < 2 && !clash; i++)
		j.seen[i] = seen_of(directory_past(j.sides[i]), directory_past(j.sides[!i]));
	begin(&j);
	f = run(&j, c, why);
	if (f == FAIL_NONE) {
		*out = directory_ref(j.next);
		*report = made;
	} else {
		c->n_objects = n_objects;
	}
	seen_finish(&j.seen[0]);
	seen_finish(&j.seen[1]);
	directory_unref(&j.next);
	arena_finish(&j.arena);
	return f;
}
