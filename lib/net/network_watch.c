#include "lib/net/network_watch.h"

#include <errno.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/banned.h"

#define EVENTS_MAX 1024u /* discarded in one call; ours */

enum fail network_watch_open(int *fd, struct failure *why)
{
	const struct sockaddr_nl groups = { .nl_family = AF_NETLINK,
					    .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE |
							 RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE };
	int s = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
	enum fail f;

	if (s >= 0 && bind(s, (const struct sockaddr *)&groups, sizeof(groups)) == 0) {
		*fd = s;
		return FAIL_NONE;
	}
	f = fail_errno(why, errno, "cannot open a netlink socket");
	if (s >= 0)
		(void)close(s);
	return f;
}

/* The content of an event does not matter.  ENOBUFS means that events were lost, which is a change too. */
bool network_watch_changed(int fd)
{
	unsigned n = 0;
	char discarded;

	while (n < EVENTS_MAX && (recv(fd, &discarded, 1, 0) >= 0 || errno == ENOBUFS))
		n++;
	return n > 0;
}

/* Only an address of this host can be bound. */
bool network_address_is_absent(const struct sockaddr_storage *address)
{
	const socklen_t len = address->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
	const int fd = socket(address->ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage any_port = *address;
	bool is_absent;

	if (fd < 0)
		return errno == EAFNOSUPPORT;
	((struct sockaddr_in *)&any_port)->sin_port = 0; /* same offset for IPv6 */
	is_absent = bind(fd, (const struct sockaddr *)&any_port, len) != 0 && errno == EADDRNOTAVAIL;
	(void)close(fd);
	return is_absent;
}

bool network_source_is_gone(int connection)
{
	struct sockaddr_storage source = { 0 };
	socklen_t len = sizeof(source);

	return getsockname(connection, (struct sockaddr *)&source, &len) == 0 && network_address_is_absent(&source);
}
