#include "import/collections/multistatus.h"

#include <expat.h>
#include <limits.h>

#include "ical/resource.h"

#include "lib/base/banned.h"

#define DAV     "DAV:"
#define CALDAV  "urn:ietf:params:xml:ns:caldav"
#define CARDDAV "urn:ietf:params:xml:ns:carddav"
#define APPLE   "http://apple.com/ns/ical/"

/* multistatus, response, propstat, prop, a property, and a part of its value */
enum level { IN_ROOT = 1, IN_RESPONSE, IN_MEMBER, IN_PROPERTY = 5, IN_VALUE };

const char multistatus_ask_all[] =
	"<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"
	"<propfind xmlns=\"" DAV "\" xmlns:c=\"" CALDAV "\" xmlns:b=\"" CARDDAV "\" xmlns:a=\"" APPLE "\"><prop>"
	"<resourcetype/><displayname/><current-user-principal/><c:calendar-home-set/><b:addressbook-home-set/>"
	"<c:calendar-timezone/><c:supported-calendar-component-set/><a:calendar-color/></prop></propfind>";
const char multistatus_ask_members[] = "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"
				       "<propfind xmlns=\"" DAV "\"><prop><resourcetype/></prop></propfind>";

/* A property that the server lacks is an empty element, so the status of a propstat need not be read. */
struct multistatus_reader {
	XML_Parser parser;
	struct arena *arena;
	struct dav_entry *first, **end, entry;
	struct dav_href **hrefs; /* of the current property; or NULL */
	bool is_in_type;
	unsigned kinds; /* a bit for each ical_kind */
	unsigned depth;
	struct buf text;
};

static bool is(const char *name, const char *wanted)
{
	return strcmp(name, wanted) == 0;
}

static void begin_property(struct multistatus_reader *r, const char *name)
{
	r->is_in_type = is(name, DAV " resourcetype");
	r->hrefs = NULL;
	if (is(name, DAV " current-user-principal"))
		r->hrefs = &r->entry.principals;
	else if (is(name, CALDAV " calendar-home-set") || is(name, CARDDAV " addressbook-home-set"))
		r->hrefs = &r->entry.homes;
}

static void note_type(struct dav_entry *e, const char *name)
{
	e->collection.is_calendar |= is(name, CALDAV " calendar");
	if (is(name, CALDAV " calendar") || is(name, CARDDAV " addressbook"))
		e->type = DAV_IS_COLLECTION;
	else if (is(name, "http://calendarserver.org/ns/ subscribed") && e->type != DAV_IS_COLLECTION)
		e->type = DAV_IS_SUBSCRIPTION;
	else if (is(name, DAV " collection") && e->type == DAV_IS_FILE)
		e->type = DAV_IS_FOLDER;
}

static void on_start(void *reader, const char *name, const char **attributes)
{
	struct multistatus_reader *r = reader;

	buf_clear(&r->text);
	r->depth++;
	if (r->depth == IN_ROOT && !is(name, DAV " multistatus"))
		(void)XML_StopParser(r->parser, XML_FALSE);
	else if (r->depth == IN_PROPERTY)
		begin_property(r, name);
	else if (r->depth == IN_VALUE && r->is_in_type)
		note_type(&r->entry, name);
	else if (r->depth == IN_VALUE && is(name, CALDAV " comp") && attributes[0])
		r->kinds |= 1u << ical_kind_of(view_str(attributes[1]));
}

static struct view trimmed_text(struct multistatus_reader *r)
{
	struct view text = buf_view(&r->text);

	while (text.len > 0 && text.at[0] <= ' ')
		text = view_from(text, 1);
	while (text.len > 0 && text.at[text.len - 1] <= ' ')
		text.len--;
	return view_str(arena_str(r->arena, text));
}

static void end_property(struct multistatus_reader *r, const char *name)
{
	if (is(name, DAV " displayname"))
		r->entry.collection.title = trimmed_text(r);
	else if (is(name, APPLE " calendar-color"))
		r->entry.collection.color = trimmed_text(r);
	else if (is(name, CALDAV " calendar-timezone"))
		r->entry.collection.zone = trimmed_text(r);
}

static void end_response(struct multistatus_reader *r)
{
	buf_clear(&r->text);
	for (enum ical_kind kind = ICAL_EVENT; kind < ICAL_KINDS; kind++)
		if (r->kinds & 1u << kind)
			buf_printf(&r->text, " %s", ical_kind_name(kind));
	r->entry.collection.kinds = trimmed_text(r);
	if (r->entry.href) {
		*r->end = memcpy(arena_room(r->arena, sizeof(r->entry)), &r->entry, sizeof(r->entry));
		r->end = &(*r->end)->next;
	}
	r->entry = (struct dav_entry){ 0 };
	r->kinds = 0;
}

static void add_href(struct multistatus_reader *r)
{
	struct dav_href *href = arena_room(r->arena, sizeof(*href));

	*href = (struct dav_href){ (const char *)trimmed_text(r).at, *r->hrefs };
	*r->hrefs = href;
}

static void on_end(void *reader, const char *name)
{
	struct multistatus_reader *r = reader;

	if (r->depth == IN_RESPONSE)
		end_response(r);
	else if (r->depth == IN_MEMBER && is(name, DAV " href"))
		r->entry.href = (const char *)trimmed_text(r).at;
	else if (r->depth == IN_MEMBER && is(name, DAV " status"))
		r->entry.is_truncated = view_search(buf_view(&r->text), 0, VIEW(" 507")) != SIZE_MAX;
	else if (r->depth == IN_PROPERTY)
		end_property(r, name);
	else if (r->depth == IN_VALUE && r->hrefs && is(name, DAV " href"))
		add_href(r);
	buf_clear(&r->text);
	r->depth--;
}

static void on_text(void *reader, const char *text, int len)
{
	buf_put(&((struct multistatus_reader *)reader)->text, view_of(text, (size_t)len));
}

static void refuse_doctype(void *reader, const char *name, const char *system, const char *public, int has_subset)
{
	(void)name;
	(void)system;
	(void)public;
	(void)has_subset;
	(void)XML_StopParser(((struct multistatus_reader *)reader)->parser, XML_FALSE);
}

enum fail multistatus_parse(struct view xml, struct arena *arena, struct dav_entry **first, struct failure *why)
{
	struct multistatus_reader r = { .parser = XML_ParserCreateNS(NULL, ' '), .arena = arena, .end = &r.first };
	bool is_read;

	if (!r.parser)
		abort(); /* out of memory: lib/base/fail.h */
	buf_init(&r.text, SIZE_MAX);
	XML_SetUserData(r.parser, &r);
	XML_SetElementHandler(r.parser, on_start, on_end);
	XML_SetCharacterDataHandler(r.parser, on_text);
	XML_SetStartDoctypeDeclHandler(r.parser, refuse_doctype);
	is_read = xml.len <= INT_MAX && XML_Parse(r.parser, (const char *)xml.at, (int)xml.len, true) == XML_STATUS_OK;
	XML_ParserFree(r.parser);
	buf_finish(&r.text);
	if (!is_read)
		return fail_with(why, FAIL_REFUSED, "the answer is not a WebDAV listing");
	*first = r.first;
	return FAIL_NONE;
}
