/* Arbitrary DNS answers and MTA-STS policy: every resulting host must be valid to dial.
 *
 * Each query takes its answer from the start of the input: one byte with outcome, DNSSEC status and record count, then
 * a length byte and data for each record.  The rest is the policy. */
#include <assert.h>

#include "lib/net/dns_record.h"
#include "queue/sts.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define DOMAIN "example.org"

static struct view take(struct view *input, size_t len)
{
	struct view taken = view_sub(*input, 0, len);

	*input = view_from(*input, taken.len);
	return taken;
}

static unsigned take_octet(struct view *input)
{
	struct view octet = take(input, 1);

	return octet.len == 1 ? octet.at[0] : DNS_NO_DATA;
}

static void answer(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct view *input = ctx;
	unsigned kind = take_octet(input);

	*out = (struct dns_answer){ .outcome = kind % 8 % (DNS_BOGUS + 1), .secure = kind & 8, .canonical = name };
	if (out->outcome == DNS_TEMPFAIL || out->outcome == DNS_BOGUS)
		out->trouble = "trouble";
	if (out->outcome != DNS_FOUND)
		return;
	out->at = arena_alloc(arena, 16 * sizeof(*out->at));
	for (unsigned i = 0; i < 1 + kind / 16; i++) {
		struct view data = take(input, take_octet(input));

		out->n += dns_record_read(type, data, arena, &out->at[out->n]);
	}
	if (out->n == 0)
		out->outcome = DNS_NO_DATA;
}

static enum fail fetch(void *ctx, const char *url, struct buf *out, struct failure *why)
{
	struct view *input = ctx;

	assert(strcmp(url, "https://mta-sts." DOMAIN "/.well-known/mta-sts.txt") == 0);
	buf_put(out, *input);
	return buf_fits(out) ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "too long");
}

static void check(const struct mx_hosts *t)
{
	assert(t->n > 0 && t->n <= MX_TRIED_HOSTS_MAX);
	for (size_t i = 0; i < t->n; i++) {
		const struct mx_host *h = &t->hosts[i];

		assert(h->n_addresses > 0 && h->n_addresses <= MX_ADDRESSES_MAX);
		for (size_t j = 0; j < h->n_addresses; j++)
			assert(h->addresses[j].len == 4 || h->addresses[j].len == 16);
		assert(h->tls.name.len > 0 &&
		       view_find(h->tls.name, 0, '\0') == h->tls.name.len); /* as tls_dial needs it */
		assert(h->tls.trust == TLS_ANY || h->needs_tls);
		assert((h->tls.trust == TLS_DANE) == (h->tls.n_tlsa > 0));
	}
}

/* A stored policy must mean the same when it is read back. */
static void hold(struct view *input, struct arena *arena, struct mx_hosts *t)
{
	const struct sts_env world = { answer, fetch, input, 1800000000 };
	struct sts_policy policy, again;
	struct view kept, empty = VIEW_NONE;
	const struct sts_env later = { answer, fetch, &empty, 1800000000 };

	sts_find(&world, VIEW(DOMAIN), VIEW_NONE, arena, &policy, &kept);
	sts_find(&later, VIEW(DOMAIN), kept, arena, &again, &kept);
	assert(policy.max_age_s == 0 || (policy.mode == again.mode && policy.n_patterns == again.n_patterns));
	if (sts_apply(&policy, VIEW(DOMAIN), t, NULL) == FAIL_NONE)
		check(t);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	struct rng_seeded rng;
	const struct view own = VIEW("own.example");
	const struct mx_env world = { answer, &input, &rng.rng, &own, 1 };
	struct mx_hosts found;
	struct arena arena;

	arena_init(&arena);
	rng_seed(&rng, len);
	if (mx_find(&world, VIEW(DOMAIN), &arena, &found, NULL) == FAIL_NONE) {
		check(&found);
		hold(&input, &arena, &found);
	}
	arena_finish(&arena);
	return 0;
}
