/* DMARC (RFC 9989): test mode, subdomain policies, and the tree walk. */
#include "tests/unit/unit.h"

#include "lib/base/buf.h"
#include "lib/mailauth/dmarc.h"
#include "tests/unit/dns_facts.h"

#include "lib/base/banned.h"

#define RECORD(domain, tags) { "_dmarc." domain, DNS_TXT, "v=DMARC1; " tags }

static struct dns_fact facts[] = {
	RECORD("trying.example", "p=reject; sp=quarantine; t=y"),
	RECORD("both.example", "p=reject; t=y; pct=0"),
	RECORD("done.example", "p=reject; t=n"),
	RECORD("odd.example", "p=reject; t=yes"),
	{ "_dmarc.loud.example", DNS_TXT, "V = DMARC1 ;P=Reject;\tT = Y ;" },

	RECORD("np.example", "p=none; sp=quarantine; np=reject"),
	{ "there.np.example", DNS_TXT, "no address, but it exists" },
	{ "alias.np.example", DNS_CNAME, "gone.example" },
	{ "silent.np.example", DNS_A, NULL },
	RECORD("sp.example", "p=none; sp=reject"),
	RECORD("badnp.example", "p=reject; np=refuse"),
	RECORD("badnp-rua.example", "p=reject; np=refuse; rua=mailto:a@example.net"),
	RECORD("badrua.example", "rua=a@example.net"),

	RECORD("corp.example", "p=reject"),
	RECORD("unit.corp.example", "p=none"),
	RECORD("own.corp.example", "p=quarantine; psd=n"),
	RECORD("two.corp.example", "p=none"),
	RECORD("two.corp.example", "p=quarantine"),
	{ "_dmarc.lame.corp.example", DNS_TXT, NULL },
	{ "_dmarc.lame.example", DNS_TXT, NULL },
	RECORD("only.bare.example", "p=reject"),
	RECORD("strict.example", "p=reject; aspf=s; adkim=s"),

	RECORD("bank", "p=reject; sp=quarantine; psd=y"),
	RECORD("giant.bank", "p=none"),
	RECORD("unit.small.bank", "p=none"),

	RECORD("a.lametld", "p=reject"),
	{ "_dmarc.lametld", DNS_TXT, NULL },
	{ NULL },
};

struct row {
	const char *from, *authenticated;
	enum verdict verdict;
	enum dmarc_policy policy;
};

/* Each row must hold with SPF and with DKIM as the mechanism that passed. */
static void check(const struct row *rows, size_t n)
{
	const struct dns_source dns = { dns_facts_ask, facts };
	struct arena arena;

	arena_init(&arena);
	for (size_t i = 0; i < 2 * n; i++) {
		const struct row *r = &rows[i / 2];
		const struct dkim_result signature = { .verdict = VERDICT_PASS, .domain = view_str(r->authenticated) };
		const struct dmarc_input q = { .from = view_str(r->from),
					       .spf = i % 2 ? VERDICT_FAIL : VERDICT_PASS,
					       .sender = signature.domain,
					       .dkim = &signature,
					       .n_dkim = i % 2 };
		enum dmarc_policy policy;
		const enum verdict v = dmarc_check(&dns, &q, &arena, &policy);

		if (v != r->verdict || policy != r->policy)
			fail_msg("%s by %s: %s, policy %d", r->from, r->authenticated, verdict_name(v), policy);
	}
	arena_finish(&arena);
}

#define CHECK(rows) check(rows, sizeof(rows) / sizeof((rows)[0]))

static void test_mode_lowers_the_policy_by_one_level(void **state)
{
	static const struct row rows[] = {
		{ "trying.example", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "a.trying.example", "other.example", VERDICT_FAIL, DMARC_NOTHING },
		{ "both.example", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "loud.example", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "done.example", "other.example", VERDICT_FAIL, DMARC_REJECT },
		{ "odd.example", "other.example", VERDICT_FAIL, DMARC_REJECT },
	};

	(void)state;
	CHECK(rows);
}

static void np_applies_to_names_that_do_not_exist(void **state)
{
	static const struct row rows[] = {
		{ "np.example", "other.example", VERDICT_FAIL, DMARC_NOTHING },
		{ "nobody.np.example", "other.example", VERDICT_FAIL, DMARC_REJECT },
		{ "NoBody.NP.example.", "other.example", VERDICT_FAIL, DMARC_REJECT },
		{ "nobody.np.example", "np.example", VERDICT_PASS, DMARC_NOTHING },
		{ "there.np.example", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "alias.np.example", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "silent.np.example", "other.example", VERDICT_TEMPERROR, DMARC_NOTHING },
		{ "nobody.sp.example", "other.example", VERDICT_FAIL, DMARC_REJECT },
		{ "badnp.example", "other.example", VERDICT_PERMERROR, DMARC_NOTHING },
		{ "badnp-rua.example", "other.example", VERDICT_FAIL, DMARC_NOTHING },
		{ "badrua.example", "other.example", VERDICT_PERMERROR, DMARC_NOTHING },
	};

	(void)state;
	CHECK(rows);
}

static void the_policy_is_of_the_author_its_organization_or_its_public_suffix(void **state)
{
	static const struct row rows[] = {
		{ "unit.corp.example", "other.example", VERDICT_FAIL, DMARC_NOTHING },
		{ "a.unit.corp.example", "other.example", VERDICT_FAIL, DMARC_REJECT },
		{ "a.own.corp.example", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "two.corp.example", "other.example", VERDICT_FAIL, DMARC_REJECT },
		{ "a.only.bare.example", "other.example", VERDICT_FAIL, DMARC_REJECT },
		{ "bare.example", "other.example", VERDICT_NONE, DMARC_NOTHING },
		{ "a.giant.bank", "other.example", VERDICT_FAIL, DMARC_NOTHING },
		{ "small.bank", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "a.unit.small.bank", "other.example", VERDICT_FAIL, DMARC_QUARANTINE },
	};

	(void)state;
	CHECK(rows);
}

static void domains_align_within_one_organization(void **state)
{
	static const struct row rows[] = {
		{ "unit.corp.example", "mail.corp.example", VERDICT_PASS, DMARC_NOTHING },
		{ "corp.example", "a.unit.corp.example", VERDICT_PASS, DMARC_NOTHING },
		{ "corp.example", "evilcorp.example", VERDICT_FAIL, DMARC_REJECT },
		{ "corp.example", "own.corp.example", VERDICT_FAIL, DMARC_REJECT },
		{ "own.corp.example", "corp.example", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "own.corp.example", "a.own.corp.example", VERDICT_PASS, DMARC_NOTHING },
		{ "only.bare.example", "bare.example", VERDICT_FAIL, DMARC_REJECT },
		{ "strict.example", "a.strict.example", VERDICT_FAIL, DMARC_REJECT },
		{ "a.small.bank", "b.small.bank", VERDICT_PASS, DMARC_NOTHING },
		{ "small.bank", "tiny.bank", VERDICT_FAIL, DMARC_QUARANTINE },
		{ "bank", "small.bank", VERDICT_FAIL, DMARC_REJECT },
	};

	(void)state;
	CHECK(rows);
}

static void only_failures_that_could_change_the_result_are_temperror(void **state)
{
	static const struct row rows[] = {
		{ "corp.example", "lame.example", VERDICT_FAIL, DMARC_REJECT },
		{ "corp.example", "lame.corp.example", VERDICT_TEMPERROR, DMARC_NOTHING },
		{ "a.lame.corp.example", "other.example", VERDICT_TEMPERROR, DMARC_NOTHING },
		{ "a.lametld", "b.lametld", VERDICT_FAIL, DMARC_REJECT },
		{ "b.a.lametld", "c.a.lametld", VERDICT_PASS, DMARC_NOTHING },
		{ "b.lametld", "other.example", VERDICT_TEMPERROR, DMARC_NOTHING },
	};

	(void)state;
	CHECK(rows);
}

static void note_query(void *asked, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	buf_printf(asked, "%.*s ", VIEW_FMT(view_from(name, strlen("_dmarc."))));
	dns_facts_ask(facts, name, type, arena, out);
}

static void a_walk_takes_eight_queries_at_most(void **state)
{
	struct buf asked;
	const struct dns_source dns = { note_query, &asked };
	struct dmarc_found found;
	struct arena arena;

	(void)state;
	arena_init(&arena);
	buf_init(&asked, 1000);
	assert_int_equal(dmarc_find_record(&dns, VIEW("k.j.i.h.g.f.e.d.c.b.a"), &arena, &found), VERDICT_NONE);
	buf_putc(&asked, '\0');
	assert_string_equal((char *)asked.at,
			    "k.j.i.h.g.f.e.d.c.b.a g.f.e.d.c.b.a f.e.d.c.b.a e.d.c.b.a d.c.b.a c.b.a b.a a ");
	buf_finish(&asked);
	arena_finish(&arena);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_mode_lowers_the_policy_by_one_level),
		cmocka_unit_test(np_applies_to_names_that_do_not_exist),
		cmocka_unit_test(the_policy_is_of_the_author_its_organization_or_its_public_suffix),
		cmocka_unit_test(domains_align_within_one_organization),
		cmocka_unit_test(only_failures_that_could_change_the_result_are_temperror),
		cmocka_unit_test(a_walk_takes_eight_queries_at_most),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
