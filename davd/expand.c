#include "davd/expand.h"

#include <stdlib.h>

#include "lib/base/banned.h"

#define EXPANDED_MAX (4 * (size_t)ICAL_LEN_MAX) /* bytes of one expanded resource; ours */

static bool read_bound(struct view text, int64_t *out)
{
	struct ical_time t;

	if (!text.at)
		return true;
	if (!ical_time_parse(text, &t) || !t.is_utc)
		return false;
	*out = t.wall;
	return true;
}

bool dav_read_range(const struct xml_element *e, struct ical_span *out)
{
	const struct view start = xml_attribute(e, "start"), end = xml_attribute(e, "end");

	*out = (struct ical_span){ ICAL_TIME_MIN, ICAL_TIME_MAX };
	return (start.at || end.at) && read_bound(start, &out->from) && read_bound(end, &out->to) &&
	       out->from <= out->to;
}

static int compare_occurrences(const void *left, const void *right)
{
	const struct ical_occurrence *a = left, *b = right;

	if (a->span.from != b->span.from)
		return a->span.from < b->span.from ? -1 : 1;
	return (a->id > b->id) - (a->id < b->id);
}

static void put_expanded(const struct ical_component *calendar, struct ical_occurrences found, struct arena *arena,
			 struct buf *out)
{
	struct ical_component **instances = ical_list_instances(calendar, arena);
	struct arena single;

	qsort(found.at, found.n, sizeof(*found.at), compare_occurrences);
	buf_puts(out, "BEGIN:VCALENDAR\r\n");
	ICAL_EACH_LINE(l, calendar)
		ical_put_line(l, out);
	arena_init(&single);
	for (size_t i = 0; i < found.n && buf_fits(out); i++) {
		ical_put(ical_single_out(instances[found.at[i].instance], &found.at[i], &single), out);
		arena_reset(&single);
	}
	arena_finish(&single);
	buf_puts(out, "END:VCALENDAR\r\n");
}

enum fail dav_expand(struct dav_item *item, struct view *out)
{
	struct dav_call *call = item->call;
	struct ical_occurrences found;
	struct ical_component *calendar;
	struct buf expanded;
	struct collection *c = item->target->collection;
	enum fail f = ical_parse(item->text, &call->scratch, &calendar, &call->why);

	if (f == FAIL_NONE && c->is_birthdays)
		f = ical_find_occurrences(calendar, item->expansion, &call->scratch, &found, &call->why);
	else if (f == FAIL_NONE)
		f = resource_find_occurrences(c, item->resource, item->expansion, &call->scratch, &found, &call->why);
	if (f != FAIL_NONE)
		return f;
	*out = item->text;
	if (found.is_incomplete || found.n == 0)
		return FAIL_NONE;
	buf_init(&expanded, EXPANDED_MAX);
	put_expanded(calendar, found, &call->scratch, &expanded);
	if (buf_fits(&expanded))
		*out = arena_copy(&call->scratch, buf_view(&expanded));
	buf_finish(&expanded);
	return FAIL_NONE;
}
