/* lib/base/network.h - IP addresses and CIDR networks as text: "10.0.0.7", "10.0.0.0/24", "2001:db8::/64". */
#ifndef LIB_BASE_NETWORK_H
#define LIB_BASE_NETWORK_H

#include "lib/base/buf.h"

/* The addresses whose first `bits` match `at`. IPv4 is mapped to ::ffff:0:0/96, which adds 96 to `bits`. */
struct network {
	uint8_t at[16]; /* zero after the prefix */
	unsigned bits;
};

#define NETWORK_IPV4_BITS 96u

/* Parses a network or, without "/BITS", a single address. False: invalid syntax. */
bool network_read(struct view text, struct network *out);
/* Appends the shortest text form. */
void network_put(struct buf *out, const struct network *n);
bool network_is_ipv4(const struct network *n);
/* True if the networks share an address, in which case one contains the other. */
bool network_overlaps(const struct network *a, const struct network *b);
/* True if the network includes a loopback address, of IPv4 or IPv6. */
bool network_has_loopback(const struct network *n);

#endif
