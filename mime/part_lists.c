#include "mime/part_lists.h"

#include "lib/base/banned.h"

/* One part. -------------------------------------------------------------------------------------------------------- */

const struct entity *part_first_in(const struct entity *whole)
{
	return whole->kind == ENTITY_MULTIPART && whole->size > 1 ? whole + 1 : NULL;
}

const struct entity *part_next_in(const struct entity *whole, const struct entity *e)
{
	return e + e->size < whole + whole->size ? e + e->size : NULL;
}

static struct typed read_disposition(const struct entity *e, struct arena *arena)
{
	struct typed disposition = {};

	if (e->kept[KEPT_DISPOSITION].at)
		typed_parse(e->kept[KEPT_DISPOSITION], false, arena, &disposition);
	return disposition;
}

static bool has_disposition(const struct entity *e, struct view type)
{
	struct arena arena;
	bool has;

	arena_init(&arena);
	has = view_equal_nocase(read_disposition(e, &arena).type, type);
	arena_finish(&arena);
	return has;
}

bool part_put_file_name(const struct entity *e, struct buf *out)
{
	static const struct view names[] = { VIEW("filename*"), VIEW("filename"), VIEW("name*"), VIEW("name") };
	struct view value = VIEW_NONE;
	struct typed disposition;
	struct arena arena;

	arena_init(&arena);
	disposition = read_disposition(e, &arena);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && value.len == 0; i++) {
		value = param_get(i < 2 ? &disposition : &e->type, names[i]);
		if (value.len > 0 && out)
			param_to_utf8(value, i % 2 == 0, &arena, out);
	}
	arena_finish(&arena);
	return value.len > 0;
}

/* The lists. ------------------------------------------------------------------------------------------------------- */

enum kind { KIND_PLAIN, KIND_HTML, KIND_MEDIA, KIND_FILE };

static enum kind kind_of(const struct entity *e)
{
	if (view_equal_nocase(e->type.type, VIEW("text"))) {
		if (view_equal_nocase(e->type.subtype, VIEW("plain")))
			return KIND_PLAIN;
		return view_equal_nocase(e->type.subtype, VIEW("html")) ? KIND_HTML : KIND_FILE;
	}
	return view_equal_nocase(e->type.type, VIEW("image")) || view_equal_nocase(e->type.type, VIEW("audio")) ||
			       view_equal_nocase(e->type.type, VIEW("video"))
		       ? KIND_MEDIA
		       : KIND_FILE;
}

struct place {
	struct view inside; /* subtype of the enclosing multipart; empty: none */
	bool is_first;
	bool in_alternative; /* at any depth */
	unsigned lists;      /* BODY_TEXT, BODY_HTML, less the list that another alternative serves */
};

/* True if the part is displayed inline, not as an attachment. */
static bool is_read(const struct entity *e, const struct place *at)
{
	if (kind_of(e) == KIND_FILE || has_disposition(e, VIEW("attachment")))
		return false;
	return at->is_first || (!view_equal_nocase(at->inside, VIEW("related")) &&
				(kind_of(e) == KIND_MEDIA || !part_put_file_name(e, NULL)));
}

struct assignment {
	const struct scan *scan;
	uint8_t *lists;
};

static uint8_t *lists_of(const struct assignment *a, const struct entity *e)
{
	return &a->lists[e - a->scan->at];
}

static void add_leaf(const struct assignment *a, const struct entity *e, struct place *at)
{
	const enum kind kind = kind_of(e);
	const unsigned own = kind == KIND_PLAIN ? BODY_TEXT : kind == KIND_HTML ? BODY_HTML : 0;
	unsigned lists;

	if (!is_read(e, at)) {
		lists = 0;
	} else if (view_equal_nocase(at->inside, VIEW("alternative"))) {
		lists = own;
	} else {
		if (at->in_alternative && own)
			at->lists &= own;
		lists = at->lists;
	}
	if (lists == 0 || (kind == KIND_MEDIA && lists != (BODY_TEXT | BODY_HTML)))
		lists |= BODY_ATTACHED;
	*lists_of(a, e) = (uint8_t)lists;
}

/* If an alternative has parts for only one of textBody and htmlBody, adds them to both. */
static void share(const struct assignment *a, const struct entity *whole)
{
	unsigned there = 0;

	for (size_t i = 1; i < whole->size; i++)
		there |= *lists_of(a, whole + i) & (BODY_TEXT | BODY_HTML);
	for (size_t i = 1; i < whole->size; i++)
		if (*lists_of(a, whole + i) & there && there != (BODY_TEXT | BODY_HTML))
			*lists_of(a, whole + i) |= BODY_TEXT | BODY_HTML;
}

static void add_parts(const struct assignment *a, const struct entity *whole, unsigned lists, bool in_alternative)
{
	const bool alternative = view_equal_nocase(whole->type.subtype, VIEW("alternative"));
	struct place at = { whole->type.subtype, true, in_alternative || alternative, lists };

	for (const struct entity *e = part_first_in(whole); e; e = part_next_in(whole, e), at.is_first = false)
		if (e->kind == ENTITY_MULTIPART)
			add_parts(a, e, at.lists, at.in_alternative);
		else
			add_leaf(a, e, &at);
	if (alternative && lists == (BODY_TEXT | BODY_HTML))
		share(a, whole);
}

uint8_t *part_lists_create(const struct scan *s)
{
	const struct assignment a = { s, mem_zalloc(s->n) };
	struct place alone = { VIEW_NONE, true, false, BODY_TEXT | BODY_HTML };

	if (s->at[0].kind == ENTITY_MULTIPART)
		add_parts(&a, &s->at[0], alone.lists, false);
	else
		add_leaf(&a, &s->at[0], &alone);
	return a.lists;
}

bool part_lists_have_attachment(const struct scan *s, const uint8_t *lists)
{
	for (size_t i = 0; i < s->n; i++)
		if ((lists[i] & BODY_ATTACHED) && !has_disposition(&s->at[i], VIEW("inline")))
			return true;
	return false;
}
