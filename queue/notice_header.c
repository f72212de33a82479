/* queue/notice_header.c - the header of messages that a node writes itself (notice_header.h). */
#include "queue/notice_header.h"

#include "mailbox/address.h"
#include "queue/answer.h"
#include "queue/bounce.h"

#include "lib/base/banned.h"

#define WORD_BYTES 45u /* in an encoded word: RFC 2047 2 allows 75 characters in all */

/* RFC 2047.  Text that looks like an encoded word is itself encoded. */
static void put_unstructured(struct buf *out, struct view text)
{
	const char *between = "";

	if (view_is_ascii(text) && view_search(text, 0, VIEW("=?")) == SIZE_MAX) {
		buf_put(out, text);
		return;
	}
	while (text.len) {
		struct view piece = view_head(text, WORD_BYTES);

		if (piece.len == 0) /* not UTF-8 */
			piece = view_sub(text, 0, WORD_BYTES);
		buf_printf(out, "%s=?utf-8?B?", between);
		buf_base64(out, piece);
		buf_puts(out, "?=");
		between = "\r\n ";
		text = view_from(text, piece.len);
	}
}

static void put_domain(struct buf *out, struct view domain)
{
	struct view ascii, utf8;
	struct arena arena;

	arena_init(&arena);
	buf_put(out, !view_is_ascii(domain) && address_domain_forms(domain, &arena, &ascii, &utf8) ? ascii : domain);
	arena_finish(&arena);
}

void notice_header_put(const struct notice_header *h, struct buf *out)
{
	buf_printf(out, "From: %s%s<", h->from_name ? h->from_name : "", h->from_name ? " " : "");
	if (h->from.len > 0) {
		answer_put(out, h->from, false);
	} else {
		buf_puts(out, "postmaster@");
		put_domain(out, h->domain);
	}
	buf_puts(out, ">\r\nTo: <");
	answer_put(out, h->to, false);
	buf_puts(out, ">\r\nSubject: ");
	put_unstructured(out, h->subject);
	buf_puts(out, "\r\nDate: ");
	bounce_put_date(out, h->date_s);
	buf_puts(out, " +0000\r\nMessage-ID: <");
	guid_put(out, &h->id);
	buf_putc(out, '@');
	put_domain(out, h->domain);
	buf_puts(out, ">\r\n");
	if (h->in_reply_to.len > 0)
		buf_printf(out, "In-Reply-To: %.*s\r\nReferences: %.*s\r\n", VIEW_FMT(h->in_reply_to),
			   VIEW_FMT(h->in_reply_to));
	if (h->origin != NOTICE_MANUAL)
		buf_printf(out, "Auto-Submitted: auto-%s\r\n", h->origin == NOTICE_REPLIED ? "replied" : "generated");
	buf_puts(out, "MIME-Version: 1.0\r\nContent-Type: ");
	buf_put(out, h->content_type.len ? h->content_type
					 : VIEW("text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit"));
	buf_puts(out, "\r\n\r\n");
}
