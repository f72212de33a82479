#include "davd/filter.h"

#include <assert.h>

#include "davd/expand.h"
#include "davd/members.h"
#include "davd/text_match.h"

#include "lib/base/banned.h"

#define UTC_PROPERTIES "COMPLETED CREATED DTSTAMP LAST-MODIFIED" /* a time range on them needs no time zone */

enum filter_kind { FILTER_COMPONENT, FILTER_PROPERTY, FILTER_PARAMETER, FILTER_TEXT, FILTER_RANGE, FILTER_KINDS };

struct dav_filter {
	enum filter_kind kind;
	const char *name;  /* of the component, property or parameter */
	struct view group; /* of a vCard property; empty: any */
	bool is_absent;    /* is-not-defined */
	bool is_any;       /* one of the children suffices */
	struct text_match text;
	struct ical_span range;
	struct dav_filter *children, *next;
};

/* Reading. --------------------------------------------------------------------------------------------------------- */

static const struct {
	const char *element;
	unsigned parents; /* the kinds of filter that may contain it */
} kinds[FILTER_KINDS] = {
	[FILTER_COMPONENT] = { "comp-filter", 1u << FILTER_COMPONENT },
	[FILTER_PROPERTY] = { "prop-filter", 1u << FILTER_COMPONENT },
	[FILTER_PARAMETER] = { "param-filter", 1u << FILTER_PROPERTY },
	[FILTER_TEXT] = { "text-match", 1u << FILTER_PROPERTY | 1u << FILTER_PARAMETER },
	[FILTER_RANGE] = { "time-range", 1u << FILTER_COMPONENT | 1u << FILTER_PROPERTY },
};

struct filter_reading {
	struct dav_call *call;
	bool is_calendar;
	unsigned n;
};

static enum fail refuse_filter(const struct filter_reading *r, const char *cause)
{
	return dav_refuse(r->call, 403, r->is_calendar ? "<c:valid-filter/>" : "<a:supported-filter/>", "%s", cause);
}

static bool is_instance(const struct dav_filter *f)
{
	const enum ical_kind kind = f->kind == FILTER_COMPONENT ? ical_kind_of(view_str(f->name)) : ICAL_KINDS;

	return kind != ICAL_KINDS && kind != ICAL_CONTACT;
}

static enum fail read_range(const struct filter_reading *r, const struct xml_element *e,
			    const struct dav_filter *parent, struct dav_filter *f)
{
	const struct view name = view_str(parent->name);

	if (!r->is_calendar || !dav_read_range(e, &f->range))
		return refuse_filter(r, "a time range needs a start or a later end, in UTC");
	/* No VFREEBUSY is stored, so its range is never tested. */
	if (parent->kind == FILTER_PROPERTY ? !ical_is_any(name, UTC_PROPERTIES)
					    : !is_instance(parent) && !ical_is(name, "VFREEBUSY"))
		return dav_refuse(r->call, 403, "<c:supported-filter/>", "a time range on %s is not supported",
				  parent->name);
	return FAIL_NONE;
}

static enum fail read_children(struct filter_reading *r, const struct xml_element *e, struct dav_filter *parent);

static enum fail read_named(struct filter_reading *r, const struct xml_element *e, struct dav_filter *f)
{
	struct view name = xml_attribute(e, "name");

	if (name.len == 0 || name.len > XML_NAME_MAX)
		return refuse_filter(r, "a filter lacks a valid name");
	if (f->kind == FILTER_PROPERTY && view_find(name, 0, '.') < name.len)
		f->group = view_cut(&name, '.');
	f->name = arena_str(&r->call->arena, name);
	return read_children(r, e, f);
}

static enum fail read_child(struct filter_reading *r, const struct xml_element *e, const struct dav_filter *parent,
			    struct dav_filter *f)
{
	while (f->kind < FILTER_KINDS && !view_equal(xml_local_name(e->name), view_str(kinds[f->kind].element)))
		f->kind++;
	if (f->kind == FILTER_KINDS || !(kinds[f->kind].parents & 1u << parent->kind) ||
	    (f->kind == FILTER_COMPONENT && !r->is_calendar))
		return refuse_filter(r, "the filter has an element that does not belong there");
	if (++r->n > DAV_FILTER_MAX)
		return dav_refuse(r->call, 400, NULL, "the filter has more than %u conditions", DAV_FILTER_MAX);
	if (f->kind == FILTER_TEXT)
		return text_match_read(r->call, e, &f->text);
	return f->kind == FILTER_RANGE ? read_range(r, e, parent, f) : read_named(r, e, f);
}

/* CalDAV joins conditions by "and"; CardDAV by "or", unless it says otherwise. */
static enum fail read_children(struct filter_reading *r, const struct xml_element *e, struct dav_filter *parent)
{
	const struct view test = xml_attribute(e, "test");
	struct dav_filter **end = &parent->children;
	enum fail f = FAIL_NONE;

	parent->is_any = test.at ? view_equal(test, VIEW("anyof")) : !r->is_calendar;
	for (const struct xml_element *child = e->children; child && f == FAIL_NONE; child = child->next) {
		if (!view_equal(xml_namespace(child->name), xml_namespace(e->name)))
			continue; /* RFC 4918 17 */
		if (view_equal(xml_local_name(child->name), VIEW("is-not-defined"))) {
			parent->is_absent = true;
			continue;
		}
		*end = arena_alloc(&r->call->arena, sizeof(**end));
		f = read_child(r, child, parent, *end);
		end = &(*end)->next;
	}
	return f;
}

enum fail dav_filter_read(struct dav_call *call, const struct xml_element *e, bool is_calendar,
			  const struct dav_filter **out)
{
	struct filter_reading r = { call, is_calendar };
	struct dav_filter *root = arena_alloc(&call->arena, sizeof(*root));
	enum fail f = FAIL_NONE;

	root->name = "VCARD";
	if (e)
		f = read_children(&r, e, root);
	if (f != FAIL_NONE)
		return f;
	if (is_calendar && root->children) {
		root = root->children;
		if (root->next || root->kind != FILTER_COMPONENT || !ical_is(view_str(root->name), "VCALENDAR"))
			return refuse_filter(&r, "the filter must consist of one comp-filter for VCALENDAR");
	}
	*out = root;
	return FAIL_NONE;
}

const struct ical_span *dav_filter_range(const struct dav_filter *filter)
{
	for (const struct dav_filter *c = filter->is_any ? NULL : filter->children; c; c = c->next)
		if (is_instance(c) && !c->is_absent && !c->is_any)
			for (const struct dav_filter *f = c->children; f; f = f->next)
				if (f->kind == FILTER_RANGE)
					return &f->range;
	return NULL;
}

/* Testing. --------------------------------------------------------------------------------------------------------- */

struct filter_test {
	struct dav_item *item;
	const struct ical_component *zone;
	struct ical_component *root; /* NULL: it has not been parsed */
	enum fail result;            /* after a failure, the outcome means nothing */
};

/* What a filter's children are tested on. */
struct filter_subject {
	const struct ical_component *component; /* NULL: the resource's root */
	const struct ical_line *line;
	struct view value; /* of the line, or of one of its parameters */
};

static bool test_one(struct filter_test *t, const struct dav_filter *f, struct filter_subject s);

static bool test_children(struct filter_test *t, const struct dav_filter *f, struct filter_subject s)
{
	for (const struct dav_filter *child = f->children; child; child = child->next)
		if (test_one(t, child, s) == f->is_any)
			return f->is_any;
	return !f->children || !f->is_any;
}

static const struct ical_component *component_of(struct filter_test *t, struct filter_subject s)
{
	static const struct ical_component empty;
	struct dav_call *call = t->item->call;

	if (s.component)
		return s.component;
	if (!t->root && t->result == FAIL_NONE)
		t->result = dav_item_read(t->item);
	if (!t->root && t->result == FAIL_NONE)
		t->result = ical_parse(t->item->text, &call->scratch, &t->root, &call->why);
	return t->root ? t->root : &empty;
}

/* A task without dates lasts from its creation until it is completed, which is included (RFC 4791 9.9). */
static bool test_undated_task(const struct ical_component *task, struct ical_span range)
{
	struct ical_time created, completed;
	const bool has_created = ical_time_of(task, "CREATED", &created);

	if (!ical_time_of(task, "COMPLETED", &completed))
		return !has_created || range.to > created.wall;
	if (!has_created)
		created = completed;
	return (range.from <= created.wall || range.from <= completed.wall) &&
	       (range.to >= created.wall || range.to >= completed.wall);
}

/* Moves the limits of a range by the second in which the rules for tasks differ from those for events (RFC 4791 9.9).
 */
static struct ical_span range_for_task(const struct ical_component *task, struct ical_span range)
{
	const bool is_only_due = !ical_find(task, "DTSTART");

	if (range.from > ICAL_TIME_MIN)
		range.from += is_only_due ? 1 : ical_find(task, "DURATION") ? -1 : 0;
	if (range.to < ICAL_TIME_MAX && is_only_due)
		range.to++;
	return range;
}

static bool test_range(struct filter_test *t, const struct dav_filter *f, struct filter_subject s)
{
	const struct ical_component *task = NULL;
	struct ical_window window = { f->range, .zone = t->zone };
	struct dav_item *item = t->item;
	struct ical_time time;
	bool overlaps = false;

	if (s.line)
		return ical_time_parse(s.value, &time) && time.wall >= f->range.from && time.wall < f->range.to;
	if (item->resource->kind == ICAL_TASK)
		task = ical_next_instance(component_of(t, (struct filter_subject){ 0 })->children);
	if (task && !ical_find(task, "DTSTART") && !ical_find(task, "DUE"))
		return test_undated_task(task, f->range);
	if (task)
		window.range = range_for_task(task, f->range);
	if (t->result == FAIL_NONE)
		t->result = dav_members_overlap(item->call, item->target, item->resource, &window, &overlaps);
	return overlaps;
}

/* A parameter may be repeated, and may list several values: TYPE=work,voice. */
static bool test_parameter(struct filter_test *t, const struct dav_filter *f, struct filter_subject s)
{
	struct view params, name, values;

	assert(s.line);
	params = s.line->params;
	while (ical_next_param(&params, &name, &values)) {
		if (!ical_is(name, f->name))
			continue;
		if (f->is_absent)
			return false;
		do {
			s.value = ical_is(name, "TYPE") ? view_cut(&values, ',') : values;
			if (test_children(t, f, s))
				return true;
		} while (ical_is(name, "TYPE") && values.len > 0);
	}
	return f->is_absent;
}

static bool test_property(struct filter_test *t, const struct dav_filter *f, struct filter_subject s)
{
	struct arena arena;
	bool is_found = false;

	s.component = component_of(t, s);
	arena_init(&arena);
	for (struct ical_line *l = ical_next(s.component->lines, f->name); l && !is_found;
	     l = ical_next(l->next, f->name)) {
		if (f->group.len > 0 && !view_equal_nocase(l->group, f->group))
			continue;
		s.line = l;
		s.value = ical_text(l->value, &arena);
		is_found = f->is_absent || test_children(t, f, s);
	}
	arena_finish(&arena);
	return is_found != f->is_absent;
}

static bool is_about_uid(const struct dav_filter *f)
{
	return f->kind == FILTER_PROPERTY && ical_is(view_str(f->name), "UID") && !f->is_absent && f->children &&
	       f->children->kind == FILTER_TEXT && !f->children->next;
}

/* Tests what the index knows of the resource's instances: their kind, times and UID.  False: the text must decide. */
static bool test_by_index(struct filter_test *t, const struct dav_filter *f, bool *out)
{
	const struct resource *r = t->item->resource;
	const bool has_kind = ical_is(view_str(f->name), ical_kind_name(r->kind));
	bool is_decided = true;

	*out = has_kind != f->is_absent;
	if (!has_kind || f->is_absent || f->is_any)
		return !has_kind || f->is_absent;
	for (const struct dav_filter *child = f->children; child && *out; child = child->next)
		if (child->kind == FILTER_RANGE)
			*out = test_range(t, child, (struct filter_subject){ 0 });
		else if (is_about_uid(child))
			*out = text_match_test(&child->children->text, ical_text(r->uid, &t->item->call->scratch));
		else
			is_decided = false;
	return is_decided || !*out;
}

static bool test_component(struct filter_test *t, const struct dav_filter *f, struct filter_subject s)
{
	bool matches;

	if (!s.component && is_instance(f) && test_by_index(t, f, &matches))
		return matches;
	ICAL_EACH_CHILD(c, component_of(t, s))
		if (ical_is(c->name, f->name) && (f->is_absent || test_children(t, f, (struct filter_subject){ c })))
			return !f->is_absent;
	return f->is_absent;
}

static bool test_one(struct filter_test *t, const struct dav_filter *f, struct filter_subject s)
{
	switch (f->kind) {
	case FILTER_COMPONENT:
		return test_component(t, f, s);
	case FILTER_PROPERTY:
		return test_property(t, f, s);
	case FILTER_PARAMETER:
		return test_parameter(t, f, s);
	case FILTER_TEXT:
		return text_match_test(&f->text, s.value);
	default:
		return test_range(t, f, s);
	}
}

enum fail dav_filter_test(const struct dav_filter *filter, const struct ical_component *zone, struct dav_item *item,
			  bool *out)
{
	struct filter_test t = { item, zone };

	*out = !filter->is_absent && test_children(&t, filter, (struct filter_subject){ 0 });
	return t.result;
}
