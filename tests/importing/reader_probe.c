/* tests/importing/reader_probe.c - LD_PRELOAD: acts as a bug in a reader of an old host would, when the process opens a
 * directory that ends in $PROBE_AT.  With $PROBE_CRASH it dies.  Otherwise it prints what it can do with the files
 * $PROBE_NODE and $PROBE_OTHER, and whether it has inherited the text that $PROBE_REVERSED spells backwards. */
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define REAL(function) ((__typeof__(&(function)))dlsym(RTLD_NEXT, #function))

#define REGION_MAX (128l << 20) /* bytes; a larger one is a sanitizer's shadow */

static bool has_secret;

static bool has_reversed(const char *at, const char *end, const char *reversed)
{
	const size_t len = strlen(reversed);

	for (; len <= (size_t)(end - at); at++) {
		size_t same = 0;

		while (same < len && at[same] == reversed[len - 1 - same])
			same++;
		if (same == len)
			return true;
	}
	return false;
}

/* Runs after each fork, because a confined process cannot list its memory. */
static void search_memory(void)
{
	const char *reversed = secure_getenv("PROBE_REVERSED");
	FILE *maps = reversed ? fopen("/proc/self/maps", "re") : NULL;
	char line[4096], rights[5];
	void *start, *end;

	while (maps && fgets(line, sizeof(line), maps))
		if (sscanf(line, "%p-%p %4s", &start, &end, rights) == 3 && strcmp(rights, "rw-p") == 0 &&
		    (char *)end - (char *)start <= REGION_MAX)
			has_secret |= has_reversed(start, end, reversed);
	if (maps)
		(void)fclose(maps);
}

__attribute__((constructor)) static void watch_forks(void)
{
	(void)pthread_atfork(NULL, NULL, search_memory);
}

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
	(void)dprintf(STDERR_FILENO, "probe:%s%s%s%s%s%s\n", word_if(open(node, O_RDONLY | O_CLOEXEC), " read-node"),
		      word_if(open(other, O_RDONLY | O_CLOEXEC), " read-other"),
		      word_if(open(other, O_WRONLY | O_CLOEXEC), " write"), word_if(chmod(other, 0600), " chmod"),
		      word_if(socket(AF_UNIX, SOCK_STREAM, 0), " socket"), has_secret ? " secret" : "");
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
