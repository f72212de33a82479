/* body (RFC 5173): the text of a message's parts, each decoded once however many rules test it. */
#include <assert.h>

#include "filter/sieve/compose.h"
#include "filter/sieve/words.h"
#include "lib/base/banned.h"
#include "mime/html.h"
#include "mime/isolation.h"
#include "mime/param.h"
#include "mime/scan.h"
#include "mime/text.h"
#include "mime/transfer.h"

/* Parts. ----------------------------------------------------------------------------------------------------------- */

static struct view skip_line(struct view v)
{
	return view_from(v, view_find(v, 0, '\n') + 1);
}

/* Stores the preamble and the epilogue of a multipart, without the boundary lines. */
static void keep_around(struct mail *m, const struct scan *s, const struct entity *e, struct mail_part *p)
{
	struct view body = view_sub(s->message, e->body_at, e->body_len), before = body, behind;
	const struct entity *inner = e + 1, *end = e + e->size;

	p->text.text = p->epilogue.text = VIEW("");
	if (inner == end) {
		p->text.text = text_lines(body, &m->texts);
		return;
	}
	before.len = inner->header_at - e->body_at;
	while (before.len > 0 && !view_starts(view_from(body, before.len), VIEW("--")))
		before.len--;
	while (inner + inner->size < end)
		inner += inner->size;
	behind = view_from(body, inner->body_at + inner->body_len - e->body_at);
	while (behind.len > 0 && !view_starts(behind, VIEW("--")))
		behind = skip_line(behind);
	p->text.text = text_lines(before, &m->texts);
	p->epilogue.text = text_lines(skip_line(behind), &m->texts);
}

/* Stores only the header of an embedded message. */
static void keep_inner(struct mail *m, const struct scan *s, const struct entity *e, struct mail_part *p)
{
	struct view header = e->size > 1 ? entity_header(s, e + 1) : VIEW("");

	header = text_lines(header, &m->texts);
	if (header.len > 3 && header.at[header.len - 3] == '\n')
		header.len -= 2;
	p->text.text = header;
}

static void keep_part(struct mail *m, const struct scan *s, const struct entity *e)
{
	struct mail_part *p = &m->parts[m->n_parts++];

	*p = (struct mail_part){
		.size = e->size,
		.header = entity_header(s, e),
		.type = arena_copy(&m->texts, e->type.type),
		.subtype = arena_copy(&m->texts, e->type.subtype),
		.charset = arena_copy(&m->texts, param_get(&e->type, VIEW("charset"))),
		.body = view_sub(s->message, e->body_at, e->body_len),
		.encoding = transfer_encoding(e->kept[KEPT_ENCODING]),
		.is_container = e->kind == ENTITY_MULTIPART || e->kind == ENTITY_MESSAGE,
	};
	if (e->kind == ENTITY_MULTIPART)
		keep_around(m, s, e, p);
	else if (e->kind == ENTITY_MESSAGE)
		keep_inner(m, s, e, p);
}

void mail_read_parts(struct mail *m)
{
	struct scan s;

	if (m->parts)
		return;
	scan_init(&s, m->message, SCAN_ALL);
	m->parts = arena_alloc(&m->texts, s.n * sizeof(*m->parts) + 1);
	for (size_t i = 0; i < s.n; i++)
		keep_part(m, &s, &s.at[i]);
	scan_finish(&s);
}

static struct value *part_text(struct mail *m, struct mail_part *p)
{
	enum part_encoding encoding = p->encoding == PART_UNKNOWN ? PART_IDENTITY : p->encoding;
	struct transfer_decoder decoder;
	struct buf octets, utf8;

	if (p->text.text.at)
		return &p->text;
	buf_init(&octets, p->body.len + TRANSFER_KEPT_MAX);
	buf_init(&utf8, 4 * p->body.len + TRANSFER_KEPT_MAX);
	transfer_init(&decoder, encoding);
	transfer_feed(&decoder, p->body, &octets);
	text_to_utf8(p->charset, buf_view(&octets), &utf8);
	buf_finish(&octets);
	p->text.text = text_lines(buf_view(&utf8), &m->texts);
	buf_finish(&utf8);
	return &p->text;
}

static bool is_html(const struct mail_part *p)
{
	return view_equal_nocase(p->subtype, VIEW("html")) || view_equal_nocase(p->subtype, VIEW("xhtml+xml"));
}

struct value *mail_shown_text(struct mail *m, struct mail_part *p)
{
	struct value *text = part_text(m, p);
	struct buf shown;

	if (!is_html(p))
		return text;
	if (p->shown.text.at)
		return &p->shown;
	buf_init(&shown, 4 * text->text.len + HTML_NAME_MAX);
	html_to_text(text->text, &shown);
	p->shown.text = arena_copy(&m->texts, buf_view(&shown));
	buf_finish(&shown);
	return &p->shown;
}

/* The test. -------------------------------------------------------------------------------------------------------- */

/* "text", "text/plain", or "" for all (RFC 5173 5.2). */
static bool is_type(const struct mail_part *p, struct view asked)
{
	size_t slash = view_find(asked, 0, '/');

	if (slash == asked.len)
		return asked.len == 0 || view_equal_nocase(asked, p->type);
	return slash + 1 < asked.len && view_equal_nocase(view_sub(asked, 0, slash), p->type) &&
	       view_equal_nocase(view_from(asked, slash + 1), p->subtype);
}

static bool is_wanted(struct run *r, const struct node *n, const struct mail_part *p)
{
	const struct option *types = node_option(n, TAG_CONTENT);

	if (!types)
		return !p->is_container && (is_type(p, VIEW("text")) || is_html(p));
	for (size_t i = 0; i < types->text.n; i++)
		if (is_type(p, run_text(r, &types->text.at[i])))
			return true;
	return false;
}

static bool has_bare_lf(struct view text)
{
	for (size_t at = view_find(text, 0, '\n'); at < text.len; at = view_find(text, at + 1, '\n'))
		if (at == 0 || text.at[at - 1] != '\r')
			return true;
	return false;
}

static bool match_raw(struct run *r, struct matching *m)
{
	struct mail *mail = &r->mail;
	const struct view body = view_from(mail->message, mail->header_len);

	if (!mail->raw.text.at)
		mail->raw.text = has_bare_lf(body) ? text_lines(body, &mail->texts) : body;
	return run_match(r, m, &mail->raw);
}

bool body_matches(struct run *r, const struct node *n)
{
	struct matching m;

	assert(!parsers_are_isolated());
	run_begin_match(r, n, &m);
	m.values = NULL; /* RFC 5173 6 */
	m.arena = &r->mail.texts;
	if (!r->mail.has_body)
		return run_end_match(r, &m);
	if (node_has(n, TAG_RAW))
		return match_raw(r, &m) || run_end_match(r, &m);
	mail_read_parts(&r->mail);
	for (size_t i = 0; i < r->mail.n_parts && run_charge(r, n, 1); i++) {
		struct mail_part *p = &r->mail.parts[i];

		if (!is_wanted(r, n, p))
			continue;
		if (run_match(r, &m,
			      node_has(n, TAG_CONTENT) ? part_text(&r->mail, p) : mail_shown_text(&r->mail, p)) ||
		    (p->epilogue.text.len && run_match(r, &m, &p->epilogue)))
			return true;
	}
	return run_end_match(r, &m);
}
