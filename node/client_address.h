/* node/client_address.h - a client's address as sessions have it: "192.0.2.1", "IPv6:2001:db8::1" or "unix". */
#ifndef NODE_CLIENT_ADDRESS_H
#define NODE_CLIENT_ADDRESS_H

#include "lib/base/network.h"

/* Returns the address without SMTP's "IPv6:" tag (RFC 5321 4.1.3). */
static inline struct view client_address_untagged(struct view address)
{
	return view_starts(address, VIEW("IPv6:")) ? view_from(address, strlen("IPv6:")) : address;
}

/* False: it is no IP address. */
static inline bool client_address_read(struct view address, struct network *out)
{
	return network_read(client_address_untagged(address), out);
}

#endif
