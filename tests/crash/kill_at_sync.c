/* tests/crash/kill_at_sync.c - for LD_PRELOAD: kills a node at a chosen commit.
 *
 * $KILL_AT_SYNC names a file whose length counts down at each fdatasync of the journal.  The call that makes it empty
 * is the last thing that the process does. */
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int counter = -1;

/* Before the node gives up its privileges. */
__attribute__((constructor)) static void open_counter(void)
{
	const char *path = getenv("KILL_AT_SYNC");

	if (path)
		counter = open(path, O_RDWR | O_CLOEXEC);
}

/* A spare segment, which a background thread fills under a temporary name, holds no commit. */
static bool is_journal(int fd)
{
	char link[64], path[PATH_MAX] = "";

	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return readlink(link, path, sizeof(path) - 1) > 0 && strstr(path, "/journal/") && !strstr(path, ".tmp");
}

/* Several threads sync the journal.  The lock keeps the others from committing between the last count and the kill. */
static void count_down(void)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	struct stat st;

	pthread_mutex_lock(&lock);
	if (fstat(counter, &st) == 0 && st.st_size > 0 && ftruncate(counter, st.st_size - 1) == 0 && st.st_size == 1)
		(void)kill(getpid(), SIGKILL);
	pthread_mutex_unlock(&lock);
}

int fdatasync(int fd)
{
	if (is_journal(fd))
		count_down();
	return (int)syscall(SYS_fdatasync, fd);
}
