/* import/lists/user_columns.h - finds the columns of the list of `posthorn import --all` by their names. */
#ifndef IMPORT_LISTS_USER_COLUMNS_H
#define IMPORT_LISTS_USER_COLUMNS_H

#include "lib/base/csv.h"
#include "lib/base/fail.h"

#define COLUMN_NONE SIZE_MAX

/* Indexes of cells.  Only `password` may be COLUMN_NONE. */
struct import_columns {
	size_t old, user, password;
};

/* Returns how many cells of the row are column names that we know, such as "Old login" or "E-mail". */
size_t import_columns_known(const struct csv_row *row);
/* Finds the columns by the heading; the first row of data helps where the names leave a choice.  FAIL_REFUSED: the
 * choice would be a guess, and a wrong guess could send a password as a user name. */
enum fail import_columns_find(const struct csv_row *heading, const struct csv_row *first, struct import_columns *out,
			      struct failure *why);
/* True if the cell has the form of an email address. */
bool csv_is_address(struct view cell);

/* The columns of `user import`. */
enum person_column {
	PERSON_OTHER,
	PERSON_ADDRESS,
	PERSON_PRINCIPAL_NAME, /* a login in the form of an address; it counts if the person has no other */
	PERSON_DISPLAY_NAME,
	PERSON_NAME,
	PERSON_FIRST_NAME,
	PERSON_LAST_NAME,
	PERSON_GROUPS,
	PERSON_MAILBOX_TYPE,
	PERSON_COLUMNS
};

#define PERSON_RANK_MAX 3u

struct person_heading {
	enum person_column column;
	unsigned rank; /* of several columns for one purpose, the highest counts; 0: known only by some of its words */
};
struct person_heading person_heading_of(struct view heading);

#endif
