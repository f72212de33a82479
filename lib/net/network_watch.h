/* lib/net/network_watch.h - notices that this host's interfaces, addresses or routes have changed (rtnetlink(7)).
 * Nothing here blocks. */
#ifndef LIB_NET_NETWORK_WATCH_H
#define LIB_NET_NETWORK_WATCH_H

#include <stdbool.h>
#include <sys/socket.h>

#include "lib/base/fail.h"

/* Opens a non-blocking, close-on-exec socket that collects such changes.  Fails as fail_errno. */
enum fail network_watch_open(int *fd, struct failure *why);
/* True if anything has changed since the last call. */
bool network_watch_changed(int fd);

/* True if this host does not have the IP address.  The port is ignored, and every host has the wildcard address. */
bool network_address_is_absent(const struct sockaddr_storage *address);
/* True if the local address of a connected socket has been removed from this host, so that the connection is dead. */
bool network_source_is_gone(int connection);

#endif
