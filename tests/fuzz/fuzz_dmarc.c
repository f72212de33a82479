/* DMARC for any names and records.  The input is lines: the author, the SPF domain, then one TXT record for each query.
 */
#include <assert.h>

#include "lib/mailauth/dmarc.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define QUERIES_MAX (3 * 8 + 1) /* walks for the policy, the author and the SPF domain; the existence test */

struct script {
	struct view lines;
	unsigned queries;
};

/* An empty line is NXDOMAIN, and "!" a failure. */
static void answer(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct script *s = ctx;
	const struct view line = view_cut(&s->lines, '\n');

	(void)type;
	s->queries++;
	*out = (struct dns_answer){ .outcome = line.len > 0 ? DNS_TEMPFAIL : DNS_NO_NAME, .canonical = name };
	if (line.len == 0 || view_equal(line, VIEW("!")))
		return;
	out->outcome = DNS_FOUND;
	out->at = arena_alloc(arena, sizeof(*out->at));
	out->at[out->n++] = (struct dns_record){ .data = line };
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	struct script s = { .lines = view_of(bytes, len) };
	const struct dns_source dns = { answer, &s };
	struct dmarc_input q = { .spf = VERDICT_PASS, .dice = len % 100 };
	enum dmarc_policy policy;
	struct arena arena;
	enum verdict v;

	q.from = view_cut(&s.lines, '\n');
	q.sender = view_cut(&s.lines, '\n');
	arena_init(&arena);
	v = dmarc_check(&dns, &q, &arena, &policy);
	assert(v == VERDICT_FAIL ? policy <= DMARC_REJECT : policy == DMARC_NOTHING);
	assert(v != VERDICT_FAIL || !view_equal(q.from, q.sender));
	assert(s.queries <= QUERIES_MAX);
	arena_finish(&arena);
	return 0;
}
