/* import/lists/people.h - reads the list of `user import`: a table with a heading, or lines with an address and a name.
 */
#ifndef IMPORT_LISTS_PEOPLE_H
#define IMPORT_LISTS_PEOPLE_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"

#define PEOPLE_MAX 5000u /* in one list; ours */

struct person {
	unsigned line; /* counted from 1 */
	struct view address, name, groups;
	const char *error; /* why the line cannot be read, with its number; or NULL */
	bool is_no_person; /* Exchange says that it is a shared mailbox, a room or the like */
};

struct people {
	struct person *at;
	unsigned n;
	struct view ignored; /* the names of the columns that are not read */
	bool is_one_line;    /* recipients from a mail client; otherwise each person has a line */
};

/* Reads UTF-8 text into the arena.  A wrong line only sets its `error`.  FAIL_REFUSED: the list is unusable. */
enum fail people_read(struct view text, struct arena *arena, struct people *out, struct failure *why);

#endif
