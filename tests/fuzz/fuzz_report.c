/* The input as a report file, as a message, and as a DNS record with report addresses.  A report that is read must
 * survive being written and read again, and must make valid edits. */
#include <assert.h>

#include "mime/mime.h"
#include "reports/dmarc_xml.h"
#include "reports/mail.h"
#include "reports/rua.h"
#include "reports/stored.h"
#include "reports/tls_json.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define UNPACKED_MAX (1u << 20)

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static void check_edits(const struct report *r)
{
	struct buf name, edits;

	buf_init(&name, SIZE_MAX);
	buf_init(&edits, 2 * REPORT_STORED_ROWS_MAX);
	stored_report_put(r, VIEW("example.org"), VIEW("example.net"), &name, &edits);
	assert(buf_fits(&edits));
	for (struct view rest = buf_view(&edits); rest.len > 0;)
		assert(record_may_hold(view_cut(&rest, '\n')));
	buf_finish(&edits);
	buf_finish(&name);
}

static void check_round_trip(const struct report *r)
{
	struct report again;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	report_init(&again, REPORT_DMARC);
	dmarc_xml_put(r, &(struct dmarc_record){ 0 }, &text);
	assert(dmarc_xml_read(buf_view(&text), clock_system(), &again, NULL) == FAIL_NONE);
	assert(again.end_s == r->end_s && view_equal(again.id, r->id));
	buf_clear(&text);
	tls_json_put(r, &text);
	assert(text.len > 0);
	report_finish(&again);
	buf_finish(&text);
}

static void answer(void *text, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	(void)type;
	*out = (struct dns_answer){ .canonical = name, .at = arena_alloc(arena, sizeof(*out->at)), .n = 1 };
	out->at[0].data = *(const struct view *)text;
}

static void check_addresses(struct view text)
{
	const struct dns_source dns = { answer, &text };
	struct dmarc_record record;
	struct rua_list list;
	struct arena arena;

	arena_init(&arena);
	assert(rua_find_tls(&dns, VIEW("example.org"), &arena, &list, NULL) == FAIL_NONE);
	assert(rua_find_dmarc(&dns, VIEW("example.org"), &arena, &record, &list, NULL) == FAIL_NONE);
	for (unsigned i = 0; i < list.n; i++)
		assert(!list.at[i].is_url && record_may_hold(list.at[i].target));
	arena_finish(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	size_t budget = UNPACKED_MAX;
	struct report r;

	report_init(&r, REPORT_DMARC);
	if (report_file_read(view_of(bytes, len), VIEW_NONE, clock_system(), &budget, &r, NULL) == FAIL_NONE) {
		check_edits(&r);
		check_round_trip(&r);
	}
	report_finish(&r);
	report_init(&r, REPORT_DMARC);
	if (report_mail_read(view_of(bytes, len), clock_system(), &r, NULL) == FAIL_NONE)
		check_edits(&r);
	report_finish(&r);
	check_addresses(view_of(bytes, len));
	return 0;
}
