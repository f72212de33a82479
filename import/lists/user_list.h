/* import/lists/user_list.h - the user list of `posthorn import --all`: one line per user, as an editor or a spreadsheet
 * saves it. */
#ifndef IMPORT_LISTS_USER_LIST_H
#define IMPORT_LISTS_USER_LIST_H

#include "import/lists/user_columns.h"
#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* A line of the list.  It is unusable without `old` or `user`. */
struct import_user_row {
	unsigned line; /* counted from 1 */
	struct view old, user, password;
};

struct import_user_list {
	struct csv_reader csv; /* its text is wiped at the end */
	unsigned heading;      /* the line that names the columns; 0: there is none */
	struct import_columns columns;
};

/* Reads the list; "-" is standard input.  FAIL_REFUSED: the file is not text, or its columns are ambiguous; the list
 * then has no lines. */
enum fail import_user_list_read(const char *path, struct import_user_list *out, struct failure *why);
/* Reads the next non-empty line below the heading.  False: there are no more. */
bool import_user_list_next(struct import_user_list *p, struct import_user_row *out);
void import_user_list_finish(struct import_user_list *p);

/* The first steps, for lists with other columns: decode a file, and find the separator by the addresses in the rows. */
enum fail csv_read_file(const char *path, struct buf *out, struct failure *why);
void csv_begin(struct csv_reader *p);

#endif
