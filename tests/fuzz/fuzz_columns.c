/* Trees as columns (replicate/columns.h).  The first byte says where the input is cut in two.  The halves are joined as
 * columns, and the whole is split into columns that must give it back. */
#include <stdlib.h>

#include "replicate/columns.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_from(view_of(data, len), 1);
	size_t cut = len ? input.len * data[0] / 256 : 0;
	struct buf names, ids, trees;

	buf_init(&names, SIZE_MAX);
	buf_init(&ids, SIZE_MAX);
	buf_init(&trees, SIZE_MAX);
	if (columns_join(view_sub(input, 0, cut), view_from(input, cut), input.len, &trees) && trees.len != input.len)
		abort();
	buf_clear(&trees);
	if (columns_split(input, &names, &ids) &&
	    !(columns_join(buf_view(&names), buf_view(&ids), input.len, &trees) && view_equal(buf_view(&trees), input)))
		abort();
	buf_finish(&names);
	buf_finish(&ids);
	buf_finish(&trees);
	return 0;
}
