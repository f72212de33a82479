/* lib/net/host_lookup.h - the C library's resolver, for callers that must not block.  Internal to lib/net/. */
#ifndef LIB_NET_HOST_LOOKUP_H
#define LIB_NET_HOST_LOOKUP_H

#include <netdb.h>

#include "lib/base/fail.h"
#include "lib/net/host_port.h"

struct host_lookup {
	struct host_port to;
	int family;           /* AF_INET, AF_INET6 or AF_UNSPEC */
	bool only_hosts_file; /* do not ask the system's DNS servers */
	int cancel_fd;        /* ends the wait once it is readable; or -1 */
};

/* Sets *out to the addresses, which the caller frees with freeaddrinfo.  Waits (lib/base/fiber.h).
 * FAIL_NOTFOUND: only /etc/hosts was asked, and lacks the name.  FAIL_LATER: the lookup failed or was canceled. */
enum fail host_lookup_run(const struct host_lookup *query, struct addrinfo **out, struct failure *why);

#endif
