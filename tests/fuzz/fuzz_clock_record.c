/* A clock record is refused, or gives times that are on the safe side of the wall clock. */
#include <assert.h>

#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define NOW_S 1795359399

static int64_t unix_ms(struct clock *c)
{
	(void)c;
	return NOW_S * INT64_C(1000);
}

static int64_t steady_ms(struct clock *c)
{
	(void)c;
	return 1000;
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct clock clock = { unix_ms, steady_ms };
	struct clock_trust *t;
	struct buf record;

	log_set_level(LOG_ERROR);
	t = clock_trust_resume(&(struct clock_trust_options){ .clock = &clock }, view_of(octets, len));
	if (!t)
		return 0;
	assert(clock_trust_for_age(t, 86400) <= NOW_S);
	assert(clock_trust_for_deadline(t) <= NOW_S);
	assert(clock_unix_s(clock_trust_for_stamps(t)) >= NOW_S);
	buf_init(&record, CLOCK_RECORD_MAX);
	clock_trust_put_record(t, &record);
	assert(buf_fits(&record));
	buf_finish(&record);
	clock_trust_destroy(&t);
	return 0;
}
