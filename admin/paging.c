/* admin/paging.c - searches, sorts and pages the output of a list command (paging.h). */
#include "admin/paging.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/json_get.h"
#include "lib/base/user_input.h"
#include "mime/accents.h"
#include "mime/text.h"

#include "lib/base/banned.h"

#define FIRST_ROOM 64u /* rows */

static enum fail refuse_key(const char *typed, const char *const *keys, struct failure *why)
{
	struct buf known;
	enum fail f;

	buf_init(&known, SIZE_MAX);
	for (int i = 0; keys[i]; i++)
		buf_printf(&known, "%s%s", i == 0 ? "" : keys[i + 1] ? ", " : " or ", keys[i]);
	f = fail_with(why, FAIL_REFUSED, "cannot sort by '%.60s'; give %.*s", typed, VIEW_FMT(buf_view(&known)));
	buf_finish(&known);
	return f;
}

static enum fail read_sort(struct paging *p, const char *typed, const char *const *keys, struct failure *why)
{
	struct view key = typed_trim(view_str(typed));

	p->is_descending = view_starts(key, VIEW("-"));
	key = view_from(key, p->is_descending);
	for (p->key = 0; keys[p->key]; p->key++)
		if (view_equal_nocase(key, view_str(keys[p->key])))
			return FAIL_NONE;
	return refuse_key(typed, keys, why);
}

/* Returns the text without case and accents; but an ASCII text as it is. */
static struct view comparable(struct view text, struct arena *arena)
{
	struct buf folded;

	if (view_is_ascii(text))
		return text;
	buf_init(&folded, SIZE_MAX);
	text_fold_utf8(typed_name(text, arena), &folded);
	(void)accents_strip(&folded);
	text = arena_copy(arena, buf_view(&folded));
	buf_finish(&folded);
	return text;
}

enum fail paging_init(struct paging *p, const struct command_args *args, const char *const *keys, struct failure *why)
{
	*p = (struct paging){ .key = PAGING_UNSORTED,
			      .has_offset = args->offset != NULL,
			      .limit = args->given[OPTION_COUNT] ? args->count : UINT64_MAX };
	if (args->offset && !view_decimal(typed_trim(view_str(args->offset)), UINT32_MAX, &p->offset))
		return fail_with(why, FAIL_REFUSED, "--offset needs a number, not '%.60s'", args->offset);
	if (args->sort && read_sort(p, args->sort, keys, why) != FAIL_NONE)
		return FAIL_REFUSED;
	arena_init(&p->arena);
	if (args->search)
		p->search = comparable(typed_trim(view_str(args->search)), &p->arena);
	return FAIL_NONE;
}

void paging_finish(struct paging *p)
{
	mem_free(p->rows);
	arena_finish(&p->arena);
}

static bool contains_nocase(struct view text, struct view part)
{
	for (; text.len >= part.len; text = view_from(text, 1))
		if (view_starts_nocase(text, part))
			return true;
	return false;
}

bool paging_matches(const struct paging *p, struct view text)
{
	struct arena arena;
	bool matches;

	if (p->search.len == 0)
		return true;
	arena_init(&arena);
	matches = contains_nocase(comparable(text, &arena), p->search);
	arena_finish(&arena);
	return matches;
}

void paging_add(struct paging *p, struct paging_row row)
{
	ARRAY_RESERVE(p->rows, p->total, p->room, FIRST_ROOM);
	row.position = p->total;
	p->rows[p->total++] = row;
}

static int compare_rows(const struct paging_row *a, const struct paging_row *b, int direction)
{
	int order = (a->number > b->number) - (a->number < b->number);

	if (order == 0)
		order = view_compare_nocase(a->text, b->text);
	return order != 0 ? direction * order : (a->position > b->position) - (a->position < b->position);
}

static int ascending(const void *a, const void *b)
{
	return compare_rows(a, b, 1);
}

static int descending(const void *a, const void *b)
{
	return compare_rows(a, b, -1);
}

size_t paging_select(struct paging *p, const struct paging_row **page)
{
	*page = NULL;
	if (p->offset >= p->total)
		return 0;
	if (p->key != PAGING_UNSORTED)
		qsort(p->rows, p->total, sizeof(p->rows[0]), p->is_descending ? descending : ascending);
	*page = p->rows + p->offset;
	return p->total - p->offset < p->limit ? p->total - p->offset : p->limit;
}

json_t *paging_json(const struct paging *p, json_t *rows)
{
	if (!p->has_offset)
		return rows;
	return json_pack("{s:I, s:I, s:o}", "total", (json_int_t)p->total, "offset", (json_int_t)p->offset, "rows",
			 rows);
}

/* Lists that are JSON already. ------------------------------------------------------------------------------------- */

static bool has_match(const struct paging *p, json_t *value)
{
	for (size_t i = 0; i < json_array_size(value); i++)
		if (has_match(p, json_array_get(value, i)))
			return true;
	for (void *member = json_object_iter(value); member; member = json_object_iter_next(value, member))
		if (has_match(p, json_object_iter_value(member)))
			return true;
	return paging_matches(p, json_text_of(value));
}

static void add_json(struct paging *p, const char *const *keys, json_t *row)
{
	const json_t *key = p->key == PAGING_UNSORTED ? NULL : json_object_get(row, keys[p->key]);

	if (json_is_array(key))
		key = json_array_get(key, 0);
	if (has_match(p, row))
		paging_add(p, (struct paging_row){ .item = row,
						   .number = json_is_true(key) ? 1 : json_integer_value(key),
						   .text = json_text_of(key) });
}

static void print_page(struct command_ctx *ctx, struct paging *p, bool as_json,
		       void (*put_text)(struct buf *b, const json_t *row))
{
	const struct paging_row *page;
	const size_t n = paging_select(p, &page);
	json_t *shown = json_array();
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; i < n; i++) {
		if (as_json)
			(void)json_array_append_new(shown, json_deep_copy(page[i].item));
		else
			put_text(&text, page[i].item);
	}
	if (as_json)
		(void)command_json(ctx, paging_json(p, json_incref(shown)));
	else
		ctx->out(ctx, buf_view(&text));
	json_decref(shown);
	buf_finish(&text);
}

int paging_print(struct command_ctx *ctx, const struct command_args *args, const char *const *keys, json_t *rows,
		 void (*put_text)(struct buf *b, const json_t *row))
{
	struct failure why;
	struct paging p;

	if (paging_init(&p, args, keys, &why) != FAIL_NONE) {
		json_decref(rows);
		return command_refused(ctx, &why);
	}
	for (size_t i = 0; i < json_array_size(rows); i++)
		add_json(&p, keys, json_array_get(rows, i));
	print_page(ctx, &p, args->given[OPTION_JSON], put_text);
	paging_finish(&p);
	json_decref(rows);
	return COMMAND_DONE;
}
