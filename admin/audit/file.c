/* admin/audit/file.c - each line follows a LF, so that a torn one does not spoil the next. */
#include "admin/audit/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define FILE_NAME "audit"

enum fail audit_file_read(const char *data, json_t *lines, struct failure *why)
{
	struct buf text;
	enum fail f;

	buf_init(&text, SIZE_MAX);
	f = datafile_read(data, FILE_NAME, &text, why);
	for (struct view rest = buf_view(&text); rest.len > 0;) {
		const struct view line = view_cut(&rest, '\n');
		json_t *entry = audit_entry_read(line);

		if (entry)
			(void)json_object_set_new(lines, json_get_string(entry, "id"), json_make_text(line));
		json_decref(entry);
	}
	buf_finish(&text);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail write_file(const char *data, int flags, struct view text, struct failure *why)
{
	enum fail f = FAIL_NONE;
	char path[PATH_MAX];
	int fd;

	(void)snprintf(path, sizeof(path), "%s/" FILE_NAME, data);
	fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | flags);
	if (fd < 0 && errno == ENOENT)
		return datafile_replace(data, FILE_NAME, text, why);
	if (fd < 0 || !file_write_all(fd, text))
		f = fail_errno(why, errno, "cannot write %s", path);
	if (fd >= 0)
		(void)close(fd);
	return f;
}

enum fail audit_file_append(const char *data, struct view line, bool syncs, struct failure *why)
{
	struct buf text;
	enum fail f;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "\n%.*s", VIEW_FMT(line));
	f = write_file(data, O_APPEND | (syncs ? O_DSYNC : 0), buf_view(&text), why);
	buf_finish(&text);
	return f;
}

enum fail audit_file_replace(const char *data, json_t *lines, struct failure *why)
{
	struct buf text;
	enum fail f;

	if (json_object_size(lines) == 0)
		return write_file(data, O_TRUNC, VIEW_NONE, why);
	buf_init(&text, SIZE_MAX);
	for (void *at = json_object_iter(lines); at; at = json_object_iter_next(lines, at))
		buf_printf(&text, "\n%s", json_string_value(json_object_iter_value(at)));
	f = datafile_replace(data, FILE_NAME, buf_view(&text), why);
	buf_finish(&text);
	return f;
}
