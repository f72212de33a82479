/* The terms of any SPF record, which also stands for every record that it includes. */
#include <assert.h>

#include "lib/dnspublish/spf_terms.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	(void)name;
	(void)type;
	(void)arena;
	*out = (struct dns_answer){ .at = ctx, .n = 1 };
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	struct dns_record record = { .data = view_of(bytes, len) };
	const struct dns_source dns = { ask, &record };
	struct arena arena;

	arena_init(&arena);
	assert(spf_terms_count_lookups(&dns, record.data, &arena) <= SPF_TERMS_LOOKUPS_MAX + 1);
	assert(!spf_terms_have(spf_terms_without(record.data, VIEW("mx"), &arena), VIEW("mx")));
	arena_finish(&arena);
	return 0;
}
