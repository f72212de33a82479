/* lib/net/address_guard.h - keeps requests to URLs that users or senders choose out of the node's own networks
 * (server-side request forgery). */
#ifndef LIB_NET_ADDRESS_GUARD_H
#define LIB_NET_ADDRESS_GUARD_H

#include <sys/socket.h>

#include "lib/base/network.h"

struct address_guard {
	struct network *allowed; /* by the administrator, whether public or not */
	unsigned n_allowed;
};

/* True if `address` is allowed, or is a global unicast address outside the `local` networks.  An IPv6 address that
 * embeds an IPv4 address (mapped, NAT64, 6to4) is judged by both.  A pure function. */
bool address_guard_admits(const struct address_guard *g, const struct network *address, const struct network *local,
			  unsigned n_local);
/* The same with the networks of this host's interfaces as the local ones.  Neither blocks. */
bool address_guard_admits_here(const struct address_guard *g, const struct network *address);
bool address_guard_admits_socket(const struct address_guard *g, const struct sockaddr *to);

#endif
