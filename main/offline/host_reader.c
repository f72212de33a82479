#include "main/offline/host_reader.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "import/host/files.h"
#include "import/report.h"
#include "lib/base/file.h"
#include "lib/confine/confine.h"
#include "lib/confine/descriptor.h"

#include "lib/base/banned.h"

/* The child sends CONNECT, to which the reply is a struct failure with a socket; and last ANSWER, with all that
 * follows. */
#define CONNECT VIEW("C")
#define ANSWER  VIEW("A")

/* The launcher gets START with a reader's channel, on which the request follows its length; and later END, to which the
 * reply is a struct ending. */
#define START VIEW("S")
#define END   VIEW("E")

struct ending {
	int error, status; /* errno of fork, or 0; and from waitpid */
};

#define ANSWER_MAX (1u << 30) /* bytes; ours: far more than the scripts of 150,000 users */

/* The child. ------------------------------------------------------------------------------------------------------- */

static void add_rule(GArray *rules, struct confine_path rule)
{
	g_array_append_val(rules, rule);
}

/* Landlock has no exceptions, so a directory above a hidden one is allowed entry by entry.  Links need no rule. */
static void allow_all_but(struct host_plan *p, GArray *rules, const char *root, const char *const hidden[2])
{
	GPtrArray *paths = host_list(p);

	g_ptr_array_add(paths, (char *)root);
	for (unsigned i = 0; i < paths->len; i++) {
		const char *path = paths->pdata[i], *name;
		const bool is_above = fence_path_is_below(hidden[0], path) || fence_path_is_below(hidden[1], path);
		struct stat s;
		GDir *entries;

		if (fence_path_is_below(path, hidden[0]) || fence_path_is_below(path, hidden[1]) ||
		    lstat(path, &s) != 0 || S_ISLNK(s.st_mode))
			continue;
		add_rule(rules, (struct confine_path){ path, .is_only_listed = is_above });
		entries = is_above ? g_dir_open(path, 0, NULL) : NULL;
		while (entries && (name = g_dir_read_name(entries)))
			g_ptr_array_add(paths, host_text(p, "%s/%s", strcmp(path, "/") == 0 ? "" : path, name));
		if (entries)
			g_dir_close(entries);
	}
}

/* What the administrator has named is readable even in a hidden directory, such as a backup in /dev/shm. */
static void allow_given(const struct host_reader *r, GArray *rules, const char *root, const char *const hidden[2])
{
	for (unsigned i = 0; i < r->given->len; i++) {
		const char *path = host_real_path(r->plan, r->given->pdata[i]);

		if (!fence_path_is_below(path, hidden[0]) && !fence_path_is_below(path, hidden[1]))
			continue;
		if (fence_path_is_below(path, root))
			add_rule(rules, (struct confine_path){ path });
		else if (fence_path_is_below(root, path))
			add_rule(rules, (struct confine_path){ root });
	}
}

/* Does what the kernel can; host_reader_check has reported a lack of Landlock. */
static enum fail confine(const struct host_reader *r, struct failure *why)
{
	static const char *const system[] = {
		"/usr/lib", "/usr/lib64",       "/usr/share",     "/lib",
		"/lib64",   "/etc/ld.so.cache", "/etc/localtime", "/etc/ssl/openssl.cnf"
	};
	const char *const hidden[] = { host_real_path(r->plan, r->conf->data), "/dev" };
	const char *root = host_real_path(r->plan, r->root);
	GArray *rules = g_array_new(false, false, sizeof(struct confine_path));
	enum fail f = FAIL_NONE;
	struct failure lacking;

	for (size_t i = 0; i < G_N_ELEMENTS(system); i++)
		add_rule(rules, (struct confine_path){ system[i] });
	allow_all_but(r->plan, rules, root, hidden);
	allow_given(r, rules, root, hidden);
	if (r->scratch)
		add_rule(rules, (struct confine_path){ scratch_path(r->scratch), true, .has_symlinks = true });
	if (confine_files_check(NULL) == FAIL_NONE)
		f = confine_files((const void *)rules->data, rules->len, why);
	g_array_unref(rules);
	if (confine_calls(CONFINE_READER, &lacking) != FAIL_NONE)
		import_print_notice("warning: a reader can make any system call: %s", lacking.text);
	return f;
}

/* As fork, but the child dies with its parent. */
static pid_t fork_dependent(void)
{
	const pid_t parent = getpid();
	pid_t child;

	(void)fflush(stdout);
	child = fork();
	if (child == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent))
		_exit(1);
	return child;
}

static _Noreturn void become_reader(struct host_reader *r)
{
	struct failure why;
	struct buf answer;

	if (r->scratch)
		(void)g_setenv("TMPDIR", scratch_path(r->scratch), true);
	if (r->conf->is_confined && confine(r, &why) != FAIL_NONE) {
		import_print_notice("%s", why.text);
		_exit(1);
	}
	buf_init(&answer, SIZE_MAX);
	buf_put(&answer, ANSWER);
	r->read(r, &answer);
	_exit(!file_write_all(r->channel, buf_view(&answer)));
}

enum fail host_reader_connect(struct host_reader *r, int *fd, struct failure *why)
{
	if (!file_write_all(r->channel, CONNECT) || !descriptor_receive(r->channel, why, sizeof(*why), fd))
		return fail_with(why, FAIL_LATER, "the import was interrupted");
	return why->class;
}

/* The parent. ------------------------------------------------------------------------------------------------------ */

void host_reader_check(const struct conf *conf)
{
	struct failure why;

	if (conf->is_confined && confine_files_check(&why) != FAIL_NONE)
		import_print_notice("warning: the processes that read the old host can reach all files: %s", why.text);
}

static void grant_connection(struct host_reader *r)
{
	struct failure why = { FAIL_NONE };
	int fd = -1;

	why.class = r->connect(r, &fd, &why);
	(void)descriptor_send(r->channel, view_of(&why, sizeof(why)), fd, MSG_NOSIGNAL);
	if (fd >= 0)
		(void)close(fd);
}

static bool receive_answer(struct host_reader *r, struct buf *answer)
{
	uint8_t part[4096] = { 0 };
	ssize_t n = read(r->channel, part, 1);

	if (n == 1 && r->connect && view_equal(view_of(part, 1), CONNECT)) {
		grant_connection(r);
		n = read(r->channel, part, 1);
	}
	if (n != 1 || !view_equal(view_of(part, 1), ANSWER))
		return false;
	while ((n = read(r->channel, part, sizeof(part))) > 0 && answer->len < ANSWER_MAX)
		buf_put(answer, view_of(part, (size_t)n));
	return n == 0;
}

/* Returns the child's status; a crashed one keeps its own. */
static int end_child(pid_t child)
{
	int status = 0;

	(void)kill(child, SIGKILL);
	(void)waitpid(child, &status, 0);
	return status;
}

static enum fail fail_unanswered(struct ending end, struct failure *why)
{
	if (end.error != 0)
		return fail_errno(why, end.error, "cannot start a process");
	return fail_with(why, FAIL_CORRUPT, "the process that read these files has ended with %s %d",
			 WIFSIGNALED(end.status) ? "signal" : "exit code",
			 WIFSIGNALED(end.status) ? WTERMSIG(end.status) : WEXITSTATUS(end.status));
}

/* Forks a child that is connected to its parent.  In the child, *child is 0. */
static enum fail fork_connected(pid_t *child, int *socket, struct failure *why)
{
	int ends[2], error;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return fail_errno(why, errno, "cannot create a socket");
	pid = fork_dependent();
	error = errno;
	(void)close(ends[pid != 0]);
	if (pid < 0) {
		(void)close(ends[0]);
		return fail_errno(why, error, "cannot start a process");
	}
	*child = pid;
	*socket = ends[pid == 0];
	return FAIL_NONE;
}

enum fail host_reader_run(struct host_reader *r, struct buf *answer, struct failure *why)
{
	struct ending end = { 0 };
	bool is_answered;
	pid_t child = -1;
	const enum fail f = fork_connected(&child, &r->channel, why);

	if (f != FAIL_NONE)
		return f;
	if (child == 0)
		become_reader(r);
	is_answered = receive_answer(r, answer);
	(void)close(r->channel);
	end.status = end_child(child);
	return is_answered ? FAIL_NONE : fail_unanswered(end, why);
}

/* The launcher. ---------------------------------------------------------------------------------------------------- */

static bool receive_all(int socket, void *bytes, size_t len)
{
	return recv(socket, bytes, len, MSG_WAITALL) == (ssize_t)len;
}

/* Only the reader gets the request, so that none stays in the launcher's memory. */
static _Noreturn void become_launched(const struct host_launcher *l, int channel)
{
	struct host_reader *r = NULL;
	uint8_t *request;
	size_t len = 0;

	(void)close(l->control);
	if (!receive_all(channel, &len, sizeof(len)))
		_exit(1);
	request = mem_zalloc(len);
	if (receive_all(channel, request, len))
		r = l->prepare(l->ctx, view_of(request, len));
	mem_free(request);
	if (!r)
		_exit(1);
	r->channel = channel;
	become_reader(r);
}

static _Noreturn void become_launcher(const struct host_launcher *l)
{
	uint8_t order;
	int channel;

	while (descriptor_receive(l->control, &order, 1, &channel)) {
		const pid_t child = fork_dependent();
		struct ending end = { child < 0 ? errno : 0 };

		if (child == 0)
			become_launched(l, channel);
		(void)close(channel);
		if (!receive_all(l->control, &order, 1))
			break;
		if (child > 0)
			end.status = end_child(child);
		(void)descriptor_send(l->control, view_of(&end, sizeof(end)), -1, 0);
	}
	_exit(0);
}

enum fail host_launcher_start(struct host_launcher *l, struct failure *why)
{
	const enum fail f = fork_connected(&l->pid, &l->control, why);

	if (f == FAIL_NONE && l->pid == 0)
		become_launcher(l);
	return f;
}

enum fail host_launcher_run(struct host_launcher *l, struct host_reader *r, struct view request, struct buf *answer,
			    struct failure *why)
{
	bool is_started, is_answered;
	struct ending end = { 0 };
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return fail_errno(why, errno, "cannot create a socket");
	r->channel = ends[0];
	is_started = descriptor_send(l->control, START, ends[1], 0);
	(void)close(ends[1]);
	is_answered = is_started && descriptor_send(r->channel, view_of(&request.len, sizeof(request.len)), -1, 0) &&
		      descriptor_send(r->channel, request, -1, 0) && receive_answer(r, answer);
	(void)close(r->channel);
	if (!is_started || !descriptor_send(l->control, END, -1, 0) || !receive_all(l->control, &end, sizeof(end)))
		return fail_with(why, FAIL_CORRUPT, "the process that starts the readers has ended");
	return is_answered ? FAIL_NONE : fail_unanswered(end, why);
}

void host_launcher_stop(struct host_launcher *l)
{
	if (l->pid <= 0)
		return;
	(void)close(l->control);
	(void)end_child(l->pid);
	l->pid = 0;
}
