#include "jmapd/draft.h"

#include <stdio.h>
#include <stdlib.h>

#include "sieve/compose.h"

#include "base/banned.h"

#define LINE_MAX_OCTETS 76u /* RFC 2045 6.7, 6.8 */

struct draft {
	struct call *call;
	const json_t *asked;
	struct buf *out;
	json_t *error;
	unsigned boundaries;
	struct oid_hex secret; /* of boundaries: it follows from all parts, so nobody who writes one can know it */
};

static void fail(struct draft *d, const char *type, const char *text)
{
	if (!d->error)
		d->error = set_error(type, text);
}

/* Fields. ---------------------------------------------------------------------------------------------------------- */

/* Appends text in which what could end a line has become a blank. */
static void put_line(struct buf *out, struct view text)
{
	for (size_t i = 0; text.at && i < text.len; i++)
		buf_putc(out, text.at[i] < ' ' || text.at[i] == 0x7f ? ' ' : text.at[i]);
}

static void put_plain(struct draft *d, struct view text)
{
	put_line(d->out, text);
}

static void put_words(struct draft *d, size_t column, struct view text)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	put_line(&line, text);
	compose_words(d->out, column, buf_view(&line));
	buf_finish(&line);
}

static void put_text(struct draft *d, const char *name, const json_t *value)
{
	if (!json_is_string(value))
		return;
	buf_printf(d->out, "%s: ", name);
	put_words(d, strlen(name) + 2, text_of_json(value));
	buf_puts(d->out, "\r\n");
}

/* Each within <>. */
static void put_enclosed(struct draft *d, const char *name, const json_t *value, const char *between)
{
	const json_t *one;
	size_t i;

	buf_printf(d->out, "%s:", name);
	json_array_foreach(value, i, one)
	{
		buf_printf(d->out, "%s <", i ? between : "");
		put_plain(d, text_of_json(one));
		buf_putc(d->out, '>');
	}
	buf_puts(d->out, "\r\n");
}

static void put_ids(struct draft *d, const char *name, const json_t *value)
{
	if (json_array_size(value) > 0)
		put_enclosed(d, name, value, "\r\n");
}

/* A name is quoted, so that no sign in it has a meaning; or encoded. */
static void put_name(struct draft *d, struct view name)
{
	if (!view_is_ascii(name)) {
		put_words(d, LINE_MAX_OCTETS / 2, name);
		return;
	}
	buf_putc(d->out, '"');
	for (size_t i = 0; i < name.len; i++) {
		if (name.at[i] == '"' || name.at[i] == '\\')
			buf_putc(d->out, '\\');
		buf_putc(d->out, name.at[i] < ' ' || name.at[i] == 0x7f ? ' ' : name.at[i]);
	}
	buf_putc(d->out, '"');
}

static void put_addresses(struct draft *d, const char *name, const json_t *value)
{
	const json_t *one;
	size_t i;

	if (json_array_size(value) == 0)
		return;
	buf_printf(d->out, "%s: ", name);
	json_array_foreach(value, i, one)
	{
		const struct view called = text_of_json(json_object_get(one, "name"));
		const struct view address = text_of_json(json_object_get(one, "email"));

		if (!address.at)
			fail(d, "invalidProperties", "an address has an email");
		buf_puts(d->out, i ? ",\r\n " : "");
		if (called.len > 0)
			put_name(d, called);
		buf_puts(d->out, called.len > 0 ? " <" : "<");
		put_plain(d, address);
		buf_putc(d->out, '>');
	}
	buf_puts(d->out, "\r\n");
}

static void put_date(struct draft *d, const char *name, const json_t *value)
{
	int64_t when = clock_unix_s(d->call->host->clock);
	char date[64];

	(void)time_of_json(value, &when);
	buf_printf(d->out, "%s: ", name);
	buf_put(d->out, view_of(date, compose_date(date, sizeof(date), when, 0)));
	buf_puts(d->out, "\r\n");
}

static void put_message_id(struct draft *d)
{
	const struct view user = d->call->host->user;
	uint8_t octets[16];

	if (json_array_size(json_object_get(d->asked, "messageId")) > 0) {
		put_ids(d, "Message-ID", json_object_get(d->asked, "messageId"));
		return;
	}
	d->call->host->rng->fill(d->call->host->rng, octets, sizeof(octets));
	buf_puts(d->out, "Message-ID: <");
	buf_hex(d->out, view_of(octets, sizeof(octets)));
	buf_putc(d->out, '@');
	put_plain(d, view_from(user, view_find(user, 0, '@') + 1));
	buf_puts(d->out, ">\r\n");
}

static void put_urls(struct draft *d, const char *name, const json_t *value)
{
	put_enclosed(d, name, value, ",\r\n");
}

static void put_raw(struct draft *d, const char *name, const json_t *value)
{
	buf_printf(d->out, "%s:", name);
	put_plain(d, text_of_json(value));
	buf_puts(d->out, "\r\n");
}

/* How a value is written that is given as "header:Name:asForm" (RFC 8621 4.1.2). */
static const struct {
	const char *name;
	json_type type;
	void (*put)(struct draft *d, const char *name, const json_t *value);
} forms[] = {
	{ "", JSON_STRING, put_raw },
	{ "asRaw", JSON_STRING, put_raw },
	{ "asText", JSON_STRING, put_text },
	{ "asAddresses", JSON_ARRAY, put_addresses },
	{ "asMessageIds", JSON_ARRAY, put_ids },
	{ "asDate", JSON_STRING, put_date },
	{ "asURLs", JSON_ARRAY, put_urls },
};

static void put_field(struct draft *d, const char *key, const char *name, struct view as, const json_t *value)
{
	size_t i = 0;

	while (i < sizeof(forms) / sizeof(forms[0]) && !view_equal(as, view_str(forms[i].name)))
		i++;
	if (i == sizeof(forms) / sizeof(forms[0]) || json_typeof(value) != forms[i].type)
		d->error = d->error ? d->error : invalid_property(key, "this is no form of a header field");
	else
		forms[i].put(d, name, value);
}

/* "header:Name:asForm:all" */
static void put_fields(struct draft *d)
{
	const char *key;
	json_t *value, *one;
	size_t i;

	json_object_foreach((json_t *)d->asked, key, value)
	{
		struct view rest = view_str(key), as;
		char *name;

		if (!view_equal(view_cut(&rest, ':'), VIEW("header")) || !rest.at || json_is_null(value))
			continue;
		name = mem_str(view_cut(&rest, ':'));
		as = view_equal(rest, VIEW("all")) ? VIEW("") : view_cut(&rest, ':');
		if (!view_equal(rest, VIEW("all")))
			put_field(d, key, name, as, value);
		else
			json_array_foreach(value, i, one) put_field(d, key, name, as, one);
		mem_free(name);
	}
}

/* Is the field given as "header:Name"? */
static bool is_given(const struct draft *d, struct view name)
{
	const char *key;
	json_t *value;

	json_object_foreach((json_t *)d->asked, key, value)
	{
		struct view rest = view_str(key);

		if (view_equal(view_cut(&rest, ':'), VIEW("header")) && !json_is_null(value) &&
		    view_equal_nocase(view_cut(&rest, ':'), name))
			return true;
	}
	return false;
}

static void put_header(struct draft *d)
{
	static const char *const people[][2] = { { "from", "From" }, { "sender", "Sender" }, { "replyTo", "Reply-To" },
						 { "to", "To" },     { "cc", "Cc" },         { "bcc", "Bcc" } };

	if (!is_given(d, VIEW("Date")))
		put_date(d, "Date", json_object_get(d->asked, "sentAt"));
	if (!is_given(d, VIEW("Message-ID")))
		put_message_id(d);
	for (size_t i = 0; i < sizeof(people) / sizeof(people[0]); i++)
		put_addresses(d, people[i][1], json_object_get(d->asked, people[i][0]));
	put_text(d, "Subject", json_object_get(d->asked, "subject"));
	put_ids(d, "In-Reply-To", json_object_get(d->asked, "inReplyTo"));
	put_ids(d, "References", json_object_get(d->asked, "references"));
	put_fields(d);
	buf_puts(d->out, "MIME-Version: 1.0\r\n");
}

/* Parts. ----------------------------------------------------------------------------------------------------------- */

static void put_base64(struct draft *d, struct view octets)
{
	const size_t line = LINE_MAX_OCTETS / 4 * 3;

	for (; octets.len > 0; octets = view_from(octets, line)) {
		buf_base64(d->out, view_sub(octets, 0, line));
		buf_puts(d->out, "\r\n");
	}
}

/* RFC 2045 6.7.  LF ends a line.  The last CRLF belongs to the boundary behind it; where none follows, it is that of
 * the text, or a draft would grow whenever it is saved. */
static void put_quoted(struct draft *d, struct view text)
{
	size_t column = 0;

	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.at[i];
		const bool ends = i + 1 == text.len || text.at[i + 1] == '\n';
		const bool plain = (c > ' ' && c < 0x7f && c != '=') || ((c == ' ' || c == '\t') && !ends);

		if (c == '\n') {
			buf_puts(d->out, "\r\n");
			column = 0;
			continue;
		}
		if (column + (plain ? 1 : 3) > LINE_MAX_OCTETS - 1) {
			buf_puts(d->out, "=\r\n");
			column = 0;
		}
		if (plain)
			buf_putc(d->out, c);
		else
			buf_printf(d->out, "=%02X", c);
		column += plain ? 1 : 3;
	}
	if (d->boundaries > 0 || text.len == 0 || text.at[text.len - 1] != '\n')
		buf_puts(d->out, "\r\n");
}

/* "type/subtype" that can stand in a header; else `otherwise`. */
static struct view type_of(const json_t *part, const char *otherwise)
{
	const struct view type = text_of_json(json_object_get(part, "type"));
	bool good = type.len > 2 && view_find(type, 0, '/') < type.len;

	for (size_t i = 0; i < type.len; i++)
		good = good && type.at[i] > ' ' && type.at[i] < 0x7f && !strchr("()<>@,;:\\\"[]?=", type.at[i]);
	return good ? type : view_str(otherwise);
}

static void put_file_name(struct draft *d, const char *parameter, const json_t *name)
{
	const struct view text = text_of_json(name);

	if (text.len == 0)
		return;
	buf_printf(d->out, ";\r\n %s", parameter);
	if (view_is_ascii(text)) {
		buf_putc(d->out, '=');
		put_name(d, text);
		return;
	}
	buf_puts(d->out, "*=utf-8''"); /* RFC 2231 4 */
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] < 0x80 && text.at[i] > ' ' && !strchr("*'%()<>@,;:\\\"/[]?=", text.at[i]))
			buf_putc(d->out, text.at[i]);
		else
			buf_printf(d->out, "%%%02X", text.at[i]);
}

/* Inline, or a file beside the text. */
static void put_disposition(struct draft *d, const json_t *part, bool is_file)
{
	const json_t *wanted = json_object_get(part, "disposition");

	if (!json_is_string(wanted) && !is_file)
		return;
	buf_puts(d->out, "Content-Disposition: ");
	buf_puts(d->out,
		 json_is_string(wanted) && strcmp(json_string_value(wanted), "inline") == 0 ? "inline" : "attachment");
	put_file_name(d, "filename", json_object_get(part, "name"));
	buf_puts(d->out, "\r\n");
}

/* RFC 8621 4.6: the error lists them. */
static void note_lacking(struct draft *d, struct view blob_id)
{
	fail(d, "blobNotFound", "a part names a blob that is not here, or no blob at all");
	if (!json_object_get(d->error, "notFound"))
		(void)json_object_set_new(d->error, "notFound", json_array());
	(void)json_array_append_new(json_object_get(d->error, "notFound"), json_of_text(blob_id));
}

static void put_octets(struct draft *d, struct view blob_id)
{
	struct buf octets;
	struct failure why;

	buf_init(&octets, MESSAGE_LEN_MAX);
	if (jmap_download(d->call->host, blob_id, &octets, &why) != FAIL_NONE)
		note_lacking(d, blob_id);
	buf_puts(d->out, "Content-Transfer-Encoding: base64\r\n\r\n");
	put_base64(d, buf_view(&octets));
	buf_finish(&octets);
}

/* A text of the client's own, or octets that it has uploaded or names in other mail.  `type`: if the part says none. */
static void put_leaf(struct draft *d, const json_t *part, const char *type, bool is_file)
{
	const char *part_id = json_string_value(json_object_get(part, "partId"));
	const json_t *cid = json_object_get(part, "cid"), *text = NULL;

	if (part_id)
		text = json_object_get(json_object_get(d->asked, "bodyValues"), part_id);
	buf_puts(d->out, "Content-Type: ");
	buf_put(d->out, type_of(part, type ? type : text ? "text/plain" : "application/octet-stream"));
	if (text)
		buf_puts(d->out, "; charset=utf-8");
	put_file_name(d, "name", json_object_get(part, "name"));
	buf_puts(d->out, "\r\n");
	put_disposition(d, part, is_file);
	if (json_is_string(cid)) {
		buf_puts(d->out, "Content-ID: <");
		put_plain(d, text_of_json(cid));
		buf_puts(d->out, ">\r\n");
	}
	if (!text) {
		put_octets(d, text_of_json(json_object_get(part, "blobId")));
		return;
	}
	buf_puts(d->out, "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
	put_quoted(d, text_of_json(json_object_get(text, "value")));
}

/* Begins a multipart; *boundary names it. */
static void begin_multi(struct draft *d, struct view type, unsigned *boundary)
{
	*boundary = ++d->boundaries;
	buf_printf(d->out, "Content-Type: %.*s; boundary=\"%s-%u\"\r\n\r\n", VIEW_FMT(type), d->secret.s, *boundary);
}

static void next_part(struct draft *d, unsigned boundary)
{
	buf_printf(d->out, "--%s-%u\r\n", d->secret.s, boundary);
}

static void end_multi(struct draft *d, unsigned boundary)
{
	buf_printf(d->out, "--%s-%u--\r\n", d->secret.s, boundary);
}

static void put_structure(struct draft *d, const json_t *part, int depth)
{
	const struct view type = type_of(part, "");
	const json_t *inside = json_object_get(part, "subParts"), *one;
	unsigned boundary;
	size_t i;

	if (!view_starts_nocase(type, VIEW("multipart/"))) {
		put_leaf(d, part, NULL, false);
		return;
	}
	if (depth > 20) {
		fail(d, "invalidProperties", "bodyStructure is too deep");
		return;
	}
	begin_multi(d, type, &boundary);
	json_array_foreach(inside, i, one)
	{
		next_part(d, boundary);
		put_structure(d, one, depth + 1);
	}
	end_multi(d, boundary);
}

/* The text in one form, or in both. */
static void put_texts(struct draft *d, const json_t *text, const json_t *html)
{
	unsigned boundary = 0;

	if (text && html)
		begin_multi(d, VIEW("multipart/alternative"), &boundary);
	if (boundary)
		next_part(d, boundary);
	if (text)
		put_leaf(d, text, "text/plain", false);
	if (boundary)
		next_part(d, boundary);
	if (html)
		put_leaf(d, html, "text/html", false);
	if (boundary)
		end_multi(d, boundary);
}

static void put_body(struct draft *d)
{
	const json_t *text = json_array_get(json_object_get(d->asked, "textBody"), 0),
		     *html = json_array_get(json_object_get(d->asked, "htmlBody"), 0),
		     *files = json_object_get(d->asked, "attachments"), *file;
	unsigned boundary = 0;
	size_t i;

	if (json_array_size(files) > 0) {
		begin_multi(d, VIEW("multipart/mixed"), &boundary);
		next_part(d, boundary);
	}
	if (text || html)
		put_texts(d, text, html);
	else
		buf_puts(d->out, "Content-Type: text/plain; charset=utf-8\r\n\r\n\r\n");
	if (json_array_size(files) == 0)
		return;
	json_array_foreach(files, i, file)
	{
		next_part(d, boundary);
		put_leaf(d, file, NULL, true);
	}
	end_multi(d, boundary);
}

/* A client that asks again, since it has not heard the answer, gets the same body: so it is known that the message has
 * been sent (intake/repeats.h). */
static void find_secret(struct draft *d)
{
	char *text = json_dumps(d->asked, JSON_COMPACT | JSON_SORT_KEYS);
	const struct oid sum = object_id(OBJECT_BLOB, view_str(text));

	d->secret = oid_hex(&sum);
	free(text);
}

json_t *draft_write(struct call *c, const json_t *asked, struct buf *out)
{
	struct draft d = { .call = c, .asked = asked, .out = out };
	json_t *wrong = draft_check(asked);

	if (wrong)
		return wrong;
	find_secret(&d);
	put_header(&d);
	if (json_object_get(asked, "bodyStructure"))
		put_structure(&d, json_object_get(asked, "bodyStructure"), 0);
	else
		put_body(&d);
	if (!buf_fits(out))
		fail(&d, "tooLarge", "the message is too large");
	return d.error;
}
