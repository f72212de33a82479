#include "moving/mbox_find.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "moving/mbox_format.h"

#include "base/banned.h"

/* "Sent.mbox", "Sent.sbd": the name of a mailbox, and what programs add to it. */
static struct view without_ending(struct view name)
{
	static const struct view endings[] = { VIEW(".mbox"), VIEW(".mbx"), VIEW(".sbd") };

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++)
		if (folders_name_ends(name, endings[i]))
			return folders_name_without(name, endings[i]);
	return name;
}

/* An empty file is an empty mailbox, unless its name says that it is something else. */
static bool is_mbox(const char *path, const struct stat *s)
{
	struct view name = folders_last_name(view_str(path));
	char begin[sizeof("From ") - 1];
	ssize_t n;
	int fd;

	if (!S_ISREG(s->st_mode))
		return false;
	if (s->st_size == 0)
		return view_find(without_ending(name), 0, '.') == without_ending(name).len;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return true; /* who reads it says why that fails */
	n = read(fd, begin, sizeof(begin));
	close(fd);
	return n < 0 || (n == sizeof(begin) && memcmp(begin, "From ", sizeof(begin)) == 0);
}

static enum fail walk(const char *path, struct view name, unsigned depth, struct folders *out, struct failure *why);

static enum fail visit(const char *path, struct view name, unsigned depth, struct folders *out, struct failure *why)
{
	const char *inside = folders_path(&out->arena, path, VIEW("mbox"));
	struct stat s;

	if (depth > MAILBOX_DEPTH_MAX)
		return FAIL_NONE;
	if (stat(path, &s) != 0) {
		if (folders_may_be_there(errno))
			folders_add(out, name, path);
		return FAIL_NONE;
	}
	if (S_ISDIR(s.st_mode)) {
		if (folders_name_ends(view_str(path), VIEW(".mbox")) && stat(inside, &s) == 0 && is_mbox(inside, &s)) {
			folders_add(out, name, inside);
			return FAIL_NONE;
		}
		return walk(path, name, depth, out, why);
	}
	if (is_mbox(path, &s))
		folders_add(out, name, path);
	return FAIL_NONE;
}

static enum fail walk(const char *path, struct view name, unsigned depth, struct folders *out, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct dirent *entry;
	struct buf below;
	DIR *d = opendir(path);

	if (!d)
		return fail_errno(why, errno, "cannot open %s", path);
	buf_init(&below, PATH_MAX);
	while (f == FAIL_NONE && (f = folders_next_entry(d, path, &entry, why)) == FAIL_NONE && entry) {
		if (entry->d_name[0] == '.')
			continue;
		buf_clear(&below);
		buf_put(&below, name);
		folders_put_levels(&below, without_ending(view_str(entry->d_name)), '/');
		f = visit(folders_path(&out->arena, path, view_str(entry->d_name)), buf_view(&below), depth + 1, out,
			  why);
	}
	buf_finish(&below);
	closedir(d);
	return f;
}

static struct view name_of_file(const char *path)
{
	struct view whole = view_str(path), name = folders_last_name(whole);

	if (view_starts(whole, VIEW("/var/mail/")) || view_starts(whole, VIEW("/var/spool/mail/")))
		return VIEW("INBOX");
	if (view_equal(name, VIEW("mbox")) && whole.len > name.len)
		name = folders_last_name(view_sub(whole, 0, whole.len - name.len));
	if (!folders_name_ends(name, VIEW(".mbox")))
		name = folders_last_name(whole);
	return without_ending(name);
}

enum fail mbox_find(const char *path, struct folders *out, struct failure *why)
{
	struct stat s;

	if (stat(path, &s) != 0)
		return fail_errno(why, errno, "cannot open %s", path);
	if (!S_ISDIR(s.st_mode)) {
		folders_add(out, name_of_file(path), path);
		out->at[out->n - 1].is_asked = true;
		return FAIL_NONE;
	}
	if (folders_name_ends(folders_last_name(view_str(path)), VIEW(".mbox")))
		return visit(path, without_ending(folders_last_name(view_str(path))), 0, out, why);
	return walk(path, VIEW_NONE, 0, out, why);
}
