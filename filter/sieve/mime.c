/* mime, foreverypart and extracttext (RFC 5703): tests and loops over the parts of a message.  Parts are numbered depth
 * first, and part 0 is the message. */
#include "filter/sieve/words.h"
#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "mime/param.h"

#define PART_STEPS 16u /* the cost of visiting a part */

/* Returns the number after the last descendant of the current part. */
static size_t end_of_part(struct run *r)
{
	mail_read_parts(&r->mail);
	return r->part + r->mail.parts[r->part].size;
}

/* Tests. ----------------------------------------------------------------------------------------------------------- */

static struct mail *header_of_part(struct run *r, size_t number)
{
	struct mail_part *p;

	if (number == 0) /* `editheader` may have changed it */
		return &r->mail;
	p = &r->mail.parts[number];
	if (!p->fields) {
		p->fields = arena_room(r->arena, sizeof(*p->fields));
		mail_init(p->fields, p->header, r->arena);
	}
	return p->fields;
}

struct mail *tested_header(struct run *r, const struct node *n, size_t i)
{
	if (!node_has(n, TAG_ANYCHILD))
		return i > 0 ? NULL : header_of_part(r, node_has(n, TAG_MIME_PART) ? r->part : 0);
	return r->part + i < end_of_part(r) && run_charge(r, n, PART_STEPS) ? header_of_part(r, r->part + i) : NULL;
}

static bool is_listed(struct run *r, const struct list *names, struct view name)
{
	for (size_t i = 0; i < names->n; i++)
		if (view_equal_nocase(run_text(r, &names->at[i]), name))
			return true;
	return false;
}

static bool match_params(struct run *r, struct matching *m, const struct param *p, struct buf *text)
{
	const struct list *names = &node_option(m->node, TAG_PARAM)->text;

	for (; p && run_charge(r, m->node, names->n); p = p->next) {
		const bool is_extended = p->name.at[p->name.len - 1] == '*';

		if (!is_listed(r, names, view_sub(p->name, 0, p->name.len - is_extended)))
			continue;
		buf_clear(text);
		param_to_utf8(p->value, is_extended, r->arena, text);
		if (run_match_text(r, m, arena_copy(r->arena, buf_view(text))))
			return true;
	}
	return false;
}

/* RFC 5703 4.1: a disposition has no subtype, and other header fields have no type either. */
bool match_mime_value(struct run *r, struct matching *m, const struct mail_field *f)
{
	const bool is_type = view_equal_nocase(f->name, VIEW("content-type"));
	struct buf *text = &r->mail.scratch;
	struct typed t;

	if (!run_charge(r, m->node, f->raw.len / 4))
		return false;
	typed_parse(f->raw, is_type, r->arena, &t);
	if (node_has(m->node, TAG_PARAM))
		return match_params(r, m, t.params, text);
	if (!is_type && !view_equal_nocase(f->name, VIEW("content-disposition")))
		return run_match_text(r, m, VIEW(""));
	buf_clear(text);
	buf_put(text, node_has(m->node, TAG_SUBTYPE) ? t.subtype : t.type);
	if (node_has(m->node, TAG_CONTENTTYPE) && t.subtype.len > 0)
		buf_printf(text, "/%.*s", VIEW_FMT(t.subtype));
	return run_match_text(r, m, arena_copy(r->arena, buf_view(text)));
}

/* Loops. ----------------------------------------------------------------------------------------------------------- */

bool check_foreverypart(struct parser *p, struct node *n)
{
	const struct option *name = node_option(n, TAG_NAME);

	n->made = p->loop;
	p->loop = n;
	return !name || parse_constant(p, name->text.at);
}

/* The outermost loop begins with the message; a nested one visits only the descendants of the current part. */
void run_foreverypart(struct run *r, const struct node *n)
{
	const size_t outer = r->part, end = end_of_part(r);

	if (r->loops++ > 0)
		r->part++;
	for (; r->part < end && r->state == RUN_ON && run_charge(r, n, PART_STEPS); r->part++)
		run_commands(r, n->block);
	r->loops--;
	r->part = outer;
	if (r->state == RUN_BREAKING && r->ending_loop == n)
		r->state = RUN_ON;
}

static bool check_in_loop(struct parser *p, const struct node *n)
{
	return p->loop || parse_refuse(p, n->line, "\"%s\" must be inside \"foreverypart\"", n->word->name);
}

/* Stores in n->made the loop that it ends. */
bool check_break(struct parser *p, struct node *n)
{
	const struct option *wanted = node_option(n, TAG_NAME);

	for (const struct node *loop = p->loop; loop && !n->made; loop = loop->made) {
		const struct option *name = node_option(loop, TAG_NAME);

		if (!wanted || (name && view_equal(name->text.at->text, wanted->text.at->text)))
			n->made = loop;
	}
	return check_in_loop(p, n) && (n->made || parse_refuse(p, n->line, "no enclosing loop has this :name"));
}

void run_break(struct run *r, const struct node *n)
{
	r->state = RUN_BREAKING;
	r->ending_loop = n->made;
}

bool check_extracttext(struct parser *p, struct node *n)
{
	if (!script_has(p->script, EXT_VARIABLES))
		return parse_refuse(p, n->line,
				    "extracttext needs this at the top of the script: require \"variables\";");
	return check_in_loop(p, n) && check_set(p, n);
}

void run_extracttext(struct run *r, const struct node *n)
{
	const struct option *first = node_option(n, TAG_FIRST);
	struct mail_part *p = &r->mail.parts[r->part];
	const struct view text = p->is_container ? VIEW("") : mail_shown_text(&r->mail, p)->text;
	const size_t wanted = node_has(n, TAG_LENGTH) ? text.len : view_head(text, SIEVE_VARIABLE_MAX).len;
	size_t end = first ? 0 : wanted;

	for (uint64_t i = 0; first && i < first->number && end < wanted; i++) {
		const size_t len = view_char(view_from(text, end));

		end += len ? len : 1;
	}
	if (run_charge(r, n, end / 4))
		run_assign(r, n, view_sub(text, 0, end));
}
