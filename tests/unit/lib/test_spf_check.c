/* SPF checks of a client for a domain: records of all kinds, against mock DNS answers. */
#include "tests/unit/unit.h"

#include <arpa/inet.h>

#include "lib/mailauth/spf.h"
#include "tests/unit/dns_facts.h"

#include "lib/base/banned.h"

static const struct dns_fact world[] = {
	{ "all.example", DNS_TXT, "v=spf1 +all" },
	{ "none.example", DNS_TXT, "some other text" },
	{ "two.example", DNS_TXT, "v=spf1 -all" },
	{ "two.example", DNS_TXT, "v=spf1 +all" },
	{ "ip4.example", DNS_TXT, "v=spf1 ip4:192.0.2.0/24 -all" },
	{ "ip6.example", DNS_TXT, "V=SPF1 IP6:2001:DB8::/32 ~ALL" },
	{ "a.example", DNS_TXT, "v=spf1 a:host.example/30 ?all" },
	{ "host.example", DNS_A, "192.0.2.8" },
	{ "mx.example", DNS_TXT, "v=spf1 mx -all" },
	{ "mx.example", DNS_MX, "10 host.example" },
	{ "include.example", DNS_TXT, "v=spf1 include:ip4.example -all" },
	{ "includes-nobody.example", DNS_TXT, "v=spf1 include:none.example -all" },
	{ "redirect.example", DNS_TXT, "v=spf1 redirect=ip4.example" },
	{ "exists.example", DNS_TXT, "v=spf1 exists:%{l}.%{ir}.by.example -all exp=why.example" },
	{ "ada.9.2.0.192.by.example", DNS_A, "127.0.0.2" },
	{ "why.example", DNS_TXT, "%{i} is not one of %{d}" },
	{ "loop.example", DNS_TXT, "v=spf1 include:loop.example -all" },
	{ "word.example", DNS_TXT, "v=spf1 ip4:192.0.2.0/24 all-of-them" },
	{ "silent.example", DNS_TXT, NULL },
	{ "asks-silent.example", DNS_TXT, "v=spf1 include:silent.example -all" },
	{ "quotes.example", DNS_TXT, "v=spf1 -all exp=why.quotes.example" },
	{ "why.quotes.example", DNS_TXT, "%{l} may not" },
	{ "last.example", DNS_TXT, "v=spf1" },
	{ NULL },
};

static enum verdict check(const char *address, const char *helo, const char *sender, char *why, size_t room)
{
	const struct dns_source dns = { dns_facts_ask, (void *)world };
	bool v6 = strchr(address, ':') != NULL;
	uint8_t octets[16];
	const struct spf_client client = { .address = view_of(octets, v6 ? 16 : 4),
					   .helo = view_str(helo),
					   .sender = view_str(sender),
					   .here = VIEW("mail.example.org") };
	struct view explanation;
	struct arena arena;
	enum verdict v;

	arena_init(&arena);
	assert_int_equal(inet_pton(v6 ? AF_INET6 : AF_INET, address, octets), 1);
	v = spf_check(&dns, &client, &arena, &explanation);
	(void)snprintf(why, room, "%.*s", VIEW_FMT(explanation));
	arena_finish(&arena);
	return v;
}

static void records_are_judged(void **state)
{
	static const struct {
		const char *address, *sender;
		enum verdict verdict;
	} cases[] = {
		{ "192.0.2.9", "ada@all.example", VERDICT_PASS },
		{ "192.0.2.9", "ada@none.example", VERDICT_NONE },
		{ "192.0.2.9", "ada@nowhere.example", VERDICT_NONE },
		{ "192.0.2.9", "ada@two.example", VERDICT_PERMERROR },
		{ "192.0.2.9", "ada@ip4.example", VERDICT_PASS },
		{ "::ffff:192.0.2.9", "ada@ip4.example", VERDICT_PASS },
		{ "198.51.100.1", "ada@ip4.example", VERDICT_FAIL },
		{ "2001:db8:1::1", "ada@ip6.example", VERDICT_PASS },
		{ "2001:db9::1", "ada@ip6.example", VERDICT_SOFTFAIL },
		{ "192.0.2.11", "ada@a.example", VERDICT_PASS },
		{ "192.0.2.12", "ada@a.example", VERDICT_NEUTRAL },
		{ "192.0.2.8", "ada@mx.example", VERDICT_PASS },
		{ "192.0.2.9", "ada@mx.example", VERDICT_FAIL },
		{ "192.0.2.9", "ada@include.example", VERDICT_PASS },
		{ "198.51.100.1", "ada@include.example", VERDICT_FAIL },
		{ "192.0.2.9", "ada@includes-nobody.example", VERDICT_PERMERROR },
		{ "198.51.100.1", "ada@redirect.example", VERDICT_FAIL },
		{ "192.0.2.9", "ada@exists.example", VERDICT_PASS },
		{ "192.0.2.9", "ada@loop.example", VERDICT_PERMERROR },
		{ "192.0.2.9", "ada@word.example", VERDICT_PERMERROR },
		{ "192.0.2.9", "ada@silent.example", VERDICT_TEMPERROR },
		{ "192.0.2.9", "ada@asks-silent.example", VERDICT_TEMPERROR },
		{ "192.0.2.9", "ada@last.example", VERDICT_NEUTRAL },
	};
	char why[200];

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		enum verdict v = check(cases[i].address, "client.example", cases[i].sender, why, sizeof(why));

		if (v != cases[i].verdict)
			fail_msg("%s from %s: %s (%s)", cases[i].sender, cases[i].address, verdict_name(v), why);
	}
}

static void without_a_sender_the_client_is_asked_about(void **state)
{
	char why[200];

	(void)state;
	assert_int_equal(check("192.0.2.9", "ip4.example", "", why, sizeof(why)), VERDICT_PASS);
	assert_int_equal(check("198.51.100.1", "ip4.example", "", why, sizeof(why)), VERDICT_FAIL);
}

static void the_domain_explains_itself(void **state)
{
	char why[200];

	(void)state;
	assert_int_equal(check("192.0.2.9", "client.example", "eve@exists.example", why, sizeof(why)), VERDICT_FAIL);
	assert_string_equal(why, "192.0.2.9 is not one of exists.example");
	assert_int_equal(check("192.0.2.9", "client.example", "eve@quotes.example", why, sizeof(why)), VERDICT_FAIL);
	assert_string_equal(why, "eve may not");
	assert_int_equal(check("192.0.2.9", "client.example", "zo\xc3\xab@quotes.example", why, sizeof(why)),
			 VERDICT_FAIL);
	assert_string_equal(why, "");
}

static void ask_and_count(void *queries, struct view name, enum dns_type type, struct arena *arena,
			  struct dns_answer *out)
{
	static const struct dns_fact facts[] = {
		{ "names.example", DNS_TXT, "v=spf1 exists:%{p}.%{p}.%{p}.no.example exists:%{p}.yes.example -all" },
		{ "9.2.0.192.in-addr.arpa", DNS_PTR, "host.example" },
		{ "host.example", DNS_A, "192.0.2.9" },
		{ "host.example.yes.example", DNS_A, "127.0.0.2" },
		{ NULL },
	};

	++*(unsigned *)queries;
	dns_facts_ask((void *)facts, name, type, arena, out);
}

static void the_validated_name_is_looked_up_once(void **state)
{
	const struct spf_client client = { .address = VIEW("\xc0\x00\x02\x09"),
					   .helo = VIEW("host.example"),
					   .sender = VIEW("ada@names.example") };
	unsigned queries = 0;
	struct view explanation;
	struct arena arena;

	(void)state;
	arena_init(&arena);
	assert_int_equal(spf_check(&(struct dns_source){ ask_and_count, &queries }, &client, &arena, &explanation),
			 VERDICT_PASS);
	assert_int_equal(queries, 5); /* the record, PTR and A, and two terms */
	arena_finish(&arena);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(records_are_judged),
		cmocka_unit_test(without_a_sender_the_client_is_asked_about),
		cmocka_unit_test(the_domain_explains_itself),
		cmocka_unit_test(the_validated_name_is_looked_up_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
