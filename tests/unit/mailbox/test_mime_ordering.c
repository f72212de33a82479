/* What SORT and THREAD compare: base subjects, instants, ids, and the THREADID that all nodes agree on. */
#include <time.h>

#include "tests/unit/unit.h"

#include "mime/date.h"
#include "mime/mime.h"
#include "mime/ordering.h"

#include "lib/base/banned.h"

static struct ordering ordering_of(const char *header, struct buf *octets)
{
	struct ordering o;

	buf_init(octets, ORDERING_LEN_MAX);
	ordering_build(view_str(header), octets);
	assert_int_equal(ordering_open(buf_view(octets), &o), FAIL_NONE);
	return o;
}

/* RFC 5256 2.1, 5 */
static void a_subject_is_cut_to_its_base(void **state)
{
	static const struct {
		const char *subject, *base;
		bool is_reply;
	} cases[] = {
		{ "Subject: plan\r\n", "PLAN", false },
		{ "Subject: Re: plan\r\n", "PLAN", true },
		{ "Subject: re[2] :plan (fwd)\r\n", "PLAN", true },
		{ "Subject: [list] [x]Fwd:\r\n  Re: a\tplan\r\n", "A PLAN", true },
		{ "Subject: [Fwd: [list] plan]\r\n", "PLAN", true },
		{ "Subject: [list]\r\n", "[LIST]", false },
		{ "Subject: [list] plan\r\n", "PLAN", false },
		{ "Subject: [a] [b][c]\r\n", "[C]", false },
		{ "Subject: reply\r\n", "REPLY", false },
		{ "Subject: Re:\r\n", "", true },
		{ "Subject: =?utf-8?Q?Re:_=C3=A9t=C3=A9?=\r\n", "E\u0301TE\u0301", true },
		{ "To: nobody\r\n", "", false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf octets;
		struct ordering o = ordering_of(cases[i].subject, &octets);

		assert_true(view_equal(o.text[ORDERING_SUBJECT], view_str(cases[i].base)));
		assert_int_equal(o.is_reply, cases[i].is_reply);
		assert_int_equal(o.subject != 0, cases[i].base[0] != '\0');
		buf_finish(&octets);
	}
}

/* An implementation that rescans all blobs for each one takes about ten seconds. */
static void a_subject_may_have_thousands_of_blobs(void **state)
{
	clock_t began = clock(); /* CPU time, so machine load does not matter */
	struct buf header, octets;
	struct ordering o;

	(void)state;
	buf_init(&header, SIZE_MAX);
	buf_puts(&header, "Subject: ");
	for (unsigned i = 0; i < 80000; i++)
		buf_puts(&header, "[a]");
	buf_puts(&header, "plan\r\n");
	buf_putc(&header, 0);
	o = ordering_of((const char *)header.at, &octets);
	assert_true(view_equal(o.text[ORDERING_SUBJECT], VIEW("PLAN")));
	assert_in_range(clock() - began, 0, 3 * CLOCKS_PER_SEC);
	buf_finish(&header);
	buf_finish(&octets);
}

/* RFC 5256 2.2, RFC 5322 4.3 */
static void a_date_is_an_instant(void **state)
{
	static const struct {
		const char *date;
		int64_t instant;
	} cases[] = {
		{ "Tue, 1 Dec 2020 10:20:30 +0000", 1606818030 },
		{ "1 Dec 2020 10:20:30 +0130", 1606818030 - 5400 },
		{ "Tue, 1 Dec 2020 10:20 -0800 (PST)", 1606818000 + 28800 },
		{ "1 Dec 2020 10:20:30 EST", 1606818030 + 18000 },
		{ "1 Dec 2020 10:20:30 nowhere", 1606818030 },
		{ "1 Dec 2020 25:20:30 +0000", 1606780800 },
		{ "1 Dec 2020", 1606780800 },
		{ "31 Dec 1969 23:59:59 +0000", -1 },
		{ "tomorrow at 10:20", INT64_MIN },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_int_equal(date_instant(view_str(cases[i].date)), cases[i].instant);
}

static void references_come_from_one_field(void **state)
{
	struct buf octets[4];
	struct ordering first = ordering_of("Message-ID: <a@x>\r\n", &octets[0]);
	struct ordering both =
		ordering_of("In-Reply-To: <b@x>\r\nReferences: <a@x> <no id> <\"c\" @ x>\r\n", &octets[1]);
	struct ordering answer = ordering_of("References: none\r\nIn-Reply-To: you <a@x> <b@x>\r\n", &octets[2]);
	struct ordering third = ordering_of("Message-ID: <c@x>\r\n", &octets[3]);

	(void)state;
	assert_int_equal(both.references, 2);
	assert_int_equal(ordering_reference(&both, 0), first.id);
	assert_int_equal(ordering_reference(&both, 1), third.id);
	assert_int_equal(answer.references, 1);
	assert_int_equal(ordering_reference(&answer, 0), first.id);
	assert_int_equal(both.id, 0);
	for (unsigned i = 0; i < 4; i++)
		buf_finish(&octets[i]);
}

static void too_many_references_keep_the_first_and_the_last(void **state)
{
	struct buf header, octets, of_first, of_last;
	struct ordering o, first, last;

	(void)state;
	buf_init(&header, SIZE_MAX);
	buf_puts(&header, "References:");
	for (unsigned i = 0; i < 3 * ORDERING_REFERENCES_MAX; i++)
		buf_printf(&header, "\r\n <%u@x>", i);
	buf_puts(&header, "\r\n");
	buf_putc(&header, 0);
	o = ordering_of((const char *)header.at, &octets);
	first = ordering_of("Message-ID: <0@x>\r\n", &of_first);
	last = ordering_of("Message-ID: <299@x>\r\n", &of_last);
	assert_int_equal(o.references, ORDERING_REFERENCES_MAX);
	assert_int_equal(ordering_reference(&o, 0), first.id);
	assert_int_equal(ordering_reference(&o, ORDERING_REFERENCES_MAX - 1), last.id);
	buf_finish(&header);
	buf_finish(&octets);
	buf_finish(&of_first);
	buf_finish(&of_last);
}

/* Clients cache THREADIDs, and nodes compute them independently: these bytes must never change. */
static void a_thread_has_one_id_for_ever(void **state)
{
	struct buf octets[3];
	struct ordering first = ordering_of("Message-ID: <a@x>\r\nSubject: plan\r\n", &octets[0]);
	struct ordering answer = ordering_of("References: <a@x> <b@x>\r\nSubject: Re: Plan\r\n", &octets[1]);
	struct ordering other = ordering_of("References: <a@x>\r\nSubject: lunch\r\n", &octets[2]);
	struct buf hex;

	(void)state;
	assert_true(view_equal(first.thread, answer.thread));
	assert_false(view_equal(first.thread, other.thread));
	buf_init(&hex, 2 * THREAD_ID_LEN);
	buf_hex(&hex, first.thread);
	assert_true(view_equal(buf_view(&hex), VIEW("ce67647372de18b08e8c0deff9d6c0ee")));
	buf_finish(&hex);
	for (unsigned i = 0; i < 3; i++)
		buf_finish(&octets[i]);
}

/* Corrupt data is distinguished from valid data. */
static void no_octets_mislead(void **state)
{
	struct buf octets;
	struct ordering o = ordering_of("References: <a@x>\r\nSubject: plan\r\nFrom: ann@x\r\n", &octets);

	(void)state;
	for (size_t len = 0; len < octets.len; len++)
		assert_int_equal(ordering_open(view_sub(buf_view(&octets), 0, len), &o), FAIL_CORRUPT);
	octets.at[44 + 2] = 0xff; /* references */
	assert_int_equal(ordering_open(buf_view(&octets), &o), FAIL_CORRUPT);
	buf_finish(&octets);
}

static void a_thread_id_is_of_the_registered_charset(void **state)
{
	struct buf octets[2];
	struct ordering euro = ordering_of("Message-ID: <a@x>\nSubject: =?iso-8859-1?q?=80?=\n", &octets[0]);
	struct ordering control = ordering_of("Message-ID: <a@x>\nSubject: \xc2\x80\n", &octets[1]);

	(void)state;
	assert_true(view_equal(euro.text[ORDERING_SUBJECT], VIEW("€")));
	assert_true(view_equal(euro.thread, control.thread));
	buf_finish(&octets[1]);
	buf_finish(&octets[0]);
}

static void a_topic_has_no_prefix_in_any_language(void **state)
{
	static const char *const prefixes[] = {
		"AW: ",   "Re: SV: [list] Antw:", "TR\u00a0: ", "Re^2: ", "Vá: ", "İlt: ", "Отв: ", "答复：",
		"회신: ", "Ats.: WG[2]: "
	};

	(void)state;
	for (size_t i = 0; i < sizeof(prefixes) / sizeof(*prefixes); i++) {
		char header[100];
		struct buf octets;
		struct view base;

		(void)snprintf(header, sizeof(header), "Subject: %sBug: plan\n", prefixes[i]);
		base = ordering_of(header, &octets).text[ORDERING_SUBJECT];
		assert_false(view_equal(base, VIEW("BUG: PLAN"))); /* RFC 5256 knows none of them */
		assert_true(view_equal(subject_topic(base), VIEW("BUG: PLAN")));
		buf_finish(&octets);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_subject_is_cut_to_its_base),
		cmocka_unit_test(a_subject_may_have_thousands_of_blobs),
		cmocka_unit_test(a_date_is_an_instant),
		cmocka_unit_test(references_come_from_one_field),
		cmocka_unit_test(too_many_references_keep_the_first_and_the_last),
		cmocka_unit_test(a_thread_has_one_id_for_ever),
		cmocka_unit_test(no_octets_mislead),
		cmocka_unit_test(a_thread_id_is_of_the_registered_charset),
		cmocka_unit_test(a_topic_has_no_prefix_in_any_language),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
