#include "davd/multistatus.h"

#include "davd/expand.h"

#include "lib/base/banned.h"

#define PROPSTAT_START       "<d:propstat><d:prop>"
#define PROPSTAT_END(status) "</d:prop><d:status>HTTP/1.1 " status "</d:status></d:propstat>"

/* Its tags are written once for all items. */
struct wanted_property {
	struct view name;
	const struct dav_property *live; /* or NULL */
	struct view start, end;
	bool is_implied; /* by DAV:allprop */
	bool is_missing; /* in the current item */
};

/* Tags. ------------------------------------------------------------------------------------------------------------ */

static const char *prefix_of(struct view name)
{
	static const char *const prefixes[][2] = {
		{ DAV(""), "d:" }, { CALDAV(""), "c:" }, { CARDDAV(""), "a:" }, { CALSERV(""), "s:" }
	};

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
		if (view_starts(name, view_str(prefixes[i][0])))
			return prefixes[i][1];
	return "";
}

static void put_start_tag(struct buf *out, struct view name, const char *close)
{
	buf_printf(out, "<%s%.*s", prefix_of(name), VIEW_FMT(xml_local_name(name)));
	if (!*prefix_of(name)) {
		buf_puts(out, " xmlns=\"");
		xml_put_text(out, xml_namespace(name));
		buf_putc(out, '"');
	}
	buf_puts(out, close);
}

void dav_put_empty_element(struct buf *out, struct view name)
{
	put_start_tag(out, name, "/>");
}

static struct wanted_property want(struct view name, bool is_implied, struct arena *arena)
{
	struct wanted_property p = { name, dav_property_find(name), .is_implied = is_implied };
	struct buf tag;

	buf_init(&tag, SIZE_MAX);
	put_start_tag(&tag, name, ">");
	p.start = arena_copy(arena, buf_view(&tag));
	buf_clear(&tag);
	buf_printf(&tag, "</%s%.*s>", prefix_of(name), VIEW_FMT(xml_local_name(name)));
	p.end = arena_copy(arena, buf_view(&tag));
	buf_finish(&tag);
	return p;
}

/* The request. ----------------------------------------------------------------------------------------------------- */

static bool is_wanted(const struct dav_wanted *w, struct view name)
{
	for (size_t i = 0; i < w->n; i++)
		if (view_equal(w->at[i].name, name))
			return true;
	return false;
}

static enum fail add_wanted(struct dav_call *call, struct dav_wanted *w, struct view name, bool is_implied)
{
	if (is_wanted(w, name))
		return FAIL_NONE;
	if (w->n == DAV_PROPERTIES_MAX)
		return dav_refuse(call, 400, NULL, "the request asks for more than %u properties", DAV_PROPERTIES_MAX);
	w->at[w->n++] = want(name, is_implied, &call->arena);
	return FAIL_NONE;
}

static bool names_other_type(const struct xml_element *data, const char *type)
{
	const struct view named = data ? xml_attribute(data, "content-type") : VIEW_NONE;

	return named.at && !view_starts_nocase(named, view_str(type));
}

/* Resources are returned whole, also to a client that names only some of their properties. */
static enum fail read_data_options(struct dav_call *call, const struct xml_element *list, struct dav_wanted *w)
{
	const struct xml_element *data = xml_child(list, CALDAV("calendar-data"));
	const struct xml_element *expand = xml_child(data, CALDAV("expand"));
	const struct xml_element *cards = xml_child(list, CARDDAV("address-data"));

	if (names_other_type(data, "text/calendar"))
		return dav_refuse(call, 403, "<c:supported-calendar-data/>", "only text/calendar is supported");
	w->card_version = cards ? xml_attribute(cards, "version") : VIEW_NONE;
	if (names_other_type(cards, "text/") || (w->card_version.len > 0 && !ical_is_any(w->card_version, "3.0 4.0")))
		return dav_refuse(call, 403, "<a:supported-address-data/>",
				  "only text/vcard 3.0 and 4.0 are supported");
	w->is_expanded = expand != NULL;
	if (expand && !dav_read_range(expand, &w->window.range))
		return dav_refuse(call, 400, NULL, "expand needs a start and a later end, both in UTC");
	return FAIL_NONE;
}

enum fail dav_wanted_read(struct dav_call *call, const struct xml_element *parent, struct dav_wanted *out)
{
	const struct xml_element *prop = xml_child(parent, DAV("prop"));
	const struct xml_element *list = prop ? prop : xml_child(parent, DAV("include"));
	enum fail f = FAIL_NONE;

	*out = (struct dav_wanted){ .at = arena_alloc(&call->arena, DAV_PROPERTIES_MAX * sizeof(*out->at)),
				    .is_all = !prop,
				    .is_names_only = !prop && xml_child(parent, DAV("propname")),
				    .is_minimal = view_equal_nocase(call->request->brief, VIEW("t")) };
	if (dav_prefers(call, "return=minimal")) {
		out->is_minimal = true;
		call->response->preference_applied = "return=minimal";
	}
	for (const struct xml_element *e = list ? list->children : NULL; e && f == FAIL_NONE; e = e->next)
		f = add_wanted(call, out, e->name, false);
	for (const struct dav_property *p = dav_properties; out->is_all && p->name && f == FAIL_NONE; p++)
		if (p->is_in_allprop)
			f = add_wanted(call, out, view_str(p->name), true);
	return f == FAIL_NONE ? read_data_options(call, list, out) : f;
}

/* The response. ---------------------------------------------------------------------------------------------------- */

void multistatus_begin(struct dav_call *call)
{
	call->response->status = 207;
	call->response->type = TYPE_XML;
	buf_puts(call->out, DAV_XML_START("d:multistatus"));
}

void multistatus_end(struct dav_call *call)
{
	buf_puts(call->out, "</d:multistatus>\n");
}

static enum fail put_value(const struct wanted_property *p, struct dav_item *item)
{
	if (!p->live)
		return dav_put_stored_property(item, p->name);
	if (!(p->live->kinds & dav_item_kind(item)))
		return FAIL_NOTFOUND;
	if (p->live->put)
		return p->live->put(item);
	buf_puts(item->call->out, p->live->constant);
	return FAIL_NONE;
}

static enum fail put_property(const struct dav_wanted *w, struct wanted_property *p, struct dav_item *item)
{
	struct buf *out = item->call->out;
	const size_t before = out->len;
	enum fail f;

	buf_put(out, p->start);
	f = put_value(p, item);
	if (w->is_names_only)
		out->len = before + p->start.len;
	buf_put(out, p->end);
	p->is_missing = f == FAIL_NOTFOUND;
	if (p->is_missing)
		out->len = before;
	return p->is_missing ? FAIL_NONE : f;
}

static enum fail put_other_stored(const struct dav_wanted *w, struct dav_item *item)
{
	enum fail f = dav_target_read_properties(item->call, item->target);

	for (size_t i = 0; f == FAIL_NONE && i < item->target->properties.n; i++) {
		struct wanted_property p = want(item->target->properties.at[i].name, true, &item->call->scratch);

		if (!p.live && !is_wanted(w, p.name))
			f = put_property(w, &p, item);
	}
	return f;
}

/* False: no property is to be reported as missing. */
static bool put_missing(const struct dav_wanted *w, struct buf *out)
{
	bool has_any = false;

	for (size_t i = 0; i < w->n && !w->is_minimal; i++) {
		if (!w->at[i].is_missing || w->at[i].is_implied)
			continue;
		if (!has_any)
			buf_puts(out, PROPSTAT_START);
		has_any = true;
		buf_put(out, view_sub(w->at[i].start, 0, w->at[i].start.len - 1));
		buf_puts(out, "/>");
	}
	if (has_any)
		buf_puts(out, PROPSTAT_END("404 Not Found"));
	return has_any;
}

static void begin_response(const struct dav_item *item, struct view name)
{
	struct buf *out = item->call->out;

	buf_puts(out, "<d:response>");
	if (item->href.len > 0)
		xml_put(out, "d:href", item->href);
	else
		dav_put_href(out, item->target, name);
}

enum fail multistatus_put_item(const struct dav_wanted *w, struct dav_item *item)
{
	struct buf *out = item->call->out;
	enum fail f = FAIL_NONE;
	size_t before;
	bool has_values;

	item->expansion = w->is_expanded && item->target->kind == DAV_CALENDAR ? &w->window : NULL;
	item->card_version = w->card_version;
	begin_response(item, item->resource ? item->resource->name : VIEW(""));
	before = out->len;
	buf_puts(out, PROPSTAT_START);
	for (size_t i = 0; i < w->n && f == FAIL_NONE; i++)
		f = put_property(w, &w->at[i], item);
	if (f == FAIL_NONE && w->is_all && !item->resource)
		f = put_other_stored(w, item);
	has_values = out->len > before + strlen(PROPSTAT_START);
	if (has_values)
		buf_puts(out, PROPSTAT_END("200 OK"));
	else
		out->len = before;
	if (!put_missing(w, out) && !has_values) /* a response needs one propstat */
		buf_puts(out, PROPSTAT_START PROPSTAT_END("200 OK"));
	buf_puts(out, "</d:response>\n");
	arena_reset(&item->call->scratch);
	return f == FAIL_NONE ? dav_check_memory(item->call) : f;
}

enum fail multistatus_put_members(struct dav_call *call, const struct dav_wanted *wanted, struct dav_target *t,
				  struct resources list)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < list.n && f == FAIL_NONE; i++)
		f = multistatus_put_item(wanted, &(struct dav_item){ call, t, &list.at[i] });
	return f;
}

void multistatus_put_status(const struct dav_item *item, struct view name, const char *status)
{
	begin_response(item, name);
	buf_printf(item->call->out, "<d:status>HTTP/1.1 %s</d:status></d:response>\n", status);
}

void multistatus_put_truncation(struct dav_call *call, const struct dav_target *t)
{
	buf_puts(call->out, "<d:response>");
	dav_put_href(call->out, t, VIEW(""));
	buf_puts(call->out, "<d:status>HTTP/1.1 507 Insufficient Storage</d:status>"
			    "<d:error><d:number-of-matches-within-limits/></d:error></d:response>\n");
}
