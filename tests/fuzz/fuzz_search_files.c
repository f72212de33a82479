/* Any bytes as the search index's catalog, blocks or posting list: reading them must not crash, and a list that is
 * accepted is ascending and within its bound. */
#include <assert.h>

#include "search/index_state.h"
#include "search/postings.h"
#include "search/segment_file.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void read_postings(struct view bytes)
{
	uint32_t numbers[256], n, end;

	if (!varint_cut(&bytes, &n) || !varint_cut(&bytes, &end) || n > 256 || !postings_get(bytes, numbers, n, end))
		return;
	for (uint32_t i = 0; i < n; i++)
		assert(numbers[i] < (i + 1 < n ? numbers[i + 1] : end));
}

static void read_blocks(struct view bytes)
{
	struct view terms = view_sub(bytes, 0, bytes.len / 2), lists = view_from(bytes, terms.len);
	struct segment_entry e;

	while (segment_entry_cut(&terms, &lists, &e))
		assert(e.term.len >= 2 && e.term.len + e.numbers.len < bytes.len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct search_index *ix = search_index_create("/nonexistent", clock_system());

	search_catalog_parse(ix, view_of(data, len));
	search_index_destroy(&ix);
	read_postings(view_of(data, len));
	read_blocks(view_of(data, len));
	return 0;
}
