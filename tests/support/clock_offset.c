/* tests/support/clock_offset.c - advances clocks by the seconds given in a file, for a node started with LD_PRELOAD
 * (clock_offset.py) or for all programs of a machine (office/clock.py).  The file has three offsets: for the wall
 * clock, for timeouts, and for the time since boot.  If the second is 0, waits take their normal time, as on a machine
 * that was suspended.  Changing only the first simulates setting the clock. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define OF_THE_MACHINE "/usr/lib/later/ahead"
#define UPTIME_MAX_S   (1 << 30)          /* larger values are wall-clock times */
#define LOOK_NS        INT64_C(250000000) /* poll interval for offset changes */
#define SECOND_NS      INT64_C(1000000000)

struct ahead {
	int64_t day_s, waits_s, boot_s;
};

static const volatile struct ahead *ahead;

__attribute__((constructor)) static void open_file(void)
{
	const char *path = getenv("LATER_FILE");
	int fd = open(path ? path : OF_THE_MACHINE, O_RDONLY | O_CLOEXEC);
	void *at = mmap(NULL, sizeof(*ahead), PROT_READ, MAP_SHARED, fd, 0);

	if (at == MAP_FAILED)
		abort();
	(void)close(fd);
	ahead = at;
}

int clock_gettime(clockid_t id, struct timespec *now)
{
	int failed = (int)syscall(SYS_clock_gettime, id, now);

	if (!failed && ahead && id == CLOCK_REALTIME)
		now->tv_sec += ahead->day_s;
	else if (!failed && ahead && id == CLOCK_MONOTONIC)
		now->tv_sec += ahead->waits_s;
	else if (!failed && ahead && id == CLOCK_BOOTTIME)
		now->tv_sec += ahead->boot_s;
	return failed;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone)
{
	struct timespec t;

	(void)zone;
	(void)clock_gettime(CLOCK_REALTIME, &t);
	now->tv_sec = t.tv_sec;
	now->tv_usec = t.tv_nsec / 1000;
	return 0;
}

time_t time(time_t *at)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_REALTIME, &t);
	if (at)
		*at = t.tv_sec;
	return t.tv_sec;
}

/* Converts a deadline on the program's offset clock to kernel time. */
static struct timespec for_kernel(clockid_t id, const struct timespec *end)
{
	struct timespec t = *end;

	if (ahead)
		t.tv_sec -= id == CLOCK_REALTIME ? ahead->day_s : id == CLOCK_MONOTONIC ? ahead->waits_s : 0;
	return t;
}

/* Python uses this call to sleep. */
int clock_nanosleep(clockid_t id, int flags, const struct timespec *time, struct timespec *rest)
{
	struct timespec t = flags & TIMER_ABSTIME ? for_kernel(id, time) : *time;

	return syscall(SYS_clock_nanosleep, id, flags, &t, rest) ? errno : 0;
}

/* Python uses this call to wait for another thread. */
int sem_clockwait(sem_t *restrict sem, clockid_t id, const struct timespec *restrict end)
{
	int (*wait)(sem_t *, clockid_t, const struct timespec *);
	struct timespec t = for_kernel(id, end);

	*(void **)&wait = dlsym(RTLD_NEXT, "sem_clockwait");
	return wait(sem, id, &t);
}

static int64_t in_ns(const struct timespec *t)
{
	return t->tv_sec * SECOND_NS + t->tv_nsec;
}

/* The kernel does not see the offsets, so wait only for a short slice.  Its end is a spurious wake-up: waiting again
 * here would lose a signal that came just then. */
int pthread_cond_timedwait(pthread_cond_t *restrict change, pthread_mutex_t *restrict lock,
			   const struct timespec *restrict end)
{
	clockid_t id = end->tv_sec < UPTIME_MAX_S ? CLOCK_MONOTONIC : CLOCK_REALTIME;
	struct timespec now, look;
	int64_t left, until;
	int error;

	(void)clock_gettime(id, &now);
	left = in_ns(end) - in_ns(&now);
	(void)syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &look);
	until = in_ns(&look) + (left < 0 ? 0 : left < LOOK_NS ? left : LOOK_NS);
	look = (struct timespec){ .tv_sec = until / SECOND_NS, .tv_nsec = until % SECOND_NS };
	error = pthread_cond_clockwait(change, lock, CLOCK_MONOTONIC, &look);
	return error == ETIMEDOUT && left > LOOK_NS ? 0 : error;
}
