/* lib/xml/xml.h - reads a small XML document into a tree, and writes text as XML.  Nothing here blocks.
 *
 * An element's name includes its namespace, which may be empty: "{DAV:}href", "{}href". */
#ifndef LIB_XML_XML_H
#define LIB_XML_XML_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

/* The limits of a document; ours. */
#define XML_DEPTH_MAX 32u
#define XML_NAME_MAX  200u    /* bytes of a local name, and of a namespace */
#define XML_NODES_MAX 120000u /* elements, attributes and namespace declarations together */

struct xml_attribute {
	struct view name, value;
	struct xml_attribute *next;
};

struct xml_element {
	struct view name;
	struct view text;                 /* UTF-8; empty if the element has children */
	struct xml_attribute *attributes; /* those without a namespace */
	struct xml_element *children, *next;
};

#define XML_EACH(e, parent) for (const struct xml_element *(e) = (parent)->children; (e); (e) = (e)->next)

/* Parses a document into the arena.  FAIL_REFUSED: it is malformed, has a DOCTYPE, or exceeds a limit. */
enum fail xml_read(struct view document, struct arena *arena, const struct xml_element **out, struct failure *why);

bool xml_is(const struct xml_element *e, const char *name);
/* Returns the first child with that name; NULL if there is none, or if `parent` is NULL. */
const struct xml_element *xml_child(const struct xml_element *parent, const char *name);
/* Returns the first element at or below `e` with that local name, in any namespace; or NULL. */
const struct xml_element *xml_find(const struct xml_element *e, const char *local_name);
/* True if `e` is not NULL and has that local name, in any namespace. */
bool xml_is_named(const struct xml_element *e, const char *local_name);
/* Returns the text of the first child with that local name; VIEW_NONE if there is none, or if `parent` is NULL. */
struct view xml_child_text(const struct xml_element *parent, const char *local_name);
/* Returns an attribute's value; VIEW_NONE if there is none. */
struct view xml_attribute(const struct xml_element *e, const char *name);
/* Returns the text without the white space around it; VIEW_NONE if `e` is NULL. */
struct view xml_trimmed(const struct xml_element *e);
/* These return the parts of an element's name. */
struct view xml_namespace(struct view name);
struct view xml_local_name(struct view name);

/* Appends escaped text as the content of an element or attribute.  A reader gets the same bytes back, carriage returns
 * included, except that characters which XML does not allow become '?'. */
void xml_put_text(struct buf *b, struct view utf8);
/* Appends <name>text</name>, and a line end.  `name` is written as it is. */
void xml_put(struct buf *b, const char *name, struct view utf8);
/* Appends what an element contains.  Each child declares its own namespace. */
void xml_put_content(struct buf *b, const struct xml_element *e);

#endif
