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

/* Fields. ---------------------------------------------------------------------------------------------------------- */

static struct view skip_blanks(struct view v, uint8_t separator)
{
	while (v.len && v.at[0] != separator && (v.at[0] == ' ' || v.at[0] == '\t'))
		v = view_from(v, 1);
	return v;
}

/* Takes a field up to its closing quote; a doubled quote is an escape.  False: there is no closing quote. */
static bool take_quoted(struct import_user_list *p, struct view *out)
{
	size_t end = 1;

	while (end < p->rest.len && (p->rest.at[end] != '"' || (end + 1 < p->rest.len && p->rest.at[end + 1] == '"')))
		end += p->rest.at[end] == '"' ? 2 : 1;
	if (end >= p->rest.len)
		return false;
	*out = view_sub(p->rest, 1, end - 1);
	p->rest = view_from(p->rest, end + 1);
	for (size_t i = 0; i < out->len; i++)
		p->line += out->at[i] == '\n';
	return true;
}

static size_t field_end(struct view v, uint8_t separator)
{
	size_t end = 0;

	while (end < v.len && v.at[end] != separator && v.at[end] != '\n')
		end++;
	return end;
}

/* Takes the next field.  False: it was the last of its line. */
static bool take_field(struct import_user_list *p, struct view *out)
{
	size_t end;
	bool goes_on;

	p->rest = skip_blanks(p->rest, p->separator);
	if (p->rest.len == 0 || p->rest.at[0] != '"' || !take_quoted(p, out))
		*out = view_trim(view_sub(p->rest, 0, field_end(p->rest, p->separator)));
	end = field_end(p->rest, p->separator);
	goes_on = end < p->rest.len && p->rest.at[end] == p->separator;
	p->line += end < p->rest.len && !goes_on;
	p->rest = view_from(p->rest, end + 1);
	return goes_on;
}

/* False at the end of the text. */
static bool take_row(struct import_user_list *p, struct csv_row *out)
{
	bool goes_on = p->rest.len > 0;

	out->line = p->line;
	out->n = 0;
	while (goes_on) {
		struct view cell;

		goes_on = take_field(p, &cell);
		if (out->n < CSV_COLUMNS_MAX)
			out->cells[out->n++] = cell;
	}
	return out->n > 0;
}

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

bool csv_next_raw_row(struct import_user_list *p, struct csv_row *out)
{
	while (take_row(p, out))
		if (count_cells(out, is_filled) > 0)
			return true;
	return false;
}

static struct view cell_of(const struct csv_row *row, size_t column)
{
	return column < row->n ? row->cells[column] : VIEW_NONE;
}

static void begin(struct import_user_list *p, uint8_t separator)
{
	p->rest = buf_view(&p->text);
	p->line = p->first;
	p->separator = separator;
}

/* Detecting the format. -------------------------------------------------------------------------------------------- */

/* Rows that the separator splits count; those with an address among their cells count more. */
static uint64_t rate_separator(struct import_user_list *p, uint8_t separator)
{
	struct csv_row row;
	uint64_t rating = 0;

	begin(p, separator);
	while (take_row(p, &row))
		if (row.n > 1)
			rating += count_cells(&row, csv_is_address) > 0 ? LIST_LEN_MAX : 1;
	return rating;
}

/* Returns the separator with the best rating; on a tie, the one that occurs first. */
static uint8_t find_separator(struct import_user_list *p)
{
	static const uint8_t known[] = { ',', ';', '\t', '|' };
	struct view text = buf_view(&p->text);
	uint8_t best = ',';
	uint64_t most = 0;

	for (size_t i = 0; i < sizeof(known); i++) {
		uint64_t n = rate_separator(p, known[i]);

		if (n > most || (n == most && n && view_find(text, 0, known[i]) < view_find(text, 0, best))) {
			best = known[i];
			most = n;
		}
	}
	return best;
}

/* Drops a first line such as "sep=;", which is meant for Excel. */
static void drop_hint(struct import_user_list *p)
{
	struct view rest = buf_view(&p->text);

	p->first = 1;
	if (!view_starts_nocase(rest, VIEW("sep=")))
		return;
	p->first = 2;
	buf_consume(&p->text, view_cut(&rest, '\n').len + 1);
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
static enum fail check_default_order(struct import_user_list *p, struct failure *why)
{
	unsigned misplaced = 0;
	struct csv_row row;

	begin(p, p->separator);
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
static enum fail find_columns(struct import_user_list *p, struct failure *why)
{
	struct csv_row row, next;
	enum fail f;

	begin(p, p->separator);
	for (unsigned i = 0; i <= TITLE_ROWS && csv_next_raw_row(p, &row) && count_cells(&row, csv_is_address) == 0;
	     i++) {
		const struct view below = p->rest;
		const unsigned line = p->line;

		(void)csv_next_raw_row(p, &next);
		p->rest = below;
		p->line = line;
		if (!is_heading(&row, &next))
			continue;
		f = import_columns_find(&row, &next, &p->columns, why);
		if (f == FAIL_NONE)
			p->heading = row.line;
		else
			p->line = row.line;
		return f;
	}
	p->columns = (struct import_columns){ .old = 0, .user = 1, .password = 2 };
	f = check_default_order(p, why);
	if (f == FAIL_NONE)
		begin(p, p->separator);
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

void csv_begin(struct import_user_list *p)
{
	drop_hint(p);
	begin(p, find_separator(p));
}

enum fail import_user_list_read(const char *path, struct import_user_list *out, struct failure *why)
{
	enum fail f;

	*out = (struct import_user_list){ 0 };
	buf_init(&out->text, LIST_LEN_MAX);
	f = csv_read_file(path, &out->text, why);
	if (f != FAIL_NONE)
		return f;
	csv_begin(out);
	f = find_columns(out, why);
	if (f != FAIL_NONE) {
		fail_prefix(why, "%s:%u", path, out->line);
		out->rest = VIEW_NONE;
	}
	return f;
}

/* Unescapes the doubled quotes of a quoted field. */
static void join_quotes(struct import_user_list *p, struct view *field)
{
	uint8_t *at = p->text.at + (field->len ? field->at - p->text.at : 0);
	size_t len = 0;

	if (field->len == 0 || field->at == p->text.at || field->at[-1] != '"')
		return;
	for (size_t i = 0; i < field->len; i++) {
		at[len++] = at[i];
		i += at[i] == '"';
	}
	field->len = len;
}

bool csv_next_row(struct import_user_list *p, struct csv_row *out)
{
	if (!csv_next_raw_row(p, out))
		return false;
	for (size_t i = 0; i < out->n; i++)
		join_quotes(p, &out->cells[i]);
	return true;
}

bool import_user_list_next(struct import_user_list *p, struct import_user_row *out)
{
	struct csv_row row;

	if (!csv_next_row(p, &row))
		return false;
	*out = (struct import_user_row){ row.line, typed_trim(cell_of(&row, p->columns.old)),
					 typed_trim(cell_of(&row, p->columns.user)),
					 cell_of(&row, p->columns.password) };
	return true;
}

void import_user_list_finish(struct import_user_list *p)
{
	if (p->text.at)
		explicit_bzero(p->text.at, p->text.room);
	buf_finish(&p->text);
}
