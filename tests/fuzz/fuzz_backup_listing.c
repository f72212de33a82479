/* The index of a git remote that is a backup target.  An accepted index round-trips. */
#include <assert.h>

#include "backup/git_index.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void try_index(struct view text)
{
	struct bundle_index index = { 0 }, again = { 0 };
	struct buf written;

	if (bundle_index_read(&index, text, NULL) != FAIL_NONE)
		return;
	buf_init(&written, SIZE_MAX);
	bundle_index_write(&index, &written);
	assert(bundle_index_read(&again, buf_view(&written), NULL) == FAIL_NONE && again.n == index.n);
	for (size_t i = 0; i < index.n; i++) {
		const struct bundled_file *file = bundle_index_find(&again, index.at[i].name);

		assert(file && file->len == index.at[i].len && strcmp(file->bundle, index.at[i].bundle) == 0);
	}
	buf_finish(&written);
	bundle_index_finish(&again);
	bundle_index_finish(&index);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	try_index(view_of(data, len));
	return 0;
}
