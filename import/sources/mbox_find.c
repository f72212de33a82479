/* import/sources/mbox_find.c - finds the files (mbox_find.h), and then names the mailboxes: a name depends on the
 * other files.
 */
#include "import/sources/mbox_find.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "import/sources/decompress.h"
#include "import/sources/eml_file.h"
#include "import/sources/extract.h"
#include "import/sources/fence.h"
#include "import/sources/sniff.h"
#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/special_names.h"

#include "lib/base/banned.h"

#define NOT_MBOX "not an mbox"

struct mbox_file {
	struct folder folder; /* its name is the path below the root, until name_files */
	bool is_generic;      /* it is called "mbox", and its directory names the mailbox */
};

/* The files of one directory tree or archive. */
struct mbox_tree {
	struct folders *out;
	struct mbox_file *at;
	size_t n, room;
};

static void add_file(struct mbox_tree *t, struct folder folder)
{
	ARRAY_RESERVE(t->at, t->n, t->room, 32);
	t->at[t->n++] = (struct mbox_file){ .folder = folder };
}

/* Names. ----------------------------------------------------------------------------------------------------------- */

struct view mbox_name_without_ending(struct view name)
{
	static const struct view endings[] = { VIEW(".mbox"), VIEW(".mbx"), VIEW(".sbd") };

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++)
		if (folders_has_suffix(name, endings[i]))
			return folders_strip_suffix(name, endings[i]);
	return name;
}

static struct view without_packing(struct view name)
{
	static const struct view endings[] = { VIEW(".zip"), VIEW(".tgz"), VIEW(".tbz"), VIEW(".gz"),
					       VIEW(".bz2"), VIEW(".xz"),  VIEW(".zst"), VIEW(".tar") };

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++)
		name = folders_strip_suffix(name, endings[i]);
	return name;
}

static struct view directory_of(const struct mbox_file *file)
{
	return folders_parent(file->folder.name);
}

static int by_directory(const void *a, const void *b)
{
	return view_compare(directory_of(a), directory_of(b));
}

/* Beside other mailboxes, as with mutt, or below a Thunderbird mailbox, "mbox" is an ordinary name. */
static void find_generic_files(struct mbox_tree *t)
{
	qsort(t->at, t->n, sizeof(*t->at), by_directory);
	for (size_t i = 0; i < t->n; i++) {
		struct mbox_file *file = &t->at[i];
		const bool is_alone = (i == 0 || by_directory(file - 1, file) != 0) &&
				      (i + 1 == t->n || by_directory(file, file + 1) != 0);

		file->is_generic = view_equal(folders_basename(file->folder.name), VIEW("mbox")) &&
				   (folders_has_suffix(directory_of(file), VIEW(".mbox")) ||
				    (is_alone && !folders_has_suffix(directory_of(file), VIEW(".sbd"))));
	}
}

static struct view path_of_mailbox(const struct mbox_file *file)
{
	return file->is_generic ? directory_of(file) : file->folder.name;
}

/* True for the folders that Outlook has at the top of every PST file. */
static bool is_outlook_folder(struct view name)
{
	const enum named_use use = special_name_find(name).use;

	return special_name_is_inbox(name) || use == NAMED_SENT || use == NAMED_TRASH || use == NAMED_DRAFTS ||
	       view_equal_nocase(name, VIEW("Outbox"));
}

/* Returns the length of the common parent directories that are not mailboxes themselves: an archive's enclosing
 * directories, and the one that readpst names after the PST file. */
static size_t wrapper_len(const struct mbox_tree *t, bool is_archive)
{
	struct view common = folders_parent(path_of_mailbox(&t->at[0]));
	bool is_wrapper = is_archive;

	for (size_t i = 1; i < t->n; i++)
		common = folders_common_parent(common, path_of_mailbox(&t->at[i]));
	for (size_t i = 0; i < t->n && !is_wrapper; i++) {
		struct view below = view_from(path_of_mailbox(&t->at[i]), common.len + 1);

		is_wrapper = t->at[i].is_generic && !folders_has_suffix(directory_of(&t->at[i]), VIEW(".mbox")) &&
			     is_outlook_folder(view_cut(&below, '/'));
	}
	return is_wrapper && common.len > 0 ? common.len + 1 : 0;
}

/* Turns the path of each file into that of its mailbox.  `root`: the name for a generic file at the top. */
static void name_files(struct mbox_tree *t, struct view root, bool is_archive)
{
	size_t wrapper;

	if (t->n == 0)
		return;
	find_generic_files(t);
	wrapper = wrapper_len(t, is_archive);
	for (size_t i = 0; i < t->n; i++) {
		const struct view path = view_from(path_of_mailbox(&t->at[i]), wrapper);

		t->at[i].folder.name = path.len > 0 ? path : root;
	}
}

/* Adds the files as mailboxes below the path `above`, and finishes the tree. */
static void add_mailboxes(struct mbox_tree *t, struct view above)
{
	struct buf name;

	buf_init(&name, PATH_MAX);
	for (size_t i = 0; i < t->n; i++) {
		struct folder folder = t->at[i].folder;

		buf_clear(&name);
		for (struct view rest = above; rest.len > 0;)
			folders_put_levels(&name, mbox_name_without_ending(view_cut(&rest, '/')), '/');
		for (struct view rest = folder.name; rest.len > 0;)
			folders_put_levels(&name, mbox_name_without_ending(view_cut(&rest, '/')), '/');
		folder.name = buf_view(&name);
		folders_add_folder(t->out, folder);
	}
	buf_finish(&name);
	mem_free(t->at);
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

/* An empty file is an empty mailbox, unless its name says that it is something else.  A file whose name says that it is
 * an mbox counts as one, so that reading it reports the damage, and --follow does not take it for deleted. */
static bool is_mbox(struct view path, struct view head)
{
	const struct view name = folders_basename(path), stem = mbox_name_without_ending(name);

	if (head.len == 0)
		return view_find(stem, 0, '.') == stem.len;
	if (packing_of(head) != PACKING_NONE)
		return false;
	return stem.len < name.len || view_equal(name, VIEW("mbox")) || sniff_content(head) == CONTENT_MBOX;
}

/* Nobody has said what an uploaded archive holds, and a message file may begin with a From_ line. */
static bool is_uploaded_mbox(struct view path, struct view head)
{
	return !eml_file_has_suffix(path) && is_mbox(path, head);
}

/* Adds the mailboxes in an archive below the path `above`.  `stem` names the content of a compressed file. */
static enum fail add_archive(struct folders *out, const char *path, struct view above, struct view stem, bool is_asked,
			     struct failure *why)
{
	struct extraction e = { .is_wanted = out->upload ? is_uploaded_mbox : is_mbox, .unwanted_reason = NOT_MBOX };
	struct mbox_tree t = { .out = out };
	enum fail f = extract_archive(out, path, &e, why);

	if (f != FAIL_NONE)
		return f;
	for (size_t i = 0; i < e.n; i++)
		add_file(&t, (struct folder){ .name = e.members[i].name,
					      .path = e.members[i].path,
					      .spooled = &e.members[i],
					      .n_spooled = 1,
					      .is_asked = is_asked && e.members[i].name.len == 0 });
	name_files(&t, stem, true);
	add_mailboxes(&t, e.n == 1 && e.members[0].name.len == 0 ? folders_parent(above) : above);
	return FAIL_NONE;
}

/* Directories. ----------------------------------------------------------------------------------------------------- */

/* A damaged archive does not keep the other files of its directory from being imported. */
static void visit_archive(struct mbox_tree *t, const char *path, struct view name)
{
	const struct view stem = without_packing(name);
	struct failure *why = arena_alloc(&t->out->arena, sizeof(*why));

	if (add_archive(t->out, path, stem, folders_basename(stem), false, why) != FAIL_NONE)
		add_file(t, (struct folder){ .name = stem, .path = path, .unreadable = why });
}

/* Many documents are ZIP archives, too, so the name must agree. */
static void visit_file(struct mbox_tree *t, const char *path, struct view name)
{
	uint8_t room[SNIFF_LEN];
	const struct view head = sniff_path(path, room);
	const enum packing packing = packing_of(head);

	if (packing == PACKING_COMPRESSED || (packing == PACKING_ARCHIVE && without_packing(name).len < name.len))
		visit_archive(t, path, name);
	else if (is_mbox(name, head) || access(path, R_OK) != 0) /* reading it reports the error */
		add_file(t, (struct folder){ .name = name, .path = path });
	else
		skipped_add_sniffed(&t->out->skipped, path, head, NOT_MBOX);
}

static enum fail walk(struct mbox_tree *t, const char *path, struct view name, unsigned depth, struct failure *why);

static enum fail visit(struct mbox_tree *t, const char *path, struct view name, unsigned depth, struct failure *why)
{
	struct skipped_files *skipped = &t->out->skipped;
	struct stat s;

	if (stat(path, &s) != 0) {
		if (folders_may_exist(errno))
			add_file(t, (struct folder){ .name = name, .path = path });
		else
			skipped_add(skipped, path, "a broken link", false);
	} else if (fence_excludes(path)) {
		skipped_add(skipped, path, FENCE_OUTSIDE, true);
	} else if (S_ISREG(s.st_mode)) {
		visit_file(t, path, name);
	} else if (!S_ISDIR(s.st_mode)) {
		skipped_add(skipped, path, "a special file", false);
	} else if (depth > MAILBOX_DEPTH_MAX) {
		skipped_add(skipped, path, "nested too deeply", true);
	} else {
		return walk(t, path, name, depth, why);
	}
	return FAIL_NONE;
}

static enum fail walk(struct mbox_tree *t, const char *path, struct view name, unsigned depth, struct failure *why)
{
	struct arena *arena = &t->out->arena;
	enum fail f = FAIL_NONE;
	struct dirent *entry;
	DIR *d = opendir(path);

	if (!d)
		return fail_errno(why, errno, "cannot open %s", path);
	while (f == FAIL_NONE && (f = folders_next_entry(d, path, &entry, why)) == FAIL_NONE && entry) {
		const char *below = folders_path(arena, path, view_str(entry->d_name));
		const size_t len = strlen(entry->d_name) + (name.len > 0 ? name.len + 1 : 0);

		if (entry->d_name[0] != '.')
			f = visit(t, below, view_from(view_str(below), strlen(below) - len), depth + 1, why);
		else if (!folders_is_dot_entry(entry->d_name) && strcmp(entry->d_name, ".subscriptions") != 0)
			skipped_add_path(&t->out->skipped, below, "hidden");
	}
	closedir(d);
	return f;
}

static enum fail add_directory(struct folders *out, const char *path, struct failure *why)
{
	struct mbox_tree t = { .out = out };
	enum fail f = walk(&t, path, VIEW_NONE, 0, why);

	name_files(&t, folders_real_name(&out->arena, path), false);
	add_mailboxes(&t, VIEW_NONE);
	return f;
}

/* The given paths. ------------------------------------------------------------------------------------------------- */

/* Of several files that are called "mbox", each has the name of its directory. */
static struct view name_of_file(const char *path, bool is_one_of_many)
{
	const struct view whole = view_str(path), name = folders_basename(whole);
	const struct view directory = folders_basename(folders_parent(whole));

	if (view_starts(whole, VIEW("/var/mail/")) || view_starts(whole, VIEW("/var/spool/mail/")))
		return VIEW("INBOX");
	if (view_equal(name, VIEW("mbox")) && directory.len > 0 && directory.at[0] != '.' &&
	    (is_one_of_many || folders_has_suffix(directory, VIEW(".mbox"))))
		return directory;
	return name;
}

static enum fail add_path(struct folders *out, const char *path, bool is_one_of_many, struct failure *why)
{
	const struct view name = name_of_file(path, is_one_of_many);
	uint8_t head[SNIFF_LEN];
	struct stat s;

	if (stat(path, &s) != 0)
		return fail_errno(why, errno, "cannot open %s", path);
	if (S_ISDIR(s.st_mode))
		return add_directory(out, path, why);
	if (packing_of(sniff_path(path, head)) != PACKING_NONE)
		return add_archive(out, path, VIEW_NONE, without_packing(name), true, why);
	folders_add_folder(out,
			   (struct folder){ .name = mbox_name_without_ending(name), .path = path, .is_asked = true });
	return FAIL_NONE;
}

enum fail mbox_find(const char *const *paths, size_t n, struct folders *out, struct failure *why)
{
	enum fail f = FAIL_NONE;
	size_t n_generic = 0;

	for (size_t i = 0; i < n; i++)
		n_generic += view_equal(folders_basename(view_str(paths[i])), VIEW("mbox"));
	for (size_t i = 0; i < n && f == FAIL_NONE; i++)
		f = add_path(out, paths[i], n_generic > 1, why);
	return f;
}

enum fail mbox_find_in_upload(struct folders *out, struct failure *why)
{
	const char *name = out->upload->name;

	return add_archive(out, name, VIEW_NONE, without_packing(view_str(name)), true, why);
}
