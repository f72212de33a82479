/* lib/confine/confine.h - irrevocable limits that a process puts on itself: Landlock for files, seccomp for system
 * calls.
 *
 * Call confine_files first, because the system call filter forbids it.  Both need no privileges, and leave open
 * descriptors usable.  A failure means that the kernel lacks the feature or an outer filter forbids it; the caller
 * decides whether to go on.
 *
 * A build with a sanitizer also allows what its reports need: ptrace, /proc, and running the symbolizer. */
#ifndef LIB_CONFINE_CONFINE_H
#define LIB_CONFINE_CONFINE_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/base/fail.h"

/* A file, or a directory with everything below it.  The rule follows the inode, so it ends when the path is replaced.
 */
struct confine_path {
	const char *path;    /* skipped if NULL or missing */
	bool is_writable;    /* including creating, renaming and removing; never devices */
	bool has_symlinks;   /* they may be created in it */
	bool is_only_listed; /* its directories can be read, but not its files */
};

/* Fails if the kernel cannot do confine_files. */
enum fail confine_files_check(struct failure *why);
/* Denies opening, creating and removing any file but these (`n` may be 0).  Does not hide names or metadata, and does
 * not limit connecting to Unix sockets.  Landlock binds only the calling thread and later ones, so this fails if the
 * process has ever started a thread. */
enum fail confine_files(const struct confine_path *paths, size_t n, struct failure *why);

enum confine_profile {
	/* Memory, clocks, random numbers, and reading, writing and polling the descriptors that it has.  It cannot open
	 * files, so load iconv modules, OpenSSL's configuration and the time zone before. */
	CONFINE_COMPUTE,
	/* The same, and files, without changing their owner or mode. */
	CONFINE_READER,
	/* The same as CONFINE_COMPUTE, and threads, files and sockets. */
	CONFINE_SERVER,
};

/* Limits all threads to the profile's system calls.  No profile can run programs, fork, or trace or signal another
 * process: ask an unconfined process to kill one.  Other calls fail with ENOSYS, on which libraries fall back to older
 * calls. */
enum fail confine_calls(enum confine_profile profile, struct failure *why);

/* What the two calls have put in force in this process. */
bool confine_has_files(void);
bool confine_has_calls(void);

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define CONFINE_HAS_SANITIZER true
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define CONFINE_HAS_SANITIZER true
#endif
#endif
#ifndef CONFINE_HAS_SANITIZER
#define CONFINE_HAS_SANITIZER false
#endif

#endif
