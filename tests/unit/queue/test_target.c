/* MX resolution against mock DNS answers.  Names under safe.example are DNSSEC-signed. */
#include "tests/unit/unit.h"

#include <arpa/inet.h>

#include "lib/base/buf.h"
#include "queue/mx.h"

#include "lib/base/banned.h"

struct fact {
	const char *name;
	const char *value; /* NULL: no answer; "forged": wrong signatures */
	enum dns_type type;
	uint16_t preference;
};

#define MX(name, preference, host) { name, host, DNS_MX, preference }
#define A(name, address)           { name, address, DNS_A, 0 }
#define AAAA(name, address)        { name, address, DNS_AAAA, 0 }
#define ALIAS(name, other)         { name, other, DNS_CNAME, 0 }
#define TLSA(name, record)         { "_25._tcp." name, record, DNS_TLSA, 0 }
#define SILENT(name, type)         { name, NULL, type, 0 }

struct target_test {
	const struct fact *facts; /* ends with an entry without a name */
	unsigned questions;
	struct arena arena;
	struct rng_seeded rng;
	struct buf text;
	struct failure why;
};

static int setup(void **state)
{
	struct target_test *t = mem_zalloc(sizeof(*t));

	arena_init(&t->arena);
	rng_seed(&t->rng, 1);
	buf_init(&t->text, 10000);
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct target_test *t = *state;

	arena_finish(&t->arena);
	buf_finish(&t->text);
	mem_free(t);
	return 0;
}

static bool is_signed(struct view name)
{
	return view_search(name, 0, VIEW("safe.example")) != SIZE_MAX;
}

static void read_value(const struct fact *f, struct arena *arena, struct dns_record *out)
{
	uint8_t *data = arena_alloc(arena, 3 + 32);

	out->preference = f->preference;
	if (f->type == DNS_MX || f->type == DNS_CNAME) {
		out->name = view_str(f->value);
	} else if (f->type == DNS_TLSA) { /* "3 1 1" */
		for (int i = 0; i < 3; i++)
			data[i] = (uint8_t)(f->value[2 * i] - '0');
		out->data = view_of(data, 3 + 32);
	} else {
		assert_int_equal(inet_pton(f->type == DNS_A ? AF_INET : AF_INET6, f->value, data), 1);
		out->data = view_of(data, f->type == DNS_A ? 4 : 16);
	}
}

static void answer(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct target_test *t = ctx;

	t->questions++;
	*out = (struct dns_answer){ .outcome = DNS_NO_NAME, .secure = is_signed(name), .canonical = name };
	for (const struct fact *f = t->facts; f->name; f++) {
		if (view_equal(out->canonical, view_str(f->name)) && f->type == DNS_CNAME && type != DNS_CNAME &&
		    f->value) {
			out->canonical = view_str(f->value);
			out->secure = out->secure && is_signed(out->canonical);
		}
	}
	out->at = arena_alloc(arena, 10 * sizeof(*out->at));
	for (const struct fact *f = t->facts; f->name; f++) {
		if (!view_equal(out->canonical, view_str(f->name)))
			continue;
		if (f->type != type) {
			out->outcome = out->outcome == DNS_NO_NAME ? DNS_NO_DATA : out->outcome;
		} else if (!f->value || strcmp(f->value, "forged") == 0) {
			out->outcome = f->value ? DNS_BOGUS : DNS_TEMPFAIL;
			out->trouble = f->value ? "wrong signatures" : "no answer";
		} else {
			out->outcome = DNS_FOUND;
			read_value(f, arena, &out->at[out->n++]);
		}
	}
}

static void describe(struct target_test *t, const struct mx_hosts *found)
{
	static const char *const trust[] = { [TLS_ANY] = "any", [TLS_NAMED] = "named", [TLS_DANE] = "dane" };

	buf_clear(&t->text);
	for (size_t i = 0; i < found->n; i++) {
		const struct mx_host *h = &found->hosts[i];

		buf_printf(&t->text, "%s%.*s", i == 0 ? "" : "; ", VIEW_FMT(h->name));
		for (size_t j = 0; j < h->n_addresses; j++) {
			char address[INET6_ADDRSTRLEN];

			(void)inet_ntop(h->addresses[j].len == 4 ? AF_INET : AF_INET6, h->addresses[j].at, address,
					sizeof(address));
			buf_printf(&t->text, " %s", address);
		}
		if (h->needs_tls)
			buf_printf(&t->text, " %s", trust[h->tls.trust]);
		if (h->tls.trust == TLS_DANE)
			buf_printf(&t->text, " %.*s or %.*s by %zu", VIEW_FMT(h->tls.name), VIEW_FMT(h->tls.domain),
				   h->tls.n_tlsa);
	}
}

/* Returns "HOST ADDRESS… [DEMAND, if it needs TLS]; …", or the error.  This node is here.example. */
static const char *find(struct target_test *t, const struct fact *facts, const char *domain, enum fail expected)
{
	const struct view own[] = { VIEW("Here.Example") };
	const struct mx_env world = { answer, t, &t->rng.rng, own, 1 };
	struct mx_hosts found = { 0 };

	t->facts = facts;
	t->questions = 0;
	assert_int_equal(mx_find(&world, view_str(domain), &t->arena, &found, &t->why), expected);
	if (expected != FAIL_NONE)
		return t->why.text;
	describe(t, &found);
	buf_putc(&t->text, '\0');
	return (const char *)t->text.at;
}

static void the_best_exchange_is_first(void **state)
{
	static const struct fact facts[] = {
		MX("example.com", 20, "two.example"),
		MX("example.com", 10, "one.example"),
		MX("example.com", 30, "far.example"),
		A("one.example", "192.0.2.1"),
		A("two.example", "192.0.2.2"),
		A("far.example", "192.0.2.3"),
		{ 0 },
	};

	assert_string_equal(find(*state, facts, "example.com", FAIL_NONE),
			    "one.example 192.0.2.1; two.example 192.0.2.2; far.example 192.0.2.3");
}

static void equal_exchanges_share_the_mail(void **state)
{
	static const struct fact facts[] = {
		MX("example.com", 10, "a.example"),
		MX("example.com", 10, "b.example"),
		MX("example.com", 5, "c.example"),
		A("a.example", "192.0.2.1"),
		A("b.example", "192.0.2.2"),
		A("c.example", "192.0.2.3"),
		{ 0 },
	};
	unsigned a_before_b = 0;

	for (int i = 0; i < 1000; i++) {
		const char *found = find(*state, facts, "example.com", FAIL_NONE);

		assert_ptr_equal(strstr(found, "c.example"), found);
		a_before_b += strstr(found, "a.example") < strstr(found, "b.example");
	}
	assert_in_range(a_before_b, 400, 600);
}

static void without_mx_the_domain_is_the_host(void **state)
{
	static const struct fact facts[] = {
		A("example.com", "192.0.2.1"),
		ALIAS("www.example.com", "example.com"),
		{ "empty.example", "text", DNS_TXT, 0 },
		{ 0 },
	};

	assert_string_equal(find(*state, facts, "example.com", FAIL_NONE), "example.com 192.0.2.1");
	assert_string_equal(find(*state, facts, "www.example.com", FAIL_NONE), "example.com 192.0.2.1");
	assert_string_equal(find(*state, facts, "empty.example", FAIL_REFUSED),
			    "5.4.4 empty.example has no mail server: empty.example has no address");
	assert_string_equal(find(*state, facts, "nowhere.example", FAIL_REFUSED),
			    "5.1.2 there is no domain nowhere.example");
}

static void a_null_mx_takes_no_mail(void **state)
{
	static const struct fact facts[] = {
		MX("never.example", 0, ""),          A("never.example", "192.0.2.1"), MX("odd.example", 0, ""),
		MX("odd.example", 10, "mx.example"), A("mx.example", "192.0.2.2"),    { 0 },
	};

	assert_string_equal(find(*state, facts, "never.example", FAIL_REFUSED),
			    "5.1.10 never.example takes no mail, and says so in the DNS");
	assert_string_equal(find(*state, facts, "odd.example", FAIL_NONE), "mx.example 192.0.2.2");
}

static void mail_does_not_come_back_here(void **state)
{
	static const struct fact facts[] = {
		MX("backed.example", 20, "here.example"),
		MX("backed.example", 20, "equal.example"),
		MX("backed.example", 30, "worse.example"),
		MX("backed.example", 10, "mx.example"),
		MX("ours.example", 10, "here.example"),
		MX("ours.example", 20, "mx.example"),
		A("mx.example", "192.0.2.1"),
		A("equal.example", "192.0.2.2"),
		A("worse.example", "192.0.2.3"),
		A("here.example", "192.0.2.4"),
		{ 0 },
	};

	for (int i = 0; i < 20; i++)
		assert_string_equal(find(*state, facts, "backed.example", FAIL_NONE), "mx.example 192.0.2.1");
	assert_string_equal(
		find(*state, facts, "ours.example", FAIL_REFUSED),
		"5.4.6 the DNS says that this server takes mail for ours.example, but there is no such domain here");
	(void)find(*state, facts, "here.example", FAIL_REFUSED);
}

static void addresses_of_both_families_take_turns(void **state)
{
	static const struct fact facts[] = {
		MX("example.com", 10, "mx.example"),
		A("mx.example", "192.0.2.1"),
		A("mx.example", "192.0.2.2"),
		A("mx.example", "192.0.2.3"),
		AAAA("mx.example", "2001:db8::1"),
		AAAA("mx.example", "2001:db8::2"),
		{ 0 },
	};

	assert_string_equal(find(*state, facts, "example.com", FAIL_NONE),
			    "mx.example 192.0.2.1 2001:db8::1 192.0.2.2 2001:db8::2 192.0.2.3");
}

static void trouble_is_never_a_refusal(void **state)
{
	static const struct fact facts[] = {
		SILENT("silent.example", DNS_MX),
		{ "forged.example", "forged", DNS_MX, 0 },
		MX("half.example", 10, "lost.example"),
		MX("half.example", 20, "dark.example"),
		SILENT("dark.example", DNS_A),
		MX("good.example", 10, "dark.example"),
		MX("good.example", 20, "v6.example"),
		AAAA("v6.example", "2001:db8::1"),
		SILENT("v6.example", DNS_A),
		{ 0 },
	};

	assert_string_equal(find(*state, facts, "silent.example", FAIL_LATER),
			    "the DNS does not say which server takes mail for silent.example: no answer");
	assert_string_equal(find(*state, facts, "forged.example", FAIL_LATER),
			    "the DNS does not say which server takes mail for forged.example: wrong signatures");
	assert_string_equal(find(*state, facts, "half.example", FAIL_LATER),
			    "the DNS tells too little about the mail server of half.example: dark.example: no answer");
	assert_string_equal(find(*state, facts, "good.example", FAIL_NONE), "v6.example 2001:db8::1");
}

static void a_domain_cannot_keep_us_asking(void **state)
{
	static const struct fact facts[] = {
		MX("example.com", 1, "a.example"), MX("example.com", 2, "b.example"), MX("example.com", 3, "c.example"),
		MX("example.com", 4, "d.example"), SILENT("a.example", DNS_A),        SILENT("b.example", DNS_A),
		SILENT("c.example", DNS_A),        SILENT("d.example", DNS_A),        { 0 },
	};
	struct target_test *t = *state;

	(void)find(t, facts, "example.com", FAIL_LATER);
	assert_int_equal(t->questions, 1 + 2 * MX_TROUBLE_MAX);
}

static void dane_is_demanded_where_all_is_signed(void **state)
{
	static const struct fact facts[] = {
		MX("safe.example", 10, "mx.safe.example"),
		MX("plain.example", 10, "mx.safe.example"),
		MX("away.safe.example", 10, "mx.example"),
		A("mx.safe.example", "192.0.2.1"),
		A("mx.example", "192.0.2.2"),
		TLSA("mx.safe.example", "3 1 1"),
		TLSA("mx.safe.example", "1 1 1"),
		TLSA("mx.example", "3 1 1"),
		A("self.safe.example", "192.0.2.3"),
		TLSA("self.safe.example", "2 0 1"),
		MX("none.safe.example", 10, "without.safe.example"),
		A("without.safe.example", "192.0.2.4"),
		{ 0 },
	};

	assert_string_equal(find(*state, facts, "safe.example", FAIL_NONE),
			    "mx.safe.example 192.0.2.1 dane mx.safe.example or safe.example by 1");
	assert_string_equal(find(*state, facts, "plain.example", FAIL_NONE), "mx.safe.example 192.0.2.1");
	assert_string_equal(find(*state, facts, "away.safe.example", FAIL_NONE), "mx.example 192.0.2.2");
	assert_string_equal(find(*state, facts, "self.safe.example", FAIL_NONE),
			    "self.safe.example 192.0.2.3 dane self.safe.example or self.safe.example by 1");
	assert_string_equal(find(*state, facts, "none.safe.example", FAIL_NONE), "without.safe.example 192.0.2.4");
}

static void what_an_alias_stands_for_has_the_first_tlsa_records(void **state)
{
	static const struct fact facts[] = {
		MX("safe.example", 10, "mx.safe.example"),
		ALIAS("mx.safe.example", "real.safe.example"),
		A("real.safe.example", "192.0.2.1"),
		TLSA("mx.safe.example", "3 1 1"),
		{ 0 },
	};
	static const struct fact more[] = {
		MX("safe.example", 10, "mx.safe.example"), ALIAS("mx.safe.example", "real.safe.example"),
		A("real.safe.example", "192.0.2.1"),       TLSA("mx.safe.example", "3 1 1"),
		TLSA("real.safe.example", "3 1 1"),        { 0 },
	};

	assert_string_equal(find(*state, facts, "safe.example", FAIL_NONE),
			    "mx.safe.example 192.0.2.1 dane mx.safe.example or safe.example by 1");
	assert_string_equal(find(*state, more, "safe.example", FAIL_NONE),
			    "mx.safe.example 192.0.2.1 dane real.safe.example or safe.example by 1");
}

static void a_signed_alias_of_an_unsigned_host_has_its_own_tlsa_records(void **state)
{
	static const struct fact facts[] = {
		A("real.example", "192.0.2.1"),
		SILENT("_25._tcp.real.example", DNS_TLSA),
		MX("safe.example", 10, "mx.safe.example"),
		ALIAS("mx.safe.example", "real.example"),
		TLSA("mx.safe.example", "3 1 1"),
		MX("unsigned.safe.example", 10, "mx.example"),
		ALIAS("mx.example", "real.example"),
		SILENT("_25._tcp.mx.example", DNS_TLSA),
		MX("hidden.safe.example", 10, "silent.safe.example"),
		ALIAS("silent.safe.example", "real.example"),
		SILENT("silent.safe.example", DNS_CNAME),
		{ 0 },
	};

	assert_string_equal(find(*state, facts, "safe.example", FAIL_NONE),
			    "mx.safe.example 192.0.2.1 dane mx.safe.example or safe.example by 1");
	assert_string_equal(find(*state, facts, "unsigned.safe.example", FAIL_NONE), "mx.example 192.0.2.1");
	assert_non_null(
		strstr(find(*state, facts, "hidden.safe.example", FAIL_LATER), "silent.safe.example: no answer"));
}

static void hidden_tlsa_records_keep_mail_from_a_host(void **state)
{
	static const struct fact facts[] = {
		MX("safe.example", 10, "mx.safe.example"),
		A("mx.safe.example", "192.0.2.1"),
		SILENT("_25._tcp.mx.safe.example", DNS_TLSA),
		{ 0 },
	};

	assert_string_equal(
		find(*state, facts, "safe.example", FAIL_LATER),
		"the DNS tells too little about the mail server of safe.example: mx.safe.example: no answer");
}

static void tlsa_records_without_use_still_need_tls(void **state)
{
	static const struct fact facts[] = {
		MX("safe.example", 10, "mx.safe.example"),
		A("mx.safe.example", "192.0.2.1"),
		TLSA("mx.safe.example", "1 1 1"),
		TLSA("mx.safe.example", "3 1 2"), /* SHA-512 is longer */
		{ 0 },
	};

	assert_string_equal(find(*state, facts, "safe.example", FAIL_NONE), "mx.safe.example 192.0.2.1 any");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(the_best_exchange_is_first),
		TEST(equal_exchanges_share_the_mail),
		TEST(without_mx_the_domain_is_the_host),
		TEST(a_null_mx_takes_no_mail),
		TEST(mail_does_not_come_back_here),
		TEST(addresses_of_both_families_take_turns),
		TEST(trouble_is_never_a_refusal),
		TEST(a_domain_cannot_keep_us_asking),
		TEST(dane_is_demanded_where_all_is_signed),
		TEST(what_an_alias_stands_for_has_the_first_tlsa_records),
		TEST(a_signed_alias_of_an_unsigned_host_has_its_own_tlsa_records),
		TEST(hidden_tlsa_records_keep_mail_from_a_host),
		TEST(tlsa_records_without_use_still_need_tls),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
