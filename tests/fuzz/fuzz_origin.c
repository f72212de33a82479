/* Any text is refused as an origin, or has a normal form that parses to itself. */
#include <assert.h>

#include "conf/conf_origins.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct buf once, twice;
	struct failure why;

	buf_init(&once, SIZE_MAX);
	buf_init(&twice, SIZE_MAX);
	if (len > 0 && conf_origin_read(view_of(octets, len), &once, &why) == FAIL_NONE) {
		assert(conf_origin_read(buf_view(&once), &twice, &why) == FAIL_NONE);
		assert(view_equal(buf_view(&once), buf_view(&twice)));
	}
	buf_finish(&twice);
	buf_finish(&once);
	return 0;
}
