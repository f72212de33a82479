/* Any text is refused as the value of a setting, or has a valid stored form.  The first byte picks the
 * key. */
#include <assert.h>

#include "conf/conf_catalog.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	const struct conf_key key = conf_key_at(len > 0 ? octets[0] % conf_key_count() : 0);
	struct view rest = view_from(view_of(octets, len), 1), value;
	const struct view previous = view_cut(&rest, '\0');
	struct failure why;
	struct arena arena;
	const char *word;

	arena_init(&arena);
	word = arena_str(&arena, rest.len > 0 ? rest : previous);
	(void)conf_value_public(&key, previous, &arena);
	if (conf_value_from_words(&key, &word, 1, previous, &arena, &value, &why) == FAIL_NONE)
		assert(conf_value_check(&key, value, &why) == FAIL_NONE);
	arena_finish(&arena);
	return 0;
}
