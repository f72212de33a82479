#include "jmapd/draft.h"

#include <stdio.h>
#include <stdlib.h>

#include "filter/sieve/compose.h"
#include "jmapd/header_forms.h"
#include "lib/base/percent.h"
#include "mime/encode.h"
#include "mime/lines.h"

#include "lib/base/banned.h"

#define LINE_MAX_OCTETS 76u /* RFC 2045 6.7, 6.8 */

struct draft {
	struct call *call;
	const json_t *asked;
	struct buf *out;
	json_t *error;
	unsigned boundaries;
	struct oid_hex secret; /* boundary prefix: a hash of all parts, so no part's author can predict it */
};

/* Header fields. --------------------------------------------------------------------------------------------------- */

/* Appends text with control characters replaced by spaces, so that it cannot end the line. */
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

/* Appends a name as a quoted string, or as encoded words if it is not ASCII. */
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

static void put_addresses(struct draft *d, const json_t *value)
{
	for (size_t i = 0; i < json_array_size(value); i++) {
		const json_t *one = json_array_get(value, i);
		const struct view called = text_of_json(json_object_get(one, "name"));

		buf_puts(d->out, i ? ",\r\n " : " ");
		if (called.len > 0)
			put_name(d, called);
		buf_puts(d->out, called.len > 0 ? " <" : "<");
		put_plain(d, text_of_json(json_object_get(one, "email")));
		buf_putc(d->out, '>');
	}
}

static void put_groups(struct draft *d, const json_t *value)
{
	const char *between = "";

	for (size_t i = 0; i < json_array_size(value); i++) {
		const struct view called = text_of_json(json_object_get(json_array_get(value, i), "name"));
		const json_t *addresses = json_object_get(json_array_get(value, i), "addresses");

		if (called.len == 0 && json_array_size(addresses) == 0)
			continue;
		buf_puts(d->out, between);
		between = ",\r\n";
		if (called.len > 0) {
			buf_putc(d->out, ' ');
			put_name(d, called);
			buf_puts(d->out, view_is_ascii(called) ? ":" : " :"); /* RFC 2047 5 (3) */
		}
		put_addresses(d, addresses);
		buf_puts(d->out, called.len > 0 ? ";" : "");
	}
}

/* Appends each value in angle brackets. */
static void put_enclosed(struct draft *d, const json_t *value, const char *between)
{
	for (size_t i = 0; i < json_array_size(value); i++) {
		buf_printf(d->out, "%s <", i ? between : "");
		put_plain(d, text_of_json(json_array_get(value, i)));
		buf_putc(d->out, '>');
	}
}

/* A NULL `value` means the current time. */
static void put_date(struct draft *d, const json_t *value)
{
	int64_t when = clock_unix_s(d->call->host->clock);
	int zone_min = 0;
	char date[64];

	(void)date_of_json(value, &when, &zone_min);
	buf_putc(d->out, ' ');
	buf_put(d->out, view_of(date, compose_date(date, sizeof(date), when, zone_min)));
}

/* Keeps folding and removes all other line breaks, which would start a new header field or the body. */
static void put_raw(struct draft *d, struct view text)
{
	bool is_first = true;

	while (text.len > 0) {
		const size_t end = view_search(text, 0, VIEW("\r\n"));
		const struct view line = view_sub(text, 0, end);
		const bool is_indented = view_starts(line, VIEW(" ")) || view_starts(line, VIEW("\t"));

		if (view_trim(line).len > 0) {
			buf_puts(d->out, !is_indented ? " " : is_first ? "" : "\r\n");
			for (size_t i = 0; i < line.len; i++)
				buf_putc(d->out, (line.at[i] < ' ' && line.at[i] != '\t') || line.at[i] == 0x7f
							 ? ' '
							 : line.at[i]);
			is_first = false;
		}
		text = view_from(text, line.len + 2);
	}
}

/* Appends a header field without its CRLF. */
static void begin_field(struct draft *d, const struct header_property *name, const json_t *value)
{
	buf_printf(d->out, "%.*s:", VIEW_FMT(name->field));
	switch (name->form) {
	case HEAD_RAW:
		put_raw(d, text_of_json(value));
		break;
	case HEAD_TEXT:
		buf_putc(d->out, ' ');
		put_words(d, name->field.len + 2, text_of_json(value));
		break;
	case HEAD_ADDRESSES:
		put_addresses(d, value);
		break;
	case HEAD_GROUPS:
		put_groups(d, value);
		break;
	case HEAD_IDS:
		put_enclosed(d, value, "\r\n");
		break;
	case HEAD_DATE:
		put_date(d, value);
		break;
	case HEAD_URLS:
		put_enclosed(d, value, ",\r\n");
		break;
	}
}

static void put_field(struct draft *d, const struct header_property *name, const json_t *value)
{
	if (json_is_null(value) || (json_is_array(value) && json_array_size(value) == 0))
		return;
	begin_field(d, name, value);
	buf_puts(d->out, "\r\n");
}

/* Appends the header fields of an Email or a part, except Content-Type, to which put_type may add parameters. */
static void put_fields(struct draft *d, const json_t *object)
{
	struct header_property name;
	const char *key;
	json_t *value;

	json_object_foreach((json_t *)object, key, value) {
		if (!header_property_parse(key, &name) || view_equal_nocase(name.field, VIEW("Content-Type")))
			continue;
		if (!name.all)
			put_field(d, &name, value);
		for (size_t i = 0; name.all && i < json_array_size(value); i++)
			put_field(d, &name, json_array_get(value, i));
	}
}

static void put_message_id(struct draft *d)
{
	struct directory *directory = d->call->host->directory(d->call->host);
	const struct view user = directory_address(directory, d->call->host->user);
	uint8_t octets[16];

	d->call->host->rng->fill(d->call->host->rng, octets, sizeof(octets));
	buf_puts(d->out, "Message-ID: <");
	buf_hex(d->out, view_of(octets, sizeof(octets)));
	buf_putc(d->out, '@');
	put_plain(d, view_from(user, view_find(user, 0, '@') + 1));
	buf_puts(d->out, ">\r\n");
	directory_unref(&directory);
}

static bool is_given(const struct draft *d, struct view field)
{
	return draft_find_field(d->asked, field) || draft_find_field(draft_top_part(d->asked), field);
}

static void put_header(struct draft *d)
{
	if (!is_given(d, VIEW("Date"))) {
		buf_puts(d->out, "Date:");
		put_date(d, NULL);
		buf_puts(d->out, "\r\n");
	}
	if (!is_given(d, VIEW("Message-ID")))
		put_message_id(d);
	put_fields(d, d->asked);
	buf_puts(d->out, "MIME-Version: 1.0\r\n");
}

/* Parts. ----------------------------------------------------------------------------------------------------------- */

static void put_base64(struct draft *d, struct view octets)
{
	buf_puts(d->out, "Content-Transfer-Encoding: base64\r\n\r\n");
	encode_base64(octets, true, d->out);
}

/* Quoted-printable (RFC 2045 6.7).  LF or CRLF ends a line.  The CRLF before a boundary belongs to the boundary.  If no
 * boundary follows, the message must still end with CRLF: a soft line break is added if the text has none. */
static void put_quoted(struct draft *d, struct view text)
{
	struct buf lines;

	buf_init(&lines, SIZE_MAX);
	for (size_t i = 0; i < text.len; i++) {
		if (text.at[i] == '\n' && (i == 0 || text.at[i - 1] != '\r'))
			buf_putc(&lines, '\r');
		buf_putc(&lines, text.at[i]);
	}
	buf_puts(d->out, "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
	encode_quoted_printable(buf_view(&lines), d->boundaries == 0, d->out);
	if (d->boundaries > 0)
		buf_puts(d->out, "\r\n");
	buf_finish(&lines);
}

/* RFC 2045 5.1 */
static bool is_token(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] <= ' ' || text.at[i] >= 0x7f || strchr("()<>@,;:\\\"/[]?=", text.at[i]))
			return false;
	return text.len > 0;
}

/* Returns the part's "type/subtype" if it is valid in a header, else `otherwise`. */
static struct view type_of(const json_t *part, const char *otherwise)
{
	const struct view type = text_of_json(json_object_get(part, "type"));
	struct view subtype = type;

	return is_token(view_cut(&subtype, '/')) && is_token(subtype) ? type : view_str(otherwise);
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
	percent_encode(d->out, text, "!#$&+-.^_`{|}~");
}

/* Appends Content-Disposition.  `is_file`: the default is "attachment". */
static void put_disposition(struct draft *d, const json_t *part, bool is_file)
{
	const struct view wanted = text_of_json(json_object_get(part, "disposition"));

	if ((!wanted.at && !is_file) || draft_find_field(part, VIEW("Content-Disposition")))
		return;
	buf_puts(d->out, "Content-Disposition: ");
	buf_put(d->out, is_token(wanted) ? wanted : VIEW("attachment"));
	put_file_name(d, "filename", json_object_get(part, "name"));
	buf_puts(d->out, "\r\n");
}

/* Appends a part's header fields, except its type and transfer encoding. */
static void put_part_fields(struct draft *d, const json_t *part, bool is_file)
{
	const json_t *cid = draft_get(part, "cid"), *location = draft_get(part, "location"),
		     *languages = json_object_get(part, "language");

	put_fields(d, part);
	put_disposition(d, part, is_file);
	if (cid) {
		buf_puts(d->out, "Content-ID: <");
		put_plain(d, text_of_json(cid));
		buf_puts(d->out, ">\r\n");
	}
	for (size_t i = 0; i < json_array_size(languages); i++) {
		buf_puts(d->out, i ? ", " : "Content-Language: ");
		put_plain(d, text_of_json(json_array_get(languages, i)));
		buf_puts(d->out, i + 1 == json_array_size(languages) ? "\r\n" : "");
	}
	if (location) {
		buf_puts(d->out, "Content-Location: ");
		put_plain(d, text_of_json(location));
		buf_puts(d->out, "\r\n");
	}
}

/* Appends the Content-Type of a leaf, and returns true for a text type.  `value`: the part's text from bodyValues, or
 * VIEW_NONE.  `otherwise`: the default type. */
static bool put_type(struct draft *d, const json_t *part, struct view value, const char *otherwise)
{
	const char *own = draft_find_field(part, VIEW("Content-Type"));
	const struct view type = own ? view_trim(text_of_json(json_object_get(part, own))) : type_of(part, otherwise);
	const bool is_text = view_starts_nocase(type, VIEW("text/"));
	struct view charset = text_of_json(json_object_get(part, "charset"));

	buf_puts(d->out, "Content-Type:");
	put_raw(d, type);
	if (value.at && is_text)
		charset = view_is_ascii(value) ? VIEW("us-ascii") : VIEW("utf-8");
	if (is_token(charset))
		buf_printf(d->out, "; charset=%.*s", VIEW_FMT(charset));
	put_file_name(d, "name", json_object_get(part, "name"));
	buf_puts(d->out, "\r\n");
	return is_text;
}

/* Adds a blob id to the blobNotFound error (RFC 8621 4.6). */
static void note_lacking(struct draft *d, struct view blob_id)
{
	if (!d->error)
		d->error = json_pack("{s:s, s:[]}", "type", "blobNotFound", "notFound");
	(void)json_array_append_new(json_object_get(d->error, "notFound"), json_of_text(blob_id));
}

/* True if the data is valid 8bit data, and so needs no encoding (RFC 2045 2.8). */
static bool is_lines(struct view octets)
{
	if (octets.len == 0 || octets.at[octets.len - 1] != '\n')
		return false;
	while (octets.len > 0) {
		const struct view line = view_cut(&octets, '\n');

		if (line.len == 0 || line.len > LINE_LEN_MAX + 1 || view_find(line, 0, '\r') != line.len - 1 ||
		    view_find(line, 0, '\0') < line.len)
			return false;
	}
	return true;
}

/* An attached message must not be encoded (RFC 2046 5.2.1): many mail clients would not open it. */
static void put_message(struct draft *d, struct view octets)
{
	buf_puts(d->out, view_is_ascii(octets) ? "\r\n" : "Content-Transfer-Encoding: 8bit\r\n\r\n");
	buf_put(d->out, octets);
	if (d->boundaries > 0)
		buf_puts(d->out, "\r\n");
}

static void put_octets(struct draft *d, struct view blob_id, bool is_message)
{
	struct buf octets;
	struct failure why;
	enum fail f;

	buf_init(&octets, MESSAGE_LEN_MAX);
	f = jmap_download(d->call->host, blob_id, &octets, &why);
	if (f == FAIL_LATER && !d->error)
		d->error = set_error("serverUnavailable", why.text);
	else if (f != FAIL_NONE && f != FAIL_LATER)
		note_lacking(d, blob_id);
	if (is_message && is_lines(buf_view(&octets)))
		put_message(d, buf_view(&octets));
	else
		put_base64(d, buf_view(&octets));
	buf_finish(&octets);
}

/* Appends a leaf from bodyValues, an upload or a blob of another message.  `type`: the default type. */
static void put_leaf(struct draft *d, const json_t *part, const char *type, bool is_file)
{
	const char *part_id = json_string_value(json_object_get(part, "partId"));
	const json_t *given = part_id ? json_object_get(json_object_get(d->asked, "bodyValues"), part_id) : NULL;
	const struct view value = text_of_json(json_object_get(given, "value"));
	bool is_text;

	put_part_fields(d, part, is_file);
	is_text = put_type(d, part, value, type ? type : given ? "text/plain" : "application/octet-stream");
	if (!given)
		put_octets(d, text_of_json(json_object_get(part, "blobId")),
			   view_equal_nocase(type_of(part, ""), VIEW("message/rfc822")));
	else if (is_text)
		put_quoted(d, value);
	else if (view_starts_nocase(type_of(part, ""), VIEW("message/")) && is_lines(value))
		put_message(d, value);
	else
		put_base64(d, value);
}

/* Begins a multipart, and sets *boundary to its number. */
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

/* Begins a multipart/report, whose report-type is the subtype of its second part (RFC 6522 3). */
static void begin_report(struct draft *d, const json_t *parts, unsigned *boundary)
{
	struct view subtype = type_of(json_array_get(parts, 1), "text/plain");
	struct buf type;

	(void)view_cut(&subtype, '/');
	buf_init(&type, SIZE_MAX);
	buf_printf(&type, "multipart/report; report-type=%.*s", VIEW_FMT(subtype));
	begin_multi(d, buf_view(&type), boundary);
	buf_finish(&type);
}

static void put_structure(struct draft *d, const json_t *part, bool is_file)
{
	const struct view type = type_of(part, "");
	const json_t *inside = json_object_get(part, "subParts"), *one;
	unsigned boundary;
	size_t i;

	if (!view_starts_nocase(type, VIEW("multipart/"))) {
		put_leaf(d, part, NULL, is_file);
		return;
	}
	put_part_fields(d, part, is_file);
	if (view_equal_nocase(type, VIEW("multipart/report")))
		begin_report(d, inside, &boundary);
	else
		begin_multi(d, type, &boundary);
	json_array_foreach(inside, i, one) {
		next_part(d, boundary);
		put_structure(d, one, false);
	}
	end_multi(d, boundary);
}

/* Appends the plain text, the HTML, or both as multipart/alternative. */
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
		buf_printf(d->out, "Content-Type: text/plain\r\n\r\n%s", boundary ? "\r\n" : "");
	if (json_array_size(files) == 0)
		return;
	json_array_foreach(files, i, file) {
		next_part(d, boundary);
		put_structure(d, file, true);
	}
	end_multi(d, boundary);
}

/* Derives the boundary from the request.  A client that retries after a lost response thus gets the same body, and the
 * duplicate submission is detected (node/delivery/submit_dedup.h). */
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
	const json_t *structure = draft_get(asked, "bodyStructure");

	find_secret(&d);
	put_header(&d);
	if (structure)
		put_structure(&d, structure, false);
	else
		put_body(&d);
	return d.error || buf_fits(out) ? d.error : set_error("tooLarge", "the message is too large");
}
