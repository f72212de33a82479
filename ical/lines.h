/* ical/lines.h - the content lines of iCalendar (RFC 5545 3.1) and vCard (RFC 6350 3.2), as a tree that can be edited.
 *
 * Names and values stay as they were written, so unknown properties survive an edit.  A tree lives in an arena, and
 * points into the text that it was read from.  Nothing here blocks. */
#ifndef ICAL_LINES_H
#define ICAL_LINES_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

/* The limits of one event or contact; ours. */
#define ICAL_LEN_MAX   (4u << 20) /* bytes */
#define ICAL_LINES_MAX 100000u
#define ICAL_DEPTH_MAX 8u

#define ICAL_PRODID "-//Posthorn//Posthorn//EN"

/* item1.TEL;TYPE=home:+1 555 0100 */
struct ical_line {
	struct view group, name; /* "item1", or empty; "TEL" */
	struct view params;      /* ";TYPE=home" */
	struct view value;       /* still escaped */
	struct ical_line *next;
};

struct ical_component {
	struct view name;
	struct ical_line *lines, *last_line;
	struct ical_component *children, *last_child, *next;
};

#define ICAL_EACH_LINE(l, c) for (struct ical_line * (l) = (c)->lines; (l); (l) = (l)->next)
#define ICAL_EACH_NAMED(l, c, name)                                                                                    \
	for (struct ical_line * (l) = ical_next((c)->lines, name); (l); (l) = ical_next((l)->next, name))
#define ICAL_EACH_CHILD(k, c) for (struct ical_component * (k) = (c)->children; (k); (k) = (k)->next)

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Parses exactly one component.  Any line ends, empty lines and a byte order mark are accepted.  FAIL_REFUSED: `why`
 * names the line and its fault, or the limit. */
enum fail ical_parse(struct view text, struct arena *arena, struct ical_component **out, struct failure *why);
/* Cuts one line with its continuations and its end off the front of `rest`. */
struct view ical_cut_folded(struct view *rest);
/* Unfolds such a line, and splits it.  False: it is no content line. */
bool ical_line_parse(struct view folded, struct arena *arena, struct ical_line *out);

/* Names are compared without case.  `names` lists several, separated by spaces. */
bool ical_is(struct view name, const char *wanted);
bool ical_is_any(struct view name, const char *names);
/* Returns the first line with that name, from `line` on; or NULL. */
struct ical_line *ical_next(struct ical_line *line, const char *name);
struct ical_line *ical_find(const struct ical_component *c, const char *name);
/* Returns the value of the first line with that name; VIEW_NONE if there is none. */
struct view ical_value(const struct ical_component *c, const char *name);

/* Cuts the next parameter off `params`.  The value loses its quotes.  False: there is none. */
bool ical_next_param(struct view *params, struct view *name, struct view *value);
/* Returns a parameter's value; VIEW_NONE if there is none. */
struct view ical_param(const struct ical_line *l, const char *name);
/* Returns a value of type TEXT without its escapes. */
struct view ical_text(struct view value, struct arena *arena);

/* Editing.  Views are not copied. ---------------------------------------------------------------------------------- */

struct ical_component *ical_create(struct view name, struct arena *arena);
/* Returns a VCALENDAR with VERSION and PRODID. */
struct ical_component *ical_create_calendar(struct arena *arena) __attribute__((returns_nonnull));
/* Returns a deep copy. */
struct ical_component *ical_copy(const struct ical_component *c, struct arena *arena);
void ical_add_child(struct ical_component *parent, struct ical_component *child);
void ical_remove_child(struct ical_component *parent, struct ical_component *child);
/* Appends a copy of the line, and returns it. */
struct ical_line *ical_add_line(struct ical_component *c, const struct ical_line *line, struct arena *arena);
struct ical_line *ical_add(struct ical_component *c, const char *name, struct view value, struct arena *arena);
/* Gives the first line with that name the value and no parameters, or adds one. */
struct ical_line *ical_set(struct ical_component *c, const char *name, struct view value, struct arena *arena);
/* Removes all lines with one of the names. */
void ical_remove(struct ical_component *c, const char *names);
/* Removes the lines whose name has been emptied, as a loop over the lines may do. */
void ical_remove_unnamed(struct ical_component *c);
/* Replaces a parameter; VIEW_NONE removes it. */
void ical_set_param(struct ical_line *l, const char *name, struct view value, struct arena *arena);
/* Returns any text as a value of type TEXT. */
struct view ical_escape(struct view text, struct arena *arena);

/* Writing, with CRLF and folded at 75 bytes. ----------------------------------------------------------------------- */

void ical_put_line(const struct ical_line *l, struct buf *out);
void ical_put(const struct ical_component *c, struct buf *out);
struct view ical_write(const struct ical_component *c, struct arena *arena);

#endif
