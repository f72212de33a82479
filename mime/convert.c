/* mime/convert.c - a message is converted in three steps:
 *
 * 1. Binary content that has a bare CR or LF is encoded, so that step 2 cannot damage it.
 * 2. All line ends become CRLF.  This can reveal structure: the scanner sees no lines in a message that ends them
 *    in CR.
 * 3. Whatever is still illegal is encoded or folded.
 *
 * Steps 1 and 3 are one walk over the entities, in the order in which they stand.  Bytes that belong to no header and
 * no leaf are the *frame*: boundary lines, preambles and epilogues.
 *
 * (C1) Only leaves get a transfer encoding (RFC 2045 6.4).  message/global counts as a leaf (RFC 6532 3.7).
 * (C2) No line that we write or change can be mistaken for a boundary.
 * (C3) Within multipart/signed, nothing changes that is legal: not even a label "8bit" on ASCII text. */
#include "mime/convert.h"

#include "lib/base/limits.h"
#include "lib/base/units.h"
#include "mime/encode.h"
#include "mime/field_convert.h"
#include "mime/field_encode.h"
#include "mime/isolated.h"
#include "mime/scan.h"
#include "mime/transfer.h"

#include "lib/base/banned.h"

#define CANNOT       "cannot encode the message for transport: "
#define BOUNDARY_MAX 400u /* bytes; RFC 2046 5.1.1 allows 70, and this many fit on a line even if all are escaped */

/* What is to be done with one entity. */
struct plan {
	struct view header, body; /* the empty line between them is in neither */
	bool is_leaf;
	bool is_message; /* it needs MIME-Version before a reader decodes anything */
	bool is_signed;  /* it lies within multipart/signed */
	bool encodes;    /* its body is encoded anew, or that of an entity within it */
	unsigned depth;
};

struct walk {
	struct scan scan;
	struct plan *plans; /* one for each entity */
	unsigned illegal;   /* the line faults that this step removes */
	size_t done;        /* offset in the message up to which `out` is written */
	struct buf *out;
};

bool mime_needs_conversion(struct view message, enum mime_transport transport)
{
	return lines_find_faults(message, transport) != 0;
}

/* Planning. -------------------------------------------------------------------------------------------------------- */

static bool is_first_step(const struct walk *w)
{
	return w->illegal == LINE_BARE_END;
}

static bool has_type(const struct entity *e, const char *type, const char *subtype)
{
	return view_equal_nocase(e->type.type, view_str(type)) &&
	       (!subtype || view_equal_nocase(e->type.subtype, view_str(subtype)));
}

static bool has_label(const struct entity *e, const char *label)
{
	struct view value = e->kept[KEPT_ENCODING];

	lex_skip(&value, NULL);
	return view_equal_nocase(lex_token(&value), view_str(label));
}

/* Readers show a body with an unknown encoding as it stands, and so it is treated here. */
static bool is_encoded(const struct entity *e)
{
	enum part_encoding encoding = transfer_encoding(e->kept[KEPT_ENCODING]);

	return encoding == PART_BASE64 || encoding == PART_QUOTED_PRINTABLE;
}

/* True if the content consists of lines that end in the bytes CR and LF. */
static bool is_text(const struct entity *e)
{
	struct view charset = param_get(&e->type, VIEW("charset"));

	return (has_type(e, "text", NULL) || has_type(e, "message", NULL)) &&
	       !view_starts_nocase(charset, VIEW("utf-16")) && !view_starts_nocase(charset, VIEW("utf-32"));
}

/* True if a bare CR or LF in the body is data rather than a line end.  The label and the type each suggest that.  If
 * only one does, it takes a NUL, or a header whose CRLF shows that the writer knows how to end a line. */
static bool is_binary(const struct entity *e, const struct plan *p)
{
	bool by_label = has_label(e, "binary"), by_type = !is_text(e);

	if (is_encoded(e) || (!by_label && !by_type))
		return false;
	return (by_label && by_type) || lines_find_faults(p->body, LINE_NUL) ||
	       !lines_find_faults(p->header, LINE_BARE_END);
}

static struct view without_last(struct view text, uint8_t c)
{
	return view_sub(text, 0, text.len - (text.len > 0 && text.at[text.len - 1] == c));
}

/* Scripts omit the empty line after the header.  The body of a leaf then begins at the first line that is no field,
 * unless a well-known field follows that line. */
static void split(const struct scan *scan, const struct entity *e, struct plan *p)
{
	struct view header = entity_header(scan, e);
	size_t at = 0, text_at = SIZE_MAX, body_at = e->header_len;
	struct field f;

	while (field_next(header, &at, &f))
		if (kept_of(f.name) != KEPT_FIELDS)
			text_at = SIZE_MAX;
		else if (f.name.len == 0 && text_at == SIZE_MAX)
			text_at = at - f.whole.len;
	if (e->kind == ENTITY_LEAF && text_at != SIZE_MAX)
		at = body_at = text_at;
	p->header = view_sub(header, 0, at);
	p->body = view_sub(scan->message, e->header_at + body_at, e->header_len - body_at + e->body_len);
	/* If a boundary has ended the header, the line end before it is not content. */
	if (view_starts(view_from(scan->message, e->body_at + e->body_len), VIEW("--")))
		p->body = without_last(without_last(p->body, '\n'), '\r');
}

/* Returns the index of the entity that is written after entity `i`. */
static size_t next_entity(const struct walk *w, size_t i)
{
	return i + (w->plans[i].is_leaf ? w->scan.at[i].size : 1);
}

/* Plans entity `i` and those within it.  Returns whether a body is encoded anew. */
static bool plan_entity(struct walk *w, size_t i)
{
	const struct entity *e = &w->scan.at[i];
	struct plan *p = &w->plans[i];

	split(&w->scan, e, p);
	/* (C1); in the first step, binary content may lie deeper */
	p->is_leaf = e->size == 1 || (has_type(e, "message", "global") && !is_first_step(w));
	if (p->is_leaf) {
		p->encodes = lines_find_faults(p->body, w->illegal) && (!is_first_step(w) || is_binary(e, p));
		return p->encodes;
	}
	for (size_t child = i + 1; child < i + e->size; child += w->scan.at[child].size) {
		w->plans[child] = (struct plan){ .is_message = e->kind == ENTITY_MESSAGE,
						 .is_signed = p->is_signed || has_type(e, "multipart", "signed"),
						 .depth = p->depth + 1 };
		p->encodes |= plan_entity(w, child);
	}
	return p->encodes;
}

static bool has_legal_boundary(struct walk *w, const struct entity *e)
{
	struct view boundary = param_get(&e->type, VIEW("boundary"));

	if (!boundary.at)
		boundary = param_decode(param_get(&e->type, VIEW("boundary*")), &w->scan.memory);
	return boundary.len <= BOUNDARY_MAX && !lines_find_faults(boundary, w->illegal);
}

/* Past its limits, the scanner takes several parts for one body.  To encode that body would hide them. */
static enum fail check_plans(struct walk *w, struct failure *why)
{
	for (size_t i = 0; i < w->scan.n; i = next_entity(w, i)) {
		const struct plan *p = &w->plans[i];

		if (p->encodes && w->scan.n >= MIME_PARTS_MAX)
			return fail_with(why, FAIL_REFUSED, CANNOT "it has %u MIME parts or more", MIME_PARTS_MAX);
		if (p->encodes && p->depth + 1 >= MIME_DEPTH_MAX)
			return fail_with(why, FAIL_REFUSED, CANNOT "its MIME parts are nested %u deep", MIME_DEPTH_MAX);
		if (p->encodes && p->header.len > MIME_HEADER_MAX)
			return fail_with(why, FAIL_REFUSED, CANNOT "a header is larger than %s",
					 units_size(MIME_HEADER_MAX).s);
		if (w->scan.at[i].kind == ENTITY_MULTIPART && !has_legal_boundary(w, &w->scan.at[i]))
			return fail_with(why, FAIL_REFUSED, CANNOT "a MIME boundary is too long or is not ASCII text");
	}
	return FAIL_NONE;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static size_t offset_of(const struct walk *w, struct view part)
{
	return part.at ? (size_t)(part.at - w->scan.message.at) : 0;
}

/* No encoding applies to the frame, and readers do not show it (RFC 2046 5.1.1).  Illegal bytes become "?".  (C2): a
 * line that begins like a boundary is cut off there instead, and the rest of a long line is indented. */
static void put_frame_line(struct walk *w, struct view line)
{
	bool may_be_boundary = view_starts(line, VIEW("--"));

	for (size_t i = 0; i < line.len; i++) {
		bool is_legal = line.at[i] != '\0' && (line.at[i] < 0x80 || !(w->illegal & LINE_8BIT));

		if (!is_legal && may_be_boundary)
			return;
		if (i > 0 && i % (LINE_LEN_MAX - 1) == 0)
			buf_puts(w->out, "\r\n ");
		buf_putc(w->out, is_legal ? line.at[i] : '?');
	}
}

/* Writes the frame up to the offset `to`. */
static void put_frame(struct walk *w, size_t to)
{
	struct view frame = view_from(view_sub(w->scan.message, 0, to), w->done);

	w->done += frame.len;
	if (is_first_step(w)) {
		buf_put(w->out, frame);
		return;
	}
	while (frame.len > 0) {
		struct view end, line = lines_cut(&frame, &end);

		if (lines_find_faults(line, w->illegal))
			put_frame_line(w, line);
		else
			buf_put(w->out, line);
		buf_put(w->out, end);
	}
}

/* Writes the header fields, with `label` as the Content-Transfer-Encoding unless it is NULL. */
static void put_header(struct walk *w, const struct plan *p, const char *label)
{
	bool needs_version = p->is_message && p->encodes;
	struct field f;
	size_t at = 0;

	while (field_next(p->header, &at, &f)) {
		needs_version &= !view_equal_nocase(f.name, VIEW("MIME-Version"));
		if (label && kept_of(f.name) == KEPT_ENCODING)
			continue;
		if (is_first_step(w))
			buf_put(w->out, f.whole);
		else
			field_convert(&f, w->illegal & LINE_8BIT, w->out);
	}
	if (needs_version)
		buf_puts(w->out, "MIME-Version: 1.0\r\n");
	if (label)
		buf_printf(w->out, "Content-Transfer-Encoding: %s\r\n", label);
	w->done = offset_of(w, p->header) + p->header.len;
}

/* Returns the label that replaces one which the receiver does not accept, or NULL. */
static const char *narrower_label(const struct walk *w, const struct entity *e, const struct plan *p)
{
	if (is_first_step(w) || (p->is_signed && !p->encodes) || p->body.len == 0) /* (C3) */
		return NULL;
	if (w->illegal & LINE_8BIT)
		return has_label(e, "binary") || has_label(e, "8bit") ? "7bit" : NULL;
	return has_label(e, "binary") ? "8bit" : NULL;
}

static void put_encoded_leaf(struct walk *w, const struct entity *e, const struct plan *p)
{
	size_t end = offset_of(w, p->body) + p->body.len;
	struct view content = p->body;
	struct buf decoded;
	bool is_quoted;

	buf_init(&decoded, SIZE_MAX);
	if (is_encoded(e) && mime_decode(p->body, transfer_encoding(e->kept[KEPT_ENCODING]), &decoded) == FAIL_NONE)
		content = buf_view(&decoded);
	is_quoted = is_text(e) && !lines_find_faults(content, LINE_BARE_END) &&
		    transfer_encoding(e->kept[KEPT_ENCODING]) != PART_BASE64 && encode_suits_quoted_printable(content);
	put_header(w, p, is_quoted ? "quoted-printable" : "base64");
	/* Without a charset, encoded text counts as ASCII (RFC 2045 5.2), and readers no longer guess. */
	if (!e->kept[KEPT_TYPE].at && has_type(e, "text", NULL) && !view_is_ascii(content))
		buf_printf(w->out, "Content-Type: text/plain; charset=%s\r\n", charset_to_declare(content));
	buf_puts(w->out, "\r\n");
	/* Before a boundary, the frame has the last CRLF. */
	(is_quoted ? encode_quoted_printable : encode_base64)(content, end == w->scan.message.len, w->out);
	w->done = end;
	buf_finish(&decoded);
}

static void put_entity(struct walk *w, const struct entity *e, const struct plan *p)
{
	put_frame(w, e->header_at);
	if (p->is_leaf && p->encodes) {
		put_encoded_leaf(w, e, p);
		return;
	}
	put_header(w, p, narrower_label(w, e, p));
	put_frame(w, offset_of(w, p->body));
	if (p->is_leaf) {
		buf_put(w->out, p->body);
		w->done += p->body.len;
	}
}

/* Steps 1 and 3. */
static enum fail rewrite(struct view message, unsigned illegal, struct buf *out, struct failure *why)
{
	struct walk w = { .illegal = illegal, .out = out };
	enum fail f;

	scan_init(&w.scan, message, SCAN_ALL);
	w.plans = mem_zalloc(w.scan.n * sizeof(*w.plans));
	w.plans[0].is_message = true;
	(void)plan_entity(&w, 0);
	f = check_plans(&w, why);
	if (f == FAIL_NONE) {
		for (size_t i = 0; i < w.scan.n; i = next_entity(&w, i))
			put_entity(&w, &w.scan.at[i], &w.plans[i]);
		put_frame(&w, message.len);
	}
	mem_free(w.plans);
	scan_finish(&w.scan);
	return f;
}

/* Steps 1 and 2. */
static enum fail normalize(struct view message, struct buf *out, struct failure *why)
{
	struct buf shielded;
	enum fail f;

	buf_init(&shielded, out->max);
	f = rewrite(message, LINE_BARE_END, &shielded, why);
	lines_normalize(buf_view(&shielded), out);
	out->refused |= !buf_fits(&shielded);
	buf_finish(&shielded);
	return f;
}

enum fail mime_convert(struct view message, enum mime_transport transport, struct buf *out, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct buf normal;

	if (parsers_are_isolated())
		return isolated_mime_convert(message, transport, out, why);
	buf_init(&normal, out->max);
	if (lines_find_faults(message, LINE_BARE_END)) {
		f = normalize(message, &normal, why);
		message = buf_view(&normal);
		out->refused |= !buf_fits(&normal);
	}
	if (f == FAIL_NONE && buf_fits(out))
		f = rewrite(message, transport, out, why);
	if (f == FAIL_NONE && !buf_fits(out))
		f = fail_with(why, FAIL_REFUSED, CANNOT "it would be larger than %s", units_size(out->max).s);
	buf_finish(&normal);
	return f;
}
