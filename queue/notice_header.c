/* queue/notice_header.c - the header of messages that a node writes itself (notice_header.h). */
#include "queue/notice_header.h"

#include "mailbox/address.h"
#include "queue/answer.h"
#include "queue/bounce.h"

#include "lib/base/banned.h"

#define WORD_BYTES 45u /* in an encoded word: RFC 2047 2 allows 75 characters in all */

/* RFC 2047.  Text that looks like an encoded word is itself encoded. */
static bool needs_encoding(struct view text)
{
	return !view_is_ascii(text) || view_search(text, 0, VIEW("=?")) != SIZE_MAX;
}

static void put_encoded(struct buf *out, struct view text)
{
	const char *between = "";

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

static void put_phrase(struct buf *out, struct view name)
{
	if (needs_encoding(name) || view_find(name, 0, '"') < name.len || view_find(name, 0, '\\') < name.len)
		put_encoded(out, name);
	else
		buf_printf(out, "\"%.*s\"", VIEW_FMT(name));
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
	buf_printf(out, "From: %s", h->from_name ? h->from_name : "");
	if (h->from_phrase.len > 0)
		put_phrase(out, h->from_phrase);
	buf_puts(out, h->from_name || h->from_phrase.len > 0 ? " <" : "<");
	if (h->from.len > 0) {
		answer_put(out, h->from, false);
	} else {
		buf_puts(out, "postmaster@");
		put_domain(out, h->domain);
	}
	buf_puts(out, ">\r\nTo: <");
	answer_put(out, h->to, false);
	for (size_t i = 0; i < h->n_also_to; i++) {
		buf_puts(out, ">,\r\n <");
		answer_put(out, h->also_to[i], false);
	}
	buf_puts(out, ">\r\nSubject: ");
	if (needs_encoding(h->subject))
		put_encoded(out, h->subject);
	else
		buf_put(out, h->subject);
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
