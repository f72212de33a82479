/* jmapd/email.c - Email/get and /changes (RFC 8621 4.2, 4.3). */
#include "jmapd/email.h"

#include "jmapd/email_changes.h"
#include "jmapd/header_forms.h"
#include "jmapd/memory.h"
#include "jmapd/overview.h"
#include "jmapd/sender_checks.h"
#include "jmapd/snoozed.h"
#include "mime/header_digest.h"
#include "mime/listing.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

#define RANGES_MAX 16u /* read of one message; beyond that, reading all of it once is cheaper */

bool email_find(const struct email_index *m, const struct oid *blob, struct email *out)
{
	out->copies = email_index_find(m, blob, &out->n);
	return out->copies;
}

bool email_find_id(const struct email_index *m, struct view id, struct email *out)
{
	struct oid blob;

	return email_of_id(id, &blob) && email_find(m, &blob, out);
}

bool email_has_property(const char *name)
{
	struct header_property field;

	return header_property_parse(name, &field) ||
	       is_listed(
		       "id blobId threadId mailboxIds keywords size receivedAt snoozed headers bodyStructure bodyValues "
		       "textBody htmlBody attachments hasAttachment preview " SENDER_CHECK_PROPERTIES,
		       view_str(name));
}

bool email_read(struct call *c, const struct oid *blob, struct buf *out)
{
	struct failure why;
	size_t n;
	const struct mail_copy *copy = email_index_find(c->mails, blob, &n);
	enum fail f = jmap_reserve(c->host, copy ? DECODING_TIMES * copy->size : 0, &why);

	if (f == FAIL_NONE)
		f = content_read(c->host->source, copy ? &copy->stored : blob, out, &why);
	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	return f == FAIL_NONE;
}

/* Properties from mailbox metadata. -------------------------------------------------------------------------------- */

static const struct {
	enum message_flag flag;
	const char *keyword;
} system_flags[] = {
	{ FLAG_SEEN, "$seen" }, { FLAG_ANSWERED, "$answered" }, { FLAG_FLAGGED, "$flagged" }, { FLAG_DRAFT, "$draft" }
};

enum message_flag email_flag(const char *keyword)
{
	for (size_t i = 0; i < sizeof(system_flags) / sizeof(system_flags[0]); i++)
		if (strcmp(system_flags[i].keyword, keyword) == 0)
			return system_flags[i].flag;
	return 0;
}

/* False: the call has failed. */
static bool add_keywords(struct call *c, const struct mail_copy *copy, json_t *all)
{
	struct keyword keyword;
	struct message m;
	struct failure why;
	enum fail f;

	if (!copy->has_keywords)
		return true;
	f = email_index_message(c->mails, copy, c->host->source, &m, &why);
	if (f != FAIL_NONE) {
		call_fail_with(c, f, &why);
		return false;
	}
	while (keyword_next(&m.keywords, &keyword)) {
		for (size_t i = 0; i < keyword.len; i++)
			keyword.at[i] = ascii_lower(keyword.at[i]);
		(void)json_object_setn_new(all, (const char *)keyword.at, keyword.len, json_true());
	}
	return true;
}

json_t *email_keywords(struct call *c, const struct email *e)
{
	json_t *all = json_object();

	for (size_t i = 0; i < e->n; i++) {
		for (size_t k = 0; k < sizeof(system_flags) / sizeof(system_flags[0]); k++)
			if (e->copies[i].flags & system_flags[k].flag)
				(void)json_object_set_new(all, system_flags[k].keyword, json_true());
		if (!add_keywords(c, &e->copies[i], all)) {
			json_decref(all);
			return NULL;
		}
	}
	return all;
}

json_t *email_mailbox_ids(const struct email_index *m, const struct email *e)
{
	json_t *all = json_object(), *id;

	for (size_t i = 0; i < e->n; i++) {
		id = id_of_box(&m->boxes[e->copies[i].box].id);
		(void)json_object_set_new(all, json_string_value(id), json_true());
		json_decref(id);
	}
	return all;
}

int64_t email_received_at(const struct email *e)
{
	int64_t first = e->copies[0].date;

	for (size_t i = 1; i < e->n; i++)
		first = e->copies[i].date < first ? e->copies[i].date : first;
	return first;
}

/* Email/get. ------------------------------------------------------------------------------------------------------- */

/* The parsed message, read once for all properties. */
struct reading {
	struct call *call;
	const struct mail_copy *copy; /* NULL for Email/parse */
	struct overview overview;
	struct buf whole; /* the message, if body values needed it */
	unsigned ranges;
	struct body body;
	struct view header;
	struct oid_hex id; /* of the blob */
	bool done;
	bool is_listing; /* a damaged Email gets a stand-in, and one that is not stored here lacks what cannot be read
			  */
	bool lacks;
	struct buf digest, listing; /* from the summary cache, once they are asked for */
};

/* Checks the arguments of Email/get and Email/parse, whether or not an Email will need them.  False: the call has
 * failed. */
static bool check_arguments(struct call *c)
{
	const json_t *own = call_arg(c, "properties", JSON_ARRAY),
		     *of_parts = call_arg(c, "bodyProperties", JSON_ARRAY);

	for (size_t i = 0; i < json_array_size(own); i++) {
		const char *name = json_string_value(json_array_get(own, i));

		if (!name || !email_has_property(name))
			call_fail(c, "invalidArguments", "an Email has no %s", name ? name : "such property");
	}
	for (size_t i = 0; i < json_array_size(of_parts); i++) {
		const char *name = json_string_value(json_array_get(of_parts, i));

		if (!name || !body_has_property(name))
			call_fail(c, "invalidArguments", "a part has no %s", name ? name : "such property");
	}
	(void)call_number(c, "maxBodyValueBytes", 0);
	return !c->error;
}

static void begin_reading(struct call *c, struct reading *r, struct view blob_id)
{
	r->done = true;
	r->call = c;
	buf_init(&r->whole, OBJECT_LEN_MAX);
	overview_parse(&r->overview, blob_id, call_arg(c, "bodyProperties", JSON_ARRAY), &r->body);
	r->header = entity_header(&r->body.scan, &r->body.scan.at[0]);
}

static bool read_octets(struct call *c, const struct email *e, struct reading *r)
{
	struct failure why;
	enum fail f;

	if (r->done || r->lacks)
		return r->done;
	r->copy = e->copies;
	overview_init(&r->overview);
	f = overview_read(c->host, r->copy, &r->overview, &why);
	if (f == FAIL_CORRUPT && r->is_listing) {
		overview_set_damaged(&r->overview);
	} else if (f != FAIL_NONE) {
		r->lacks = f == FAIL_LATER && r->is_listing && source_has_remote_bodies(c->host->source);
		if (!r->lacks)
			call_fail_with(c, f, &why);
		overview_finish(&r->overview);
		return false;
	}
	r->id = oid_hex(&e->copies[0].blob);
	begin_reading(c, r, view_str(r->id.s));
	return true;
}

static void finish_reading(struct reading *r)
{
	buf_finish(&r->digest);
	buf_finish(&r->listing);
	if (!r->done)
		return;
	body_finish(&r->body);
	buf_finish(&r->whole);
	overview_finish(&r->overview);
}

static json_t *put_preview(const struct reading *r)
{
	struct buf summary, texts, words;
	struct summary s;
	json_t *j;

	if (r->overview.is_outline)
		return json_of_text(r->overview.outline.preview);
	buf_init(&summary, SIZE_MAX);
	buf_init(&texts, SIZE_MAX);
	buf_init(&words, SIZE_MAX);
	summary_build(overview_message(&r->overview), &summary, &texts);
	if (summary_open(buf_view(&summary), &s) == FAIL_NONE)
		mime_preview(overview_message(&r->overview), &s, OUTLINE_PREVIEW_MAX, &words);
	j = json_of_text(buf_view(&words));
	buf_finish(&summary);
	buf_finish(&texts);
	buf_finish(&words);
	return j;
}

static bool read_range(void *ctx, uint32_t at, uint32_t len, struct buf *out)
{
	struct reading *r = ctx;
	struct call *c = r->call;
	struct failure why;
	enum fail f;

	if (oid_equal(&r->copy->stored, &r->copy->blob) || ++r->ranges > RANGES_MAX) {
		if (r->whole.len == 0 && !email_read(c, &r->copy->blob, &r->whole))
			return false;
		buf_put(out, view_sub(buf_view(&r->whole), at, len));
		return true;
	}
	f = jmap_reserve(c->host, DECODING_TIMES * (uint64_t)len, &why);
	if (f == FAIL_NONE)
		f = content_read_range(c->host->source, &r->copy->stored, at, len, out, &why);
	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	return f == FAIL_NONE;
}

static unsigned lists_wanted(struct call *c)
{
	return (call_flag(c, "fetchTextBodyValues", false) ? BODY_TEXT : 0) |
	       (call_flag(c, "fetchHTMLBodyValues", false) ? BODY_HTML : 0);
}

static bool wants_values(struct call *c)
{
	return call_flag(c, "fetchAllBodyValues", false) || lists_wanted(c);
}

/* NULL: the call has failed. */
static json_t *put_values(struct call *c, struct reading *r)
{
	const unsigned lists = call_flag(c, "fetchAllBodyValues", false) ? 0 : lists_wanted(c);
	struct failure why;

	if (wants_values(c) && r->overview.is_locked && json_array_size(json_object_get(c->args, "ids")) == 1) {
		call_fail_with(c, piece_fail_locked(&why), &why);
		return NULL;
	}
	if (!wants_values(c) || r->overview.is_locked) /* it must not fail a list of others */
		return json_object();
	return body_values(&r->body, lists, call_number(c, "maxBodyValueBytes", 0), read_range, r);
}

/* Returns a metadata property.  NULL: `property` is not metadata, or the call has failed. */
static json_t *put_known(struct call *c, const struct email *e, const char *property)
{
	const struct mail_copy *first = e->copies;

	if (strcmp(property, "id") == 0 || strcmp(property, "blobId") == 0)
		return id_of_email(&first->blob);
	if (strcmp(property, "threadId") == 0)
		return id_of_thread(view_of(first->thread, THREAD_ID_LEN));
	if (strcmp(property, "mailboxIds") == 0)
		return email_mailbox_ids(c->mails, e);
	if (strcmp(property, "keywords") == 0)
		return email_keywords(c, e);
	if (strcmp(property, "snoozed") == 0)
		return snoozed_get(c->mails, e);
	if (strcmp(property, "size") == 0)
		return json_integer((json_int_t)first->size);
	return strcmp(property, "receivedAt") == 0 ? json_of_time(email_received_at(e)) : NULL;
}

/* Returns a property of the parsed message.  NULL: there is no such property. */
static json_t *put_read(struct call *c, struct reading *r, const char *property)
{
	json_t *j = NULL;

	if (header_property_get(r->header, property, &j))
		return j;
	if (strcmp(property, "headers") == 0)
		return header_forms_all_raw(r->header);
	if (strcmp(property, "bodyStructure") == 0)
		return body_structure(&r->body);
	if (strcmp(property, "textBody") == 0)
		return body_list(&r->body, BODY_TEXT);
	if (strcmp(property, "htmlBody") == 0)
		return body_list(&r->body, BODY_HTML);
	if (strcmp(property, "attachments") == 0)
		return body_list(&r->body, BODY_ATTACHED);
	if (strcmp(property, "hasAttachment") == 0)
		return json_boolean(part_lists_have_attachment(&r->body.scan, r->body.lists));
	if (strcmp(property, "preview") == 0)
		return put_preview(r);
	if (strcmp(property, "bodyValues") == 0)
		return put_values(c, r);
	return sender_check_property(c, r->header, property);
}

static struct view read_cached(struct call *c, const struct email *e, enum cached_kind kind, struct buf *value)
{
	if (value->max == 0) {
		buf_init(value, SIZE_MAX);
		c->host->read_cached(c->host, e->copies, kind, value);
	}
	return buf_view(value);
}

/* Returns a property that lists show.  NULL: the message has to be read for it. */
static json_t *put_cached(struct call *c, const struct email *e, struct reading *r, const char *property)
{
	const bool is_preview = strcmp(property, "preview") == 0;
	struct header_property name;
	struct listing listing;
	struct view header;
	json_t *j = NULL;

	if (is_preview || strcmp(property, "hasAttachment") == 0) {
		if (listing_open(read_cached(c, e, CACHED_LISTING, &r->listing), &listing))
			j = is_preview ? json_of_text(listing.preview) : json_boolean(listing.has_attachment);
	} else if (!r->done && header_property_parse(property, &name) &&
		   header_digest_covers(read_cached(c, e, CACHED_HEADER, &r->digest), &name.field, 1, &header)) {
		(void)header_property_get(header, property, &j);
	}
	return j;
}

static void put_property(struct call *c, const struct email *e, struct reading *r, const char *property, json_t *out)
{
	json_t *j = put_known(c, e, property);

	if (!j && !c->error)
		j = put_cached(c, e, r, property);
	if (!j && !c->error && read_octets(c, e, r))
		j = put_read(c, r, property);
	if (j)
		(void)json_object_set_new(out, property, j);
}

json_t *email_property(struct call *c, const struct email *e, const char *name)
{
	json_t *has = json_object(), *value;
	struct reading r = { 0 };

	put_property(c, e, &r, name, has);
	finish_reading(&r);
	value = json_incref(json_object_get(has, name));
	json_decref(has);
	return value;
}

bool email_property_is(struct call *c, const struct email *e, const char *name, const json_t *value)
{
	json_t *has = email_property(c, e, name);
	const bool same = json_equal(has, value);

	json_decref(has);
	return same;
}

/* One Email that cannot be read must not fail a list of others. */
static bool is_listing(struct call *c)
{
	return json_array_size(json_object_get(c->args, "ids")) > 1 && !wants_values(c);
}

static json_t *put_email(struct call *c, struct view id, void *ctx)
{
	static const char *const usual[] = { "id",         "blobId",     "threadId",      "mailboxIds",
					     "keywords",   "size",       "receivedAt",    "messageId",
					     "inReplyTo",  "references", "sender",        "from",
					     "to",         "cc",         "bcc",           "replyTo",
					     "subject",    "sentAt",     "hasAttachment", "preview",
					     "bodyValues", "textBody",   "htmlBody",      "attachments" };
	const json_t *properties = json_object_get(c->args, "properties"), *one;
	struct reading r = { .is_listing = is_listing(c) };
	struct email e;
	json_t *out;
	size_t i;

	(void)ctx;
	if (!email_find_id(c->mails, id, &e))
		return NULL;
	out = json_pack("{s:o}", "id", id_of_email(&e.copies->blob));
	if (json_is_array(properties))
		json_array_foreach(properties, i, one)
			put_property(c, &e, &r, json_string_value(one), out);
	else
		for (i = 0; i < sizeof(usual) / sizeof(usual[0]); i++)
			put_property(c, &e, &r, usual[i], out);
	finish_reading(&r);
	return out;
}

static bool wants_thread(const struct call *c)
{
	const json_t *properties = json_object_get(c->args, "properties");

	for (size_t i = 0; i < json_array_size(properties); i++)
		if (view_equal(text_of_json(json_array_get(properties, i)), VIEW("threadId")))
			return true;
	return !json_is_array(properties);
}

void email_get(struct call *c)
{
	const json_t *ids = json_object_get(c->args, "ids");

	if (!check_arguments(c))
		return;
	if (source_is_thin(c->host->source) && json_array_size(ids) <= OBJECTS_MAX && call_mails(c))
		overview_fetch_outlines(c, ids);
	if (wants_thread(c) && json_array_size(ids) <= OBJECTS_MAX && call_mails(c))
		overview_find_threads(c, ids);
	call_get(c, &(struct getting){ .put = put_email });
}

/* Email/parse. ----------------------------------------------------------------------------------------------------- */

/* True for properties that only an Email in a mailbox has. */
static bool is_of_mailboxes(const char *property)
{
	return is_listed("id threadId mailboxIds keywords receivedAt snoozed " SENDER_CHECK_PROPERTIES,
			 view_str(property));
}

static void parse_property(struct call *c, struct reading *r, struct view blob_id, const char *property, json_t *out)
{
	json_t *j = is_of_mailboxes(property)         ? json_null()
		    : strcmp(property, "blobId") == 0 ? json_of_text(blob_id)
		    : strcmp(property, "size") == 0   ? json_integer((json_int_t)r->overview.bytes.len)
						      : put_read(c, r, property);

	if (j)
		(void)json_object_set_new(out, property, j);
}

/* Returns the parsed Email, or NULL if the blob is not a message. */
static json_t *parse(struct call *c, struct reading *r, struct view blob_id)
{
	static const char *const usual[] = { "messageId", "inReplyTo",  "references",    "sender",  "from",
					     "to",        "cc",         "bcc",           "replyTo", "subject",
					     "sentAt",    "textBody",   "hasAttachment", "preview", "bodyValues",
					     "htmlBody",  "attachments" };
	const json_t *properties = call_arg(c, "properties", JSON_ARRAY), *one;
	json_t *fields, *out = NULL;
	size_t i;

	begin_reading(c, r, blob_id);
	fields = header_forms_all_raw(r->header);
	if (json_array_size(fields) > 0) {
		out = json_object();
		json_array_foreach(properties, i, one)
			parse_property(c, r, blob_id, json_string_value(one), out);
		for (i = 0; !properties && i < sizeof(usual) / sizeof(usual[0]); i++)
			parse_property(c, r, blob_id, usual[i], out);
	}
	json_decref(fields);
	return out;
}

void email_parse(struct call *c)
{
	const json_t *ids = call_arg(c, "blobIds", JSON_ARRAY), *one;
	json_t *parsed = json_object(), *refused = json_array(), *lacking = json_array(), *email;
	size_t i;

	if (check_arguments(c) && (!ids || json_array_size(ids) > OBJECTS_MAX))
		call_fail(c, ids ? "requestTooLarge" : "invalidArguments", "blobIds must be a list of at most %u ids",
			  OBJECTS_MAX);
	for (i = 0; !c->error && i < json_array_size(ids); i++) {
		struct reading r = { 0 };
		struct failure why;
		enum fail f;

		one = json_array_get(ids, i);
		overview_init(&r.overview);
		if ((f = jmap_download(c->host, text_of_json(one), &r.overview.bytes, &why)) != FAIL_NONE)
			(void)json_array_append(lacking, (json_t *)one);
		else if ((email = parse(c, &r, text_of_json(one))))
			(void)json_object_set_new(parsed, json_string_value(one), email);
		else
			(void)json_array_append(refused, (json_t *)one);
		if (f == FAIL_LATER)
			call_fail_with(c, FAIL_LATER, &why);
		else
			call_count_answer(c, json_object_get(parsed, json_string_value(one)));
		if (r.done)
			finish_reading(&r);
		else
			overview_finish(&r.overview);
	}
	call_put_or_null(c, "parsed", parsed);
	call_put_or_null(c, "notParsable", refused);
	call_put_or_null(c, "notFound", lacking);
}

/* Email/changes. --------------------------------------------------------------------------------------------------- */

void email_changes(struct call *c)
{
	struct home *was = call_since(c);
	json_t *lists[] = { json_array(), json_array(), json_array() };
	struct mail_changes changes = { 0 };
	struct failure why;
	enum fail f = was ? email_index_changes(c->mails, was, c->host->source, &changes, &why) : FAIL_NONE;

	for (size_t i = 0; i < changes.n; i++)
		(void)json_array_append_new(lists[!changes.at[i].was ? 0
						  : changes.at[i].is ? 1
								     : 2],
					    id_of_email(&changes.at[i].blob));
	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	call_changes(c, lists[0], lists[1], lists[2]);
	mail_changes_finish(&changes);
	if (was)
		home_unref(&was);
}
