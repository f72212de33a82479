/* The messages between peers: that all comes back, what it costs, and where it ends. */
#include "wire_help.h"

#include <libdeflate.h>

#include "lanes_help.h"

#include "lib/base/banned.h"

/* All comes back. -------------------------------------------------------------------------------------------------- */

static void everything_comes_back(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 20; seed++) {
		struct link l = link_open();
		struct maker k;

		maker_open(&k, seed);
		for (unsigned i = 0; i < 200; i++) {
			struct wire_message m = maker_message(&k), got;

			link_put(&l, &m);
			link_take(&l, &got);
			assert_int_equal(l.octets.len, 0);
			assert_messages(&m, &got);
			wire_message_finish(&got);
		}
		maker_close(&k);
		link_close(&l);
	}
}

static void an_octet_at_a_time_it_is_the_same(void **state)
{
	struct link l = link_open();
	struct maker k;

	(void)state;
	maker_open(&k, 1);
	for (unsigned i = 0; i < 200; i++) {
		struct wire_message m = maker_message(&k), got;
		struct view in;

		buf_clear(&l.octets);
		link_put(&l, &m);
		for (size_t len = 0; len < l.octets.len; len++) {
			in = view_sub(buf_view(&l.octets), 0, len);
			assert_int_equal(wire_cut(l.to, &in, &got, NULL), FAIL_AGAIN);
			assert_int_equal(in.len, len);
		}
		in = buf_view(&l.octets);
		assert_int_equal(wire_cut(l.to, &in, &got, NULL), FAIL_NONE);
		assert_int_equal(in.len, 0);
		assert_messages(&m, &got);
		wire_message_finish(&got);
	}
	maker_close(&k);
	link_close(&l);
}

static void an_op_may_be_kept(void **state)
{
	struct link l = link_open();
	struct wire_step step = { STEP_OP, op_create(OP_SHARE), { { 0 } } };
	struct wire_message m = { .type = WIRE_STEPS, .ref = VIEW("a"), .steps = { .steps = &step, .n = 1 } }, got;
	struct op *kept;

	(void)state;
	step.op->author = VIEW("a");
	step.op->node = VIEW("north");
	link_put(&l, &m);
	link_take(&l, &got);
	kept = got.steps.steps[0].op;
	got.steps.steps[0].op = NULL;
	wire_message_finish(&got);
	assert_ops(step.op, kept);
	op_unref(&kept);
	op_unref(&step.op);
	link_close(&l);
}

/* What it costs. --------------------------------------------------------------------------------------------------- */

#define NOW 1732287160

static struct op *flag_op(uint32_t uid, int64_t time)
{
	struct op *op = op_create(OP_FLAGS);

	op->author = VIEW("someone@example.org");
	op->node = VIEW("north.example.org");
	op->time = time;
	memset(op->mailbox.at, 7, GUID_LEN);
	op->flags = FLAG_SEEN;
	op->uids = arena_alloc(&op->arena, sizeof(*op->uids));
	op->uids[0] = (struct uid_range){ uid, uid };
	op->n_uids = 1;
	return op;
}

/* One frame of `n` ops that come one a second, from `uid` on, each the UID `apart` past the one before. */
static size_t flags_frame(struct link *l, struct oid *head, unsigned n, uint32_t uid, uint32_t apart)
{
	struct wire_step *steps = mem_array(n, sizeof(*steps));
	struct wire_message m = { .type = WIRE_STEPS,
				  .ref = VIEW("someone@example.org"),
				  .steps = { *head, *head, steps, n } };
	struct wire_message got;
	size_t len;

	m.steps.result.at[19]++;
	for (unsigned i = 0; i < n; i++)
		steps[i] = (struct wire_step){ STEP_OP, flag_op(uid + i * apart, NOW + i), { { 0 } } };
	len = link_put(l, &m);
	link_take(l, &got);
	assert_messages(&m, &got);
	wire_message_finish(&got);
	*head = m.steps.result;
	for (unsigned i = 0; i < n; i++)
		op_unref(&steps[i].op);
	mem_free(steps);
	return len;
}

static void a_flag_costs_little(void **state)
{
	struct link l = link_open();
	struct oid head = { { 1, 2, 3 } };
	size_t first = flags_frame(&l, &head, 1, 123456, 1), again = flags_frame(&l, &head, 1, 200000, 1);
	size_t run = flags_frame(&l, &head, 50, 300000, 1), apart = flags_frame(&l, &head, 50, 1, 80000000);

	(void)state;
	print_message("a flag: %zu octets at first, %zu alone, %zu for 50 in a run, %zu for 50 far apart\n", first,
		      again, run, apart);
	assert_in_range(again, 1, 59);
	assert_in_range(run, 1, 50 * 9 - 1);
	link_close(&l);
}

/* Octets of a flag change by the node of that number, after others changed flags and took mail in. */
static size_t flag_by(struct link *l, struct oid *head, unsigned node, uint32_t lane, uint32_t asked)
{
	struct op *op = flag_op(1, NOW), *brings = op_create(OP_APPEND);
	struct wire_step steps[] = { { STEP_OP, brings, { { 0 } } }, { STEP_OP, op, { { 0 } } } };
	struct wire_message m = { .type = WIRE_STEPS, .ref = VIEW("someone@example.org") };
	char name[32];
	size_t len = 0;

	op->lane = brings->lane = lane;
	op->node = brings->node = view_of(name, (size_t)snprintf(name, sizeof(name), "node%u.example.org", node));
	brings->reachable = lane_set_create(&asked, 1);
	for (unsigned i = 0; i < 2; i++) {
		m.steps = (struct wire_steps){ *head, *head, &steps[i], 1 };
		m.steps.result.at[19]++;
		*head = m.steps.result;
		len = link_put(l, &m);
	}
	op_unref(&op);
	op_unref(&brings);
	return len;
}

static size_t flags_in_cluster_of(unsigned nodes)
{
	struct link l = link_open();
	struct oid head = { { 1 } };
	size_t first = 0, len = 0;

	for (unsigned i = 0; i < 4 * nodes; i++) {
		unsigned node = i / 2 % nodes; /* each two in a row */
		uint32_t lane = (node + 1) * (WIRE_LANE_MAX / nodes);

		len = flag_by(&l, &head, node, lane, WIRE_LANE_MAX - lane);
		if (i < 2 * nodes)
			continue; /* nodes are told by name at first */
		first = first ? first : len;
		assert_int_equal(len, first);
	}
	link_close(&l);
	return len;
}

static void a_flag_costs_the_same_in_a_large_cluster(void **state)
{
	(void)state;
	assert_int_equal(flags_in_cluster_of(60), flags_in_cluster_of(3));
}

static void an_ack_costs_its_id_and_little_more(void **state)
{
	struct link l = link_open();
	struct wire_message m = { .type = WIRE_ACK, .ref = VIEW("someone@example.org"), .commit = { { 9 } } };

	(void)state;
	link_put(&l, &m);
	assert_in_range(link_put(&l, &m), 21, 20 + 5);
	link_close(&l);
}

/* A message of some 8 KiB as it might be. */
static struct blob *letter(void)
{
	struct rng_seeded rng;
	struct blob *blob;
	struct buf b;

	rng_seed(&rng, 4);
	buf_init(&b, 100000);
	buf_puts(&b, "From: a@example.org\r\nSubject: words\r\n\r\n");
	while (b.len < 8192)
		buf_printf(&b, "word%u%s", (unsigned)rng_below(&rng.rng, 500), rng_below(&rng.rng, 10) ? " " : "\r\n");
	blob = blob_create(buf_view(&b));
	buf_finish(&b);
	return blob;
}

static size_t deliver(struct link *l, const char *to, struct oid *head, struct blob *blob)
{
	struct op *op = op_create(OP_DELIVER);
	struct wire_step step = { STEP_OP, op, { { 0 } } };
	struct wire_message m = { .type = WIRE_STEPS, .ref = view_str(to), .steps = { *head, *head, &step, 1 } }, got;
	size_t len;

	m.steps.result.at[0]++;
	op->author = m.ref;
	op->node = VIEW("north.example.org");
	op->time = NOW;
	op->name = VIEW("INBOX");
	op->note = VIEW("from somebody@example.org id 0123456789");
	memset(op->seed.at, 5, GUID_LEN);
	op_add_message(op, blob_ref(blob), NOW, 0, NULL, 0);
	len = link_put(l, &m);
	link_take(l, &got);
	assert_messages(&m, &got);
	wire_message_finish(&got);
	op_unref(&op);
	*head = m.steps.result;
	return len;
}

static void a_delivery_costs_the_deflated_message_and_little_more(void **state)
{
	struct libdeflate_compressor *deflate = libdeflate_alloc_compressor(6);
	struct oid a = { { 1 } }, b = { { 2 } };
	struct link l = link_open();
	struct blob *blob = letter(), *short_one = blob_create(VIEW("another"));
	uint8_t *to = mem_alloc(blob->len);
	size_t alone = libdeflate_deflate_compress(deflate, blob->at, blob->len, to, blob->len), first, again;

	(void)state;
	deliver(&l, "a@example.org", &a, short_one);
	first = deliver(&l, "a@example.org", &a, blob);
	deliver(&l, "b@example.org", &b, short_one);
	again = deliver(&l, "b@example.org", &b, blob);
	print_message("a message of %zu octets, deflated %zu: a frame of %zu; to a second user: %zu\n", blob->len,
		      alone, first, again);
	assert_in_range(first, alone, alone + 120);
	assert_in_range(again, 1, 120);
	blob_unref(&blob);
	blob_unref(&short_one);
	mem_free(to);
	libdeflate_free_compressor(deflate);
	link_close(&l);
}

/* What version 9 says, octet for octet. ---------------------------------------------------------------------------- */

/* As release 1.1 writes them, which reads no others. */
static const char *const frames_9[] = {
	/* HELLO, REACH */
	"1f01090906640000000000000000000000000000000000000009020002460601",
	"040502000e",
	/* \Seen to 70, then to 71, each joined with something */
	"7108000d61406578616d706c652e6f7267056200000000000000000000000000000000000000310000000000000000000000"
	"0000000000000000050707070707070707070707070707070707f0ea84f40c0002056e6f72746801980208006a0000000000"
	"0000000000000000000000000000",
	"4508020562000000000000000000000000000000000000003200000000000000000000000000000000000000050001040800"
	"6a00000000000000000000000000000000000000",
	/* a delivery on another node */
	"6c080205620000000000000000000000000000000000000033000000000000000000000000000000000000000154000f0573"
	"6f75746805494e424f580300000000000000000000000000000000010008000004006d61696c006a00000000000000000000"
	"000000000000000000",
	/* settle, share */
	"54080205620000000000000000000000000000000000000034000000000000000000000000000000000000000e0500000000"
	"000000000000000000000000010f006a00000000000000000000000000000000000000",
	"42080205620000000000000000000000000000000000000035000000000000000000000000000000000000000f00006a0000"
	"0000000000000000000000000000000000",
	/* PING, a partial ACK, WANT, OBJECTS */
	"070303b8b582ba06",
	"1909000161000000000000000000000000000000000000000002",
	"190a0177000000000000000000000000000000000000001d8020",
	"520b030000000000000000000000000000000000000000020400040000000000000000000000000000000000000000040000"
	"0000000000000000000000000000000000000309050400626c6f62000074726565",
};

static void assert_frame(struct link *l, const struct wire_message *m, const char *hex)
{
	char got[400] = "";

	buf_clear(&l->octets);
	link_put(l, m);
	assert_true(2 * l->octets.len < sizeof(got));
	for (size_t i = 0; i < l->octets.len; i++)
		(void)snprintf(got + 2 * i, 3, "%02x", l->octets.at[i]);
	assert_string_equal(got, hex);
}

/* A frame of one op by a node that works with `lane` and can ask lane 3 for UIDs. */
static void assert_op(struct link *l, struct op *op, uint32_t lane, const char *node, unsigned frame)
{
	struct wire_step steps[] = { { STEP_OP, op, { { 0 } } }, { STEP_JOIN, NULL, { { 'j' } } } };
	struct wire_message m = { .type = WIRE_STEPS,
				  .ref = VIEW("a@example.org"),
				  .steps = { { { 'b' } }, { { (uint8_t)('0' + frame - 1) } }, steps, 2 } };

	op->reachable = lane_set_of_bits(8);
	op->lane = lane;
	op->node = view_str(node);
	op->author = m.ref;
	op->time = NOW;
	assert_frame(l, &m, frames_9[frame]);
	op_unref(&op);
}

static void version_9_stays_as_it_was(void **state)
{
	struct link l = link_open();
	struct wire_message hello = { .type = WIRE_HELLO, .hello = { 9, 9, 6, { { 'd' } }, 70, 6, true } };
	struct wire_message reach = { .type = WIRE_REACH, .lanes = lane_set_of_bits(0x8001) };
	struct op *deliver = op_create(OP_DELIVER), *settle = op_create(OP_SETTLE);
	struct wire_want want = { .id = { { 'w' } }, .from = 7, .form = WANT_RANGE, .max = 4096 };
	struct wire_object objects[] = { { .type = OBJECT_TREE, .len = 4, .octets = VIEW("tree") },
					 { .lacking = true, .is_unavailable = true },
					 { .type = OBJECT_BLOB, .len = 9, .from = 5, .octets = VIEW("blob") } };

	(void)state;
	hello.lanes = lane_set_of_bits(9);
	assert_frame(&l, &hello, frames_9[0]);
	assert_frame(&l, &reach, frames_9[1]);
	lane_set_unref(&hello.lanes);
	lane_set_unref(&reach.lanes);
	assert_op(&l, flag_op(70, NOW), 2, "north", 2);
	assert_op(&l, flag_op(71, NOW), 2, "north", 3);
	deliver->name = VIEW("INBOX");
	op_add_message(deliver, blob_create(VIEW("mail")), NOW, FLAG_SEEN, NULL, 0);
	assert_op(&l, deliver, 15, "south", 4);
	settle->writer = 15;
	assert_op(&l, settle, 2, "north", 5);
	assert_op(&l, op_create(OP_SHARE), 2, "north", 6);
	assert_frame(&l, &(struct wire_message){ .type = WIRE_PING, .number = 3, .clock_s = NOW }, frames_9[7]);
	assert_frame(&l, &(struct wire_message){ .type = WIRE_ACK, .ref = VIEW("a"), .partial = true }, frames_9[8]);
	assert_frame(&l, &(struct wire_message){ .type = WIRE_WANT, .wants = &want, .n = 1 }, frames_9[9]);
	assert_frame(&l, &(struct wire_message){ .type = WIRE_OBJECTS, .objects = objects, .n = 3 }, frames_9[10]);
	link_close(&l);
}

/* What does not fit. ----------------------------------------------------------------------------------------------- */

static struct blob *noise(struct maker *k, size_t len)
{
	struct arena arena;
	struct blob *blob;

	arena_init(&arena);
	blob = blob_create(maker_octets(k, &arena, len));
	arena_finish(&arena);
	return blob;
}

/* Three messages that one frame cannot hold. */
static void too_much(struct maker *k, struct wire_message *m, struct wire_step *step)
{
	*m = (struct wire_message){ .type = WIRE_STEPS,
				    .ref = VIEW("new@example.org"),
				    .steps = { .steps = step, .n = 1 } };
	*step = (struct wire_step){ STEP_OP, op_create(OP_APPEND), { { 0 } } };
	step->op->node = VIEW("a node that was not named before");
	step->op->author = m->ref;
	step->op->name = VIEW("INBOX");
	step->op->lane = 5;
	for (unsigned i = 0; i < 3; i++)
		op_add_message(step->op, noise(k, i ? WIRE_BLOB_MAX : WIRE_RING_BLOB_MAX), 0, 0, NULL, 0);
}

static void what_does_not_fit_leaves_the_context_alone(void **state)
{
	struct link l = link_open();
	struct wire_message m, got;
	struct wire_step step;
	struct maker k;
	struct buf small;

	(void)state;
	maker_open(&k, 5);
	buf_init(&small, 30);
	for (unsigned i = 0; i < 60; i++) {
		too_much(&k, &m, &step);
		assert_false(wire_put(l.from, &m, &l.octets));
		assert_int_equal(l.octets.len, 0);
		op_unref(&step.op);
		m = maker_message(&k);
		if (m.type == WIRE_STEPS) {
			assert_false(wire_put(l.from, &m, &small));
			assert_int_equal(small.len, 0);
		}
		link_put(&l, &m);
		link_take(&l, &got);
		assert_messages(&m, &got);
		wire_message_finish(&got);
	}
	maker_close(&k);
	link_close(&l);
}

static void the_largest_blob_fits(void **state)
{
	struct link l = link_open();
	struct oid head = { { 1 } };
	struct blob *blob;
	struct maker k;

	(void)state;
	maker_open(&k, 6);
	assert_true(wire_blob_fits(WIRE_BLOB_MAX));
	assert_false(wire_blob_fits(WIRE_BLOB_MAX + 1));
	blob = noise(&k, WIRE_BLOB_MAX);
	deliver(&l, "a@example.org", &head, blob);
	blob_unref(&blob);
	maker_close(&k);
	link_close(&l);
}

static void parts_past_their_bounds_are_not_sent(void **state)
{
	struct link l = link_open();
	struct op *op = op_create(OP_CREATE);
	struct wire_step step = { STEP_OP, op, { { 0 } } };
	struct wire_message m = { .type = WIRE_STEPS, .ref = VIEW("a"), .steps = { .steps = &step, .n = 1 } };

	(void)state;
	op->name = view_of(arena_alloc(&op->arena, MAILBOX_NAME_MAX + 1), MAILBOX_NAME_MAX + 1);
	assert_false(wire_put(l.from, &m, &l.octets));
	op->name = VIEW("a");
	op->note = view_of(arena_alloc(&op->arena, OP_NOTE_MAX + 1), OP_NOTE_MAX + 1);
	assert_false(wire_put(l.from, &m, &l.octets));
	op->note = VIEW_NONE;
	op->kind = OP_EXPUNGE;
	op->uids = &(struct uid_range){ 5, UINT32_MAX };
	op->n_uids = 1;
	assert_false(wire_put(l.from, &m, &l.octets));
	op->uids = (struct uid_range[]){ { 5, 9 }, { 9, 10 } };
	op->n_uids = 2;
	assert_false(wire_put(l.from, &m, &l.octets));
	op->uids[1].first = 10;
	assert_true(wire_put(l.from, &m, &l.octets));
	op_unref(&op);
	link_close(&l);
}

/* Bounds. ---------------------------------------------------------------------------------------------------------- */

static void names_past_the_table_are_told_in_full(void **state)
{
	struct link l = link_open();

	(void)state;
	for (unsigned i = 0; i < WIRE_REFS_MAX + 100; i++) {
		char name[32];
		struct wire_message m = { .type = WIRE_ACK }, got;
		size_t len;

		m.ref = view_of(name, (size_t)snprintf(name, sizeof(name), "user%u", i % (WIRE_REFS_MAX + 50)));
		len = link_put(&l, &m);
		if (i >= WIRE_REFS_MAX + 50)
			assert_in_range(len, 23, 25);
		link_take(&l, &got);
		assert_messages(&m, &got);
		wire_message_finish(&got);
	}
	link_close(&l);
}

static void so_are_nodes(void **state)
{
	unsigned many = WIRE_NODES_MAX + 10;
	struct link l = link_open();

	(void)state;
	for (unsigned i = 0; i < 3 * many; i++) {
		struct op *op = op_create(OP_SHARE);
		struct wire_step step = { STEP_OP, op, { { 0 } } };
		struct wire_message m = { .type = WIRE_STEPS, .ref = VIEW("a"), .steps = { .steps = &step, .n = 1 } };
		struct wire_message got;
		char name[32];

		op->author = VIEW("a");
		op->node = view_of(name, (size_t)snprintf(name, sizeof(name), "node%u", i % many));
		link_put(&l, &m);
		link_take(&l, &got);
		assert_messages(&m, &got);
		wire_message_finish(&got);
		op_unref(&op);
	}
	link_close(&l);
}

/* More of them than are remembered, and some so large that 64 would be too many octets. */
static void blobs_come_back_however_many_passed(void **state)
{
	struct blob *blobs[100];
	struct oid head = { { 1 } };
	struct link l = link_open();
	struct maker k;

	(void)state;
	maker_open(&k, 8);
	for (unsigned i = 0; i < 100; i++)
		blobs[i] = noise(&k, i % 4 ? maker_below(&k, 2000) : WIRE_RING_BLOB_MAX - 1 + i % 3);
	for (unsigned i = 0; i < 1500; i++) {
		struct blob *blob = blobs[maker_below(&k, i % 500 < 100 ? 100 : 70)];

		deliver(&l, "a@example.org", &head, blob);
		if (blob->len <= WIRE_RING_BLOB_MAX)
			assert_in_range(deliver(&l, "a@example.org", &head, blob), 1, 120);
	}
	for (unsigned i = 0; i < 100; i++)
		blob_unref(&blobs[i]);
	maker_close(&k);
	link_close(&l);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(everything_comes_back),
		cmocka_unit_test(an_octet_at_a_time_it_is_the_same),
		cmocka_unit_test(an_op_may_be_kept),
		cmocka_unit_test(a_flag_costs_little),
		cmocka_unit_test(a_flag_costs_the_same_in_a_large_cluster),
		cmocka_unit_test(an_ack_costs_its_id_and_little_more),
		cmocka_unit_test(a_delivery_costs_the_deflated_message_and_little_more),
		cmocka_unit_test(version_9_stays_as_it_was),
		cmocka_unit_test(what_does_not_fit_leaves_the_context_alone),
		cmocka_unit_test(the_largest_blob_fits),
		cmocka_unit_test(parts_past_their_bounds_are_not_sent),
		cmocka_unit_test(names_past_the_table_are_told_in_full),
		cmocka_unit_test(so_are_nodes),
		cmocka_unit_test(blobs_come_back_however_many_passed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
