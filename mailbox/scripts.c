#include "mailbox/scripts.h"

#include <zlib.h>

#include "lib/base/limits.h"
#include "lib/base/units.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

/* The value is a mark and then base64, because it cannot be empty or span lines. */
#define TEXT_KEY        "text"
#define SAVED_KEY       "saved"
#define MARK_PLAIN      "="
#define MARK_COMPRESSED "z"

#define PLAIN_MAX      (64u << 10)  /* bytes; a longer script is compressed */
#define COMPRESSED_MAX (380u << 10) /* bytes; in base64, they fit RECORD_LEN_MAX */

struct view home_active_script(const struct home *h)
{
	return home_setting(h, SCRIPTS_ACTIVE);
}

struct stamp home_activation_stamp(const struct home *h)
{
	const struct home_line *line = home_line(h, "setting", SCRIPTS_ACTIVE);

	return line ? line->stamp : (struct stamp){ 0 };
}

struct stamp script_stamp(const struct record *r)
{
	for (size_t i = 0; i < r->n; i++)
		if (view_equal(r->lines[i].key, VIEW(TEXT_KEY)))
			return r->lines[i].stamp;
	return (struct stamp){ 0 };
}

int64_t script_saved_at(const struct record *r)
{
	uint64_t saved_s;

	return view_decimal(record_value(r, SAVED_KEY), INT64_MAX, &saved_s) ? (int64_t)saved_s : record_created(r);
}

enum fail home_read_scripts(const struct home *h, struct source *s, struct table_records *out, struct failure *why)
{
	return home_read_table(h, s, SCRIPTS_TABLE, out, why);
}

/* Appends the value of the text line.  False: it would not fit a record. */
static bool put_value(struct view text, struct buf *value)
{
	uLongf len = COMPRESSED_MAX;
	uint8_t *stream;
	bool fits;

	if (text.len <= PLAIN_MAX) {
		buf_puts(value, MARK_PLAIN);
		buf_base64(value, text);
		return true;
	}
	stream = mem_array(len, 1);
	fits = compress(stream, &len, text.at, text.len) == Z_OK;
	if (fits) {
		buf_puts(value, MARK_COMPRESSED);
		buf_base64(value, view_of(stream, len));
	}
	mem_free(stream);
	return fits;
}

static bool read_compressed(struct view base64, struct buf *text)
{
	uLongf len = SIEVE_SCRIPT_MAX;
	uint8_t *to = buf_reserve(text, len);
	struct buf stream;
	bool is_sound;

	buf_init(&stream, RECORD_LEN_MAX);
	is_sound = to && buf_unbase64(&stream, base64) && uncompress(to, &len, stream.at, stream.len) == Z_OK;
	if (is_sound)
		text->len += len;
	buf_finish(&stream);
	return is_sound;
}

bool script_text(const struct record *r, struct buf *text)
{
	struct view value = record_value(r, TEXT_KEY);

	if (view_starts(value, VIEW(MARK_COMPRESSED)))
		return read_compressed(view_from(value, 1), text);
	return view_starts(value, VIEW(MARK_PLAIN)) && buf_unbase64(text, view_from(value, 1));
}

enum fail home_read_script(const struct home *h, struct source *s, struct view name, struct buf *text,
			   struct failure *why)
{
	struct record *r = NULL;
	enum fail f = home_read_record(h, s, SCRIPTS_TABLE, name, &r, why);

	if (f == FAIL_NONE && !script_text(r, text))
		f = FAIL_NOTFOUND;
	record_unref(&r);
	return f == FAIL_NOTFOUND
		       ? fail_with(why, f, "there is no script named \"%.*s\"", VIEW_FMT(view_head(name, 100)))
		       : f;
}

/* RFC 5804 1.6: no control characters, and no line or paragraph separators. */
static bool name_is_good(struct view name)
{
	if (name.len == 0 || name.len > SIEVE_NAME_MAX || !view_is_utf8(name))
		return false;
	for (struct view rest = name; rest.len > 0; rest = view_from(rest, view_char(rest)))
		if (view_steers(rest))
			return false;
	return true;
}

static bool fits_record(struct view text)
{
	struct buf value;
	bool fits;

	buf_init(&value, RECORD_LEN_MAX);
	fits = put_value(text, &value);
	buf_finish(&value);
	return fits;
}

enum fail script_check_new(const struct table_records *all, struct view name, struct view text, struct failure *why)
{
	bool is_there = false;

	if (!name_is_good(name))
		return fail_with(why, FAIL_REFUSED,
				 "a script name must be at most %u bytes of UTF-8, without control characters",
				 SIEVE_NAME_MAX);
	if (text.len > SIEVE_SCRIPT_MAX)
		return fail_with(why, FAIL_REFUSED, "the script has %zu bytes; the limit is %u", text.len,
				 SIEVE_SCRIPT_MAX);
	if (text.at && !fits_record(text))
		return fail_with(why, FAIL_REFUSED,
				 "the script exceeds %s when compressed; split it, and use \"include\"",
				 units_size(COMPRESSED_MAX).s);
	for (size_t i = 0; i < all->n; i++)
		is_there |= view_equal(all->at[i]->name, name);
	if (!is_there && all->n >= SIEVE_SCRIPTS_MAX)
		return fail_with(why, FAIL_FULL, "this user already has %zu scripts: remove one first", all->n);
	return FAIL_NONE;
}

static struct op *record_op(struct view name)
{
	struct op *op = op_create(OP_RECORD);

	op->target = arena_copy(&op->arena, SCRIPTS_TABLE);
	op->name = arena_copy(&op->arena, name);
	return op;
}

struct op *script_put_op(struct view name, struct view text, int64_t now_s)
{
	struct op *op = record_op(name);
	struct buf value, edits;

	buf_init(&value, RECORD_LEN_MAX);
	buf_init(&edits, RECORD_LEN_MAX);
	(void)put_value(text, &value); /* an op without a value is refused */
	table_put_edit(&edits, '+', TEXT_KEY, buf_view(&value));
	buf_clear(&value);
	buf_printf(&value, "%lld", (long long)now_s);
	table_put_edit(&edits, '+', SAVED_KEY, buf_view(&value));
	op->edits = arena_copy(&op->arena, buf_view(&edits));
	buf_finish(&edits);
	buf_finish(&value);
	return op;
}

struct op *script_remove_op(struct view name)
{
	return record_op(name);
}

struct op *script_activate_op(struct view name)
{
	struct op *op = op_create(OP_SETTING);

	op->name = arena_copy(&op->arena, SCRIPTS_ACTIVE);
	op->value = arena_copy(&op->arena, name);
	return op;
}
