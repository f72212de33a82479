/* admin/control.c - the socket over which commands reach a running node (control.h).
 *
 * Both ends block, with a patience: the node's end runs on a thread of its own kind, the other is a person's command.
 */
#include "admin/control.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>
#include <utlist.h>

#include "admin/audit/audit.h"
#include "admin/command_table.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define ARGUMENTS_MAX 1100 /* words of a command: an alias and its targets, options */
#define BACKLOG       16

/* The address of DATA/control.  sun_path holds 108 octets and DATA may be longer, so the kernel is given the folder as
 * an open descriptor, *folder, which the caller closes when the address has been used. */
static enum fail address_of(const char *data, struct sockaddr_un *out, int *folder, struct failure *why)
{
	*folder = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (*folder < 0)
		return fail_errno(why, errno, "%s", data);
	*out = (struct sockaddr_un){ .sun_family = AF_UNIX };
	(void)snprintf(out->sun_path, sizeof(out->sun_path), "/proc/self/fd/%d/control", *folder);
	return FAIL_NONE;
}

static int bind_and_listen(int fd, const struct sockaddr_un *address)
{
	/* The store is locked by now: a socket that is there is one of a process that has ended. */
	(void)unlink(address->sun_path);
	if (bind(fd, (const struct sockaddr *)address, sizeof(*address)) < 0 || chmod(address->sun_path, 0600) < 0)
		return -1;
	return listen(fd, BACKLOG);
}

enum fail control_listen(const char *data, int *fd, struct failure *why)
{
	struct sockaddr_un address;
	int folder, listener;
	enum fail f = address_of(data, &address, &folder, why);

	if (f != FAIL_NONE)
		return f;
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (listener < 0 || bind_and_listen(listener, &address) < 0) {
		f = fail_errno(why, errno, "cannot listen on %s/control", data);
		if (listener >= 0)
			(void)close(listener);
	} else {
		*fd = listener;
	}
	(void)close(folder);
	return f;
}

/* Octets. ---------------------------------------------------------------------------------------------------------- */

static bool send_all(int fd, struct view v)
{
	while (v.len > 0) {
		ssize_t n = send(fd, v.at, v.len, MSG_NOSIGNAL);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		v = view_from(v, (size_t)n);
	}
	return true;
}

/* Exactly `len` octets; false: it ended, failed, or was silent for too long. */
static bool receive_all(int fd, uint8_t *to, size_t len)
{
	while (len > 0) {
		ssize_t n = recv(fd, to, len, 0);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		to += n;
		len -= (size_t)n;
	}
	return true;
}

/* The node's end. -------------------------------------------------------------------------------------------------- */

#define READ_AHEAD (256u << 10) /* octets */

struct serving {
	struct command_ctx ctx; /* first: a context is cast back */
	struct limiter *limiter; /* or NULL */
	int fd;
	bool gone;
	uint8_t *ahead; /* octets that came and were not taken yet; NULL: none were read */
	size_t at, end;
};

/* Waits for a command whose output nobody reads, as that of a pager at its first page; but the end of the node does not. */
static bool send_patiently(const struct serving *s, struct view v)
{
	unsigned silent_s = 0;

	while (v.len > 0) {
		ssize_t n = send(s->fd, v.at, v.len, MSG_NOSIGNAL);

		if (n > 0) {
			v = view_from(v, (size_t)n);
			silent_s = 0;
		} else if (n == 0 || (errno != EINTR && errno != EAGAIN)) {
			return false;
		} else if (errno == EAGAIN && (++silent_s >= CONTROL_PATIENCE_S || node_host_is_draining(s->ctx.host))) {
			return false;
		}
	}
	return true;
}

static bool send_frame(const struct serving *s, uint8_t type, struct view content)
{
	uint32_t len = htonl((uint32_t)content.len);
	uint8_t head[5] = { type };

	memcpy(head + 1, &len, 4);
	return send_patiently(s, view_of(head, sizeof(head))) && send_patiently(s, content);
}

static void send_output(struct command_ctx *ctx, uint8_t type, struct view octets)
{
	struct serving *s = (struct serving *)ctx;

	while (octets.len > 0 && !s->gone) {
		struct view piece = view_sub(octets, 0, CONTROL_FRAME_MAX);

		s->gone = !send_frame(s, type, piece);
		octets = view_from(octets, piece.len);
	}
}

static void out(struct command_ctx *ctx, struct view octets)
{
	send_output(ctx, 'o', octets);
}

static void err(struct command_ctx *ctx, struct view octets)
{
	send_output(ctx, 'e', octets);
}

static bool is_gone(struct command_ctx *ctx)
{
	return ((struct serving *)ctx)->gone;
}

/* Waits for a caller that is silent, as it may read from a slow disk; but the end of the node does not. */
static bool read_ahead(struct serving *s)
{
	if (!s->ahead)
		s->ahead = mem_alloc(READ_AHEAD);
	for (;;) {
		ssize_t n = recv(s->fd, s->ahead, READ_AHEAD, 0);

		if (n > 0) {
			s->at = 0;
			s->end = (size_t)n;
			return true;
		}
		if (n == 0 || (errno != EINTR && errno != EAGAIN) || node_host_is_draining(s->ctx.host)) {
			s->gone |= n == 0 || (errno != EINTR && errno != EAGAIN);
			return false;
		}
	}
}

static bool take(struct serving *s, uint8_t *to, size_t len)
{
	while (len > 0) {
		size_t n;

		if (s->at == s->end && !read_ahead(s))
			return false;
		n = s->end - s->at < len ? s->end - s->at : len;
		memcpy(to, s->ahead + s->at, n);
		s->at += n;
		to += n;
		len -= n;
	}
	return true;
}

static bool read_frame(struct command_ctx *ctx, uint8_t *type, struct buf *content)
{
	struct serving *s = (struct serving *)ctx;
	uint8_t head[5], *to;
	uint32_t len;

	buf_clear(content);
	if (!take(s, head, sizeof(head)))
		return false;
	memcpy(&len, head + 1, 4);
	len = ntohl(len);
	to = len <= CONTROL_FRAME_MAX ? buf_reserve(content, len + 1) : NULL;
	if (!to || !take(s, to, len))
		return false;
	content->len = len;
	*type = head[0];
	return true;
}

static bool may_command(int fd)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 && (peer.uid == geteuid() || peer.uid == 0);
}

/* True for a background import, which the audit log has as `import start`. */
static bool is_own_process(int fd)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 && peer.pid == getpid();
}

static void be_patient(int fd)
{
	const struct timeval patience = { .tv_sec = CONTROL_PATIENCE_S }, second = { .tv_sec = 1 };
	int flags = fcntl(fd, F_GETFL);

	(void)fcntl(fd, F_SETFL, flags & ~O_NONBLOCK);
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &second, sizeof(second));
}

/* The request's octets onto `request`. */
static bool receive_request(int fd, struct buf *request)
{
	uint32_t len;
	uint8_t *to;

	if (!receive_all(fd, (uint8_t *)&len, 4))
		return false;
	len = ntohl(len);
	to = len > 0 ? buf_reserve(request, len) : NULL;
	if (!to || !receive_all(fd, to, len))
		return false;
	request->len = len;
	return true;
}

/* Whether `argv` is an array of so many strings. */
static bool are_words(const json_t *argv)
{
	size_t n = json_array_size(argv);

	for (size_t i = 0; i < n; i++)
		if (!json_is_string(json_array_get(argv, i)))
			return false;
	return n > 0 && n <= ARGUMENTS_MAX;
}

/* A command that hangs takes only the slots of its name.  Those that an administrator needs then are never refused. */
static int run_if_admitted(struct serving *s, int n, const char *const *words)
{
	int used, code;
	const struct command *c = command_find(node_commands, n, words, &used);
	struct failure why;

	if (!s->limiter || !c || c->is_always_admitted)
		return command_run(&s->ctx, n, words);
	if (limiter_acquire(s->limiter, view_str(c->name), &why) != FAIL_NONE)
		return command_failed(&s->ctx, &why);
	code = command_run(&s->ctx, n, words);
	limiter_release(s->limiter, view_str(c->name));
	return code;
}

static int run_request(struct serving *s, const json_t *request)
{
	const json_t *argv = json_object_get(request, "argv"), *input = json_object_get(request, "input");
	const char *words[ARGUMENTS_MAX];
	int n = 0;

	if (!are_words(argv)) {
		err(&s->ctx, VIEW("posthorn: malformed request\n"));
		return COMMAND_USAGE;
	}
	for (; n < (int)json_array_size(argv); n++)
		words[n] = json_string_value(json_array_get(argv, (size_t)n));
	s->ctx.input = input ? view_of(json_string_value(input), json_string_length(input)) : VIEW_NONE;
	s->ctx.tty = json_is_true(json_object_get(request, "tty"));
	return run_if_admitted(s, n, words);
}

static void serve_request(int fd, struct node_host *h, struct limiter *limiter, struct view text)
{
	json_t *request = json_loadb((const char *)text.at, text.len, 0, NULL);
	const struct audit_actor actor = { .user = json_get_text(request, "user"), .client = json_get_text(request, "client") };
	struct serving s = { .ctx = { .host = h, .out = out, .err = err, .gone = is_gone, .read = read_frame,
				      .send = send_output, .actor = is_own_process(fd) ? NULL : &actor },
			     .limiter = limiter,
			     .fd = fd };
	const struct timeval second = { .tv_sec = 1 };
	uint8_t code = COMMAND_USAGE;

	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &second, sizeof(second)); /* it looks then whether the node ends */

	if (request)
		code = (uint8_t)run_request(&s, request);
	else
		err(&s.ctx, VIEW("posthorn: malformed request\n"));
	if (!s.gone)
		(void)send_frame(&s, 'x', view_of(&code, 1));
	mem_free(s.ahead);
	json_decref(request);
}

void control_serve(int fd, struct node_host *h, struct limiter *limiter)
{
	struct buf request;

	buf_init(&request, CONTROL_REQUEST_MAX);
	be_patient(fd);
	if (!may_command(fd))
		log_say(LOG_WARN, "control-refused", "error", "neither our user nor root", NULL);
	else if (receive_request(fd, &request))
		serve_request(fd, h, limiter, buf_view(&request));
	if (request.at)
		explicit_bzero(request.at, request.len); /* it may hold a password */
	buf_finish(&request);
	(void)close(fd);
}

void control_refuse(int fd, const struct failure *why)
{
	struct node_host nobody = { 0 };
	struct serving s = { .ctx = { .host = &nobody, .out = out, .err = err, .gone = is_gone }, .fd = fd };
	const uint8_t code = COMMAND_FAILED;
	struct buf request;

	buf_init(&request, CONTROL_REQUEST_MAX);
	if (receive_request(fd, &request)) {
		(void)command_failed(&s.ctx, why);
		(void)send_frame(&s, 'x', view_of(&code, 1));
	}
	buf_finish(&request);
	(void)close(fd);
}

/* The command's end. ----------------------------------------------------------------------------------------------- */

enum fail control_connect(const char *data, int *out_fd, struct failure *why)
{
	struct sockaddr_un address;
	int folder, fd;
	enum fail f = address_of(data, &address, &folder, why);

	if (f != FAIL_NONE)
		return f;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		f = fail_errno(why, errno, "cannot create a socket");
	else if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
		*out_fd = fd;
	else if (errno == ECONNREFUSED || errno == ENOENT)
		f = fail_with(why, FAIL_NOTFOUND, "no node is running on %s", data);
	else if (errno == EACCES)
		f = fail_with(why, FAIL_REFUSED,
			      "%s is not accessible: run this as root, or as the owner of the directory",
			      data);
	else
		f = fail_errno(why, errno, "cannot reach the node on %s", data);
	if (f != FAIL_NONE && fd >= 0)
		(void)close(fd);
	(void)close(folder);
	return f;
}

static enum fail send_request(int fd, int argc, const char *const *argv, struct view input, bool tty,
			      struct failure *why)
{
	json_t *words = json_array(), *request;
	uint32_t len;
	char *text;
	bool sent;

	for (int i = 0; i < argc; i++)
		(void)json_array_append_new(words, json_string(argv[i]));
	request = json_pack("{s:O, s:s%, s:b, s:o, s:o}", "argv", words, "input", input.len > 0 ? (const char *)input.at : "",
			    input.len, "tty", (int)tty, "user", json_make_text(audit_shell()->user), "client",
			    json_make_text(audit_shell()->client));
	text = request && json_array_size(words) == (size_t)argc ? json_dumps(request, JSON_COMPACT) : NULL;
	json_decref(request);
	json_decref(words);
	if (!text)
		return fail_with(why, FAIL_REFUSED, "command arguments must be UTF-8");
	len = htonl((uint32_t)strlen(text));
	sent = strlen(text) <= CONTROL_REQUEST_MAX && send_all(fd, view_of(&len, 4)) && send_all(fd, view_str(text));
	explicit_bzero(text, strlen(text));
	free(text);
	return sent ? FAIL_NONE : fail_with(why, FAIL_LATER, "the node did not accept the command: try again");
}

/* What the node has said and nobody has read yet: a pager may stay at its first page for hours, and the node waits for
 * none. */
struct piece {
	struct piece *prev, *next;
	FILE *to;
	size_t len, printed;
	uint8_t octets[];
};

/* So much of the first piece as a pipe that poll(2) calls ready takes at once (pipe(7)). */
static void print_some(struct piece **unread)
{
	struct piece *p = *unread;
	size_t n = p->len - p->printed < PIPE_BUF ? p->len - p->printed : PIPE_BUF;

	(void)fwrite(p->octets + p->printed, 1, n, p->to);
	(void)fflush(p->to); /* the caller asks ferror(3) */
	p->printed += n;
	if (p->printed < p->len)
		return;
	DL_DELETE(*unread, p);
	mem_free(p);
}

/* Puts one frame's content where it belongs: behind what is unread, or to `said`; 'x': *exit_code. */
static bool take_content(int fd, uint8_t type, uint32_t len, struct buf *said, struct piece **unread, int *exit_code)
{
	struct piece *p = mem_zalloc(sizeof(*p) + len);
	bool good = receive_all(fd, p->octets, len);

	p->to = type == 'o' ? stdout : stderr;
	p->len = len;
	if (good && type == 'x' && len == 1) {
		*exit_code = p->octets[0];
	} else if (type != 'o' && type != 'e') {
		good = false;
	} else if (good && said) {
		buf_put(said, view_of(p->octets, len));
	} else if (good && len > 0) {
		DL_APPEND(*unread, p);
		return true;
	}
	mem_free(p);
	return good;
}

static enum fail take_frame(int fd, struct buf *said, struct piece **unread, int *exit_code, struct failure *why)
{
	uint8_t head[5];
	uint32_t len;

	if (!receive_all(fd, head, sizeof(head)))
		return fail_with(why, FAIL_LATER, "the node stopped answering: its log says why");
	memcpy(&len, head + 1, 4);
	len = ntohl(len);
	if (len > CONTROL_FRAME_MAX || !take_content(fd, head[0], len, said, unread, exit_code))
		return fail_with(why, FAIL_LATER,
				 "the node sent an unrecognized reply.  It may be running another version; restart "
				 "the node: %s",
				 called_restart());
	return FAIL_NONE;
}

static enum fail take_reply(int fd, struct buf *said, int *exit_code, struct failure *why)
{
	struct piece *unread = NULL;
	int code = -1;
	enum fail f = FAIL_NONE;

	(void)fflush(stdout);
	while (unread || (f == FAIL_NONE && code < 0)) {
		struct pollfd ready[] = {
			{ .fd = f == FAIL_NONE && code < 0 ? fd : -1, .events = POLLIN },
			{ .fd = unread ? fileno(unread->to) : -1, .events = POLLOUT },
		};

		if (poll(ready, 2, -1) < 0)
			continue;
		if (ready[1].revents)
			print_some(&unread);
		if (ready[0].revents)
			f = take_frame(fd, said, &unread, &code, why);
	}
	if (f == FAIL_NONE)
		*exit_code = code;
	return f;
}

/* A descriptor that becomes readable when the process behind the socket ends; -1: the kernel has none. */
static int watch_process(int fd)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 || peer.pid <= 0)
		return -1;
	return (int)syscall(SYS_pidfd_open, peer.pid, 0);
}

static void wait_process(int process)
{
	struct pollfd p = { .fd = process, .events = POLLIN };

	while (poll(&p, 1, -1) < 0 && errno == EINTR)
		;
}

enum fail control_call(const char *data, int argc, const char *const *argv, struct view input, bool tty, bool wait_end,
		       int *exit_code, struct failure *why)
{
	int fd = -1, process = -1;
	enum fail f = control_connect(data, &fd, why);

	if (f != FAIL_NONE)
		return f;
	if (wait_end)
		process = watch_process(fd); /* before it may end */
	f = send_request(fd, argc, argv, input, tty, why);
	if (f == FAIL_NONE)
		f = take_reply(fd, NULL, exit_code, why);
	if (f == FAIL_NONE && *exit_code == 0 && process >= 0)
		wait_process(process);
	if (process >= 0)
		(void)close(process);
	(void)close(fd);
	return f;
}

enum fail control_ask(const char *data, int argc, const char *const *argv, struct buf *said, int *exit_code,
		      struct failure *why)
{
	int fd = -1;
	enum fail f = control_connect(data, &fd, why);

	return f == FAIL_NONE ? control_ask_on(fd, argc, argv, VIEW_NONE, said, exit_code, why) : f;
}

enum fail control_ask_on(int fd, int argc, const char *const *argv, struct view input, struct buf *said, int *exit_code,
			 struct failure *why)
{
	enum fail f = send_request(fd, argc, argv, input, false, why);

	if (f == FAIL_NONE)
		f = take_reply(fd, said, exit_code, why);
	(void)close(fd);
	return f;
}

/* A call that goes on. --------------------------------------------------------------------------------------------- */

enum fail control_talk_begin(int fd, int argc, const char *const *argv, struct failure *why)
{
	const enum fail f = send_request(fd, argc, argv, VIEW_NONE, isatty(STDERR_FILENO), why);

	if (f != FAIL_NONE)
		(void)close(fd);
	return f;
}

enum fail control_talk_on(int fd, int argc, const char *const *argv, struct control_talk **out, struct failure *why)
{
	const enum fail f = control_talk_begin(fd, argc, argv, why);

	if (f == FAIL_NONE)
		*out = control_talk_continue(fd);
	return f;
}
