/* tests/unit/unit.h - cmocka with all it needs, less its macro fail(), which is our enum's name.  Include it first. */
#ifndef TESTS_UNIT_H
#define TESTS_UNIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#undef fail
#undef fail_msg
#define fail_msg(...)                        \
	do {                                 \
		print_error(__VA_ARGS__);    \
		print_error("\n");           \
		_fail(__FILE__, __LINE__);   \
	} while (0)

/* For text in a struct buf: cmocka 1.1.6 and later do not cast. */
#undef assert_string_equal
#define assert_string_equal(a, b) _assert_string_equal((const char *)(a), (const char *)(b), __FILE__, __LINE__)

/* tests/tally shows the reason. */
#define skip_because(reason)                         \
	do {                                         \
		print_message("skipped: %s\n", reason); \
		skip();                              \
	} while (0)

#endif
