/* davd/proppatch.c - sets the properties of a collection: PROPPATCH (RFC 4918 9.2), and MKCOL (RFC 5689) and MKCALENDAR
 * (RFC 4791 5.3.1), which create it. */
#include "davd/members.h"
#include "davd/multistatus.h"
#include "groupware/subscription.h"

#include "lib/base/banned.h"

#define PROTECTED "<d:cannot-modify-protected-property/>"

struct patch {
	struct dav_call *call;
	const struct dav_target *target;
	bool is_creating;
	const struct xml_element *type; /* the DAV:resourcetype of a new collection */
	struct collection_property changes[DAV_PROPERTIES_MAX];
	const char *faults[DAV_PROPERTIES_MAX]; /* the precondition that each change breaks; or NULL */
	size_t n;
	size_t first_fault; /* SIZE_MAX: there is none */
};

/* Values.  Each function returns the precondition that the value breaks, or NULL. ---------------------------------- */

static const char *read_zone(const struct xml_element *e, struct arena *arena, struct view *value)
{
	const struct view zone = xml_trimmed(e);

	*value = zone.len > 0 ? e->text : VIEW_NONE;
	if (zone.len > 0 && !collection_parse_zone(zone, arena))
		return "<c:valid-calendar-data/>";
	return NULL;
}

static const char *read_components(const struct xml_element *e, struct arena *arena, struct view *value)
{
	bool is_named[ICAL_KINDS + 1] = { false };

	XML_EACH(component, e)
		is_named[ical_kind_of(xml_attribute(component, "name"))] = true;
	*value = VIEW("");
	for (enum ical_kind kind = ICAL_EVENT; kind < ICAL_KINDS; kind++)
		if (is_named[kind])
			*value = dav_join(dav_join(*value, VIEW(" "), arena), view_str(ical_kind_name(kind)), arena);
	*value = view_from(*value, 1);
	return value->len > 0 ? NULL : "<c:supported-calendar-component/>";
}

static struct view write_content(const struct xml_element *e, struct arena *arena)
{
	struct buf content;
	struct view value;

	buf_init(&content, SIZE_MAX);
	xml_put_content(&content, e);
	value = dav_join(buf_view(&content), VIEW(""), arena);
	buf_finish(&content);
	return value;
}

static bool is_alarm(const struct xml_element *e)
{
	return xml_is(e, PROPERTY_ALARM_TIMED) || xml_is(e, PROPERTY_ALARM_ALL_DAY);
}

static const char *read_value(const struct patch *p, const struct xml_element *e, struct view *value)
{
	struct arena *arena = &p->call->arena;

	if (xml_is(e, PROPERTY_ZONE))
		return read_zone(e, arena, value);
	if (xml_is(e, PROPERTY_KINDS))
		return read_components(e, arena, value);
	if (xml_is(e, PROPERTY_TRANSP))
		*value = xml_child(e, CALDAV("transparent")) ? VIEW("transparent") : VIEW("opaque");
	else if (is_alarm(e) || (!dav_property_find(e->name) && !xml_is(e, PROPERTY_SOURCE)))
		*value = write_content(e, arena);
	else
		*value = e->text;
	return NULL;
}

/* The request. ----------------------------------------------------------------------------------------------------- */

static bool is_writable(const struct patch *p, const struct xml_element *e)
{
	const struct dav_property *live = dav_property_find(e->name);

	if (!(p->target->kind & (DAV_STORED | DAV_HOME)) || p->target->member.len > 0 ||
	    (live && !(live->kinds & p->target->kind)))
		return false;
	if (collection_property_is_nodes(e->name))
		return p->is_creating && xml_is(e, PROPERTY_SOURCE);
	return !live || xml_is(e, PROPERTY_TITLE) || xml_is(e, PROPERTY_COLOR) || xml_is(e, PROPERTY_ZONE) ||
	       xml_is(e, PROPERTY_TRANSP) || is_alarm(e) || (p->is_creating && xml_is(e, PROPERTY_KINDS));
}

/* A later instruction for the same property replaces an earlier one. */
static enum fail add_change(struct patch *p, const struct xml_element *e, bool is_set)
{
	size_t i = 0;

	while (i < p->n && !view_equal(p->changes[i].name, e->name))
		i++;
	if (i == DAV_PROPERTIES_MAX)
		return dav_refuse(p->call, 400, NULL, "the request changes more than %u properties",
				  DAV_PROPERTIES_MAX);
	p->n += i == p->n;
	p->changes[i] = (struct collection_property){ e->name, VIEW_NONE };
	if (!is_writable(p, e))
		p->faults[i] = PROTECTED;
	else if (is_set && !p->faults[i])
		p->faults[i] = read_value(p, e, &p->changes[i].value);
	if (p->faults[i] && p->first_fault == SIZE_MAX)
		p->first_fault = i;
	return FAIL_NONE;
}

static enum fail read_patch(struct patch *p, const char *root)
{
	const struct xml_element *document = p->call->document;
	enum fail f = FAIL_NONE;

	p->first_fault = SIZE_MAX;
	if (!document && p->is_creating)
		return FAIL_NONE;
	if (!document || !xml_is(document, root))
		return dav_refuse(p->call, p->is_creating ? 415 : 400, NULL, "the body must be an element %s", root);
	XML_EACH(instruction, document) {
		const struct xml_element *list = xml_child(instruction, DAV("prop"));
		const bool is_set = xml_is(instruction, DAV("set"));

		if (!list || (!is_set && !xml_is(instruction, DAV("remove"))))
			continue;
		for (const struct xml_element *e = list->children; e && f == FAIL_NONE; e = e->next)
			if (p->is_creating && xml_is(e, DAV("resourcetype")))
				p->type = e;
			else
				f = add_change(p, e, is_set);
	}
	return f;
}

/* The methods. ----------------------------------------------------------------------------------------------------- */

static void put_outcome(const struct patch *p)
{
	struct buf *out = p->call->out;

	multistatus_begin(p->call);
	buf_puts(out, "<d:response>");
	dav_put_href(out, p->target, p->target->member);
	for (size_t i = 0; i < p->n; i++) {
		buf_puts(out, "<d:propstat><d:prop>");
		dav_put_empty_element(out, p->changes[i].name);
		buf_puts(out, "</d:prop><d:status>HTTP/1.1 ");
		if (p->faults[i])
			buf_printf(out, "403 Forbidden</d:status><d:error>%s</d:error>", p->faults[i]);
		else
			buf_printf(out, "%s</d:status>", p->first_fault < p->n ? "424 Failed Dependency" : "200 OK");
		buf_puts(out, "</d:propstat>");
	}
	buf_puts(out, "</d:response>\n");
	multistatus_end(p->call);
}

enum fail dav_run_proppatch(struct dav_call *call, struct dav_target *t)
{
	struct patch p = { call, t };
	struct resource member;
	enum fail f = read_patch(&p, DAV("propertyupdate"));

	if (f == FAIL_NONE && p.n == 0)
		return dav_refuse(call, 400, NULL, "the request changes no property");
	if (f == FAIL_NONE)
		f = dav_target_open_properties(call, t, true);
	if (f == FAIL_NONE && t->member.len > 0)
		f = dav_members_find(call, t, t->member, &member);
	if (f == FAIL_NONE && p.first_fault == SIZE_MAX)
		f = collection_set_properties(t->collection, (struct collection_properties){ p.changes, p.n },
					      &call->why);
	if (f == FAIL_NONE)
		put_outcome(&p);
	return f;
}

/* Without a DAV:resourcetype, MKCOL creates what its home set holds. */
static enum fail check_type(const struct patch *p)
{
	const bool is_calendar = p->target->is_calendar;

	if (!is_calendar && p->call->request->method == HTTP_MKCALENDAR)
		return dav_refuse(p->call, 403, "<c:calendar-collection-location-ok/>",
				  "a calendar belongs in the calendar home set");
	if (p->type && !xml_child(p->type, is_calendar ? CALDAV("calendar") : CARDDAV("addressbook")))
		return dav_refuse(p->call, 403, "<d:valid-resourcetype/>", "this home set holds only %s",
				  is_calendar ? "calendars" : "address books");
	if (p->first_fault < p->n)
		return dav_refuse(p->call, 403, p->faults[p->first_fault], "the property %.*s cannot have this value",
				  VIEW_FMT(p->changes[p->first_fault].name));
	return FAIL_NONE;
}

enum fail dav_run_mkcol(struct dav_call *call, struct dav_target *t)
{
	struct patch p = { call, t, .is_creating = true };
	enum fail f;

	if (t->member.len > 0)
		return dav_refuse(call, 403, t->is_calendar ? "<c:calendar-collection-location-ok/>" : NULL,
				  "collections cannot be nested");
	f = t->kind & DAV_STORED
		    ? read_patch(&p, call->request->method == HTTP_MKCOL ? DAV("mkcol") : CALDAV("mkcalendar"))
		    : FAIL_EXISTS;
	if (f == FAIL_NONE)
		f = check_type(&p);
	if (f == FAIL_NONE)
		f = dav_open_account(call, t->owner, true);
	if (f == FAIL_NONE)
		f = collection_create(call->account, t->name, (struct collection_properties){ p.changes, p.n }, NULL,
				      &call->why);
	if (f == FAIL_EXISTS) {
		(void)dav_refuse_method(call, t);
		return dav_refuse(call, 405, "<d:resource-must-be-null/>", "this name is taken");
	}
	call->response->status = f == FAIL_NONE ? 201 : call->response->status;
	return f;
}
