/* mailbox/safeguard/safeguard_purges.c - a peer's state neither adds a purge nor undoes one: (G3) and (G9) of
 * safeguard.h. */
#include "mailbox/purges.h"
#include "mailbox/safeguard/safeguard_state.h"

#include "lib/base/banned.h"

static bool table_differs(const struct home *x, const struct home *y, struct view table)
{
	struct oid of_x = { 0 }, of_y = { 0 };

	(void)home_table_id(x, table, &of_x);
	(void)home_table_id(y, table, &of_y);
	return !oid_equal(&of_x, &of_y);
}

static void add_messages(const struct purge *purge, struct oid_set *to)
{
	for (unsigned i = 0; i < purge->n_blobs; i++)
		(void)oid_set_add(to, &purge->blobs[i], NULL);
}

/* Purges of a limited peer. ---------------------------------------------------------------------------------------- */

/* The limited node carries out the servers' purges too, and that must not be undone. */
static void note_purged(struct amending *a, const struct record *r)
{
	struct purge purge;

	purge_read(r, &a->arena, &purge);
	a->all_purged |= purge.n_blobs == 0 && a->by->user_is_removed;
	add_messages(&purge, &a->purged);
}

static bool purges_same_mail(struct amending *a, const struct record *x, const struct record *y)
{
	struct purge p, q;

	purge_read(x, &a->arena, &p);
	purge_read(y, &a->arena, &q);
	return p.n_blobs == q.n_blobs &&
	       (p.n_blobs == 0 || memcmp(p.blobs, q.blobs, p.n_blobs * sizeof(p.blobs[0])) == 0);
}

/* (G3) A purge that a server began can arrive through the limited node first.  Removing it would cancel it. */
static enum fail check_purge(struct amending *a, struct view table, const struct record *r, const struct record *known,
			     struct failure *why)
{
	const struct stamp origin = record_origin(r);

	if (known)
		return purges_same_mail(a, r, known) ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "it changes a purge");
	if (!stamp_is_seen(&a->was->seen, origin) && a->by->awaits_server(a->by->ctx, origin.lane))
		return fail_with(why, FAIL_LATER,
				 "it has a purge, which is accepted only from the server that began it");
	a->report.purges++;
	return home_put_record(a->next, a->source, table, r->name, NULL, NULL, a->change, why);
}

/* The purge level makes nodes erase history, so only servers set it (G3). */
static enum fail check_purge_level(struct amending *a, struct failure *why)
{
	const struct home_line *is = home_line(a->next, "setting", PURGE_LEVEL_KEY);
	const struct view was = home_setting(a->was, PURGE_LEVEL_KEY);

	if (view_equal(was, home_setting(a->next, PURGE_LEVEL_KEY)))
		return FAIL_NONE;
	if (is && !stamp_is_seen(&a->was->seen, is->stamp) && a->by->awaits_server(a->by->ctx, is->stamp.lane))
		return fail_with(why, FAIL_LATER,
				 "it has a purge, which is accepted only from the server that began it");
	a->report.purges++;
	home_set_line(a->next, "setting", PURGE_LEVEL_KEY, was.len > 0 ? was : VIEW_NONE, a->stamp);
	return FAIL_NONE;
}

static enum fail check_table(struct amending *a, struct view table, struct failure *why)
{
	struct table_records was = { 0 }, is = { 0 };
	enum fail f;

	if (!table_differs(a->was, a->next, table))
		return FAIL_NONE;
	f = home_read_table(a->was, a->source, table, &was, why);
	if (f == FAIL_NONE)
		f = home_read_table(a->next, a->source, table, &is, why);
	for (size_t i = 0; i < is.n && f == FAIL_NONE; i++)
		f = check_purge(a, table, is.at[i], amending_find_record(&was, is.at[i]->name), why);
	table_records_finish(&is);
	table_records_finish(&was);
	return f;
}

static enum fail note_purges_of(struct amending *a, const struct home *h, struct failure *why)
{
	struct table_records all = { 0 };
	const enum fail f = home_read_table(h, a->source, PURGES_TABLE, &all, why);

	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++)
		note_purged(a, all.at[i]);
	table_records_finish(&all);
	return f;
}

enum fail amending_check_purges(struct amending *a, struct failure *why)
{
	enum fail f = note_purges_of(a, a->was, why);

	if (f != FAIL_NONE || a->is_trusted)
		return f == FAIL_NONE ? note_purges_of(a, a->next, why) : f;
	f = check_table(a, PURGES_TABLE, why);
	if (f == FAIL_NONE)
		f = check_table(a, ERASED_TABLE, why);
	return f == FAIL_NONE && !a->all_purged ? check_purge_level(a, why) : f;
}

/* Purges that one side has missed. --------------------------------------------------------------------------------- */

bool amending_purges_differ(const struct amending *a)
{
	return a->by->theirs && (table_differs(a->was, a->by->theirs, PURGES_TABLE) ||
				 table_differs(a->was, a->by->theirs, ERASED_TABLE));
}

/* Adds to `missed` the messages of those purges of `side` that the other side has not seen. */
static enum fail list_missed(struct amending *a, struct home *side, struct view table, struct oid_set *missed,
			     struct failure *why)
{
	const struct home *other = amending_other_side(a, side);
	struct table_records all = { 0 };
	const enum fail f =
		table_differs(side, other, table) ? home_read_table(side, a->source, table, &all, why) : FAIL_NONE;

	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++) {
		struct purge purge;

		purge_read(all.at[i], &a->arena, &purge);
		if (past_has(home_past(other), purge.origin))
			continue;
		add_messages(&purge, missed);
		add_messages(&purge, &a->purged);
	}
	table_records_finish(&all);
	return f;
}

static enum fail apply_purges_of(struct amending *a, struct home *side, const struct home *is, struct failure *why)
{
	struct oid_set missed;
	enum fail f;

	oid_set_init(&missed, 0); /* servers chose these ids */
	f = list_missed(a, side, PURGES_TABLE, &missed, why);
	if (f == FAIL_NONE)
		f = list_missed(a, side, ERASED_TABLE, &missed, why);
	if (f == FAIL_NONE && missed.n > 0 && is != side)
		f = amending_drop_purged(a, side, &missed, why);
	oid_set_finish(&missed);
	return f;
}

enum fail amending_drop_missed_purges(struct amending *a, const struct home *is, struct failure *why)
{
	const enum fail f = a->by->theirs ? apply_purges_of(a, a->was, is, why) : FAIL_NONE;

	return f == FAIL_NONE && a->by->theirs && a->is_trusted ? apply_purges_of(a, a->by->theirs, is, why) : f;
}
