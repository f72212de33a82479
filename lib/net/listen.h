/* lib/net/listen.h - listening sockets. */
#ifndef LIB_NET_LISTEN_H
#define LIB_NET_LISTEN_H

#include <stdbool.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "lib/base/fail.h"

struct listener {
	unsigned kind;    /* the protocol; defined by the caller */
	const char *text; /* as configured: "[::]:25", "127.0.0.1:24", "unix:/run/posthorn/lmtp" */
	unsigned line;    /* in the configuration file; 0: a default */
	struct sockaddr_storage address;
	socklen_t address_len;
};

/* Opens a non-blocking, close-on-exec listening socket. `all` are the node's `n` listeners. `[::]` also accepts IPv4,
 * unless another listener has an IPv4 address and the same port. On a host without IPv6 it becomes 0.0.0.0 or, if such
 * a listener exists, *fd is -1. A stale unix socket is replaced, but no other file at its path; anyone who can reach
 * the socket may connect. FAIL_EXISTS: the address is in use, or another file has the path. FAIL_REFUSED: the port is
 * below 1024 and we are not root. Otherwise as fail_errno. */
enum fail listen_open(const struct listener *l, const struct listener *all, unsigned n, int *fd, struct failure *why);

/* True if the addresses are equal, or one includes the other, as 0.0.0.0:25 includes 127.0.0.1:25. */
bool listen_overlaps(const struct listener *a, const struct listener *b);

#endif
