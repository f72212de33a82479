/* lib/net/host_port.h - parses HOST:PORT. */
#ifndef LIB_NET_HOST_PORT_H
#define LIB_NET_HOST_PORT_H

#include "lib/base/fail.h"
#include "lib/base/view.h"

#define HOST_PORT_MAX 255u /* bytes; ours: a token stores the length in one byte (replicate/cluster/token.h) */

struct host_port {
	char text[HOST_PORT_MAX + 1]; /* "mail.example.org:2525", "192.0.2.1:2525", "[2001:db8::1]:2525" */
};

/* FAIL_REFUSED: it is not HOST:PORT. */
enum fail host_port_read(struct view text, struct host_port *out, struct failure *why);
/* Splits the address for getaddrinfo(3). `host` (without brackets) needs HOST_PORT_MAX + 1 bytes, `port` needs 6. */
void host_port_split(const struct host_port *a, char *host, char *port);

#endif
