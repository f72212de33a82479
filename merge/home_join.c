/* merge/home_join.c - two states of a user's mail become one (docs/merge.md).
 *
 *  1. If one state knows the other, it is the answer.
 *  2. The sides are put in order of their commits' ids.
 *  3. Mailboxes that differ are found and matched by id (home_mailboxes.c, home_absorbed.c), then named
 *     (home_names.c).
 *  4. Messages of each are joined (messages.c, flags.c), then the tables (tables.c) and the lines of ".home" (lines.c).
 *  5. If that is just what the side with the larger name has, that side is the answer: else nodes that join what others joined
 *     would make new names for one content without an end.
 *  6. The commit follows from the two parents alone.
 *
 * All that a join makes goes into the change; an attempt that fails takes it out again. */
#include <assert.h>

#include "merge/join.h"

#include "lib/base/banned.h"

bool home_is_ancestor(const struct home *y, const struct home *x)
{
	if (!home_knows(x, y->modseq))
		return false;
	if (y->joined && x->modseq == y->modseq && !oid_equal(&x->commit, &y->commit))
		return false; /* names of joins are hashes, and short … */
	return past_covers(home_past(x), home_past(y)); /* … so that they alone do not tell */
}

/* The name of the join of two commits, in order of id: no local change has such a tag. */
static unsigned tag_of(const struct oid *a, const struct oid *b)
{
	uint8_t both[2 * OID_LEN];
	struct oid sum;
	uint32_t n = 0;

	memcpy(both, a->at, OID_LEN);
	memcpy(both + OID_LEN, b->at, OID_LEN);
	sum = object_id(OBJECT_BLOB, view_of(both, sizeof(both)));
	for (unsigned i = 0; i < 4; i++)
		n = n << 8 | sum.at[i];
	return JOIN_TAG_FIRST_2 + n % (MODSEQ_TAG_MAX + 1 - JOIN_TAG_FIRST_2);
}

static struct home *next_of(const struct home *a, const struct home *b)
{
	struct home *h = home_empty();

	h->joined = true;
	h->clock = (a->clock > b->clock ? a->clock : b->clock) + 1;
	h->modseq = modseq_of_join(h->clock, tag_of(&a->commit, &b->commit));
	lanes_copy(&h->seen, &a->seen);
	lanes_raise(&h->seen, &b->seen);
	return h;
}

static void write_commit(struct join *j)
{
	const struct home *a = j->sides[0], *b = j->sides[1];
	const struct oid parents[2] = { a->commit, b->commit };
	const struct join_report *r = j->report;
	struct buf subject, trailers;

	buf_init(&subject, 200);
	buf_init(&trailers, 200);
	buf_printf(&subject, "join %u message%s, %u renumbered", r->messages, r->messages == 1 ? "" : "s",
		   r->renumbered);
	if (r->mailboxes)
		buf_printf(&subject, ", %u mailbox%s united", r->mailboxes, r->mailboxes == 1 ? "" : "es");
	if (r->retired)
		buf_printf(&subject, ", %u UID%s retired", r->retired, r->retired == 1 ? "" : "s");
	buf_printf(&trailers, "Op: join\nJoin: %llu.%u\n", (unsigned long long)j->next->clock,
		   modseq_tag(j->next->modseq));
	home_write_commit(j->next, parents, 2, VIEW("posthorn"), VIEW("posthorn"),
			  a->time > b->time ? a->time : b->time, buf_view(&subject), buf_view(&trailers), j->change);
	buf_finish(&subject);
	buf_finish(&trailers);
}

static bool has_same_mailboxes(const struct home *x, const struct home *y)
{
	struct sorted_diff diff = { .of = { &x->entries, &y->entries } };

	for (void *pair[2]; sorted_diff_next(&diff, pair);) {
		const struct home_entry *a = pair[0], *b = pair[1];

		if (!a || !b || !oid_equal(&a->tree, &b->tree))
			return false;
	}
	return true;
}

/* The side with the larger name, if the join has what it has, and no more; else NULL. */
static struct home *same_as(const struct join *j)
{
	struct home *a = j->sides[0], *b = j->sides[1], *larger = a->modseq > b->modseq ? a : b;

	if (a->modseq == b->modseq || !lanes_equal(&larger->seen, &j->next->seen) ||
	    !runs_equal(larger->runs, j->next->runs) || larger->uidvalidity != j->next->uidvalidity || !has_same_mailboxes(larger, j->next) ||
	    !join_same_lines(larger, j->next) || !join_same_tables(larger, j->next))
		return NULL;
	return larger;
}

static enum fail read_seal(struct join *j, struct failure *why)
{
	for (unsigned s = 0; s < 2; s++) {
		struct seal_state side;
		enum fail f = seal_read_state(j->sides[s], j->source, &side, why);

		if (f != FAIL_NONE)
			return f;
		if (stamp_is_newer(side.stamp, j->seal.stamp))
			j->seal = side;
	}
	return FAIL_NONE;
}

/* *same: a side that is the answer itself; or NULL. */
static enum fail run(struct join *j, struct home **same, struct failure *why)
{
	enum fail worst = FAIL_NONE, f;

	join_find_absorbed(j);
	f = read_seal(j, why);
	if (f == FAIL_NONE)
		f = join_find_groups(j, why);
	if (f == FAIL_NONE)
		f = join_name_groups(j, why);
	if (f == FAIL_NONE)
		join_find_strays(j);
	for (unsigned i = 0; i < j->n_groups && f == FAIL_NONE; i++) {
		struct group *g = j->groups[i];

		if (g->into || g->dead)
			continue;
		f = join_group_write(j, g, why);
		if (f == FAIL_AGAIN) { /* so that the source learns of all that is missing */
			worst = f;
			f = FAIL_NONE;
		}
	}
	if (f == FAIL_NONE)
		f = join_tables(j, why);
	if (f != FAIL_NONE || worst != FAIL_NONE)
		return f != FAIL_NONE ? f : worst;
	join_lines(j);
	if (home_mailboxes(j->next, WITH_COLLECTIONS) > HOME_ENTRIES_MAX)
		return fail_with(why, FAIL_REFUSED, "the merged account would have more than %u mailboxes",
				 HOME_ENTRIES_MAX);
	*same = same_as(j);
	if (*same)
		return FAIL_NONE;
	f = home_write(j->next, j->change, why);
	if (f == FAIL_NONE)
		write_commit(j);
	return f;
}

/* Forgets what an attempt put into the change that failed, or made nothing. */
static void undo(struct change *c, size_t n_objects)
{
	c->n_objects = n_objects;
}

static enum fail join(struct home *x, struct home *y, bool clash, struct source *s, struct home **out, struct change *c,
		      struct join_report *report, struct failure *why)
{
	bool in_order = memcmp(x->commit.at, y->commit.at, OID_LEN) < 0;
	struct home *a = in_order ? x : y, *b = in_order ? y : x;
	struct join j = { .sides = { a, b }, .source = s, .change = c, .report = report };
	struct home *same = NULL;
	size_t n_objects = c->n_objects;
	enum fail f;

	for (unsigned i = 0; i < 2 && !clash; i++)
		j.seen[i] = seen_of(home_past(j.sides[i]), home_past(j.sides[!i]));
	j.next = next_of(a, b);
	arena_init(&j.arena);
	f = run(&j, &same, why);
	if (f == FAIL_NONE)
		*out = home_ref(same ? same : j.next);
	if (f != FAIL_NONE || same)
		undo(c, n_objects);
	report->joined = f == FAIL_NONE && !same;
	c->frees |= report->joined; /* what one side had deleted goes on the other */
	home_unref(&j.next);
	seen_finish(&j.seen[0]);
	seen_finish(&j.seen[1]);
	mem_free(j.groups);
	mem_free(j.absorbed);
	arena_finish(&j.arena);
	return f;
}

static enum fail join_unless_known(struct home *x, struct home *y, bool are_branches, struct source *s, struct home **out,
				   struct change *c, struct join_report *report, struct failure *why)
{
	bool x_older = home_is_ancestor(x, y), y_older = home_is_ancestor(y, x);
	struct home *newer = x_older ? y : x;
	struct join_report made = { 0 };
	enum fail f;

	assert(x->modseq && y->modseq);
	*report = (struct join_report){ 0 };
	if (x->clock > JOIN_CLOCK_MAX || y->clock > JOIN_CLOCK_MAX)
		return fail_with(why, FAIL_REFUSED, "the account's change counter is exhausted");
	if (oid_equal(&x->commit, &y->commit) || (x_older != y_older && !are_branches)) {
		*out = home_ref(newer);
		return FAIL_NONE;
	}
	/* Each knows the other, and they differ: a lane was used twice.  Then nobody has seen what he thinks he has. */
	f = join(x, y, x_older && y_older, s, out, c, &made, why);
	if (f == FAIL_NONE)
		*report = made;
	return f;
}

enum fail home_join(struct home *x, struct home *y, struct source *s, struct home **out, struct change *c,
		    struct join_report *report, struct failure *why)
{
	return join_unless_known(x, y, false, s, out, c, report, why);
}

enum fail home_join_branches(struct home *x, struct home *y, struct source *s, struct home **out, struct change *c,
			     struct join_report *report, struct failure *why)
{
	return join_unless_known(x, y, true, s, out, c, report, why);
}
