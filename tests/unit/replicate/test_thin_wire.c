/* What thin nodes and slow links need of replicate/: the policy, deltas, frames, and patience. */
#include "tests/unit/peers_help.h"

#include "lib/base/limits.h"
#include "mime/pieces.h"
#include "replicate/columns.h"
#include "replicate/delta.h"

#include "lib/base/banned.h"

static unsigned rank_of(const struct hold_policy *p, struct view name, enum special_use use)
{
	return hold_rank(p, &(struct mailbox_info){ .name = name, .special_use = use });
}

static void the_longest_name_decides_as_users_type_it(void **state)
{
	struct hold_name first[] = { { VIEW("inbox") }, { VIEW("archive/ENTWU\xcc\x88RFE") } };
	struct hold_name skip[] = { { VIEW("Archive") }, { VIEW("Junk"), SPECIAL_JUNK } };
	const struct hold_policy p = { .first = { first, 2 }, .skip = { skip, 2 } };

	(void)state;
	assert_int_equal(rank_of(&p, VIEW("INBOX/Lists"), SPECIAL_NONE), 0);
	assert_int_equal(rank_of(&p, VIEW("Archive/Entw\xc3\xbcrfe"), SPECIAL_NONE), 1);
	assert_int_equal(rank_of(&p, VIEW("Archive/2020"), SPECIAL_NONE), HOLD_SKIPPED);
	assert_int_equal(rank_of(&p, VIEW("Spam"), SPECIAL_JUNK), HOLD_SKIPPED);
	assert_int_equal(rank_of(&p, VIEW("Archives"), SPECIAL_NONE), HOLD_NAMES_MAX);
}

static void a_changed_entry_costs_a_few_bytes(void **state)
{
	struct buf base, target, delta, result;

	(void)state;
	buf_init(&base, DELTA_OBJECT_MAX);
	buf_init(&target, DELTA_OBJECT_MAX);
	buf_init(&delta, DELTA_OBJECT_MAX);
	buf_init(&result, DELTA_OBJECT_MAX);
	for (unsigned i = 0; i < 32; i++) {
		struct oid id = object_id(OBJECT_BLOB, view_of(&i, sizeof(i)));

		buf_printf(&base, "%08x.%s:2,\n", i, oid_hex(&id).s);
		if (i != 5)
			buf_printf(&target, "%08x.%s:2,%s\n", i, oid_hex(&id).s, i == 20 ? "S" : "");
	}
	assert_true(delta_create(buf_view(&base), buf_view(&target), &delta));
	assert_in_range(delta.len, 1, 20);
	assert_true(delta_apply(buf_view(&base), buf_view(&delta), &result));
	assert_true(view_equal(buf_view(&result), buf_view(&target)));
	assert_false(delta_apply(view_sub(buf_view(&base), 0, base.len - 1), buf_view(&delta), &result));
	assert_false(delta_apply(buf_view(&base), VIEW("\x08xy"), &result));
	buf_finish(&base);
	buf_finish(&target);
	buf_finish(&delta);
	buf_finish(&result);
}

/* Returns the length of the frame; 0: it cannot be sent. */
static size_t pass(bool to_thin, const struct wire_message *m, struct wire_message *got)
{
	struct wire_context *from = wire_context_create(), *to = wire_context_create();
	struct buf frame;
	size_t len;

	buf_init(&frame, WIRE_FRAME_MAX);
	if (to_thin)
		wire_name_messages(from);
	len = wire_put(from, m, &frame) ? frame.len : 0;
	if (len > 0)
		assert_int_equal(wire_take(to, &frame, got, NULL), FAIL_NONE);
	buf_finish(&frame);
	wire_context_destroy(&from);
	wire_context_destroy(&to);
	return len;
}

static void a_want_keeps_its_form(void **state)
{
	struct wire_want wants[] = { { .from = 7, .form = WANT_RANGE, .max = 4096 },
				     { .form = WANT_OUTLINE },
				     { .form = WANT_DELTA, .base = { { 9 } } } };
	const struct wire_message m = { .type = WIRE_WANT, .wants = wants, .n = 3 };
	struct wire_message got = { 0 };

	(void)state;
	assert_int_not_equal(pass(false, &m, &got), 0);
	assert_memory_equal(&got.wants[2].base, &wants[2].base, OID_LEN);
	assert_true(got.wants[0].from == 7 && got.wants[0].max == 4096 && got.wants[1].form == WANT_OUTLINE);
	wire_message_finish(&got);
}

static void a_message_in_parts_is_a_reference(void **state)
{
	const struct view text = VIEW("Subject: s\r\n\r\nYWJj\r\n");
	const struct parts_range body = { 14, 6, true };
	struct op_place place = { VIEW("Plans"), true, SPECIAL_TRASH };
	struct wire_step step = { .kind = STEP_OP, .op = op_create(OP_DELIVER) };
	const struct wire_message m = { .type = WIRE_STEPS, .ref = ANNA, .steps = { .steps = &step, .n = 1 } };
	struct wire_message got = { 0 };
	const struct op *op;

	(void)state;
	op_add_message(step.op, blob_create(text), 0, FLAG_SEEN, NULL, 0);
	step.op->messages[0].parts = parts_create(text, &body, 1);
	step.op->places = &place;
	assert_int_equal(pass(true, &m, &got), 0);
	assert_int_not_equal(pass(false, &m, &got), 0);
	op = got.steps.steps[0].op;
	assert_true(op->messages[0].promised && op->messages[0].parts->is_promised);
	assert_oid(&op->messages[0].parts->id, &step.op->messages[0].parts->id);
	assert_true(view_equal(op->places[0].name, place.name) && op->places[0].create);
	assert_int_equal(op->places[0].special_use, SPECIAL_TRASH);
	wire_message_finish(&got);
	op_unref(&step.op);
}

static void an_ack_may_be_partial(void **state)
{
	const struct wire_message m = { .type = WIRE_ACK, .ref = ANNA, .partial = true };
	struct wire_message got = { 0 };

	(void)state;
	assert_int_not_equal(pass(false, &m, &got), 0);
	assert_true(got.partial && !got.complete);
	wire_message_finish(&got);
}

static void a_named_message_goes_on_only_to_thin_peers(void **state)
{
	static const uint8_t bytes[30000];
	struct wire_step step = { .kind = STEP_OP, .op = op_create(OP_DELIVER) };
	const struct wire_message m = { .type = WIRE_STEPS, .ref = ANNA, .steps = { .steps = &step, .n = 1 } };
	struct wire_message got = { 0 }, onward = { 0 };
	const struct op_message *named;

	(void)state;
	op_add_message(step.op, blob_create(view_of(bytes, sizeof(bytes))), 0, FLAG_SEEN, NULL, 0);
	assert_in_range(pass(true, &m, &got), 1, 130);
	named = &got.steps.steps[0].op->messages[0];
	assert_true(named->promised && named->flags == FLAG_SEEN && named->blob->len == sizeof(bytes));
	assert_oid(&named->blob->id, &step.op->messages[0].blob->id);
	assert_int_equal(pass(false, &got, &onward), 0);
	wire_message_finish(&got);
	op_unref(&step.op);
}

static void a_sealed_message_travels_as_its_piece(void **state)
{
	const struct view text = VIEW("Subject: secret\r\n\r\n");
	const struct age_key public = age_public(&(struct age_key){ { 1, 1 } });
	struct wire_step step = { .kind = STEP_OP, .op = op_create(OP_DELIVER) };
	const struct wire_message m = { .type = WIRE_STEPS, .ref = ANNA, .steps = { .steps = &step, .n = 1 } };
	struct wire_message got = { 0 };

	(void)state;
	op_add_message(step.op, blob_create(text), 0, 0, NULL, 0);
	step.op->messages[0].parts = pieces_seal(text, &public, rng_system());
	for (unsigned to_thin = 0; to_thin < 2; to_thin++) {
		struct wire_message onward = { 0 };
		const struct op_message *sealed;

		assert_int_not_equal(pass(to_thin, &m, &got), 0);
		sealed = &got.steps.steps[0].op->messages[0];
		assert_true(sealed->promised && sealed->blob->len == text.len && sealed->parts->is_promised == to_thin);
		assert_oid(&sealed->blob->id, &step.op->messages[0].blob->id);
		assert_oid(&sealed->parts->id, &step.op->messages[0].parts->id);
		assert_int_equal(pass(false, &got, &onward) == 0, to_thin);
		wire_message_finish(&onward);
		wire_message_finish(&got);
	}
	op_unref(&step.op);
}

#define ENTRIES 1000u

/* Entries as of real mail, whose sizes, dates and flags vary. */
static void make_entries(struct buf *out)
{
	buf_init(out, WIRE_PIECE_MAX);
	for (unsigned i = 0; i < ENTRIES; i++) {
		struct oid id = object_id(OBJECT_BLOB, view_of(&i, sizeof(i)));
		struct oid guid = object_id(OBJECT_BLOB, view_of(id.at, OID_LEN));

		buf_printf(out, "100644 %08x.%.32s,S=%u,D=%u,O=%u.0,M=%u", i + 1, oid_hex(&guid).s,
			   2000u + (id.at[0] * 251u << id.at[1] % 5), 1790000000u + i * 2000u + id.at[2] * 7u, i * 2,
			   i << 21);
		if (id.at[3] % 8)
			buf_printf(out, ",F=%u.0", i * 2 + 1);
		buf_puts(out, id.at[3] % 8 ? ":2,S" : ":2,");
		buf_putc(out, 0);
		buf_put(out, view_of(id.at, OID_LEN));
	}
}

static struct wire_object piece_of(enum object_type type, struct view bytes)
{
	return (struct wire_object){ .type = type, .len = bytes.len, .octets = bytes };
}

/* Returns the length of the frame. */
static size_t pass_objects(struct wire_object *objects, unsigned n)
{
	struct wire_message got = { 0 };
	size_t len = pass(false, &(struct wire_message){ .type = WIRE_OBJECTS, .objects = objects, .n = n }, &got);

	assert_int_equal(got.n, n);
	for (unsigned i = 0; i < got.n; i++)
		assert_true(view_equal(got.objects[i].octets, objects[i].octets));
	wire_message_finish(&got);
	return len;
}

static void trees_cost_fewer_bytes_than_blobs_also_among_other_objects(void **state)
{
	struct wire_object objects[] = { piece_of(OBJECT_BLOB, VIEW("text")),
					 { .lacking = false },
					 { .lacking = true },
					 piece_of(OBJECT_TREE, VIEW("delta")),
					 piece_of(OBJECT_TREE, VIEW_NONE) };
	struct buf entries;
	size_t as_blob;

	(void)state;
	make_entries(&entries);
	objects[1] = piece_of(OBJECT_BLOB, buf_view(&entries));
	objects[3].is_delta = true;
	as_blob = pass_objects(objects, 5);
	objects[1].type = OBJECT_TREE;
	assert_in_range(pass_objects(objects, 5), 36 * ENTRIES, as_blob * 8 / 10);
	buf_finish(&entries);
}

static void trees_that_are_cut_or_fill_several_runs_arrive_intact(void **state)
{
	struct wire_object objects[8];
	struct buf entries;

	(void)state;
	make_entries(&entries);
	for (unsigned i = 0; i < 8; i++)
		objects[i] = piece_of(OBJECT_TREE, buf_view(&entries));
	(void)pass_objects(objects, 8);
	for (size_t len = 1; len < 300; len++) {
		objects[0].octets = view_sub(buf_view(&entries), 0, len);
		objects[1].octets = view_sub(buf_view(&entries), len, 200);
		(void)pass_objects(objects, 2);
	}
	buf_finish(&entries);
}

static void columns_that_do_not_match_are_refused(void **state)
{
	struct buf entries, names, ids, out;

	(void)state;
	make_entries(&entries);
	buf_init(&names, SIZE_MAX);
	buf_init(&ids, SIZE_MAX);
	buf_init(&out, SIZE_MAX);
	assert_true(columns_split(buf_view(&entries), &names, &ids));
	assert_false(columns_join(buf_view(&names), buf_view(&ids), entries.len - 1, &out));
	assert_false(columns_join(buf_view(&names), buf_view(&ids), entries.len + 1, &out));
	assert_false(columns_join(view_sub(buf_view(&names), 0, names.len - 1), buf_view(&ids), entries.len, &out));
	assert_false(columns_join(buf_view(&names), view_from(buf_view(&ids), 1), entries.len, &out));
	buf_putc(&ids, 0);
	assert_false(columns_join(buf_view(&names), buf_view(&ids), entries.len, &out));
	assert_int_equal(out.len, 0);
	buf_finish(&entries);
	buf_finish(&names);
	buf_finish(&ids);
	buf_finish(&out);
}

static void empty_buckets_cost_little(void **state)
{
	struct wire_message m = { .type = WIRE_DIGEST, .digest = { .level = 1, .sums[77] = 0x0123456789abcdef } };
	struct wire_message got = { 0 };

	(void)state;
	assert_in_range(pass(false, &m, &got), 1, 60);
	assert_memory_equal(got.digest.sums, m.digest.sums, sizeof(m.digest.sums));
	wire_message_finish(&got);
	for (unsigned i = 0; i < WIRE_BUCKETS; i++)
		memcpy(&m.digest.sums[i], object_id(OBJECT_BLOB, view_of(&i, sizeof(i))).at, sizeof(m.digest.sums[i]));
	assert_int_equal(pass(false, &m, &got), 5 + sizeof(m.digest.sums));
	assert_memory_equal(got.digest.sums, m.digest.sums, sizeof(m.digest.sums));
	wire_message_finish(&got);
}

/* At 7 kB/s, a frame of 500 kB takes more than a minute. */
static void a_long_frame_on_a_slow_link_is_no_silence(void **state)
{
	struct world *w = *state;
	struct oid head = side_deliver(north(w), ANNA, 1, 500000);

	world_link(w);
	world_settle(w);
	w->step_octets = 7000;
	peers_send(north(w)->peers, north(w)->slot, ANNA,
		   replica_message_create(WIRE_HEAD, &head)); /* awaits an answer */
	side_fetch(south(w), ANNA, &head);
	for (unsigned i = 0; i < 400 && south(w)->fetches_whole == 0; i++) {
		(void)world_step(w);
		w->now_ms += 1000;
		link_tick(north(w)->link);
		link_tick(south(w)->link);
		assert_false(link_is_over(north(w)->link) || link_is_over(south(w)->link));
	}
	world_settle(w);
	assert_int_equal(side_count(south(w), ANNA), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_longest_name_decides_as_users_type_it),
		cmocka_unit_test(a_changed_entry_costs_a_few_bytes),
		cmocka_unit_test(a_want_keeps_its_form),
		cmocka_unit_test(a_named_message_goes_on_only_to_thin_peers),
		cmocka_unit_test(a_message_in_parts_is_a_reference),
		cmocka_unit_test(an_ack_may_be_partial),
		cmocka_unit_test(a_sealed_message_travels_as_its_piece),
		cmocka_unit_test(trees_cost_fewer_bytes_than_blobs_also_among_other_objects),
		cmocka_unit_test(trees_that_are_cut_or_fill_several_runs_arrive_intact),
		cmocka_unit_test(columns_that_do_not_match_are_refused),
		cmocka_unit_test(empty_buckets_cost_little),
		cmocka_unit_test_setup_teardown(a_long_frame_on_a_slow_link_is_no_silence, world_setup, world_teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
