#include "smtpd/complete.h"

#include "lib/base/text.h"
#include "mime/convert.h"
#include "mime/field.h"
#include "smtpd/trace.h"

#include "lib/base/banned.h"

/* True if the message has no header.  An mbox line such as "From ada Wed Dec 23 …" may precede a header. */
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

void smtp_complete_drop_bom(struct buf *message)
{
	const struct view rest = text_without_bom(buf_view(message));

	if (rest.len < message->len && !begins_with_text(rest))
		buf_consume(message, message->len - rest.len);
}

enum fail smtp_complete_convert(struct view message, struct buf *out, struct failure *why)
{
	struct buf headed;
	enum fail f;

	if (!begins_with_text(message))
		return mime_convert(message, MIME_8BIT, out, why);
	buf_init(&headed, SIZE_MAX);
	buf_puts(&headed, "\r\n");
	buf_put(&headed, message);
	f = mime_convert(buf_view(&headed), MIME_8BIT, out, why);
	buf_finish(&headed);
	return f;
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
