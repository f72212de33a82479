/* lib/confine/landlock.c - limits access to files (confine.h); see landlock(7). */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/landlock.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/single_threaded.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "lib/confine/confine.h"

#include "lib/base/banned.h"

#define ABI_LEAST    2 /* Linux 5.19; before that, no file can be renamed into another directory */
#define ABI_TRUNCATE 3
#ifndef LANDLOCK_ACCESS_FS_TRUNCATE /* not in the headers of Debian 12 */
#define LANDLOCK_ACCESS_FS_TRUNCATE (1ULL << 14)
#endif

#define ALL_OF_ABI_2 (2 * LANDLOCK_ACCESS_FS_REFER - 1)
#define READING      (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR)
#define WRITING                                                                                                        \
	(LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_TRUNCATE | LANDLOCK_ACCESS_FS_REMOVE_DIR |                 \
	 LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_MAKE_REG |                  \
	 LANDLOCK_ACCESS_FS_MAKE_SOCK | LANDLOCK_ACCESS_FS_REFER)
/* The rights that a rule for a single file may have. */
#define OF_FILES                                                                                                       \
	(LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE |                   \
	 LANDLOCK_ACCESS_FS_TRUNCATE)

struct ruleset {
	int fd;
	uint64_t handled; /* the rights that are denied without a rule */
	int error;        /* errno of the first failure */
};

static bool is_in_force;

static long abi_version(void)
{
	return syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
}

enum fail confine_files_check(struct failure *why)
{
	const long abi = abi_version();

	if (abi < 0)
		return fail_errno(why, errno, "Landlock is not available");
	if (abi < ABI_LEAST)
		return fail_with(why, FAIL_REFUSED, "Landlock needs Linux 5.19 or later");
	if (!__libc_single_threaded)
		return fail_with(why, FAIL_REFUSED, "Landlock cannot confine threads that were started earlier");
	return FAIL_NONE;
}

static void allow(struct ruleset *r, const char *path, uint64_t rights)
{
	const int fd = path ? open(path, O_PATH | O_CLOEXEC) : -1;
	struct landlock_path_beneath_attr rule = { .allowed_access = rights & r->handled, .parent_fd = fd };
	struct stat st;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0 && !S_ISDIR(st.st_mode))
		rule.allowed_access &= OF_FILES;
	/* EBADFD: a pipe or a memory file, which needs no rule. */
	if (syscall(SYS_landlock_add_rule, r->fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0) < 0 && errno != EBADFD &&
	    !r->error)
		r->error = errno;
	(void)close(fd);
}

static uint64_t rights_of(const struct confine_path *p)
{
	return (p->is_only_listed ? LANDLOCK_ACCESS_FS_READ_DIR : READING) | (p->is_writable ? WRITING : 0) |
	       (p->has_symlinks ? LANDLOCK_ACCESS_FS_MAKE_SYM : 0);
}

static void allow_sanitizer(struct ruleset *r)
{
	const char *options = secure_getenv("LSAN_OPTIONS");
	const char *at = options ? strstr(options, "suppressions=/") : NULL;
	char path[PATH_MAX];

	if (at) { /* LeakSanitizer reads them at exit */
		at = strchr(at, '/');
		(void)snprintf(path, sizeof(path), "%.*s", (int)strcspn(at, ":, "), at);
		allow(r, path, READING);
	}
	allow(r, "/proc", READING);
	allow(r, "/proc/self/exe", READING);
	allow(r, "/usr/lib", READING | LANDLOCK_ACCESS_FS_EXECUTE); /* llvm-symbolizer and its libraries */
}

enum fail confine_files(const struct confine_path *paths, size_t n, struct failure *why)
{
	struct ruleset r = { .handled = ALL_OF_ABI_2 };
	const enum fail f = confine_files_check(why);

	if (f != FAIL_NONE)
		return f;
	if (abi_version() >= ABI_TRUNCATE)
		r.handled |= LANDLOCK_ACCESS_FS_TRUNCATE;
	r.fd = (int)syscall(SYS_landlock_create_ruleset,
			    &(struct landlock_ruleset_attr){ .handled_access_fs = r.handled },
			    sizeof(struct landlock_ruleset_attr), 0);
	if (r.fd < 0)
		return fail_errno(why, errno, "cannot create a Landlock ruleset");
	for (size_t i = 0; i < n; i++)
		allow(&r, paths[i].path, rights_of(&paths[i]));
	if (CONFINE_HAS_SANITIZER)
		allow_sanitizer(&r);
	if (!r.error &&
	    (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 || syscall(SYS_landlock_restrict_self, r.fd, 0) < 0))
		r.error = errno;
	(void)close(r.fd);
	if (r.error)
		return fail_errno(why, r.error, "cannot apply the Landlock rules");
	is_in_force = true;
	return FAIL_NONE;
}

bool confine_has_files(void)
{
	return is_in_force;
}
