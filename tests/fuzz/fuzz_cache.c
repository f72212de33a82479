/* Any bytes as a file of the summary cache: checking its pages, or reading its records, must not crash or hang. */
#include <assert.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mime/cache_check.h"
#include "mime/cache_records.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define KEY_LEN 20u

static void read_records(struct view bytes)
{
	const struct records file = { .map = bytes.at, .map_len = bytes.len, .len = bytes.len };
	struct buf value;

	buf_init(&value, 1u << 20);
	assert(records_read(&file, 0, 0, &value) <= bytes.len);
	buf_finish(&value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	int fd = memfd_create("data.mdb", MFD_CLOEXEC);
	ssize_t written = write(fd, data, len);

	assert(written == (ssize_t)len);
	if (cache_check_pages(fd, KEY_LEN))
		assert(cache_check_header(fd));
	close(fd);
	read_records(view_of(data, len));
	return 0;
}
