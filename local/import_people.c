/* local/import_people.c - reads the list of people (import_people.h).
 *
 * Spreadsheets put ';' or tabs between fields where a comma is part of numbers, quotes around fields that need them,
 * and the names of columns above.  Nothing says so, but the second field is an address. */
#include "local/import_people.h"

#include <errno.h>
#include <stdio.h>

#include "base/text.h"

#include "base/banned.h"

#define LIST_LEN_MAX (64u << 20) /* octets */
#define FIELDS       3u

/* Fields. ---------------------------------------------------------------------------------------------------------- */

static struct view skip_blanks(struct view v, uint8_t separator)
{
	while (v.len && v.at[0] != separator && (v.at[0] == ' ' || v.at[0] == '\t'))
		v = view_from(v, 1);
	return v;
}

/* Up to the quote that ends it; two stand for one.  Without an end it is no quoted field. */
static bool take_quoted(struct import_people *p, struct view *out)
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

/* False: it was the last of its line. */
static bool take_field(struct import_people *p, struct view *out)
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
static bool take_line(struct import_people *p, struct import_person *out)
{
	struct view fields[FIELDS + 1] = { 0 };
	unsigned n = 0;

	if (p->rest.len == 0)
		return false;
	out->line = p->line;
	while (take_field(p, &fields[n]))
		n += n < FIELDS;
	out->old = fields[0];
	out->user = fields[1];
	out->password = fields[2];
	return true;
}

static void begin(struct import_people *p, uint8_t separator)
{
	p->rest = buf_view(&p->text);
	p->line = p->first;
	p->separator = separator;
}

/* What kind of list it is. ----------------------------------------------------------------------------------------- */

static bool is_address(struct view v)
{
	size_t at = view_find(v, 0, '@');

	for (size_t i = 0; i < v.len; i++)
		if (v.at[i] <= ' ' || v.at[i] == ',' || v.at[i] == ';')
			return false;
	return at > 0 && at + 1 < v.len && view_find(v, at + 1, '@') == v.len;
}

static unsigned count_addresses(struct import_people *p, uint8_t separator)
{
	struct import_person one;
	unsigned n = 0;

	begin(p, separator);
	while (take_line(p, &one))
		n += is_address(one.user);
	return n;
}

/* The one that gives most lines an address; of two, the first that comes. */
static uint8_t find_separator(struct import_people *p)
{
	static const uint8_t known[] = { ',', ';', '\t' };
	struct view text = buf_view(&p->text);
	uint8_t best = ',';
	unsigned most = 0;

	for (size_t i = 0; i < sizeof(known); i++) {
		unsigned n = count_addresses(p, known[i]);

		if (n > most || (n == most && n && view_find(text, 0, known[i]) < view_find(text, 0, best))) {
			best = known[i];
			most = n;
		}
	}
	return best;
}

static bool take_full_line(struct import_people *p, struct import_person *out)
{
	while (take_line(p, out))
		if (out->old.len || out->user.len)
			return true;
	return false;
}

/* "sep=;" above all is for Excel. */
static void drop_hint(struct import_people *p)
{
	struct view rest = buf_view(&p->text);

	p->first = 1;
	if (!view_starts_nocase(rest, VIEW("sep=")))
		return;
	p->first = 2;
	buf_consume(&p->text, view_cut(&rest, '\n').len + 1);
}

/* A first line whose user is a plain word, above one with an address. */
static unsigned find_heading(struct import_people *p)
{
	struct import_person first, next;

	begin(p, p->separator);
	if (!take_full_line(p, &first) || first.user.len == 0 || view_find(first.user, 0, '@') < first.user.len ||
	    view_find(first.user, 0, '.') < first.user.len)
		return 0;
	return take_full_line(p, &next) && is_address(next.user) ? first.line : 0;
}

/* The whole. ------------------------------------------------------------------------------------------------------- */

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

enum fail import_people_read(const char *path, struct import_people *out, struct failure *why)
{
	enum fail f;

	*out = (struct import_people){ 0 };
	buf_init(&out->text, LIST_LEN_MAX);
	f = read_text(path, &out->text, why);
	if (f == FAIL_NONE) {
		f = text_decode(&out->text, why);
		if (f == FAIL_NONE && !view_is_utf8(buf_view(&out->text)))
			f = text_from_windows(&out->text, why);
		if (f != FAIL_NONE)
			fail_prefix(why, "%s", path);
	}
	if (f != FAIL_NONE)
		return f;
	drop_hint(out);
	out->separator = find_separator(out);
	out->heading = find_heading(out);
	begin(out, out->separator);
	return FAIL_NONE;
}

/* In quotes, two stand for one. */
static void join_quotes(struct import_people *p, struct view *field)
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

bool import_people_next(struct import_people *p, struct import_person *out)
{
	do {
		if (!take_full_line(p, out))
			return false;
	} while (out->line == p->heading);
	join_quotes(p, &out->old);
	join_quotes(p, &out->user);
	join_quotes(p, &out->password);
	return true;
}

void import_people_finish(struct import_people *p)
{
	if (p->text.at)
		explicit_bzero(p->text.at, p->text.room);
	buf_finish(&p->text);
}
