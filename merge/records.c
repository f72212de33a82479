/* merge/records.c - merges two records of the same name (records.h).
 *
 * (D1) A record on one side only is dropped if the other side has seen its origin.  Likewise a line, by its stamp.
 * (D2) Of two lines with the same key, the newer is kept.  A set-valued key has a separate line for each value.
 * (D3) Records of the same name created on both sides become one, with the older origin and the lines of both. */
#include "merge/records.h"

#include "mailbox/state.h"

#include "lib/base/banned.h"

bool records_keep(const struct record *r, const struct seen *seen)
{
	return !seen_has(seen, record_origin(r));
}

/* True if `l` has the key of `as` and, for a set-valued key, also its value. */
static bool is_same_line(const struct record_line *l, const struct record_line *as)
{
	return view_equal(l->key, as->key) && (view_equal(l->value, as->value) || !record_key_is_set(as->key));
}

const struct record_line *records_find_line(const struct record *r, const struct record_line *as)
{
	bool set = record_key_is_set(as->key);
	size_t from = 1, to = r->n;

	while (from < to) { /* lines are sorted by key, then value */
		size_t middle = from + (to - from) / 2;
		int order = view_compare(r->lines[middle].key, as->key);

		if (order == 0 && set)
			order = view_compare(r->lines[middle].value, as->value);
		if (order < 0)
			from = middle + 1;
		else
			to = middle;
	}
	return from < r->n && is_same_line(&r->lines[from], as) ? &r->lines[from] : NULL;
}

const struct record_line *records_newer_line(const struct record_line *a, const struct record_line *b)
{
	if (stamp_is_newer(a->stamp, b->stamp))
		return a;
	if (stamp_is_newer(b->stamp, a->stamp))
		return b;
	return view_compare(a->value, b->value) >= 0 ? a : b;
}

/* Returns the origin (D3).  If one side removed the other's record and then created its own, that is the origin. */
static const struct record_line *find_created(const struct record *const of[2], const struct seen seen[2])
{
	const struct record_line *x = &of[0]->lines[0], *y = &of[1]->lines[0];
	bool x_seen = seen_has(&seen[1], x->stamp), y_seen = seen_has(&seen[0], y->stamp);

	if (x_seen != y_seen)
		return x_seen ? y : x;
	return records_newer_line(x, y) == x ? y : x;
}

struct record *records_add_line(struct record *r, const struct record_line *l, struct arena *arena)
{
	struct record *next = record_with(r, arena_str(arena, l->key), l->value, l->stamp);

	record_unref(&r);
	return next;
}

struct kept {
	struct record_line *lines;
	size_t n;
};

/* Adds `l`, replacing the same line if present.  Lines of sets were already compared. */
static void keep_line(struct kept *k, const struct record_line *l)
{
	size_t i = record_key_is_set(l->key) ? k->n : 1;

	while (i < k->n && !is_same_line(&k->lines[i], l))
		i++;
	k->lines[i] = *l;
	k->n += i == k->n;
}

/* True if line `l` of side `s` is kept; `other` is the other side's line, or NULL. */
static bool stays(const struct record_line *l, const struct record_line *other, unsigned s, const struct seen *seen)
{
	if (!other)
		return !seen_has(seen, l->stamp);
	return s == 0 ? records_newer_line(l, other) == l : records_newer_line(other, l) != other;
}

struct record *records_unite(const struct record *const of[2], const struct seen seen[2])
{
	const struct record_line *created = find_created(of, seen);
	struct kept k = { mem_array(of[0]->n + of[1]->n, sizeof(k.lines[0])), 1 };
	struct record *first, *r;
	uint64_t seconds = 0;

	(void)view_decimal(created->value, INT64_MAX, &seconds);
	first = record_create(of[0]->name, (int64_t)seconds, created->stamp);
	k.lines[0] = first->lines[0];
	for (unsigned s = 0; s < 2; s++) {
		for (size_t i = 1; i < of[s]->n; i++) {
			const struct record_line *l = &of[s]->lines[i], *other = records_find_line(of[!s], l);

			if (stays(l, other, s, &seen[!s]))
				keep_line(&k, l);
		}
	}
	r = record_of_lines(of[0]->name, k.lines, k.n);
	record_unref(&first);
	mem_free(k.lines);
	return r;
}

struct record *records_choose(struct record *const of[2])
{
	return record_ref(of[memcmp(of[0]->blob.at, of[1]->blob.at, OID_LEN) < 0 ? 0 : 1]);
}
