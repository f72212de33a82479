/* What is read from a record of missing mail reads the same once it is written again. */
#include <assert.h>

#include "replicate/cluster/missing.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void check_round_trip(struct view user, enum missing_deniers deniers, const struct oid *id)
{
	struct unreadable object = { .message = *id, .object = *id };
	struct missing_account read;
	struct view rest;
	struct buf text;
	struct oid again;

	buf_init(&text, SIZE_MAX);
	missing_put(&text, user, &(struct unreadable_list){ &object, 1, 1 }, deniers);
	rest = buf_view(&text);
	assert(missing_next(&rest, &read) && rest.len == 0);
	assert(read.messages == 1 && read.deniers == deniers && view_equal(read.user, user));
	assert(missing_next_id(&read.ids, &again) && oid_equal(&again, id) && read.ids.len == 0);
	buf_finish(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct missing_account a;
	struct oid id;

	for (struct view rest = view_of(octets, len); missing_next(&rest, &a);)
		while (missing_next_id(&a.ids, &id))
			check_round_trip(a.user, a.deniers, &id);
	return 0;
}
