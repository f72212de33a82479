/* popd/retrieve.c - RETR and TOP (RFC 1939 5, 7): sends a message to the client.
 *
 * Lines are dot-stuffed and end in CRLF on the wire.  Mail received by SMTP has no other line endings, but an IMAP
 * client may have appended a bare LF.  Many clients treat that as a line ending, and would take "LF . LF" for the end
 * of the message, so a bare LF is converted to CRLF. */
#include <inttypes.h>

#include "mailbox/forms.h"
#include "popd/session.h"

#include "lib/base/banned.h"

#define PIECE_MAX 65536u /* bytes of a line written at a time */

struct pop_retrieval {
	struct buf octets;
	size_t at;      /* bytes sent so far */
	uint32_t lines; /* body lines still allowed */
	uint64_t lent;  /* bytes of memory reserved from the host */
	bool in_line, in_body;
	struct {                        /* what TOP has read so far */
		size_t pieces, counted; /* `counted`: bytes of whole lines */
		uint32_t lines;         /* of the body */
		bool has_header;
	} top;
};

void pop_retrieval_end(struct pop_session *s)
{
	struct pop_retrieval *r = s->retrieval;

	if (!r)
		return;
	s->retrieval = NULL;
	if (r->lent)
		(void)s->host->room(s->host, -(int64_t)r->lent);
	buf_finish(&r->octets);
	mem_free(r);
}

/* Writes the rest of the current line, up to PIECE_MAX bytes. */
static void put_piece(struct pop_retrieval *r, struct buf *out)
{
	struct view rest = view_sub(buf_view(&r->octets), r->at, PIECE_MAX);
	size_t end = view_find(rest, 0, '\n');
	bool ends = end < rest.len;
	bool has_cr = r->at + end > 0 && r->octets.at[r->at + end - 1] == '\r';

	if (!r->in_line && rest.at[0] == '.')
		buf_putc(out, '.');
	buf_put(out, view_sub(rest, 0, end));
	r->at += end + ends;
	if (!ends) {
		r->in_line = true;
		return;
	}
	buf_puts(out, has_cr ? "\n" : "\r\n");
	if (r->in_body)
		r->lines--;
	else
		r->in_body = !r->in_line && end == (has_cr ? 1 : 0);
	r->in_line = false;
}

static enum pop_run send_message(struct pop_session *s, struct buf *out)
{
	struct pop_retrieval *r = s->retrieval;

	while (r->at < r->octets.len && (!r->in_body || r->lines > 0)) {
		put_piece(r, out);
		if (out->len >= POP_OUT_HIGH)
			return POP_MORE;
	}
	buf_puts(out, r->in_line ? "\r\n.\r\n" : ".\r\n");
	return POP_DONE;
}

/* True if the header and that many lines of the body have been read. */
static bool has_top(struct pop_retrieval *r, uint32_t lines)
{
	const struct view all = buf_view(&r->octets);

	for (size_t lf; (lf = view_find(all, r->top.counted, '\n')) < all.len; r->top.counted = lf + 1)
		if (r->top.has_header)
			r->top.lines++;
		else
			r->top.has_header = lf == r->top.counted + (all.at[r->top.counted] == '\r');
	return r->top.has_header && r->top.lines >= lines;
}

/* Reads no more pieces than TOP needs.  Continues where FAIL_AGAIN interrupted it. */
static enum fail read_top(struct pop_retrieval *r, struct source *source, const struct message *m, uint32_t lines,
			  struct failure *why)
{
	struct piece_list list = { 0 };
	enum fail f = content_open(source, message_stored(m), &list, &r->octets, why);

	while (f == FAIL_NONE && r->top.pieces < list.n && !has_top(r, lines))
		if ((f = piece_read(source, &list.at[r->top.pieces], &r->octets, why)) == FAIL_NONE)
			r->top.pieces++;
	piece_list_finish(&list);
	return f;
}

/* FAIL_LATER: the node is short of memory, or is thin and offline. */
static enum fail read_message(struct pop_session *s, const struct message *m, uint32_t lines, struct failure *why)
{
	struct source *source = s->host->source(s->host);
	struct pop_retrieval *r = s->retrieval;

	if (!r) {
		s->retrieval = r = mem_zalloc(sizeof(*r));
		buf_init(&r->octets, OBJECT_LEN_MAX);
	}
	if (!r->lent && m->size > POP_OUT_HIGH) {
		if (!s->host->room(s->host, (int64_t)m->size))
			return fail_with(why, FAIL_LATER, "the server is low on memory; try again later");
		r->lent = m->size;
	}
	return lines < UINT32_MAX ? read_top(r, source, m, lines, why)
				  : content_read(source, message_stored(m), &r->octets, why);
}

static enum pop_run begin(struct pop_session *s, uint32_t lines, struct buf *out)
{
	struct message m;
	struct failure why;
	enum fail f = maildrop_message(&s->maildrop, s->host->source(s->host), s->arguments.number, &m, &why);

	if (f == FAIL_NONE)
		f = message_follow_form(&m, &mailbox_info(s->maildrop.mailbox)->id, s->host->home(s->host),
					s->host->source(s->host), &why);
	if (f == FAIL_NONE)
		f = read_message(s, &m, lines, &why);
	if (f == FAIL_NOTFOUND && s->retrieval)
		(void)fail_with(&why, f, "message %u has been permanently removed", s->arguments.number);
	if (f != FAIL_NONE)
		return pop_fail(s, f, &why, out);
	s->retrieval->lines = lines;
	s->run = send_message;
	(void)pop_ok(s, out, "%" PRIu64 " octets", m.size);
	return POP_MORE;
}

enum pop_run pop_run_retr(struct pop_session *s, struct buf *out)
{
	return begin(s, UINT32_MAX, out);
}

enum pop_run pop_run_top(struct pop_session *s, struct buf *out)
{
	return begin(s, s->arguments.lines, out);
}
