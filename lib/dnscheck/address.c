#include "lib/dnscheck/address.h"

#include <arpa/inet.h>

#include "lib/base/banned.h"

static void add(const struct dns_source *w, struct view name, enum dns_type type, struct arena *arena,
		struct zone_addresses *out)
{
	struct dns_answer answer;

	w->ask(w->ctx, name, type, arena, &answer);
	out->silent = out->silent || answer.outcome == DNS_TEMPFAIL || answer.outcome == DNS_BOGUS;
	out->bogus = out->bogus || answer.outcome == DNS_BOGUS;
	out->secure = out->secure && answer.secure;
	if (answer.canonical.len > 0)
		out->canonical = answer.canonical;
	if (answer.n > 0 && answer.ttl_s > out->ttl_s)
		out->ttl_s = answer.ttl_s;
	for (size_t i = 0; i < answer.n && out->n < ZONE_ADDRESSES_MAX; i++)
		out->at[out->n++] = answer.at[i].data;
}

void zone_addresses_find(const struct dns_source *w, struct view name, struct arena *arena, struct zone_addresses *out)
{
	*out = (struct zone_addresses){ .canonical = name, .secure = true };
	add(w, name, DNS_A, arena, out);
	add(w, name, DNS_AAAA, arena, out);
}

bool zone_addresses_have(const struct zone_addresses *a, struct view address)
{
	for (size_t i = 0; i < a->n; i++)
		if (view_equal(a->at[i], address))
			return true;
	return false;
}

static bool shares_address(const struct dns_source *w, const struct zone_addresses *a, struct view name,
			   struct arena *arena)
{
	struct zone_addresses b;

	if (a->n == 0 || name.len == 0)
		return false;
	zone_addresses_find(w, name, arena, &b);
	for (size_t i = 0; i < b.n; i++)
		if (zone_addresses_have(a, b.at[i]))
			return true;
	return false;
}

bool zone_name_leads_here(const struct dns_source *w, struct view name, struct view self, struct view client_host,
			  struct arena *arena)
{
	struct zone_addresses a;

	zone_addresses_find(w, name, arena, &a);
	return shares_address(w, &a, self, arena) || shares_address(w, &a, client_host, arena);
}

static bool has_prefix(struct view address, const uint8_t prefix[4], unsigned bits)
{
	uint32_t difference = 0;

	for (size_t i = 0; i < 4; i++)
		difference = difference << 8 | (address.at[i] ^ prefix[i]);
	return difference >> (32 - bits) == 0;
}

bool zone_address_is_private(struct view a)
{
	static const struct {
		uint8_t at[4];
		unsigned bits;
	} v4[] = { { { 10 }, 8 },        { { 127 }, 8 },       { { 172, 16 }, 12 },
		   { { 192, 168 }, 16 }, { { 169, 254 }, 16 }, { { 100, 64 }, 10 } },
	  v6[] = { { { 0xfc }, 7 }, { { 0xfe, 0x80 }, 10 }, { { 0 }, 32 } };

	for (size_t i = 0; i < sizeof(v4) / sizeof(v4[0]) && a.len == 4; i++)
		if (has_prefix(a, v4[i].at, v4[i].bits))
			return true;
	for (size_t i = 0; i < sizeof(v6) / sizeof(v6[0]) && a.len == 16; i++)
		if (has_prefix(a, v6[i].at, v6[i].bits))
			return true;
	return false;
}

bool zone_addresses_have_public(const struct zone_addresses *a)
{
	for (size_t i = 0; i < a->n; i++)
		if (!zone_address_is_private(a->at[i]))
			return true;
	return false;
}

struct view zone_address_read(struct view text, struct arena *arena)
{
	const bool is_ipv6 = view_find(text, 0, ':') < text.len;
	uint8_t *bytes = arena_alloc(arena, 16);

	if (inet_pton(is_ipv6 ? AF_INET6 : AF_INET, arena_str(arena, text), bytes) != 1)
		return VIEW_NONE;
	return view_of(bytes, is_ipv6 ? 16 : 4);
}

struct view zone_address_text(struct view address, struct arena *arena)
{
	char text[INET6_ADDRSTRLEN] = "";

	(void)inet_ntop(address.len == 4 ? AF_INET : AF_INET6, address.at, text, sizeof(text));
	return arena_copy(arena, view_str(text));
}
