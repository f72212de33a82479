#include "import/lists/people.h"

#include "import/lists/user_list.h"
#include "lib/base/text.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define TITLE_ROWS_MAX 20u /* above the heading; ours */

struct people_reader {
	struct import_user_list list;
	struct arena *arena;
	size_t columns[PERSON_COLUMNS]; /* counted from 1; 0: there is none */
	size_t width;                   /* of the heading; 0: there is none */
	struct people *out;
};

static struct view joined(struct arena *arena, struct view first, const char *between, struct view second)
{
	struct view both;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_put(&text, first);
	buf_puts(&text, first.len > 0 && second.len > 0 ? between : "");
	buf_put(&text, second);
	both = arena_copy(arena, buf_view(&text));
	buf_finish(&text);
	return both;
}

static bool has_at(struct view cell)
{
	return view_find(cell, 0, '@') < cell.len;
}

/* Returns the first cell with an address, or row->n. */
static size_t find_address(const struct csv_row *row)
{
	size_t i = 0;

	while (i < row->n && !has_at(row->cells[i]))
		i++;
	return i;
}

/* With a heading. -------------------------------------------------------------------------------------------------- */

/* Returns 0 unless the row names a column for the address, and more the more columns it names. */
static size_t rate_heading(const struct csv_row *row)
{
	bool has_address = false;
	size_t known = 0;

	for (size_t i = 0; i < row->n; i++) {
		const enum person_column column = person_heading_of(row->cells[i]).column;

		has_address |= column == PERSON_ADDRESS || column == PERSON_PRINCIPAL_NAME;
		known += column != PERSON_OTHER;
	}
	return has_address ? known : 0;
}

/* A title may mention an address, as in "Exported by it@example.org". */
static bool has_address_cell(const struct csv_row *row)
{
	for (size_t i = 0; i < row->n; i++) {
		const struct view cell = row->cells[i];

		if (csv_is_address(cell) || (has_at(cell) && cell.at[cell.len - 1] == '>'))
			return true;
	}
	return false;
}

/* Returns the line of the heading, or 0.  A title, or PowerShell's #TYPE line, may precede it.  A title such as "User
 * list" looks like a heading too, so the best row above the first person counts, and the last of equals. */
static unsigned find_heading(struct csv_reader list, struct csv_row *row)
{
	size_t least = 1;
	unsigned line = 0;

	for (unsigned i = 0; i <= TITLE_ROWS_MAX && csv_next_raw_row(&list, row) && !has_address_cell(row); i++) {
		const bool mentions_address = find_address(row) < row->n;
		const size_t rating = mentions_address ? 0 : rate_heading(row);

		if (mentions_address && line > 0 && least > 1)
			break;
		if (mentions_address) /* it may be a person, so only an unmistakable heading can follow */
			least = 2;
		if (rating >= least) {
			least = rating;
			line = row->line;
		}
	}
	return line;
}

/* Of several columns for a purpose, the first of the highest rank counts.  An address in the first row adds to it. */
static enum fail read_heading(struct people_reader *r, const struct csv_row *heading, const struct csv_row *first,
			      struct failure *why)
{
	unsigned ranks[PERSON_COLUMNS] = { 0 };

	for (size_t i = 0; i < heading->n; i++) {
		const struct person_heading h = person_heading_of(heading->cells[i]);
		const bool has_address = h.column == PERSON_ADDRESS && i < first->n && has_at(first->cells[i]);
		const unsigned rank = 1 + h.rank + (has_address ? PERSON_RANK_MAX + 1 : 0);

		if (h.column != PERSON_OTHER && rank > ranks[h.column]) {
			ranks[h.column] = rank;
			r->columns[h.column] = i + 1;
		}
	}
	for (size_t i = 0; i < heading->n; i++)
		if (r->columns[person_heading_of(heading->cells[i]).column] != i + 1)
			r->out->ignored = joined(r->arena, r->out->ignored, ", ", view_head(heading->cells[i], 40));
	if (r->columns[PERSON_ADDRESS] || r->columns[PERSON_PRINCIPAL_NAME])
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "line %u has no address, and names no column for it; delete it, or add a heading below it",
			 heading->line);
}

static struct view cell_of(const struct people_reader *r, const struct csv_row *row, enum person_column column)
{
	const size_t at = r->columns[column];

	return at > 0 && at <= row->n ? arena_copy(r->arena, typed_trim(row->cells[at - 1])) : VIEW("");
}

/* Exchange lists all addresses of a mailbox in one cell, as "smtp:alias@example.org+SMTP:primary@example.org". */
static struct view primary_of(struct view addresses)
{
	const size_t mark = view_search(addresses, 0, VIEW("SMTP:"));
	struct view primary;
	size_t end;

	if (mark == SIZE_MAX)
		return view_find(addresses, 0, ':') < addresses.len && has_at(addresses) ? VIEW("") : addresses;
	primary = view_from(addresses, mark + strlen("SMTP:"));
	end = view_find(primary, 0, '@');
	while (end < primary.len && !strchr("+,;| }\n", primary.at[end]))
		end++;
	return view_sub(primary, 0, end);
}

static struct view address_of(const struct people_reader *r, const struct csv_row *row)
{
	const struct view address = primary_of(cell_of(r, row, PERSON_ADDRESS));
	const struct view principal = cell_of(r, row, PERSON_PRINCIPAL_NAME);

	return has_at(address) || principal.len == 0 ? address : principal;
}

static bool is_no_person(struct view mailbox_type)
{
	static const char *const types[] = { "SharedMailbox", "RoomMailbox", "EquipmentMailbox", "DiscoveryMailbox" };

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (view_equal_nocase(mailbox_type, view_str(types[i])))
			return true;
	return false;
}

/* Beside only a first or a last name, "Name" is the other one, as in "Vorname;Name" or "Nombre;Apellidos". */
static struct view name_of(const struct people_reader *r, const struct csv_row *row)
{
	const struct view shown = cell_of(r, row, PERSON_DISPLAY_NAME), name = cell_of(r, row, PERSON_NAME);
	const struct view first = r->columns[PERSON_FIRST_NAME] ? cell_of(r, row, PERSON_FIRST_NAME) : name;
	const struct view last = r->columns[PERSON_LAST_NAME] ? cell_of(r, row, PERSON_LAST_NAME) : name;

	if (shown.len > 0)
		return shown;
	if (name.len > 0 && !r->columns[PERSON_FIRST_NAME] == !r->columns[PERSON_LAST_NAME])
		return name;
	return joined(r->arena, first, " ", last);
}

/* Without a heading. ----------------------------------------------------------------------------------------------- */

static bool may_be_password(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (strchr("0123456789!#$%*+/=?@^_{|}~", text.at[i]))
			return true;
	return false;
}

static bool ends_word(uint8_t c)
{
	return c == ' ' || c == '\t' || c == ',' || c == ';';
}

/* Drops what people put between a name and an address. */
static struct view without_marks(struct view name)
{
	static const char marks[] = " \t,;:|-";

	while (name.len > 0 && memchr(marks, name.at[0], sizeof(marks) - 1))
		name = view_from(name, 1);
	while (name.len > 0 && memchr(marks, name.at[name.len - 1], sizeof(marks) - 1))
		name.len--;
	return typed_trim(name);
}

/* Returns the word with the '@', and sets the name to the other words: "Ada Lovelace ada@example.org". */
static struct view split_at_blanks(struct arena *arena, struct view cell, struct person *p)
{
	size_t begin = view_find(cell, 0, '@'), end = begin, brackets;

	while (begin > 0 && !ends_word(cell.at[begin - 1]))
		begin--;
	while (end < cell.len && !ends_word(cell.at[end]))
		end++;
	if (cell.at[begin] == '@' || cell.at[end - 1] == '@') /* a blank within the address */
		return cell;
	brackets = (cell.at[begin] == '(' && cell.at[end - 1] == ')') ||
		   (cell.at[begin] == '[' && cell.at[end - 1] == ']');
	p->name = joined(arena, without_marks(view_sub(cell, 0, begin)), " ", without_marks(view_from(cell, end)));
	return view_sub(cell, begin + brackets, end - begin - 2 * brackets);
}

static bool may_be_name_part(struct view cell)
{
	return cell.len > 0 && (cell.at[0] < 'a' || cell.at[0] > 'z') && !may_be_password(cell);
}

/* True for "Lovelace, Ada, ADDRESS", but not for "Ada Lovelace, Sales, ADDRESS" or "ada, secret, ADDRESS". */
static bool has_comma_in_name(const struct people_reader *r, const struct csv_row *row)
{
	return r->list.csv.separator == ',' && row->n == 3 && may_be_name_part(row->cells[0]) &&
	       may_be_name_part(row->cells[1]) && view_find(row->cells[0], 0, ' ') == row->cells[0].len;
}

static bool has_dot_in_domain(struct view address)
{
	return view_find(address, view_find(address, 0, '@'), '.') < address.len;
}

/* Reads an address, with a name in another cell, beside it, or as in "Ada Lovelace <ada@example.org>". */
static enum fail read_line(struct people_reader *r, const struct csv_row *row, struct person *p, struct failure *why)
{
	const size_t at = find_address(row);
	struct view cell = at < row->n ? row->cells[at] : VIEW("");
	unsigned names;

	if (view_find(cell, 0, '<') < cell.len && cell.at[cell.len - 1] == '>') {
		p->name = arena_copy(r->arena, typed_trim(view_cut(&cell, '<')));
		cell.len--;
	} else if (has_at(cell)) {
		cell = split_at_blanks(r->arena, cell, p);
	}
	names = p->name.len > 0;
	p->address = arena_copy(r->arena, typed_trim(cell));
	if (names == 0 && has_comma_in_name(r, row)) {
		p->name = joined(r->arena, row->cells[0], ", ", row->cells[1]);
		return FAIL_NONE;
	}
	for (size_t i = 0; i < row->n; i++)
		if (i != at && row->cells[i].len > 0 && names++ == 0)
			p->name = arena_copy(r->arena, row->cells[i]);
	if (at == row->n || (names <= 1 && !may_be_password(p->name)))
		return FAIL_NONE;
	if (!has_dot_in_domain(p->address)) /* "ada@example,org" is two cells */
		return fail_with(why, FAIL_REFUSED, "line %u has no dot after the @; check the address", row->line);
	return fail_with(
		why, FAIL_REFUSED,
		"line %u is not just an address and a name; add a first line that names the columns: address, name, groups",
		row->line);
}

/* Recipients, copied from a mail client. --------------------------------------------------------------------------- */

/* Takes "NAME <ADDRESS>" and the separator after it.  False: something else comes next. */
static bool take_recipient(struct arena *arena, struct view *rest, struct person *p)
{
	struct view address, name;

	if (view_find(*rest, 0, '>') == rest->len)
		return false;
	address = view_cut(rest, '>');
	name = typed_trim(view_cut(&address, '<'));
	if (name.len >= 2 && (name.at[0] == '"' || name.at[0] == '\'') && name.at[name.len - 1] == name.at[0])
		name = view_sub(name, 1, name.len - 2);
	if (view_equal(name, address))
		name = VIEW("");
	if (!has_at(address) || may_be_password(name) || view_find(name, 0, ';') < name.len)
		return false;
	*p = (struct person){ 1, arena_copy(arena, typed_trim(address)), arena_copy(arena, name), VIEW("") };
	*rest = without_marks(*rest);
	return true;
}

/* Reads a text that is one line such as "Ada <ada@example.org>; Roe, Ben <ben@example.org>".  False: it is not. */
static bool read_recipients(struct people_reader *r)
{
	struct view after = buf_view(&r->list.csv.text);
	struct view rest = typed_trim(view_cut(&after, '\n'));
	unsigned n = 0;

	while (n < PEOPLE_MAX && take_recipient(r->arena, &rest, &r->out->at[n]))
		n++;
	if (n < 2 || rest.len > 0 || typed_trim(after).len > 0)
		return false;
	r->out->n = n;
	r->out->is_one_line = true;
	return true;
}

/* The list. -------------------------------------------------------------------------------------------------------- */

/* Below a heading too, a line without separators may have been pasted from elsewhere. */
static enum fail read_person(struct people_reader *r, const struct csv_row *row, struct person *p, struct failure *why)
{
	*p = (struct person){ row->line, VIEW(""), VIEW(""), VIEW("") };
	if (r->width > 0 && row->n > 1)
		*p = (struct person){ row->line, address_of(r, row), name_of(r, row), cell_of(r, row, PERSON_GROUPS),
				      .is_no_person = is_no_person(cell_of(r, row, PERSON_MAILBOX_TYPE)) };
	else if (read_line(r, row, p, why) != FAIL_NONE)
		return FAIL_REFUSED;
	for (size_t i = r->width; r->width > 0 && i < row->n; i++)
		if (row->cells[i].len > 0)
			return fail_with(why, FAIL_REFUSED, "line %u has more columns than the heading", row->line);
	if (p->address.len == 0 && find_address(row) < row->n)
		return fail_with(why, FAIL_REFUSED, "line %u has its address in another column than the heading says",
				 row->line);
	return p->address.len > 0 ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "line %u has no address", row->line);
}

static enum fail read_row(struct people_reader *r, const struct csv_row *row, struct failure *why)
{
	struct failure wrong;
	struct person p;

	if (r->out->n == PEOPLE_MAX)
		return fail_with(why, FAIL_REFUSED, "a list can have at most %u people", PEOPLE_MAX);
	if (read_person(r, row, &p, &wrong) != FAIL_NONE)
		p.error = arena_str(r->arena, view_str(wrong.text));
	r->out->at[r->out->n++] = p;
	return FAIL_NONE;
}

static enum fail read_rows(struct people_reader *r, struct failure *why)
{
	struct csv_row *row = arena_alloc(r->arena, 2 * sizeof(*row)), *heading = row + 1;
	enum fail f = FAIL_NONE;
	unsigned heading_line;
	bool has_row;

	csv_begin(&r->list.csv);
	heading_line = find_heading(r->list.csv, row);
	do
		has_row = csv_next_row(&r->list.csv, row);
	while (has_row && row->line < heading_line);
	if (has_row && find_address(row) == row->n) {
		*heading = *row;
		r->width = heading->n;
		has_row = csv_next_row(&r->list.csv, row);
		f = read_heading(r, heading, row, why);
	}
	for (; has_row && f == FAIL_NONE; has_row = csv_next_row(&r->list.csv, row))
		f = read_row(r, row, why);
	return f == FAIL_NONE && r->out->n == 0 ? fail_with(why, FAIL_REFUSED, "the list names nobody") : f;
}

enum fail people_read(struct view text, struct arena *arena, struct people *out, struct failure *why)
{
	struct people_reader r = { .arena = arena, .out = out };
	enum fail f;

	*out = (struct people){ arena_alloc(arena, PEOPLE_MAX * sizeof(out->at[0])) };
	buf_init(&r.list.csv.text, SIZE_MAX);
	buf_put(&r.list.csv.text, text);
	f = text_decode(&r.list.csv.text, TEXT_KEEP_BYTES, why);
	if (f == FAIL_NONE && !read_recipients(&r))
		f = read_rows(&r, why);
	import_user_list_finish(&r.list);
	return f;
}
