/* msgtrace/stream.c - the entries of one kind (stream.h). */
#include "msgtrace/stream.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "msgtrace/file.h"

#include "lib/base/banned.h"

#define FILE_MIN   (16u << 10) /* bytes at which a new file is begun, at least … */
#define FILE_MAX   (16u << 20) /* … and at most: a purge rewrites a file, in memory */
#define FILES_EACH 8u          /* of a full stream, so that deleting one loses little */
#define FREE_MIN   (8u << 20)  /* bytes of the disk that are left to the store, which needs them to delete mail */

static const struct {
	const char *prefix;
	unsigned eighths;
} kinds[MSGTRACE_KINDS] = {
	[MSGTRACE_KIND_MAIL] = { "mail-", 6 },
	[MSGTRACE_KIND_REFUSED] = { "refused-", 1 },
	[MSGTRACE_KIND_STRAY] = { "stray-", 1 },
};

enum msgtrace_kind msgtrace_kind_of(const struct msgtrace_entry *entry)
{
	if ((entry->outcome != MSGTRACE_REFUSED && entry->outcome != MSGTRACE_GREYLISTED) || entry->account.len > 0)
		return MSGTRACE_KIND_MAIL;
	return entry->user.len > 0 ? MSGTRACE_KIND_REFUSED : MSGTRACE_KIND_STRAY;
}

uint64_t msgtrace_share(enum msgtrace_kind kind, uint64_t total)
{
	return total / 8 * kinds[kind].eighths;
}

void msgtrace_streams_init(struct msgtrace_stream streams[MSGTRACE_KINDS], const char *data, bool is_read_only)
{
	for (enum msgtrace_kind k = 0; k < MSGTRACE_KINDS; k++)
		streams[k] = (struct msgtrace_stream){ .data = data, .kind = k, .is_read_only = is_read_only };
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

struct stream_path {
	char s[PATH_MAX];
};

struct stream_files {
	struct stream_file {
		uint64_t number, bytes;
	} *at; /* oldest first */
	size_t n;
	uint64_t bytes;
};

static struct stream_path directory_of(const struct msgtrace_stream *s)
{
	struct stream_path path;

	(void)snprintf(path.s, sizeof(path.s), "%s/trace", s->data);
	return path;
}

static struct stream_path path_of(const struct msgtrace_stream *s, uint64_t number)
{
	struct stream_path path;

	(void)snprintf(path.s, sizeof(path.s), "%s/trace/%s%llu", s->data, kinds[s->kind].prefix,
		       (unsigned long long)number);
	return path;
}

static int by_number(const void *a, const void *b)
{
	const struct stream_file *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

static void add_file(const struct msgtrace_stream *s, struct view name, struct stream_files *files)
{
	const struct view prefix = view_str(kinds[s->kind].prefix);
	uint64_t number;
	struct stat st;

	if (!view_starts(name, prefix) || !view_decimal(view_from(name, prefix.len), INT64_MAX, &number) ||
	    stat(path_of(s, number).s, &st) != 0)
		return;
	files->at = mem_grow(files->at, files->n + 1, sizeof(files->at[0]));
	files->at[files->n++] = (struct stream_file){ number, (uint64_t)st.st_size };
	files->bytes += (uint64_t)st.st_size;
}

/* The caller frees out->at, also after a failure. */
static enum fail list_files(const struct msgtrace_stream *s, struct stream_files *out, struct failure *why)
{
	DIR *dir = opendir(directory_of(s).s);

	*out = (struct stream_files){ 0 };
	if (!dir && (errno == ENOENT || errno == ENOTDIR))
		return FAIL_NONE;
	if (!dir)
		return fail_errno(why, errno, "cannot read %s/trace", s->data);
	for (const struct dirent *e; (e = readdir(dir));)
		add_file(s, view_str(e->d_name), out);
	(void)closedir(dir);
	if (out->n > 0)
		qsort(out->at, out->n, sizeof(out->at[0]), by_number);
	return FAIL_NONE;
}

/* `why` says what is wrong with the file. */
static enum fail discard(const char *path, struct failure *why)
{
	log_say(LOG_WARN, "trace-discarded", "error", why->text, "meaning",
		"the trace entries in this file are lost; mail is not affected", NULL);
	return msgtrace_file_delete(path, why);
}

enum fail msgtrace_stream_trim(struct msgtrace_stream *s, uint64_t bound, struct failure *why)
{
	struct stream_files files;
	enum fail f = list_files(s, &files, why);

	for (size_t i = 0; i < files.n && (files.bytes > bound || bound == 0) && f == FAIL_NONE; i++) {
		f = msgtrace_file_delete(path_of(s, files.at[i].number).s, why);
		files.bytes -= files.at[i].bytes;
	}
	mem_free(files.at);
	return f;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static void release(struct msgtrace_stream *s, struct msgtrace_copy *c)
{
	DL_DELETE(s->pending, c);
	s->released += c->size;
	mem_free(c);
}

void msgtrace_stream_drop_pending(struct msgtrace_stream *s)
{
	while (s->pending)
		release(s, s->pending);
}

static enum fail prepare_directory(const struct msgtrace_stream *s, struct failure *why)
{
	struct statvfs disk;

	if (statvfs(s->data, &disk) == 0 && disk.f_blocks > 0 && (uint64_t)disk.f_bavail * disk.f_frsize < FREE_MIN)
		return fail_with(why, FAIL_FULL, "the disk of %s is full", s->data);
	if (mkdir(directory_of(s).s, 0700) != 0 && errno != EEXIST)
		return fail_errno(why, errno, "cannot create %s/trace", s->data);
	return FAIL_NONE;
}

/* Returns the size in bytes at which a new file is begun. */
static uint64_t file_limit(uint64_t bound)
{
	const uint64_t share = bound / FILES_EACH;

	if (share < FILE_MIN)
		return FILE_MIN;
	return share < FILE_MAX ? share : FILE_MAX;
}

/* Writes what fits into the newest file, or begins the next. */
static enum fail write_some(struct msgtrace_stream *s, uint64_t bound, struct failure *why)
{
	const uint64_t limit = file_limit(bound);
	struct stream_file newest = { .number = 1 };
	struct stream_files files;
	enum fail f = list_files(s, &files, why);
	size_t n = 0;

	if (files.n > 0)
		newest = files.at[files.n - 1];
	mem_free(files.at);
	if (newest.bytes >= limit)
		newest = (struct stream_file){ .number = newest.number + 1 };
	if (f == FAIL_NONE)
		f = msgtrace_file_append(path_of(s, newest.number).s, s->pending, limit - newest.bytes, &n, why);
	if (f == FAIL_CORRUPT && newest.bytes > 0)
		return discard(path_of(s, newest.number).s, why);
	while (n-- > 0)
		release(s, s->pending);
	return f == FAIL_NONE ? msgtrace_stream_trim(s, bound, why) : f;
}

enum fail msgtrace_stream_write(struct msgtrace_stream *s, uint64_t bound, struct failure *why)
{
	enum fail f = s->pending ? prepare_directory(s, why) : FAIL_NONE;

	while (s->pending && f == FAIL_NONE)
		f = write_some(s, bound, why);
	return f;
}

/* Scanning and removing. ------------------------------------------------------------------------------------------- */

static void scan_pending(const struct msgtrace_stream *s, struct msgtrace_selector *selector)
{
	const struct msgtrace_copy *c = s->pending;

	if (!c)
		return;
	do {
		c = c->prev; /* the head's `prev` is the newest */
		(void)msgtrace_offer(selector, &c->entry);
	} while (c != s->pending);
}

enum fail msgtrace_stream_scan(struct msgtrace_stream *s, struct msgtrace_selector *selector, struct failure *why)
{
	struct stream_files files;
	enum fail result = list_files(s, &files, why);

	scan_pending(s, selector);
	for (size_t i = files.n; i-- > 0 && selector->room > 0;) {
		const struct stream_path path = path_of(s, files.at[i].number);
		struct failure trouble;
		enum fail f = msgtrace_file_scan(path.s, selector, &trouble);

		if (f != FAIL_NONE)
			result = fail_with(why, f, "%s", trouble.text);
		if (f == FAIL_CORRUPT && !s->is_read_only)
			(void)discard(path.s, &trouble);
	}
	mem_free(files.at);
	return result;
}

enum fail msgtrace_stream_remove(struct msgtrace_stream *s, struct msgtrace_selector *selector, bool at_any_cost,
				 struct failure *why)
{
	struct stream_files files;
	enum fail result = list_files(s, &files, why);

	for (struct msgtrace_copy *c = s->pending, *next; c; c = next) {
		next = c->next;
		if (msgtrace_offer(selector, &c->entry))
			release(s, c);
	}
	for (size_t i = 0; i < files.n; i++) {
		const struct stream_path path = path_of(s, files.at[i].number);
		struct failure trouble;
		enum fail f = msgtrace_file_remove(path.s, selector, &trouble);

		if (f == FAIL_CORRUPT || (f == FAIL_FULL && at_any_cost))
			f = discard(path.s, &trouble);
		if (f != FAIL_NONE)
			result = fail_with(why, f, "%s", trouble.text);
	}
	mem_free(files.at);
	return result;
}
