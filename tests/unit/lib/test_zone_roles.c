/* Which DNS records follow from the servers' abilities, and which published ones are stale, against mock DNS answers.
 */
#include "tests/unit/unit.h"

#include "lib/base/buf.h"
#include "lib/dnscheck/lead.h"
#include "lib/dnscheck/zone_file.h"
#include "services/dns/host_roles.h"
#include "tests/unit/dns_facts.h"

#include "lib/base/banned.h"

#define YES     ABILITY_YES
#define NO      ABILITY_NO
#define UNKNOWN ABILITY_UNKNOWN

#define ADDRESSES                                                                                                      \
	{ "cloud.example.org", DNS_A, "192.0.2.1" }, { "office.example.org", DNS_A, "203.0.113.100" },                 \
		{ "1.2.0.192.in-addr.arpa", DNS_PTR, "cloud.example.org" }

enum { CLOUD, OFFICE };

struct roles_test {
	struct zone_facts facts;
	struct zone_host hosts[2], departed;
	struct view lan;
	struct zone_service service;
	struct arena arena;
	struct zone_entry *first;
};

/* The check runs at the office. */
static int setup(void **state)
{
	struct roles_test *t = mem_zalloc(sizeof(*t));

	arena_init(&t->arena);
	t->lan = zone_address_read(VIEW("192.168.1.10"), &t->arena);
	t->hosts[CLOUD] = (struct zone_host){ .name = VIEW("cloud.example.org"), .takes_mail = true };
	t->hosts[OFFICE] = (struct zone_host){
		.name = VIEW("office.example.org"), .takes_mail = true, .lan = &t->lan, .n_lan = 1
	};
	t->departed = (struct zone_host){ .name = VIEW("old.example.org") };
	t->service = (struct zone_service){ "imaps", 993 };
	t->facts = (struct zone_facts){ .domain = VIEW("example.org"),
					.hosts = t->hosts,
					.n_hosts = 2,
					.departed = &t->departed,
					.client_host = VIEW("mail.example.org"),
					.direct = true,
					.sts_id = VIEW("1"),
					.self = VIEW("office.example.org"),
					.services = &t->service,
					.n_services = 1,
					.serves_pages = true };
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct roles_test *t = *state;

	arena_finish(&t->arena);
	mem_free(t);
	return 0;
}

static void set_office(struct roles_test *t, enum ability accepts, enum ability serves, enum ability sends)
{
	const struct abilities all[] = { { YES, YES, YES }, { .accepts = accepts, .serves = serves, .sends = sends } };

	host_roles_assign(t->hosts, all, 2);
}

static void look(struct roles_test *t, const struct dns_fact *dns)
{
	t->first = zone_check(&(struct dns_source){ dns_facts_ask, (void *)dns }, &t->facts, &t->arena);
}

/* Returns the values of the entries in that state, as "A | B"; of any name if `name` is NULL. */
static const char *values(struct roles_test *t, enum zone_state state, const char *name, const char *type)
{
	const char *text;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (const struct zone_entry *e = t->first; e; e = e->next)
		if (e->state == state && (!name || (view_equal(e->name, view_str(name)) && strcmp(e->type, type) == 0)))
			buf_printf(&b, "%s%.*s", b.len ? " | " : "", VIEW_FMT(e->value));
	text = arena_str(&t->arena, buf_view(&b));
	buf_finish(&b);
	return text;
}

static bool mentions(const struct roles_test *t, const char *word)
{
	for (const struct zone_entry *e = t->first; e; e = e->next)
		if (view_search(e->name, 0, view_str(word)) != SIZE_MAX ||
		    view_search(e->value, 0, view_str(word)) != SIZE_MAX)
			return true;
	return false;
}

/* Roles. ----------------------------------------------------------------------------------------------------------- */

static struct abilities take_abilities(unsigned *digits)
{
	const struct abilities a = { *digits % 3, *digits / 3 % 3, *digits / 9 % 3 };

	*digits /= 27;
	return a;
}

static void check_role(const struct zone_host *hosts, const struct abilities *all, enum zone_role role)
{
	unsigned n_holders = 0, n_able = 0, n_unable_holders = 0;

	for (size_t i = 0; i < 3; i++) {
		const enum ability a = role == ZONE_RECEIVER ? all[i].accepts
				       : role == ZONE_SERVER ? all[i].serves
							     : all[i].sends;
		const bool has = zone_host_has_role(&hosts[i], role);

		assert_true(has || a != YES);
		assert_true(hosts[i].fitness[role] != ZONE_UNFIT || a == NO);
		n_holders += has;
		n_able += a == YES;
		n_unable_holders += has && a == NO;
	}
	assert_true(n_holders > 0);
	assert_true(n_able == 0 || n_unable_holders == 0);
}

/* All verdicts of three servers, with and without peer addresses. */
static void every_role_has_a_server_and_no_unable_one_beside_an_able(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 27 * 27 * 27 * 8; i++) {
		struct zone_host hosts[3] = {};
		struct abilities all[3];
		unsigned digits = i / 8;

		for (unsigned k = 0; k < 3; k++) {
			all[k] = take_abilities(&digits);
			hosts[k].takes_mail = i >> k & 1;
		}
		host_roles_assign(hosts, all, 3);
		for (enum zone_role role = 0; role < ZONE_ROLES; role++)
			check_role(hosts, all, role);
	}
}

static void a_closed_server_needs_no_record(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES, { NULL } };
	static const enum ability not_yes[] = { NO, UNKNOWN };
	struct roles_test *t = *state;

	for (unsigned i = 0; i < 4; i++) {
		set_office(t, not_yes[i % 2], NO, not_yes[i / 2]);
		look(t, dns);
		assert_false(mentions(t, "office") || mentions(t, "203"));
		assert_string_equal(values(t, ZONE_MISSING, "example.org", "TXT"), "v=spf1 mx ~all");
		assert_string_equal(values(t, ZONE_MISSING, "mta-sts.example.org", "CNAME"), "cloud.example.org");
	}
	t->facts.client_host = VIEW_NONE;
	look(t, dns);
	assert_string_equal(values(t, ZONE_MISSING, "_imaps._tcp.example.org", "SRV"), "0 1 993 cloud.example.org");
}

static void without_verdicts_all_servers_have_records(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES, { NULL } };
	struct roles_test *t = *state;

	set_office(t, UNKNOWN, UNKNOWN, UNKNOWN);
	look(t, dns);
	assert_string_equal(values(t, ZONE_MISSING, "example.org", "MX"),
			    "10 cloud.example.org | 10 office.example.org");
	assert_string_equal(values(t, ZONE_MISSING, "mail.example.org", "A"), "192.0.2.1 | 203.0.113.100");
	assert_true(mentions(t, "100.113.0.203.in-addr.arpa"));
}

static void spf_names_exactly_the_senders(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES, { NULL } };
	struct roles_test *t = *state;

	set_office(t, YES, YES, NO);
	look(t, dns);
	assert_string_equal(values(t, ZONE_MISSING, "example.org", "TXT"), "v=spf1 a:cloud.example.org ~all");
	assert_false(mentions(t, "203.in-addr"));
	set_office(t, NO, NO, YES);
	look(t, dns);
	assert_string_equal(values(t, ZONE_MISSING, "example.org", "TXT"), "v=spf1 mx a:office.example.org ~all");
	assert_true(mentions(t, "203.in-addr"));
}

static void an_unlisted_server_gives_up_clients_but_not_senders(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES,
					       { "mta-sts.example.org", DNS_CNAME, "cloud.example.org" },
					       { NULL } };
	struct roles_test *t = *state;

	t->hosts[CLOUD].is_unlisted = true;
	set_office(t, YES, YES, YES);
	look(t, dns);
	assert_string_equal(values(t, ZONE_DIFFERS, "mta-sts.example.org", "CNAME"), "office.example.org");
	assert_string_equal(values(t, ZONE_MISSING, "mail.example.org", "A"), "203.0.113.100");
	assert_string_equal(values(t, ZONE_MISSING, "example.org", "MX"),
			    "10 cloud.example.org | 10 office.example.org");
	set_office(t, NO, NO, NO);
	look(t, dns);
	assert_string_equal(values(t, ZONE_MISSING, "mail.example.org", "A"), "192.0.2.1");
}

/* Stale records. --------------------------------------------------------------------------------------------------- */

static void records_of_a_closed_server_are_stale(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES,
					       { "example.org", DNS_MX, "10 office.example.org" },
					       { "example.org", DNS_TXT, "v=spf1 mx a:office.example.org ~all" },
					       { "mail.example.org", DNS_A, "192.0.2.1" },
					       { "mail.example.org", DNS_A, "203.0.113.100" },
					       { "autoconfig.example.org", DNS_CNAME, "office.example.org" },
					       { NULL } };
	struct roles_test *t = *state;

	set_office(t, NO, NO, NO);
	look(t, dns);
	assert_string_equal(values(t, ZONE_STALE, NULL, NULL),
			    "10 office.example.org | 203.0.113.100 | office.example.org");
	assert_string_equal(values(t, ZONE_MISSING, "example.org", "MX"), "10 cloud.example.org");
	assert_true(zone_is_incomplete(t->first));
	set_office(t, UNKNOWN, NO, NO);
	look(t, dns);
	assert_string_equal(values(t, ZONE_CORRECT, "example.org", "MX"), "10 office.example.org");
}

static void records_of_a_departed_server_are_stale(void **state)
{
	static const struct dns_fact dns[] = {
		ADDRESSES,
		{ "old.example.org", DNS_A, "192.0.2.9" },
		{ "mx2.example.org", DNS_A, "192.0.2.9" },
		{ "backup.example.net", DNS_A, "198.51.100.1" },
		{ "example.org", DNS_MX, "10 cloud.example.org" },
		{ "example.org", DNS_MX, "20 mx2.example.org" },
		{ "example.org", DNS_MX, "30 backup.example.net" },
		{ "example.org", DNS_TXT, "v=spf1 mx a:OLD.example.org ip4:192.0.2.9 ip4:192.0.2.0/24 ip4:x a: ~all" },
		{ "mail.example.org", DNS_A, "192.0.2.1" },
		{ "mail.example.org", DNS_A, "192.0.2.9" },
		{ "_imaps._tcp.example.org", DNS_SRV, "0 1 993 old.example.org" },
		{ "autoconfig.example.org", DNS_CNAME, "mail.example.org" },
		{ "mta-sts.example.org", DNS_CNAME, "old.example.org" },
		{ NULL }
	};
	struct roles_test *t = *state;
	struct buf file;

	look(t, dns);
	assert_string_equal(values(t, ZONE_STALE, NULL, NULL), "");
	t->facts.n_departed = 1;
	look(t, dns);
	assert_string_equal(values(t, ZONE_STALE, NULL, NULL),
			    "20 mx2.example.org | 192.0.2.9 | 0 1 993 old.example.org | old.example.org | "
			    "a:OLD.example.org | ip4:192.0.2.9");
	assert_string_equal(values(t, ZONE_DIFFERS, "mta-sts.example.org", "CNAME"), "office.example.org");
	buf_init(&file, SIZE_MAX);
	zone_file_put(&file, t->facts.domain, zone_keep_missing(t->first));
	assert_true(view_search(buf_view(&file), 0, VIEW("\n; remove: example.org. MX 20 mx2.example.org.\n")) !=
		    SIZE_MAX);
	buf_finish(&file);
}

static void a_name_or_address_that_a_member_took_over_is_not_stale(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES,
					       { "old.example.org", DNS_A, "192.0.2.1" },
					       { "example.org", DNS_MX, "10 old.example.org" },
					       { "example.org", DNS_TXT,
						 "v=spf1 a:old.example.org ip4:192.0.2.1 ~all" },
					       { "mail.example.org", DNS_A, "192.0.2.1" },
					       { NULL } };
	struct roles_test *t = *state;

	t->facts.n_departed = 1;
	look(t, dns);
	assert_string_equal(values(t, ZONE_STALE, NULL, NULL), "");
}

static void a_departed_server_without_a_name_is_known_by_its_reported_address(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES, { "mail.example.org", DNS_A, "192.0.2.9" }, { NULL } };
	struct roles_test *t = *state;

	t->facts.n_departed = 1;
	t->departed.address = zone_address_read(VIEW("192.0.2.9"), &t->arena);
	look(t, dns);
	assert_string_equal(values(t, ZONE_STALE, NULL, NULL), "192.0.2.9");
}

/* The router's host entry. ----------------------------------------------------------------------------------------- */

static void a_host_entry_for_a_member_is_accepted_from_a_resolver(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES, { "mail.example.org", DNS_A, "192.168.1.10" }, { NULL } };
	static const struct dns_fact other[] = { ADDRESSES, { "mail.example.org", DNS_A, "192.168.1.99" }, { NULL } };
	struct roles_test *t = *state;

	look(t, dns);
	assert_string_equal(values(t, ZONE_CORRECT, "mail.example.org", "A"), "192.168.1.10");
	assert_string_equal(values(t, ZONE_DIFFERS, NULL, NULL), "");
	look(t, other);
	assert_string_equal(values(t, ZONE_DIFFERS, "mail.example.org", "A"), "192.0.2.1 | 203.0.113.100");
	t->facts.is_authoritative = true;
	look(t, dns);
	assert_string_equal(values(t, ZONE_DIFFERS, "mail.example.org", "A"), "192.0.2.1 | 203.0.113.100");
}

static void a_closed_server_takes_a_forged_shared_name_for_its_host_entry(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES, { "mail.example.org", DNS_A, "forged" }, { NULL } };
	struct roles_test *t = *state;

	set_office(t, NO, NO, NO);
	look(t, dns);
	for (const struct zone_entry *e = t->first; e; e = e->next)
		assert_false(e->state == ZONE_UNKNOWN && (e->group == ZONE_NEEDED || e->value.len > 0));
	t->facts.self = t->hosts[CLOUD].name;
	look(t, dns);
	assert_string_equal(values(t, ZONE_UNKNOWN, "mail.example.org", "A"), "192.0.2.1");
}

/* Leads. ----------------------------------------------------------------------------------------------------------- */

static void the_records_lead_to_servers_by_name_and_by_address(void **state)
{
	static const struct dns_fact dns[] = { ADDRESSES,
					       { "example.org", DNS_MX, "10 mx.example.org" },
					       { "mx.example.org", DNS_A, "203.0.113.100" },
					       { "named.example", DNS_MX, "10 cloud.example.org" },
					       { "implicit.example", DNS_A, "192.0.2.1" },
					       { "silent.example", DNS_MX, NULL },
					       { "mail.example.org", DNS_A, "192.168.1.10" },
					       { NULL } };
	const struct dns_source source = { dns_facts_ask, (void *)dns };
	struct roles_test *t = *state;
	struct zone_lead lead = zone_lead_of_mail(&source, &t->facts, VIEW("example.org"), &t->arena);

	assert_true(!lead.to[CLOUD] && lead.to[OFFICE] && !lead.is_unknown);
	lead = zone_lead_of_mail(&source, &t->facts, VIEW("named.example"), &t->arena);
	assert_true(lead.to[CLOUD] && !lead.to[OFFICE]);
	lead = zone_lead_of_mail(&source, &t->facts, VIEW("implicit.example"), &t->arena);
	assert_true(lead.to[CLOUD] && !lead.to[OFFICE]);
	lead = zone_lead_of_mail(&source, &t->facts, VIEW("silent.example"), &t->arena);
	assert_true(lead.is_unknown && !lead.to[CLOUD]);
	lead = zone_lead_of_client_host(&source, &t->facts, &t->arena);
	assert_true(lead.is_host_entry && lead.to[OFFICE] && !lead.to[CLOUD]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_role_has_a_server_and_no_unable_one_beside_an_able),
		TEST(a_closed_server_needs_no_record),
		TEST(without_verdicts_all_servers_have_records),
		TEST(spf_names_exactly_the_senders),
		TEST(an_unlisted_server_gives_up_clients_but_not_senders),
		TEST(records_of_a_closed_server_are_stale),
		TEST(records_of_a_departed_server_are_stale),
		TEST(a_name_or_address_that_a_member_took_over_is_not_stale),
		TEST(a_departed_server_without_a_name_is_known_by_its_reported_address),
		TEST(a_host_entry_for_a_member_is_accepted_from_a_resolver),
		TEST(a_closed_server_takes_a_forged_shared_name_for_its_host_entry),
		TEST(the_records_lead_to_servers_by_name_and_by_address),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
