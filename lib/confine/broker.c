#include "lib/confine/broker.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/progname.h"
#include "lib/confine/descriptor.h"

#include "lib/base/banned.h"

#define FILE_LEN_MAX   (16u << 20) /* bytes of a copy; ours: far more than a bundle of all CA certificates */
#define FILE_TIMEOUT_S 30          /* ours */
#define OWN_SOCKET     3           /* the broker's descriptor */

static int broker_socket = -1;
static pid_t broker_pid;

static bool send_fd(int socket, int fd)
{
	return descriptor_send(socket, VIEW("\0"), fd, 0);
}

/* Returns -1 at the end of the connection, and for a message without a descriptor. */
static int receive_fd(int socket)
{
	char byte;
	int fd;

	return descriptor_receive(socket, &byte, 1, &fd) ? fd : -1;
}

/* The broker. ------------------------------------------------------------------------------------------------------ */

static void serve_connection(int connection, broker_serve_fn *serve, const void *ctx)
{
	char request[1 + PATH_MAX + 1];
	const ssize_t n = recv(connection, request, sizeof(request) - 1, 0);

	if (n < 2)
		return;
	request[n] = '\0';
	serve(ctx, (enum broker_service)request[0], request + 1, connection);
}

static _Noreturn void run_broker(int socket, broker_serve_fn *serve, const void *ctx)
{
	/* Signals to the whole process group are meant for the parent, which may need the broker until it ends. */
	static const int ignored[] = { SIGHUP, SIGINT, SIGTERM, SIGPIPE, SIGCHLD };
	int connection;

	for (size_t i = 0; i < sizeof(ignored) / sizeof(ignored[0]); i++)
		(void)signal(ignored[i], SIG_IGN);
	(void)prctl(PR_SET_NAME, "posthorn-broker", 0, 0, 0);
	(void)dup2(socket, OWN_SOCKET);
	closefrom(OWN_SOCKET + 1);
	while ((connection = receive_fd(OWN_SOCKET)) >= 0) {
		if (fork() == 0) {
			(void)close(OWN_SOCKET);
			serve_connection(connection, serve, ctx);
			_exit(0);
		}
		(void)close(connection);
	}
	_exit(0);
}

void broker_send_file(int connection, const char *path)
{
	const int file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const int copy = memfd_create("posthorn-file", MFD_CLOEXEC);

	if (file >= 0 && copy >= 0 && sendfile(copy, file, NULL, FILE_LEN_MAX) >= 0)
		(void)send_fd(connection, copy);
	if (file >= 0)
		(void)close(file);
	if (copy >= 0)
		(void)close(copy);
}

/* Its parent. ------------------------------------------------------------------------------------------------------ */

enum fail broker_start(broker_serve_fn *serve, const void *ctx, struct failure *why)
{
	int ends[2], error;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return fail_errno(why, errno, "cannot create a socket for the broker");
	broker_pid = fork();
	error = errno;
	if (broker_pid == 0) {
		(void)close(ends[0]);
		run_broker(ends[1], serve, ctx);
	}
	(void)close(ends[1]);
	if (broker_pid < 0) {
		(void)close(ends[0]);
		return fail_errno(why, error, "cannot start the broker");
	}
	broker_socket = ends[0];
	return FAIL_NONE;
}

void broker_stop(void)
{
	if (broker_socket < 0)
		return;
	(void)shutdown(broker_socket, SHUT_RDWR);
	(void)close(broker_socket);
	broker_socket = -1;
	(void)waitpid(broker_pid, NULL, 0);
}

bool broker_is_started(void)
{
	return broker_socket >= 0;
}

/* The broker sends nothing, so its socket is readable only at its end. */
bool broker_is_lost(void)
{
	return poll(&(struct pollfd){ .fd = broker_socket, .events = POLLIN }, 1, 0) > 0;
}

enum fail broker_connect(enum broker_service service, const char *path, int *out, struct failure *why)
{
	char request[1 + PATH_MAX];
	const int len = snprintf(request, sizeof(request), "%c%s", (char)service, path);
	int ends[2];
	bool is_sent;

	if (len >= (int)sizeof(request))
		return fail_with(why, FAIL_REFUSED, "the path is too long");
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return fail_errno(why, errno, "cannot create a socket for the broker");
	is_sent = send(ends[0], request, (size_t)len, MSG_NOSIGNAL) == len && send_fd(broker_socket, ends[1]);
	(void)close(ends[1]);
	if (!is_sent) {
		(void)close(ends[0]);
		return fail_with(why, FAIL_LATER, "cannot reach %s, because the process posthorn-broker has ended: %s",
				 path, called_restart());
	}
	*out = ends[0];
	return FAIL_NONE;
}

void broker_file_open(const char *path, struct broker_file *out)
{
	const struct timeval timeout = { .tv_sec = FILE_TIMEOUT_S };
	int fd, connection = -1;

	*out = (struct broker_file){ .path = path, .fd = -1 };
	if (!path || !broker_is_started())
		return;
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd >= 0)
		(void)close(fd);
	if (fd >= 0 || errno != EACCES || broker_connect(BROKER_FILE, path, &connection, NULL) != FAIL_NONE)
		return;
	(void)setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	out->fd = receive_fd(connection);
	(void)close(connection);
	if (out->fd < 0)
		return;
	(void)snprintf(out->copy, sizeof(out->copy), "/proc/self/fd/%d", out->fd);
	out->path = out->copy;
}

void broker_file_close(struct broker_file *file)
{
	const int error = errno; /* of the caller's last use of the file */

	if (file->fd >= 0)
		(void)close(file->fd);
	file->fd = -1;
	errno = error;
}

FILE *broker_fopen(const char *path)
{
	struct broker_file file;
	FILE *stream;

	broker_file_open(path, &file);
	stream = fopen(file.path, "re");
	broker_file_close(&file);
	return stream;
}
