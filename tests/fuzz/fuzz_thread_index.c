/* Any bytes as the file of a thread index, also with a valid checksum: what is accepted can be written and read again.
 */
#include <assert.h>
#include <xxhash.h>

#include "mime/thread_index.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void parse_twice(struct view file)
{
	struct thread_index *first = thread_index_create(1), *second = thread_index_create(2);
	struct buf written, again;

	buf_init(&written, SIZE_MAX);
	buf_init(&again, SIZE_MAX);
	if (!thread_index_parse(first, file))
		assert(thread_index_count(first) == 0);
	thread_index_put(first, &written);
	if (thread_index_parse(second, buf_view(&written)))
		thread_index_put(second, &again);
	assert(view_equal(buf_view(&written), buf_view(&again)));
	buf_finish(&again);
	buf_finish(&written);
	thread_index_destroy(&second);
	thread_index_destroy(&first);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	XXH64_canonical_t sum;
	uint8_t *file = mem_alloc(len + sizeof(sum));

	parse_twice(view_of(data, len));
	XXH64_canonicalFromHash(&sum, XXH3_64bits(data, len));
	memcpy(file, data, len);
	memcpy(file + len, &sum, sizeof(sum));
	parse_twice(view_of(file, len + sizeof(sum)));
	mem_free(file);
	return 0;
}
