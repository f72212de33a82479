/* lib/confine/seccomp.c - the allowlists of system calls (confine.h).
 *
 * The lists name the variants of all architectures; libseccomp skips those that this one lacks. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <seccomp.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/confine/confine.h"

#include "lib/base/banned.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* Allowed in every profile. */
static const char computing[] =
	/* memory */
	"brk mmap mmap2 munmap mremap mprotect madvise mlock mlock2 munlock membarrier futex futex_time64 "
	/* open descriptors */
	"read readv pread64 write writev pwrite64 recv recvfrom recvmsg send sendto sendmsg shutdown close lseek "
	"_llseek fstat fstat64 poll ppoll ppoll_time64 "
	/* time */
	"clock_gettime clock_gettime64 clock_getres clock_getres_time64 gettimeofday time nanosleep clock_nanosleep "
	"clock_nanosleep_time64 alarm setitimer getitimer timer_settime timer_settime64 times getrusage "
	/* the process itself */
	"exit exit_group restart_syscall rt_sigaction rt_sigprocmask rt_sigreturn sigreturn sigaltstack getpid gettid "
	"getuid getuid32 geteuid geteuid32 getgid getgid32 getegid getegid32 getrandom sched_yield sched_getaffinity "
	"getcpu sysinfo uname ";

/* Also allowed with CONFINE_READER and CONFINE_SERVER.  Landlock decides which files they reach. */
static const char using_files[] =
	"open openat creat stat stat64 lstat lstat64 newfstatat fstatat64 statx statfs statfs64 fstatfs fstatfs64 "
	"access faccessat faccessat2 readlink readlinkat getdents getdents64 getcwd mkdir mkdirat rmdir unlink "
	"unlinkat link linkat utimensat utimensat_time64 ftruncate ftruncate64 fadvise64 fadvise64_64 "
	"arm_fadvise64_64 dup ";

/* Also allowed with CONFINE_SERVER. */
static const char serving[] =
	/* files */
	"rename renameat renameat2 chmod fchmod fchmodat fchown fchown32 umask memfd_create "
	/* their contents */
	"preadv preadv2 pwritev pwritev2 fsync fdatasync syncfs sync_file_range sync_file_range2 arm_sync_file_range "
	"msync mincore fallocate readahead copy_file_range sendfile sendfile64 flock "
	/* descriptors and events */
	"dup2 dup3 pipe pipe2 eventfd eventfd2 epoll_create epoll_create1 epoll_ctl epoll_wait "
	"epoll_pwait epoll_pwait2 select _newselect pselect6 pselect6_time64 timerfd_create timerfd_settime "
	"timerfd_settime64 timerfd_gettime timerfd_gettime64 "
	/* sockets */
	"socketpair bind listen accept accept4 connect getsockname getpeername getsockopt setsockopt sendmmsg "
	"recvmmsg recvmmsg_time64 "
	/* threads */
	"set_robust_list set_tid_address set_tls rseq prctl getpriority setpriority sched_getparam sched_getscheduler "
	"sched_setscheduler sched_get_priority_min sched_get_priority_max rt_sigpending rt_sigtimedwait "
	"rt_sigtimedwait_time64 rt_sigsuspend pause "
	/* the process itself */
	"getppid getgroups getgroups32 getresuid getresuid32 getresgid getresgid32 getrlimit ugetrlimit setrlimit "
	"wait4 waitid ";

/* Also allowed in a build with a sanitizer. */
static const char sanitizing[] =
	/* its reports, and the symbolizer */
	"ptrace clone fork vfork execve wait4 prctl arch_prctl prlimit64 getppid open openat stat newfstatat readlink "
	"readlinkat access getdents getdents64 pipe pipe2 dup2 dup3 fcntl fcntl64 ioctl set_tid_address set_robust_list "
	"rseq ";

struct filter {
	scmp_filter_ctx ctx;
	int error; /* negative errno of the first failure */
};

static bool is_in_force;

static void note(struct filter *f, int result)
{
	if (!f->error)
		f->error = result;
}

static void allow_all(struct filter *f, const char *names)
{
	for (size_t len; *names; names += len + 1) {
		char name[32];
		int call;

		len = strcspn(names, " ");
		(void)snprintf(name, sizeof(name), "%.*s", (int)len, names);
		call = seccomp_syscall_resolve_name(name);
		if (call != __NR_SCMP_ERROR)
			note(f, seccomp_rule_add(f->ctx, SCMP_ACT_ALLOW, call, 0));
	}
}

/* Allows a call if an argument of 32 bits has that value. */
static void allow_if(struct filter *f, int call, unsigned argument, uint32_t value)
{
	note(f, seccomp_rule_add(f->ctx, SCMP_ACT_ALLOW, call, 1,
				 SCMP_CMP(argument, SCMP_CMP_MASKED_EQ, UINT32_MAX, value)));
}

static void allow_computing(struct filter *f)
{
	allow_all(f, computing);
	allow_if(f, SCMP_SYS(kill), 0, (uint32_t)getpid());
	allow_if(f, SCMP_SYS(tgkill), 0, (uint32_t)getpid());
}

static void allow_using_files(struct filter *f)
{
	static const uint32_t ioctls[] = { FIONREAD, FIONBIO, FIOCLEX, TIOCOUTQ, TCGETS, SIOCGIFINDEX, SIOCGIFNAME };
	/* Not F_SETOWN, by which the kernel would signal another process. */
	static const uint32_t fcntls[] = { F_DUPFD,     F_DUPFD_CLOEXEC, F_GETFD,      F_SETFD,     F_GETFL,
					   F_SETFL,     F_GETLK,         F_SETLK,      F_SETLKW,    F_OFD_GETLK,
					   F_OFD_SETLK, F_OFD_SETLKW,    F_GETPIPE_SZ, F_SETPIPE_SZ };

	allow_all(f, using_files);
	if (CONFINE_HAS_SANITIZER) /* it may use the following calls with any arguments */
		return;
	for (size_t i = 0; i < COUNT(ioctls); i++)
		allow_if(f, SCMP_SYS(ioctl), 1, ioctls[i]);
	for (size_t i = 0; i < COUNT(fcntls); i++) {
		allow_if(f, SCMP_SYS(fcntl), 1, fcntls[i]);
		allow_if(f, SCMP_SYS(fcntl64), 1, fcntls[i]);
	}
}

static void allow_serving(struct filter *f)
{
	static const uint32_t families[] = { AF_UNIX, AF_INET, AF_INET6 };
#ifdef __s390__
	const unsigned clone_flags = 1;
#else
	const unsigned clone_flags = 0;
#endif

	allow_all(f, serving);
	for (size_t i = 0; i < COUNT(families); i++)
		allow_if(f, SCMP_SYS(socket), 0, families[i]);
	/* NETLINK_ROUTE is 0: the addresses of the interfaces, and their changes. */
	note(f, seccomp_rule_add(f->ctx, SCMP_ACT_ALLOW, SCMP_SYS(socket), 2, SCMP_A0(SCMP_CMP_EQ, AF_NETLINK),
				 SCMP_A2(SCMP_CMP_EQ, 0)));
	if (CONFINE_HAS_SANITIZER) /* it may use the following calls with any arguments */
		return;
	allow_if(f, SCMP_SYS(prlimit64), 0, 0);
	/* A filter cannot read the flags of clone3, so the C library must fall back to clone. */
	note(f, seccomp_rule_add(f->ctx, SCMP_ACT_ALLOW, SCMP_SYS(clone), 1,
				 SCMP_CMP(clone_flags, SCMP_CMP_MASKED_EQ, CLONE_THREAD, CLONE_THREAD)));
}

enum fail confine_calls(enum confine_profile profile, struct failure *why)
{
	struct filter f = { .ctx = seccomp_init(SCMP_ACT_ERRNO(ENOSYS)) };

	if (!f.ctx)
		return fail_with(why, FAIL_REFUSED, "seccomp is not available");
	note(&f, seccomp_attr_set(f.ctx, SCMP_FLTATR_API_SYSRAWRC, 1));
	note(&f, seccomp_attr_set(f.ctx, SCMP_FLTATR_CTL_TSYNC, 1));
	allow_computing(&f);
	if (profile != CONFINE_COMPUTE)
		allow_using_files(&f);
	if (profile == CONFINE_READER)
		allow_all(&f, "symlink symlinkat ");
	if (profile == CONFINE_SERVER)
		allow_serving(&f);
	if (CONFINE_HAS_SANITIZER)
		allow_all(&f, sanitizing);
	if (!f.error)
		f.error = seccomp_load(f.ctx);
	seccomp_release(f.ctx);
	if (f.error)
		return fail_errno(why, -f.error, "seccomp is not available");
	is_in_force = true;
	return FAIL_NONE;
}

bool confine_has_calls(void)
{
	return is_in_force;
}
