#include "node/delivery/webhook_payload.h"

#include "jmapd/body.h"
#include "jmapd/header_forms.h"
#include "lib/base/limits.h"
#include "mime/field.h"
#include "mime/html.h"
#include "mime/text.h"
#include "mime/words.h"

#include "lib/base/banned.h"

#define PIECE_LEN (48u << 10) /* bytes that are converted at once; a multiple of 3, for base64 */

struct payload_writer {
	const struct webhook_payload *payload;
	struct body body;
	struct view header;
	struct buf out;
	bool is_after_cr; /* in a text: a CR was held back */
};

/* JSON. ------------------------------------------------------------------------------------------------------------ */

static void flush(struct payload_writer *w, size_t min_len)
{
	if (w->out.len < min_len)
		return;
	w->payload->take(w->payload->ctx, buf_view(&w->out));
	buf_clear(&w->out);
}

static int take_dumped(const char *text, size_t len, void *writer)
{
	struct payload_writer *w = writer;

	buf_put(&w->out, view_of(text, len));
	flush(w, PIECE_LEN);
	return 0;
}

/* Writes `before`, then the value, whose reference it consumes; NULL is null. */
static void put_value(struct payload_writer *w, const char *before, json_t *value)
{
	buf_puts(&w->out, before);
	(void)json_dump_callback(value ? value : json_null(), take_dumped, w,
				 JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(6));
	json_decref(value);
}

static void put_base64(struct payload_writer *w, struct view bytes)
{
	buf_putc(&w->out, '"');
	for (; bytes.len > 0; bytes = view_from(bytes, PIECE_LEN)) {
		buf_base64(&w->out, view_sub(bytes, 0, PIECE_LEN));
		flush(w, PIECE_LEN);
	}
	buf_putc(&w->out, '"');
}

/* Returns the length of the initial characters that stand for themselves in a string. */
static size_t plain_len(struct view text)
{
	size_t at = 0, len = 1;

	while (len > 0 && at < text.len && text.at[at] >= ' ' && text.at[at] != '"' && text.at[at] != '\\') {
		len = text.at[at] < 0x80 ? 1 : view_char(view_from(text, at));
		at += len;
	}
	return at;
}

/* Writes a piece of a string.  CRLF becomes LF; NUL, which many databases refuse, and invalid UTF-8 become U+FFFD. */
static void put_escaped(struct payload_writer *w, struct view text)
{
	while (text.len > 0) {
		const size_t len = plain_len(text);
		const uint8_t c = text.at[0];

		if (w->is_after_cr && c != '\n')
			buf_puts(&w->out, "\\r");
		w->is_after_cr = c == '\r';
		if (len > 0)
			buf_put(&w->out, view_sub(text, 0, len));
		else if (c == '\0' || c >= 0x80)
			buf_puts(&w->out, "\xef\xbf\xbd");
		else if (c == '\n')
			buf_puts(&w->out, "\\n");
		else if (c == '"' || c == '\\')
			buf_puts(&w->out, c == '"' ? "\\\"" : "\\\\");
		else if (c != '\r')
			buf_printf(&w->out, "\\u%04x", c);
		text = view_from(text, len > 0 ? len : 1);
	}
	flush(w, PIECE_LEN);
}

/* The header. ------------------------------------------------------------------------------------------------------ */

static json_t *header_property(const struct payload_writer *w, const char *property)
{
	json_t *value = NULL;

	(void)header_property_get(w->header, property, &value);
	return value;
}

static void put_list(struct payload_writer *w, const char *before, const char *property)
{
	json_t *list = header_property(w, property);

	put_value(w, before, json_is_array(list) ? list : json_array());
}

static void put_first(struct payload_writer *w, const char *before, const char *property)
{
	json_t *list = header_property(w, property);

	put_value(w, before, json_incref(json_array_get(list, 0)));
	json_decref(list);
}

static void put_fields(struct payload_writer *w)
{
	const char *before = "{\"name\":";
	struct buf line, text;
	struct field f;

	buf_init(&line, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	buf_puts(&w->out, ",\"headers\":[");
	for (size_t at = 0; field_next(w->header, &at, &f);) {
		if (f.name.len == 0)
			continue;
		buf_clear(&line);
		buf_clear(&text);
		field_unfold(f.value, &line);
		words_decode(buf_view(&line), &text);
		put_value(w, before, json_of_text(f.name));
		put_value(w, ",\"value\":", json_of_text(buf_view(&text)));
		buf_putc(&w->out, '}');
		before = ",{\"name\":";
	}
	buf_putc(&w->out, ']');
	buf_finish(&line);
	buf_finish(&text);
}

static void put_header(struct payload_writer *w)
{
	put_first(w, ",\"from\":", "from");
	put_list(w, ",\"to\":", "to");
	put_list(w, ",\"cc\":", "cc");
	put_list(w, ",\"reply_to\":", "replyTo");
	put_value(w, ",\"subject\":", header_property(w, "subject"));
	put_value(w, ",\"date\":", header_property(w, "sentAt"));
	put_first(w, ",\"message_id\":", "messageId");
	put_list(w, ",\"in_reply_to\":", "inReplyTo");
	put_list(w, ",\"references\":", "references");
	put_fields(w);
}

/* Our own results. ------------------------------------------------------------------------------------------------- */

static json_t *verdict_of(const struct auth_record *r, const char *method)
{
	const struct view verdict = auth_record_verdict(r, method);

	return verdict.len > 0 ? json_of_text(verdict) : json_null();
}

/* Returns the value of the X-Spam-Status that this cluster added: it stands above all Received fields. */
static struct view find_spam_status(const struct payload_writer *w)
{
	const struct auth_record *auth = &w->payload->auth;
	struct field f;

	for (size_t at = 0; auth->results.len > 0 && field_next(w->header, &at, &f);) {
		if (view_equal_nocase(f.name, VIEW("Received")))
			break;
		if (view_equal_nocase(f.name, VIEW("X-Spam-Status")))
			return f.value;
	}
	return VIEW_NONE;
}

/* Returns what follows `key` in the value that score_put writes; empty if it is not there. */
static struct view after_key(struct view status, struct view key)
{
	const size_t at = view_search(status, 0, key);

	return at == SIZE_MAX ? VIEW_NONE : view_from(status, at + key.len);
}

static json_t *spam_of(const struct payload_writer *w)
{
	json_t *tests = json_array(), *score = NULL;
	struct view number, names;
	struct buf status;

	buf_init(&status, SIZE_MAX);
	field_unfold(find_spam_status(w), &status);
	number = after_key(buf_view(&status), VIEW("score="));
	number = view_cut(&number, ' ');
	if (number.len > 0)
		score = json_loadb((const char *)number.at, number.len, JSON_DECODE_ANY, NULL);
	names = after_key(buf_view(&status), VIEW("tests="));
	while (names.len > 0 && !view_equal(names, VIEW("none"))) {
		struct view test = view_trim(view_cut(&names, ','));

		(void)json_array_append_new(tests, json_of_text(view_cut(&test, '=')));
	}
	buf_finish(&status);
	return json_pack("{s:b, s:o?, s:o}", "junk", (int)w->payload->is_junk, "score", score, "tests", tests);
}

static void put_results(struct payload_writer *w)
{
	const struct auth_record *r = &w->payload->auth;

	put_value(w, ",\"authentication\":",
		  json_pack("{s:o, s:o, s:o}", "spf", verdict_of(r, "spf"), "dkim", verdict_of(r, "dkim"), "dmarc",
			    verdict_of(r, "dmarc")));
	put_value(w, ",\"spam\":", spam_of(w));
}

/* The body. -------------------------------------------------------------------------------------------------------- */

/* True if part i belongs into `text` (BODY_TEXT) or `html` (BODY_HTML).  JMAP's lists also have inline images, and
 * stand in for each other. */
static bool is_text_of(const struct body *b, size_t i, enum body_list list)
{
	const struct typed *type = &b->scan.at[i].type;

	return (b->lists[i] & list) && view_equal_nocase(type->type, VIEW("text")) &&
	       view_equal_nocase(type->subtype, list == BODY_TEXT ? VIEW("plain") : VIEW("html"));
}

static void decode_part(const struct body *b, size_t i, struct buf *out)
{
	const struct entity *e = &b->scan.at[i];

	buf_init(out, SIZE_MAX);
	(void)body_decode(e, view_sub(b->scan.message, e->body_at, e->body_len), out);
}

static void put_text_part(struct payload_writer *w, size_t i, enum body_list list)
{
	struct view charset = param_get(&w->body.scan.at[i].type, VIEW("charset"));
	struct buf bytes, text;

	decode_part(&w->body, i, &bytes);
	buf_init(&text, SIZE_MAX);
	text_to_utf8(list == BODY_HTML ? html_charset(charset, buf_view(&bytes)) : charset, buf_view(&bytes), &text);
	buf_finish(&bytes);
	for (struct view rest = buf_view(&text); rest.len > 0; rest = view_from(rest, view_head(rest, PIECE_LEN).len))
		put_escaped(w, view_head(rest, PIECE_LEN));
	buf_finish(&text);
}

/* Writes the parts of that kind as one string, separated by a line break; null if there are none. */
static void put_text(struct payload_writer *w, const char *before, enum body_list list)
{
	bool any = false;

	buf_puts(&w->out, before);
	for (size_t i = 0; i < w->body.scan.n; i++) {
		if (!is_text_of(&w->body, i, list))
			continue;
		buf_puts(&w->out, any ? "\\n" : "\"");
		any = true;
		w->is_after_cr = false;
		put_text_part(w, i, list);
	}
	buf_puts(&w->out, any ? "\"" : "null");
}

static void put_attachment(struct payload_writer *w, size_t i)
{
	json_t *part = body_part(&w->body, i);
	struct buf bytes;

	decode_part(&w->body, i, &bytes);
	put_value(w, "{\"name\":", json_incref(json_object_get(part, "name")));
	put_value(w, ",\"type\":", json_incref(json_object_get(part, "type")));
	put_value(w, ",\"disposition\":", json_incref(json_object_get(part, "disposition")));
	put_value(w, ",\"content_id\":", json_incref(json_object_get(part, "cid")));
	buf_printf(&w->out, ",\"size\":%zu,\"content\":", bytes.len);
	put_base64(w, buf_view(&bytes));
	buf_putc(&w->out, '}');
	buf_finish(&bytes);
	json_decref(part);
}

static void put_attachments(struct payload_writer *w)
{
	const char *separator = "";

	buf_puts(&w->out, ",\"attachments\":[");
	for (size_t i = 0; i < w->body.scan.n; i++) {
		if (!w->body.lists[i] || is_text_of(&w->body, i, BODY_TEXT) || is_text_of(&w->body, i, BODY_HTML))
			continue;
		buf_puts(&w->out, separator);
		put_attachment(w, i);
		separator = ",";
	}
	buf_putc(&w->out, ']');
}

void webhook_payload_write(const struct webhook_payload *p)
{
	struct payload_writer w = { .payload = p };

	buf_init(&w.out, SIZE_MAX);
	body_init(&w.body, p->message, VIEW(""), NULL);
	w.header = view_sub(entity_header(&w.body.scan, &w.body.scan.at[0]), 0, MIME_HEADER_MAX);
	put_value(&w, "{\"type\":\"message.received\",\"timestamp\":", json_of_time(p->received_s));
	put_value(&w, ",\"data\":{\"envelope\":",
		  json_pack("{s:o, s:o}", "from", json_of_text(p->from), "to", json_of_text(p->to)));
	put_header(&w);
	put_results(&w);
	put_text(&w, ",\"text\":", BODY_TEXT);
	put_text(&w, ",\"html\":", BODY_HTML);
	put_attachments(&w);
	buf_printf(&w.out, ",\"size\":%zu,\"raw\":", p->message.len);
	put_base64(&w, p->message);
	buf_puts(&w.out, "}}");
	flush(&w, 1);
	body_finish(&w.body);
	buf_finish(&w.out);
}
