#include "jmapd/completion.h"

#include "jmapd/header_forms.h"
#include "jmapd/identity.h"
#include "jmapd/memory.h"
#include "jmapd/overview.h"
#include "mailbox/subaddress.h"
#include "mailbox/users/colleagues.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/senders.h"
#include "mime/address.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

#define COLLEAGUES_MAX      500u   /* per call; ours: each name is read from another account */
#define PAGE_EMAILS_MAX     10000u /* ours */
#define PAGE_RECIPIENTS_MAX 1000u  /* a page ends with the Email that reaches this; ours: each may need a header */
#define FIELD_ADDRESSES_MAX 1000u  /* read of one header field; ours */

/* Colleagues. ------------------------------------------------------------------------------------------------------ */

static struct view domain_of(struct view address)
{
	return view_from(address, view_find(address, 0, '@') + 1);
}

static bool contains_nocase(struct view text, struct view wanted)
{
	while (text.len > wanted.len && !view_starts_nocase(text, wanted))
		text = view_from(text, 1);
	return view_starts_nocase(text, wanted);
}

struct colleagues {
	struct directory *directory;
	struct source local; /* a thin node does not fetch an account for a name */
	struct view text;
	uint64_t limit;
	json_t *list;
	bool has_more;
	const struct jmap_login *login;
};

static json_t *describe_user(struct colleagues *found, const struct record *user, struct view address,
			     struct view full_name)
{
	json_t *name = NULL;

	if (full_name.len > 0)
		name = json_of_text(full_name);
	else if (!found->login->is_restricted)
		name = identity_name(&found->local, user->name);
	return json_pack("{s:o?, s:o}", "name", name, "email", json_of_text(address));
}

/* A member who writes as a group gives it their own name, which a client must not learn. */
static json_t *describe_alias(const struct directory *d, struct view address, struct view full_name)
{
	return json_pack("{s:o?, s:o, s:o*}", "name", full_name.len > 0 ? json_of_text(full_name) : NULL, "email",
			 json_of_text(address), "isGroup", directory_is_group(d, address) ? json_true() : NULL);
}

static void add_colleagues(struct colleagues *found, struct view user)
{
	const struct colleague_viewer viewer = { user, found->login->is_restricted };
	struct colleague c;

	for (size_t at = 0; colleague_next(found->directory, &viewer, &at, &c);) {
		if (!contains_nocase(c.address, found->text) && !contains_nocase(c.full_name, found->text))
			continue;
		found->has_more = json_array_size(found->list) == found->limit;
		if (found->has_more)
			return;
		(void)json_array_append_new(found->list,
					    c.is_user ? describe_user(found, c.record, c.address, c.full_name)
						      : describe_alias(found->directory, c.address, c.full_name));
	}
}

void colleague_query(struct call *c)
{
	const json_t *text = call_arg(c, "text", JSON_STRING);
	const uint64_t limit = call_number(c, "limit", COLLEAGUES_MAX);
	struct colleagues found = { .text = text ? text_of_json(text) : VIEW(""),
				    .login = c->request->login,
				    .limit = limit < COLLEAGUES_MAX ? limit : COLLEAGUES_MAX };

	if (c->error)
		return;
	found.directory = c->host->directory(c->host);
	found.list = json_array();
	source_blocking(&found.local, c->host->source->store);
	add_colleagues(&found, c->host->user);
	directory_unref(&found.directory);
	call_count_answer(c, found.list);
	(void)json_object_set_new(c->out, "list", found.list);
	(void)json_object_set_new(c->out, "hasMore", json_boolean(found.has_more));
}

/* Includes the delimiter. */
static struct view detail_of(const struct directory *d, struct view user, struct view address)
{
	struct view domain = address;
	const struct view local = view_cut(&domain, '@');

	if (!view_equal_nocase(domain, domain_of(directory_address(d, user))) &&
	    directory_may_send(d, user, address, NULL) != FAIL_NONE)
		return VIEW("");
	return view_from(local, subaddress_base(d, local, domain).len);
}

void subaddress_parse(struct call *c)
{
	const json_t *addresses = call_arg(c, "addresses", JSON_ARRAY);
	json_t *details, *address;
	struct directory *d;
	size_t i;

	if (json_array_size(addresses) > FIELD_ADDRESSES_MAX)
		call_fail(c, "requestTooLarge", NULL);
	if (c->error)
		return;
	d = c->host->directory(c->host);
	details = json_array();
	json_array_foreach(addresses, i, address)
		(void)json_array_append_new(details, json_of_text(detail_of(d, c->host->user, text_of_json(address))));
	directory_unref(&d);
	call_count_answer(c, details);
	(void)json_object_set_new(c->out, "details", details);
}

/* Recipients. ------------------------------------------------------------------------------------------------------ */

struct recipients {
	json_t *by_address; /* {address in lower case: {name, email, count}} */
	bool has_new;       /* the current Email has added one */
	struct buf texts, key;
	struct overview overview;
};

static json_t *find_recipient(const struct recipients *r)
{
	return r->key.len > 0 ? json_object_getn(r->by_address, (const char *)r->key.at, r->key.len) : NULL;
}

static void count_address(void *recipients, struct view mailbox, struct view host)
{
	struct recipients *r = recipients;
	json_t *count, *entry;

	if (mailbox.len == 0 || host.len == 0)
		return;
	buf_clear(&r->key);
	buf_printf(&r->key, "%.*s@%.*s", VIEW_FMT(mailbox), VIEW_FMT(host));
	count = json_object_get(find_recipient(r), "count");
	if (count) {
		(void)json_integer_set(count, json_integer_value(count) + 1);
		return;
	}
	entry = json_pack("{s:n, s:o, s:i}", "name", "email", json_of_text(buf_view(&r->key)), "count", 1);
	r->has_new |= json_object_setn_new(r->by_address, (const char *)r->key.at, r->key.len, entry) == 0;
}

/* Copies the names and the spelling of a header field to the recipients that have no name yet. */
static void name_recipients(struct recipients *r, struct view header, const char *property)
{
	json_t *addresses = NULL, *address;
	size_t i;

	(void)header_property_get(header, property, &addresses);
	json_array_foreach(addresses, i, address) {
		json_t *entry = NULL;

		buf_clear(&r->key);
		if (mime_fold(VIEW("utf-8"), text_of_json(json_object_get(address, "email")), &r->key) == FAIL_NONE)
			entry = find_recipient(r);
		if (json_is_null(json_object_get(entry, "name")))
			(void)json_object_update(entry, address);
	}
	json_decref(addresses);
}

/* The addresses come from the cached search texts, which are case-folded.  Only a new one needs the header. */
static void add_recipients(struct jmap_host *h, const struct mail_copy *copy, struct recipients *r)
{
	static const char *const properties[] = { "to", "cc", "bcc" };
	struct summary_texts texts;
	struct failure why;

	buf_clear(&r->texts);
	h->read_cached(h, copy, CACHED_TEXTS, &r->texts);
	if (summary_texts_open(buf_view(&r->texts), &texts) != FAIL_NONE)
		return; /* a thin node lacks the message */
	r->has_new = false;
	for (enum summary_text field = SUMMARY_TO; field <= SUMMARY_BCC; field++)
		for (struct view lines = texts.text[field]; lines.len > 0;)
			address_each(view_cut(&lines, '\n'), FIELD_ADDRESSES_MAX, count_address, r);
	if (!r->has_new || overview_read_local(h, copy, false, &r->overview, &why) != FAIL_NONE)
		return;
	for (size_t i = 0; i < sizeof(properties) / sizeof(properties[0]); i++)
		name_recipients(r, overview_message(&r->overview), properties[i]);
}

/* Reads one page from `position` in email_index.by_date on, and returns the position after it. */
static size_t read_page(struct call *c, size_t position, struct recipients *r)
{
	const struct email_index *m = c->mails;

	for (unsigned n = 0;
	     position < m->n && n < PAGE_EMAILS_MAX && json_object_size(r->by_address) < PAGE_RECIPIENTS_MAX;
	     position++) {
		const struct mail_copy *copy = m->by_date[position];

		if (mailbox_info(m->boxes[copy->box].mailbox)->special_use != SPECIAL_SENT)
			continue;
		add_recipients(c->host, copy, r);
		n++;
	}
	return position;
}

void recipient_query(struct call *c)
{
	const uint64_t position = call_number(c, "position", 0);
	struct recipients r = { 0 };
	json_t *list, *entry;
	const char *key;
	size_t next;

	if (c->error || !call_mails(c))
		return;
	r.by_address = json_object();
	buf_init(&r.texts, SIZE_MAX);
	buf_init(&r.key, SIZE_MAX);
	overview_init(&r.overview);
	email_index_build_by_date(c->mails);
	next = read_page(c, position, &r);
	list = json_array();
	json_object_foreach(r.by_address, key, entry)
		(void)json_array_append(list, entry);
	call_count_answer(c, list);
	(void)json_object_set_new(c->out, "list", list);
	(void)json_object_set_new(c->out, "nextPosition",
				  next < c->mails->n ? json_integer((json_int_t)next) : json_null());
	overview_finish(&r.overview);
	buf_finish(&r.key);
	buf_finish(&r.texts);
	json_decref(r.by_address);
}
