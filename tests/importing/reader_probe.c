/* tests/importing/reader_probe.c - LD_PRELOAD: acts as a bug in a reader of an old host would, when the process opens a
 * directory that ends in $PROBE_AT.  With $PROBE_CRASH it dies.  Otherwise it prints what it can do with the files
 * $PROBE_NODE and $PROBE_OTHER. */
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define REAL(function) ((__typeof__(&(function)))dlsym(RTLD_NEXT, #function))

static const char *word_if(int result, const char *word)
{
	return result >= 0 ? word : "";
}

static void probe(const char *path)
{
	const char *at = secure_getenv("PROBE_AT"), *node = secure_getenv("PROBE_NODE"),
		   *other = secure_getenv("PROBE_OTHER");

	if (!at || !node || !other || strlen(path) < strlen(at) || strcmp(path + strlen(path) - strlen(at), at) != 0)
		return;
	if (secure_getenv("PROBE_CRASH"))
		(void)raise(SIGKILL);
	(void)dprintf(STDERR_FILENO, "probe:%s%s%s%s%s\n", word_if(open(node, O_RDONLY | O_CLOEXEC), " read-node"),
		      word_if(open(other, O_RDONLY | O_CLOEXEC), " read-other"),
		      word_if(open(other, O_WRONLY | O_CLOEXEC), " write"), word_if(chmod(other, 0600), " chmod"),
		      word_if(socket(AF_UNIX, SOCK_STREAM, 0), " socket"));
}

DIR *opendir(const char *name)
{
	probe(name);
	return REAL(opendir)(name);
}

DIR *fdopendir(int fd)
{
	char link[32], path[4096] = "";

	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	if (readlink(link, path, sizeof(path) - 1) > 0)
		probe(path);
	return REAL(fdopendir)(fd);
}
