/* Any bytes as the request and as the answer of the query `states`: what is accepted encodes to the same bytes. */
#include <assert.h>

#include "replicate/account_copy.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	const struct view input = view_of(data, len);
	struct account_copy copy;
	struct buf again;

	buf_init(&again, SIZE_MAX);
	for (struct view rest = input, user; account_copy_take_name(&rest, &user);)
		account_copy_put_name(&again, user);
	assert(view_starts(input, buf_view(&again)));
	buf_clear(&again);
	for (struct view rest = input; account_copy_take(&rest, &copy); account_copy_finish(&copy))
		account_copy_put(&again, &copy);
	assert(view_starts(input, buf_view(&again)));
	buf_finish(&again);
	return 0;
}
