/* SPF with its macros, reverse DNS and DNS lists, for any client and any DNS answers.
 *
 * The input is three lines (the client's address, its HELO name, the sender), then a zone (mock_dns.h).  A check stays
 * within the lookup limits of RFC 7208 4.6.4, and its explanation fits into an SMTP reply. */
#include "filter/score/dnsbl.h"
#include "lib/base/network.h"
#include "lib/mailauth/iprev.h"
#include "lib/mailauth/spf.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/mock_dns.h"

#include "lib/base/banned.h"

/* The record and its explanation; ten terms, and the client's name, with one query and ten hosts each. */
#define QUERIES_MAX (2 + 11 * 11)

static void check_client(struct view zone, const struct spf_client *client, struct arena *arena)
{
	struct mock_dns dns;
	struct view why;
	enum verdict v;

	mock_dns_init(&dns, zone);
	v = spf_check(&dns.source, client, arena, &why);
	assert(dns.queries <= QUERIES_MAX);
	assert(v != VERDICT_FAIL || (view_is_ascii(why) && fuzz_is_line(why)));
}

static void check_domain(const struct dns_source *dns, const struct spf_client *client, struct arena *arena)
{
	const struct spf_sender sender = { client->helo, client->address, VIEW("relay.example") };
	struct spf_audit audit;
	struct view address;

	(void)spf_audit(dns, VIEW("example.org"), &sender, client->sender.len % 2, arena, &audit);
	if (spf_find_address(dns, VIEW("example.org"), arena, &address))
		assert(address.len == 4 || address.len == 16);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct spf_client client = { .here = VIEW("mx.example.net"), .unix_s = FUZZ_NOW_S };
	const struct dnsbl_list list = { VIEW("list.example"), 30 };
	struct view input = view_of(data, len), mapped;
	struct score score = { 0 };
	struct network address;
	struct mock_dns dns;
	struct arena arena;

	if (!network_read(view_cut(&input, '\n'), &address))
		return 0;
	mapped = view_of(address.at, sizeof(address.at));
	client.address = view_from(mapped, network_is_ipv4(&address) ? 12 : 0);
	client.helo = view_cut(&input, '\n');
	client.sender = view_cut(&input, '\n');
	arena_init(&arena);
	check_client(input, &client, &arena);
	mock_dns_init(&dns, input);
	assert(fuzz_is_line(iprev_name(&dns.source, mapped, &arena)) && dns.queries <= 1 + IPREV_NAMES_MAX);
	check_domain(&dns.source, &client, &arena);
	(void)dnsbl_check(&dns.source, client.address, &list, &arena, &score);
	arena_finish(&arena);
	return 0;
}
