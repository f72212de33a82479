#include "mime/cache_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/banned.h"

#define VERSION     "PHC9"
#define BOOT_ID_LEN 36u

static const char *const names[] = { "mark", "mark.new", "records", "data.mdb", "lock.mdb" };

struct cache_mark {
	char s[128];
};

struct cache_path cache_file(const char *folder, const char *name)
{
	struct cache_path p;

	(void)snprintf(p.s, sizeof(p.s), "%s/%s", folder, name);
	return p;
}

void cache_remove_files(const char *folder)
{
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		(void)unlink(cache_file(folder, names[i]).s);
}

size_t cache_largest_file(const char *folder)
{
	off_t largest = 0;
	struct stat st;

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (stat(cache_file(folder, names[i]).s, &st) == 0 && st.st_size > largest)
			largest = st.st_size;
	return (size_t)largest;
}

/* Reads the start of a file as a string, which is empty after a failure. */
static struct cache_mark read_text(const char *path)
{
	struct cache_mark text = { 0 };
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return text;
	if (read(fd, text.s, sizeof(text.s) - 1) < 0)
		text.s[0] = '\0';
	close(fd);
	return text;
}

static struct cache_mark clean_mark(const struct stat *data)
{
	struct cache_mark m;

	(void)snprintf(m.s, sizeof(m.s), VERSION " clean %jd %jd %ld\n", (intmax_t)data->st_size,
		       (intmax_t)data->st_mtim.tv_sec, data->st_mtim.tv_nsec);
	return m;
}

static struct cache_mark open_mark(void)
{
	struct cache_mark m;

	(void)snprintf(m.s, sizeof(m.s), VERSION " open %.*s\n", (int)BOOT_ID_LEN,
		       read_text("/proc/sys/kernel/random/boot_id").s);
	return m;
}

enum cache_trust cache_read_mark(const char *folder)
{
	struct cache_mark found = read_text(cache_file(folder, "mark").s);
	struct stat data;

	if (stat(cache_file(folder, "data.mdb").s, &data) != 0)
		return TRUST_NOTHING_THERE;
	if (strcmp(found.s, clean_mark(&data).s) == 0)
		return TRUST_FULLY;
	return strcmp(found.s, open_mark().s) == 0 && strlen(found.s) > BOOT_ID_LEN ? TRUST_AFTER_READING : TRUST_NONE;
}

static bool sync_folder(const char *folder)
{
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool done = fd >= 0 && fsync(fd) == 0;

	if (fd >= 0)
		close(fd);
	return done;
}

static bool put_mark(const char *folder, struct cache_mark mark)
{
	struct cache_path fresh = cache_file(folder, "mark.new");
	int fd = open(fresh.s, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, CACHE_FILE_MODE);
	size_t len = strlen(mark.s);
	bool done = fd >= 0 && write(fd, mark.s, len) == (ssize_t)len && fsync(fd) == 0;
	int error = errno;

	if (fd >= 0)
		close(fd);
	errno = error;
	return done && rename(fresh.s, cache_file(folder, "mark").s) == 0 && sync_folder(folder);
}

bool cache_mark_open(const char *folder)
{
	return put_mark(folder, open_mark());
}

bool cache_mark_clean(const char *folder)
{
	struct stat data;

	return stat(cache_file(folder, "data.mdb").s, &data) == 0 && put_mark(folder, clean_mark(&data));
}
