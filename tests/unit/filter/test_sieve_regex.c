/* Regular expressions in Sieve, on short and on long texts. */
#include "tests/unit/sieve_help.h"

#include "tests/unit/unit.h"

#include "lib/regex/regex.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

static void the_syntax_is_that_of_glibc(void **state)
{
	(void)state;
	assert_test("Subject: Hello hello\n\n", "header :regex \"subject\" \"^(\\\\w+) \\\\1$\"", true);
	assert_test("Subject: Hello hello\n\n", "header :regex \"subject\" \"(e)\\\\1\"", false);
	assert_test("Subject: Hello hello\n\n", "header :regex \"subject\" \"(x*)*(l)\\\\2\"", true);
	assert_test("Subject: Hello hello\n\n", "header :regex \"subject\" \"(x)?\\\\1\"", false);
	assert_test("Subject: Hello hello\n\n", "header :regex \"subject\" \"hel{,3}o\"", true);
	assert_test("Subject: Hello hello\n\n", "header :regex \"subject\" \"h.{1,500}o\"", true);
	assert_test("Subject: Hello hello\n\n", "header :regex \"subject\" \"[[.h.]][[=e=]]\"", true);
	assert_outcome("require [\"regex\", \"variables\", \"fileinto\"];"
		       "if string :regex \"xababab\" \"(a|ab)\\\\1+\" { fileinto \"${0} ${1}\"; }",
		       "file ababab ab");
	assert_outcome("require \"regex\"; if header :regex \"a\" \"\\\\1\" { }",
		       "line 1: invalid regular expression: a backreference has no group before it");
}

static void put_random(struct buf *out, const char *const *words, size_t n_words, unsigned count, uint64_t *seed)
{
	while (count-- > 0) {
		*seed = *seed * 48271 % 2147483647;
		buf_puts(out, words[*seed % n_words]);
	}
}

/* Asking for groups selects another matcher. */
static void assert_matchers_agree(struct view pattern, struct view text)
{
	uint64_t steps = UINT64_MAX;
	struct arena arena;
	struct regex *re;
	struct view group;
	size_t n;

	arena_init(&arena);
	if (regex_create(pattern, true, &arena, &re, NULL) == FAIL_NONE &&
	    regex_match(re, text, NULL, 0, &n, &steps) != regex_match(re, text, &group, 1, &n, &steps))
		fail_msg("the matchers differ on %.*s", VIEW_FMT(pattern));
	arena_finish(&arena);
}

static void the_automaton_finds_the_same(void **state)
{
	static const char *const atoms[] = { "a", "b",   "ü", ".", "[^a]", "[ä-ö]", "(a|€ )",
					     "*", "{3}", "^", "$", "\\b",  "\\<",   "\\W" };
	static const char *const letters[] = { "a", "B", " ", "ü", "ö", "€", "§", "\n" };
	struct buf pattern, text;
	uint64_t seed = 1;

	(void)state;
	buf_init(&pattern, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	for (unsigned i = 0; i < 2000; i++) {
		buf_clear(&pattern);
		buf_clear(&text);
		put_random(&pattern, atoms, sizeof(atoms) / sizeof(*atoms), 1 + i % 7, &seed);
		put_random(&text, letters, sizeof(letters) / sizeof(*letters), 512, &seed);
		assert_matchers_agree(buf_view(&pattern), buf_view(&text));
	}
	put_random(&text, letters, 2, 20000, &seed); /* more states than the table holds */
	assert_matchers_agree(VIEW("^.*a.{20}$"), buf_view(&text));
	assert_matchers_agree(VIEW("^.*b.{20}$"), buf_view(&text));
	buf_finish(&text);
	buf_finish(&pattern);
}

static void rules_reach_the_end_of_a_large_message(void **state)
{
	struct buf message;

	(void)state;
	buf_init(&message, SIZE_MAX);
	buf_puts(&message, "Subject: large\r\n\r\nfilename=a.pdf\r\n");
	while (message.len < 5u << 20)
		buf_puts(&message, "ZmlsZW5hbWUgaXMgbm90IGhlcmUsIGJ1dCBtdWNoIGZ1cnRoZXIgZG93biB0aGUgbWVzc2FnZQfi\r\n");
	buf_puts(&message, "filename=b.vbs\r\n");
	buf_putc(&message, '\0');
	assert_test((const char *)message.at,
		    "allof (body :raw :regex [\"name=.*[.]exe\", \"name=.*[.]scr\", \"name=.*[.]bat\","
		    "\"name=.*[.]iso\", \"name=.*[.]vbs\"], body :text :contains \"b.vbs\")",
		    true);
	buf_finish(&message);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_syntax_is_that_of_glibc),
		cmocka_unit_test(the_automaton_finds_the_same),
		cmocka_unit_test(rules_reach_the_end_of_a_large_message),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
