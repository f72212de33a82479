#include "import/collections/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <unistd.h>

#include "ical/files.h"
#include "import/sources/decompress.h"
#include "import/sources/fence.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

#define PIECE_LEN (64u << 10)

struct file_search {
	struct collection_sink *sink;
	enum collection_files wanted;
	unsigned n_found;
	struct buf text; /* of the current file */
};

/* Names. ----------------------------------------------------------------------------------------------------------- */

static struct view after_last(struct view text, uint8_t sign)
{
	size_t at = text.len;

	while (at > 0 && text.at[at - 1] != sign)
		at--;
	return view_from(text, at);
}

bool collection_file_has_suffix(struct view name, bool is_calendar)
{
	const struct view suffix = after_last(name, '.');

	return suffix.len < name.len && ical_is_any(suffix, is_calendar ? "ics ical" : "vcf vcard");
}

/* Returns what follows the directory Takeout; empty if the path has none. */
static struct view within_takeout(struct view path)
{
	while (path.len > 0 && !view_equal(view_cut(&path, '/'), VIEW("Takeout")))
		;
	return path;
}

/* The products' names are translated, but each spelling of Drive, with the user's own files, has that word. */
bool collection_file_is_from_takeout(struct view path)
{
	struct view rest = within_takeout(path);
	const struct view product = view_cut(&rest, '/');
	const bool is_in_group = view_find(rest, 0, '/') < rest.len;

	return view_search(product, 0, VIEW("Drive")) == SIZE_MAX && collection_file_has_suffix(rest, !is_in_group);
}

static bool is_wanted(const struct file_search *s, struct view path)
{
	if (view_starts(after_last(path, '/'), VIEW(".")))
		return false;
	if (s->wanted == FILES_OF_TAKEOUT)
		return collection_file_is_from_takeout(path);
	return collection_file_has_suffix(path, s->wanted == FILES_ICS) &&
	       (within_takeout(path).len == 0 || collection_file_is_from_takeout(path));
}

/* One file. -------------------------------------------------------------------------------------------------------- */

static int open_or_omit(struct collection_sink *s, const char *path)
{
	const int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : fence_open(AT_FDCWD, path), error = errno;

	if (fd < 0)
		collection_sink_omit(s, true, "%s: %s", path, fence_excludes(path) ? FENCE_OUTSIDE : g_strerror(error));
	return fd;
}

static bool check_size(struct collection_sink *s, const char *path, const struct buf *text)
{
	if (text->len > COLLECTION_FILE_MAX)
		collection_sink_omit(s, true, "%s: it is larger than %s", path, units_size(COLLECTION_FILE_MAX).s);
	return text->len <= COLLECTION_FILE_MAX;
}

static bool load(struct collection_sink *s, const char *path, int fd, struct buf *out)
{
	ssize_t n = 0;

	buf_clear(out);
	while (out->len <= COLLECTION_FILE_MAX && (n = read(fd, buf_reserve(out, PIECE_LEN), PIECE_LEN)) > 0)
		out->len += (size_t)n;
	if (n < 0)
		collection_sink_omit(s, true, "%s: %s", path, g_strerror(errno));
	return n >= 0 && check_size(s, path, out);
}

bool collection_file_load(struct collection_sink *s, const char *path, struct buf *out)
{
	const int fd = open_or_omit(s, path);
	const bool is_loaded = fd >= 0 && load(s, path, fd, out);

	if (fd >= 0)
		(void)close(fd);
	return is_loaded;
}

/* Google names a user's main calendar by the address, and Outlook marks it. */
static void describe_calendar(struct view text, struct arena *arena, struct source_collection *c)
{
	c->title = ical_file_property(text, "X-WR-CALNAME", arena);
	if (c->title.len == 0)
		c->title = ical_file_property(text, "NAME", arena);
	c->owner = ical_file_owner(text, arena);
	if ((view_find(c->title, 0, '@') < c->title.len && view_find(c->title, 0, ' ') == c->title.len) ||
	    ical_is(ical_file_property(text, "X-PRIMARY-CALENDAR", arena), "TRUE"))
		c->title = VIEW_NONE;
	c->color = ical_file_property(text, "X-APPLE-CALENDAR-COLOR", arena);
}

static enum fail put_text(struct file_search *s, const char *path, struct failure *why)
{
	struct source_collection c = { .is_calendar = s->wanted == FILES_OF_TAKEOUT
							      ? collection_file_has_suffix(view_str(path), true)
							      : s->wanted == FILES_ICS };
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	ical_file_decode(&s->text);
	if (c.is_calendar)
		describe_calendar(buf_view(&s->text), &arena, &c);
	f = collection_sink_put_file(s->sink, &c, path, buf_view(&s->text), why);
	arena_finish(&arena);
	return f;
}

/* Archives. -------------------------------------------------------------------------------------------------------- */

static enum fail load_member(struct unpacker *u, struct buf *out, struct failure *why)
{
	struct view piece;
	enum fail f = FAIL_NONE;

	buf_clear(out);
	while (out->len <= COLLECTION_FILE_MAX && (f = unpacker_read(u, &piece, why)) == FAIL_NONE && piece.len > 0)
		buf_put(out, piece);
	return f;
}

static enum fail read_archive(struct file_search *s, const char *path, int fd, struct failure *why)
{
	struct unpacker *u = NULL;
	struct unpacker_member member;
	struct failure damage;
	enum fail f = FAIL_NONE, next = unpacker_open(fd, path, PACKING_ARCHIVE, &u, &damage);

	while (f == FAIL_NONE && next == FAIL_NONE && (next = unpacker_next(u, &member, &damage)) == FAIL_NONE) {
		char *origin;

		if (member.is_link || (member.name.len > 0 && !is_wanted(s, member.name)))
			continue;
		s->n_found++;
		origin = g_strdup_printf("%s%s%.*s", path, member.name.len > 0 ? "/" : "", VIEW_FMT(member.name));
		next = load_member(u, &s->text, &damage);
		if (next == FAIL_NONE && check_size(s->sink, origin, &s->text))
			f = put_text(s, origin, why);
		g_free(origin);
	}
	if (next != FAIL_NONE && next != FAIL_NOTFOUND)
		collection_sink_omit(s->sink, true, "%s", damage.text);
	unpacker_close(&u);
	return f;
}

static enum fail read_file(struct file_search *s, const char *path, struct failure *why)
{
	const int fd = open_or_omit(s->sink, path);
	uint8_t head[512];
	const ssize_t n = fd < 0 ? -1 : pread(fd, head, sizeof(head), 0);
	const bool is_packed = n > 0 && packing_of(view_of(head, (size_t)n)) != PACKING_NONE;
	enum fail f = FAIL_NONE;

	s->n_found += !is_packed;
	if (fd < 0)
		return FAIL_NONE;
	if (is_packed)
		f = read_archive(s, path, fd, why);
	else if (load(s->sink, path, fd, &s->text))
		f = put_text(s, path, why);
	(void)close(fd);
	return f;
}

/* Directories. ----------------------------------------------------------------------------------------------------- */

static int by_path(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

char **collection_file_list(struct collection_sink *s, const char *path)
{
	const int fd = open_or_omit(s, path);
	DIR *directory = fd < 0 ? NULL : fdopendir(fd);
	GPtrArray *paths = g_ptr_array_new();
	const struct dirent *entry;

	if (fd >= 0 && !directory) {
		collection_sink_omit(s, true, "%s: %s", path, g_strerror(errno));
		(void)close(fd);
	}
	while (directory && (entry = readdir(directory)))
		if (entry->d_name[0] != '.')
			g_ptr_array_add(paths, g_build_filename(path, entry->d_name, NULL));
	if (directory)
		(void)closedir(directory);
	g_ptr_array_sort(paths, by_path);
	g_ptr_array_add(paths, NULL);
	return (char **)g_ptr_array_free(paths, false);
}

/* NOLINTNEXTLINE(misc-no-recursion): it follows no link, and PATH_MAX bounds it */
static enum fail read_directory(struct file_search *s, const char *path, struct failure *why)
{
	char **paths = collection_file_list(s->sink, path);
	enum fail f = FAIL_NONE;

	for (char **p = paths; *p && f == FAIL_NONE; p++)
		if (!g_file_test(*p, G_FILE_TEST_IS_DIR))
			f = is_wanted(s, view_str(*p)) ? read_file(s, *p, why) : FAIL_NONE;
		else if (g_file_test(*p, G_FILE_TEST_IS_SYMLINK))
			collection_sink_omit(s->sink, false, "%s: a link to a directory, which is not followed", *p);
		else
			f = read_directory(s, *p, why);
	g_strfreev(paths);
	return f;
}

enum fail collection_files_read(struct collection_sink *s, const char *path, enum collection_files wanted,
				struct failure *why)
{
	struct file_search search = { s, wanted };
	enum fail f;

	buf_init(&search.text, SIZE_MAX);
	f = g_file_test(path, G_FILE_TEST_IS_DIR) ? read_directory(&search, path, why) : read_file(&search, path, why);
	if (search.n_found == 0)
		collection_sink_omit(s, true, "%s: it has no %s files", path, wanted == FILES_VCF ? ".vcf" : ".ics");
	buf_finish(&search.text);
	return f;
}
