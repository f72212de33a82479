#include "jmapd/header_forms.h"

#include "lib/base/user_input.h"
#include "mime/address.h"
#include "mime/date.h"
#include "mime/field.h"
#include "mime/words.h"

#include "lib/base/banned.h"

#define ADDRESSES_MAX 10000u /* per header field; ours */

/* The forms, each parsed from one raw value. ----------------------------------------------------------------------- */

static json_t *as_raw(struct view value)
{
	return json_of_text(value);
}

static json_t *of_words(struct view value)
{
	struct arena arena;
	struct buf text;
	json_t *j;

	arena_init(&arena);
	buf_init(&text, SIZE_MAX);
	words_decode(value, &text);
	j = json_of_text(text_compose(view_trim(buf_view(&text)), &arena));
	buf_finish(&text);
	arena_finish(&arena);
	return j;
}

static json_t *as_text(struct view value)
{
	struct buf line;
	json_t *j;

	buf_init(&line, SIZE_MAX);
	field_unfold(value, &line);
	j = of_words(buf_view(&line));
	buf_finish(&line);
	return j;
}

/* Reads a string or NIL as address_list writes them; false: NIL. */
static bool take_string(struct view *v, struct buf *out)
{
	struct view length;
	uint64_t n = 0;

	buf_clear(out);
	*v = view_from(*v, v->len > 0 && v->at[0] == ' ');
	if (v->len == 0 || v->at[0] == 'N') {
		*v = view_from(*v, 3);
		return false;
	}
	if (v->at[0] == '"') {
		size_t i = 1;

		for (; i < v->len && v->at[i] != '"'; i++) {
			i += v->at[i] == '\\';
			buf_putc(out, v->at[i]);
		}
		*v = view_from(*v, i + 1);
		return true;
	}
	*v = view_from(*v, 1);
	length = view_cut(v, '}');
	(void)view_decimal(length, v->len, &n);
	buf_put(out, view_sub(*v, 2, (size_t)n));
	*v = view_from(*v, 2 + (size_t)n);
	return true;
}

/* False for an empty part, or for the IMAP placeholder of a missing part. */
static bool is_there(const struct buf *part)
{
	return part->len > 0 && !view_starts(buf_view(part), VIEW("MISSING_"));
}

static json_t *put_address(bool named, const struct buf *name, const struct buf *mailbox, const struct buf *host)
{
	struct buf address;
	json_t *j;

	buf_init(&address, SIZE_MAX);
	if (is_there(mailbox))
		buf_put(&address, buf_view(mailbox));
	if (is_there(host)) {
		buf_putc(&address, '@');
		buf_put(&address, buf_view(host));
	}
	j = json_pack("{s:o, s:o}", "name", named ? of_words(buf_view(name)) : json_null(), "email",
		      json_of_text(buf_view(&address)));
	buf_finish(&address);
	return j;
}

/* Returns [{name, addresses}, …].  Addresses outside any group go into an unnamed group. */
static json_t *as_groups(struct view value)
{
	json_t *groups = json_array(), *now = NULL;
	struct buf list, name, route, mailbox, host;
	struct buf *const all[] = { &list, &name, &route, &mailbox, &host };
	struct view v;

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		buf_init(all[i], SIZE_MAX);
	(void)address_list(value, ADDRESSES_MAX, &list);
	for (v = buf_view(&list); v.len > 0 && v.at[0] == '('; v = view_from(v, 1)) {
		bool named, has_mailbox, has_host;

		v = view_from(v, 1);
		named = take_string(&v, &name);
		(void)take_string(&v, &route);
		has_mailbox = take_string(&v, &mailbox);
		has_host = take_string(&v, &host);
		if (!has_host && !has_mailbox) { /* end of a group */
			now = NULL;
			continue;
		}
		if (!has_host || !now) {
			now = json_pack("{s:o, s:[]}", "name", has_host ? json_null() : of_words(buf_view(&mailbox)),
					"addresses");
			(void)json_array_append_new(groups, now);
		}
		if (has_host)
			(void)json_array_append_new(json_object_get(now, "addresses"),
						    put_address(named, &name, &mailbox, &host));
	}
	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		buf_finish(all[i]);
	return groups;
}

static json_t *as_addresses(struct view value)
{
	json_t *groups = as_groups(value), *all = json_array(), *group;
	size_t i;

	json_array_foreach(groups, i, group)
		(void)json_array_extend(all, json_object_get(group, "addresses"));
	json_decref(groups);
	return all;
}

/* Returns the values in angle brackets, or null if there are none. */
static json_t *as_ids(struct view value)
{
	json_t *all = json_array();
	struct buf line;
	struct view v;

	buf_init(&line, SIZE_MAX);
	field_unfold(value, &line);
	for (v = buf_view(&line); v.len > 0;) {
		(void)view_cut(&v, '<');
		if (v.at && view_find(v, 0, '>') < v.len)
			(void)json_array_append_new(all, json_of_text(view_trim(view_cut(&v, '>'))));
	}
	buf_finish(&line);
	if (json_array_size(all) > 0)
		return all;
	json_decref(all);
	return json_null();
}

/* "2014-10-30T14:12:00+08:00" */
static json_t *as_date(struct view value)
{
	int64_t zone = 0, instant = date_instant_zone(value, &zone);
	json_t *local, *j;

	if (instant == INT64_MIN)
		return json_null();
	local = json_of_time(instant + zone);
	if (!json_is_string(local) || zone == 0)
		return local;
	j = json_sprintf("%.19s%c%02d:%02d", json_string_value(local), zone < 0 ? '-' : '+', (int)(llabs(zone) / 3600),
			 (int)(llabs(zone) / 60 % 60));
	json_decref(local);
	return j;
}

/* Properties. ------------------------------------------------------------------------------------------------------ */

typedef json_t *form(struct view value);

static const struct {
	const char *name;
	form *read;
} forms[] = {
	[HEAD_RAW] = { "asRaw", as_raw },
	[HEAD_TEXT] = { "asText", as_text },
	[HEAD_ADDRESSES] = { "asAddresses", as_addresses },
	[HEAD_GROUPS] = { "asGroupedAddresses", as_groups },
	[HEAD_IDS] = { "asMessageIds", as_ids },
	[HEAD_DATE] = { "asDate", as_date },
	[HEAD_URLS] = { "asURLs", as_ids },
};

/* The fields of RFC 5322 and RFC 2369 allow one form besides Raw; other fields allow any (RFC 8621 4.1.2). */
static const struct {
	const char *field;
	enum header_form form;
	const char *property; /* the convenience property (4.1.3), or NULL */
} known[] = {
	{ "Date", HEAD_DATE, "sentAt" },
	{ "Message-ID", HEAD_IDS, "messageId" },
	{ "In-Reply-To", HEAD_IDS, "inReplyTo" },
	{ "References", HEAD_IDS, "references" },
	{ "From", HEAD_ADDRESSES, "from" },
	{ "Sender", HEAD_ADDRESSES, "sender" },
	{ "Reply-To", HEAD_ADDRESSES, "replyTo" },
	{ "To", HEAD_ADDRESSES, "to" },
	{ "Cc", HEAD_ADDRESSES, "cc" },
	{ "Bcc", HEAD_ADDRESSES, "bcc" },
	{ "Subject", HEAD_TEXT, "subject" },
	{ "Comments", HEAD_TEXT },
	{ "Keywords", HEAD_TEXT },
	{ "Resent-Date", HEAD_DATE },
	{ "Resent-Message-ID", HEAD_IDS },
	{ "Resent-From", HEAD_ADDRESSES },
	{ "Resent-Sender", HEAD_ADDRESSES },
	{ "Resent-Reply-To", HEAD_ADDRESSES },
	{ "Resent-To", HEAD_ADDRESSES },
	{ "Resent-Cc", HEAD_ADDRESSES },
	{ "Resent-Bcc", HEAD_ADDRESSES },
	{ "Return-Path", HEAD_RAW },
	{ "Received", HEAD_RAW },
	{ "List-Help", HEAD_URLS },
	{ "List-Unsubscribe", HEAD_URLS },
	{ "List-Subscribe", HEAD_URLS },
	{ "List-Post", HEAD_URLS },
	{ "List-Owner", HEAD_URLS },
	{ "List-Archive", HEAD_URLS },
};
#define N_KNOWN (sizeof(known) / sizeof(known[0]))

static bool can_be(const struct header_property *name)
{
	const enum header_form as = name->form == HEAD_GROUPS ? HEAD_ADDRESSES : name->form;

	for (size_t i = 0; i < name->field.len; i++)
		if (name->field.at[i] <= ' ' || name->field.at[i] >= 0x7f)
			return false;
	for (size_t i = 0; as != HEAD_RAW && i < N_KNOWN; i++)
		if (view_equal_nocase(name->field, view_str(known[i].field)))
			return as == known[i].form;
	return name->field.len > 0;
}

/* "header:Name:asForm:all"; the last two components are optional, but must be in this order. */
bool header_property_parse(const char *property, struct header_property *out)
{
	struct view rest = view_str(property), word;

	for (size_t i = 0; i < N_KNOWN; i++)
		if (known[i].property && strcmp(known[i].property, property) == 0) {
			*out = (struct header_property){ view_str(known[i].field), known[i].form, false };
			return true;
		}
	if (!view_equal(view_cut(&rest, ':'), VIEW("header")))
		return false;
	*out = (struct header_property){ .field = view_cut(&rest, ':') };
	word = view_cut(&rest, ':');
	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++)
		if (view_equal(word, view_str(forms[i].name))) {
			out->form = (enum header_form)i;
			word = view_cut(&rest, ':');
			break;
		}
	out->all = view_equal(word, VIEW("all"));
	return rest.len == 0 && (word.len == 0 || out->all) && can_be(out);
}

/* Returns the last instance of the field, or an array of `all` instances. */
static json_t *read_fields(struct view header, struct view name, form *as, bool all)
{
	json_t *found = all ? json_array() : json_null();
	struct field f;
	size_t at = 0;

	while (field_next(header, &at, &f)) {
		if (!view_equal_nocase(f.name, name))
			continue;
		if (all) {
			(void)json_array_append_new(found, as(f.value));
		} else {
			json_decref(found);
			found = as(f.value);
		}
	}
	return found;
}

bool header_property_get(struct view header, const char *property, json_t **out)
{
	struct header_property name;

	if (!header_property_parse(property, &name))
		return false;
	*out = read_fields(header, name.field, forms[name.form].read, name.all);
	return true;
}

json_t *header_forms_all_raw(struct view header)
{
	json_t *all = json_array();
	struct field f;
	size_t at = 0;

	while (field_next(header, &at, &f))
		if (f.name.len > 0)
			(void)json_array_append_new(all, json_pack("{s:o, s:o}", "name", json_of_text(f.name), "value",
								   json_of_text(f.value)));
	return all;
}
