/* lib/base/csv.h - reads the rows of a table as a spreadsheet saves it (RFC 4180), with any separator.  Nothing here
 * blocks. */
#ifndef LIB_BASE_CSV_H
#define LIB_BASE_CSV_H

#include "lib/base/buf.h"

#define CSV_COLUMNS_MAX 512u /* columns that are examined; ours: Exchange exports about 300 */
#define CSV_SEPARATORS  ",;\t|"

struct csv_row {
	unsigned line; /* counted from 1 */
	struct view cells[CSV_COLUMNS_MAX];
	size_t n;
};

/* The caller fills `text`, as text_decode leaves it, and calls the first two functions. */
struct csv_reader {
	struct buf text; /* what the cells point into */
	uint8_t separator;
	unsigned first;   /* line number at which `text` begins */
	struct view rest; /* unread text */
	unsigned line;    /* line number of `rest` */
};

/* Drops a first line such as "sep=;", which is meant for Excel. */
void csv_drop_hint(struct csv_reader *p);
/* Goes to the first row, and reads with that separator from now on. */
void csv_rewind(struct csv_reader *p, uint8_t separator);
/* Reads the next row that is not empty.  False: there are no more. */
bool csv_next_row(struct csv_reader *p, struct csv_row *out);
/* The same, but leaves doubled quotes in the text.  So a copy of `p` can look ahead with it. */
bool csv_next_raw_row(struct csv_reader *p, struct csv_row *out);

#endif
