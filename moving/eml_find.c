#include "moving/eml_find.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/limits.h"
#include "moving/letter.h"

#include "base/banned.h"

/* What is in one mailbox. */
struct visitor {
	bool is_apple; /* folders in it belong to it, but for those that have ".mbox" */
	void (*letter)(void *ctx, const char *path);
	enum fail (*mailbox)(void *ctx, const char *path, struct view name, struct failure *why); /* or NULL */
	void *ctx;
};

static enum fail visit(const struct visitor *v, const char *path, unsigned depth, struct failure *why);

static enum fail visit_entry(const struct visitor *v, const char *path, struct view name, unsigned depth,
			     struct failure *why)
{
	struct stat s;

	if (stat(path, &s) != 0)
		return folders_may_be_there(errno) ? fail_errno(why, errno, "cannot open %s", path) : FAIL_NONE;
	if (!S_ISDIR(s.st_mode)) {
		if (letter_is(name))
			v->letter(v->ctx, path);
		return FAIL_NONE;
	}
	if (v->is_apple && !folders_name_ends(name, VIEW(".mbox")))
		return depth < MAILBOX_DEPTH_MAX ? visit(v, path, depth + 1, why) : FAIL_NONE;
	return v->mailbox ? v->mailbox(v->ctx, path, name, why) : FAIL_NONE;
}

static enum fail visit(const struct visitor *v, const char *path, unsigned depth, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct dirent *entry;
	struct arena arena;
	DIR *d = opendir(path);

	if (!d)
		return fail_errno(why, errno, "cannot open %s", path);
	arena_init(&arena);
	while (f == FAIL_NONE && (f = folders_next_entry(d, path, &entry, why)) == FAIL_NONE && entry) {
		struct view name = view_str(entry->d_name);

		if (entry->d_name[0] != '.')
			f = visit_entry(v, folders_path(&arena, path, name), name, depth, why);
	}
	arena_finish(&arena);
	closedir(d);
	return f;
}

enum fail eml_each(const char *path, void (*letter)(void *ctx, const char *path), void *ctx, struct failure *why)
{
	const struct visitor v = { folders_name_ends(view_str(path), VIEW(".mbox")), letter, NULL, ctx };

	return visit(&v, path, 0, why);
}

/* Finding. --------------------------------------------------------------------------------------------------------- */

struct finder {
	struct folders *out;
	struct view name; /* of the mailbox; no octets: the folder that was asked for */
	unsigned depth;
	bool has_letters;
};

static void note_letter(void *ctx, const char *path)
{
	(void)path;
	((struct finder *)ctx)->has_letters = true;
}

static enum fail find_below(void *ctx, const char *path, struct view name, struct failure *why);

static enum fail find_in(struct finder *f, const char *path, struct failure *why)
{
	const struct visitor v = { folders_name_ends(view_str(path), VIEW(".mbox")), note_letter, find_below, f };

	return visit(&v, path, 0, why);
}

static enum fail find_below(void *ctx, const char *path, struct view name, struct failure *why)
{
	struct finder *above = ctx, f = { .out = above->out, .depth = above->depth + 1 };
	struct buf levels;
	enum fail failed;

	if (f.depth > MAILBOX_DEPTH_MAX)
		return FAIL_NONE;
	buf_init(&levels, PATH_MAX);
	buf_put(&levels, above->name);
	folders_put_levels(&levels, folders_name_without(name, VIEW(".mbox")), '/');
	f.name = buf_view(&levels);
	failed = find_in(&f, path, why);
	if (f.has_letters)
		folders_add(f.out, f.name, path);
	buf_finish(&levels);
	return failed;
}

/* The folder itself has its own name, also if it was given as "." or by a link. */
static void add_asked(struct folders *out, const char *path)
{
	char *real = realpath(path, NULL);
	struct view name = folders_last_name(view_str(real ? real : path));

	folders_add(out, folders_name_without(name, VIEW(".mbox")), path);
	out->at[out->n - 1].is_asked = true;
	free(real);
}

enum fail eml_find(const char *path, struct folders *out, struct failure *why)
{
	struct finder f = { .out = out };
	enum fail failed = find_in(&f, path, why);

	if (f.has_letters)
		add_asked(out, path);
	return failed;
}
