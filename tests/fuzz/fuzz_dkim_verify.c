/* DKIM verification, and DMARC on its results, for any message and any DNS answers.
 *
 * The input is a byte, a zone (mock_dns.h) and a message.  After 's', the message is signed first, and that signature
 * must pass, but fail once the body is changed.  The Authentication-Results field is always a single field. */
#include "lib/mailauth/auth_results.h"
#include "lib/mailauth/canonical.h"
#include "lib/mailauth/dkim.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/mock_dns.h"

#include "lib/base/banned.h"

#define HOST VIEW("mx.example.net")

static struct dkim_key *key;
static struct buf key_zone;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	struct buf pem;

	(void)argc;
	(void)argv;
	buf_init(&pem, DKIM_KEY_TEXT_MAX);
	assert(dkim_key_make(DKIM_ED25519, &pem, NULL) == FAIL_NONE);
	assert(dkim_key_read(buf_view(&pem), &key, NULL) == FAIL_NONE);
	buf_finish(&pem);
	buf_init(&key_zone, SIZE_MAX);
	buf_puts(&key_zone, "T own._domainkey. ");
	dkim_record(key, &key_zone);
	buf_putc(&key_zone, '\n');
	return 0;
}

static void check_field(const struct auth_results *results)
{
	struct view rest, field;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	auth_results_put(results, HOST, &text);
	rest = buf_view(&text);
	assert(canonical_cut_field(&rest, &field) && rest.len == 0 && auth_results_is_field_of(field, HOST));
	assert(view_find(field, 0, '\0') == field.len);
	buf_finish(&text);
}

static void check_message(struct view zone, struct view message, struct arena *arena)
{
	static const char *const names[] = { "From", "List-Unsubscribe", NULL };
	const struct auth_results_input q = {
		.client = { VIEW("\xc0\0\2\1"), VIEW("out.example.org"), VIEW("a@bounce.example.org"), HOST,
			    FUZZ_NOW_S },
		.message = message,
		.from = { VIEW("news.example.org"), VIEW("müller.example") },
		.n_from = 1 + zone.len % 2,
		.dice = message.len % 100,
	};
	struct auth_results r;
	struct dmarc_detail detail;
	struct mock_dns dns;

	mock_dns_init(&dns, zone);
	auth_results_check(&dns.source, &q, arena, &r);
	assert(r.n_dkim <= DKIM_SIGNATURES_MAX && (r.dmarc == VERDICT_FAIL || r.policy == DMARC_NOTHING));
	for (unsigned i = 0; i < r.n_dkim; i++) {
		assert((r.dkim[i].verdict == VERDICT_PASS) == (r.dkim[i].why == NULL));
		(void)dkim_lists_fields(message, r.dkim[i].signature, names);
	}
	if (dmarc_explain(&dns.source, &(struct dmarc_input){ r.from, r.spf, r.sender, r.dkim, r.n_dkim, q.dice },
			  arena, &detail))
		assert(r.dmarc != VERDICT_FAIL || !(detail.dkim_aligned || detail.spf_aligned));
	check_field(&r);
}

static enum verdict verify_own(struct view message, struct arena *arena)
{
	struct dkim_result results[DKIM_SIGNATURES_MAX];
	struct mock_dns dns;

	mock_dns_init(&dns, buf_view(&key_zone));
	assert(dkim_verify(&dns.source, message, FUZZ_NOW_S, arena, results) > 0);
	return results[0].verdict;
}

static void check_signed(struct view zone, struct view message, struct arena *arena)
{
	struct buf text, both;

	buf_init(&text, SIZE_MAX);
	buf_init(&both, SIZE_MAX);
	if (dkim_sign(message, &(struct dkim_signer){ VIEW("example.org"), VIEW("own"), key, NULL, FUZZ_NOW_S }, &text,
		      NULL) == FAIL_NONE) {
		buf_put(&text, message);
		assert(verify_own(buf_view(&text), arena) == VERDICT_PASS);
		buf_put(&both, buf_view(&key_zone));
		buf_put(&both, zone);
		check_message(buf_view(&both), buf_view(&text), arena);
		buf_puts(&text, "\r\n\r\nadded\r\n");
		assert(verify_own(buf_view(&text), arena) != VERDICT_PASS);
	}
	buf_finish(&both);
	buf_finish(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	const bool signs = fuzz_take_byte(&input) == 's';
	const struct view zone = fuzz_take_section(&input);
	struct arena arena;

	arena_init(&arena);
	(signs ? check_signed : check_message)(zone, input, &arena);
	arena_finish(&arena);
	return 0;
}
