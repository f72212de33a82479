#include "davd/properties.h"

#include "davd/cards.h"
#include "davd/expand.h"
#include "davd/members.h"
#include "davd/principals.h"
#include "davd/report.h"
#include "groupware/share.h"
#include "lib/base/calendar.h"
#include "mailbox/quota.h"

#include "lib/base/banned.h"

#define PRIVILEGE(name) "<d:privilege><" name "/></d:privilege>"
#define IN_HOME         (DAV_ANY & ~(DAV_PLAIN | DAV_PRINCIPAL))

enum dav_kind dav_item_kind(const struct dav_item *item)
{
	if (!item->resource)
		return item->target->kind;
	return item->target->is_calendar ? DAV_CALENDAR_OBJECT : DAV_CARD;
}

enum fail dav_item_read(struct dav_item *item)
{
	return item->text.at ? FAIL_NONE : dav_members_read(item->call, item->target, item->resource, &item->text);
}

/* Stored properties. ----------------------------------------------------------------------------------------------- */

static enum fail read_stored(struct dav_item *item, struct view name, struct view *out)
{
	const enum fail f = item->resource ? FAIL_NOTFOUND : dav_target_read_properties(item->call, item->target);
	const struct collection_properties all = item->target->properties;

	for (size_t i = 0; f == FAIL_NONE && i < all.n; i++)
		if (view_equal(all.at[i].name, name)) {
			*out = all.at[i].value;
			return FAIL_NONE;
		}
	return f == FAIL_NONE ? FAIL_NOTFOUND : f;
}

static enum fail put_stored_text(struct dav_item *item, const char *name)
{
	struct view value;
	const enum fail f = read_stored(item, view_str(name), &value);

	if (f == FAIL_NONE)
		xml_put_text(item->call->out, value);
	return f;
}

static bool is_xml_content(struct view value, struct arena *arena)
{
	const struct xml_element *root;

	return xml_read(dav_join(dav_join(VIEW("<x>"), value, arena), VIEW("</x>"), arena), arena, &root, NULL) ==
	       FAIL_NONE;
}

/* PROPPATCH stores XML, but other writers may have stored plain text. */
enum fail dav_put_stored_property(struct dav_item *item, struct view name)
{
	struct view value;
	const enum fail f = read_stored(item, name, &value);

	if (f == FAIL_NONE && !collection_property_is_nodes(name) && is_xml_content(value, &item->call->scratch))
		buf_put(item->call->out, value);
	else if (f == FAIL_NONE)
		xml_put_text(item->call->out, value);
	return f;
}

static enum fail put_color(struct dav_item *item)
{
	return put_stored_text(item, PROPERTY_COLOR);
}

static enum fail put_zone(struct dav_item *item)
{
	return put_stored_text(item, PROPERTY_ZONE);
}

/* A home set has only what was set on it. */
static enum fail put_alarm(struct dav_item *item, const char *name)
{
	const bool is_all_day = strcmp(name, PROPERTY_ALARM_ALL_DAY) == 0;
	struct view value;
	enum fail f;

	if (item->target->kind == DAV_HOME)
		return dav_put_stored_property(item, view_str(name));
	f = collection_default_alarm_value(item->target->collection, is_all_day, &value, &item->call->why);
	if (f == FAIL_NONE)
		buf_put(item->call->out, value);
	return f;
}

static enum fail put_timed_alarm(struct dav_item *item)
{
	return put_alarm(item, PROPERTY_ALARM_TIMED);
}

static enum fail put_all_day_alarm(struct dav_item *item)
{
	return put_alarm(item, PROPERTY_ALARM_ALL_DAY);
}

static enum fail put_components(struct dav_item *item)
{
	struct dav_target *t = item->target;
	const enum fail f = dav_target_read_properties(item->call, t);

	for (enum ical_kind kind = ICAL_EVENT; f == FAIL_NONE && kind < ICAL_KINDS; kind++)
		if (collection_takes(t->collection, t->properties, kind))
			buf_printf(item->call->out, "<c:comp name=\"%s\"/>", ical_kind_name(kind));
	return f;
}

/* Another account's calendar does not count as the user's busy time. */
static enum fail put_transparency(struct dav_item *item)
{
	struct dav_target *t = item->target;
	const enum fail f = dav_target_read_properties(item->call, t);
	const bool is_transparent =
		!view_equal(t->owner, item->call->host->user) ||
		view_equal(collection_property(t->properties, PROPERTY_TRANSP), VIEW("transparent"));

	buf_puts(item->call->out, is_transparent ? "<c:transparent/>" : "<c:opaque/>");
	return f;
}

/* Collections. ----------------------------------------------------------------------------------------------------- */

static enum fail put_resource_type(struct dav_item *item)
{
	static const struct {
		unsigned kinds;
		const char *type;
	} types[] = {
		{ DAV_ANY & ~DAV_MEMBER, "<d:collection/>" },
		{ DAV_PRINCIPAL, "<d:principal/>" },
		{ DAV_CALENDAR, "<c:calendar/>" },
		{ DAV_WITH_CARDS, "<a:addressbook/>" },
		{ DAV_DIRECTORY, "<a:directory/>" }, /* as Apple's server marks its directory-gateway */
		{ DAV_INBOX, "<c:schedule-inbox/>" },
		{ DAV_OUTBOX, "<c:schedule-outbox/>" },
	};

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (types[i].kinds & dav_item_kind(item))
			buf_puts(item->call->out, types[i].type);
	return FAIL_NONE;
}

static enum fail put_display_name(struct dav_item *item)
{
	if (item->target->kind == DAV_PRINCIPAL)
		return principal_put_name(item);
	if (item->target->kind != DAV_DIRECTORY)
		return put_stored_text(item, PROPERTY_TITLE);
	buf_puts(item->call->out, "Directory");
	return FAIL_NONE;
}

static enum fail put_token(struct dav_item *item)
{
	struct view token;
	const enum fail f = item->lacks_token ? FAIL_NOTFOUND : dav_members_token(item->call, item->target, &token);

	if (f == FAIL_NONE)
		xml_put_text(item->call->out, token);
	return f;
}

static enum fail put_reports(struct dav_item *item)
{
	dav_put_supported_reports(item->call->out, item->target->kind);
	return FAIL_NONE;
}

static enum fail put_size_limit(struct dav_item *item)
{
	buf_decimal(item->call->out, ICAL_LEN_MAX);
	return FAIL_NONE;
}

/* Guests do not learn how much the owner stores. */
static enum fail put_quota(struct dav_item *item, bool is_used)
{
	struct dav_call *call = item->call;
	const uint64_t limit = directory_quota(call->directory, call->host->user).octets;
	struct quota used = { 0 };
	enum fail f = FAIL_NONE;

	if (!view_equal(item->target->owner, call->host->user) || (!is_used && limit == QUOTA_NONE))
		return FAIL_NOTFOUND;
	if (!call->account)
		f = dav_open_account(call, call->host->user, false);
	if (f == FAIL_NONE)
		f = home_used(call->account->home, call->account->source, &used, &call->why);
	buf_decimal(call->out, is_used ? used.octets : limit > used.octets ? limit - used.octets : 0);
	return f;
}

static enum fail put_quota_used(struct dav_item *item)
{
	return put_quota(item, true);
}

static enum fail put_quota_available(struct dav_item *item)
{
	return put_quota(item, false);
}

/* Access. ---------------------------------------------------------------------------------------------------------- */

static enum fail put_current_user(struct dav_item *item)
{
	dav_put_user_href(item->call->out, "principals", item->call->host->user, "");
	return FAIL_NONE;
}

static enum fail put_owner(struct dav_item *item)
{
	dav_put_user_href(item->call->out, "principals", item->target->owner, "");
	return FAIL_NONE;
}

static enum fail put_default_calendar(struct dav_item *item)
{
	dav_put_user_href(item->call->out, "calendars", item->target->owner, COLLECTION_DEFAULT "/");
	return FAIL_NONE;
}

/* A reader may set a name and a colour, but Thunderbird takes write-properties to mean that all is writable. */
static enum fail put_privileges(struct dav_item *item)
{
	const struct dav_target *t = item->target;
	const bool is_redacted = item->resource && item->resource->is_redacted;
	struct buf *out = item->call->out;

	buf_puts(out, PRIVILEGE("d:read") PRIVILEGE("d:read-current-user-privilege-set"));
	if (t->kind == DAV_CALENDAR)
		buf_puts(out, PRIVILEGE("c:read-free-busy"));
	if (t->kind == DAV_OUTBOX)
		buf_puts(out, PRIVILEGE("c:schedule-send") PRIVILEGE("c:schedule-send-invite")
				      PRIVILEGE("c:schedule-send-reply") PRIVILEGE("c:schedule-send-freebusy"));
	if (t->kind == DAV_HOME || (t->collection && acl_has(t->collection->rights, RIGHTS_TO_WRITE) && !is_redacted))
		buf_puts(out, PRIVILEGE("d:write") PRIVILEGE("d:write-properties") PRIVILEGE("d:write-content")
				      PRIVILEGE("d:bind") PRIVILEGE("d:unbind"));
	return FAIL_NONE;
}

static void put_sharee(void *out, struct view address, unsigned rights)
{
	buf_puts(out, "<d:sharee><d:href>mailto:");
	xml_put_text(out, address);
	buf_printf(out, "</d:href><d:invite-accepted/><d:share-access><d:%s/></d:share-access></d:sharee>",
		   acl_has(rights, RIGHTS_TO_WRITE) ? "read-write" : "read");
}

static enum fail put_sharees(struct dav_item *item)
{
	struct collection *c = item->target->collection;

	return share_is_allowed(c->account) && !c->is_birthdays
		       ? share_each(c, put_sharee, item->call->out, &item->call->why)
		       : FAIL_NOTFOUND;
}

/* Resources. ------------------------------------------------------------------------------------------------------- */

static enum fail put_etag(struct dav_item *item)
{
	buf_putc(item->call->out, '"');
	buf_puts(item->call->out, item->resource->etag);
	buf_putc(item->call->out, '"');
	return FAIL_NONE;
}

/* A generated resource has no such time. */
static enum fail put_last_modified(struct dav_item *item)
{
	if (item->resource->stamp == 0)
		return FAIL_NOTFOUND;
	buf_puts(item->call->out, calendar_http_date(version_stamp_time(item->resource->stamp)).s);
	return FAIL_NONE;
}

static enum fail put_schedule_tag(struct dav_item *item)
{
	char tag[ETAG_LEN + 1];

	resource_schedule_tag(item->resource, tag);
	buf_printf(item->call->out, "\"%s\"", tag);
	return FAIL_NONE;
}

static enum fail put_content_type(struct dav_item *item)
{
	buf_puts(item->call->out, item->target->is_calendar ? TYPE_CALENDAR "; component=" : TYPE_VCARD);
	if (item->target->is_calendar)
		buf_puts(item->call->out, ical_kind_name(item->resource->kind));
	return FAIL_NONE;
}

static enum fail put_content_length(struct dav_item *item)
{
	const enum fail f = item->resource->is_redacted ? dav_item_read(item) : FAIL_NONE;

	buf_decimal(item->call->out, item->resource->is_redacted ? item->text.len : item->resource->len);
	return f;
}

static enum fail remove_photo(struct dav_call *call, struct view *text)
{
	struct ical_component *card;
	const enum fail f = ical_parse(*text, &call->scratch, &card, &call->why);

	if (f == FAIL_NONE && ical_find(card, "PHOTO")) {
		ical_remove(card, "PHOTO");
		*text = ical_write(card, &call->scratch);
	}
	return f;
}

static enum fail put_data(struct dav_item *item)
{
	enum fail f = dav_item_read(item);
	struct view text = item->text;

	if (f == FAIL_NONE && item->expansion)
		f = dav_expand(item, &text);
	if (f == FAIL_NONE && dav_has_query(item->call, "no-photos"))
		f = remove_photo(item->call, &text);
	if (f == FAIL_NONE && !item->target->is_calendar)
		f = dav_card_serve(item->call, item->card_version, &text);
	if (f == FAIL_NONE)
		xml_put_text(item->call->out, text);
	return f;
}

const struct dav_property dav_properties[] = {
	/* RFC 4918 15, RFC 4331, RFC 3253 3.1.5, RFC 6578 4 */
	{ DAV("resourcetype"), put_resource_type, .kinds = DAV_ANY, .is_in_allprop = true },
	{ PROPERTY_TITLE, put_display_name, .kinds = DAV_PRINCIPAL | DAV_STORED | DAV_DIRECTORY,
	  .is_in_allprop = true },
	{ DAV("getetag"), put_etag, .kinds = DAV_MEMBER, .is_in_allprop = true },
	{ DAV("getlastmodified"), put_last_modified, .kinds = DAV_MEMBER, .is_in_allprop = true },
	{ DAV("getcontenttype"), put_content_type, .kinds = DAV_MEMBER, .is_in_allprop = true },
	{ DAV("getcontentlength"), put_content_length, .kinds = DAV_MEMBER, .is_in_allprop = true },
	{ DAV("quota-used-bytes"), put_quota_used, .kinds = DAV_HOME | DAV_STORED },
	{ DAV("quota-available-bytes"), put_quota_available, .kinds = DAV_HOME | DAV_STORED },
	{ DAV("supported-report-set"), put_reports, .kinds = DAV_ANY },
	{ DAV("sync-token"), put_token, .kinds = DAV_WITH_MEMBERS },
	/* RFC 5397, RFC 3744 4 and 5 */
	{ DAV("current-user-principal"), put_current_user, .kinds = DAV_ANY },
	{ DAV("current-user-privilege-set"), put_privileges, .kinds = DAV_ANY },
	{ DAV("owner"), put_owner, .kinds = IN_HOME },
	{ DAV("principal-URL"), put_owner, .kinds = DAV_PRINCIPAL },
	{ DAV("principal-collection-set"), .kinds = DAV_ANY,
	  .constant = "<d:href>" DAV_ROOT_PATH "principals/</d:href>" },
	/* RFC 4791 5.2, 6.2, 7.5.1 and 9.6 */
	{ CALDAV("calendar-home-set"), principal_put_calendar_home, .kinds = DAV_PRINCIPAL },
	{ PROPERTY_ZONE, put_zone, .kinds = DAV_CALENDAR },
	{ PROPERTY_KINDS, put_components, .kinds = DAV_CALENDAR },
	{ CALDAV("supported-calendar-data"), .kinds = DAV_CALENDAR,
	  .constant = "<c:calendar-data content-type=\"text/calendar\" version=\"2.0\"/>" },
	{ CALDAV("supported-collation-set"), .kinds = DAV_CALENDAR,
	  .constant = "<c:supported-collation>i;ascii-casemap</c:supported-collation>"
		      "<c:supported-collation>i;octet</c:supported-collation>"
		      "<c:supported-collation>i;unicode-casemap</c:supported-collation>" },
	{ CALDAV("max-resource-size"), put_size_limit, .kinds = DAV_CALENDAR },
	{ CALDAV("calendar-data"), put_data, .kinds = DAV_CALENDAR_OBJECT },
	/* RFC 6638 2 and 9 */
	{ CALDAV("calendar-user-address-set"), principal_put_addresses, .kinds = DAV_PRINCIPAL },
	{ CALDAV("calendar-user-type"), principal_put_type, .kinds = DAV_PRINCIPAL },
	{ CALDAV("schedule-inbox-URL"), principal_put_inbox, .kinds = DAV_PRINCIPAL },
	{ CALDAV("schedule-outbox-URL"), principal_put_outbox, .kinds = DAV_PRINCIPAL },
	{ CALDAV("schedule-default-calendar-URL"), put_default_calendar, .kinds = DAV_INBOX },
	{ PROPERTY_TRANSP, put_transparency, .kinds = DAV_CALENDAR },
	{ CALDAV("schedule-tag"), put_schedule_tag, .kinds = DAV_CALENDAR_OBJECT },
	/* RFC 6352 6.2, 7.1, 8.3.1 and 10.4.  Only 3.0 is advertised: DAVx5 would else ask for 4.0, and most cards
	 * would be converted on their way to and from a phone. */
	{ CARDDAV("addressbook-home-set"), principal_put_contacts_home, .kinds = DAV_PRINCIPAL },
	{ CARDDAV("supported-address-data"), .kinds = DAV_WITH_CARDS,
	  .constant = "<a:address-data-type content-type=\"text/vcard\" version=\"3.0\"/>" },
	{ CARDDAV("supported-collation-set"), .kinds = DAV_WITH_CARDS,
	  .constant = "<a:supported-collation>i;ascii-casemap</a:supported-collation>"
		      "<a:supported-collation>i;octet</a:supported-collation>"
		      "<a:supported-collation>i;unicode-casemap</a:supported-collation>" },
	{ CARDDAV("max-resource-size"), put_size_limit, .kinds = DAV_ADDRESS_BOOK },
	{ CARDDAV("address-data"), put_data, .kinds = DAV_CARD },
	/* draft-pot-webdav-resource-sharing-04 4.4.2 */
	{ DAV("invite"), put_sharees, .kinds = DAV_STORED },
	/* Apple's extensions */
	{ CALSERV("getctag"), put_token, .kinds = DAV_WITH_MEMBERS },
	{ CALSERV("email-address-set"), principal_put_email, .kinds = DAV_PRINCIPAL | DAV_STORED },
	{ CALSERV("record-type"), principal_put_record_type, .kinds = DAV_PRINCIPAL },
	{ CARDDAV("directory-gateway"), principal_put_directory, .kinds = DAV_PRINCIPAL },
	{ PROPERTY_COLOR, put_color, .kinds = DAV_STORED, .is_in_allprop = true },
	{ PROPERTY_ALARM_TIMED, put_timed_alarm, .kinds = DAV_HOME | DAV_CALENDAR },
	{ PROPERTY_ALARM_ALL_DAY, put_all_day_alarm, .kinds = DAV_HOME | DAV_CALENDAR },
	{ NULL },
};

const struct dav_property *dav_property_find(struct view name)
{
	const struct dav_property *p = dav_properties;

	while (p->name && !view_equal(name, view_str(p->name)))
		p++;
	return p->name ? p : NULL;
}
