#include "node/delivery/delivery_note.h"

#include "lib/base/log.h"
#include "mime/mime.h"
#include "objstore/objstore.h"

#include "lib/base/banned.h"

struct view delivery_note(const struct smtp_delivery *d, struct arena *arena)
{
	struct view message = view_of(d->message->at, d->message->len);
	struct buf b;
	struct view note;

	buf_init(&b, 1024);
	buf_putc(&b, '"');
	mime_subject(view_sub(message, 0, MIME_HEADER_MAX), 100, &b);
	buf_puts(&b, "\" from ");
	if (d->reverse_path.len)
		buf_put(&b, d->reverse_path);
	else
		buf_puts(&b, "<>");
	note = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return note;
}

void delivery_log_repeated(const struct smtp_delivery *d, struct view user)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "mail-repeated");
	log_view(&l, "id", d->id);
	log_view(&l, "user", user);
	log_text(&l, "meaning", "duplicate message; the mailbox keeps the first copy");
	log_view(&l, "trace", d->trace_id);
	log_end(&l);
}
