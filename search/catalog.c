/* search/catalog.c - records which accounts are fully indexed, so that a starting node reads none of them.
 *
 * The file ".catalog" is a log with one line for each indexing run.  A user's last line counts:
 *
 *     VERSION COMMIT MESSAGES AGAIN USER
 *
 * COMMIT is the state that was indexed, or zeros if the index is incomplete or was removed.  AGAIN is the time at which
 * expunged mail is due to leave the index, or 0.  USER is the name of the user's directory.
 *
 * The file is a hint, and is written without sync: a user whose line is missing or does not match the ref is indexed
 * again, and segments are used only if the user's checkpoint (checkpoint.c) names the same commit. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mailbox/escape.h"
#include "search/index_state.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

#define CATALOG     ".catalog"
#define CATALOG_NEW ".catalog.new"
#define SPARE_LINES 1024u /* the log is compacted at twice the number of users, plus this */

static const struct oid no_commit = { 0 };

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* The next process must not skip an account whose checkpoint is out of date. */
static void put_line(struct buf *out, const struct indexed_user *u)
{
	buf_printf(out, SEGMENT_VERSION " %s %llu %lld %s\n", oid_hex(u->unsaved ? &no_commit : &u->complete).s,
		   (unsigned long long)u->progress.messages, (long long)u->again_s, u->name);
}

static bool append_to(const char *path, struct view text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	bool written = fd >= 0 && write(fd, text.at, text.len) == (ssize_t)text.len;

	if (fd >= 0)
		close(fd);
	return written;
}

static void compact(struct search_index *ix)
{
	char fresh[SEARCH_PATH_MAX], path[SEARCH_PATH_MAX];
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (const struct indexed_user *u = ix->users; u; u = u->hh.next)
		put_line(&text, u);
	search_entry_path(ix, CATALOG_NEW, fresh);
	search_entry_path(ix, CATALOG, path);
	(void)unlink(fresh);
	if (!append_to(fresh, buf_view(&text)) || rename(fresh, path) != 0)
		(void)unlink(fresh);
	ix->catalog_lines = HASH_COUNT(ix->users);
	buf_finish(&text);
}

void search_catalog_note(struct search_index *ix, const struct indexed_user *u)
{
	char path[SEARCH_PATH_MAX];
	struct buf line;

	buf_init(&line, SIZE_MAX);
	put_line(&line, u);
	search_entry_path(ix, CATALOG, path);
	if (!append_to(path, buf_view(&line)) && mkdir(ix->folder, 0700) == 0)
		(void)append_to(path, buf_view(&line));
	buf_finish(&line);
	if (++ix->catalog_lines > 2 * HASH_COUNT(ix->users) + SPARE_LINES)
		compact(ix);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static void take_line(struct search_index *ix, struct view line)
{
	struct view version = view_cut(&line, ' '), commit = view_cut(&line, ' ');
	struct view count = view_cut(&line, ' '), again = view_cut(&line, ' ');
	uint64_t messages, again_s;
	struct indexed_user *u;
	struct oid id;

	if (!view_equal(version, VIEW(SEGMENT_VERSION)) || !oid_of_hex(commit, &id) ||
	    !view_decimal(count, UINT32_MAX, &messages) || !view_decimal(again, UINT32_MAX, &again_s) || line.len == 0)
		return;
	u = search_add_user(ix, line);
	u->commit = id;
	u->again_s = (int64_t)again_s;
	search_set_progress(ix, u, (struct search_progress){ messages, messages });
}

void search_catalog_parse(struct search_index *ix, struct view text)
{
	for (; text.len > 0; ix->catalog_lines++)
		take_line(ix, view_cut(&text, '\n'));
}

struct resuming {
	struct search_index *ix;
	struct buf due; /* directory names, each followed by a newline */
};

static void compare_ref(void *ctx, const char *ref, const struct oid *id)
{
	struct view name = view_from(view_str(ref), strlen(OBJSTORE_MAIL));
	struct resuming *r = ctx;
	struct indexed_user *u;

	HASH_FIND(hh, r->ix->users, name.at, name.len, u);
	if (u && oid_equal(&u->commit, id)) {
		u->complete = *id;
		if (u->again_s == 0)
			return;
	}
	buf_put(&r->due, name);
	buf_putc(&r->due, '\n');
}

void search_index_resume(struct search_index *ix, struct objstore *store, void (*each)(void *ctx, struct view user),
			 void *ctx)
{
	struct resuming r = { .ix = ix };
	char path[SEARCH_PATH_MAX];
	struct indexed_user *u, *next;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_init(&r.due, SIZE_MAX);
	search_entry_path(ix, CATALOG, path);
	search_read_file(path, &text);
	pthread_mutex_lock(&ix->lock);
	search_catalog_parse(ix, buf_view(&text));
	objstore_each_ref(store, OBJSTORE_MAIL, compare_ref, &r);
	HASH_ITER(hh, ix->users, u, next) {
		if (oid_is_none(&u->complete))
			search_free_user(ix, u);
	}
	pthread_mutex_unlock(&ix->lock);
	for (struct view due = buf_view(&r.due); due.len > 0;) {
		buf_clear(&text);
		if (unescape_name(&text, view_cut(&due, '\n')))
			each(ctx, buf_view(&text));
	}
	buf_finish(&r.due);
	buf_finish(&text);
}
