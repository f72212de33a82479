/* lib/xml/read.c - builds a tree with expat, and finds things in it (xml.h). */
#include <stdlib.h>

#include "lib/xml/expat_names.h"
#include "lib/xml/xml.h"

#include "lib/base/banned.h"

#define SEPARATOR     '}'    /* between namespace and local name; expat refuses it in a namespace */
#define PIECE_LEN     65536u /* bytes given to expat at once */
#define MARKUP_MAX    65536u /* bytes of one tag or comment, within which expat's memory is not bounded by our limits */
#define OWN_NAMESPACE "http://www.w3.org/XML/1998/namespace"

struct tree_reading {
	XML_Parser parser;
	struct arena *arena;
	struct xml_element *root;
	struct {
		struct xml_element *element, **end_of_children;
	} open[XML_DEPTH_MAX];
	unsigned depth, nodes;
	struct buf text; /* since the last tag */
	struct failure why;
};

static bool has_failed(const struct tree_reading *r)
{
	return r->why.class != FAIL_NONE;
}

static void stop(struct tree_reading *r, const char *what, unsigned limit, const char *unit)
{
	if (!has_failed(r))
		(void)fail_with(&r->why, FAIL_REFUSED, "the XML %s more than %u %s", what, limit, unit);
	(void)XML_StopParser(r->parser, XML_FALSE);
}

static bool admit_node(struct tree_reading *r, struct view name)
{
	if (++r->nodes > XML_NODES_MAX)
		stop(r, "has", XML_NODES_MAX, "elements and attributes");
	else if (name.len > XML_NAME_MAX)
		stop(r, "has a name of", XML_NAME_MAX, "bytes");
	return !has_failed(r);
}

static void refuse(struct tree_reading *r, const char *text)
{
	(void)fail_with(&r->why, FAIL_REFUSED, "%s", text);
	(void)XML_StopParser(r->parser, XML_FALSE);
}

static void on_doctype(void *ctx, const char *name, const char *system_id, const char *public_id, int has_subset)
{
	(void)name;
	(void)system_id;
	(void)public_id;
	(void)has_subset;
	refuse(ctx, "the XML has a DOCTYPE, which is not allowed");
}

static void on_namespace(void *ctx, const char *prefix, const char *uri)
{
	(void)prefix;
	(void)admit_node(ctx, view_str(uri ? uri : ""));
}

/* expat writes "DAV:}href", or just "href". */
static struct view copy_name(const char *name, struct arena *arena)
{
	const struct view rest = view_str(name), start = strchr(name, SEPARATOR) ? VIEW("{") : VIEW("{}");
	uint8_t *at = arena_room(arena, start.len + rest.len);

	memcpy(at, start.at, start.len);
	memcpy(at + start.len, rest.at, rest.len);
	return view_of(at, start.len + rest.len);
}

static void add_attributes(struct tree_reading *r, struct xml_element *e, const char **pairs)
{
	struct xml_attribute **end = &e->attributes;

	for (; pairs[0]; pairs += 2) {
		if (strchr(pairs[0], SEPARATOR) || !admit_node(r, view_str(pairs[0])))
			continue;
		*end = arena_alloc(r->arena, sizeof(**end));
		(*end)->name = arena_copy(r->arena, view_str(pairs[0]));
		(*end)->value = view_str(arena_str(r->arena, view_str(pairs[1])));
		end = &(*end)->next;
	}
}

static void on_start(void *ctx, const char *name, const char **attributes)
{
	struct tree_reading *r = ctx;
	struct xml_element *e = arena_alloc(r->arena, sizeof(*e));

	*e = (struct xml_element){ .name = copy_name(name, r->arena), .text = VIEW("") };
	if (r->depth == XML_DEPTH_MAX)
		stop(r, "is nested", XML_DEPTH_MAX, "levels deep");
	else if (view_equal(xml_namespace(e->name), VIEW(OWN_NAMESPACE))) /* it could not be written again */
		refuse(r, "the XML has an element with the reserved prefix xml");
	if (!admit_node(r, xml_local_name(e->name)))
		return;
	add_attributes(r, e, attributes);
	if (r->depth == 0) {
		r->root = e;
	} else {
		*r->open[r->depth - 1].end_of_children = e;
		r->open[r->depth - 1].end_of_children = &e->next;
	}
	r->open[r->depth].element = e;
	r->open[r->depth++].end_of_children = &e->children;
	buf_clear(&r->text);
}

static void on_text(void *ctx, const char *text, int len)
{
	buf_put(&((struct tree_reading *)ctx)->text, view_of(text, (size_t)len));
}

static void on_end(void *ctx, const char *name)
{
	struct tree_reading *r = ctx;
	struct xml_element *e;

	(void)name;
	if (has_failed(r)) /* expat still ends an empty element at which it was stopped */
		return;
	e = r->open[--r->depth].element;
	if (!e->children && r->text.len > 0)
		e->text = arena_copy(r->arena, buf_view(&r->text));
}

/* expat keeps an unfinished tag until it is complete, so its position tells how long that tag is already. */
static void parse(struct tree_reading *r, struct view document)
{
	size_t given = 0;

	do {
		const struct view piece = view_sub(document, given, PIECE_LEN);
		enum XML_Status status;

		given += piece.len;
		status = XML_Parse(r->parser, (const char *)piece.at, (int)piece.len, given == document.len);
		if (status != XML_STATUS_OK && !has_failed(r))
			(void)fail_with(&r->why, FAIL_REFUSED, "the XML is malformed in line %lu: %s",
					(unsigned long)XML_GetCurrentLineNumber64(r->parser),
					XML_ErrorString(XML_GetErrorCode(r->parser)));
		else if (given < document.len && (int64_t)given - XML_GetCurrentByteIndex64(r->parser) > 4 * MARKUP_MAX)
			stop(r, "has a tag or comment of", MARKUP_MAX, "bytes");
	} while (given < document.len && !has_failed(r));
}

enum fail xml_read(struct view document, struct arena *arena, const struct xml_element **out, struct failure *why)
{
	struct tree_reading r = { .parser = XML_ParserCreateNS(NULL, SEPARATOR), .arena = arena };

	if (!r.parser) /* out of memory (lib/base/fail.h) */
		abort();
	buf_init(&r.text, SIZE_MAX);
	XML_SetUserData(r.parser, &r);
	XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
	XML_SetStartNamespaceDeclHandler(r.parser, on_namespace);
	XML_SetElementHandler(r.parser, on_start, on_end);
	XML_SetCharacterDataHandler(r.parser, on_text);
	parse(&r, document);
	buf_finish(&r.text);
	XML_ParserFree(r.parser);
	if (has_failed(&r))
		return fail_with(why, FAIL_REFUSED, "%s", r.why.text);
	*out = r.root;
	return FAIL_NONE;
}

/* The tree. -------------------------------------------------------------------------------------------------------- */

bool xml_is(const struct xml_element *e, const char *name)
{
	return view_equal(e->name, view_str(name));
}

const struct xml_element *xml_child(const struct xml_element *parent, const char *name)
{
	const struct xml_element *e = parent ? parent->children : NULL;

	while (e && !xml_is(e, name))
		e = e->next;
	return e;
}

const struct xml_element *xml_find(const struct xml_element *e, const char *local_name)
{
	const struct xml_element *found = xml_is_named(e, local_name) ? e : NULL;

	for (const struct xml_element *child = e->children; child && !found; child = child->next)
		found = xml_find(child, local_name);
	return found;
}

bool xml_is_named(const struct xml_element *e, const char *local_name)
{
	return e && view_equal(xml_local_name(e->name), view_str(local_name));
}

struct view xml_child_text(const struct xml_element *parent, const char *local_name)
{
	for (const struct xml_element *e = parent ? parent->children : NULL; e; e = e->next)
		if (xml_is_named(e, local_name))
			return e->text;
	return VIEW_NONE;
}

struct view xml_attribute(const struct xml_element *e, const char *name)
{
	for (const struct xml_attribute *a = e->attributes; a; a = a->next)
		if (view_equal(a->name, view_str(name)))
			return a->value;
	return VIEW_NONE;
}

struct view xml_trimmed(const struct xml_element *e)
{
	struct view text = e ? e->text : VIEW_NONE;

	while (text.len > 0 && text.at[0] <= ' ')
		text = view_from(text, 1);
	while (text.len > 0 && text.at[text.len - 1] <= ' ')
		text.len--;
	return text;
}

struct view xml_namespace(struct view name)
{
	return view_from(view_cut(&name, SEPARATOR), 1);
}

struct view xml_local_name(struct view name)
{
	return view_from(name, view_find(name, 0, SEPARATOR) + 1);
}
