/* mime/outline.c - the bytes of an outline.  Integers are big-endian.
 *
 *      0    1  version, 1
 *      1    2  n, the number of gaps
 *      3    2  p, bytes of the preview
 *      5  16n  the gaps, ascending: offset in the skeleton (4), bytes (4), LFs (4), bytes after decoding (4)
 *           p  the preview, UTF-8 without control characters
 *              the skeleton: the rest
 *
 * A gap is the whole body of a leaf part.  The summary is derived from the skeleton rather than sent: it would repeat
 * the header, tie both nodes to one version of its layout, and pass a peer's bytes to IMAP clients as protocol.
 *
 * (O1) An outline is made only if it yields the message's own summary. */
#include "mime/outline.h"

#include <stdckdint.h>

#include "lib/base/limits.h"
#include "mime/excerpt.h"
#include "mime/isolated.h"
#include "mime/ordering.h"
#include "mime/preview.h"
#include "mime/structure.h"
#include "mime/summary.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define VERSION  1u
#define HEAD_LEN 5u
#define GAP_LEN  16u
#define UTF8_MAX 4u /* bytes of a character */

struct gap {
	uint32_t at, len, lines, decoded_len;
};

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool next_gap(struct view *gaps, struct gap *out)
{
	const uint8_t *at = gaps->at;

	if (gaps->len < GAP_LEN)
		return false;
	*out = (struct gap){ get_be32(at), get_be32(at + 4), get_be32(at + 8), get_be32(at + 12) };
	*gaps = view_from(*gaps, GAP_LEN);
	return true;
}

enum fail outline_open(struct view bytes, struct outline *out)
{
	size_t gaps_len, preview_len;
	uint64_t size, before = 0;
	struct outline o;
	struct gap gap;

	if (bytes.len < HEAD_LEN || bytes.len > OUTLINE_LEN_MAX || bytes.at[0] != VERSION)
		return FAIL_CORRUPT;
	gaps_len = (size_t)(bytes.at[1] << 8 | bytes.at[2]) * GAP_LEN;
	preview_len = (size_t)(bytes.at[3] << 8 | bytes.at[4]);
	if (HEAD_LEN + gaps_len + preview_len > bytes.len)
		return FAIL_CORRUPT;
	o.gaps = view_sub(bytes, HEAD_LEN, gaps_len);
	o.preview = view_sub(bytes, HEAD_LEN + gaps_len, preview_len);
	o.skeleton = view_from(bytes, HEAD_LEN + gaps_len + preview_len);
	size = o.skeleton.len;
	for (struct view gaps = o.gaps; next_gap(&gaps, &gap); before = gap.at) {
		if (gap.at < before || gap.at > o.skeleton.len || gap.len == 0 || gap.lines > gap.len)
			return FAIL_CORRUPT;
		size += gap.len;
	}
	if (size > OBJECT_LEN_MAX || !preview_is_valid(o.preview, OUTLINE_PREVIEW_MAX))
		return FAIL_CORRUPT;
	o.size = (uint32_t)size;
	*out = o;
	return FAIL_NONE;
}

bool outline_is_of(struct view bytes, struct view message)
{
	uint32_t done = 0;
	struct outline o;
	struct gap gap;

	if (outline_open(bytes, &o) != FAIL_NONE || o.size != message.len)
		return false;
	for (struct view gaps = o.gaps; next_gap(&gaps, &gap); done = gap.at) {
		if (!view_starts(message, view_sub(o.skeleton, done, gap.at - done)))
			return false;
		message = view_from(message, gap.at - done + gap.len);
	}
	return view_equal(message, view_from(o.skeleton, done));
}

struct view outline_range(const struct outline *o, uint32_t at, uint32_t len)
{
	uint32_t omitted = 0, end;
	struct gap gap;

	if (ckd_add(&end, at, len) || end > o->size)
		return VIEW_NONE;
	if (len == 0)
		return VIEW("");
	for (struct view gaps = o->gaps; next_gap(&gaps, &gap) && gap.at + omitted < end; omitted += gap.len)
		if (gap.at + omitted + gap.len > at)
			return VIEW_NONE;
	return view_sub(o->skeleton, at - omitted, len);
}

/* Adds what the parts of an entity lack to the entity itself. */
static void add_up(struct entity *whole)
{
	for (const struct entity *e = whole + 1; e < whole + whole->size; e++)
		if (e->kind == ENTITY_LEAF && e->omitted) {
			whole->omitted += e->omitted;
			whole->lines += e->lines;
		}
}

bool outline_scan(const struct outline *o, struct scan *out)
{
	struct view gaps = o->gaps;
	uint32_t omitted = 0;
	struct gap gap;
	bool has_gap = next_gap(&gaps, &gap);

	scan_init(out, o->skeleton, SCAN_ALL);
	if (out->is_opaque) {
		out->at[0].omitted = o->size - (uint32_t)o->skeleton.len;
		return false;
	}
	for (struct entity *e = out->at; e < out->at + out->n; e++) {
		e->omitted_before = omitted;
		if (!has_gap || e->kind != ENTITY_LEAF || e->body_len > 0 || e->body_at != gap.at)
			continue;
		e->omitted = gap.len;
		e->lines = gap.lines;
		e->decoded_len = gap.decoded_len;
		omitted += gap.len;
		has_gap = next_gap(&gaps, &gap);
	}
	for (struct entity *e = out->at; e < out->at + out->n; e++)
		add_up(e);
	return !has_gap;
}

bool outline_summarize(const struct outline *o, struct buf *summary, struct buf *texts)
{
	struct scan scan;
	bool built;

	if (parsers_are_isolated())
		return isolated_outline_summarize(o, summary, texts);
	built = outline_scan(o, &scan) && summary_of_scan(&scan, summary, texts);
	scan_finish(&scan);
	return built;
}

/* Making. ---------------------------------------------------------------------------------------------------------- */

static void put_integer(struct buf *out, size_t n, unsigned bytes)
{
	while (bytes-- > 0)
		buf_putc(out, (uint8_t)(n >> 8 * bytes));
}

static void put_outline(const struct scan *s, struct view preview, struct buf *out)
{
	struct buf gaps, skeleton;
	size_t done = 0;

	buf_init(&gaps, OUTLINE_LEN_MAX);
	buf_init(&skeleton, OUTLINE_LEN_MAX);
	for (const struct entity *e = s->at; e < s->at + s->n; e++) {
		if (e->kind != ENTITY_LEAF || e->body_len == 0)
			continue;
		buf_put(&skeleton, view_sub(s->message, done, e->body_at - done));
		done = e->body_at + e->body_len;
		put_integer(&gaps, skeleton.len, 4);
		put_integer(&gaps, e->body_len, 4);
		put_integer(&gaps, e->lines, 4);
		put_integer(&gaps, structure_decoded_len(s, e), 4);
	}
	buf_put(&skeleton, view_from(s->message, done));
	buf_putc(out, VERSION);
	put_integer(out, gaps.len / GAP_LEN, 2);
	put_integer(out, preview.len, 2);
	buf_put(out, buf_view(&gaps));
	buf_put(out, preview);
	buf_put(out, buf_view(&skeleton));
	out->refused |= !buf_fits(&skeleton);
	buf_finish(&skeleton);
	buf_finish(&gaps);
}

/* (O1) */
static bool yields(struct view bytes, struct view summary)
{
	struct buf derived, texts;
	struct outline o;
	bool same;

	buf_init(&derived, MIME_SUMMARY_MAX);
	buf_init(&texts, MIME_SUMMARY_MAX);
	same = outline_open(bytes, &o) == FAIL_NONE && outline_summarize(&o, &derived, &texts) &&
	       view_equal(buf_view(&derived), summary);
	buf_finish(&texts);
	buf_finish(&derived);
	return same;
}

bool outline_build(struct view message, struct buf *out)
{
	struct buf summary, texts, preview, bytes;
	struct summary opened;
	struct scan scan;
	bool built;

	if (parsers_are_isolated())
		return isolated_outline_build(message, out);
	buf_init(&summary, MIME_SUMMARY_MAX);
	buf_init(&texts, MIME_SUMMARY_MAX);
	buf_init(&preview, (size_t)OUTLINE_PREVIEW_MAX * UTF8_MAX);
	buf_init(&bytes, OUTLINE_LEN_MAX);
	scan_init(&scan, message, SCAN_ALL);
	built = summary_of_scan(&scan, &summary, &texts) && summary_open(buf_view(&summary), &opened) == FAIL_NONE;
	if (built) {
		mime_preview(message, &opened, OUTLINE_PREVIEW_MAX, &preview);
		put_outline(&scan, buf_view(&preview), &bytes);
		built = buf_fits(&bytes) && yields(buf_view(&bytes), buf_view(&summary));
	}
	if (built)
		buf_put(out, buf_view(&bytes));
	scan_finish(&scan);
	buf_finish(&bytes);
	buf_finish(&preview);
	buf_finish(&texts);
	buf_finish(&summary);
	return built;
}

enum fail outline_produce(struct source *s, const struct oid *stored, struct buf *out, struct failure *why)
{
	struct buf excerpt;
	enum fail f;

	buf_init(&excerpt, OBJECT_LEN_MAX);
	f = excerpt_read(s, stored, &excerpt, why);
	if (f == FAIL_NONE && !outline_build(buf_view(&excerpt), out))
		f = fail_with(why, FAIL_REFUSED, "message %s has no outline: its headers are too large",
			      oid_hex(stored).s);
	buf_finish(&excerpt);
	return f;
}

/* Keeping. --------------------------------------------------------------------------------------------------------- */

/* Fills in a cache entry, with its values in `arena`.  False: the outline is malformed. */
static bool derive(const struct received_outline *in, struct arena *arena, struct summary_entry *out)
{
	struct buf summary, texts, ordering;
	struct outline o;
	bool valid;

	buf_init(&summary, MIME_SUMMARY_MAX);
	buf_init(&texts, MIME_SUMMARY_MAX);
	buf_init(&ordering, ORDERING_LEN_MAX);
	valid = outline_open(in->bytes, &o) == FAIL_NONE && outline_summarize(&o, &summary, &texts);
	if (valid) {
		ordering_build(o.skeleton, &ordering);
		valid = parse_substitutes() == 0;
		*out = (struct summary_entry){ .blob = in->id,
					       .summary = arena_copy(arena, buf_view(&summary)),
					       .texts = arena_copy(arena, buf_view(&texts)),
					       .ordering = arena_copy(arena, buf_view(&ordering)),
					       .outline = in->bytes };
	}
	buf_finish(&ordering);
	buf_finish(&texts);
	buf_finish(&summary);
	return valid;
}

enum fail outline_keep(struct summarizer *s, const struct received_outline *outlines, size_t n, struct failure *why)
{
	struct summary_entry *entries = mem_array(n + 1, sizeof(*entries));
	enum fail f = FAIL_NONE;
	struct arena arena;
	size_t valid = 0;

	arena_init(&arena);
	for (size_t i = 0; i < n && f != FAIL_LATER; i++) {
		struct parse_scope scope;

		parse_scope_enter(&scope, outlines[i].user);
		if (derive(&outlines[i], &arena, &entries[valid]))
			valid++;
		else if ((f = parse_check(why)) == FAIL_NONE)
			f = fail_with(why, FAIL_REFUSED, "the outline of message %s is malformed",
				      oid_hex(&outlines[i].id).s);
		parse_scope_leave(&scope);
	}
	if (!summarizer_put(s, entries, valid))
		f = fail_with(why, FAIL_LATER, "the summary cache cannot be written");
	arena_finish(&arena);
	mem_free(entries);
	return f;
}

bool outline_is_kept(struct summary_cache *c, const struct oid *id)
{
	struct summary_reader reader;
	struct view bytes;
	bool found;

	summary_reader_begin(c, &reader);
	found = summary_reader_get(&reader, CACHED_OUTLINE, id, &bytes);
	summary_reader_end(&reader);
	return found;
}
