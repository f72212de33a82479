/* Any document is refused or yields a text, which round-trips through our XML writer. */
#include <assert.h>

#include "node/http/xml.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define NAME "EMailAddress"
#define MAX  65536u

/* Writes the text as an element and parses it into `back`. */
static void pass(struct view text, struct buf *back)
{
	struct buf document;

	buf_init(&document, 8 * MAX);
	buf_init(back, MAX);
	xml_put(&document, NAME, text);
	assert(xml_find_text(buf_view(&document), NAME, back));
	buf_finish(&document);
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct buf text, once, twice;

	buf_init(&text, MAX);
	if (xml_find_text(view_of(octets, len), NAME, &text)) {
		pass(buf_view(&text), &once);
		pass(buf_view(&once), &twice);
		assert(once.len <= text.len && view_equal(buf_view(&once), buf_view(&twice)));
		buf_finish(&twice);
		buf_finish(&once);
	}
	buf_finish(&text);
	return 0;
}
