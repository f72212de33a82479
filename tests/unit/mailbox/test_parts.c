/* Messages in parts: where they are cut, which base64 is decoded, and which trees of pieces are refused. */
#include "tests/unit/unit.h"

#include "lib/base/limits.h"
#include "mailbox/table.h"
#include "merge/merge.h"
#include "mime/pieces.h"
#include "tests/merge/memory.h"

#include "lib/base/banned.h"

#define FILE_LEN 70000u /* bytes; its base64 ends in "==" */
#define BASE64   "Content-Transfer-Encoding: base64\r\n\r\n"

struct parts_test {
	struct memory memory;
	struct buf file, message, out;
	struct parts *parts;
};

static int setup(void **state)
{
	struct parts_test *t = mem_zalloc(sizeof(*t));
	uint32_t x = 1;

	memory_init(&t->memory);
	buf_init(&t->file, FILE_LEN);
	buf_init(&t->message, SIZE_MAX);
	buf_init(&t->out, SIZE_MAX);
	while (t->file.len < FILE_LEN) {
		x = x * 1664525 + 1013904223;
		buf_putc(&t->file, (uint8_t)(x >> 24));
	}
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct parts_test *t = *state;

	parts_unref(&t->parts);
	buf_finish(&t->file);
	buf_finish(&t->message);
	buf_finish(&t->out);
	memory_finish(&t->memory);
	mem_free(t);
	return 0;
}

/* Appends the file's base64 to the message, less its last `cut` characters. */
static void put_base64(struct parts_test *t, size_t width, const char *separator, size_t cut)
{
	struct buf digits;

	buf_init(&digits, SIZE_MAX);
	buf_base64(&digits, buf_view(&t->file));
	digits.len -= cut;
	for (size_t at = 0; at < digits.len; at += width) {
		buf_puts(&t->message, at ? separator : "");
		buf_put(&t->message, view_sub(buf_view(&digits), at, width));
	}
	buf_finish(&digits);
}

static void assert_range(struct parts_test *t, size_t at, size_t len)
{
	buf_clear(&t->out);
	assert_int_equal(content_read_range(&t->memory.source, &t->parts->id, at, len, &t->out, NULL), FAIL_NONE);
	assert_true(view_equal(buf_view(&t->out), view_sub(buf_view(&t->message), at, len)));
}

/* Cuts and stores the message, and checks that it comes back.  Returns the name of the file's piece, or nothing. */
static struct view store(struct parts_test *t)
{
	const struct oid file = object_id(OBJECT_BLOB, buf_view(&t->file));
	struct change *c = change_create();
	struct tree_entry e;
	struct view tree;
	bool bad = false;

	parts_unref(&t->parts);
	t->parts = pieces_cut(buf_view(&t->message));
	assert_non_null(t->parts);
	parts_add_to_change(t->parts, c);
	memory_take(&t->memory, c);
	change_destroy(&c);
	assert_range(t, 0, SIZE_MAX);
	for (size_t at = 0; at < t->message.len; at += 9973)
		assert_range(t, at, 5000);
	for (size_t at = t->message.len - 90; at < t->message.len + 2; at++)
		assert_range(t, at, 3);
	for (tree = buf_view(&t->parts->tree); tree_next(&tree, &e, &bad);)
		if (oid_equal(&e.id, &file))
			return e.name;
	return VIEW_NONE;
}

static void every_regular_shape_of_base64_gives_the_same_piece(void **state)
{
	static const struct {
		const char *before, *separator, *after, *name;
		size_t width, cut;
	} shapes[] = {
		{ "", "\r\n", "\r\n", "001,S=70000,W=76", 76, 0 },
		{ "", "\n", "", "001,S=70000,W=72,E=n", 72, 0 },
		{ "", "\r\n", "\r\n", "001,S=70000,W=75", 75, 0 },
		{ "", "\r\n", "\r\n", "001,S=70000,W=1", 1, 0 },
		{ "", "\r\n", "\r\n", "001,S=70000,W=55", 55, 0 }, /* the last line is "=" */
		{ "", "\r\n", "\r\n", "001,S=70000,W=93336", SIZE_MAX, 0 },
		{ "", " \r\n", " \r\n", "001,S=70000,W=76,E=srn", 76, 0 },
		{ "", "\r\n\r\n", "\r\n", "001,S=70000,W=76,E=rnrn", 76, 0 },
		{ "", "\r\n", "\r\n", "001,S=70000,W=76,U", 76, 2 },
		{ "", "\r\n", "=\r\n", "001,S=70000,W=76,U", 76, 2 },
		{ "\r\n\r\n", "\r\n", "\r\n\r\n\r\n", "002,S=70000,W=60", 60, 0 },
		{ "", "\r\n", "\r\nTo unsubscribe, write to the list.\r\n", "001,S=70000,W=76", 76, 0 },
	};
	struct parts_test *t = *state;

	for (size_t i = 0; i < sizeof(shapes) / sizeof(shapes[0]); i++) {
		buf_clear(&t->message);
		buf_printf(&t->message, BASE64 "%s", shapes[i].before);
		put_base64(t, shapes[i].width, shapes[i].separator, shapes[i].cut);
		buf_puts(&t->message, shapes[i].after);
		if (!view_equal(store(t), view_str(shapes[i].name)))
			fail_msg("shape %zu has the piece '%.*s'", i, VIEW_FMT(store(t)));
	}
}

static void irregular_base64_is_stored_as_it_came(void **state)
{
	static const uint8_t intruders[] = { '\n', ' ', '=', '*', 0 };
	struct parts_test *t = *state;

	for (size_t i = 0; i < sizeof(intruders); i++) {
		buf_clear(&t->message);
		buf_puts(&t->message, BASE64);
		put_base64(t, 76, "\r\n", 0);
		t->message.at[strlen(BASE64) + 78 * 100 + 5] = intruders[i];
		assert_int_equal(store(t).len, 0);
		assert_int_equal(t->parts->n, 2);
	}
}

static void bits_that_decoding_would_lose_are_kept(void **state)
{
	struct parts_test *t = *state;

	buf_puts(&t->message, BASE64);
	put_base64(t, 76, "\r\n", 3);
	buf_puts(&t->message, "B==\r\n");
	assert_int_equal(store(t).len, 0);
}

static void attached_messages_and_binary_parts_share_the_piece(void **state)
{
	struct parts_test *t = *state;

	buf_puts(&t->message, "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n"
			      "Content-Type: message/rfc822\r\n\r\n" BASE64);
	put_base64(t, 76, "\r\n", 0);
	buf_puts(&t->message, "\r\n--b\r\nContent-Transfer-Encoding: binary\r\n\r\n");
	buf_put(&t->message, buf_view(&t->file));
	buf_puts(&t->message, "\r\n--b--\r\n");
	assert_true(view_equal(store(t), VIEW("002,S=70000,W=76")));
	assert_int_equal(t->parts->n, 6);
	assert_true(oid_equal(&t->parts->pieces[2]->id, &t->parts->pieces[4]->id));
}

static void a_small_body_is_stored_whole(void **state)
{
	struct parts_test *t = *state;

	buf_printf(&t->message, "Subject: small\r\n\r\n%*s", (int)PARTS_BODY_MIN - 1, "");
	assert_null(pieces_cut(buf_view(&t->message)));
	buf_putc(&t->message, '.');
	(void)store(t);
}

static void an_op_cuts_a_repeated_message_once_and_a_record_only_if_it_is_mail(void **state)
{
	struct parts_test *t = *state;
	struct op *op = op_create(OP_RECORD);

	buf_puts(&t->message, BASE64);
	put_base64(t, 76, "\r\n", 0);
	for (unsigned i = 0; i < 2; i++)
		op_add_message(op, blob_create(buf_view(&t->message)), 0, 0, NULL, 0);
	assert_false(pieces_are_due(op));
	op->attaches_mail = true;
	assert_true(pieces_are_due(op));
	pieces_cut_op(op);
	assert_false(pieces_are_due(op));
	assert_ptr_equal(op->messages[0].parts, op->messages[1].parts);
	op_unref(&op);
}

static void a_message_that_cannot_fit_is_refused_before_its_pieces_are_read(void **state)
{
	struct parts_test *t = *state;
	struct change *c = change_create();
	struct buf small;

	buf_puts(&t->message, BASE64);
	put_base64(t, 76, "\r\n", 0);
	t->parts = pieces_cut(buf_view(&t->message));
	(void)change_add(c, OBJECT_TREE, buf_view(&t->parts->tree));
	memory_take(&t->memory, c);
	buf_init(&small, t->message.len - 1);
	assert_int_equal(content_read(&t->memory.source, &t->parts->id, &small, NULL), FAIL_REFUSED);
	buf_finish(&small);
	change_destroy(&c);
}

static enum fail read_one_piece(struct parts_test *t, const char *name)
{
	struct change *c = change_create();
	struct oid tree;

	buf_clear(&t->message);
	tree_put(&t->message, &(struct tree_entry){ false, view_str(name), change_add(c, OBJECT_BLOB, VIEW("four")) });
	tree = change_add(c, OBJECT_TREE, buf_view(&t->message));
	memory_take(&t->memory, c);
	change_destroy(&c);
	return content_read(&t->memory.source, &tree, &t->out, NULL);
}

static void a_piece_has_one_name(void **state)
{
	static const char *const wrong[] = {
		"001,S=4",
		"0,S=4",
		"000,S=04",
		"000,S=0",
		"000,S=5",
		"000,S=4,",
		"000,S=4,U",
		"000,S=4,W=0",
		"000,S=4,W=3,E=",
		"000,S=4,W=3,E=rn",
		"000,S=4,W=3,E=nx",
		"000,S=4,W=3,U,U",
		"000,S=4,W=3,U,E=n",
		"000,S=75497472,W=1",
		"000,S=4,W=3,E=nnnnn",
	};
	struct parts_test *t = *state;

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		if (read_one_piece(t, wrong[i]) != FAIL_CORRUPT || t->out.len > 0)
			fail_msg("%s was read", wrong[i]);
	assert_int_equal(read_one_piece(t, "000,S=4,W=4,E=tn,U"), FAIL_NONE);
	assert_true(view_equal(buf_view(&t->out), VIEW("Zm91\t\ncg")));
}

static void a_record_names_the_message_and_its_stored_form_in_one_line(void **state)
{
	const struct oid id = { { 1 } }, tree = { { 2 } };
	struct table_attachment whole = table_attachment_read(view_str(table_attachment_text(&id, &id).s));
	struct table_attachment cut = table_attachment_read(view_str(table_attachment_text(&id, &tree).s));
	struct table_attachment none = table_attachment_read(VIEW_NONE);

	(void)state;
	assert_string_equal(table_attachment_text(&id, &id).s, oid_hex(&id).s);
	assert_true(oid_equal(&whole.id, &id) && oid_equal(&whole.stored, &id));
	assert_true(oid_equal(&cut.id, &id) && oid_equal(&cut.stored, &tree));
	assert_true(oid_is_none(&none.id) && oid_is_none(&none.stored));
}

/* Changes the queue record "m" in a lane; with `parts`, it attaches the message in that form. */
static struct home *edit_record(struct parts_test *t, struct home *h, uint32_t lane, struct view edits, bool parts)
{
	struct change *c = change_create();
	struct op *op = op_create(OP_RECORD);
	struct op_result result;
	struct home *next;

	op->target = VIEW(".queue-0");
	op->name = op->author = op->node = VIEW("m");
	op->lane = lane;
	op->edits = edits;
	op->attaches_mail = parts;
	op_add_message(op, blob_create(buf_view(&t->message)), 0, 0, NULL, 0);
	pieces_cut_op(op);
	assert_int_equal(home_apply(h, &t->memory.source, op, &next, c, &result, NULL), FAIL_NONE);
	memory_take(&t->memory, c);
	arena_finish(&result.arena);
	op_unref(&op);
	change_destroy(&c);
	return next;
}

/* Asserts that the table has the object that its record names, and that this is the message. */
static void assert_attached(struct parts_test *t, const struct home *h)
{
	struct source *s = &t->memory.source;
	struct table_attachment named;
	struct record *r;
	struct oid table;

	assert_int_equal(home_read_record(h, s, VIEW(".queue-0"), VIEW("m"), &r, NULL), FAIL_NONE);
	named = table_attachment_read(record_value(r, "blob"));
	record_unref(&r);
	assert_true(home_table_id(h, VIEW(".queue-0"), &table));
	buf_clear(&t->out);
	assert_int_equal(s->read(s, &table, &(enum object_type){ 0 }, &t->out, NULL), FAIL_NONE);
	assert_int_not_equal(view_search(buf_view(&t->out), 0, view_of(named.stored.at, OID_LEN)), SIZE_MAX);
	buf_clear(&t->out);
	assert_int_equal(content_read(s, &named.stored, &t->out, NULL), FAIL_NONE);
	assert_true(view_equal(buf_view(&t->out), buf_view(&t->message)));
}

static void a_merged_record_keeps_the_form_that_it_names(void **state)
{
	const struct home_beginning from = { { 1, 0 }, 1732287159, true, FORMAT_MAX };
	struct parts_test *t = *state;

	buf_puts(&t->message, BASE64);
	put_base64(t, 76, "\r\n", 0);
	for (unsigned in_parts = 0; in_parts < 2; in_parts++) {
		struct change *c = change_create();
		struct home *first, *sides[2], *merged;
		struct join_report report;

		home_first(VIEW("m"), &from, &first, c);
		memory_take(&t->memory, c);
		for (unsigned s = 0; s < 2; s++)
			sides[s] = edit_record(t, first, s, s ? VIEW("+a 1\n") : VIEW("+b 2\n"), s == in_parts);
		assert_int_equal(home_join(sides[0], sides[1], &t->memory.source, &merged, c, &report, NULL),
				 FAIL_NONE);
		memory_take(&t->memory, c);
		assert_attached(t, merged);
		home_unref(&merged);
		home_unref(&sides[0]);
		home_unref(&sides[1]);
		home_unref(&first);
		change_destroy(&c);
	}
}

#define CLAIM(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLAIM(every_regular_shape_of_base64_gives_the_same_piece),
		CLAIM(irregular_base64_is_stored_as_it_came),
		CLAIM(bits_that_decoding_would_lose_are_kept),
		CLAIM(attached_messages_and_binary_parts_share_the_piece),
		CLAIM(a_small_body_is_stored_whole),
		CLAIM(an_op_cuts_a_repeated_message_once_and_a_record_only_if_it_is_mail),
		CLAIM(a_message_that_cannot_fit_is_refused_before_its_pieces_are_read),
		CLAIM(a_piece_has_one_name),
		CLAIM(a_merged_record_keeps_the_form_that_it_names),
		CLAIM(a_record_names_the_message_and_its_stored_form_in_one_line),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
