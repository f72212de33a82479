/* Deltas of objects (replicate/delta.h).  The first byte says where the input is cut in two.  The second half is
 * applied to the first as a delta, and is also the target of a delta that must give it back. */
#include <stdlib.h>

#include "replicate/delta.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_from(view_of(data, len), 1);
	size_t cut = len ? input.len * data[0] / 256 : 0;
	struct view base = view_sub(input, 0, cut), rest = view_from(input, cut);
	struct buf delta, result;

	buf_init(&delta, DELTA_OBJECT_MAX);
	buf_init(&result, SIZE_MAX);
	(void)delta_apply(base, rest, &result);
	if (result.len > DELTA_OBJECT_MAX)
		abort();
	buf_clear(&result);
	if (delta_create(base, rest, &delta) &&
	    !(delta_apply(base, buf_view(&delta), &result) && view_equal(buf_view(&result), rest)))
		abort();
	buf_finish(&delta);
	buf_finish(&result);
	return 0;
}
