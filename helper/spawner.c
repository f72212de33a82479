#include "helper/spawner.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "helper/process.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "lib/base/privilege.h"
#include "lib/confine/confine.h"
#include "lib/confine/descriptor.h"
#include "mime/charset.h"

#include "lib/base/banned.h"

#define TITLE      "posthorn: helper spawner" /* its argv[0]; no helper's title is longer */
#define NAME       "posthorn-spawn"
#define CONTROL_FD 3
#define REAP_MS    1000
#define STATUS_MS  10000 /* generous, because a call is repeated only if its status comes */

struct spawner {
	pid_t pid;
	int control; /* SOCK_SEQPACKET: an order in each message */
};

/* A descriptor may come with an order: the new helper's socket, or the socket for the status of the killed one. */
struct order {
	uint32_t slot;
	uint32_t role;
	uint32_t starts; /* 0: it only kills */
};

const char *helper_role_name(enum helper_role role)
{
	static const char *const names[HELPER_ROLES] = { "check", "train", "index", "read" };

	return names[role];
}

static bool is_readable(int fd, int timeout_ms)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	int ready;

	do
		ready = poll(&p, 1, timeout_ms);
	while (ready < 0 && errno == EINTR);
	return ready > 0;
}

/* Changing the user or executing a program may undo any of these. */
static void become_child(const char *name, pid_t parent)
{
	(void)prctl(PR_SET_NAME, name);
	(void)prctl(PR_SET_DUMPABLE, 0);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent)
		_exit(0);
}

/* The spawner. ----------------------------------------------------------------------------------------------------- */

/* False: the node has ended, or the order is malformed.  *fd is -1 if no descriptor came. */
static bool receive_order(struct order *out, int *fd)
{
	return descriptor_receive(CONTROL_FD, out, sizeof(*out), fd) && out->slot < SPAWNER_SLOTS &&
	       out->role < HELPER_ROLES;
}

/* A helper is reaped only here, so until then its pid cannot be that of another process. */
static void end_helper(pid_t *helper, int status_fd)
{
	const pid_t pid = *helper;
	unsigned module;
	int status;

	if (pid <= 0)
		return;
	*helper = 0;
	(void)kill(pid, SIGKILL);
	if (waitpid(pid, &status, 0) != pid)
		return;
	if (status_fd >= 0)
		(void)send(status_fd, &status, sizeof(status), MSG_DONTWAIT | MSG_NOSIGNAL);
	if (helper_process_lacked_charset(status, &module))
		charset_preload(module);
}

static pid_t fork_helper(enum helper_role role, int fd, char *title)
{
	const pid_t spawner = getpid(), child = fork();
	char name[16];

	if (child != 0)
		return child;
	(void)close(CONTROL_FD);
	(void)snprintf(name, sizeof(name), "posthorn-%s", helper_role_name(role));
	become_child(name, spawner);
	memset(title, 0, sizeof(TITLE));
	(void)snprintf(title, sizeof(TITLE), "posthorn: %s helper", helper_role_name(role));
	_exit(helper_process_run(role, fd));
}

bool spawner_is_invoked(int argc, char **argv)
{
	return argc == 1 && strcmp(argv[0], TITLE) == 0;
}

void spawner_main(char **argv)
{
	pid_t helpers[SPAWNER_SLOTS] = { 0 };
	struct order order;
	int fd;

	become_child(NAME, getppid()); /* if the node has died meanwhile, its socket is closed */
	helper_process_preload();
	while (receive_order(&order, &fd)) {
		end_helper(&helpers[order.slot], order.starts ? -1 : fd);
		if (order.starts && fd >= 0)
			helpers[order.slot] = fork_helper((enum helper_role)order.role, fd, argv[0]);
		if (fd >= 0)
			(void)close(fd);
	}
	for (unsigned i = 0; i < SPAWNER_SLOTS; i++)
		end_helper(&helpers[i], -1);
	_exit(0); /* LeakSanitizer would report what was preloaded */
}

/* Between fork and exec. ------------------------------------------------------------------------------------------- */

/* A terminal and systemd signal all processes of the node, which still needs its helpers while it drains. */
static void ignore_stop_signals(void)
{
	static const int ignored[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM };

	for (size_t i = 0; i < sizeof(ignored) / sizeof(ignored[0]); i++)
		(void)signal(ignored[i], SIG_IGN);
	(void)signal(SIGCHLD, SIG_DFL);
}

/* Leaves CONTROL_FD open, and standard error until the exec.  A sanitizer keeps it for its reports. */
static void close_descriptors(int control)
{
	(void)dup2(control, CONTROL_FD);
	(void)fcntl(CONTROL_FD, F_SETFD, 0);
	closefrom(CONTROL_FD + 1);
	(void)close(STDIN_FILENO);
	(void)close(STDOUT_FILENO);
	(void)fcntl(STDERR_FILENO, F_SETFD, CONFINE_HAS_SANITIZER ? 0 : FD_CLOEXEC);
}

/* By the time of the exec, an upgrade may have replaced the file, and the user may be unable to reach it. */
static int open_program(void)
{
	const int fd = open("/proc/self/exe", O_PATH | O_CLOEXEC);

	/* NOLINTNEXTLINE(performance-no-int-to-ptr): the auxiliary vector has integers */
	return fd >= 0 ? fd : open((const char *)getauxval(AT_EXECFN), O_PATH | O_CLOEXEC);
}

static void execute_spawner(int program)
{
	static const char *const kept[] = { "LD_LIBRARY_PATH=", "GCONV_PATH=",   "OPENSSL_CONF=",
					    "OPENSSL_MODULES=", "ASAN_OPTIONS=", "TSAN_OPTIONS=" };
	/* With lazy binding, each helper would look up the libraries' symbols again. */
	char *environment[sizeof(kept) / sizeof(kept[0]) + 3] = { "TZ=UTC0", "LD_BIND_NOW=1" };
	size_t n = 2;

	for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++) {
		char **variable = environ;

		while (*variable && !view_starts(view_str(*variable), view_str(kept[i])))
			variable++;
		if (*variable)
			environment[n++] = *variable;
	}
	(void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
	(void)fexecve(program, (char *[]){ TITLE, NULL }, environment);
}

static _Noreturn void await_first_order(const char *user, int control, pid_t node)
{
	int program;
	char byte;

	ignore_stop_signals();
	close_descriptors(control);
	program = open_program();
	if (privilege_drop(user, NULL) != FAIL_NONE) /* the node fails likewise, and says why */
		_exit(1);
	become_child(NAME, node);
	if (!is_readable(CONTROL_FD, -1) || recv(CONTROL_FD, &byte, 1, MSG_PEEK) <= 0)
		_exit(0);
	execute_spawner(program);
	log_say(LOG_ERROR, "spawner-failed", "error", strerror(errno), "user", user, "meaning",
		"this user cannot execute the program, so mail cannot be checked, indexed or shown", NULL);
	_exit(1);
}

/* The node. -------------------------------------------------------------------------------------------------------- */

enum fail spawner_create(const char *user, struct spawner **out, struct failure *why)
{
	const pid_t node = getpid();
	int ends[2], error;
	pid_t child;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return fail_errno(why, errno, "cannot start the spawner of helper processes");
	child = fork();
	error = errno;
	if (child == 0)
		await_first_order(user, ends[1], node);
	(void)close(ends[1]);
	if (child < 0) {
		(void)close(ends[0]);
		return fail_errno(why, error, "cannot start the spawner of helper processes");
	}
	*out = mem_alloc(sizeof(**out));
	**out = (struct spawner){ child, ends[0] };
	return FAIL_NONE;
}

void spawner_destroy(struct spawner **at)
{
	struct spawner *s = *at;

	*at = NULL;
	if (!s)
		return;
	(void)shutdown(s->control, SHUT_WR);
	if (is_readable(s->control, REAP_MS))
		(void)waitpid(s->pid, NULL, 0);
	(void)close(s->control);
	mem_free(s);
}

/* The spawner sends nothing, so its socket is readable only at its end. */
bool spawner_is_gone(struct spawner *s)
{
	return is_readable(s->control, 0);
}

static bool send_order(struct spawner *s, struct order order, int fd)
{
	return descriptor_send(s->control, view_of(&order, sizeof(order)), fd, MSG_DONTWAIT);
}

/* Sends an order with one end of a new socket pair, and returns the other end; -1 and errno on failure. */
static int send_order_with_socket(struct spawner *s, struct order order)
{
	int ends[2], error;
	bool is_sent;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -1;
	is_sent = send_order(s, order, ends[1]);
	error = errno;
	(void)close(ends[1]);
	if (!is_sent)
		(void)close(ends[0]);
	errno = error;
	return is_sent ? ends[0] : -1;
}

enum fail spawner_start_helper(struct spawner *s, unsigned slot, enum helper_role role, int *out, struct failure *why)
{
	const int fd = send_order_with_socket(s, (struct order){ .slot = slot, .role = role, .starts = true });

	if (fd < 0)
		return fail_with(why, FAIL_LATER, "the spawner cannot be reached: %s", strerror(errno));
	*out = fd;
	return FAIL_NONE;
}

void spawner_kill_helper(struct spawner *s, unsigned slot)
{
	(void)send_order(s, (struct order){ .slot = slot }, -1); /* failing that, the slot's next start kills it */
}

bool spawner_reap_helper(struct spawner *s, unsigned slot, int *out)
{
	const int fd = send_order_with_socket(s, (struct order){ .slot = slot });
	bool is_known;

	if (fd < 0) {
		spawner_kill_helper(s, slot);
		return false;
	}
	is_known = is_readable(fd, STATUS_MS) && recv(fd, out, sizeof(*out), MSG_DONTWAIT) == sizeof(*out);
	(void)close(fd);
	return is_known;
}
