#include "lib/confine/descriptor.h"

#include <errno.h>
#include <sys/socket.h>

#include "lib/base/banned.h"

union control {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(sizeof(int))];
};

bool descriptor_send(int socket, struct view message, int fd, int flags)
{
	union control control = { .bytes = { 0 } };
	struct iovec data = { (void *)message.at, message.len };
	struct msghdr m = { .msg_iov = &data, .msg_iovlen = 1 };
	ssize_t n;

	if (fd >= 0) {
		control.header.cmsg_len = CMSG_LEN(sizeof(fd));
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		memcpy(control.bytes + CMSG_LEN(0), &fd, sizeof(fd));
		m.msg_control = &control;
		m.msg_controllen = sizeof(control);
	}
	do
		n = sendmsg(socket, &m, flags | MSG_NOSIGNAL);
	while (n < 0 && errno == EINTR);
	return n == (ssize_t)message.len;
}

/* The space is for exactly one descriptor, so the kernel closes any further ones. */
bool descriptor_receive(int socket, void *message, size_t len, int *fd)
{
	union control control = { .bytes = { 0 } };
	struct iovec data = { message, len };
	struct msghdr m = {
		.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_LEN(sizeof(*fd))
	};
	ssize_t n;

	do
		n = recvmsg(socket, &m, MSG_CMSG_CLOEXEC);
	while (n < 0 && errno == EINTR);
	*fd = -1;
	if (n > 0 && control.header.cmsg_type == SCM_RIGHTS && control.header.cmsg_len == CMSG_LEN(sizeof(*fd)))
		memcpy(fd, control.bytes + CMSG_LEN(0), sizeof(*fd));
	return n == (ssize_t)len;
}
