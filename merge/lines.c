/* merge/lines.c - the lines of ".home" (docs/merge.md, "Lines of `.home`").
 *
 * A line on one side only goes if the other has seen its stamp: it was removed there.  Of two with one key and name the
 * one with the newer stamp stays.  Some lines are not set by a person and merge in their own way; the table says which.
 */
#include <assert.h>
#include <stdlib.h>

#include "merge/join.h"
#include "objstore/format.h"

#include "lib/base/banned.h"

enum line_rule {
	LINE_SET,     /* as above */
	LINE_KEPT,    /* never removed; of two the newer stamp */
	LINE_UNION,   /* never removed; of two all words of both */
	LINE_LARGEST, /* never removed; of two the larger number */
	LINE_SMALLEST, /* never removed; of two the smaller number */
	LINE_OURS,    /* the join writes it */
	LINE_FORMAT,  /* that of format 2: never removed; of one the stamp of the join, of two the newer one */
};

static enum line_rule rule_of(const struct home_line *l)
{
	static const struct {
		const char *key;
		enum line_rule rule;
	} rules[] = {
		{ "absorbed", LINE_UNION }, { "gone", LINE_LARGEST },        { "joins", LINE_OURS }, { "seen", LINE_OURS },
		{ "shared", LINE_KEPT },    { "uidvalidity", LINE_LARGEST }, { "format", LINE_FORMAT },
		{ "born", LINE_SMALLEST },  { "runs", LINE_OURS },
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		if (view_equal(l->key, view_str(rules[i].key)))
			return rules[i].rule == LINE_FORMAT && l->name.len > 0 ? LINE_KEPT : rules[i].rule;
	return LINE_SET;
}

static uint64_t number_of(struct view value)
{
	uint64_t n = 0;

	(void)view_decimal(value, UINT64_MAX, &n);
	return n;
}

static const struct home_line *choose(const struct home_line *a, const struct home_line *b)
{
	if (rule_of(a) == LINE_LARGEST && number_of(a->value) != number_of(b->value))
		return number_of(a->value) > number_of(b->value) ? a : b;
	if (rule_of(a) == LINE_SMALLEST && number_of(a->value) != number_of(b->value))
		return number_of(a->value) < number_of(b->value) ? a : b;
	if (stamp_is_newer(a->stamp, b->stamp))
		return a;
	if (stamp_is_newer(b->stamp, a->stamp))
		return b;
	return view_compare(a->value, b->value) >= 0 ? a : b;
}

/* One that side `s` alone has. */
static void put_single(struct join *j, const struct home_line *l, unsigned s)
{
	struct home_line line = *l;

	if (rule_of(l) == LINE_FORMAT) /* the other side may have names of joins up to here (home_knows) */
		line.stamp = (struct stamp){ j->next->clock, 0 };
	if (rule_of(l) == LINE_SET && seen_has(&j->seen[!s], l->stamp))
		line.value = VIEW_NONE;
	home_put_line(j->next, &line);
}

/* Words of GUID_LEN octets in hexadecimal digits, in order, between ','s. */
static unsigned add_words(struct view value, struct guid out[WINNERS_MAX], unsigned n)
{
	while (value.len) {
		struct guid id;
		unsigned at = n;

		if (!guid_of_hex(view_cut(&value, ','), &id))
			continue;
		while (at > 0 && memcmp(out[at - 1].at, id.at, GUID_LEN) > 0)
			at--;
		if (n == WINNERS_MAX || (at > 0 && guid_equal(&out[at - 1], &id)))
			continue;
		memmove(out + at + 1, out + at, (n - at) * sizeof(id));
		out[at] = id;
		n++;
	}
	return n;
}

static struct home_line unite(struct join *j, const struct home_line *a, const struct home_line *b)
{
	struct home_line l = *choose(a, b);
	struct guid ids[WINNERS_MAX];
	unsigned n = add_words(b->value, ids, add_words(a->value, ids, 0));
	struct buf value;

	buf_init(&value, WINNERS_MAX * (2 * GUID_LEN + 1));
	for (unsigned i = 0; i < n; i++) {
		if (i)
			buf_putc(&value, ',');
		guid_put(&value, &ids[i]);
	}
	l.value = arena_copy(&j->arena, buf_view(&value));
	buf_finish(&value);
	return l;
}

static void put_both(struct join *j, const struct home_line *a, const struct home_line *b)
{
	struct home_line l = rule_of(a) == LINE_UNION ? unite(j, a, b) : *choose(a, b);

	if (!view_equal(l.value, a->value) || !stamp_equal(l.stamp, a->stamp))
		home_put_line(j->next, &l);
}

/* Starts from the first side's lines, and visits only those that the sides do not share. */
static void merge_lines(struct join *j)
{
	struct sorted_diff diff = { .of = { &j->sides[0]->lines, &j->sides[1]->lines } };

	j->next->lines = sorted_copy(&j->sides[0]->lines);
	j->next->line_shards = fanout_copy(&j->sides[0]->line_shards);
	for (void *pair[2]; sorted_diff_next(&diff, pair);) {
		const unsigned s = pair[0] ? 0 : 1;

		if (pair[0] && pair[1])
			put_both(j, pair[0], pair[1]);
		else
			put_single(j, pair[s], s);
	}
}

/* "joins". --------------------------------------------------------------------------------------------------------- */

static int larger_first(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x > y ? -1 : x < y;
}

static size_t read_joins(const struct home *h, uint64_t *out)
{
	const struct home_line *l = home_line(h, "joins", no_name());
	struct view rest = l ? l->value : VIEW_NONE;
	size_t n = 0;

	while (rest.len && n < JOINS_KEPT_MAX)
		n += view_decimal(view_cut(&rest, ','), UINT64_MAX, &out[n]);
	return n;
}

static void set_joins(struct join *j, struct stamp stamp)
{
	uint64_t names[2 * JOINS_KEPT_MAX + 1];
	size_t n = 1, kept = 0;
	struct buf b;

	names[0] = j->next->modseq;
	n += read_joins(j->sides[0], names + n);
	n += read_joins(j->sides[1], names + n);
	qsort(names, n, sizeof(names[0]), larger_first);
	buf_init(&b, JOINS_KEPT_MAX * 24);
	for (size_t i = 0; i < n && kept < JOINS_KEPT_MAX; i++) {
		if (i > 0 && names[i] == names[i - 1])
			continue;
		if (kept++)
			buf_putc(&b, ',');
		buf_decimal(&b, names[i]);
	}
	home_set_line(j->next, "joins", no_name(), buf_view(&b), stamp);
	buf_finish(&b);
}

/* "absorbed". ------------------------------------------------------------------------------------------------------ */

static void put_guid(struct buf *b, const struct guid *id)
{
	buf_init(b, 2 * GUID_LEN);
	guid_put(b, id);
}

unsigned join_winners(const struct join *j, const struct guid *id, struct guid out[WINNERS_MAX])
{
	struct buf name;
	unsigned n = 0;

	put_guid(&name, id);
	for (unsigned s = 0; s < 2; s++) {
		const struct home_line *l = home_line(j->sides[s], "absorbed", buf_view(&name));

		if (l)
			n = add_words(l->value, out, n);
	}
	buf_finish(&name);
	return n;
}

static int view_order(const void *a, const void *b)
{
	return view_compare(*(const struct view *)a, *(const struct view *)b);
}

/* Stores the ids in the values of the lines "absorbed", unless `out` is NULL.  Returns their number. */
static size_t list_winners(const struct join *j, struct view *out)
{
	size_t n = 0;

	for (unsigned s = 0; s < 2; s++)
		for (unsigned i = 0; i < j->n_lines[s]; i++)
			for (struct view rest = join_absorbed_line(j, s, i)->value; rest.len > 0;) {
				const struct view id = view_cut(&rest, ',');

				if (out && id.len == 2 * GUID_LEN)
					out[n] = id;
				n += id.len == 2 * GUID_LEN;
			}
	return n;
}

void join_find_absorbed(struct join *j)
{
	for (unsigned s = 0; s < 2; s++) {
		const struct line_range lines = home_line_range(j->sides[s], "absorbed", VIEW(""));

		j->first_line[s] = lines.first;
		j->n_lines[s] = lines.end - lines.first < ABSORBED_MAX ? lines.end - lines.first : ABSORBED_MAX;
	}
	j->winners = arena_alloc(&j->arena, (list_winners(j, NULL) + 1) * sizeof(j->winners[0]));
	j->n_winners = list_winners(j, j->winners);
	qsort(j->winners, j->n_winners, sizeof(j->winners[0]), view_order);
}

bool join_absorbed_any(const struct join *j, const struct guid *winner)
{
	struct view wanted;
	struct buf id;
	bool any;

	put_guid(&id, winner);
	wanted = buf_view(&id);
	any = bsearch(&wanted, j->winners, j->n_winners, sizeof(wanted), view_order) != NULL;
	buf_finish(&id);
	return any;
}

static void set_absorbed(struct join *j, struct stamp stamp)
{
	for (unsigned i = 0; i < j->n_absorbed; i++) {
		struct home_line l = { .key = VIEW("absorbed"), .stamp = stamp };
		const struct home_line *was;
		struct buf name, value;

		put_guid(&name, &j->absorbed[i].id);
		put_guid(&value, &j->absorbed[i].winner);
		l.value = buf_view(&value);
		was = home_line(j->next, "absorbed", buf_view(&name));
		if (was)
			l = unite(j, &l, was);
		home_set_line(j->next, "absorbed", buf_view(&name), l.value, stamp);
		buf_finish(&name);
		buf_finish(&value);
	}
}

static int older_first(const void *a, const void *b)
{
	const struct home_line *x = *(const struct home_line *const *)a, *y = *(const struct home_line *const *)b;

	if (stamp_is_newer(x->stamp, y->stamp))
		return 1;
	return stamp_is_newer(y->stamp, x->stamp) ? -1 : view_compare(x->name, y->name);
}

/* Forgets the oldest of too many "absorbed". */
static void bound_absorbed(struct home *h)
{
	const struct line_range lines = home_line_range(h, "absorbed", VIEW(""));
	const unsigned n = lines.end - lines.first;
	const struct home_line **all;

	if (n <= ABSORBED_MAX)
		return;
	all = mem_array(n, sizeof(*all));
	for (unsigned i = 0; i < n; i++)
		all[i] = home_line_at(h, lines.first + i);
	qsort(all, n, sizeof(*all), older_first);
	for (unsigned i = 0; i < n - ABSORBED_MAX; i++)
		home_set_line(h, "absorbed", all[i]->name, VIEW_NONE, all[i]->stamp);
	mem_free(all);
}

/* All together. ---------------------------------------------------------------------------------------------------- */

void join_lines(struct join *j)
{
	struct stamp stamp = { j->next->clock, 0 }; /* no rule asks whether it was seen */

	merge_lines(j);
	home_add_marks(j->next, FORMAT_MAX, stamp, stamp.clock);
	set_joins(j, stamp);
	home_take_runs(j->next, runs_merge(home_past(j->sides[0]), home_past(j->sides[1])));
	set_absorbed(j, stamp);
	bound_absorbed(j->next);
	home_note_gone(j->next, j->gone, stamp);
	j->next->uidvalidity = j->sides[0]->uidvalidity > j->sides[1]->uidvalidity ? j->sides[0]->uidvalidity
										   : j->sides[1]->uidvalidity;
}

/* Lines that joins write. */
static bool is_join_s(const struct home_line *l)
{
	return view_equal(l->key, VIEW("absorbed")) || view_equal(l->key, VIEW("gone"));
}

bool join_same_lines(const struct home *x, const struct home *y)
{
	struct sorted_diff diff = { .of = { &x->lines, &y->lines } };

	for (void *pair[2]; sorted_diff_next(&diff, pair);) {
		const struct home_line *a = pair[0], *b = pair[1];

		if (rule_of(a ? a : b) == LINE_OURS)
			continue;
		if (!a || !b || !view_equal(a->value, b->value) || (!is_join_s(a) && !stamp_equal(a->stamp, b->stamp)))
			return false;
	}
	return true;
}
