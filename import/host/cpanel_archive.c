/* import/host/cpanel_archive.c - unpacks a cPanel backup (cpanel_archive.h).  Nothing is written or read outside
 * the new directory:
 *
 *  (A1) Names with ".." are refused, also as the target of a hard link, and a leading '/' is dropped.
 *  (A2) The only symbolic links created are those of active Sieve scripts, and they point into their own directory.
 *  (A3) Owners, modes and special files are not restored. */
#include "import/host/cpanel_archive.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "import/host/cpanel_account.h"
#include "import/host/files.h"
#include "import/host/scratch.h"
#include "import/sources/decompress.h"

#include "lib/base/banned.h"

#define PIECE_LEN (64u << 10)
#define FREE_MIN  (256u << 20) /* bytes of free space that are left to the node; ours */

/* One tar stream.  Its bytes come from `outer`, else from `unpacker`, else from `fd`. */
struct backup_tar {
	struct host_plan *plan;
	const char *directory;
	bool without_messages;
	struct archive *reader, *outer;
	struct unpacker *unpacker;
	int fd;
	uint8_t piece[PIECE_LEN];
};

/* Choosing members. ------------------------------------------------------------------------------------------------ */

enum need { NEED_NOTHING, NEED_NAME, NEED_CONTENT };

/* The first match counts.  A pattern also matches all below it. */
static const struct member_rule {
	const char *pattern;
	enum need need;
	bool is_in_home;
} rules[] = {
	{ "mail/archive", NEED_NAME, true },
	{ "mail/storage", NEED_NAME, true },
	{ "mail/*/*/storage/m.*", NEED_NAME, true },
	{ "mail", NEED_CONTENT, true },
	{ "etc", NEED_CONTENT, true },
	{ "sieve", NEED_CONTENT, true },
	{ "*.sieve", NEED_CONTENT, true },
	{ ".autorespond", NEED_NAME, true },
	{ ".caldav", NEED_CONTENT, true },
	{ ".forward", NEED_NAME, true },
	{ ".spamassassin", NEED_NAME, true },
	{ "addons", NEED_CONTENT },
	{ "cp", NEED_CONTENT },
	{ "homedir.tar", NEED_CONTENT },
	{ "homedir.tar.gz", NEED_CONTENT },
	{ "pds", NEED_CONTENT },
	{ "shadow", NEED_CONTENT },
	{ "va", NEED_CONTENT },
	{ "vad", NEED_CONTENT },
	{ "vf", NEED_CONTENT },
	{ "authnlinks", NEED_NAME },
	{ "domainkeys", NEED_NAME },
	{ "mm", NEED_NAME },
	{ "mms", NEED_NAME },
	{ "suspended", NEED_NAME },
	{ "suspensions.json", NEED_NAME },
};

static enum need match_rules(const char *name, bool is_in_home)
{
	if (!is_in_home && g_str_has_prefix(name, "homedir/"))
		return match_rules(name + strlen("homedir/"), true);
	for (size_t i = 0; i < G_N_ELEMENTS(rules); i++)
		if ((rules[i].is_in_home || !is_in_home) &&
		    fnmatch(rules[i].pattern, name, FNM_PATHNAME | FNM_LEADING_DIR) == 0)
			return rules[i].need;
	return !strchr(name, '/') && host_matches(name, CPANEL_MAIL_DOTFILES) ? NEED_NAME : NEED_NOTHING;
}

/* An archive holds a backup or a home directory, with or without an enclosing directory. */
static enum need need_of(const struct backup_tar *t, const char *name)
{
	const char *slash = strchr(name, '/');
	enum need need = match_rules(name, t->outer != NULL);

	if (need == NEED_NOTHING && slash && !t->outer)
		need = match_rules(slash + 1, false);
	if (need == NEED_CONTENT && t->without_messages &&
	    (fnmatch("*/cur/[0-9]*", name, 0) == 0 || fnmatch("*/new/[0-9]*", name, 0) == 0))
		return NEED_NAME;
	return need;
}

/* (A1) Writes the path for a member's name.  False: the name is refused. */
static bool place_member(const struct backup_tar *t, const char *name, char out[PATH_MAX])
{
	struct view rest = view_str(name);
	size_t len = g_strlcpy(out, t->directory, PATH_MAX);

	while (rest.len > 0) {
		const struct view level = view_cut(&rest, '/');

		if (view_equal(level, VIEW("..")) || len + 1 + level.len >= PATH_MAX)
			return false;
		if (level.len > 0 && !view_equal(level, VIEW(".")))
			len += (size_t)snprintf(out + len, PATH_MAX - len, "/%.*s", VIEW_FMT(level));
	}
	return true;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static enum fail damaged(const struct backup_tar *t, struct failure *why)
{
	const char *text = archive_error_string(t->reader);

	return fail_with(why, FAIL_CORRUPT, "damaged, or not a tar archive: %s", text ? text : "it is truncated");
}

static enum fail check_space(const struct backup_tar *t, uint64_t bytes, struct failure *why)
{
	struct statvfs disk;

	if (statvfs(t->directory, &disk) != 0 || disk.f_blocks == 0 ||
	    (uint64_t)disk.f_bavail * disk.f_frsize >= bytes + FREE_MIN)
		return FAIL_NONE;
	return fail_with(why, FAIL_FULL, "not enough free space to unpack it; set TMPDIR to use another directory");
}

static enum fail write_file(struct backup_tar *t, struct archive_entry *e, const char *path, enum need need,
			    struct failure *why)
{
	const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = archive_entry_mtime(e) } };
	enum fail f = check_space(t, need == NEED_CONTENT ? (uint64_t)archive_entry_size(e) : 0, why);
	int fd;

	if (f != FAIL_NONE)
		return f;
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return fail_errno(why, errno, "cannot create %s", path);
	if (need == NEED_CONTENT && archive_read_data_into_fd(t->reader, fd) != ARCHIVE_OK)
		f = damaged(t, why);
	(void)futimens(fd, times);
	if (close(fd) != 0 && f == FAIL_NONE)
		f = fail_errno(why, errno, "cannot write %s", path);
	return f;
}

/* Dovecot copies a message to another folder by a hard link. */
static void write_hard_link(struct backup_tar *t, const char *path, const char *target)
{
	char existing[PATH_MAX];

	if (!place_member(t, target, existing) || link(existing, path) != 0)
		host_error(t->plan, path, "a hard link to %s, which is not among the account's mail", target);
}

/* (A2) The default account's links to the other users, such as .ada@example_org, are no loss. */
static void write_symlink(struct backup_tar *t, const char *path, const char *target)
{
	const char *slash = strrchr(target, '/');

	if (g_str_has_suffix(path, "dovecot.sieve") && g_str_has_suffix(target, ".sieve") &&
	    symlink(slash ? slash + 1 : target, path) == 0)
		return;
	if (fnmatch("*/mail/.*@*", path, 0) != 0)
		host_omit(t->plan, path, "a symbolic link to %s", target);
}

static enum fail make_directory(const char *path, struct failure *why)
{
	return g_mkdir_with_parents(path, 0700) == 0 ? FAIL_NONE : fail_errno(why, errno, "cannot create %s", path);
}

static enum fail write_member(struct backup_tar *t, struct archive_entry *e, const char *path, enum need need,
			      struct failure *why)
{
	char *parent = g_path_get_dirname(path);
	const bool is_directory = archive_entry_filetype(e) == AE_IFDIR;
	const enum fail f = make_directory(is_directory ? path : parent, why);

	g_free(parent);
	if (f != FAIL_NONE || is_directory)
		return f;
	(void)unlink(path); /* a later member replaces an earlier one */
	if (archive_entry_hardlink(e))
		write_hard_link(t, path, archive_entry_hardlink(e));
	else if (archive_entry_symlink(e))
		write_symlink(t, path, archive_entry_symlink(e));
	else if (archive_entry_filetype(e) == AE_IFREG)
		return write_file(t, e, path, need, why);
	else
		host_omit(t->plan, path, "a special file");
	return FAIL_NONE;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static la_ssize_t next_piece(struct archive *reader, void *ctx, const void **out)
{
	struct backup_tar *t = ctx;
	struct failure why;
	struct view piece;

	*out = t->piece;
	if (t->outer)
		return archive_read_data(t->outer, t->piece, PIECE_LEN);
	if (!t->unpacker)
		return read(t->fd, t->piece, PIECE_LEN);
	if (unpacker_read(t->unpacker, &piece, &why) != FAIL_NONE) {
		archive_set_error(reader, EIO, "%s", why.text);
		return ARCHIVE_FATAL;
	}
	*out = piece.at;
	return (la_ssize_t)piece.len;
}

static enum fail unpack_stream(struct backup_tar *t, struct failure *why);

static enum fail unpack_inner(struct backup_tar *t, const char *path, struct failure *why)
{
	struct backup_tar inner = { .plan = t->plan, .without_messages = t->without_messages, .outer = t->reader };

	inner.directory = host_text(t->plan, "%.*s/homedir", (int)(strrchr(path, '/') - path), path);
	return unpack_stream(&inner, why);
}

static enum fail unpack_member(struct backup_tar *t, struct archive_entry *e, struct failure *why)
{
	const char *name = archive_entry_pathname(e);
	char path[PATH_MAX];
	enum need need;

	if (!name || !place_member(t, name, path)) {
		host_error(t->plan, t->directory, "the member %s, whose name is not a path within the archive",
			   name ? name : "");
		return FAIL_NONE;
	}
	name = path + strlen(t->directory);
	need = name[0] ? need_of(t, name + 1) : NEED_NOTHING;
	if (need == NEED_NOTHING)
		return FAIL_NONE;
	if (!t->outer &&
	    (fnmatch("/homedir.tar*", name, FNM_PATHNAME) == 0 || fnmatch("/*/homedir.tar*", name, FNM_PATHNAME) == 0))
		return unpack_inner(t, path, why);
	return write_member(t, e, path, need, why);
}

static enum fail unpack_stream(struct backup_tar *t, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct archive_entry *e;
	int result;

	t->reader = archive_read_new();
	(void)archive_read_support_format_tar(t->reader);
	if (t->outer)
		(void)archive_read_support_filter_gzip(t->reader);
	if (archive_read_open(t->reader, t, NULL, next_piece, NULL) != ARCHIVE_OK)
		f = damaged(t, why);
	while (f == FAIL_NONE && (result = archive_read_next_header(t->reader, &e)) != ARCHIVE_EOF)
		f = result == ARCHIVE_OK || result == ARCHIVE_WARN ? unpack_member(t, e, why) : damaged(t, why);
	(void)archive_read_free(t->reader);
	return f;
}

/* libarchive does not verify gzip's checksum.  The unpacker does, at the end of the file. */
static enum fail unpack_compressed(struct backup_tar *t, struct failure *why)
{
	enum fail f = unpacker_open(t->fd, "the compressed data", PACKING_COMPRESSED, &t->unpacker, why);
	struct unpacker_member content;
	struct view piece;

	if (f == FAIL_NONE)
		f = unpacker_next(t->unpacker, &content, why);
	if (f == FAIL_NONE)
		f = unpack_stream(t, why);
	while (f == FAIL_NONE && (f = unpacker_read(t->unpacker, &piece, why)) == FAIL_NONE && piece.len > 0)
		;
	unpacker_close(&t->unpacker);
	return f;
}

/* The directory has the name of the archive, so that messages name members well (host_shown). */
static const char *unused_directory(struct host_plan *p, const char *archive)
{
	const char *slash = strrchr(archive, '/');
	const char *first = host_path(p, scratch_path(p->scratch), slash ? slash : archive), *path = first;

	for (unsigned n = 2; host_is_directory(path); n++)
		path = host_text(p, "%s.%u", first, n);
	return path;
}

static enum fail unpack_file(struct backup_tar *t, const char *path, struct failure *why)
{
	const ssize_t n = pread(t->fd, t->piece, PIECE_LEN, 0);
	enum fail f = n < 0 ? fail_errno(why, errno, "cannot read it") : FAIL_NONE;

	if (f == FAIL_NONE && !t->plan->scratch)
		f = fail_with(why, FAIL_REFUSED, "%s", t->plan->no_scratch.text);
	if (f != FAIL_NONE)
		return f;
	t->directory = unused_directory(t->plan, path);
	f = make_directory(t->directory, why);
	if (f != FAIL_NONE)
		return f;
	if (packing_of(view_of(t->piece, (size_t)n)) == PACKING_COMPRESSED)
		return unpack_compressed(t, why);
	return unpack_stream(t, why);
}

const char *cpanel_unpack(struct host_plan *p, const char *fence, const char *path, bool without_messages)
{
	struct backup_tar t = { .plan = p, .without_messages = without_messages };
	const struct fence within = { .root = fence };
	struct failure why;
	enum fail f;

	fence_set(fence ? &within : NULL);
	t.fd = fence_open(AT_FDCWD, path);
	fence_set(NULL);
	if (t.fd < 0) {
		host_error(p, path, "%s", g_strerror(errno));
		return NULL;
	}
	f = unpack_file(&t, path, &why);
	(void)close(t.fd);
	if (f != FAIL_NONE)
		host_error(p, path, "%s", why.text);
	return f == FAIL_NONE ? t.directory : NULL;
}
