/* Two lines of any bytes as the runs of two states: what is accepted is written and read back, and their merge is the
 * same, whichever comes first. */
#include <assert.h>

#include "mailbox/runs.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

/* Sets `seen` as a state with these runs could have it. */
static bool read_state(struct view text, struct runs **runs, struct lanes *seen)
{
	if (!runs_of_text(text, runs))
		return false;
	for (unsigned i = 0; *runs && i < (*runs)->n; i++) {
		const struct run_range *r = &(*runs)->at[i];
		const uint64_t last = r->last ? r->last : r->first + 1;

		if (last > lanes_get(seen, r->lane))
			lanes_set(seen, r->lane, last);
	}
	return true;
}

static void check_text(const struct runs *r)
{
	struct runs *again = NULL;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	runs_put(&text, r);
	if (runs_of_text(buf_view(&text), &again))
		assert(runs_equal(r, again));
	runs_unref(&again);
	buf_finish(&text);
}

static void check_merge(struct past a, struct past b)
{
	struct runs *merged = runs_merge(a, b), *mirrored = runs_merge(b, a), *lacking = runs_lacking(a, b);

	assert(runs_equal(merged, mirrored));
	check_text(merged);
	runs_unref(&lacking);
	runs_unref(&mirrored);
	runs_unref(&merged);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	struct runs *runs[2] = { NULL, NULL };
	struct lanes seen[2] = { { 0 }, { 0 } };

	if (read_state(view_cut(&input, '\n'), &runs[0], &seen[0]) && read_state(input, &runs[1], &seen[1]))
		check_merge((struct past){ &seen[0], runs[0] }, (struct past){ &seen[1], runs[1] });
	for (unsigned i = 0; i < 2; i++) {
		check_text(runs[i]);
		runs_unref(&runs[i]);
		lanes_finish(&seen[i]);
	}
	return 0;
}
