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
	struct buf text;   /* what the views point into; wiped at the end */
	uint8_t separator; /* between the fields of a line: ',', ';' or a tab */
	unsigned first;    /* line number at which `text` begins */
	unsigned heading;  /* the line that names the columns; 0: there is none */
	struct import_columns columns;
	struct view rest; /* unread text, for import_user_list_next */
	unsigned line;    /* line number of `rest` */
};

/* Reads the list; "-" is standard input.  FAIL_REFUSED: the file is not text, or its columns are ambiguous; the list
 * then has no lines. */
enum fail import_user_list_read(const char *path, struct import_user_list *out, struct failure *why);
/* Reads the next non-empty line below the heading.  False: there are no more. */
bool import_user_list_next(struct import_user_list *p, struct import_user_row *out);
void import_user_list_finish(struct import_user_list *p);

/* The same in steps, for lists with other columns: decode a file into p->text, find the separator, and read each row.
 */
enum fail csv_read_file(const char *path, struct buf *out, struct failure *why);
void csv_begin(struct import_user_list *p);
bool csv_next_row(struct import_user_list *p, struct csv_row *out);
/* Like csv_next_row, but leaves doubled quotes in the text.  So a copy of `p` can look ahead with it. */
bool csv_next_raw_row(struct import_user_list *p, struct csv_row *out);

#endif
