/* What an import reads about another server's collections: a WebDAV listing, and cPanel's .metadata. */
#include <assert.h>

#include "import/collections/cpanel.h"
#include "import/collections/multistatus.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	const struct view input = view_of(bytes, len),
			  title = cpanel_collection_property(input, VIEW("work"), "displayname");
	struct dav_entry *e = NULL;
	struct arena arena;

	assert(view_find(title, 0, '\n') == title.len);
	arena_init(&arena);
	if (multistatus_parse(input, &arena, &e, NULL) != FAIL_NONE)
		assert(!e);
	for (; e; e = e->next) {
		assert(view_is_utf8(view_str(e->href)) && view_is_utf8(e->collection.title));
		for (const struct dav_href *home = e->homes; home; home = home->next)
			assert(view_is_utf8(view_str(home->text)));
	}
	arena_finish(&arena);
	return 0;
}
