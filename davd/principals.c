#include "davd/principals.h"

#include "davd/multistatus.h"
#include "davd/text_match.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/shared_mailbox.h"

#include "lib/base/banned.h"

static struct view name_of(const struct colleague *c)
{
	return c->full_name.len > 0 ? c->full_name : c->address;
}

static struct view type_of(const struct colleague *c)
{
	return user_is_room(c->record) ? VIEW("ROOM") : VIEW("INDIVIDUAL");
}

static struct view record_type_of(const struct colleague *c)
{
	return user_is_room(c->record) ? VIEW("locations") : VIEW("users");
}

static struct view address_of(const struct colleague *c)
{
	return c->address;
}

/* Properties. ------------------------------------------------------------------------------------------------------ */

static enum fail put_text(struct dav_item *item, struct view (*text_of)(const struct colleague *c))
{
	struct colleague c;

	if (!colleague_find(item->call->directory, &item->call->viewer, item->target->owner, &c))
		return FAIL_NOTFOUND;
	xml_put_text(item->call->out, text_of(&c));
	return FAIL_NONE;
}

enum fail principal_put_name(struct dav_item *item)
{
	return put_text(item, name_of);
}

enum fail principal_put_type(struct dav_item *item)
{
	return put_text(item, type_of);
}

enum fail principal_put_record_type(struct dav_item *item)
{
	return put_text(item, record_type_of);
}

enum fail principal_put_email(struct dav_item *item)
{
	xml_put(item->call->out, "s:email-address", directory_address(item->call->directory, item->target->owner));
	return FAIL_NONE;
}

static void put_mailto(struct buf *out, struct view address, const char *attributes)
{
	buf_printf(out, "<d:href%s>mailto:", attributes);
	xml_put_text(out, address);
	buf_puts(out, "</d:href>");
}

/* The user does not attend in the name of a group, or of others for whom the user may send. */
static void put_alias(void *ctx, struct view address)
{
	const struct dav_call *call = ctx;
	const struct directory *d = call->directory;

	if (address.at[0] != '@' && !view_equal(address, directory_address(d, call->host->user)) &&
	    directory_resolves_to(d, address, call->host->user) && !directory_is_group(d, address))
		put_mailto(call->out, address, "");
}

/* Some clients take the first address for the main one, and Apple's take the one that is marked. */
enum fail principal_put_addresses(struct dav_item *item)
{
	struct dav_call *call = item->call;

	put_mailto(call->out, directory_address(call->directory, item->target->owner), " preferred=\"1\"");
	if (view_equal(item->target->owner, call->host->user))
		directory_each_sender(call->directory, call->host->user, put_alias, call);
	return FAIL_NONE;
}

static enum fail put_own_href(struct dav_item *item, const char *folder, const char *rest)
{
	if (!view_equal(item->target->owner, item->call->host->user))
		return FAIL_NOTFOUND;
	dav_put_user_href(item->call->out, folder, item->target->owner, rest);
	return FAIL_NONE;
}

enum fail principal_put_calendar_home(struct dav_item *item)
{
	return put_own_href(item, "calendars", "");
}

enum fail principal_put_contacts_home(struct dav_item *item)
{
	return put_own_href(item, "contacts", "");
}

enum fail principal_put_inbox(struct dav_item *item)
{
	return put_own_href(item, "calendars", "inbox/");
}

enum fail principal_put_outbox(struct dav_item *item)
{
	return put_own_href(item, "calendars", "outbox/");
}

enum fail principal_put_directory(struct dav_item *item)
{
	return put_own_href(item, "contacts", "directory/");
}

/* Searching. ------------------------------------------------------------------------------------------------------- */

static const struct searchable {
	const char *name, *description;
	struct view (*text_of)(const struct colleague *c);
} searchable[] = {
	{ PROPERTY_TITLE, "Name", name_of },
	{ CALDAV("calendar-user-address-set"), "Calendar address", address_of },
	{ CALDAV("calendar-user-type"), "Type", type_of },
	{ CALSERV("email-address-set"), "Email address", address_of },
};

#define N_SEARCHABLE (sizeof(searchable) / sizeof(searchable[0]))

struct principal_search {
	struct {
		const struct searchable *property; /* NULL: nothing matches */
		bool or_address;                   /* it may match the address instead */
		struct text_match match;
	} terms[DAV_FILTER_MAX];
	size_t n;
	bool is_any;
	struct view record_type; /* that is wanted; empty: any */
	uint64_t limit;
};

static enum fail add_term(struct dav_call *call, struct principal_search *s, struct view property,
			  struct xml_element match)
{
	if (s->n == DAV_FILTER_MAX)
		return dav_refuse(call, 400, NULL, "the search has more than %u conditions", DAV_FILTER_MAX);
	for (size_t i = 0; i < N_SEARCHABLE; i++)
		if (view_equal(property, view_str(searchable[i].name)))
			s->terms[s->n].property = &searchable[i];
	s->terms[s->n].or_address = xml_is(&match, CALSERV("search-token"));
	if (view_starts_nocase(match.text, VIEW("mailto:")))
		match.text = view_from(match.text, strlen("mailto:"));
	return text_match_read(call, &match, &s->terms[s->n++].match);
}

static enum fail read_search(struct dav_call *call, struct principal_search *s)
{
	enum fail f = FAIL_NONE;

	s->is_any = view_equal(xml_attribute(call->document, "test"), VIEW("anyof"));
	XML_EACH(term, call->document) {
		const struct xml_element *list = xml_child(term, DAV("prop")), *match = xml_child(term, DAV("match"));

		if (!xml_is(term, DAV("property-search")))
			continue;
		if (!list || !match)
			return dav_refuse(call, 400, NULL, "a property-search needs a prop and a match");
		for (const struct xml_element *e = list->children; e && f == FAIL_NONE; e = e->next)
			f = add_term(call, s, e->name, *match);
	}
	return f;
}

/* Each word must be in the name or the address.  The context says which field is being filled in. */
static enum fail read_words(struct dav_call *call, struct principal_search *s)
{
	const struct view context = xml_attribute(call->document, "context");
	const struct xml_element *limit = xml_child(xml_child(call->document, CALSERV("limit")), CALSERV("nresults"));
	enum fail f = FAIL_NONE;

	s->record_type = ical_is_any(context, "attendee user") ? VIEW("users")
			 : ical_is(context, "location")        ? VIEW("locations")
							       : context;
	(void)view_decimal(xml_trimmed(limit), DAV_PRINCIPALS_MAX, &s->limit);
	for (const struct xml_element *e = call->document->children; e && f == FAIL_NONE; e = e->next)
		if (xml_is(e, CALSERV("search-token")))
			f = add_term(call, s, VIEW(PROPERTY_TITLE), *e);
	return f;
}

static bool is_found(const struct principal_search *s, const struct colleague *c)
{
	if (s->record_type.len > 0 && !view_equal(s->record_type, record_type_of(c)))
		return false;
	for (size_t i = 0; i < s->n; i++) {
		const struct searchable *p = s->terms[i].property;
		const struct text_match *m = &s->terms[i].match;
		const bool matches = (p && text_match_test(m, p->text_of(c))) ||
				     (s->terms[i].or_address && text_match_test(m, c->address));

		if (matches == s->is_any)
			return s->is_any;
	}
	return s->n == 0 || !s->is_any;
}

static enum fail run_search(struct dav_call *call, struct dav_target *t,
			    enum fail (*read)(struct dav_call *call, struct principal_search *s))
{
	struct principal_search s = { .limit = DAV_PRINCIPALS_MAX };
	struct dav_wanted wanted;
	struct colleague c;
	size_t n = 0;
	enum fail f = read(call, &s);

	if (f == FAIL_NONE)
		f = dav_wanted_read(call, call->document, &wanted);
	if (f != FAIL_NONE)
		return f;
	multistatus_begin(call);
	for (size_t at = 0; f == FAIL_NONE && colleague_next(call->directory, &call->viewer, &at, &c) && c.is_user;) {
		struct dav_target found;

		if (!is_found(&s, &c))
			continue;
		if (n++ == s.limit) {
			multistatus_put_truncation(call, t);
			break;
		}
		found = dav_target_of_principal(c.record->name, &call->arena);
		f = multistatus_put_item(&wanted, &(struct dav_item){ call, &found });
	}
	multistatus_end(call);
	return f;
}

enum fail principal_report_search(struct dav_call *call, struct dav_target *t)
{
	return run_search(call, t, read_search);
}

enum fail principal_report_words(struct dav_call *call, struct dav_target *t)
{
	return run_search(call, t, read_words);
}

enum fail principal_report_searchable(struct dav_call *call, struct dav_target *t)
{
	(void)t;
	call->response->status = 200;
	call->response->type = TYPE_XML;
	buf_puts(call->out, DAV_XML_START("d:principal-search-property-set"));
	for (size_t i = 0; i < N_SEARCHABLE; i++) {
		buf_puts(call->out, "<d:principal-search-property><d:prop>");
		dav_put_empty_element(call->out, view_str(searchable[i].name));
		buf_printf(call->out,
			   "</d:prop><d:description xml:lang=\"en\">%s</d:description></d:principal-search-property>\n",
			   searchable[i].description);
	}
	buf_puts(call->out, "</d:principal-search-property-set>\n");
	return FAIL_NONE;
}
