/* import/host/files.h - reads the configuration files of an old host.
 *
 * `fence` is the real path that a file must be below (sources/fence.h), or NULL for a file of the administrator's.
 * Results live as long as the plan.  Calls block on the disk. */
#ifndef IMPORT_HOST_FILES_H
#define IMPORT_HOST_FILES_H

#include "import/host/plan.h"

#define HOST_FILE_MAX (32u << 20) /* bytes of a configuration file; ours: about 150,000 users */

/* Returns the file as UTF-8 with LF.  NULL: it does not exist; or it cannot be read, which adds an error. */
char *host_read(struct host_plan *p, const char *fence, const char *path);
/* The same for a file of the administrator's that must exist. */
char *host_read_required(struct host_plan *p, const char *path);
/* Returns the sorted names in a directory: none if it does not exist, or cannot be read, which adds an error. */
GPtrArray *host_read_directory(struct host_plan *p, const char *fence, const char *path);
/* Returns the lines "KEY<separator>VALUE" of a file as a map.  The first line of a key counts. */
GHashTable *host_read_map(struct host_plan *p, const char *fence, const char *path, const char *separator);
GPtrArray *host_sorted_keys(struct host_plan *p, GHashTable *map);

/* Returns "DIRECTORY/NAME". */
char *host_path(struct host_plan *p, const char *directory, const char *name);
/* Returns where an absolute path of the old host is, if its files are below `root`. */
const char *host_rooted_path(struct host_plan *p, const char *root, const char *path);
/* Returns the path without links, or `path` itself if it does not exist. */
const char *host_real_path(struct host_plan *p, const char *path);
/* True unless the file is known to be missing.  A broken link exists. */
bool host_exists(const char *path);
bool host_is_directory(const char *path);

/* These cut a piece off *rest, which may be NULL, in place, and return it trimmed.
 *
 * Returns the text up to one of the separators; at the end, "". */
char *host_cut(char **rest, const char *separators) __attribute__((returns_nonnull));
/* Returns the next line that is neither blank nor a comment; at the end, NULL. */
char *host_next_line(char **rest);
/* The same, but with the blanks at its end, which may belong to a password. */
char *host_next_untrimmed_line(char **rest);
/* Returns the next item of a list, without enclosing quotes; at the end, NULL.  Quotes and braces protect separators.
 */
char *host_next_item(char **rest, const char *separators);

/* Returns the text without its enclosing braces, if it has any, in place.  Takes NULL. */
char *host_unbrace(char *text);
/* True if the name matches one of the shell patterns, which have blanks between them. */
bool host_matches(const char *name, const char *patterns);

/* Joins each line that begins with a blank to the one before, as Postfix and Exim do, in place.  Takes NULL. */
char *host_unfold(char *text);

#endif
