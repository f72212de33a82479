#include "queue/outbound/scheduled_form.h"

#include "lib/base/limits.h"
#include "mime/address.h"
#include "mime/field.h"
#include "smtpd/trace.h"

#include "lib/base/banned.h"

int64_t scheduled_form_date(const struct queue_entry *e, int64_t now_s)
{
	return e->release < now_s ? e->release : now_s;
}

/* Replaces `len` bytes at `at` in place, so that the body is in memory once. */
static void splice(struct buf *message, size_t at, size_t len, struct view text)
{
	const size_t rest = message->len - at - len;

	message->max = SIZE_MAX;
	(void)buf_reserve(message, text.len);
	memmove(message->at + at + text.len, message->at + at + len, rest);
	memcpy(message->at + at, text.at, text.len);
	message->len = at + text.len + rest;
}

/* Returns the first header field of that name; empty if there is none. */
static struct view find_field(struct view message, struct view name)
{
	struct field f;
	size_t at = 0;

	while (field_next(message, &at, &f))
		if (view_equal_nocase(f.name, name))
			return f.whole;
	return VIEW_NONE;
}

/* Submission has added the field if it was missing. */
void scheduled_form_set_date(struct buf *message, int64_t date_s)
{
	const struct view old = date_s ? find_field(buf_view(message), VIEW("Date")) : VIEW_NONE;
	struct buf field;

	if (old.len == 0 || find_field(buf_view(message), VIEW("DKIM-Signature")).len > 0)
		return;
	buf_init(&field, SIZE_MAX);
	buf_puts(&field, "Date: ");
	smtp_date_put(&field, date_s);
	buf_puts(&field, "\r\n");
	splice(message, (size_t)(old.at - message->at), old.len, buf_view(&field));
	buf_finish(&field);
}

struct named_recipients {
	const struct queue_entry *entry;
	bool *is_named;
};

static void note_named(void *named, struct view mailbox, struct view host)
{
	const struct named_recipients *n = named;

	for (unsigned i = 0; i < n->entry->n; i++) {
		const struct view address = n->entry->to[i].address;

		n->is_named[i] |= address.len == mailbox.len + 1 + host.len && view_starts_nocase(address, mailbox) &&
				  view_equal_nocase(view_from(address, mailbox.len + 1), host);
	}
}

void scheduled_form_restore_bcc(struct buf *message, const struct queue_entry *e)
{
	struct named_recipients named = { e, mem_array(e->n, sizeof(bool)) };
	const struct view date = find_field(buf_view(message), VIEW("Date"));
	struct buf bcc;
	struct field f;
	size_t at = 0;

	memset(named.is_named, 0, e->n * sizeof(bool));
	while (field_next(buf_view(message), &at, &f))
		if (view_equal_nocase(f.name, VIEW("To")) || view_equal_nocase(f.name, VIEW("Cc")))
			address_each(f.value, SMTP_RECIPIENTS_MAX, note_named, &named);
	buf_init(&bcc, SIZE_MAX);
	for (unsigned i = 0; i < e->n; i++)
		if (!named.is_named[i])
			buf_printf(&bcc, "%s%.*s", bcc.len > 0 ? ",\r\n " : "Bcc: ", VIEW_FMT(e->to[i].address));
	if (bcc.len > 0 && date.len > 0) {
		buf_puts(&bcc, "\r\n");
		splice(message, (size_t)(date.at - message->at), 0, buf_view(&bcc));
	}
	buf_finish(&bcc);
	mem_free(named.is_named);
}
