/* groupware/properties.c - the properties of collections (collection.h), in the table ".collections".
 *
 * A record is named after its collection: "/calendars/work" for the account's own, and "OWNER/calendars/work" for what
 * the account's user has set on another's.  The home sets are "calendars/" and "contacts/".  Each property is a line,
 * and so merges by itself:
 *
 *     p-5be1c09a77d2e4f0 {DAV:}displayname=Work 9.0
 *
 * The record outlives its collection, which may be undeleted. */
#include <xxhash.h>

#include "groupware/account.h"
#include "ical/zones.h"
#include "lib/base/percent.h"
#include "lib/xml/xml.h"
#include "mailbox/table.h"
#include "mailbox/users/full_name.h"
#include "mailbox/users/shared_mailbox.h"

#include "lib/base/banned.h"

#define LITERAL     "{}:/#-._~ "
#define USUAL_ALARM "BEGIN:VALARM\nACTION:DISPLAY\nDESCRIPTION:Reminder\nTRIGGER:-PT15M\nEND:VALARM\n"

/* Reading. --------------------------------------------------------------------------------------------------------- */

struct property_list {
	struct collection_property *at;
	size_t n;
};

/* There must be room for it. */
static void put_property(struct property_list *l, struct collection_property p)
{
	size_t i = 0;

	while (i < l->n && !view_equal(l->at[i].name, p.name))
		i++;
	if (p.value.at) {
		l->at[i] = p;
		l->n += i == l->n;
	} else if (i < l->n) {
		l->at[i] = l->at[--l->n];
	}
}

static void make_room(struct property_list *l, size_t more, struct arena *arena)
{
	struct collection_property *at = arena_alloc(arena, (l->n + more + 1) * sizeof(at[0]));

	for (size_t i = 0; i < l->n; i++)
		at[i] = l->at[i];
	l->at = at;
}

static struct view decode(struct view text, struct arena *arena)
{
	return text.len > 0 ? arena_copy(arena, percent_decode(text, arena)) : VIEW("");
}

/* Adds the properties of a record, and leaves room for one more. */
static enum fail add_stored(struct groupware_account *a, struct home *h, struct view name, struct property_list *l,
			    struct failure *why)
{
	struct record *r = NULL;
	const enum fail f = home_read_record(h, a->source, COLLECTIONS_TABLE, name, &r, why);

	make_room(l, r ? r->n : 0, &a->arena);
	for (size_t i = 0; r && i < r->n; i++) {
		struct view value = r->lines[i].value;
		const struct view key = view_cut(&value, '=');

		if (view_starts(r->lines[i].key, VIEW("p-")))
			put_property(l,
				     (struct collection_property){ decode(key, &a->arena), decode(value, &a->arena) });
	}
	record_unref(&r);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static struct view join(struct view a, struct view b, struct view c, struct view d, struct arena *arena)
{
	struct view joined;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%.*s%.*s%.*s%.*s", VIEW_FMT(a), VIEW_FMT(b), VIEW_FMT(c), VIEW_FMT(d));
	joined = arena_copy(arena, buf_view(&text));
	buf_finish(&text);
	return joined;
}

static struct view guest_record_name(const struct collection *c)
{
	return join(c->account->owner, c->name, VIEW(""), VIEW(""), &c->account->arena);
}

/* Several users' default calendars stand in one list, so the title says whose it is. */
static void put_title(const struct collection *c, bool is_others, struct property_list *l)
{
	struct groupware_account *a = c->account;
	struct view title = collection_property((struct collection_properties){ l->at, l->n }, PROPERTY_TITLE);

	if (title.len == 0 && c->is_calendar && collection_is_default(c->name) &&
	    directory_is_room(a->directory, a->owner))
		title = directory_full_name(a->directory, a->owner);
	if (title.len == 0 && collection_is_default(c->name))
		title = c->is_calendar ? VIEW("Calendar") : VIEW("Contacts");
	if (title.len == 0)
		title = c->is_birthdays ? VIEW("Birthdays") : collection_leaf(c->name);
	if (is_others)
		title = join(title, VIEW(" ("), directory_address(a->directory, a->owner), VIEW(")"), &a->arena);
	put_property(l, (struct collection_property){ VIEW(PROPERTY_TITLE), title });
}

bool collection_property_is_nodes(struct view name)
{
	return view_starts(name, VIEW(NODE_PROPERTY("")));
}

static void hide_nodes_own(struct property_list *l)
{
	for (size_t i = l->n; i-- > 0;)
		if (collection_property_is_nodes(l->at[i].name))
			l->at[i] = l->at[--l->n];
}

enum fail collection_read_properties(struct collection *c, struct collection_properties *out, struct failure *why)
{
	struct groupware_account *a = c->account;
	struct property_list all = { 0 };
	struct home *own = NULL;
	enum fail f;

	if (c->is_birthdays || (collection_is_calendar(c->name) && !collection_has_originals(c->name))) {
		make_room(&all, 1, &a->arena);
		put_property(&all, (struct collection_property){ VIEW(PROPERTY_TRANSP), VIEW("transparent") });
	}
	f = add_stored(a, a->home, c->name, &all, why);
	if (a->is_guest)
		hide_nodes_own(&all);
	if (f == FAIL_NONE)
		f = account_home_of_user(a, &own, why);
	if (f == FAIL_NONE)
		put_title(c, own != NULL, &all);
	if (f == FAIL_NONE && own)
		f = add_stored(a, own, guest_record_name(c), &all, why);
	if (f == FAIL_NONE)
		*out = (struct collection_properties){ all.at, all.n };
	return f;
}

struct view collection_property(struct collection_properties all, const char *name)
{
	for (size_t i = 0; i < all.n; i++)
		if (view_equal(all.at[i].name, view_str(name)))
			return all.at[i].value;
	return VIEW_NONE;
}

struct collection *collection_home_set(struct groupware_account *a, bool is_calendar)
{
	struct collection *c = arena_alloc(&a->arena, sizeof(*c));

	*c = (struct collection){ a, is_calendar ? VIEW("calendars/") : VIEW("contacts/"), is_calendar };
	return c;
}

bool collection_takes(const struct collection *c, struct collection_properties all, enum ical_kind kind)
{
	const struct view kinds = collection_property(all, PROPERTY_KINDS);

	if (!c->is_calendar || kind == ICAL_CONTACT)
		return !c->is_calendar && kind == ICAL_CONTACT;
	if (c->is_birthdays)
		return kind == ICAL_EVENT;
	return kinds.len == 0 || view_search(kinds, 0, view_str(ical_kind_name(kind))) != SIZE_MAX;
}

const struct ical_component *collection_parse_zone(struct view value, struct arena *arena)
{
	struct ical_component *calendar;

	if (ical_parse(value, arena, &calendar, NULL) != FAIL_NONE)
		return NULL;
	ICAL_EACH_CHILD(k, calendar)
		if (ical_is(k->name, "VTIMEZONE"))
			return k;
	return NULL;
}

/* Reads a property of `c`, or else of `fallback`; VIEW_NONE if neither has it. */
static enum fail read_inherited(struct collection *c, struct collection *fallback, const char *name, struct view *out,
				struct failure *why)
{
	struct collection_properties all = { 0 };
	enum fail f = collection_read_properties(c, &all, why);

	if (f == FAIL_NONE && !collection_property(all, name).at && !view_equal(c->name, fallback->name))
		f = collection_read_properties(fallback, &all, why);
	if (f == FAIL_NONE)
		*out = collection_property(all, name);
	return f;
}

enum fail collection_zone(struct collection *c, const struct ical_component **out, struct failure *why)
{
	struct collection first = { c->account, VIEW(CALENDARS_PREFIX COLLECTION_DEFAULT), .is_calendar = true };
	struct arena *arena = &c->account->arena;
	struct view value;
	const enum fail f = read_inherited(c, &first, PROPERTY_ZONE, &value, why);

	if (f == FAIL_NONE)
		*out = value.len > 0 ? collection_parse_zone(value, arena) : ical_local_zone(arena);
	return f;
}

enum fail collection_default_alarm_value(struct collection *c, bool is_all_day, struct view *out, struct failure *why)
{
	const enum fail f = read_inherited(c, collection_home_set(c->account, true),
					   is_all_day ? PROPERTY_ALARM_ALL_DAY : PROPERTY_ALARM_TIMED, out, why);

	if (f == FAIL_NONE && !out->at)
		*out = is_all_day ? VIEW("") : VIEW(USUAL_ALARM);
	return f;
}

/* Apple's clients say "none" with an alarm that does nothing. */
enum fail collection_default_alarm(struct collection *c, bool is_all_day, struct arena *arena,
				   struct ical_component **out, struct failure *why)
{
	const struct xml_element *content;
	struct ical_component *alarms;
	struct view value;
	const enum fail f = collection_default_alarm_value(c, is_all_day, &value, why);

	if (f != FAIL_NONE)
		return f;
	*out = NULL;
	if (xml_read(join(VIEW("<x>"), value, VIEW("</x>"), VIEW(""), arena), arena, &content, NULL) != FAIL_NONE ||
	    ical_parse(join(VIEW("BEGIN:X\n"), xml_trimmed(content), VIEW("\nEND:X\n"), VIEW(""), arena), arena,
		       &alarms, NULL) != FAIL_NONE)
		return FAIL_NONE;
	ICAL_EACH_CHILD(k, alarms)
		if (!*out && ical_is(k->name, "VALARM") && ical_find(k, "TRIGGER") &&
		    !ical_is(view_trim(ical_value(k, "ACTION")), "NONE"))
			*out = ical_copy(k, arena);
	if (*out)
		ical_remove(*out, "UID X-WR-ALARMUID"); /* they name one alarm, not all copies of it */
	return FAIL_NONE;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static void put_edit(struct buf *edits, char kind, struct collection_property p)
{
	buf_printf(edits, "%cp-%016llx ", kind, (unsigned long long)XXH3_64bits(p.name.at, p.name.len));
	percent_encode(edits, p.name, LITERAL);
	buf_putc(edits, '=');
	percent_encode(edits, p.value, LITERAL);
	buf_putc(edits, '\n');
}

/* Makes the op that changes a record with the properties `l`.  *out is NULL if there is nothing to do. */
static enum fail plan_change(struct property_list l, struct collection_properties changes, struct view name,
			     struct arena *arena, struct op **out, struct failure *why)
{
	const struct property_list before = l;
	struct buf edits;
	size_t len = 0;

	make_room(&l, changes.n, arena);
	for (size_t i = 0; i < changes.n && l.n <= PROPERTIES_MAX + before.n; i++)
		put_property(&l, changes.at[i]);
	for (size_t i = 0; i < l.n; i++)
		len += l.at[i].name.len + l.at[i].value.len;
	if (l.n > PROPERTIES_MAX || len > PROPERTIES_LEN_MAX)
		return fail_with(why, FAIL_REFUSED, "a collection can have %u properties, with %u bytes in all",
				 PROPERTIES_MAX, PROPERTIES_LEN_MAX);
	buf_init(&edits, SIZE_MAX);
	for (size_t i = 0; i < changes.n; i++) {
		const struct collection_property p = changes.at[i];

		for (size_t k = 0; !p.value.at && k < before.n; k++)
			if (view_equal(before.at[k].name, p.name))
				put_edit(&edits, '-', before.at[k]);
		for (size_t k = 0; p.value.at && k < l.n; k++)
			if (view_equal(l.at[k].name, p.name))
				put_edit(&edits, '+', l.at[k]);
	}
	*out = edits.len > 0 ? op_create_record(COLLECTIONS_TABLE, name, buf_view(&edits)) : NULL;
	buf_finish(&edits);
	return FAIL_NONE;
}

enum fail collection_set_properties(struct collection *c, struct collection_properties changes, struct failure *why)
{
	struct groupware_account *a = c->account;
	struct property_list stored = { 0 };
	struct home *own = NULL;
	struct op *op = NULL;
	const bool is_personal = changes.n == 0 || !collection_property_is_nodes(changes.at[0].name);
	enum fail f = is_personal ? account_home_of_user(a, &own, why) : FAIL_NONE;
	const struct view name = own ? guest_record_name(c) : c->name;

	if (f == FAIL_NONE)
		f = add_stored(a, own ? own : a->home, name, &stored, why);
	if (f == FAIL_NONE)
		f = plan_change(stored, changes, name, &a->arena, &op, why);
	if (f != FAIL_NONE || !op)
		return f;
	return own ? node_host_change_home(a->host, a->user, op, NULL, why) : groupware_apply(a, op, why);
}

struct pruning {
	struct groupware_account *account;
	struct op *op;
	size_t n_gone;
};

/* Of the records of collections that are gone, so many stay as there may be collections. */
static bool prune(void *ctx, struct view name)
{
	struct pruning *p = ctx;
	struct mailbox *m;

	if (mailbox_name_is_collection(name) && !collection_is_default(name) &&
	    home_find_any(p->account->home, p->account->source, name, &m, NULL) == FAIL_NOTFOUND &&
	    (view_equal(name, p->op->name) || ++p->n_gone > COLLECTIONS_MAX))
		op_add_record(p->op, op_create_record(COLLECTIONS_TABLE, name, VIEW("")));
	return false;
}

enum fail properties_add_first(struct groupware_account *a, struct collection_properties properties, struct op *op,
			       struct failure *why)
{
	struct table_records none = { 0 };
	struct op *record = NULL;
	enum fail f =
		home_find_records(a->home, a->source, COLLECTIONS_TABLE, prune, &(struct pruning){ a, op }, &none, why);

	table_records_finish(&none);
	if (f == FAIL_NONE)
		f = plan_change((struct property_list){ 0 }, properties, op->name, &a->arena, &record, why);
	if (record)
		op_add_record(op, record);
	return f;
}
