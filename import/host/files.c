#include "import/host/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

static int open_within(struct host_plan *p, const char *root, const char *path)
{
	const struct fence fence = { .root = root };
	int fd, error;

	fence_set(root ? &fence : NULL);
	fd = fence_open(AT_FDCWD, path);
	error = errno;
	if (fd < 0 && error != ENOENT && error != ENOTDIR)
		host_error(p, path, "%s", fence_excludes(path) ? FENCE_OUTSIDE : g_strerror(error));
	fence_set(NULL);
	return fd;
}

static enum fail read_bytes(int fd, struct buf *out, struct failure *why)
{
	uint8_t piece[16384];
	ssize_t n;

	while ((n = read(fd, piece, sizeof(piece))) > 0) {
		buf_put(out, view_of(piece, (size_t)n));
		if (out->len > HOST_FILE_MAX)
			return fail_with(why, FAIL_REFUSED, "larger than %s", units_size(HOST_FILE_MAX).s);
	}
	return n < 0 ? fail_errno(why, errno, "cannot read it") : FAIL_NONE;
}

char *host_read(struct host_plan *p, const char *fence, const char *path)
{
	const int fd = open_within(p, fence, path);
	struct failure why;
	char *text = NULL;
	struct buf b;

	if (fd < 0)
		return NULL;
	buf_init(&b, SIZE_MAX);
	if (read_bytes(fd, &b, &why) == FAIL_NONE && text_decode(&b, TEXT_BY_LINE, &why) == FAIL_NONE)
		text = arena_str(&p->arena, buf_view(&b));
	else
		host_error(p, path, "%s", why.text);
	buf_finish(&b);
	(void)close(fd);
	return text;
}

char *host_read_required(struct host_plan *p, const char *path)
{
	if (access(path, F_OK) == 0)
		return host_read(p, NULL, path);
	host_error(p, path, "%s", g_strerror(errno));
	return NULL;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

GPtrArray *host_read_directory(struct host_plan *p, const char *fence, const char *path)
{
	const int fd = open_within(p, fence, path);
	DIR *d = fd < 0 ? NULL : fdopendir(fd);
	GPtrArray *names = host_list(p);
	const struct dirent *entry;

	if (!d) {
		if (fd >= 0)
			(void)close(fd);
		return names;
	}
	for (errno = 0; (entry = readdir(d)); errno = 0)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			g_ptr_array_add(names, host_text(p, "%s", entry->d_name));
	if (errno != 0)
		host_error(p, path, "%s", g_strerror(errno));
	(void)closedir(d);
	g_ptr_array_sort(names, compare_names);
	return names;
}

GHashTable *host_read_map(struct host_plan *p, const char *fence, const char *path, const char *separator)
{
	char *rest = host_read(p, fence, path), *line;
	GHashTable *map = host_map(p);

	while ((line = host_next_line(&rest))) {
		char *key = host_cut(&line, separator);

		if (!g_hash_table_contains(map, key))
			g_hash_table_insert(map, key, host_cut(&line, separator));
	}
	return map;
}

GPtrArray *host_sorted_keys(struct host_plan *p, GHashTable *map)
{
	GPtrArray *keys = host_list(p);
	GHashTableIter at;
	void *key;

	for (g_hash_table_iter_init(&at, map); g_hash_table_iter_next(&at, &key, NULL);)
		g_ptr_array_add(keys, key);
	g_ptr_array_sort(keys, compare_names);
	return keys;
}

/* Paths. ----------------------------------------------------------------------------------------------------------- */

char *host_path(struct host_plan *p, const char *directory, const char *name)
{
	return host_text(p, "%s%s%s", directory, g_str_has_suffix(directory, "/") ? "" : "/", name + strspn(name, "/"));
}

const char *host_rooted_path(struct host_plan *p, const char *root, const char *path)
{
	char *plain = g_canonicalize_filename(path, "/");

	path = host_path(p, root, plain);
	g_free(plain);
	return path;
}

const char *host_real_path(struct host_plan *p, const char *path)
{
	char real[PATH_MAX];

	return realpath(path, real) ? host_text(p, "%s", real) : path;
}

bool host_exists(const char *path)
{
	struct stat s;

	return lstat(path, &s) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

bool host_is_directory(const char *path)
{
	return g_file_test(path, G_FILE_TEST_IS_DIR);
}

/* Text. ------------------------------------------------------------------------------------------------------------ */

char *host_cut(char **rest, const char *separators)
{
	static char nothing[1];

	return *rest ? g_strstrip(strsep(rest, separators)) : nothing;
}

char *host_next_untrimmed_line(char **rest)
{
	while (*rest) {
		char *line = g_strchug(strsep(rest, "\n"));

		if (line[0] && line[0] != '#')
			return line;
	}
	return NULL;
}

char *host_next_line(char **rest)
{
	char *line = host_next_untrimmed_line(rest);

	return line ? g_strchomp(line) : NULL;
}

static char *end_of_item(char *at, const char *separators)
{
	bool is_quoted = false;
	unsigned braces = 0;

	for (; *at && (is_quoted || braces > 0 || !strchr(separators, *at)); at++)
		if (*at == '\\' && at[1])
			at++;
		else if (*at == '"')
			is_quoted = !is_quoted;
		else if (*at == '{' && !is_quoted)
			braces++;
		else if (*at == '}' && braces > 0)
			braces--;
	return at;
}

char *host_next_item(char **rest, const char *separators)
{
	while (*rest) {
		char *item = *rest, *end = end_of_item(item, separators);
		size_t len;

		*rest = *end ? end + 1 : NULL;
		*end = '\0';
		len = strlen(g_strstrip(item));
		if (len >= 2 && item[0] == '"' && item[len - 1] == '"') {
			item[len - 1] = '\0';
			item++;
		}
		if (item[0])
			return item;
	}
	return NULL;
}

char *host_unbrace(char *text)
{
	if (!text || text[0] != '{' || !g_str_has_suffix(text, "}"))
		return text;
	text[strlen(text) - 1] = '\0';
	return text + 1;
}

bool host_matches(const char *name, const char *patterns)
{
	char **all = g_strsplit(patterns, " ", 0);
	bool matches = false;

	for (char **at = all; *at && !matches; at++)
		matches = fnmatch(*at, name, 0) == 0;
	g_strfreev(all);
	return matches;
}

char *host_unfold(char *text)
{
	char *rest = text, *to = text;

	while (rest) {
		const bool continues = rest[0] == ' ' || rest[0] == '\t';
		const char *line = host_cut(&rest, "\n");
		const size_t len = strlen(line);

		if (len == 0 || line[0] == '#')
			continue;
		if (to > text)
			*to++ = continues ? ' ' : '\n';
		memmove(to, line, len + 1);
		to += len;
	}
	if (to)
		*to = '\0';
	return text;
}
