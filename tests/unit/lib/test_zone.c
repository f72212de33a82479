/* Which DNS records a domain needs, and whether they are published, against mock DNS answers. */
#include "tests/unit/unit.h"

#include "lib/base/buf.h"
#include "lib/dnscheck/zone_file.h"
#include "tests/unit/dns_facts.h"

#include "lib/base/banned.h"

#define KEY "v=DKIM1; k=rsa; p=MIIBIjANBg"
#define SUM "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

/* mail.example.org is the only node unless a test says more. */
struct zone_test {
	struct zone_facts facts;
	struct zone_host hosts[3];
	struct zone_relay relay;
	struct zone_key key;
	struct zone_service service;
	struct arena arena;
	struct zone_entry *first;
	struct buf text;
};

static bool fits(void *ctx, struct view tlsa)
{
	(void)ctx;
	return tlsa.at[0] == 3;
}

static int setup(void **state)
{
	struct zone_test *t = mem_zalloc(sizeof(*t));

	t->hosts[0] = (struct zone_host){ VIEW("mail.example.org"), true };
	t->facts = (struct zone_facts){
		.domain = VIEW("example.org"),
		.hosts = t->hosts,
		.n_hosts = 1,
		.direct = true,
		.relays = &t->relay,
		.keys = &t->key,
		.services = &t->service,
		.self = VIEW("mail.example.org"),
		.certificate_fits = fits,
	};
	arena_init(&t->arena);
	buf_init(&t->text, 65536);
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct zone_test *t = *state;

	arena_finish(&t->arena);
	buf_finish(&t->text);
	mem_free(t);
	return 0;
}

static void look(struct zone_test *t, const struct dns_fact *dns)
{
	const struct dns_source world = { dns_facts_ask, (void *)dns };

	t->first = zone_check(&world, &t->facts, &t->arena);
}

/* The n-th entry of that name and type. */
static const struct zone_entry *entry(const struct zone_test *t, const char *name, const char *type, unsigned n)
{
	for (const struct zone_entry *e = t->first; e; e = e->next)
		if (view_equal(e->name, view_str(name)) && strcmp(e->type, type) == 0 && n-- == 0)
			return e;
	fail_msg("there is no entry for %s %s", name, type);
	return NULL;
}

static void check(const struct zone_entry *e, enum zone_group group, enum zone_state state, const char *value)
{
	if (e->group != group || e->state != state || !view_equal(e->value, view_str(value)))
		fail_msg("%.*s %s: group %d, state %d, %.*s", VIEW_FMT(e->name), e->type, e->group, e->state,
			 VIEW_FMT(e->value));
}

static bool has(struct view text, const char *words)
{
	return view_search(text, 0, view_str(words)) != SIZE_MAX;
}

/* Mail routing. ---------------------------------------------------------------------------------------------------- */

static void all_is_missing_at_first(void **state)
{
	static const struct dns_fact dns[] = { { NULL } };
	struct zone_test *t = *state;

	look(t, dns);
	check(entry(t, "example.org", "MX", 0), ZONE_NEEDED, ZONE_MISSING, "10 mail.example.org");
	check(entry(t, "mail.example.org", "A", 0), ZONE_NEEDED, ZONE_MISSING, "");
	check(entry(t, "example.org", "TXT", 0), ZONE_NEEDED, ZONE_MISSING, "v=spf1 mx ~all");
	check(entry(t, "_dmarc.example.org", "TXT", 0), ZONE_BETTER, ZONE_MISSING,
	      "v=DMARC1; p=none; rua=mailto:postmaster@example.org");
	assert_true(has(entry(t, "_domainkey.example.org", "TXT", 0)->note, "dkim rotate example.org"));
	assert_true(zone_is_incomplete(t->first));
}

static void a_node_knows_its_own_public_address(void **state)
{
	static const struct dns_fact dns[] = { { "1.2.0.192.in-addr.arpa", DNS_PTR, "static.hoster.example" },
					       { NULL } };
	static const uint8_t public[] = { 192, 0, 2, 1 }, private[] = { 10, 0, 0, 1 };
	struct zone_test *t = *state;

	t->facts.address = view_of(public, sizeof(public));
	look(t, dns);
	check(entry(t, "mail.example.org", "A", 0), ZONE_NEEDED, ZONE_MISSING, "192.0.2.1");
	check(entry(t, "1.2.0.192.in-addr.arpa", "PTR", 0), ZONE_NEEDED, ZONE_DIFFERS, "mail.example.org");
	t->facts.address = view_of(private, sizeof(private));
	look(t, dns);
	check(entry(t, "mail.example.org", "A", 0), ZONE_NEEDED, ZONE_MISSING, "");
	t->facts.address = view_of(public, sizeof(public));
	t->facts.self = VIEW("south.example.org");
	look(t, dns);
	check(entry(t, "mail.example.org", "A", 0), ZONE_NEEDED, ZONE_MISSING, "");
}

static void an_mx_of_any_name_leads_to_us(void **state)
{
	static const struct dns_fact named[] = { { "example.org", DNS_MX, "5 mail.example.org" },
						 { "example.org", DNS_MX, "50 backup.example.net" },
						 { "mail.example.org", DNS_A, "192.0.2.7" },
						 { NULL } };
	static const struct dns_fact other_name[] = { { "example.org", DNS_MX, "10 mx.example.org" },
						      { "mx.example.org", DNS_A, "192.0.2.7" },
						      { "mail.example.org", DNS_A, "192.0.2.7" },
						      { NULL } };
	struct zone_test *t = *state;

	look(t, named);
	check(entry(t, "example.org", "MX", 0), ZONE_NEEDED, ZONE_CORRECT, "5 mail.example.org");
	assert_true(has(entry(t, "example.org", "MX", 0)->note, "50 backup.example.net"));
	check(entry(t, "mail.example.org", "A", 0), ZONE_NEEDED, ZONE_CORRECT, "192.0.2.7");
	look(t, other_name);
	check(entry(t, "example.org", "MX", 0), ZONE_NEEDED, ZONE_CORRECT, "10 mx.example.org");
}

static void an_mx_that_leads_elsewhere_differs(void **state)
{
	static const struct dns_fact elsewhere[] = { { "example.org", DNS_MX, "10 mx.example.net" },
						     { "mx.example.net", DNS_A, "198.51.100.1" },
						     { "mail.example.org", DNS_A, "192.0.2.7" },
						     { NULL } };
	static const struct dns_fact null_mx[] = { { "example.org", DNS_MX, "0 ." }, { NULL } };
	struct zone_test *t = *state;

	look(t, elsewhere);
	check(entry(t, "example.org", "MX", 0), ZONE_NEEDED, ZONE_DIFFERS, "10 mail.example.org");
	assert_true(view_equal(entry(t, "example.org", "MX", 0)->found, VIEW("10 mx.example.net")));
	look(t, null_mx);
	check(entry(t, "example.org", "MX", 0), ZONE_NEEDED, ZONE_DIFFERS, "10 mail.example.org");
	assert_true(view_equal(entry(t, "example.org", "MX", 0)->found, VIEW("0 .")));
}

static void a_second_node_is_only_better(void **state)
{
	static const struct dns_fact dns[] = { { "example.org", DNS_MX, "10 mail.example.org" },
					       { "mail.example.org", DNS_A, "192.0.2.7" },
					       { "south.example.org", DNS_A, "192.0.2.8" },
					       { NULL } };
	struct zone_test *t = *state;

	t->hosts[1] = (struct zone_host){ VIEW("south.example.org"), true };
	t->hosts[2] = (struct zone_host){ VIEW("home.example.org"), false }; /* behind a router */
	t->facts.n_hosts = 3;
	look(t, dns);
	check(entry(t, "example.org", "MX", 0), ZONE_NEEDED, ZONE_CORRECT, "10 mail.example.org");
	check(entry(t, "example.org", "MX", 1), ZONE_BETTER, ZONE_MISSING, "10 south.example.org");
	for (const struct zone_entry *e = t->first; e; e = e->next)
		assert_false(has(e->name, "home") || has(e->value, "home"));
}

/* The node's mail would get a softfail, although the SPF record is correct. */
static void a_second_node_that_sends_needs_its_mx_if_spf_counts_on_it(void **state)
{
	static const struct dns_fact by_mx[] = { { "example.org", DNS_MX, "10 mail.example.org" },
						 { "example.org", DNS_TXT, "v=spf1 mx ~all" },
						 { "mail.example.org", DNS_A, "192.0.2.7" },
						 { "south.example.org", DNS_A, "192.0.2.8" },
						 { NULL } };
	static const struct dns_fact by_address[] = { { "example.org", DNS_MX, "10 mail.example.org" },
						      { "example.org", DNS_TXT, "v=spf1 ip4:192.0.2.0/28 ~all" },
						      { "mail.example.org", DNS_A, "192.0.2.7" },
						      { "south.example.org", DNS_A, "192.0.2.8" },
						      { NULL } };
	struct zone_test *t = *state;

	t->hosts[1] = (struct zone_host){ VIEW("south.example.org"), true };
	t->facts.n_hosts = 2;
	look(t, by_mx);
	check(entry(t, "example.org", "TXT", 0), ZONE_NEEDED, ZONE_CORRECT, "v=spf1 mx ~all");
	check(entry(t, "example.org", "MX", 1), ZONE_NEEDED, ZONE_MISSING, "10 south.example.org");
	assert_true(has(entry(t, "example.org", "MX", 1)->note, "SPF does not allow this host"));
	look(t, by_address);
	check(entry(t, "example.org", "MX", 1), ZONE_BETTER, ZONE_MISSING, "10 south.example.org");
	t->facts.direct = false; /* relays send */
	look(t, by_mx);
	check(entry(t, "example.org", "MX", 1), ZONE_BETTER, ZONE_MISSING, "10 south.example.org");
}

/* On the new node: the provider has set the PTR record, but the address record is still missing. */
static void a_second_node_needs_an_address(void **state)
{
	static const struct dns_fact dns[] = { { "example.org", DNS_MX, "10 mail.example.org" },
					       { "mail.example.org", DNS_A, "192.0.2.7" },
					       { "8.2.0.192.in-addr.arpa", DNS_PTR, "south.example.org" },
					       { NULL } };
	struct zone_test *t = *state;

	t->hosts[1] = (struct zone_host){ VIEW("south.example.org"), true };
	t->facts.n_hosts = 2;
	t->facts.self = t->hosts[1].name;
	t->facts.address = view_of((const uint8_t[]){ 192, 0, 2, 8 }, 4);
	look(t, dns);
	check(entry(t, "south.example.org", "A", 0), ZONE_NEEDED, ZONE_MISSING, "192.0.2.8");
	check(entry(t, "8.2.0.192.in-addr.arpa", "PTR", 0), ZONE_NEEDED, ZONE_CORRECT, "south.example.org");
	assert_true(has(entry(t, "8.2.0.192.in-addr.arpa", "PTR", 0)->note,
			"once south.example.org has an address record"));
}

static void without_mx_mail_finds_the_domain_itself(void **state)
{
	static const struct dns_fact dns[] = { { "example.org", DNS_A, "192.0.2.7" },
					       { "mail.example.org", DNS_A, "192.0.2.7" },
					       { NULL } };
	struct zone_test *t = *state;

	look(t, dns);
	check(entry(t, "example.org", "MX", 0), ZONE_BETTER, ZONE_MISSING, "10 mail.example.org");
}

static void silence_is_neither_right_nor_wrong(void **state)
{
	static const struct dns_fact dns[] = { { "example.org", DNS_MX, NULL },
					       { "example.org", DNS_TXT, NULL },
					       { "mail.example.org", DNS_A, "forged" },
					       { "_dmarc.example.org", DNS_TXT, NULL },
					       { NULL } };
	struct zone_test *t = *state;

	look(t, dns);
	check(entry(t, "example.org", "MX", 0), ZONE_NEEDED, ZONE_UNKNOWN, "10 mail.example.org");
	check(entry(t, "example.org", "TXT", 0), ZONE_NEEDED, ZONE_UNKNOWN, "v=spf1 mx ~all");
	check(entry(t, "mail.example.org", "A", 0), ZONE_NEEDED, ZONE_UNKNOWN, "");
	assert_true(has(entry(t, "mail.example.org", "A", 0)->note, "DNSSEC"));
	assert_int_equal(entry(t, "_dmarc.example.org", "TXT", 0)->state, ZONE_UNKNOWN);
	assert_false(zone_is_incomplete(t->first));
}

/* Reverse DNS. ----------------------------------------------------------------------------------------------------- */

static void an_address_needs_a_name_that_leads_back(void **state)
{
	static const struct dns_fact dns[] = {
		{ "mail.example.org", DNS_A, "192.0.2.7" },
		{ "mail.example.org", DNS_A, "192.0.2.8" },
		{ "mail.example.org", DNS_A, "192.0.2.9" },
		{ "mail.example.org", DNS_A, "10.0.0.7" },
		{ "7.2.0.192.in-addr.arpa", DNS_PTR, "vm7.provider.example" },
		{ "vm7.provider.example", DNS_A, "192.0.2.7" },
		{ "8.2.0.192.in-addr.arpa", DNS_PTR, "vm8.provider.example" },
		{ "mail.example.org", DNS_AAAA, "2001:db8::17" },
		{ "7.1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa", DNS_PTR,
		  "mail.example.org" },
		{ NULL }
	};
	struct zone_test *t = *state;

	look(t, dns);
	check(entry(t, "7.2.0.192.in-addr.arpa", "PTR", 0), ZONE_NEEDED, ZONE_CORRECT, "vm7.provider.example");
	check(entry(t, "8.2.0.192.in-addr.arpa", "PTR", 0), ZONE_NEEDED, ZONE_DIFFERS, "mail.example.org");
	check(entry(t, "9.2.0.192.in-addr.arpa", "PTR", 0), ZONE_NEEDED, ZONE_MISSING, "mail.example.org");
	check(entry(t, dns[8].name, "PTR", 0), ZONE_NEEDED, ZONE_CORRECT, "mail.example.org");
	for (const struct zone_entry *e = t->first; e; e = e->next)
		assert_false(has(e->name, "7.0.0.10."));
	/* If all mail goes through relays, receivers never see the address. */
	t->facts.direct = false;
	look(t, dns);
	for (const struct zone_entry *e = t->first; e; e = e->next)
		assert_string_not_equal(e->type, "PTR");
}

/* SPF. ------------------------------------------------------------------------------------------------------------- */

/* Checks the SPF `record` and returns its zone entry. */
static const struct zone_entry *look_at_spf(struct zone_test *t, const char *record)
{
	const struct dns_fact dns[] = { { "mail.example.org", DNS_A, "192.0.2.7" },
					{ "example.org", DNS_TXT, "some-site-verification=1" },
					{ "example.org", DNS_TXT, record },
					{ "_spf.example.net", DNS_TXT, "v=spf1 ip4:198.51.100.0/24 ~all" },
					{ "mailgun.org", DNS_TXT, "v=spf1 include:_a.mailgun.org ~all" },
					{ "_a.mailgun.org", DNS_TXT, "v=spf1 ip4:203.0.113.0/24 ~all" },
					{ NULL } };

	look(t, dns);
	return entry(t, "example.org", "TXT", 0);
}

static void a_record_keeps_what_it_allows_and_gets_what_it_lacks(void **state)
{
	static const char *const forms[][2] = {
		{ "v=spf1 include:_spf.example.net ~all", "v=spf1 mx include:_spf.example.net ~all" },
		{ "v=spf1 -all", "v=spf1 mx -all" },
		{ "v=spf1 redirect=_spf.example.net", "v=spf1 mx redirect=_spf.example.net" },
		{ "v=spf1 a ip4:198.51.100.1 ?all", "v=spf1 mx a ip4:198.51.100.1 ?all" },
		{ "v=spf1", "v=spf1 mx" },
	};
	struct zone_test *t = *state;

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		const struct zone_entry *e = look_at_spf(t, forms[i][0]);

		check(e, ZONE_NEEDED, ZONE_DIFFERS, forms[i][1]);
		assert_true(view_equal(e->found, view_str(forms[i][0])));
		assert_true(has(e->note, "does not allow mail.example.org (192.0.2.7)"));
		check(look_at_spf(t, forms[i][1]), ZONE_NEEDED, ZONE_CORRECT, forms[i][1]);
	}
	check(look_at_spf(t, "v=spf1 ip4:192.0.2.0/28 -all"), ZONE_NEEDED, ZONE_CORRECT,
	      "v=spf1 ip4:192.0.2.0/28 -all");
}

static void two_records_become_one(void **state)
{
	static const struct dns_fact dns[] = { { "example.org", DNS_TXT, "v=spf1 mx include:_spf.example.net ~all" },
					       { "example.org", DNS_TXT, "v=spf1 mx ip4:198.51.100.1 -all" },
					       { NULL } };
	struct zone_test *t = *state;
	const struct zone_entry *e;

	look(t, dns);
	e = entry(t, "example.org", "TXT", 0);
	check(e, ZONE_NEEDED, ZONE_DIFFERS, "v=spf1 mx include:_spf.example.net ip4:198.51.100.1 ~all");
	assert_true(has(e->note, "more than one"));
}

static void a_broken_record_is_for_a_person_to_mend(void **state)
{
	const struct zone_entry *e = look_at_spf(*state, "v=spf1 ipv4:192.0.2.7 -all");

	check(e, ZONE_NEEDED, ZONE_DIFFERS, "");
	assert_true(has(e->note, "invalid term: ipv4:"));
}

static void a_relay_is_allowed_too(void **state)
{
	static const char *const right[] = {
		"v=spf1 include:mailgun.org ~all",
		"v=spf1 include:_spf.example.net include:mailgun.org -all",
		"v=spf1 ip4:203.0.113.0/24 -all", /* all its addresses, listed explicitly */
	};
	struct zone_test *t = *state;

	t->relay = (struct zone_relay){ VIEW("out"), VIEW("mailgun.org"), false };
	t->facts.n_relays = 1;
	t->facts.direct = false;
	for (size_t i = 0; i < sizeof(right) / sizeof(right[0]); i++)
		check(look_at_spf(t, right[i]), ZONE_NEEDED, ZONE_CORRECT, right[i]);
	check(look_at_spf(t, "v=spf1 mx -all"), ZONE_NEEDED, ZONE_DIFFERS, "v=spf1 include:mailgun.org mx -all");
	check(look_at_spf(t, "nothing"), ZONE_NEEDED, ZONE_MISSING, "v=spf1 include:mailgun.org ~all");
	t->facts.direct = true;
	check(look_at_spf(t, "nothing"), ZONE_NEEDED, ZONE_MISSING, "v=spf1 mx include:mailgun.org ~all");
	/* Amazon SES, for example: receivers check the relay's own SPF record. */
	t->relay = (struct zone_relay){ VIEW("ses"), VIEW("amazonses.com"), true };
	check(look_at_spf(t, "v=spf1 mx -all"), ZONE_NEEDED, ZONE_CORRECT, "v=spf1 mx -all");
	check(look_at_spf(t, "nothing"), ZONE_NEEDED, ZONE_MISSING, "v=spf1 mx include:amazonses.com ~all");
	t->relay = (struct zone_relay){ .name = VIEW("provider") };
	check(look_at_spf(t, "v=spf1 mx -all"), ZONE_NEEDED, ZONE_CORRECT, "v=spf1 mx -all");
	assert_true(has(look_at_spf(t, "v=spf1 mx -all")->note, "the relay provider"));
}

/* Other TXT records. ----------------------------------------------------------------------------------------------- */

static const struct zone_entry *look_at_text(struct zone_test *t, const char *name, const char *record)
{
	const struct dns_fact dns[] = { { name, DNS_TXT, record }, { NULL } };

	look(t, dns);
	return entry(t, name, "TXT", 0);
}

static void any_dmarc_record_that_works_is_right(void **state)
{
	static const char *const right[] = {
		"v=DMARC1; p=none",
		"v=DMARC1;p=reject;sp=none;pct=100",
		"v=DMARC1; p=quarantine; rua=mailto:a@example.net,mailto:b@example.net; adkim=s; aspf=r;",
		"v=DMARC1 ; p = Reject ;",
		"v=DMARC1; rua=mailto:a@example.net; p=none",
		"v=DMARC1; rua=mailto:a@example.net",
	};
	static const char *const wrong[] = {
		"v=DMARC1",
		"v=DMARC1; p=quarantaine",
		"v=dmarc1; p=none",
		"v=DMARC 1; p=none",
	};
	struct zone_test *t = *state;

	for (size_t i = 0; i < sizeof(right) / sizeof(right[0]); i++)
		check(look_at_text(t, "_dmarc.example.org", right[i]), ZONE_BETTER, ZONE_CORRECT, right[i]);
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		const struct zone_entry *e = look_at_text(t, "_dmarc.example.org", wrong[i]);

		assert_int_equal(e->state, ZONE_DIFFERS);
		assert_true(has(e->note, "receivers ignore it"));
	}
	assert_true(has(look_at_text(t, "_dmarc.example.org", "v=DMARC1; p=none")->note, "p=quarantine"));
	assert_int_equal(look_at_text(t, "_dmarc.example.org", "v=DMARC1; p=reject")->note.len, 0);
	assert_int_equal(look_at_text(t, "_dmarc.example.org", "v=spf1 -all")->state, ZONE_MISSING);
}

static void the_dmarc_record_of_a_domain_above_counts(void **state)
{
	static const struct dns_fact dns[] = { { "_dmarc.example.org", DNS_TXT, "v=DMARC1; p=reject" }, { NULL } };
	struct zone_test *t = *state;

	t->facts.domain = VIEW("club.example.org");
	look(t, dns);
	check(entry(t, "_dmarc.example.org", "TXT", 0), ZONE_BETTER, ZONE_CORRECT, "v=DMARC1; p=reject");
}

static void the_dmarc_record_is_found_by_the_tree_walk(void **state)
{
	static const struct dns_fact dns[] = { { "_dmarc.org", DNS_TXT, "v=DMARC1; p=reject; psd=y" },
					       { "_dmarc.example.org", DNS_TXT, "v=DMARC1; p=reject; sp=none" },
					       { "_dmarc.club.example.org", DNS_TXT, "v=DMARC1; p=quarantine" },
					       { "_dmarc.two.org", DNS_TXT, "v=DMARC1; p=none" },
					       { "_dmarc.two.org", DNS_TXT, "v=DMARC1; p=reject" },
					       { NULL } };
	struct zone_test *t = *state;

	t->facts.domain = VIEW("chess.club.example.org");
	look(t, dns);
	check(entry(t, "_dmarc.example.org", "TXT", 0), ZONE_BETTER, ZONE_CORRECT, "v=DMARC1; p=reject; sp=none");
	assert_true(has(entry(t, "_dmarc.example.org", "TXT", 0)->note, "change it to sp=quarantine"));
	t->facts.domain = VIEW("other.org");
	look(t, dns);
	assert_int_equal(entry(t, "_dmarc.other.org", "TXT", 0)->state, ZONE_MISSING);
	assert_true(has(entry(t, "_dmarc.other.org", "TXT", 0)->note, "public suffix org"));
	t->facts.domain = VIEW("two.org");
	look(t, dns);
	assert_true(has(entry(t, "_dmarc.two.org", "TXT", 0)->note, "more than one"));
}

static void dmarc_tags_that_weaken_the_policy_get_advice(void **state)
{
	static const char *const advice[][2] = {
		{ "v=DMARC1; p=reject; t=y", "test mode" },
		{ "v=DMARC1; p=reject; pct=10", "pct= is obsolete" },
		{ "v=DMARC1; p=reject; psd=y", "public suffixes" },
		{ "v=DMARC1; p=reject; np=refuse", "receivers ignore it" },
		{ "v=DMARC1; p=reject; sp=refuse; rua=mailto:a@example.net", "treat this as p=none" },
	};

	for (size_t i = 0; i < sizeof(advice) / sizeof(advice[0]); i++)
		assert_true(has(look_at_text(*state, "_dmarc.example.org", advice[i][0])->note, advice[i][1]));
}

static void a_key_that_signs_is_needed(void **state)
{
	static const char name[] = "s1._domainkey.example.org";
	struct zone_test *t = *state;
	const struct zone_entry *e;

	t->key = (struct zone_key){ VIEW("s1"), VIEW(KEY), false };
	t->facts.n_keys = 1;
	check(look_at_text(t, name, KEY), ZONE_BETTER, ZONE_CORRECT, KEY);
	check(look_at_text(t, name, "k=rsa;p=MIIBIjANBg"), ZONE_BETTER, ZONE_CORRECT, KEY);
	t->key.signs = true;
	e = look_at_text(t, name, "v=DKIM1; k=rsa; p=AAAA");
	check(e, ZONE_NEEDED, ZONE_DIFFERS, KEY);
	assert_true(view_equal(e->found, VIEW("v=DKIM1; k=rsa; p=AAAA")));
}

static void a_policy_for_encryption_is_only_advice(void **state)
{
	struct zone_test *t = *state;
	const struct zone_entry *e = look_at_text(t, "_mta-sts.example.org", "something else");

	check(e, ZONE_LATER, ZONE_MISSING, "v=STSv1; id=1");
	assert_true(e->only_advice && has(e->note, "mta-sts.example.org"));
	check(look_at_text(t, "_mta-sts.example.org", "v=STSv1; id=2026;"), ZONE_LATER, ZONE_CORRECT,
	      "v=STSv1; id=2026;");
	check(look_at_text(t, "_smtp._tls.example.org", "v=TLSRPTv1;rua=https://r.example"), ZONE_LATER, ZONE_CORRECT,
	      "v=TLSRPTv1;rua=https://r.example");
}

/* The node. -------------------------------------------------------------------------------------------------------- */

static void mail_programs_are_led_to_any_node(void **state)
{
	static const char name[] = "_imaps._tcp.example.org";
	static const struct {
		const char *record;
		enum zone_state state;
		const char *value;
	} forms[] = {
		{ "0 1 993 mail.example.org", ZONE_CORRECT, "0 1 993 mail.example.org" },
		{ "5 0 1993 imap.example.org", ZONE_CORRECT, "5 0 1993 imap.example.org" },
		{ "0 0 0 .", ZONE_CORRECT, "0 0 0 ." },
		{ "0 1 993 imap.example.net", ZONE_DIFFERS, "0 1 993 mail.example.org" },
	};
	struct zone_test *t = *state;

	t->service = (struct zone_service){ "imaps", 993 };
	t->facts.n_services = 1;
	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		const struct dns_fact dns[] = { { name, DNS_SRV, forms[i].record },
						{ "mail.example.org", DNS_A, "192.0.2.7" },
						{ "imap.example.org", DNS_A, "192.0.2.7" },
						{ NULL } };

		look(t, dns);
		check(entry(t, name, "SRV", 0), ZONE_BETTER, forms[i].state, forms[i].value);
	}
}

/* Clients that support both protocols choose the lower priority value. */
static void imap_goes_before_pop3(void **state)
{
	static const struct dns_fact none[] = { { NULL } };
	struct zone_test *t = *state;

	t->service = (struct zone_service){ "pop3s", 995 };
	t->facts.n_services = 1;
	look(t, none);
	check(entry(t, "_pop3s._tcp.example.org", "SRV", 0), ZONE_BETTER, ZONE_MISSING, "10 1 995 mail.example.org");
}

static void names_for_settings_lead_to_any_node(void **state)
{
	static const char name[] = "autoconfig.example.org";
	static const struct {
		const char *record, *type;
		enum zone_state state;
		const char *value;
	} forms[] = {
		{ "192.0.2.7", "A", ZONE_CORRECT, "192.0.2.7" },
		{ "192.0.2.8", "CNAME", ZONE_DIFFERS, "mail.example.org" },
		{ NULL, "CNAME", ZONE_UNKNOWN, "mail.example.org" },
	};
	struct zone_test *t = *state;

	t->facts.serves_pages = true;
	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		const struct dns_fact dns[] = { { name, DNS_A, forms[i].record },
						{ "mail.example.org", DNS_A, "192.0.2.7" },
						{ NULL } };

		look(t, dns);
		check(entry(t, name, forms[i].type, 0), ZONE_BETTER, forms[i].state, forms[i].value);
		check(entry(t, "autodiscover.example.org", "CNAME", 0), ZONE_BETTER, ZONE_MISSING, "mail.example.org");
	}
}

static void a_wrong_certificate_record_stops_mail_only_if_it_is_signed(void **state)
{
	static const struct dns_fact plain[] = { { "_25._tcp.mail.example.org", DNS_TLSA, "2 1 1 " SUM }, { NULL } };
	static const struct dns_fact safe[] = { { "mail.safe.example", DNS_A, "192.0.2.7" },
						{ "_25._tcp.mail.safe.example", DNS_TLSA, "2 1 1 " SUM },
						{ NULL } };
	static const struct dns_fact right[] = { { "_25._tcp.mail.safe.example", DNS_TLSA, "2 1 1 " SUM },
						 { "_25._tcp.mail.safe.example", DNS_TLSA, "3 0 1 " SUM },
						 { NULL } };
	struct zone_test *t = *state;

	t->facts.tlsa = VIEW("\3\1\1abc");
	look(t, plain);
	check(entry(t, "_25._tcp.mail.example.org", "TLSA", 0), ZONE_LATER, ZONE_DIFFERS, "3 1 1 616263");
	assert_true(
		has(entry(t, "_25._tcp.mail.example.org", "TLSA", 0)->note, "omit it unless your domain uses DNSSEC"));
	t->hosts[0].name = t->facts.self = VIEW("mail.safe.example");
	look(t, safe);
	check(entry(t, "_25._tcp.mail.safe.example", "TLSA", 0), ZONE_NEEDED, ZONE_DIFFERS, "3 1 1 616263");
	assert_true(view_equal(entry(t, "_25._tcp.mail.safe.example", "TLSA", 0)->found, VIEW("2 1 1 " SUM)));
	look(t, right);
	check(entry(t, "_25._tcp.mail.safe.example", "TLSA", 0), ZONE_LATER, ZONE_CORRECT, "3 0 1 " SUM);
}

/* The key that the record names may be replaced within minutes, when the first trusted certificate arrives. */
static void a_certificate_record_is_not_published_unawares(void **state)
{
	static const struct dns_fact safe[] = { { "mail.safe.example", DNS_A, "192.0.2.7" }, { NULL } };
	struct zone_test *t = *state;

	t->facts.tlsa = VIEW("\3\1\1abc");
	t->hosts[0].name = t->facts.self = VIEW("mail.safe.example");
	look(t, safe);
	check(entry(t, "_25._tcp.mail.safe.example", "TLSA", 0), ZONE_LATER, ZONE_MISSING, "3 1 1 616263");
	assert_true(entry(t, "_25._tcp.mail.safe.example", "TLSA", 0)->only_advice);
}

/* The file. -------------------------------------------------------------------------------------------------------- */

static void records_are_written_as_zone_files_have_them(void **state)
{
	struct zone_test *t = *state;
	char text[301];

	zone_file_put_record(&t->text, VIEW("example.org"), "MX", VIEW("10 mail.example.org"));
	zone_file_put_record(&t->text, VIEW("example.org"), "MX", VIEW("0 ."));
	zone_file_put_record(&t->text, VIEW("example.org"), "TXT", VIEW("a \"b\" \\ \xc3\xa9"));
	zone_file_put_record(&t->text, VIEW("mail.example.org"), "A", VIEW("192.0.2.7"));
	assert_true(view_equal(buf_view(&t->text), VIEW("example.org. MX 10 mail.example.org.\n"
							"example.org. MX 0 .\n"
							"example.org. TXT \"a \\\"b\\\" \\\\ \\195\\169\"\n"
							"mail.example.org. A 192.0.2.7\n")));
	buf_clear(&t->text);
	memset(text, 'x', sizeof(text));
	zone_file_put_record(&t->text, VIEW("example.org"), "TXT", view_of(text, 300));
	assert_int_equal(t->text.len, strlen("example.org. TXT \"\" \"\"\n") + 300);
	assert_int_equal(view_search(buf_view(&t->text), 0, VIEW("x\" \"x")), strlen("example.org. TXT \"") + 254);
}

static void what_belongs_elsewhere_is_a_comment(void **state)
{
	static const struct dns_fact dns[] = { { "mail.example.org", DNS_A, "192.0.2.7" },
					       { "mail.example.net", DNS_A, "192.0.2.8" },
					       { "_smtp._tls.example.org", DNS_TXT, "v=TLSRPTv1; \n@ A 192.0.2.9" },
					       { NULL } };
	struct zone_test *t = *state;
	struct view rest;

	t->hosts[1] = (struct zone_host){ VIEW("mail.example.net"), true };
	t->facts.n_hosts = 2;
	look(t, dns);
	zone_file_put(&t->text, t->facts.domain, t->first);
	assert_true(has(buf_view(&t->text), "\nmail.example.org. A 192.0.2.7\n"));
	assert_true(has(buf_view(&t->text), "\n; mail.example.net. A 192.0.2.8\n"));
	assert_true(has(buf_view(&t->text), "\n; 7.2.0.192.in-addr.arpa. PTR mail.example.org.\n"));
	assert_true(has(buf_view(&t->text), "\n; _mta-sts.example.org. TXT \"v=STSv1; id=1\"\n"));
	for (rest = buf_view(&t->text); rest.len > 0;) {
		struct view line = view_cut(&rest, '\n');

		assert_true(line.len == 0 || line.at[0] == ';' || has(line, "example.org. "));
	}
}

/* Pasting the output into the zone must not duplicate or invalidate any record. */
static void what_is_missing_can_be_pasted(void **state)
{
	static const struct dns_fact dns[] = { { "example.org", DNS_MX, "10 mail.example.org" },
					       { "mail.example.org", DNS_A, "192.0.2.7" },
					       { "example.org", DNS_TXT, "v=spf1 ip4:198.51.100.1 -all" },
					       { NULL } };
	struct zone_test *t = *state;

	t->facts.tlsa = VIEW("\3\1\1abc");
	look(t, dns);
	t->first = zone_keep_missing(t->first);
	zone_file_put(&t->text, t->facts.domain, t->first);
	assert_false(has(buf_view(&t->text), " MX ") || has(buf_view(&t->text), " A "));
	assert_true(has(buf_view(&t->text), "\n; replaces: v=spf1 ip4:198.51.100.1 -all\n"
					    "example.org. TXT \"v=spf1 mx ip4:198.51.100.1 -all\"\n"));
	assert_true(has(buf_view(&t->text), "\n_dmarc.example.org. TXT "));
	assert_true(has(buf_view(&t->text), "unless your domain uses DNSSEC"));
	assert_true(has(buf_view(&t->text), "\n; _25._tcp.mail.example.org. TLSA 3 1 1 616263\n"));
}

/* Another node's key is still being replicated to this node: no second key should be created. */
static void a_key_that_comes_is_not_missing(void **state)
{
	static const struct dns_fact dns[] = { { NULL } };
	struct zone_test *t = *state;

	t->facts.keys_are_coming = true;
	look(t, dns);
	check(entry(t, "_domainkey.example.org", "TXT", 0), ZONE_BETTER, ZONE_UNKNOWN, "");
	assert_false(has(entry(t, "_domainkey.example.org", "TXT", 0)->note, "rotate"));
}

/* Common mistakes in a zone file. ---------------------------------------------------------------------------------- */

static void a_name_without_its_final_dot_is_found(void **state)
{
	static const struct dns_fact dns[] = { { "example.org", DNS_MX, "10 mail.example.org.example.org" },
					       { "mail.example.org.example.org", DNS_A, "192.0.2.7" },
					       { NULL } };
	static const struct dns_fact wildcard[] = { { "mail.example.org.example.org", DNS_A, "192.0.2.7" },
						    { "posthorn-asks.example.org.example.org", DNS_A, "192.0.2.7" },
						    { NULL } };
	struct zone_test *t = *state;

	look(t, dns);
	assert_true(has(entry(t, "example.org", "MX", 0)->note, "end full names with a dot"));
	assert_true(has(entry(t, "mail.example.org", "A", 0)->note,
			"it is at mail.example.org.example.org: end full names with a dot"));
	look(t, wildcard);
	assert_false(has(entry(t, "mail.example.org", "A", 0)->note, "dot"));
}

static void a_text_without_quotes_is_found(void **state)
{
	static const char *const cut[] = { "v=spf1mx~all", "v=spf1mxinclude:_spf.example.net~all" };
	struct zone_test *t = *state;

	for (size_t i = 0; i < sizeof(cut) / sizeof(cut[0]); i++) {
		const struct zone_entry *e = look_at_spf(t, cut[i]);

		check(e, ZONE_NEEDED, ZONE_DIFFERS, "v=spf1 mx ~all");
		assert_true(has(e->note, "\"quotes\"") && view_equal(e->found, view_str(cut[i])));
	}
	assert_false(has(look_at_spf(t, "v=spf1 -all")->note, "quotes"));
	assert_true(has(look_at_text(t, "_dmarc.example.org", "v=DMARC1")->note, "\"quotes\""));
	t->facts.n_keys = 1;
	t->key = (struct zone_key){ VIEW("a"), VIEW("v=DKIM1; k=rsa; p=MIIB"), true };
	assert_true(has(look_at_text(t, "a._domainkey.example.org", "v=DKIM1")->note, "\"quotes\""));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(all_is_missing_at_first),
		TEST(a_node_knows_its_own_public_address),
		TEST(an_mx_of_any_name_leads_to_us),
		TEST(an_mx_that_leads_elsewhere_differs),
		TEST(a_second_node_is_only_better),
		TEST(a_second_node_that_sends_needs_its_mx_if_spf_counts_on_it),
		TEST(a_second_node_needs_an_address),
		TEST(without_mx_mail_finds_the_domain_itself),
		TEST(silence_is_neither_right_nor_wrong),
		TEST(an_address_needs_a_name_that_leads_back),
		TEST(a_record_keeps_what_it_allows_and_gets_what_it_lacks),
		TEST(two_records_become_one),
		TEST(a_broken_record_is_for_a_person_to_mend),
		TEST(a_relay_is_allowed_too),
		TEST(any_dmarc_record_that_works_is_right),
		TEST(the_dmarc_record_of_a_domain_above_counts),
		TEST(the_dmarc_record_is_found_by_the_tree_walk),
		TEST(dmarc_tags_that_weaken_the_policy_get_advice),
		TEST(a_key_that_signs_is_needed),
		TEST(a_policy_for_encryption_is_only_advice),
		TEST(mail_programs_are_led_to_any_node),
		TEST(imap_goes_before_pop3),
		TEST(names_for_settings_lead_to_any_node),
		TEST(a_wrong_certificate_record_stops_mail_only_if_it_is_signed),
		TEST(a_certificate_record_is_not_published_unawares),
		TEST(records_are_written_as_zone_files_have_them),
		TEST(what_belongs_elsewhere_is_a_comment),
		TEST(what_is_missing_can_be_pasted),
		TEST(a_key_that_comes_is_not_missing),
		TEST(a_name_without_its_final_dot_is_found),
		TEST(a_text_without_quotes_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
