/* Any bytes as the account index, also with a valid checksum: a lookup stays within the file, and finds only the traits
 * that follow the commit in a row. */
#include <assert.h>
#include <xxhash.h>

#include "replicate/cluster/account_index.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define ROW_LEN (OID_LEN + 1u)

static bool has_row(struct view rows, const struct oid *commit, unsigned traits)
{
	for (size_t at = 0; at + ROW_LEN <= rows.len; at += ROW_LEN)
		if (memcmp(rows.at + at, commit->at, OID_LEN) == 0 && rows.at[at + OID_LEN] == traits)
			return true;
	return false;
}

/* Looks up the zero id, and the id of each row, including a truncated last row. */
static void look_up(struct view file)
{
	const struct view rows = account_index_parse(file);

	assert(rows.len <= file.len);
	for (size_t at = 0; at <= rows.len; at += ROW_LEN) {
		struct oid commit = { 0 };
		unsigned traits;

		if (at + OID_LEN <= rows.len)
			memcpy(commit.at, rows.at + at, OID_LEN);
		if (account_index_find_row(rows, &commit, &traits))
			assert(has_row(rows, &commit, traits));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	XXH64_canonical_t sum;
	uint8_t *file = mem_alloc(len + sizeof(sum));

	look_up(view_of(data, len));
	XXH64_canonicalFromHash(&sum, XXH3_64bits(data, len));
	memcpy(file, data, len);
	memcpy(file + len, &sum, sizeof(sum));
	look_up(view_of(file, len + sizeof(sum)));
	mem_free(file);
	return 0;
}
