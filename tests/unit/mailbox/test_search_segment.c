/* Search index segments: indexed text is found, before and after a merge; corruption is detected anywhere. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/unit.h"

#include "lib/base/mem.h"
#include "lib/base/rng.h"
#include "mime/mime.h"
#include "search/postings.h"
#include "search/segment.h"
#include "tests/fuzz/indexed.h"

#include "lib/base/banned.h"

#define MESSAGES 700u
#define WORDS    300u /* word i is in one of every i + 1 messages */

static const struct age_key *key; /* of the running test's segments */

struct test {
	char folder[40], path[60], other[60];
	struct rng_seeded rng;
};

static int setup(void **state)
{
	struct test *t = mem_zalloc(sizeof(*t));

	(void)snprintf(t->folder, sizeof(t->folder), "/tmp/posthorn-segment-XXXXXX");
	assert_non_null(mkdtemp(t->folder));
	(void)snprintf(t->path, sizeof(t->path), "%s/one", t->folder);
	(void)snprintf(t->other, sizeof(t->other), "%s/other", t->folder);
	rng_seed(&t->rng, 7);
	key = NULL;
	*state = t;
	return 0;
}

static int setup_sealed(void **state)
{
	static const struct age_key index_key = { { 1 } };
	const int result = setup(state);

	key = &index_key;
	return result;
}

static int teardown(void **state)
{
	struct test *t = *state;

	(void)unlink(t->path);
	(void)unlink(t->other);
	assert_int_equal(rmdir(t->folder), 0);
	mem_free(t);
	return 0;
}

static void lists_come_back(void **state)
{
	struct test *t = *state;

	for (unsigned round = 0; round < 2000; round++) {
		uint32_t end = 1 + (uint32_t)rng_below(&t->rng.rng, UINT64_C(1) << rng_below(&t->rng.rng, 33));
		uint32_t room = end < 1000 ? end : 1000, n = 0, numbers[1000], back[1000];
		uint64_t next = 0;
		struct buf octets;

		while (n < room) {
			next += rng_below(&t->rng.rng, 1 + 2 * (uint64_t)(end / room));
			if (next >= end)
				break;
			numbers[n++] = (uint32_t)next++;
		}
		if (n == 0)
			continue;
		buf_init(&octets, SIZE_MAX);
		postings_put(&octets, numbers, n, end);
		assert_true(postings_get(buf_view(&octets), back, n, end));
		assert_memory_equal(numbers, back, n * sizeof(*numbers));
		if (octets.len > 0)
			assert_false(postings_get(view_sub(buf_view(&octets), 0, octets.len - 1), back, n, end));
		buf_finish(&octets);
	}
}

#define WORD_LEN 3

/* Appends a word to a list of terms. */
static void put_word(struct buf *list, unsigned word)
{
	buf_printf(list, "%c%03u%c", WORD_LEN + 1, word, IN_BODY);
}

static enum fail find_word(struct segment *s, unsigned word, uint8_t verdicts[2 * MESSAGES])
{
	char text[16];

	(void)snprintf(text, sizeof(text), "%03u", word);
	return segment_find(s, &(struct search_text){ view_str(text), .in_body = true }, verdicts, NULL);
}

static bool has_word(uint32_t uid, unsigned word)
{
	return uid % (word + 1) == 0;
}

/* Messages whose UIDs are `first`, `first` + `step`, … */
static void write_segment(const char *path, uint32_t first, uint32_t step, uint32_t n)
{
	struct segment_draft draft = { 0 };
	atomic_bool stop = false;

	for (uint32_t i = 0, uid = first; i < n; i++, uid += step) {
		struct buf text;

		buf_init(&text, SIZE_MAX);
		for (unsigned word = 0; word < WORDS; word++)
			if (has_word(uid, word))
				put_word(&text, word);
		segment_draft_add(&draft, (struct segment_message){ uid, ~uid }, buf_view(&text));
		buf_finish(&text);
	}
	assert_int_equal(segment_write(&draft, path, key, &stop, NULL), FAIL_NONE);
	segment_draft_finish(&draft);
}

/* Asserts that each word is found in the messages that have it, and in no others. */
static void check(const char *path, uint32_t expected)
{
	struct segment *s = NULL;
	uint8_t verdicts[2 * MESSAGES];

	assert_int_equal(segment_open(path, key, &s, NULL), FAIL_NONE);
	assert_int_equal(segment_count(s), expected);
	for (unsigned word = 0; word < WORDS; word++) {
		const struct segment_message *m = segment_messages(s);

		assert_int_equal(find_word(s, word, verdicts), FAIL_NONE);
		for (uint32_t i = 0; i < expected; i++) {
			assert_int_equal(m[i].mark, ~m[i].uid);
			assert_int_equal(verdicts[i], has_word(m[i].uid, word) ? VERDICT_PROVEN : VERDICT_ABSENT);
		}
	}
	segment_close(&s);
}

static void words_are_found(void **state)
{
	struct test *t = *state;

	write_segment(t->path, 1, 1, MESSAGES);
	check(t->path, MESSAGES);
}

/* Messages of two segments alternate, and every third of the first is left out. */
static void merged_segments_have_what_both_had(void **state)
{
	struct test *t = *state;
	struct segment_part parts[2] = { 0 };
	bool drop[MESSAGES] = { 0 };
	atomic_bool stop = false;
	uint32_t dropped = 0;

	write_segment(t->path, 1, 2, MESSAGES);
	write_segment(t->other, 2, 2, MESSAGES / 2);
	for (uint32_t i = 0; i < MESSAGES; i += 3, dropped++)
		drop[i] = true;
	assert_int_equal(segment_open(t->path, key, &parts[0].segment, NULL), FAIL_NONE);
	assert_int_equal(segment_open(t->other, key, &parts[1].segment, NULL), FAIL_NONE);
	parts[0].drop = drop;
	assert_int_equal(unlink(t->path), 0);
	assert_int_equal(segment_merge(parts, 2, t->path, key, &stop, NULL), FAIL_NONE);
	check(t->path, MESSAGES - dropped + MESSAGES / 2);
	stop = true;
	assert_int_equal(segment_merge(parts, 2, t->path, key, &stop, NULL), FAIL_AGAIN);
	assert_int_equal(access(t->path, F_OK), -1);
	segment_close(&parts[0].segment);
	segment_close(&parts[1].segment);
}

static void put_noise(struct rng *rng, struct buf *out, bool ideographs)
{
	if (ideographs) { /* U+5000 to U+5FFF */
		buf_putc(out, 0xe5);
		buf_putc(out, (uint8_t)(0x80 + rng_below(rng, 64)));
		buf_putc(out, (uint8_t)(0x80 + rng_below(rng, 64)));
	} else {
		buf_putc(out, (uint8_t)(' ' + rng_below(rng, 95)));
	}
}

/* The message has so much random text that it is read in many chunks. */
static void a_long_message_has_all_its_text(void **state)
{
	struct test *t = *state;
	static const char *const charsets[] = { "us-ascii", "utf-8" };

	for (unsigned round = 0; round < 2; round++) {
		struct segment *s;
		struct buf b, folded;
		size_t start;

		buf_init(&folded, SIZE_MAX);
		buf_init(&b, SIZE_MAX);
		buf_printf(&b, "Content-Type: text/plain; charset=%s\r\n\r\n", charsets[round]);
		start = b.len;
		while (b.len < 300000)
			put_noise(&t->rng.rng, &b, round == 1 && rng_below(&t->rng.rng, 1000) > 0);
		s = indexed_message(buf_view(&b));
		assert_int_equal(indexed_verdict(s, (struct search_text){ VIEW("да"), .in_body = true }),
				 VERDICT_ABSENT);
		for (unsigned i = 0; i < 100; i++) {
			size_t at = start + (size_t)rng_below(&t->rng.rng, b.len - start - 300);

			while ((b.at[at] & 0xc0u) == 0x80u)
				at++;
			buf_clear(&folded);
			assert_int_equal(
				mime_fold(VIEW("utf-8"), view_head(view_from(buf_view(&b), at), 1 + i * 3), &folded),
				FAIL_NONE);
			assert_int_not_equal(
				indexed_verdict(s, (struct search_text){ buf_view(&folded), .in_body = true }),
				VERDICT_ABSENT);
		}
		segment_close(&s);
		buf_finish(&folded);
		buf_finish(&b);
	}
}

#define TOKEN "q7wceo1xv9bn3mk5lp2zd8fh4gj6sa0rtyu1io3pa5sd7fg9hj2kl4zx6cv8bn0m"

static void noise_hides_only_short_strings_and_only_from_body_and_text(void **)
{
	static const struct {
		const char *text, *field;
		bool in_body, in_summary;
		uint8_t verdict;
	} rows[] = {
		{ "ceo", NULL, true, false, VERDICT_ABSENT },
		{ "unsubscribe", NULL, true, false, VERDICT_PROVEN },
		{ "offer", NULL, true, false, VERDICT_PROVEN },
		{ "click.example.com", NULL, true, false, VERDICT_POSSIBLE },
		{ "unsubscribe/" TOKEN, NULL, true, false, VERDICT_POSSIBLE },
		{ "1xv9bn3mk5lp", NULL, true, false, VERDICT_POSSIBLE },
		{ "ceo", "DKIM-Signature", false, false, VERDICT_POSSIBLE },
		{ "ceo", "List-Id", false, false, VERDICT_ABSENT },
		{ "1xv9bn3mk5lp", NULL, false, true, VERDICT_ABSENT },
	};
	struct parsed_message m;
	struct summary summary;
	struct segment *s;

	parsed_message_init(&m, VIEW("Subject: news\r\nList-Id: <news.example.com>\r\nDKIM-Signature: b=" TOKEN
				     "\r\n\r\nhttps://click.example.com/unsubscribe/" TOKEN "/offer\r\n"));
	assert_int_equal(summary_open(buf_view(&m.summary), &summary), FAIL_NONE);
	s = indexed_message(m.bytes);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct view text = view_str(rows[i].text);

		assert_int_equal(
			indexed_verdict(
				s, (struct search_text){ text, true, rows[i].in_body, .in_summary = rows[i].in_summary,
							 .field = view_str(rows[i].field ? rows[i].field : "") }),
			rows[i].verdict);
		if (rows[i].in_body)
			assert_int_equal(mime_text_contains(m.bytes, &summary, text),
					 rows[i].verdict != VERDICT_ABSENT);
	}
	segment_close(&s);
	parsed_message_finish(&m);
}

/* The index and a search see the text in many chunks, which end anywhere in a run. */
static void noise_is_the_same_however_it_is_cut(void **state)
{
	static const char *const types[] = { "plain", "plain; charset=utf-8", "html; charset=utf-8" };
	struct rng *rng = &((struct test *)*state)->rng.rng;

	for (unsigned round = 0; round < 3; round++) {
		struct parsed_message m;
		struct summary summary;
		struct segment *s;
		struct buf b;

		buf_init(&b, SIZE_MAX);
		buf_printf(&b, "Content-Type: text/%s\r\n\r\n", types[round]);
		while (b.len < 70000) {
			for (uint64_t n = rng_below(rng, 200); n > 0; n--)
				buf_putc(&b, (uint8_t)"abcdefghijklmnopqrstuvwxyz0123456789/-"[rng_below(rng, 38)]);
			buf_puts(&b, round > 0 && rng_below(rng, 2) ? "é" : " ");
		}
		parsed_message_init(&m, buf_view(&b));
		assert_int_equal(summary_open(buf_view(&m.summary), &summary), FAIL_NONE);
		s = indexed_message(m.bytes);
		for (unsigned i = 0; i < 120; i++) {
			const size_t at = i % 2 ? 100 + rng_below(rng, 69000)
						: 16384 * (1 + i / 2 % 4) - 30 + rng_below(rng, 120);
			const struct view text = view_sub(m.bytes, at, 3 + rng_below(rng, 16));

			if (view_is_ascii(text))
				indexed_check(s, m.bytes, &summary, text);
			if (view_is_ascii(text) && text.len >= 12 && view_find(text, 0, ' ') == text.len &&
			    view_find(text, 0, '7') < text.len)
				assert_true(mime_text_contains(m.bytes, &summary, text));
		}
		segment_close(&s);
		parsed_message_finish(&m);
		buf_finish(&b);
	}
}

static void put_pieces(struct rng *rng, struct buf *out, uint64_t n)
{
	static const char *const pieces[] = { "a",           "B",
					      "7",           " ",
					      "-",           "\t",
					      "é",           "e",
					      "ø",           "’",
					      "'",           "\u00ad",
					      "猫",          "が",
					      "ก",           "д",
					      "aaaaaaaaaaa", "กกกกกกกกกกกกกกกกกกกก",
					      "/",           "x9y8z7w6v5u4t3s2r1q0abcdefgh+" };

	while (n-- > 0)
		buf_puts(out, pieces[rng_below(rng, sizeof(pieces) / sizeof(*pieces))]);
}

static void verdicts_agree_with_reading_the_message(void **state)
{
	static const char *const starts[] = { "\r\nSubject: ", "\r\nX-Other: ", "\r\n\r\n" };
	struct rng *rng = &((struct test *)*state)->rng.rng;
	struct buf b, text, folded;

	buf_init(&b, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	buf_init(&folded, SIZE_MAX);
	for (unsigned round = 0; round < 100; round++) {
		struct parsed_message parsed;
		struct summary summary;
		struct segment *s;

		buf_clear(&b);
		buf_printf(&b, "Content-Type: text/%s", round % 2 ? "plain" : "html");
		for (unsigned i = 0; i < 3; i++) {
			buf_puts(&b, starts[i]);
			put_pieces(rng, &b, rng_below(rng, 150));
		}
		buf_puts(&b, round % 5 ? "" : "\xe9"); /* the charset is then guessed */
		parsed_message_init(&parsed, buf_view(&b));
		assert_int_equal(summary_open(buf_view(&parsed.summary), &summary), FAIL_NONE);
		s = indexed_message(parsed.bytes);
		for (unsigned i = 0; i < 60; i++) {
			buf_clear(&text);
			buf_clear(&folded);
			put_pieces(rng, &text, 1 + i % 3);
			assert_int_equal(mime_fold(VIEW("utf-8"), buf_view(&text), &folded), FAIL_NONE);
			indexed_check(s, parsed.bytes, &summary, buf_view(&folded));
		}
		segment_close(&s);
		parsed_message_finish(&parsed);
	}
	buf_finish(&folded);
	buf_finish(&text);
	buf_finish(&b);
}

/* Otherwise remote senders could choose words that collide. */
static void nobody_knows_the_order_of_a_set(void **state)
{
	struct term_set sets[2] = { 0 };

	(void)state;
	for (unsigned i = 0; i < 2; i++)
		for (unsigned word = 0; word < WORDS; word++)
			(void)term_set_add(&sets[i], view_of(&word, sizeof(word)));
	assert_int_equal(sets[0].n, WORDS);
	assert_memory_not_equal(sets[0].slots, sets[1].slots, sets[0].n_slots * sizeof(uint32_t));
	term_set_finish(&sets[0]);
	term_set_finish(&sets[1]);
}

/* Searches for all words. */
static enum fail use(const char *path)
{
	struct segment *s = NULL;
	enum fail f = segment_open(path, key, &s, NULL);

	for (unsigned word = 0; word < WORDS && f == FAIL_NONE; word++) {
		uint8_t verdicts[2 * MESSAGES];

		f = find_word(s, word, verdicts);
	}
	segment_close(&s);
	return f;
}

static void damage_is_noticed(void **state)
{
	struct test *t = *state;
	struct stat st;
	int fd;

	write_segment(t->path, 1, 1, MESSAGES);
	assert_int_equal(use(t->path), FAIL_NONE);
	assert_int_equal(stat(t->path, &st), 0);
	fd = open(t->path, O_RDWR | O_CLOEXEC);
	for (off_t at = 0; at < st.st_size; at += 1 + (off_t)rng_below(&t->rng.rng, key ? 997 : 97)) {
		uint8_t octet, other;

		assert_int_equal(pread(fd, &octet, 1, at), 1);
		other = octet ^ (uint8_t)(1u << rng_below(&t->rng.rng, 8));
		assert_int_equal(pwrite(fd, &other, 1, at), 1);
		assert_int_equal(use(t->path), FAIL_CORRUPT);
		assert_int_equal(pwrite(fd, &octet, 1, at), 1);
	}
	assert_int_equal(ftruncate(fd, st.st_size - 1), 0);
	assert_int_equal(use(t->path), FAIL_CORRUPT);
	assert_int_equal(ftruncate(fd, 0), 0);
	assert_int_equal(use(t->path), FAIL_CORRUPT);
	close(fd);
}

static void an_encrypted_segment_opens_only_with_its_key(void **state)
{
	const struct age_key other = { { 2 } };
	struct test *t = *state;

	write_segment(t->path, 1, 1, MESSAGES);
	key = &other;
	assert_int_equal(use(t->path), FAIL_CORRUPT);
	key = NULL;
	assert_int_equal(use(t->path), FAIL_REFUSED);
	write_segment(t->path, 1, 1, MESSAGES);
	key = &other;
	assert_int_equal(use(t->path), FAIL_REFUSED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(lists_come_back, setup, teardown),
		cmocka_unit_test_setup_teardown(words_are_found, setup, teardown),
		cmocka_unit_test_setup_teardown(merged_segments_have_what_both_had, setup, teardown),
		cmocka_unit_test_setup_teardown(a_long_message_has_all_its_text, setup, teardown),
		cmocka_unit_test_setup_teardown(damage_is_noticed, setup, teardown),
		{ "encrypted_segments_are_merged", merged_segments_have_what_both_had, setup_sealed, teardown },
		{ "damage_to_an_encrypted_segment_is_noticed", damage_is_noticed, setup_sealed, teardown },
		cmocka_unit_test_setup_teardown(an_encrypted_segment_opens_only_with_its_key, setup_sealed, teardown),
		cmocka_unit_test_setup_teardown(verdicts_agree_with_reading_the_message, setup, teardown),
		cmocka_unit_test(noise_hides_only_short_strings_and_only_from_body_and_text),
		cmocka_unit_test_setup_teardown(noise_is_the_same_however_it_is_cut, setup, teardown),
		cmocka_unit_test(nobody_knows_the_order_of_a_set),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
