#include "imapd/date.h"
#include "imapd/fetch.h"
#include "imapd/recent.h"
#include "mime/locked.h"

#include "lib/base/banned.h"

#define PREVIEW_MAX    200u         /* characters; RFC 8970 3.2 */
#define RESPONSE_MAX   (128u << 20) /* octets of one message's response: a message of any size once, and its parts */

struct putting {
	struct reading *reading;
	const struct imap_fetch_item *item;
	struct buf *out;
	enum fetch_trouble *trouble;
	struct failure *why;
};

static void put_label(struct putting *p)
{
	buf_put(p->out, p->item->label);
	buf_putc(p->out, ' ');
}

static struct view part_of(struct view octets, const struct imap_fetch_item *item)
{
	return item->partial ? view_sub(octets, item->first, item->count) : octets;
}

/* No literal but BINARY's may hold a NUL (RFC 9051 4.3.1, 9: CHAR8): as in other servers it becomes 0x80, which keeps
 * every length. */
void fetch_hide_nuls(struct buf *out, size_t start)
{
	uint8_t *at = out->at + start, *end = out->at + out->len;

	while (at < end && (at = memchr(at, 0, (size_t)(end - at))))
		*at++ = 0x80;
}

/* BODY[] whole goes from the store to the client without a stop. */
static enum fail put_message(struct putting *p)
{
	const struct message *m = p->reading->message;
	struct buf *out = p->out;
	size_t start;
	enum fail fail;

	put_label(p);
	wire_put_literal(out, m->size, false);
	start = out->len;
	if (m->size > out->max - out->len) {
		out->refused = true;
		return FAIL_NONE; /* fetch_put sees to it */
	}
	if ((fail = reading_whole(p->reading, out, p->why)) != FAIL_NONE)
		return fail;
	fetch_hide_nuls(out, start);
	return reading_check_size(p->reading, out->len - start, p->why);
}

static enum fail header_fields(struct putting *p, struct view header, struct view *out)
{
	const struct imap_fetch_item *item = p->item;

	buf_clear(&p->reading->scratch);
	mime_header_fields(header, item->fields, item->n_fields, item->section == SECTION_HEADER_FIELDS_NOT,
			   &p->reading->scratch);
	*out = part_of(p->reading->scratch.len > 0 ? buf_view(&p->reading->scratch) : VIEW(""), item);
	return FAIL_NONE;
}

/* A part that an item names. */
struct located {
	bool exists;
	struct part part;
	struct view within; /* the decoded message that its offsets refer to; .at NULL: they refer to the message itself */
};

/* `inside`: as for mime_part. */
static enum fail locate(struct putting *p, bool inside, struct located *out)
{
	struct reading *r = p->reading;
	const struct imap_fetch_item *item = p->item;
	struct view excerpt;
	enum fail fail = reading_summary(r, p->why);

	*out = (struct located){ 0 };
	if (fail != FAIL_NONE)
		return fail;
	if (r->is_locked && (item->depth > 0 || !inside || item->section == SECTION_TEXT))
		return fail_with(p->why, FAIL_LOCKED, "Message %u is locked", r->message->uid);
	if (r->is_locked)
		out->within = LOCKED_STAND_IN;
	out->exists = summary_part(&r->summary, item->path, item->depth, &out->part) == FAIL_NONE;
	if (out->exists ? !(out->part.is_encoded && inside) : item->depth == 1)
		return FAIL_NONE;
	if ((fail = reading_excerpt(r, &excerpt, p->why)) != FAIL_NONE)
		return fail;
	fail = mime_part(excerpt, &r->summary, item->path, item->depth, inside, &r->within, &out->within, &out->part);
	out->exists = fail == FAIL_NONE;
	if (!out->within.at)
		out->within = VIEW("");
	return fail == FAIL_NONE || fail == FAIL_NOTFOUND ? parse_check(p->why) : fail;
}

static enum fail read_located(struct putting *p, const struct located *l, uint32_t at, uint32_t len, struct view *out)
{
	if (!l->within.at)
		return reading_bytes(p->reading, at, len, out, p->why);
	*out = view_sub(l->within, at, len);
	return FAIL_NONE;
}

/* Reads only what the item's partial asks for. */
static enum fail read_partial(struct putting *p, const struct located *l, uint32_t at, uint32_t len, struct view *out)
{
	const struct imap_fetch_item *item = p->item;

	if (item->partial) {
		const uint32_t skipped = item->first < len ? (uint32_t)item->first : len;

		at += skipped;
		len = item->count < len - skipped ? (uint32_t)item->count : len - skipped;
	}
	return read_located(p, l, at, len, out);
}

struct section_range fetch_section_range(const struct part *part, enum imap_section_kind section)
{
	switch (section) {
	case SECTION_WHOLE:
		return (struct section_range){ part->body_at, part->body_len };
	case SECTION_MIME:
		return (struct section_range){ part->mime_at, part->mime_len };
	case SECTION_TEXT:
		return (struct section_range){ part->text_at, part->text_len };
	default:
		return (struct section_range){ part->header_at, part->header_len };
	}
}

/* The octets that a section names, cut to its partial; .at NULL: there is no such part. */
static enum fail find_section(struct putting *p, struct view *out)
{
	const struct imap_fetch_item *item = p->item;
	const bool inside = item->section != SECTION_WHOLE && item->section != SECTION_MIME;
	struct located l = { 0 };
	struct section_range range;
	struct view header;
	enum fail fail;

	*out = VIEW_NONE;
	if (item->depth == 0 && item->section == SECTION_WHOLE)
		return read_partial(p, &l, 0, (uint32_t)p->reading->message->size, out);
	if (item->depth == 0 && item->section == SECTION_HEADER_FIELDS &&
	    session_cached_fields(p->reading->session, p->reading->message, item->fields, item->n_fields, &header))
		return header_fields(p, header, out);
	if ((fail = locate(p, inside, &l)) != FAIL_NONE || !l.exists || (inside && !l.part.is_message))
		return fail;
	range = fetch_section_range(&l.part, item->section);
	if (item->section != SECTION_HEADER_FIELDS && item->section != SECTION_HEADER_FIELDS_NOT)
		return read_partial(p, &l, range.at, range.len, out);
	fail = read_located(p, &l, range.at, range.len, &header);
	return fail == FAIL_NONE ? header_fields(p, header, out) : fail;
}

enum fail fetch_section(struct reading *r, const struct imap_fetch_item *item, struct view *out, struct failure *why)
{
	struct putting p = { .reading = r, .item = item, .why = why };

	return find_section(&p, out);
}

static enum fail put_section(struct putting *p)
{
	struct view octets;
	size_t start;
	enum fail fail;

	if (p->item->depth == 0 && p->item->section == SECTION_WHOLE && !p->item->partial &&
	    p->reading->octets.len == 0)
		return put_message(p);
	if ((fail = find_section(p, &octets)) != FAIL_NONE)
		return fail;
	put_label(p);
	if (!octets.at) {
		buf_puts(p->out, "NIL");
		return FAIL_NONE;
	}
	wire_put_literal(p->out, octets.len, false);
	start = p->out->len;
	buf_put(p->out, octets);
	fetch_hide_nuls(p->out, start);
	return FAIL_NONE;
}

/* The decoded octets of a part (RFC 9051 6.4.5 BINARY); .at NULL: there is no such part. */
static enum fail decode(struct putting *p, struct view *out)
{
	struct reading *r = p->reading;
	struct located l;
	struct view body;
	enum fail fail;

	*out = VIEW_NONE;
	if ((fail = locate(p, false, &l)) != FAIL_NONE || !l.exists ||
	    (fail = read_located(p, &l, l.part.body_at, l.part.body_len, &body)) != FAIL_NONE)
		return fail;
	buf_clear(&r->scratch);
	fail = mime_decode(body, l.part.encoding, &r->scratch);
	if (fail == FAIL_REFUSED) {
		*p->trouble = TROUBLE_ENCODING;
		return fail_with(p->why, fail, "A part of message %u cannot be decoded", r->message->uid);
	}
	*out = r->scratch.len > 0 ? buf_view(&r->scratch) : VIEW("");
	return fail;
}

static enum fail put_binary(struct putting *p)
{
	struct view octets;
	enum fail fail = decode(p, &octets);

	if (fail != FAIL_NONE)
		return fail;
	put_label(p);
	if (!octets.at) {
		buf_puts(p->out, p->item->kind == FETCH_BINARY_SIZE ? "0" : "NIL");
		return FAIL_NONE;
	}
	if (p->item->kind == FETCH_BINARY_SIZE) {
		buf_decimal(p->out, octets.len);
		return FAIL_NONE;
	}
	octets = part_of(octets, p->item);
	wire_put_literal(p->out, octets.len, octets.len > 0 && memchr(octets.at, 0, octets.len));
	buf_put(p->out, octets);
	return FAIL_NONE;
}

static enum fail put_of_summary(struct putting *p)
{
	const struct summary *summary = &p->reading->summary;
	enum fail fail = reading_summary(p->reading, p->why);

	if (fail != FAIL_NONE)
		return fail;
	put_label(p);
	buf_put(p->out, p->item->kind == FETCH_ENVELOPE ? summary->envelope
			: p->item->kind == FETCH_BODY   ? summary->body
							: summary->bodystructure);
	return FAIL_NONE;
}

static void put_quoted_date(struct buf *out, int64_t date)
{
	buf_putc(out, '"');
	imap_put_date_time(out, date);
	buf_putc(out, '"');
}

/* RFC 8514 4.2 */
static void put_time_saved(struct buf *out, int64_t time)
{
	if (time)
		put_quoted_date(out, time);
	else
		buf_puts(out, "NIL");
}

/* Items that the message's entry knows. */
static void put_of_entry(struct putting *p)
{
	const struct message *m = p->reading->message;
	struct buf *out = p->out;

	put_label(p);
	switch (p->item->kind) {
	case FETCH_UID:
		buf_decimal(out, m->uid);
		break;
	case FETCH_FLAGS:
		wire_put_flags(out, recent_flags(p->reading->session, m), m->keywords);
		break;
	case FETCH_INTERNALDATE:
		put_quoted_date(out, m->date);
		break;
	case FETCH_SAVEDATE:
		put_time_saved(out, session_time_saved(p->reading->session, m));
		break;
	case FETCH_SIZE:
		buf_decimal(out, m->size);
		break;
	case FETCH_MODSEQ:
		buf_putc(out, '(');
		buf_decimal(out, m->modseq);
		buf_putc(out, ')');
		break;
	case FETCH_EMAILID: /* equal octets, equal id: RFC 8474 5.1 */
		buf_putc(out, '(');
		buf_hex(out, view_of(m->blob.at, OID_LEN));
		buf_putc(out, ')');
		break;
	default:
		break;
	}
}

/* RFC 8474 5.2 */
static enum fail put_thread(struct putting *p)
{
	uint8_t thread[THREAD_ID_LEN];
	enum fail fail = reading_thread(p->reading, thread, p->why);

	if (fail != FAIL_NONE)
		return fail;
	put_label(p);
	buf_puts(p->out, "(T");
	buf_hex(p->out, view_of(thread, sizeof(thread)));
	buf_putc(p->out, ')');
	return FAIL_NONE;
}

static struct view first_characters(struct view utf8, size_t max)
{
	size_t len = 0;

	for (; max > 0 && len < utf8.len; max--)
		len += view_char(view_from(utf8, len));
	return view_sub(utf8, 0, len);
}

static enum fail find_preview(struct reading *r, struct view *out, struct failure *why)
{
	struct summary summary;
	struct view excerpt;
	enum fail fail;

	if (session_cached_preview(r->session, r->message, out)) {
		*out = first_characters(*out, PREVIEW_MAX);
		return FAIL_NONE;
	}
	*out = VIEW("");
	if ((fail = reading_searchable(r, &excerpt, &summary, why)) != FAIL_NONE)
		return reading_stand_in_if_locked(r, fail, why);
	buf_clear(&r->scratch);
	mime_preview(excerpt, &summary, PREVIEW_MAX, &r->scratch);
	*out = buf_view(&r->scratch);
	return parse_check(why);
}

/* RFC 8970 3.2 */
static enum fail put_preview(struct putting *p)
{
	struct view preview;
	enum fail fail = find_preview(p->reading, &preview, p->why);

	if (fail != FAIL_NONE)
		return fail;
	put_label(p);
	wire_put_literal(p->out, preview.len, false);
	buf_put(p->out, preview);
	return FAIL_NONE;
}

static enum fail put_item(struct putting *p)
{
	switch (p->item->kind) {
	case FETCH_SECTION:
		return put_section(p);
	case FETCH_BINARY:
	case FETCH_BINARY_SIZE:
		return put_binary(p);
	case FETCH_ENVELOPE:
	case FETCH_BODY:
	case FETCH_BODYSTRUCTURE:
		return put_of_summary(p);
	case FETCH_PREVIEW:
		return put_preview(p);
	case FETCH_THREADID:
		return put_thread(p);
	default:
		put_of_entry(p);
		return FAIL_NONE;
	}
}

enum fail fetch_put(struct reading *r, const struct imap_fetch_item *items, unsigned n, uint32_t seq, struct buf *out,
		    enum fetch_trouble *trouble, struct failure *why)
{
	struct putting p = { .reading = r, .out = out, .trouble = trouble, .why = why };
	size_t start = out->len;
	enum fail fail = FAIL_NONE;

	*trouble = TROUBLE_NONE;
	buf_puts(out, "* ");
	buf_decimal(out, seq);
	buf_puts(out, " FETCH (");
	for (unsigned i = 0; i < n && fail == FAIL_NONE && buf_fits(out); i++) {
		if (i > 0)
			buf_putc(out, ' ');
		p.item = &items[i];
		fail = put_item(&p);
		if (fail == FAIL_NONE && out->len - start > RESPONSE_MAX)
			out->refused = true;
	}
	buf_puts(out, ")\r\n");
	if (fail == FAIL_NONE && !buf_fits(out)) {
		*trouble = TROUBLE_ROOM;
		fail = fail_with(why, FAIL_REFUSED, "The response to message %u is too large", r->message->uid);
	}
	if (fail != FAIL_NONE) {
		out->len = start;
		out->refused = false;
	}
	return fail;
}
