#include "import/sources/folders.h"

#include <errno.h>
#include <stdlib.h>

#include "imapd/utf7.h"
#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "lib/base/text.h"
#include "lib/base/user_input.h"
#include "mailbox/special_names.h"

#include "lib/base/banned.h"

#define NAME_ROOM (4u * MAILBOX_NAME_MAX) /* bytes; longer names are truncated here, and refused later */

char *folders_path(struct arena *a, const char *folder, struct view name)
{
	size_t room = strlen(folder) + name.len + 2;
	char *path = arena_alloc(a, room);

	snprintf(path, room, "%s/%.*s", folder, VIEW_FMT(name));
	return path;
}

struct view folders_basename(struct view path)
{
	const uint8_t *slash;

	if (path.len == 0)
		return path;
	while (path.len > 1 && path.at[path.len - 1] == '/')
		path.len--;
	slash = memrchr(path.at, '/', path.len);
	return slash ? view_from(path, (size_t)(slash - path.at) + 1) : path;
}

struct view folders_parent(struct view path)
{
	const uint8_t *slash = path.len > 0 ? memrchr(path.at, '/', path.len) : NULL;

	return view_sub(path, 0, slash ? (size_t)(slash - path.at) : 0);
}

struct view folders_common_parent(struct view directory, struct view path)
{
	while (directory.len > 0 &&
	       !(path.len > directory.len && path.at[directory.len] == '/' && view_starts(path, directory)))
		directory = folders_parent(directory);
	return directory;
}

struct view folders_real_name(struct arena *a, const char *path)
{
	char *real = realpath(path, NULL);
	const struct view name = arena_copy(a, folders_basename(view_str(real ? real : path)));

	free(real);
	return name;
}

bool folders_is_dot_entry(const char *name)
{
	return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

bool folders_has_suffix(struct view name, struct view ending)
{
	return name.len > ending.len && view_equal_nocase(view_from(name, name.len - ending.len), ending);
}

struct view folders_strip_suffix(struct view name, struct view ending)
{
	return folders_has_suffix(name, ending) ? view_sub(name, 0, name.len - ending.len) : name;
}

void folders_init(struct folders *f)
{
	*f = (struct folders){ 0 };
	arena_init(&f->arena);
}

void folders_finish(struct folders *f)
{
	skipped_finish(&f->skipped);
	spool_finish(&f->spool);
	arena_finish(&f->arena);
	mem_free(f->at);
	*f = (struct folders){ 0 };
}

/* Names. ----------------------------------------------------------------------------------------------------------- */

static void put_name(struct buf *out, struct view name)
{
	if (view_find(name, 0, '&') < name.len && utf7_to_utf8(name, out))
		return;
	text_put_8_bit(name, TEXT_AS_A_WHOLE, out);
}

/* Appends a level.  Dovecot's listescape plugin encodes characters that a directory name cannot have as a backslash and
 * two hex digits. */
static void put_level(struct buf *b, struct view level)
{
	for (size_t at = 0; at < level.len; at++) {
		uint64_t octet;

		if (level.at[at] == '\\' && view_hex(view_sub(level, at + 1, 2), 0x7e, &octet) && octet >= ' ') {
			buf_putc(b, octet == '/' ? '_' : (uint8_t)octet);
			at += 2;
		} else {
			buf_putc(b, level.at[at]);
		}
	}
}

void folders_put_levels(struct buf *b, struct view name, char separator)
{
	while (name.len > 0) {
		struct view level = view_cut(&name, (uint8_t)separator);

		if (level.len == 0)
			continue;
		if (b->len > 0)
			buf_putc(b, '/');
		put_level(b, level);
	}
}

/* Returns the name in Posthorn's form: each level decoded separately, and INBOX in capitals, also as a parent. */
static struct view name_of(struct folders *f, struct view name)
{
	struct buf b;
	struct view level = view_cut(&name, '/'), made;

	buf_init(&b, NAME_ROOM);
	if (view_equal_nocase(level, VIEW("INBOX")))
		buf_puts(&b, "INBOX");
	else
		put_name(&b, level);
	while (name.len > 0) {
		buf_putc(&b, '/');
		put_name(&b, view_cut(&name, '/'));
	}
	made = arena_copy(&f->arena, buf_view(&b));
	buf_finish(&b);
	return made;
}

void folders_add_folder(struct folders *f, struct folder folder)
{
	ARRAY_RESERVE(f->at, f->n, f->room, 32);
	folder.name = name_of(f, folder.name);
	folder.path = arena_str(&f->arena, view_str(folder.path));
	folder.upload = f->upload;
	f->at[f->n++] = folder;
}

void folders_add(struct folders *f, struct view name, const char *path)
{
	folders_add_folder(f, (struct folder){ .name = name, .path = path });
}

enum fail folders_next_entry(DIR *d, const char *path, struct dirent **out, struct failure *why)
{
	errno = 0;
	*out = readdir(d); /* NOLINT(concurrency-mt-unsafe): the stream is not shared */
	return *out || errno == 0 ? FAIL_NONE : fail_errno(why, errno, "cannot read %s", path);
}

bool folders_may_exist(int error)
{
	return error != ENOENT && error != ENOTDIR;
}

/* Order. ----------------------------------------------------------------------------------------------------------- */

int folders_compare(struct view a, struct view b)
{
	bool a_is_inbox = view_equal(a, VIEW("INBOX")), b_is_inbox = view_equal(b, VIEW("INBOX"));

	return a_is_inbox || b_is_inbox ? b_is_inbox - a_is_inbox : view_compare(a, b);
}

static int compare_names(const void *a, const void *b)
{
	return folders_compare(((const struct folder *)a)->name, ((const struct folder *)b)->name);
}

static int compare_folders(const void *a, const void *b)
{
	int order = compare_names(a, b);

	return order ? order : strcmp(((const struct folder *)a)->path, ((const struct folder *)b)->path);
}

/* Returns the mailbox with that name.  The list must be sorted. */
static struct folder *find(const struct folders *f, struct view name)
{
	struct folder wanted = { .name = name };

	return f->n > 0 ? bsearch(&wanted, f->at, f->n, sizeof(*f->at), compare_names) : NULL;
}

static bool is_taken(size_t n, struct view (*name)(void *ctx, size_t i), void *ctx, struct view wanted)
{
	for (size_t i = 0; i < n; i++)
		if (view_equal(name(ctx, i), wanted))
			return true;
	return false;
}

void folders_number_equal_names(size_t n, struct view (*name)(void *ctx, size_t i),
				void (*give)(void *ctx, size_t i, struct view name), void *ctx)
{
	struct view first = VIEW_NONE;
	unsigned count = 1;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < n; i++) {
		if (i == 0 || !view_equal(first, name(ctx, i))) {
			first = name(ctx, i);
			count = 1;
			continue;
		}
		do {
			buf_clear(&b);
			buf_put(&b, first);
			buf_printf(&b, " (%u)", ++count);
		} while (is_taken(n, name, ctx, buf_view(&b)));
		give(ctx, i, buf_view(&b));
	}
	buf_finish(&b);
}

/* Each special use goes to the mailbox with the most customary name for it. */
void folders_guess_uses(size_t n, struct view (*name)(void *ctx, size_t i),
			void (*give)(void *ctx, size_t i, struct view use), void *ctx)
{
	struct {
		struct special_name name;
		size_t i;
	} best[NAMED_USES] = { 0 };

	for (size_t i = 0; i < n; i++) {
		const struct special_name found = special_name_find(name(ctx, i));

		if (best[found.use].name.use == NAMED_NONE || found.rank < best[found.use].name.rank) {
			best[found.use].name = found;
			best[found.use].i = i;
		}
	}
	for (size_t use = 0; use < NAMED_USES; use++)
		if (best[use].name.use != NAMED_NONE)
			give(ctx, best[use].i, view_str(best[use].name.attribute));
}

static struct view top_level(struct view name)
{
	return view_cut(&name, '/');
}

/* A mail client's export has the inbox under the name that the user sees, such as "Posteingang". */
static void name_inbox(struct folders *f)
{
	struct view inbox = VIEW_NONE;

	for (const struct folder *at = f->at; at < f->at + f->n; at++) {
		const struct view top = top_level(at->name);

		if (view_equal(top, VIEW("INBOX")))
			return;
		if (!at->is_asked && special_name_is_inbox(top) && (inbox.len == 0 || view_compare(top, inbox) < 0))
			inbox = top;
	}
	for (struct folder *at = f->at; inbox.len > 0 && at < f->at + f->n; at++)
		if (view_equal(top_level(at->name), inbox))
			at->name = at->name.len == inbox.len
					   ? VIEW("INBOX")
					   : view_str(folders_path(&f->arena, "INBOX",
								   view_from(at->name, inbox.len + 1)));
}

static struct view name_of_one(void *ctx, size_t i)
{
	return ((struct folders *)ctx)->at[i].name;
}

static void give_name(void *ctx, size_t i, struct view name)
{
	struct folders *f = ctx;

	f->at[i].name = arena_copy(&f->arena, name);
}

static void give_use(void *ctx, size_t i, struct view use)
{
	((struct folders *)ctx)->at[i].special_use = use;
}

void folders_finalize(struct folders *f)
{
	name_inbox(f);
	if (f->n > 0)
		qsort(f->at, f->n, sizeof(*f->at), compare_folders);
	folders_number_equal_names(f->n, name_of_one, give_name, f);
	if (f->n > 0)
		qsort(f->at, f->n, sizeof(*f->at), compare_folders);
	folders_guess_uses(f->n, name_of_one, give_use, f);
	skipped_sort(&f->skipped);
}

/* A copy made through macOS has decomposed Unicode in its file names, but not in the names stored within files. */
static struct folder *find_decomposed(const struct folders *f, struct view name)
{
	struct folder *found = NULL;
	struct arena arena;

	arena_init(&arena);
	for (size_t i = 0; i < f->n && !found && !view_is_ascii(name); i++)
		if (f->at[i].name.len > name.len && view_equal(text_compose(f->at[i].name, &arena), name))
			found = &f->at[i];
	arena_finish(&arena);
	return found;
}

void folders_subscribe(struct folders *f, struct view name)
{
	struct view ours = name_of(f, name);
	struct folder *found = find(f, ours);

	if (!found)
		found = find_decomposed(f, ours);
	if (!found && view_starts(ours, VIEW("INBOX/")))
		found = find(f, view_from(ours, 6));
	if (found)
		found->subscribed = true;
}

enum fail folders_next_mailbox(struct folders *f,
			       enum fail (*open)(void *ctx, const struct folder *folder,
						 struct import_source_mailbox *out, struct failure *why),
			       void *ctx, struct import_source_mailbox *out, struct failure *why)
{
	while (f->next < f->n) {
		const struct folder *folder = &f->at[f->next++];
		struct import_source_mailbox m = { .name = folder->name,
						   .special_use = folder->special_use,
						   .subscribed = folder->subscribed,
						   .is_asked = folder->is_asked };
		enum fail failed = open(ctx, folder, &m, why);

		if (failed == FAIL_NONE)
			*out = m;
		if (failed != FAIL_NOTFOUND)
			return failed;
	}
	return fail_with(why, FAIL_NOTFOUND, "there are no more mailboxes");
}

bool folders_name(const struct folders *f, size_t i, struct view *out)
{
	if (i < f->n)
		*out = f->at[i].name;
	return i < f->n;
}
