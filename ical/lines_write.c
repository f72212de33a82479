/* ical/lines_write.c - edits and writes content lines (lines.h). */
#include "ical/lines.h"

#include "lib/base/banned.h"

#define FOLD_AT 75u /* bytes; RFC 5545 3.1 */

/* Editing. --------------------------------------------------------------------------------------------------------- */

struct ical_component *ical_create(struct view name, struct arena *arena)
{
	struct ical_component *c = arena_alloc(arena, sizeof(*c));

	c->name = name;
	return c;
}

struct ical_component *ical_create_calendar(struct arena *arena)
{
	struct ical_component *c = ical_create(VIEW("VCALENDAR"), arena);

	(void)ical_add(c, "VERSION", VIEW("2.0"), arena);
	(void)ical_add(c, "PRODID", VIEW(ICAL_PRODID), arena);
	return c;
}

/* NOLINTNEXTLINE(misc-no-recursion): ICAL_DEPTH_MAX bounds it */
struct ical_component *ical_copy(const struct ical_component *c, struct arena *arena)
{
	struct ical_component *copy = ical_create(c->name, arena);

	ICAL_EACH_LINE(l, c)
		(void)ical_add_line(copy, l, arena);
	ICAL_EACH_CHILD(child, c)
		ical_add_child(copy, ical_copy(child, arena));
	return copy;
}

void ical_add_child(struct ical_component *parent, struct ical_component *child)
{
	child->next = NULL;
	*(parent->last_child ? &parent->last_child->next : &parent->children) = child;
	parent->last_child = child;
}

/* The child's `next` stays, so a loop over the children can go on. */
void ical_remove_child(struct ical_component *parent, struct ical_component *child)
{
	struct ical_component *before = NULL;

	for (struct ical_component *c = parent->children; c != child; c = c->next)
		before = c;
	*(before ? &before->next : &parent->children) = child->next;
	if (parent->last_child == child)
		parent->last_child = before;
}

struct ical_line *ical_add_line(struct ical_component *c, const struct ical_line *line, struct arena *arena)
{
	struct ical_line *copy = arena_room(arena, sizeof(*copy));

	*copy = *line;
	copy->next = NULL;
	*(c->last_line ? &c->last_line->next : &c->lines) = copy;
	c->last_line = copy;
	return copy;
}

struct ical_line *ical_add(struct ical_component *c, const char *name, struct view value, struct arena *arena)
{
	return ical_add_line(c, &(struct ical_line){ .name = view_str(name), .value = value }, arena);
}

struct ical_line *ical_set(struct ical_component *c, const char *name, struct view value, struct arena *arena)
{
	struct ical_line *l = ical_find(c, name);

	if (!l)
		return ical_add(c, name, value, arena);
	l->params = VIEW_NONE;
	l->value = value;
	return l;
}

void ical_remove(struct ical_component *c, const char *names)
{
	ICAL_EACH_LINE(l, c)
		if (ical_is_any(l->name, names))
			l->name = VIEW_NONE;
	ical_remove_unnamed(c);
}

void ical_remove_unnamed(struct ical_component *c)
{
	c->last_line = NULL;
	for (struct ical_line **at = &c->lines; *at;)
		if ((*at)->name.len == 0) {
			*at = (*at)->next;
		} else {
			c->last_line = *at;
			at = &(*at)->next;
		}
}

static struct view keep(struct buf *b, struct arena *arena)
{
	const struct view text = arena_copy(arena, buf_view(b));

	buf_finish(b);
	return text;
}

static bool needs_quotes(struct view value)
{
	return view_find(value, 0, ':') < value.len || view_find(value, 0, ';') < value.len ||
	       view_find(value, 0, ',') < value.len;
}

void ical_set_param(struct ical_line *l, const char *wanted, struct view value, struct arena *arena)
{
	struct view rest = l->params, before = rest, name, old;
	struct buf params;

	buf_init(&params, SIZE_MAX);
	for (; ical_next_param(&rest, &name, &old); before = rest)
		if (!ical_is(name, wanted))
			buf_put(&params, view_sub(before, 0, before.len - rest.len));
	if (value.at)
		buf_printf(&params, needs_quotes(value) ? ";%s=\"%.*s\"" : ";%s=%.*s", wanted, VIEW_FMT(value));
	l->params = keep(&params, arena);
}

struct view ical_escape(struct view text, struct arena *arena)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.at[i];

		if (c == '\\' || c == ';' || c == ',' || c == '\n')
			buf_putc(&value, '\\');
		if (c != '\r')
			buf_putc(&value, c == '\n' ? 'n' : c);
	}
	return keep(&value, arena);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static void put_folded(struct view text, size_t *column, struct buf *out)
{
	while (text.len > 0) {
		const struct view piece = view_head(text, FOLD_AT - *column);

		if (piece.len == 0 && *column > 1) {
			buf_puts(out, "\r\n ");
			*column = 1;
			continue;
		}
		buf_put(out, piece.len ? piece : view_sub(text, 0, 1));
		*column += piece.len ? piece.len : 1;
		text = view_from(text, piece.len ? piece.len : 1);
	}
}

void ical_put_line(const struct ical_line *l, struct buf *out)
{
	const struct view pieces[] = { l->group, l->group.len ? VIEW(".") : VIEW(""), l->name, l->params, VIEW(":"),
				       l->value };
	size_t column = 0;

	for (size_t i = 0; i < sizeof(pieces) / sizeof(pieces[0]); i++)
		put_folded(pieces[i], &column, out);
	buf_puts(out, "\r\n");
}

/* NOLINTNEXTLINE(misc-no-recursion): ICAL_DEPTH_MAX bounds it */
void ical_put(const struct ical_component *c, struct buf *out)
{
	ical_put_line(&(struct ical_line){ .name = VIEW("BEGIN"), .value = c->name }, out);
	ICAL_EACH_LINE(l, c)
		ical_put_line(l, out);
	ICAL_EACH_CHILD(child, c)
		ical_put(child, out);
	ical_put_line(&(struct ical_line){ .name = VIEW("END"), .value = c->name }, out);
}

struct view ical_write(const struct ical_component *c, struct arena *arena)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	ical_put(c, &text);
	return keep(&text, arena);
}
