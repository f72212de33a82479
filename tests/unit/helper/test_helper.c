/* The packets between the node and its helpers: replayed DNS gives the direct result, and hostile answers are refused.
 */
#include "tests/unit/unit.h"

#include "helper/process.h"
#include "helper/tasks.h"
#include "helper/verify_packet.h"
#include "lib/base/limits.h"
#include "mime/mime.h"
#include "tests/unit/dns_facts.h"

#include "lib/base/banned.h"

#define NOW     1800000000
#define MESSAGE "From: ada@mail.example.net\r\nSubject: 0123456789abcdef\r\n\r\nHello.\r\n"

static const uint8_t address[] = { 192, 0, 2, 9 };

static struct verify_request request_for(struct view message)
{
	return (struct verify_request){ .input = { .client = { .address = view_of(address, sizeof(address)),
							       .helo = VIEW("client.example"),
							       .sender = VIEW("list@other.example"),
							       .unix_s = NOW },
						   .message = message,
						   .from = { VIEW("mail.example.net") },
						   .n_from = 1 } };
}

static void sign(struct buf *message, struct buf *record)
{
	struct dkim_key *key;

	assert_int_equal(dkim_key_make(DKIM_ED25519, record, NULL), FAIL_NONE);
	assert_int_equal(dkim_key_read(buf_view(record), &key, NULL), FAIL_NONE);
	buf_clear(record);
	dkim_record(key, record);
	buf_putc(record, 0);
	assert_int_equal(dkim_sign(VIEW(MESSAGE),
				   &(struct dkim_signer){ VIEW("example.net"), VIEW("s1"), key, NULL, NOW }, message,
				   NULL),
			 FAIL_NONE);
	buf_puts(message, MESSAGE);
	dkim_key_destroy(&key);
}

static void replay(struct verification *v, const struct dns_source *dns)
{
	struct buf arguments, answer, transcript;

	buf_init(&arguments, SIZE_MAX);
	buf_init(&answer, VERIFY_ANSWER_MAX);
	buf_init(&transcript, SIZE_MAX);
	do {
		buf_clear(&arguments);
		verification_put_arguments(v, &arguments);
		buf_clear(&answer);
		assert_true(helper_serve_verify(&(struct packet_reader){ buf_view(&arguments) },
						v->rounds == 0 ? v->request->input.message : VIEW(""), &answer));
		assert_true(verification_decode(v, buf_view(&answer)));
		dns_replay_extend(dns, &v->questions, &transcript);
		v->transcript = buf_view(&transcript);
	} while (v->questions.n > 0);
	buf_finish(&transcript);
	buf_finish(&answer);
	buf_finish(&arguments);
}

static void test_a_replay_gives_the_direct_result_and_reads_the_message_once(void **state)
{
	struct dns_fact facts[] = { { "s1._domainkey.example.net", DNS_TXT, NULL },
				    { "other.example", DNS_TXT, "v=spf1 include:a.other.example -all" },
				    { "a.other.example", DNS_TXT, "v=spf1 mx:other.example -all" },
				    { "other.example", DNS_MX, "10 mx.other.example" },
				    { "mx.other.example", DNS_A, "192.0.2.9" },
				    { "_dmarc.example.net", DNS_TXT, "v=DMARC1; p=reject; rua=mailto:a@example.net" },
				    { NULL } };
	const struct dns_source dns = { dns_facts_ask, facts };
	struct buf message, record, replayed, direct;
	struct auth_results expected;
	struct verify_request q;
	struct arena arena;
	struct verification v = { &q, &arena };

	(void)state;
	arena_init(&arena);
	buf_init(&message, SIZE_MAX);
	buf_init(&record, SIZE_MAX);
	buf_init(&replayed, SIZE_MAX);
	buf_init(&direct, SIZE_MAX);
	sign(&message, &record);
	facts[0].value = (const char *)record.at;
	q = request_for(buf_view(&message));
	q.with_features = q.with_detail = true;
	q.organization_of = VIEW("mail.example.net");
	replay(&v, &dns);
	auth_results_check(&dns, &q.input, &arena, &expected);
	auth_results_put(&expected, VIEW("here"), &direct);
	auth_results_put(&v.result.results, VIEW("here"), &replayed);
	assert_true(expected.spf == VERDICT_PASS && expected.dmarc == VERDICT_PASS);
	assert_true(view_equal(buf_view(&replayed), buf_view(&direct)));
	assert_true(view_equal(v.result.organization, VIEW("example.net")));
	assert_true(v.result.detail.dkim_aligned && !v.result.detail.spf_aligned);
	assert_true(v.result.detail.found.record.wants_reports && v.result.features.n > 0);
	features_finish(&v.result.features);
	buf_finish(&direct);
	buf_finish(&replayed);
	buf_finish(&record);
	buf_finish(&message);
	arena_finish(&arena);
}

/* Decodes an answer, and frees it. */
static bool is_accepted(struct buf *answer, bool is_closed)
{
	const struct verify_request q = request_for(VIEW(MESSAGE));
	struct arena arena;
	bool accepted;

	arena_init(&arena);
	accepted = verification_decode(&(struct verification){ &q, &arena, .is_closed = is_closed }, buf_view(answer));
	arena_finish(&arena);
	buf_finish(answer);
	return accepted;
}

static bool may_ask(struct view name, enum dns_type type, bool is_closed)
{
	struct buf answer;

	buf_init(&answer, SIZE_MAX);
	dns_replay_put_questions(&(struct dns_questions){ { { name, type } }, 1 }, &answer);
	packet_put_bytes(&answer, VIEW("state"));
	return is_accepted(&answer, is_closed);
}

static void test_dns_questions_are_limited_in_kind_and_number(void **state)
{
	(void)state;
	assert_true(may_ask(VIEW("example.net"), DNS_TXT, false));
	assert_false(may_ask(VIEW("example.net"), DNS_TXT, true));
	assert_false(may_ask(VIEW("example.net"), DNS_CNAME, false));
	assert_false(may_ask(VIEW("example.net"), DNS_SRV, false));
	assert_false(may_ask(VIEW("example\0.net"), DNS_TXT, false));
	assert_false(may_ask(VIEW("m\xc3\xbcller.example"), DNS_TXT, false));
}

static bool may_answer(unsigned dmarc, unsigned policy, unsigned author, const char *reason)
{
	/* no question, SPF, DMARC; one signature, with three empty texts and no l= */
	const unsigned numbers[] = { 0, VERDICT_NONE, dmarc, policy, author, 1, VERDICT_FAIL, 0, 0, 0, false };
	struct buf answer;

	buf_init(&answer, SIZE_MAX);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		packet_put_u32(&answer, numbers[i]);
	packet_put_bytes(&answer, view_str(reason));
	packet_put_u32(&answer, 0);     /* no organization */
	packet_put_u32(&answer, false); /* no detail */
	return is_accepted(&answer, false);
}

static void test_a_result_cannot_leave_its_ranges_or_its_header_field(void **state)
{
	(void)state;
	assert_true(may_answer(VERDICT_FAIL, DMARC_REJECT, 0, "key revoked"));
	assert_false(may_answer(VERDICT_PERMERROR + 1, DMARC_NOTHING, 0, ""));
	assert_false(may_answer(VERDICT_PASS, DMARC_REJECT, 0, ""));
	assert_false(may_answer(VERDICT_FAIL, DMARC_REJECT, 1, ""));
	assert_false(may_answer(VERDICT_FAIL, DMARC_REJECT, 0, "a\r\nX-Spam-Flag: NO"));
	assert_false(may_answer(VERDICT_FAIL, DMARC_REJECT, 0, "a); dkim=pass (b"));
}

static void extract_of(struct view message, struct buf *out)
{
	const atomic_bool never = false;

	buf_init(out, EXTRACT_LEN_MAX);
	extract_build(&(struct extract_request){ .message = message, .with_outline = true, .stop = &never }, out);
}

/* Replaces the quoted subject in the ENVELOPE, by text of the same length. */
static bool may_show_as_subject(const char *text, size_t message_len)
{
	const struct view subject = VIEW("\"0123456789abcdef\"");
	struct extract e;
	struct buf packet;
	bool accepted;

	assert_int_equal(strlen(text), subject.len);
	extract_of(VIEW(MESSAGE), &packet);
	memcpy(packet.at + view_search(buf_view(&packet), 0, subject), text, subject.len);
	accepted = extract_open(buf_view(&packet), message_len, &e);
	buf_finish(&packet);
	return accepted;
}

static void test_a_summary_cannot_end_an_imap_response_or_exceed_its_message(void **state)
{
	(void)state;
	assert_true(may_show_as_subject("{12}\r\n\r\n* BYE )(\xff\"", strlen(MESSAGE)));
	assert_false(may_show_as_subject("\"0123456789abcdef\"", strlen(MESSAGE) - 1));
	assert_false(may_show_as_subject("\"0123456\r\n* BYE 1\"", strlen(MESSAGE)));
	assert_false(may_show_as_subject("NIL) (\"0123456789\"", strlen(MESSAGE)));
	assert_false(may_show_as_subject("{9999}\r\n0123456789", strlen(MESSAGE)));
	assert_false(may_show_as_subject("\"0123456789abcde\\\"", strlen(MESSAGE)));
}

static void assert_has_extract(const char *head, const char *repeated, unsigned times)
{
	struct buf message, packet;
	struct extract e;

	buf_init(&message, SIZE_MAX);
	buf_puts(&message, head);
	for (unsigned i = 0; i < times; i++)
		buf_puts(&message, repeated);
	extract_of(buf_view(&message), &packet);
	assert_true(extract_open(buf_view(&packet), message.len, &e));
	buf_finish(&packet);
	buf_finish(&message);
}

static void test_messages_beyond_the_mime_limits_have_valid_extracts(void **state)
{
	static const char multipart[] = "Content-Type: multipart/digest; boundary=b\r\n\r\n";

	(void)state;
	assert_has_extract("\r\n", "", 0);
	assert_has_extract("", "Content-Type: message/rfc822\r\n\r\n", 2 * MIME_DEPTH_MAX);
	assert_has_extract(multipart, "--b\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n", 2 * MIME_DEPTH_MAX);
	assert_has_extract(multipart, "--b\r\n\r\nSubject: x\r\n\r\ny\r\n", 2 * MIME_PARTS_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_replay_gives_the_direct_result_and_reads_the_message_once),
		cmocka_unit_test(test_dns_questions_are_limited_in_kind_and_number),
		cmocka_unit_test(test_a_result_cannot_leave_its_ranges_or_its_header_field),
		cmocka_unit_test(test_a_summary_cannot_end_an_imap_response_or_exceed_its_message),
		cmocka_unit_test(test_messages_beyond_the_mime_limits_have_valid_extracts),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
