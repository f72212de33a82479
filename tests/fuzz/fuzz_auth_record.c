/* Our Authentication-Results field, read back from any header; and no quoted value can add a result to that field. */
#include <assert.h>

#include "lib/mailauth/auth_record.h"
#include "lib/mailauth/auth_results.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	static const char *const names[] = { "List-Unsubscribe", NULL };
	const struct view host = VIEW("mail.example.org"), input = view_of(bytes, len);
	const struct auth_results results = {
		.dmarc = len % 2 ? VERDICT_FAIL : VERDICT_PASS,
		.sender = input,
		.from = input,
		.dkim = { { .verdict = VERDICT_FAIL, .domain = input, .selector = input, .signature = input } },
		.n_dkim = 1,
	};
	struct auth_record r = auth_record_find(input, &host, 1);
	struct buf header;

	(void)auth_record_failed_dmarc(&r);
	(void)auth_record_signs(&r, names);

	buf_init(&header, SIZE_MAX);
	auth_results_put(&results, host, &header);
	buf_puts(&header, "Received: by mail.example.org\r\n");
	buf_put(&header, input);
	r = auth_record_find(buf_view(&header), &host, 1);
	assert(auth_record_failed_dmarc(&r) == (results.dmarc == VERDICT_FAIL));
	assert(!auth_record_signs(&r, names));
	buf_finish(&header);
	return 0;
}
