/* Invalid frames from a peer are refused before they consume resources. */
#include "tests/unit/wire_help.h"

#include <libdeflate.h>

#include "lib/base/banned.h"

/* Asserts the preconditions of home_apply. */
static void assert_sound(const struct op *op)
{
	uint32_t before = 0;

	assert_true(op->kind <= OP_FORGET && op->kind != OP_FIRST);
	assert_true(op->lane <= WIRE_LANE_MAX && op->writer <= WIRE_LANE_MAX && op->flag_mode <= FLAGS_REPLACE);
	assert_true(op->flags <= FLAGS_SYSTEM && op->special_use <= SPECIAL_TRASH && op->node.len <= NODE_NAME_MAX);
	for (unsigned i = 0; i < op->n_uids; i++) {
		assert_true(op->uids[i].first > before && op->uids[i].last >= op->uids[i].first);
		before = op->uids[i].last;
	}
	assert_true(before <= UID_LAST);
	for (unsigned i = 0; i < op->n_messages; i++) {
		struct oid id;

		if (op->messages[i].promised) /* it has no bytes */
			continue;
		id = object_id(OBJECT_BLOB, view_of(op->messages[i].blob->at, op->messages[i].blob->len));
		assert_true(oid_equal(&id, &op->messages[i].blob->id));
	}
}

/* Reads frames until one is refused, or `in` ends. */
static void read_all(struct view in)
{
	struct wire_context *c = wire_context_create();
	struct wire_message m;
	enum fail f;

	while ((f = wire_cut(c, &in, &m, NULL)) == FAIL_NONE) {
		for (unsigned i = 0; i < m.steps.n; i++)
			if (m.steps.steps[i].kind == STEP_OP)
				assert_sound(m.steps.steps[i].op);
		wire_message_finish(&m);
	}
	assert_true(f == FAIL_AGAIN || f == FAIL_REFUSED);
	wire_context_destroy(&c);
}

static void put_length(struct buf *b, size_t n)
{
	for (; n >= 0x80; n >>= 7)
		buf_putc(b, (uint8_t)(n | 0x80));
	buf_putc(b, (uint8_t)n);
}

static size_t length_octets(struct view frame)
{
	size_t i = 0;

	while (frame.at[i] & 0x80)
		i++;
	return i + 1;
}

/* A truncated frame whose length prefix matches the truncation. */
static void whatever_is_cut_short_is_refused(void **state)
{
	struct maker k;

	(void)state;
	maker_open(&k, 11);
	for (unsigned round = 0; round < 150; round++) {
		struct link l = link_open();
		struct wire_message m = maker_message(&k);
		size_t from, whole = link_put(&l, &m), step = whole / 200 + 1;
		struct buf cut;

		from = length_octets(buf_view(&l.octets));
		buf_init(&cut, OUT_MAX);
		for (size_t len = 1; len < whole - from; len += step) {
			struct wire_context *to = wire_context_create();
			struct wire_message got;

			buf_clear(&cut);
			put_length(&cut, len);
			buf_put(&cut, view_sub(buf_view(&l.octets), from, len));
			assert_int_equal(wire_take(to, &cut, &got, NULL), FAIL_REFUSED);
			wire_context_destroy(&to);
		}
		buf_finish(&cut);
		link_close(&l);
	}
	maker_close(&k);
}

static void mutations_do_no_harm(void **state)
{
	struct maker k;

	(void)state;
	maker_open(&k, 12);
	for (unsigned round = 0; round < 100; round++) {
		struct link l = link_open();
		struct buf bad;

		for (unsigned i = 0; i < 4; i++) {
			struct wire_message m = maker_message(&k);

			link_put(&l, &m);
		}
		buf_init(&bad, OUT_MAX);
		for (unsigned i = 0; i < 100; i++) {
			buf_clear(&bad);
			buf_put(&bad, buf_view(&l.octets));
			for (unsigned n = (unsigned)maker_below(&k, 4); n < 4; n++)
				bad.at[maker_below(&k, bad.len)] =
					(uint8_t)maker_below(&k, maker_below(&k, 2) ? 4 : 256);
			read_all(buf_view(&bad));
		}
		buf_finish(&bad);
		link_close(&l);
	}
	maker_close(&k);
}

#define COMMIT "cccccccccccccccccccc"
#define STEPS                                                                                                          \
	"\x08\x00\x01"                                                                                                 \
	"a\x03" COMMIT COMMIT /* of one step, with its base */

/* Returns the result of parsing a frame with this body. */
static enum fail answer_to(struct view body)
{
	struct wire_context *c = wire_context_create();
	struct wire_message m;
	struct buf b;
	enum fail f;

	buf_init(&b, OUT_MAX);
	put_length(&b, body.len);
	buf_put(&b, body);
	f = wire_take(c, &b, &m, NULL);
	if (f == FAIL_NONE)
		wire_message_finish(&m);
	buf_finish(&b);
	wire_context_destroy(&c);
	return f;
}

static void good_frames_are_taken(void **state)
{
	static const struct view good[] = {
		VIEW("\x03\x00\x00"),                                                /* PING 0 */
		VIEW("\x04\x00\x02\x00"),                                            /* PONG 0, two users */
		VIEW("\x09\x01" COMMIT),                                             /* ACK of refs/cluster */
		VIEW(STEPS "\x0f\x00"),                                              /* share */
		VIEW(STEPS "\x00" COMMIT),                                           /* a merge */
		VIEW(STEPS "\x06\x00\x01\x04"),                                      /* expunge 1 */
		VIEW(STEPS "\x06\x00\x02\x06\x00\x00"),                              /* expunge 1:2,3 */
		VIEW(STEPS "\x06\x00\x01\xf8\xff\xff\xff\x3f"),                      /* expunge UID_LAST */
		VIEW(STEPS "\x05\x00\x00\x08"),                                      /* flags: add \Seen to none */
		VIEW(STEPS "\x02\x00sssssssssssssss!\x01\x00\x00\x00\x00\x01\x00x"), /* append of "x" */
		VIEW("\x05\x00"),                                                    /* REACH: none */
		VIEW("\x05\x02\x10\xee\xff\x0f"),                                    /* 16, WIRE_LANE_MAX */
		VIEW(STEPS "\x06\x04\x00\xff\xff\x0f\x01n\x00"),                     /* expunge none, that lane */
		VIEW(STEPS "\x0e\x00\xff\xff\x0f"),                                  /* settle: the writer */
		VIEW(STEPS "\x02\x40\x10sssssssssssssss!\x00"),                      /* append of none, asks 16 */
		VIEW("\x01\x0a\x09\x06" COMMIT
		     "\x05\x03\x00\x01\x0d\x10\x06\x00 and more"), /* HELLO: reaches 0, 2, 16 */
		VIEW("\x01\x01\x01\x01" COMMIT "\x05"),            /* HELLO of version 1 */
		VIEW("\x01\x0a\x0a\x07" COMMIT "\xff"),            /* … and of a later one, with other fields */
	};

	(void)state;
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		if (answer_to(good[i]) != FAIL_NONE)
			fail_msg("frame %zu was refused", i);
}

static void bad_frames_are_refused(void **state)
{
	static const struct {
		struct view body;
		const char *what;
	} bad[] = {
		{ VIEW("\x00"), "no type" },
		{ VIEW("\x10"), "no such type" },
		{ VIEW("\x03\x80\x00\x00"), "not the shortest form" },
		{ VIEW("\x03\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02\x00"), "past 64 bits" },
		{ VIEW("\x03\x00\x00\x00"), "more than a number and a time" },
		{ VIEW("\x04\x00\x00"), "a PONG without a time" },
		{ VIEW("\x09\x02" COMMIT), "a user that was not named" },
		{ VIEW("\x09\x00\x00" COMMIT), "a user without a name" },
		{ VIEW("\x07\x01" COMMIT "\x02"), "neither wanted nor not" },
		{ VIEW("\x08\x00\x01"
		       "a\x02" COMMIT "\x0f\x00"),
		  "no base" },
		{ VIEW("\x08\x00\x01"
		       "a\x01" COMMIT COMMIT),
		  "no step" },
		{ VIEW(STEPS "\x0d\x00"), "an op that is never sent" },
		{ VIEW(STEPS "\x7f\x00"), "no such op" },
		{ VIEW(STEPS "\x0f\x01" COMMIT), "a mark that the kind has not" },
		{ VIEW(STEPS "\x0f\x02\x00"), "no other time" },
		{ VIEW(STEPS "\x0f\x08\x00"), "no note" },
		{ VIEW(STEPS "\x06\x01\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x00"), "no other mailbox" },
		{ VIEW(STEPS "\x06\x00\x01\x00"), "UID 0" },
		{ VIEW(STEPS "\x06\x00\x01\x02\x00"), "UID 0 and more" },
		{ VIEW(STEPS "\x06\x00\x01\x07"), "a UID below 0" },
		{ VIEW(STEPS "\x06\x00\x01\xfc\xff\xff\xff\x3f"), "UID_LAST and one" },
		{ VIEW(STEPS "\x06\x00\x01\x06\xff\xff\xff\xff\x0f"), "a range past UID_LAST" },
		{ VIEW(STEPS "\x06\x00\x05\x04"), "fewer UIDs than counted" },
		{ VIEW(STEPS "\x05\x00\x00\x60"), "no such way to set flags" },
		{ VIEW(STEPS "\x05\x20\x00\x00\x00"), "no keywords" },
		{ VIEW(STEPS "\x07\x10\x01n0123456789abcdef\x08"), "no such special use" },
		{ VIEW("\x0a\x00"), "nothing wanted" },
		{ VIEW("\x0b\x01" COMMIT "\x08\x00"), "no such kind of object" },
		{ VIEW("\x0b\x01" COMMIT "\x03\x05\x06\x00\x00"), "a piece past the end" },
		{ VIEW("\x0b\x01" COMMIT "\x03\x05\x02\x04\x00"
		       "aaaa"),
		  "a piece over the end" },
		{ VIEW("\x0b\x01" COMMIT "\x03\x05\x02\x00\x00"), "a piece of nothing" },
		{ VIEW("\x0b\x01" COMMIT "\x03\x05\x00\x05\x05"
		       "aaaaa"),
		  "deflated, and not shorter" },
		{ VIEW("\x0b\x01" COMMIT "\x03\x05\x00\x05\x02"
		       "\x03\x00"),
		  "inflates to less" },
		{ VIEW("\x05\x02\x10"), "fewer lanes than counted" },
		{ VIEW("\x05\x01\x80\x80\x10"), "a lane past WIRE_LANE_MAX" },
		{ VIEW("\x05\x02\xff\xff\x0f\x00"), "one more than WIRE_LANE_MAX" },
		{ VIEW("\x05\x02\x10\xef\xff\x0f"), "a lane left out too many" },
		{ VIEW(STEPS "\x06\x04\x00\x00\x00\x00"), "no other maker" },
		{ VIEW(STEPS "\x06\x04\x00\x80\x80\x10\x00\x00"), "a maker's lane past WIRE_LANE_MAX" },
		{ VIEW(STEPS "\x0e\x00\x80\x80\x10"), "a writer past WIRE_LANE_MAX" },
		{ VIEW(STEPS "\x05\x80\x00\x00\x08"), "flags ask nobody for UIDs" },
		{ VIEW("\x01\x09\x09\x06" COMMIT "\x05"), "a HELLO of our version that ends early" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		if (answer_to(bad[i].body) != FAIL_REFUSED)
			fail_msg("taken: %s", bad[i].what);
}

static void lengths_are_refused_before_the_octets_come(void **state)
{
	static const struct view bad[] = {
		VIEW("\x00"),                                 /* empty frame */
		VIEW("\x81\x00"),                             /* not the shortest form */
		VIEW("\x81\x80\x44"),                         /* WIRE_FRAME_MAX + 1 */
		VIEW("\xff\xff\xff\xff\xff\xff\xff\xff\x7f"), /* much more */
		VIEW("\x80\x80\x04\x03"),                     /* a PING of 64 KiB */
	};
	struct wire_context *c = wire_context_create();
	struct wire_message m;

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		struct view in = bad[i];

		assert_int_equal(wire_cut(c, &in, &m, NULL), FAIL_REFUSED);
	}
	wire_context_destroy(&c);
}

/* A frame of a few KiB that would inflate to many MiB. */
static void what_inflates_to_too_much_is_refused(void **state)
{
	struct libdeflate_compressor *deflate = libdeflate_alloc_compressor(9);
	uint8_t *plain = mem_zalloc(WIRE_PIECE_MAX), *packed = mem_alloc(WIRE_PIECE_MAX);
	size_t len = libdeflate_deflate_compress(deflate, plain, WIRE_PIECE_MAX, packed, WIRE_PIECE_MAX);

	(void)state;
	for (unsigned n = 8; n <= 9; n++) {
		struct buf body;

		buf_init(&body, OUT_MAX);
		buf_putc(&body, WIRE_OBJECTS);
		buf_putc(&body, (uint8_t)n);
		for (unsigned i = 0; i < n; i++) {
			buf_puts(&body, COMMIT "\x03");
			put_length(&body, WIRE_PIECE_MAX);
			put_length(&body, 0);
			put_length(&body, WIRE_PIECE_MAX);
		}
		for (unsigned i = 0; i < n; i++) {
			put_length(&body, len);
			buf_put(&body, view_of(packed, len));
		}
		assert_int_equal(answer_to(buf_view(&body)), n == 8 ? FAIL_NONE : FAIL_REFUSED);
		buf_finish(&body);
	}
	mem_free(plain);
	mem_free(packed);
	libdeflate_free_compressor(deflate);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(whatever_is_cut_short_is_refused),
		cmocka_unit_test(mutations_do_no_harm),
		cmocka_unit_test(good_frames_are_taken),
		cmocka_unit_test(bad_frames_are_refused),
		cmocka_unit_test(lengths_are_refused_before_the_octets_come),
		cmocka_unit_test(what_inflates_to_too_much_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
