#include "jmapd/body.h"

#include "filter/score/fraud_clues.h"
#include "jmapd/header_forms.h"
#include "jmapd/method.h"
#include "mime/field.h"
#include "mime/html.h"
#include "mime/isolation.h"
#include "mime/structure.h"
#include "mime/text.h"
#include "mime/transfer.h"
#include "mime/words.h"

#include "lib/base/banned.h"

/* One part. -------------------------------------------------------------------------------------------------------- */

struct piece {
	const struct body *body;
	const struct entity *entity;
	struct typed disposition;
	struct arena arena;
};

static json_t *put_small(struct view v)
{
	json_t *j;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < v.len; i++)
		buf_putc(&b, ascii_lower(v.at[i]));
	j = v.len ? json_of_text(buf_view(&b)) : json_null();
	buf_finish(&b);
	return j;
}

static json_t *put_part_id(struct piece *p)
{
	return p->entity->kind == ENTITY_MULTIPART ? json_null()
						   : json_sprintf("%zu", (size_t)(p->entity - p->body->scan.at));
}

static json_t *put_blob_id(struct piece *p)
{
	const size_t at = (size_t)(p->entity - p->body->scan.at);

	return p->entity->kind == ENTITY_MULTIPART ? json_null()
						   : json_sprintf("%.*s-%zu", VIEW_FMT(p->body->blob_id), at);
}

bool body_decode(const struct entity *e, struct view raw, struct buf *out)
{
	const size_t before = out->len;

	if (mime_decode(raw, structure_encoding(e), out) == FAIL_NONE)
		return true;
	out->len = before;
	buf_put(out, raw);
	return false;
}

/* The decoded size; 0 for a multipart. */
static json_t *put_size(struct piece *p)
{
	if (p->entity->kind == ENTITY_MULTIPART)
		return json_integer(0);
	return json_integer((json_int_t)structure_decoded_len(&p->body->scan, p->entity));
}

static json_t *put_name(struct piece *p)
{
	struct buf name;
	json_t *j;

	buf_init(&name, SIZE_MAX);
	j = part_put_file_name(p->entity, &name) ? json_of_text(buf_view(&name)) : json_null();
	buf_finish(&name);
	return j;
}

static json_t *put_is_program(struct piece *p)
{
	json_t *name = put_name(p);
	const bool is = fraud_is_program(text_of_json(name));

	json_decref(name);
	return json_boolean(is);
}

static json_t *put_type(struct piece *p)
{
	struct buf type;
	json_t *j;

	buf_init(&type, SIZE_MAX);
	buf_put(&type, p->entity->type.type);
	buf_putc(&type, '/');
	buf_put(&type, p->entity->type.subtype);
	j = put_small(buf_view(&type));
	buf_finish(&type);
	return j;
}

static json_t *put_charset(struct piece *p)
{
	const struct view charset = param_get(&p->entity->type, VIEW("charset"));

	if (charset.len > 0)
		return json_of_text(charset);
	return view_equal_nocase(p->entity->type.type, VIEW("text")) ? json_string("us-ascii") : json_null();
}

static json_t *put_disposition(struct piece *p)
{
	return put_small(p->disposition.type);
}

/* Removes the angle brackets, and the CFWS around them (RFC 8621 4.1.4).  A value without brackets stays whole: it is
 * often a file name, whose parentheses are no comment. */
static struct view without_brackets(struct view value)
{
	struct view rest = value;

	lex_skip(&rest, NULL);
	if (!view_starts(rest, VIEW("<")))
		return value;
	rest = view_from(rest, 1);
	return view_trim(view_cut(&rest, '>'));
}

/* Content-ID or Content-Location.  Senders fold a long one, and some write it as encoded words. */
static json_t *put_reference(struct view folded)
{
	struct buf line, text;
	struct view value;
	json_t *j;

	buf_init(&line, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	field_unfold(folded, &line);
	words_decode(buf_view(&line), &text);
	value = without_brackets(buf_view(&text));
	j = value.len ? json_of_text(value) : json_null();
	buf_finish(&text);
	buf_finish(&line);
	return j;
}

static json_t *put_cid(struct piece *p)
{
	return put_reference(p->entity->kept[KEPT_ID]);
}

static json_t *put_location(struct piece *p)
{
	return put_reference(p->entity->kept[KEPT_LOCATION]);
}

static json_t *put_language(struct piece *p)
{
	struct view all = p->entity->kept[KEPT_LANGUAGE];
	json_t *list;

	if (!all.at)
		return json_null();
	list = json_array();
	while (all.len > 0)
		(void)json_array_append_new(list, json_of_text(view_trim(view_cut(&all, ','))));
	return list;
}

/* subParts of a leaf; body_structure fills in those of a multipart. */
static json_t *put_no_parts(struct piece *p)
{
	(void)p;
	return json_null();
}

static json_t *put_headers(struct piece *p)
{
	return header_forms_all_raw(entity_header(&p->body->scan, p->entity));
}

static const struct {
	const char *name;
	json_t *(*put)(struct piece *p);
	bool only_asked; /* not among the default properties */
} properties[] = {
	{ "partId", put_part_id },
	{ "blobId", put_blob_id },
	{ "size", put_size },
	{ "name", put_name },
	{ "type", put_type },
	{ "charset", put_charset },
	{ "disposition", put_disposition },
	{ "cid", put_cid },
	{ "language", put_language },
	{ "location", put_location },
	{ "headers", put_headers, true },
	{ "subParts", put_no_parts, true },
	{ "isProgram", put_is_program, true },
};

bool body_has_property(const char *name)
{
	struct header_property field;

	for (size_t i = 0; i < sizeof(properties) / sizeof(properties[0]); i++)
		if (strcmp(properties[i].name, name) == 0)
			return true;
	return view_starts(view_str(name), VIEW("header:")) && header_property_parse(name, &field);
}

static void part_init(struct piece *p, const struct body *b, const struct entity *e)
{
	*p = (struct piece){ .body = b, .entity = e };
	arena_init(&p->arena);
	if (e->kept[KEPT_DISPOSITION].at)
		typed_parse(e->kept[KEPT_DISPOSITION], false, &p->arena, &p->disposition);
}

static json_t *describe(const struct body *b, const struct entity *e)
{
	json_t *j = json_object(), *asked, *value;
	struct piece p;
	size_t i;

	part_init(&p, b, e);
	for (i = 0; i < sizeof(properties) / sizeof(properties[0]); i++)
		if (b->properties ? is_wanted(b->properties, properties[i].name) : !properties[i].only_asked)
			(void)json_object_set_new(j, properties[i].name, properties[i].put(&p));
	json_array_foreach(b->properties, i, asked)
		if (view_starts(text_of_json(asked), VIEW("header:")) &&
		    header_property_get(entity_header(&b->scan, e), json_string_value(asked), &value))
			(void)json_object_set_new(j, json_string_value(asked), value);
	arena_finish(&p.arena);
	return j;
}

/* All parts. ------------------------------------------------------------------------------------------------------- */

static json_t *put_structure(const struct body *b, const struct entity *e)
{
	json_t *j = describe(b, e), *parts;

	if (e->kind != ENTITY_MULTIPART)
		return j;
	parts = json_array();
	for (const struct entity *in = part_first_in(e); in; in = part_next_in(e, in))
		(void)json_array_append_new(parts, put_structure(b, in));
	(void)json_object_set_new(j, "subParts", parts);
	return j;
}

json_t *body_structure(const struct body *b)
{
	return put_structure(b, &b->scan.at[0]);
}

/* textBody, htmlBody and attachments. ------------------------------------------------------------------------------ */

void body_init(struct body *b, struct view message, struct view blob_id, const json_t *wanted)
{
	*b = (struct body){ .blob_id = blob_id, .properties = wanted };
	scan_init(&b->scan, message, SCAN_ALL);
	b->lists = part_lists_create(&b->scan);
}

void body_init_outline(struct body *b, const struct outline *o, struct view blob_id, const json_t *wanted)
{
	*b = (struct body){ .blob_id = blob_id, .properties = wanted };
	(void)outline_scan(o, &b->scan);
	b->lists = part_lists_create(&b->scan);
}

void body_finish(struct body *b)
{
	mem_free(b->lists);
	scan_finish(&b->scan);
}

json_t *body_part(const struct body *b, size_t entity)
{
	return describe(b, &b->scan.at[entity]);
}

json_t *body_list(const struct body *b, enum body_list list)
{
	json_t *all = json_array();

	for (size_t i = 0; i < b->scan.n; i++)
		if (b->lists[i] & list)
			(void)json_array_append_new(all, describe(b, &b->scan.at[i]));
	return all;
}

/* Content. --------------------------------------------------------------------------------------------------------- */

bool body_put_part(struct view message, size_t entity, struct buf *out)
{
	struct scan s;
	bool found;

	scan_init(&s, message, SCAN_ALL);
	found = entity < s.n;
	if (found)
		(void)body_decode(&s.at[entity], view_sub(message, s.at[entity].body_at, s.at[entity].body_len), out);
	scan_finish(&s);
	return found;
}

/* Returns the EmailBodyValue: CRLF becomes LF, and the text is cut to `max` bytes at a character boundary. */
static json_t *put_value(const struct entity *e, struct view raw, size_t max)
{
	const unsigned substitutes = parse_substitutes();
	struct buf octets, text, lines;
	struct view all, charset = param_get(&e->type, VIEW("charset"));
	bool known, cut;
	json_t *j;

	buf_init(&octets, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	buf_init(&lines, SIZE_MAX);
	known = body_decode(e, raw, &octets);
	if (view_equal_nocase(e->type.subtype, VIEW("html")))
		charset = html_charset(charset, buf_view(&octets));
	text_to_utf8(charset, buf_view(&octets), &text);
	known &= parse_substitutes() == substitutes;
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] != '\r' || i + 1 == text.len || text.at[i + 1] != '\n')
			buf_putc(&lines, text.at[i]);
	all = buf_view(&lines);
	cut = max > 0 && all.len > max;
	j = json_pack("{s:o, s:b, s:b}", "value", json_of_text(cut ? view_head(all, max) : all), "isEncodingProblem",
		      (int)!known, "isTruncated", (int)cut);
	buf_finish(&octets);
	buf_finish(&text);
	buf_finish(&lines);
	return j;
}

json_t *body_values(const struct body *b, unsigned lists, size_t max, body_reader *read, void *ctx)
{
	json_t *all = json_object();
	struct buf omitted;

	buf_init(&omitted, OBJECT_LEN_MAX);
	for (size_t i = 0; i < b->scan.n; i++) {
		const struct entity *e = &b->scan.at[i];
		struct view raw;
		json_t *id;

		if (e->kind != ENTITY_LEAF || !view_equal_nocase(e->type.type, VIEW("text")) ||
		    (lists && !(b->lists[i] & lists)))
			continue;
		buf_clear(&omitted);
		if (e->omitted && !read(ctx, e->body_at + e->omitted_before, e->omitted, &omitted)) {
			json_decref(all);
			all = NULL;
			break;
		}
		raw = e->omitted ? buf_view(&omitted) : view_sub(b->scan.message, e->body_at, e->body_len);
		id = json_sprintf("%zu", i);
		(void)json_object_set_new(all, json_string_value(id), put_value(e, raw, max));
		json_decref(id);
	}
	buf_finish(&omitted);
	return all;
}
