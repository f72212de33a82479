/* mime/excerpt.c - every base64 piece gets a placeholder first.  The digits of base64 make no boundary and
 * no field, so a scan then finds the true structure.  Pieces that turn out not to be attachments are read after all. */
#include "mime/excerpt.h"

#include "mime/isolation.h"
#include "mime/summary.h"

#include "lib/base/banned.h"

static void put_placeholder(const struct message_piece *p, struct buf *out)
{
	const struct view end = piece_separator(p);
	const uint64_t len = piece_length(p);
	unsigned padding = p->is_unpadded ? 0 : (unsigned)(3 - piece_content_size(p) % 3) % 3;
	uint8_t *to = buf_reserve(out, len);

	if (!to)
		return;
	memset(to, 'A', len);
	for (uint64_t at = p->width; at < len; at += p->width + end.len)
		memcpy(to + at, end.at, end.len);
	for (uint64_t at = len; padding > 0; at--)
		if (to[at - 1] == 'A') {
			to[at - 1] = '=';
			padding--;
		}
	out->len += len;
}

/* Keeps the first failure other than FAIL_AGAIN, after which reading continues so that all missing pieces are noted. */
static bool goes_on(enum fail *result, enum fail f)
{
	*result = f ? f : *result;
	return *result == FAIL_NONE || *result == FAIL_AGAIN;
}

static enum fail put_pieces(struct source *s, const struct piece_list *list, struct buf *out, struct failure *why)
{
	enum fail result = FAIL_NONE;

	for (const struct message_piece *p = list->at; p < list->at + list->n; p++)
		if (p->width)
			put_placeholder(p, out);
		else if (!goes_on(&result, piece_read(s, p, out, why)))
			return result;
	return buf_fits(out) ? result : fail_with(why, FAIL_REFUSED, "the message is too large");
}

/* True if the range lies in a body that is not text.  Ranges must ascend; *next is the first entity to look at. */
static bool is_attachment(const struct scan *s, size_t *next, uint64_t at, uint64_t len)
{
	for (; *next < s->n && !s->is_opaque; ++*next) {
		const struct entity *e = &s->at[*next];

		if (summary_kind_of(e) == SUMMARY_LEAF && e->body_at + e->body_len >= at + len)
			return e->body_at <= at;
	}
	return false;
}

static bool has_placeholder(const struct piece_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		if (list->at[i].width)
			return true;
	return false;
}

static enum fail fill_in_text(struct source *s, const struct piece_list *list, uint8_t *excerpt, size_t len,
			      struct failure *why)
{
	enum fail result = FAIL_NONE;
	size_t at = 0, entity = 0;
	struct scan scan;
	struct buf text;

	scan_init(&scan, view_of(excerpt, len), SCAN_ALL);
	if (scan.is_opaque && (result = parse_check(why)) != FAIL_NONE) {
		scan_finish(&scan);
		return result;
	}
	buf_init(&text, OBJECT_LEN_MAX);
	for (const struct message_piece *p = list->at; p < list->at + list->n; at += piece_length(p++)) {
		if (!p->width || is_attachment(&scan, &entity, at, piece_length(p)))
			continue;
		buf_clear(&text);
		if (!goes_on(&result, piece_read(s, p, &text, why)))
			break;
		if (result == FAIL_NONE)
			memcpy(excerpt + at, text.at, text.len);
	}
	scan_finish(&scan);
	buf_finish(&text);
	return result;
}

enum fail excerpt_read(struct source *s, const struct oid *stored, struct buf *out, struct failure *why)
{
	const size_t start = out->len;
	struct piece_list list;
	enum fail f = content_open(s, stored, &list, out, why);

	if (f != FAIL_NONE || list.n == 0)
		return f;
	f = put_pieces(s, &list, out, why);
	if (f == FAIL_NONE && has_placeholder(&list))
		f = fill_in_text(s, &list, out->at + start, out->len - start, why);
	if (f != FAIL_NONE)
		out->len = start;
	piece_list_finish(&list);
	return f;
}
