/* import/sources/folders.h - the mailboxes of a source, with names in Posthorn's form. */
#ifndef IMPORT_SOURCES_FOLDERS_H
#define IMPORT_SOURCES_FOLDERS_H

#include <dirent.h>

#include "import/sources/skipped.h"
#include "import/sources/source.h"
#include "import/sources/spool.h"
#include "import/sources/upload.h"
#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

struct folder {
	struct view name;        /* UTF-8, '/' between levels */
	const char *path;        /* the directory or file with its messages */
	struct view special_use; /* "\\Sent"; empty: none */
	bool subscribed;
	bool is_asked; /* see struct import_source_mailbox */

	const struct spooled *spooled; /* its files, if it was extracted from an archive; else NULL */
	size_t n_spooled;
	const struct failure *unreadable; /* why it cannot be opened, if that is known already; else NULL */
	struct import_upload *upload;     /* that of its struct folders */
};

struct folders {
	struct arena arena;
	struct folder *at;
	size_t n, room;
	size_t next; /* for folders_next_mailbox */
	struct spool spool;
	struct skipped_files skipped;
	struct import_upload *upload; /* the only file; paths are then for display only.  NULL: they name files */
};

/* Returns "FOLDER/NAME", allocated in the arena. */
char *folders_path(struct arena *a, const char *folder, struct view name);
/* Returns the last component of a path. */
struct view folders_basename(struct view path);
/* Returns the path without its last component: empty if it has only one. */
struct view folders_parent(struct view path);
/* Returns the longest of `directory` and its parents that contains `path`. */
struct view folders_common_parent(struct view directory, struct view path);
/* Returns the last component of a directory's real path, also if `path` is "." or a link. */
struct view folders_real_name(struct arena *a, const char *path);
/* True for "." and "..". */
bool folders_is_dot_entry(const char *name);
/* True if `name` has the suffix `ending`, ignoring case, and is longer than the suffix. */
bool folders_has_suffix(struct view name, struct view ending);
/* Returns `name` without the suffix `ending`, if present. */
struct view folders_strip_suffix(struct view name, struct view ending);

void folders_init(struct folders *f);
void folders_finish(struct folders *f);

/* Adds a mailbox; the levels of `name` are joined by '/'.  Each level is decoded as modified UTF-7 (RFC 3501 5.1.3),
 * UTF-8 or Windows-1252, whichever fits first. */
void folders_add(struct folders *f, struct view name, const char *path);
/* Like folders_add, with all members given. */
void folders_add_folder(struct folders *f, struct folder folder);
/* Like readdir(3); *out is NULL at the end.  Errors are reported, or unread entries would seem deleted. */
enum fail folders_next_entry(DIR *d, const char *path, struct dirent **out, struct failure *why);
/* True if the file may exist although stat(2) failed with `error`.  The caller then adds it, and reading it reports the
 * error. */
bool folders_may_exist(int error);
/* Finds the inbox, sorts the mailboxes, INBOX first, numbers duplicate names, and guesses special uses.  Call it after
 * the last add. */
void folders_finalize(struct folders *f);
/* Compares mailbox names; INBOX sorts first. */
int folders_compare(struct view a, struct view b);
/* Numbers duplicate names: "Work", "Work (2)", ….  Two encodings or layouts can map to the same local name.  The `n`
 * names must be sorted.  Calls give() with each new name, which give() must copy. */
void folders_number_equal_names(size_t n, struct view (*name)(void *ctx, size_t i),
				void (*give)(void *ctx, size_t i, struct view name), void *ctx);
/* Guesses special uses from customary names.  Calls give() for each of the `n` mailboxes that has one. */
void folders_guess_uses(size_t n, struct view (*name)(void *ctx, size_t i),
			void (*give)(void *ctx, size_t i, struct view use), void *ctx);
/* Marks a mailbox as subscribed, named as in folders_add.  If a name below "INBOX" does not exist, "INBOX" is taken as
 * the server's namespace prefix.  Call it after folders_finalize. */
void folders_subscribe(struct folders *f, struct view name);

/* Describes the next mailbox, like import_source_next_mailbox; `open` reads it and fills in the details.  Skips
 * mailboxes that were removed meanwhile. */
enum fail folders_next_mailbox(struct folders *f,
			       enum fail (*open)(void *ctx, const struct folder *folder,
						 struct import_source_mailbox *out, struct failure *why),
			       void *ctx, struct import_source_mailbox *out, struct failure *why);

/* Like import_source_mailbox_name. */
bool folders_name(const struct folders *f, size_t i, struct view *out);

/* Appends the levels of `name`, split at `separator`, with a '/' before each but the first of `out`. */
void folders_put_levels(struct buf *out, struct view name, char separator);

#endif
