#include "local/unpack.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/mem.h"

#include "base/banned.h"

#define BLOCK 512u
#define PIECE (64u << 10)

struct unpacking {
	enum unpack_how how;
	char *path;      /* for words */
	char *file_name; /* of a single file, in … */
	int top;         /* … this folder; -1: standard output */
	bool made;       /* the folder is ours */
	int in;          /* the archive */
	char *part;      /* name of a file in `top` while it is being written */
	int file;        /* … which is open; -1: none */
	int64_t time;    /* that it gets */
	char *name;      /* … and its name; NULL: file_name */
	uint8_t piece[PIECE];
};

/* The place. ------------------------------------------------------------------------------------------------------- */

static bool is_empty(int folder)
{
	int fd = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
	const struct dirent *e;
	bool empty = d != NULL;

	while (empty && (e = readdir(d)))
		empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0;
	if (d)
		(void)closedir(d);
	return empty;
}

static enum fail open_folder(struct unpacking *u, struct failure *why)
{
	u->made = mkdir(u->path, 0700) == 0;
	if (!u->made && errno != EEXIST)
		return fail_errno(why, errno, "cannot make %s", u->path);
	u->top = open(u->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (u->top < 0)
		return fail_errno(why, errno, "cannot open %s", u->path);
	u->part = mem_str(VIEW(".part"));
	if (!is_empty(u->top))
		return fail_with(why, FAIL_EXISTS, "%s is not empty: name a new folder", u->path);
	return FAIL_NONE;
}

/* Opens the folder that the file will be in. */
static enum fail open_place(struct unpacking *u, struct failure *why)
{
	char *slash = strrchr(u->path, '/');
	struct view above = slash ? view_of(u->path, (size_t)(slash - u->path) + 1) : VIEW(".");
	char *folder = mem_str(above);
	struct stat st;
	size_t len = strlen(u->path) + sizeof(".part");
	enum fail f = FAIL_NONE;

	u->file_name = mem_str(view_str(slash ? slash + 1 : u->path));
	u->part = mem_alloc(len);
	(void)snprintf(u->part, len, "%s.part", u->file_name);
	u->top = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (u->top < 0)
		f = fail_errno(why, errno, "cannot open %s", folder);
	else if (u->file_name[0] == '\0' || fstatat(u->top, u->file_name, &st, AT_SYMLINK_NOFOLLOW) == 0)
		f = fail_with(why, FAIL_EXISTS, "%s exists already: name a new file", u->path);
	mem_free(folder);
	return f;
}

enum fail unpack_begin(const char *path, enum unpack_how how, struct unpacking **out, struct failure *why)
{
	bool is_file = how == UNPACK_ONE || how == UNPACK_TAR;
	struct unpacking *u;
	enum fail f = FAIL_NONE;

	if (strcmp(path, "-") == 0 && !is_file)
		return fail_with(why, FAIL_REFUSED, "several mailboxes need a folder: name one, or add --folder NAME");
	u = mem_zalloc(sizeof(*u));
	*u = (struct unpacking){ .how = how, .path = mem_str(view_str(path)), .top = -1, .in = -1, .file = -1 };
	if (strcmp(path, "-") != 0)
		f = is_file ? open_place(u, why) : open_folder(u, why);
	if (f == FAIL_NONE)
		*out = u;
	else
		unpack_end(&u);
	return f;
}

void unpack_end(struct unpacking **u)
{
	struct unpacking *ours = *u;

	*u = NULL;
	if (!ours)
		return;
	if (ours->file >= 0 && ours->top >= 0) {
		(void)close(ours->file);
		(void)unlinkat(ours->top, ours->part, 0);
	}
	if (ours->top >= 0)
		(void)close(ours->top);
	if (ours->made)
		(void)rmdir(ours->path); /* unless there is something in it */
	mem_free(ours->name);
	mem_free(ours->part);
	mem_free(ours->file_name);
	mem_free(ours->path);
	mem_free(ours);
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

/* A name of ours: relative, without "..", made of parts that say something. */
static bool is_safe(struct view name)
{
	while (name.len > 0) {
		struct view part = view_cut(&name, '/');

		if (part.len == 0 || view_equal(part, VIEW(".")) || view_equal(part, VIEW("..")))
			return false;
	}
	return true;
}

/* Opens the folder that `name` is in, and makes it if it is not there; *last: the rest of the name. */
static int open_above(const struct unpacking *u, struct view name, struct view *last)
{
	int folder = openat(u->top, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct view rest = name;

	while (folder >= 0) {
		struct view part = view_cut(&rest, '/');
		char *text;
		int below = -1;

		*last = part;
		if (rest.len == 0)
			break;
		text = mem_str(part);
		if (mkdirat(folder, text, 0700) == 0 || errno == EEXIST)
			below = openat(folder, text, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		(void)close(folder);
		mem_free(text);
		folder = below;
	}
	return folder;
}

static enum fail make_folder(const struct unpacking *u, struct view name, struct failure *why)
{
	struct view last = VIEW_NONE;
	int above = open_above(u, name, &last);
	char *text = mem_str(last);
	enum fail f = FAIL_NONE;

	if (above < 0 || (mkdirat(above, text, 0700) < 0 && errno != EEXIST))
		f = fail_errno(why, errno, "cannot make %s/%.*s", u->path, VIEW_FMT(view_head(name, 200)));
	if (above >= 0)
		(void)close(above);
	mem_free(text);
	return f;
}

static enum fail begin_file(struct unpacking *u, struct view name, struct failure *why)
{
	if (u->top < 0) {
		u->file = STDOUT_FILENO;
		return FAIL_NONE;
	}
	u->file = openat(u->top, u->part, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (u->file < 0)
		return fail_errno(why, errno, "cannot write %s for %s", u->part, u->path);
	if (!u->file_name)
		u->name = mem_str(name);
	return FAIL_NONE;
}

/* The file is whole: gives it its time and its name. */
static enum fail end_file(struct unpacking *u, struct failure *why)
{
	const struct timespec times[2] = { { .tv_sec = u->time }, { .tv_sec = u->time } };
	const char *name = u->name ? u->name : u->file_name;
	int file = u->file, above = u->top;
	struct view last = VIEW_NONE;
	char *text;
	enum fail f = FAIL_NONE;

	if (file < 0 || u->top < 0)
		return FAIL_NONE;
	if (u->name)
		above = open_above(u, view_str(name), &last);
	text = mem_str(u->name ? last : view_str(name));
	if (u->name)
		(void)futimens(file, times);
	if (above < 0 || renameat(u->top, u->part, above, text) < 0)
		f = fail_errno(why, errno, "cannot write %s/%.200s", u->path, name);
	else
		u->file = -1;
	if (u->file < 0)
		(void)close(file);
	if (above >= 0 && above != u->top)
		(void)close(above);
	mem_free(text);
	if (f == FAIL_NONE) {
		mem_free(u->name);
		u->name = NULL;
	}
	return f;
}

static enum fail write_all(const struct unpacking *u, struct view octets, struct failure *why)
{
	while (octets.len > 0) {
		ssize_t n = write(u->file, octets.at, octets.len);

		if (n < 0 && errno != EINTR)
			return fail_errno(why, errno, "cannot write %s", u->top < 0 ? "standard output" : u->path);
		octets = view_from(octets, n > 0 ? (size_t)n : 0);
	}
	return FAIL_NONE;
}

/* The archive. ----------------------------------------------------------------------------------------------------- */

struct member {
	char kind; /* as in a header; '\0': the end */
	char *name;
	int64_t time;
	uint64_t len;
};

static enum fail read_all(struct unpacking *u, uint8_t *to, size_t len, struct failure *why)
{
	while (len > 0) {
		ssize_t n = read(u->in, to, len);

		if (n == 0)
			return fail_with(why, FAIL_LATER, "%s is not whole: the node broke off", u->path);
		if (n < 0 && errno != EINTR)
			return fail_errno(why, errno, "cannot read what the node says");
		to += n > 0 ? n : 0;
		len -= n > 0 ? (size_t)n : 0;
	}
	return FAIL_NONE;
}

static uint64_t read_octal(const uint8_t *at, size_t len)
{
	uint64_t n = 0;

	for (size_t i = 0; i < len && at[i] >= '0' && at[i] <= '7'; i++)
		n = n << 3 | (uint64_t)(at[i] - '0');
	return n;
}

/* "27 path=a/long/name\n" */
static enum fail read_long_name(struct unpacking *u, uint64_t len, char **out, struct failure *why)
{
	size_t whole = (size_t)(len + -len % BLOCK);
	struct view text;
	enum fail f = whole > PIECE ? FAIL_REFUSED : read_all(u, u->piece, whole, why);

	text = view_of(u->piece, (size_t)len);
	(void)view_cut(&text, ' ');
	if (f == FAIL_REFUSED || (f == FAIL_NONE && !view_starts(text, VIEW("path="))))
		return fail_with(why, FAIL_REFUSED, "the node sends an archive that this program does not know");
	if (f == FAIL_NONE)
		*out = mem_str(view_sub(text, 5, text.len - 6));
	return f;
}

static enum fail next_member(struct unpacking *u, struct member *m, struct failure *why)
{
	enum fail f = read_all(u, u->piece, BLOCK, why);
	char *long_name = NULL;

	if (f == FAIL_NONE && u->piece[156] == 'x') {
		f = read_long_name(u, read_octal(u->piece + 124, 11), &long_name, why);
		if (f == FAIL_NONE)
			f = read_all(u, u->piece, BLOCK, why);
	}
	*m = (struct member){ .name = long_name };
	if (f != FAIL_NONE || u->piece[0] == '\0')
		return f;
	if (memcmp(u->piece + 257, "ustar", 6) != 0)
		return fail_with(why, FAIL_REFUSED, "the node sends an archive that this program does not know");
	m->kind = (char)u->piece[156];
	m->len = read_octal(u->piece + 124, 11);
	m->time = (int64_t)read_octal(u->piece + 136, 11);
	if (!m->name)
		m->name = mem_str(view_of(u->piece, strnlen((const char *)u->piece, 100)));
	return FAIL_NONE;
}

static enum fail copy_octets(struct unpacking *u, uint64_t len, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (uint64_t left = len; left > 0 && f == FAIL_NONE;) {
		size_t n = left < PIECE ? (size_t)left : PIECE;

		f = read_all(u, u->piece, n, why);
		if (f == FAIL_NONE)
			f = write_all(u, view_of(u->piece, n), why);
		left -= n;
	}
	return f == FAIL_NONE ? read_all(u, u->piece, (size_t)(-len % BLOCK), why) : f;
}

static enum fail take_file(struct unpacking *u, const struct member *m, struct failure *why)
{
	bool goes_on = u->file >= 0 &&
		       (u->how == UNPACK_ONE || (u->how == UNPACK_JOIN && u->name && strcmp(u->name, m->name) == 0));
	enum fail f = goes_on ? FAIL_NONE : end_file(u, why);

	if (f == FAIL_NONE && !goes_on)
		f = begin_file(u, view_str(m->name), why);
	u->time = m->time;
	return f == FAIL_NONE ? copy_octets(u, m->len, why) : f;
}

static enum fail take_member(struct unpacking *u, const struct member *m, struct failure *why)
{
	struct view name = view_str(m->name);

	if (!is_safe(name) || (m->kind != '0' && m->kind != '5'))
		return fail_with(why, FAIL_REFUSED, "the node sends a file that has no place here: %.*s",
				 VIEW_FMT(view_head(name, 200)));
	if (m->kind == '0')
		return take_file(u, m, why);
	return u->how == UNPACK_ONE ? FAIL_NONE : make_folder(u, name, why);
}

static enum fail take_members(struct unpacking *u, struct failure *why)
{
	enum fail f;
	bool ends;

	do {
		struct member m;

		f = next_member(u, &m, why);
		ends = m.kind == '\0';
		if (f == FAIL_NONE && !ends)
			f = take_member(u, &m, why);
		mem_free(m.name);
	} while (f == FAIL_NONE && !ends);
	return f == FAIL_NONE ? read_all(u, u->piece, BLOCK, why) : f;
}

/* An archive that is whole ends in two blocks of zeros. */
static enum fail copy_archive(struct unpacking *u, struct failure *why)
{
	static const uint8_t zeros[2 * BLOCK];
	uint8_t end[2 * BLOCK] = { 1 };
	enum fail f = begin_file(u, VIEW_NONE, why);
	ssize_t n = 1;

	while (f == FAIL_NONE && n > 0) {
		n = read(u->in, u->piece, PIECE);
		if (n <= 0)
			break;
		f = write_all(u, view_of(u->piece, (size_t)n), why);
		if ((size_t)n >= sizeof(end)) {
			memcpy(end, u->piece + n - sizeof(end), sizeof(end));
		} else {
			memmove(end, end + n, sizeof(end) - (size_t)n);
			memcpy(end + sizeof(end) - n, u->piece, (size_t)n);
		}
	}
	if (f == FAIL_NONE && memcmp(end, zeros, sizeof(end)) != 0)
		return fail_with(why, FAIL_LATER, "%s is not whole: the node broke off", u->path);
	return f;
}

enum fail unpack_run(struct unpacking *u, int fd, struct failure *why)
{
	enum fail f;

	u->in = fd;
	f = u->how == UNPACK_TAR ? copy_archive(u, why) : take_members(u, why);
	if (f == FAIL_NONE)
		f = end_file(u, why);
	if (f == FAIL_NONE && u->top >= 0 && syncfs(u->top) < 0)
		f = fail_errno(why, errno, "cannot write %s", u->path);
	u->made &= f != FAIL_NONE;
	return f;
}
