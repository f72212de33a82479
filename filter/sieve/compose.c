#include "filter/sieve/compose.h"

#include <time.h>

#include "filter/sieve/sieve.h"
#include "lib/base/calendar.h"

#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "mime/encode.h"
#include "mime/field.h"

#define LINE_MAX_OCTETS 76u  /* the preferred length of a header line (RFC 5322 2.1.1) */
#define WORD_OCTETS     39u  /* of text in one encoded word */
#define REFERENCES_MAX  900u /* bytes of References that a reply repeats; ours */

/* Header. ---------------------------------------------------------------------------------------------------------- */

static bool is_break(uint8_t c)
{
	return c == '\r' || c == '\n' || c == '\t' || c == ' ';
}

/* Keeps spaces, turns a line break into one space, and folds before a word that would overflow the line. */
static void put_folded(struct buf *out, size_t column, struct view text)
{
	while (text.len) {
		size_t blanks = 0, len;

		while (blanks < text.len && is_break(text.at[blanks]))
			blanks++;
		len = blanks;
		while (len < text.len && !is_break(text.at[len]))
			len++;
		if (blanks > 0 && len > blanks && column + len > LINE_MAX_OCTETS) {
			buf_puts(out, "\r\n");
			column = 0;
		}
		if (view_find(view_sub(text, 0, blanks), 0, '\n') < blanks)
			buf_putc(out, ' ');
		else
			for (size_t i = 0; i < blanks; i++)
				buf_putc(out, ' ');
		buf_put(out, view_sub(text, blanks, len - blanks));
		column += len;
		text = view_from(text, len);
	}
}

/* True if the text needs no encoding in a header.  That includes encoded words, which clients write into scripts. */
static bool is_plain(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if ((text.at[i] < ' ' && !is_break(text.at[i])) || text.at[i] >= 0x7f)
			return false;
	return true;
}

void compose_words(struct buf *out, size_t column, struct view text)
{
	const char *between = "";

	if (is_plain(text)) {
		put_folded(out, column, text);
		return;
	}
	while (text.len) {
		struct view piece = view_head(text, WORD_OCTETS);

		if (piece.len == 0)
			piece = view_sub(text, 0, 1);
		buf_printf(out, "%s=?utf-8?B?", between);
		buf_base64(out, piece);
		buf_puts(out, "?=");
		between = "\r\n ";
		text = view_from(text, piece.len);
	}
}

size_t compose_date(char *to, size_t room, int64_t unix_s, int zone_min)
{
	unsigned zone = (unsigned)(zone_min < 0 ? -zone_min : zone_min);
	struct tm tm = { 0 };
	int n;

	(void)gmtime_r(&(time_t){ unix_s + (int64_t)zone_min * 60 }, &tm);
	n = snprintf(to, room, "%s, %02d %s %04d %02d:%02d:%02d %c%02u%02u", calendar_weekday_name(tm.tm_wday),
		     tm.tm_mday, calendar_month_name(tm.tm_mon), tm.tm_year + 1900, tm.tm_hour, tm.tm_min, tm.tm_sec,
		     zone_min < 0 ? '-' : '+', zone / 60, zone % 60);
	return n > 0 && (size_t)n < room ? (size_t)n : 0;
}

/* Appends an address whose display name may be non-ASCII: "Ida Müller" <ida@example.org>. */
static void put_from(struct buf *out, struct view from)
{
	size_t angle = from.len;
	struct view name;

	while (angle > 0 && from.at[angle - 1] != '<')
		angle--;
	if (view_is_ascii(from) || angle == 0) {
		put_folded(out, 6, from);
		return;
	}
	name = view_trim(view_sub(from, 0, angle - 1));
	if (name.len > 1 && name.at[0] == '"' && name.at[name.len - 1] == '"')
		name = view_sub(name, 1, name.len - 2);
	if (view_is_ascii(name)) {
		put_folded(out, 6, from); /* an address in UTF-8 (RFC 6532) */
		return;
	}
	compose_words(out, 6, name);
	buf_puts(out, "\r\n <");
	put_folded(out, 2, view_from(from, angle));
}

/* Body. ------------------------------------------------------------------------------------------------------------ */

struct view text_lines(struct view text, struct arena *arena)
{
	size_t len = text.len, at = 0;
	uint8_t *to;

	for (size_t i = 0; i < text.len; i++)
		len += text.at[i] == '\n';
	to = arena_room(arena, len + 1);
	for (size_t i = 0; i < text.len; i++) {
		if (text.at[i] == '\n' && (i == 0 || text.at[i - 1] != '\r'))
			to[at++] = '\r';
		to[at++] = text.at[i];
	}
	return view_of(to, at);
}

static bool needs_encoding(struct view text)
{
	for (size_t at = 0, end; at < text.len; at = end + 1) {
		end = view_find(text, at, '\n');
		if (end - at > SMTP_COMMAND_LINE_MAX)
			return true;
	}
	return !view_is_ascii(text);
}

static void put_text(struct buf *out, struct view text)
{
	bool encoded = needs_encoding(text);

	buf_printf(out, "Content-Type: text/plain; charset=%s\r\n", view_is_ascii(text) ? "us-ascii" : "utf-8");
	if (encoded)
		buf_puts(out, "Content-Transfer-Encoding: quoted-printable\r\n");
	buf_puts(out, "\r\n");
	if (encoded)
		encode_quoted_printable(text, false, out);
	else
		buf_put(out, text);
}

/* The original message. -------------------------------------------------------------------------------------------- */

/* Sets `out` to the unfolded raw value of the first header field of this name; or to empty. */
static void find_field(struct view message, struct view name, struct buf *out)
{
	struct view header = view_sub(message, 0, MIME_HEADER_MAX);
	struct field f;
	size_t at = 0;

	buf_clear(out);
	while (out->len == 0 && field_next(header, &at, &f))
		if (view_equal_nocase(f.name, name))
			field_unfold(f.value, out);
}

/* RFC 5322 3.6.4 */
static void put_references(struct buf *out, struct view message)
{
	struct buf id, before;

	buf_init(&id, MIME_HEADER_MAX);
	buf_init(&before, MIME_HEADER_MAX);
	find_field(message, VIEW("message-id"), &id);
	find_field(message, VIEW("references"), &before);
	if (before.len == 0)
		find_field(message, VIEW("in-reply-to"), &before);
	if (before.len + id.len > REFERENCES_MAX || !is_plain(buf_view(&before)))
		buf_clear(&before);
	if (id.len && id.len <= REFERENCES_MAX && id.at[0] == '<' && is_plain(buf_view(&id))) {
		buf_puts(out, "In-Reply-To: ");
		buf_put(out, buf_view(&id));
		buf_puts(out, "\r\nReferences: ");
		put_folded(out, 12, buf_view(&before));
		buf_puts(out, before.len ? "\r\n " : "");
		buf_put(out, buf_view(&id));
		buf_puts(out, "\r\n");
	}
	buf_finish(&before);
	buf_finish(&id);
}

void sieve_compose(const struct sieve_action *a, const struct sieve_input *in, struct view message_id, struct buf *out)
{
	char date[48];

	(void)compose_date(date, sizeof(date), in->unix_s, in->zone_min);
	buf_puts(out, a->kind == SIEVE_VACATION ? "Auto-Submitted: auto-replied\r\nPrecedence: bulk\r\n"
						: "Auto-Submitted: auto-notified");
	if (a->kind == SIEVE_NOTIFY) {
		buf_puts(out, "; owner-email=\"");
		buf_put(out, in->n_addresses ? in->addresses[0] : in->to);
		buf_puts(out, "\"\r\n");
	}
	buf_printf(out, "Date: %s\r\nFrom: ", date);
	put_from(out, a->from);
	buf_puts(out, "\r\nTo: ");
	put_folded(out, 4, a->kind == SIEVE_VACATION ? a->person : a->to);
	buf_puts(out, "\r\nSubject: ");
	compose_words(out, 9, a->subject);
	buf_puts(out, "\r\nMessage-ID: ");
	buf_put(out, message_id);
	buf_puts(out, "\r\n");
	put_references(out, in->message);
	buf_put(out, a->fields);
	buf_puts(out, "MIME-Version: 1.0\r\n");
	if (a->is_mime)
		buf_put(out, a->text);
	else
		put_text(out, a->text);
}
