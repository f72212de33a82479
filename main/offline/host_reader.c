#include "main/offline/host_reader.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/import/report.h"
#include "import/host/files.h"
#include "lib/base/file.h"
#include "lib/confine/confine.h"
#include "lib/confine/descriptor.h"

#include "lib/base/banned.h"

/* The child sends CONNECT, to which the reply is a struct failure with a socket; and last ANSWER, with all that
 * follows. */
#define CONNECT VIEW("C")
#define ANSWER  VIEW("A")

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

static _Noreturn void become_reader(struct host_reader *r, pid_t parent)
{
	struct failure why;
	struct buf answer;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
		_exit(1);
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

enum fail host_reader_run(struct host_reader *r, struct buf *answer, struct failure *why)
{
	const pid_t parent = getpid();
	int ends[2], status = 0, error;
	bool is_answered;
	pid_t child;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return fail_errno(why, errno, "cannot create a socket");
	(void)fflush(stdout);
	child = fork();
	error = errno;
	r->channel = ends[child == 0];
	(void)close(ends[child != 0]);
	if (child == 0)
		become_reader(r, parent);
	is_answered = child > 0 && receive_answer(r, answer);
	(void)close(r->channel);
	if (child < 0)
		return fail_errno(why, error, "cannot start a process");
	(void)kill(child, SIGKILL); /* a crashed one keeps its status */
	(void)waitpid(child, &status, 0);
	if (is_answered)
		return FAIL_NONE;
	return fail_with(why, FAIL_CORRUPT, "the process that read these files has ended with %s %d",
			 WIFSIGNALED(status) ? "signal" : "exit code",
			 WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
}
