#include "replicate/cluster/reach.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>

#include "lib/net/dial.h"
#include "lib/net/own_address.h"

#include "lib/base/banned.h"

enum reach { REACH_ALL, REACH_SELF, REACH_ONE };

/* Classifies a listening address as wildcard, loopback or specific. */
static enum reach reach_of(const struct sockaddr_storage *address)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)address;
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)address;

	if (address->ss_family == AF_INET6)
		return IN6_IS_ADDR_UNSPECIFIED(&in6->sin6_addr) ? REACH_ALL
		       : IN6_IS_ADDR_LOOPBACK(&in6->sin6_addr)  ? REACH_SELF
								: REACH_ONE;
	if (in->sin_addr.s_addr == htonl(INADDR_ANY))
		return REACH_ALL;
	return ntohl(in->sin_addr.s_addr) >> 24 == 127 ? REACH_SELF : REACH_ONE;
}

static unsigned port_of(const struct sockaddr_storage *address)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)address;
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)address;

	return ntohs(address->ss_family == AF_INET6 ? in6->sin6_port : in->sin_port);
}

/* Adds the address, unless it is invalid, a duplicate, or the list is full. */
static void add_address(struct host_port *out, unsigned *n, const char *text)
{
	struct host_port address;

	if (*n == NODE_ADDRESSES_MAX || host_port_read(view_str(text), &address, NULL) != FAIL_NONE)
		return;
	for (unsigned i = 0; i < *n; i++)
		if (strcmp(out[i].text, address.text) == 0)
			return;
	out[(*n)++] = address;
}

unsigned reach_addresses(const struct node_host *h, struct host_port *out)
{
	unsigned n = 0;

	for (unsigned i = 0; i < h->n_listeners; i++) {
		const struct listener *l = &h->listeners[i];
		char text[HOST_PORT_MAX + 1];

		(void)snprintf(text, sizeof(text), "%s:%u", h->name, port_of(&l->address));
		if (reach_of(&l->address) == REACH_ALL && strcmp(h->name, "localhost") != 0)
			add_address(out, &n, text);
		else if (reach_of(&l->address) == REACH_ONE)
			add_address(out, &n, l->text);
	}
	return n;
}

bool reach_from_here(const struct node_host *h, struct host_port *out)
{
	const struct listener *l = h->listeners;
	char text[HOST_PORT_MAX + 1];

	if (h->n_listeners == 0)
		return false;
	(void)snprintf(text, sizeof(text), "localhost:%u", port_of(&l->address));
	return host_port_read(view_str(reach_of(&l->address) == REACH_ALL ? text : l->text), out, NULL) == FAIL_NONE;
}

/* Private networks. ------------------------------------------------------------------------------------------------ */

/* RFC 1918 3 */
static bool is_private(const uint8_t a[4])
{
	return a[0] == 10 || (a[0] == 172 && a[1] >> 4 == 1) || (a[0] == 192 && a[1] == 168);
}

bool reach_lan_address(const struct node_host *h, struct host_port *out)
{
	for (const struct listener *l = h->listeners; l < h->listeners + h->n_listeners; l++) {
		struct view address = VIEW_NONE;
		uint8_t source[16];

		if (reach_of(&l->address) == REACH_ALL)
			address = own_address_of_version(4, source);
		else if (l->address.ss_family == AF_INET)
			address = view_of(&((const struct sockaddr_in *)&l->address)->sin_addr, 4);
		if (address.len > 0 && is_private(address.at)) {
			*out = dial_address(address, port_of(&l->address));
			return true;
		}
	}
	return false;
}

static in_addr_t ipv4_of(const struct sockaddr *a)
{
	return ((const struct sockaddr_in *)a)->sin_addr.s_addr;
}

/* A node that may not list its interfaces just tries the address. */
static bool is_in_own_subnet(const struct host_port *address)
{
	char host[HOST_PORT_MAX + 1], port[6];
	struct ifaddrs *all;
	struct in_addr ip;
	bool is = false;

	host_port_split(address, host, port);
	if (inet_pton(AF_INET, host, &ip) != 1 || getifaddrs(&all) != 0)
		return true;
	for (const struct ifaddrs *i = all; i && !is; i = i->ifa_next)
		if (i->ifa_addr && i->ifa_addr->sa_family == AF_INET && i->ifa_netmask)
			is = ((ipv4_of(i->ifa_addr) ^ ip.s_addr) & ipv4_of(i->ifa_netmask)) == 0;
	freeifaddrs(all);
	return is;
}

unsigned reach_member(const struct directory_node *n, struct host_port out[NODE_ADDRESSES_MAX])
{
	const struct view lan = record_value(n->record, REACH_LAN_KEY);
	unsigned count = 0;

	if (record_has(n->record, "address", lan) && host_port_read(lan, &out[0], NULL) == FAIL_NONE)
		count += is_in_own_subnet(&out[0]);
	for (unsigned i = 0; i < n->n_addresses && count < NODE_ADDRESSES_MAX; i++)
		if (!view_equal(n->addresses[i], lan))
			count += host_port_read(n->addresses[i], &out[count], NULL) == FAIL_NONE;
	return count;
}
