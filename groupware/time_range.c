/* groupware/time_range.c - the occurrences of resources, cached by whole years (resource.h).
 *
 * A helper is asked without the index's turn, so a rule that takes long delays no other request. */
#include <xxhash.h>

#include "groupware/index.h"

#include "lib/base/banned.h"

#define YEAR_S (INT64_C(365) * ICAL_DAY_S)

static struct ical_span round_outward(struct ical_span s)
{
	if (s.from < 0 || s.to - s.from > 2 * YEAR_S)
		return s;
	return (struct ical_span){ s.from / YEAR_S * YEAR_S, (s.to + YEAR_S - 1) / YEAR_S * YEAR_S };
}

static uint64_t hash_zone(const struct ical_component *zone, struct arena *arena)
{
	const struct view text = zone ? ical_write(zone, arena) : VIEW("");

	return XXH3_64bits(text.at, text.len);
}

static void select_in(const struct known_window *w, struct ical_span range, struct arena *arena,
		      struct ical_occurrences *out)
{
	const bool is_all = w->range.from == range.from && w->range.to == range.to;

	*out = (struct ical_occurrences){ arena_room(arena, (w->n + 1) * sizeof(w->at[0])), 0, w->is_incomplete };
	for (size_t i = 0; i < w->n; i++)
		if (is_all || ical_overlaps(w->at[i].span, range))
			out->at[out->n++] = w->at[i];
}

/* FAIL_NOTFOUND: it is not cached. */
static enum fail find_cached(struct collection *c, const struct resource *r, struct ical_span range, uint64_t zone,
			     struct arena *arena, struct ical_occurrences *out, struct failure *why)
{
	const struct known_window *w = NULL;
	const struct index_entry *e;
	struct resource_index *x;
	const enum fail f = index_enter(c, &x, why);

	if (f != FAIL_NONE)
		return f;
	e = index_find_place(x, &r->place);
	for (w = e ? e->windows : NULL; w; w = w->next)
		if (w->zone == zone && w->range.from <= range.from && range.to <= w->range.to &&
		    (!w->is_incomplete || w->n == 0 || w->range.to - w->range.from == range.to - range.from))
			break;
	if (w)
		select_in(w, range, arena, out);
	index_leave(c);
	return w ? FAIL_NONE : FAIL_NOTFOUND;
}

static enum fail keep(struct collection *c, const struct resource *r, struct known_window *w, struct failure *why)
{
	struct resource_index *x;
	const enum fail f = index_enter(c, &x, why);
	struct index_entry *e = f == FAIL_NONE ? index_find_place(x, &r->place) : NULL;

	if (e)
		index_add_window(x, e, w);
	else
		mem_free(w);
	if (f == FAIL_NONE)
		index_leave(c);
	return f;
}

enum fail resource_find_occurrences(struct collection *c, const struct resource *r, const struct ical_window *window,
				    struct arena *arena, struct ical_occurrences *out, struct failure *why)
{
	const uint64_t zone = hash_zone(window->zone, arena);
	struct ical_window wider = { round_outward(window->range), .zone = window->zone };
	struct ical_occurrences found;
	struct known_window *w;
	struct version v;
	enum fail f = find_cached(c, r, window->range, zone, arena, out, why);

	if (f != FAIL_NOTFOUND)
		return f;
	f = resource_read(c, r, arena, &v, why);
	if (f == FAIL_NONE)
		f = ical_find_occurrences(v.resource.root, &wider, arena, &found, why);
	if (f == FAIL_NONE && found.is_incomplete && found.n > 0) {
		wider = *window;
		f = ical_find_occurrences(v.resource.root, &wider, arena, &found, why);
	}
	if (f != FAIL_NONE)
		return f;
	w = mem_alloc(sizeof(*w) + found.n * sizeof(w->at[0]));
	*w = (struct known_window){
		.range = wider.range, .zone = zone, .is_incomplete = found.is_incomplete, .n = found.n
	};
	for (size_t i = 0; i < found.n; i++)
		w->at[i] = found.at[i];
	select_in(w, window->range, arena, out);
	return keep(c, r, w, why);
}

enum fail resource_overlaps(struct collection *c, const struct resource *r, const struct ical_window *window, bool *out,
			    struct failure *why)
{
	const struct ical_span first = r->extent.first, range = window->range;
	struct ical_occurrences found;
	struct arena arena;
	enum fail f;

	*out = ical_overlaps(r->extent.all, range);
	if (!*out || (first.from < first.to && range.from <= first.from && first.to <= range.to) ||
	    (r->extent.is_endless && range.to >= ICAL_TIME_MAX))
		return FAIL_NONE;
	arena_init(&arena);
	f = resource_find_occurrences(c, r, window, &arena, &found, why);
	if (f == FAIL_NONE)
		*out = found.n > 0 || found.is_incomplete;
	arena_finish(&arena);
	return f;
}
