#include "smtpd/complete.h"

#include "mime/field.h"
#include "smtpd/trace.h"

#include "base/banned.h"

#define LINE_MAX_LEN 998u /* octets without CRLF; RFC 5322 2.1.1 */

/* "From ada Wed Dec 23 …", as mailbox files have it, may stand before a header. */
static bool begins_with_text(struct view message)
{
	struct field f;
	size_t at = 0;

	return field_next(message, &at, &f) && f.name.len == 0 && !view_starts(f.whole, VIEW("From ")) &&
	       !view_starts(f.whole, VIEW(">From "));
}

struct view smtp_complete_header(struct view message)
{
	return begins_with_text(message) ? VIEW_NONE : message;
}

void smtp_complete_hide(struct buf *message)
{
	struct view all = smtp_complete_header(buf_view(message));
	size_t at = 0, kept = 0;
	struct field f;

	while (field_next(all, &at, &f)) {
		if (view_equal_nocase(f.name, VIEW("Bcc")) || view_equal_nocase(f.name, VIEW("Resent-Bcc")))
			continue;
		if (message->at + kept != f.whole.at)
			memmove(message->at + kept, f.whole.at, f.whole.len);
		kept += f.whole.len;
	}
	if (kept == at)
		return;
	memmove(message->at + kept, message->at + at, message->len - at);
	message->len -= at - kept;
}

static bool is_blank(uint8_t c)
{
	return c == ' ' || c == '\t';
}

/* Where to fold a line that does not end in a blank, so that at most `room` octets stay: before a blank, which changes
 * nothing; else behind the end of an address or id.  Both parts have more than blanks.  0: nowhere. */
static size_t find_fold(struct view line, size_t room)
{
	size_t behind = 0;

	for (size_t at = room; at > 0; at--) {
		if (is_blank(line.at[at - 1]))
			continue;
		if (is_blank(line.at[at]))
			return at;
		if (behind == 0 && (line.at[at - 1] == ',' || (line.at[at - 1] == '>' && line.at[at] == '<')))
			behind = at;
	}
	return behind;
}

static void put_folded(struct view whole, struct buf *out)
{
	size_t room = LINE_MAX_LEN, len = whole.len, at;
	struct view line;

	while (len > 0 && is_blank(whole.at[len - 1]))
		len--;
	line = view_sub(whole, 0, len);
	while (line.len > room && (at = find_fold(line, room)) > 0) {
		buf_put(out, view_sub(line, 0, at));
		line = view_from(line, at);
		buf_puts(out, is_blank(line.at[0]) ? "\r\n" : "\r\n ");
		room = LINE_MAX_LEN - !is_blank(line.at[0]);
	}
	buf_put(out, line);
	buf_put(out, view_from(whole, len));
}

void smtp_complete_fold(struct buf *message)
{
	struct view all = smtp_complete_header(buf_view(message));
	struct field f;
	struct buf made;
	size_t len = 0;

	while (field_next(all, &len, &f))
		continue;
	buf_init(&made, message->max);
	for (struct view rest = view_sub(all, 0, len); rest.len > 0;) {
		size_t end = view_search(rest, 0, VIEW("\r\n"));
		struct view line = view_sub(rest, 0, end);

		put_folded(line, &made);
		buf_put(&made, view_sub(rest, line.len, 2));
		rest = view_from(rest, line.len + 2);
	}
	if (made.len > len)
		buf_put(&made, view_from(all, len));
	if (made.len > message->len && buf_fits(&made)) {
		buf_clear(message);
		buf_put(message, buf_view(&made));
	}
	buf_finish(&made);
}

bool smtp_complete_is_bare_text(struct view message)
{
	struct field f;
	size_t at = 0;

	while (field_next(message, &at, &f))
		if (f.name.len > 0)
			return false;
	return begins_with_text(message);
}

static bool has_field(struct view message, struct view name)
{
	struct field f;
	size_t at = 0;

	while (field_next(message, &at, &f))
		if (view_equal_nocase(f.name, name))
			return true;
	return false;
}

void smtp_complete_put(struct buf *out, struct view message, const struct smtp_completion *c)
{
	struct view header = smtp_complete_header(message);

	if (!has_field(header, VIEW("From"))) {
		buf_puts(out, "From: ");
		buf_put(out, c->from);
		buf_puts(out, "\r\n");
	}
	if (!has_field(header, VIEW("Date"))) {
		buf_puts(out, "Date: ");
		smtp_date_put(out, c->unix_s);
		buf_puts(out, "\r\n");
	}
	if (!has_field(header, VIEW("Message-ID"))) {
		buf_puts(out, "Message-ID: <");
		buf_put(out, c->id);
		buf_putc(out, '@');
		buf_put(out, c->hostname);
		buf_puts(out, ">\r\n");
	}
	if (header.len < message.len)
		buf_puts(out, "\r\n");
}
