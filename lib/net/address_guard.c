#include "lib/net/address_guard.h"

#include <ifaddrs.h>
#include <netinet/in.h>

#include "lib/base/mem.h"
#include "lib/net/own_address.h"

#include "lib/base/banned.h"

#define IPV4(a, b, c, bits) { { [10] = 0xff, 0xff, (a), (b), (c) }, NETWORK_IPV4_BITS + (bits) }
#define LENGTH(array)       (sizeof(array) / sizeof((array)[0]))

/* From IANA's registries of special-purpose addresses (RFC 6890). */
static const struct network special[] = {
	IPV4(0, 0, 0, 8),                   /* "this network": reaches the local host */
	IPV4(10, 0, 0, 8),                  /* private */
	IPV4(100, 64, 0, 10),               /* carrier-grade NAT */
	IPV4(127, 0, 0, 8),                 /* loopback */
	IPV4(169, 254, 0, 16),              /* link-local */
	IPV4(172, 16, 0, 12),               /* private */
	IPV4(192, 0, 0, 24),                /* protocol assignments */
	IPV4(192, 0, 2, 24),                /* documentation */
	IPV4(192, 88, 99, 24),              /* 6to4 relays */
	IPV4(192, 168, 0, 16),              /* private */
	IPV4(198, 18, 0, 15),               /* benchmarking */
	IPV4(198, 51, 100, 24),             /* documentation */
	IPV4(203, 0, 113, 24),              /* documentation */
	IPV4(224, 0, 0, 3),                 /* multicast, reserved and broadcast */
	{ { 0x20, 0x01 }, 23 },             /* protocol assignments, with Teredo */
	{ { 0x20, 0x01, 0x0d, 0xb8 }, 32 }, /* documentation */
	{ { 0x3f, 0xff }, 20 },             /* documentation */
};
static const struct network global_unicast = { { 0x20 }, 3 };
static const struct network nat64 = { { 0x00, 0x64, 0xff, 0x9b }, 96 }; /* RFC 6052 2.1 */
static const struct network six_to_four = { { 0x20, 0x02 }, 16 };       /* RFC 3056 2 */

static struct network network_of_bytes(struct view address)
{
	struct network n = { .at = { [10] = 0xff, 0xff }, .bits = 128 };

	memcpy(n.at + sizeof(n.at) - address.len, address.at, address.len);
	return n;
}

static bool is_in_any(const struct network *address, const struct network *networks, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (network_overlaps(address, &networks[i]))
			return true;
	return false;
}

bool address_guard_admits(const struct address_guard *g, const struct network *address, const struct network *local,
			  unsigned n_local)
{
	const bool is_nat64 = network_overlaps(address, &nat64);

	if (is_in_any(address, g->allowed, g->n_allowed))
		return true;
	if (is_in_any(address, special, LENGTH(special)) || is_in_any(address, local, n_local))
		return false;
	if (is_nat64 || network_overlaps(address, &six_to_four)) {
		const struct network embedded = network_of_bytes(view_of(address->at + (is_nat64 ? 12 : 2), 4));

		return address_guard_admits(g, &embedded, local, n_local);
	}
	return network_is_ipv4(address) || network_overlaps(address, &global_unicast);
}

/* Returns 4 or 16 bytes; none for another family. */
static struct view bytes_of(const struct sockaddr *a)
{
	if (a && a->sa_family == AF_INET)
		return view_of(&((const struct sockaddr_in *)a)->sin_addr, 4);
	if (a && a->sa_family == AF_INET6)
		return view_of(&((const struct sockaddr_in6 *)a)->sin6_addr, 16);
	return VIEW_NONE;
}

static struct network network_of_interface(const struct ifaddrs *i)
{
	const struct view mask = bytes_of(i->ifa_netmask);
	struct network n = network_of_bytes(bytes_of(i->ifa_addr));

	for (size_t k = 0; k < mask.len; k++) {
		n.at[sizeof(n.at) - mask.len + k] &= mask.at[k];
		n.bits -= 8 - (unsigned)__builtin_popcount(mask.at[k]);
	}
	return n;
}

/* Whole networks count, because the hosts of an IPv6 LAN have global addresses.  A node that may not list its
 * interfaces still knows its source address. */
static unsigned list_local_networks(struct network **out)
{
	struct ifaddrs *all = NULL;
	uint8_t bytes[16];
	struct view source = VIEW_NONE;
	unsigned n = 0;

	if (getifaddrs(&all) != 0)
		source = own_address(bytes);
	for (const struct ifaddrs *i = all; i; i = i->ifa_next)
		n++;
	*out = mem_array(n + 1, sizeof(**out));
	n = 0;
	if (source.len > 0)
		(*out)[n++] = network_of_bytes(source);
	for (const struct ifaddrs *i = all; i; i = i->ifa_next)
		if (bytes_of(i->ifa_addr).len > 0)
			(*out)[n++] = network_of_interface(i);
	if (all)
		freeifaddrs(all);
	return n;
}

bool address_guard_admits_here(const struct address_guard *g, const struct network *address)
{
	struct network *local;
	const unsigned n_local = list_local_networks(&local);
	const bool admits = address_guard_admits(g, address, local, n_local);

	mem_free(local);
	return admits;
}

bool address_guard_admits_socket(const struct address_guard *g, const struct sockaddr *to)
{
	struct network address;

	if (bytes_of(to).len == 0)
		return false;
	address = network_of_bytes(bytes_of(to));
	return address_guard_admits_here(g, &address);
}
