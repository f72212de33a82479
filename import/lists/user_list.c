/* import/lists/user_list.c - reads the user list (user_list.h).
 *
 * Spreadsheets separate fields with ';' or tabs where the comma is the decimal mark, quote fields as needed, and may
 * add a heading.  The file declares none of this, so the reader relies on one field being an address, which no column
 * name is. */
#include "import/lists/user_list.h"

#include <errno.h>
#include <stdio.h>

#include "lib/base/text.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define LIST_LEN_MAX (64u << 20) /* bytes */
#define TITLE_ROWS   10u         /* rows that may precede the heading; ours */

static size_t count_cells(const struct csv_row *row, bool (*is)(struct view cell))
{
	size_t n = 0;

	for (size_t i = 0; i < row->n; i++)
		n += is(row->cells[i]);
	return n;
}

static bool is_filled(struct view cell)
{
	return cell.len > 0;
}

static struct view cell_of(const struct csv_row *row, size_t column)
{
	return column < row->n ? row->cells[column] : VIEW_NONE;
}

/* Detecting the format. -------------------------------------------------------------------------------------------- */

/* Rows that the separator splits count; those with an address among their cells count more. */
static uint64_t rate_separator(struct csv_reader *p, uint8_t separator)
{
	struct csv_row row;
	uint64_t rating = 0;

	csv_rewind(p, separator);
	while (csv_next_raw_row(p, &row))
		if (row.n > 1)
			rating += count_cells(&row, csv_is_address) > 0 ? LIST_LEN_MAX : 1;
	return rating;
}

/* Returns the separator with the best rating; on a tie, the one that occurs first. */
static uint8_t find_separator(struct csv_reader *p)
{
	const struct view known = VIEW(CSV_SEPARATORS);
	struct view text = buf_view(&p->text);
	uint8_t best = ',';
	uint64_t most = 0;

	for (size_t i = 0; i < known.len; i++) {
		uint64_t n = rate_separator(p, known.at[i]);

		if (n > most || (n == most && n && view_find(text, 0, known.at[i]) < view_find(text, 0, best))) {
			best = known.at[i];
			most = n;
		}
	}
	return best;
}

/* A row of plain words above a row with an address is a heading also if we know none of the words. */
static bool is_heading(const struct csv_row *row, const struct csv_row *next)
{
	const struct view second = cell_of(row, 1);

	if (import_columns_known(row) >= 2 && import_columns_known(next) < import_columns_known(row))
		return true;
	return count_cells(row, is_filled) >= 2 && view_find(second, 0, '.') == second.len &&
	       count_cells(next, csv_is_address) > 0;
}

/* Without a heading, an address that occurs only after the user column indicates another column order. */
static enum fail check_default_order(struct csv_reader *p, struct failure *why)
{
	unsigned misplaced = 0;
	struct csv_row row;

	csv_rewind(p, p->separator);
	while (csv_next_raw_row(p, &row)) {
		if (csv_is_address(cell_of(&row, 1)))
			return FAIL_NONE;
		for (size_t i = 2; i < row.n && !misplaced; i++)
			if (csv_is_address(row.cells[i]))
				misplaced = row.line;
	}
	if (!misplaced)
		return FAIL_NONE;
	p->line = misplaced;
	return fail_with(
		why, FAIL_REFUSED,
		"the second column is not the user; add a first line that names the columns old, user and password");
}

/* Leaves p->rest at the first row of data; after a failure, p->line is the offending line. */
static enum fail find_columns(struct import_user_list *list, struct failure *why)
{
	struct csv_reader *p = &list->csv;
	struct csv_row row, next;
	enum fail f;

	csv_rewind(p, p->separator);
	for (unsigned i = 0; i <= TITLE_ROWS && csv_next_raw_row(p, &row) && count_cells(&row, csv_is_address) == 0;
	     i++) {
		const struct view below = p->rest;
		const unsigned line = p->line;

		(void)csv_next_raw_row(p, &next);
		p->rest = below;
		p->line = line;
		if (!is_heading(&row, &next))
			continue;
		f = import_columns_find(&row, &next, &list->columns, why);
		if (f == FAIL_NONE)
			list->heading = row.line;
		else
			p->line = row.line;
		return f;
	}
	list->columns = (struct import_columns){ .old = 0, .user = 1, .password = 2 };
	f = check_default_order(p, why);
	if (f == FAIL_NONE)
		csv_rewind(p, p->separator);
	return f;
}

/* Reading the list. ------------------------------------------------------------------------------------------------ */

static enum fail read_text(const char *path, struct buf *out, struct failure *why)
{
	FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	enum fail f = FAIL_NONE;
	size_t n;

	if (!file)
		return fail_errno(why, errno, "%s", path);
	do {
		uint8_t *to = buf_reserve(out, BUFSIZ);

		n = to ? fread(to, 1, BUFSIZ, file) : 0;
		out->len += n;
	} while (n);
	if (ferror(file))
		f = fail_errno(why, errno, "%s", path);
	if (file != stdin)
		(void)fclose(file);
	return f;
}

enum fail csv_read_file(const char *path, struct buf *out, struct failure *why)
{
	enum fail f = read_text(path, out, why);

	if (f != FAIL_NONE)
		return f;
	f = text_decode(out, TEXT_AS_A_WHOLE, why);
	if (f != FAIL_NONE)
		fail_prefix(why, "%s", path);
	return f;
}

void csv_begin(struct csv_reader *p)
{
	csv_drop_hint(p);
	csv_rewind(p, find_separator(p));
}

enum fail import_user_list_read(const char *path, struct import_user_list *out, struct failure *why)
{
	enum fail f;

	*out = (struct import_user_list){ 0 };
	buf_init(&out->csv.text, LIST_LEN_MAX);
	f = csv_read_file(path, &out->csv.text, why);
	if (f != FAIL_NONE)
		return f;
	csv_begin(&out->csv);
	f = find_columns(out, why);
	if (f != FAIL_NONE) {
		fail_prefix(why, "%s:%u", path, out->csv.line);
		out->csv.rest = VIEW_NONE;
	}
	return f;
}

bool import_user_list_next(struct import_user_list *p, struct import_user_row *out)
{
	struct csv_row row;

	if (!csv_next_row(&p->csv, &row))
		return false;
	*out = (struct import_user_row){ row.line, typed_trim(cell_of(&row, p->columns.old)),
					 typed_trim(cell_of(&row, p->columns.user)),
					 cell_of(&row, p->columns.password) };
	return true;
}

void import_user_list_finish(struct import_user_list *p)
{
	if (p->csv.text.at)
		explicit_bzero(p->csv.text.at, p->csv.text.room);
	buf_finish(&p->csv.text);
}
