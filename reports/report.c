#include "reports/report.h"

#include <uthash.h>

#include "lib/base/network.h"

#include "lib/base/banned.h"

#define SEPARATOR      '|'
#define TEXT_MAX       255u  /* bytes of a field, except these: */
#define SIGNATURES_MAX 600u  /* ours: three or more */
#define POLICY_MAX     2000u /* ours: an MTA-STS policy with dozens of hosts */

struct report_line {
	UT_hash_handle hh; /* by `fields` */
	struct view fields;
	uint64_t count;
};

static const char *const kind_names[REPORT_KINDS] = { [REPORT_DMARC] = "dmarc", [REPORT_TLS] = "tls" };

void report_init(struct report *r, enum report_kind kind)
{
	*r = (struct report){ .kind = kind };
	arena_init(&r->arena);
}

void report_clear_rows(struct report *r)
{
	HASH_CLEAR(hh, r->lines);
}

void report_finish(struct report *r)
{
	report_clear_rows(r);
	arena_finish(&r->arena);
}

const char *report_kind_name(enum report_kind kind)
{
	return kind_names[kind];
}

bool report_kind_read(struct view name, enum report_kind *out)
{
	for (enum report_kind kind = REPORT_DMARC; kind < REPORT_KINDS; kind++) {
		if (view_equal(name, view_str(kind_names[kind]))) {
			*out = kind;
			return true;
		}
	}
	return false;
}

struct view report_origin_name(enum report_origin origin)
{
	static const char *const names[] = { [REPORT_OWN] = "own",
					     [REPORT_FORWARDED] = "forwarded",
					     [REPORT_OTHER] = "other" };

	return view_str(names[origin]);
}

/* Text. ------------------------------------------------------------------------------------------------------------ */

static bool is_space(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static struct view trim(struct view text)
{
	while (text.len > 0 && is_space(text.at[0]))
		text = view_from(text, 1);
	while (text.len > 0 && is_space(text.at[text.len - 1]))
		text.len--;
	return text;
}

/* U+FFFE and U+FFFF are not characters of XML. */
static bool is_noncharacter(struct view text)
{
	return view_starts(text, VIEW("\xef\xbf\xbe")) || view_starts(text, VIEW("\xef\xbf\xbf"));
}

static void put_clean(struct view text, size_t max, bool lower, struct buf *out)
{
	text = trim(view_head(trim(text), max));
	while (text.len > 0) {
		const size_t len = view_char(text);

		if (len == 0 || view_steers(text) || is_noncharacter(text) || text.at[0] == SEPARATOR)
			buf_putc(out, '?');
		else if (len == 1)
			buf_putc(out, lower ? ascii_lower(text.at[0]) : text.at[0]);
		else
			buf_put(out, view_sub(text, 0, len));
		text = view_from(text, len > 0 ? len : 1);
	}
}

static struct view without_final_dot(struct view name)
{
	name = trim(name);
	while (name.len > 0 && (name.at[name.len - 1] == '.' || is_space(name.at[name.len - 1])))
		name.len--;
	return name;
}

static struct view copy_clean(struct report *r, struct view text, bool lower)
{
	struct buf clean;

	buf_init(&clean, TEXT_MAX);
	put_clean(text, TEXT_MAX, lower, &clean);
	text = arena_copy(&r->arena, buf_view(&clean));
	buf_finish(&clean);
	return text;
}

struct view report_copy_text(struct report *r, struct view text)
{
	return copy_clean(r, text, false);
}

struct view report_copy_name(struct report *r, struct view text)
{
	return copy_clean(r, without_final_dot(text), true);
}

/* Rows. ------------------------------------------------------------------------------------------------------------ */

/* Reporters spell IPv6 addresses in many ways.  Anything but an address is left out. */
static void put_address(struct view text, struct buf *out)
{
	struct network address;

	if (network_read(trim(text), &address) && address.bits == 8 * sizeof(address.at))
		network_put(out, &address);
}

static void put_field(enum report_field field, struct view text, struct buf *out)
{
	switch (field) {
	case REPORT_SOURCE:
	case REPORT_MX_ADDRESS:
		put_address(text, out);
		break;
	case REPORT_DOMAIN:
	case REPORT_SPF_DOMAIN:
	case REPORT_MX:
		put_clean(without_final_dot(text), TEXT_MAX, true, out);
		break;
	case REPORT_SIGNATURES:
		put_clean(text, SIGNATURES_MAX, true, out);
		break;
	case REPORT_POLICY:
		put_clean(text, POLICY_MAX, false, out);
		break;
	default:
		put_clean(text, TEXT_MAX, field != REPORT_REASON, out);
		break;
	}
}

static void put_fields(const struct report_row *row, struct buf *out)
{
	for (enum report_field field = 0; field < REPORT_FIELDS; field++) {
		put_field(field, row->field[field], out);
		buf_putc(out, SEPARATOR);
	}
}

static void read_fields(struct view text, struct report_row *out)
{
	for (enum report_field field = 0; field < REPORT_FIELDS; field++)
		out->field[field] = view_cut(&text, SEPARATOR);
}

void report_row_put(const struct report_row *row, struct buf *out)
{
	buf_decimal(out, row->count);
	buf_putc(out, SEPARATOR);
	put_fields(row, out);
}

bool report_row_read(struct view text, struct report_row *out)
{
	if (!view_decimal(view_cut(&text, SEPARATOR), REPORT_COUNT_MAX, &out->count))
		return false;
	read_fields(text, out);
	return true;
}

bool report_row_failed(enum report_kind kind, const struct report_row *row)
{
	if (kind == REPORT_TLS)
		return !view_equal(row->field[REPORT_RESULT], REPORT_SUCCESS);
	return !view_equal(row->field[REPORT_DKIM], VIEW("pass")) && !view_equal(row->field[REPORT_SPF], VIEW("pass"));
}

size_t report_add(struct report *r, const struct report_row *row)
{
	struct report_line *line;
	struct buf fields;
	size_t grown = 0;

	if (row->count == 0)
		return 0;
	buf_init(&fields, SIZE_MAX);
	put_fields(row, &fields);
	HASH_FIND(hh, r->lines, fields.at, fields.len, line);
	if (!line) {
		line = arena_alloc(&r->arena, sizeof(*line));
		line->fields = arena_copy(&r->arena, buf_view(&fields));
		HASH_ADD_KEYPTR(hh, r->lines, line->fields.at, line->fields.len, line);
		grown = fields.len;
	}
	line->count = row->count < REPORT_COUNT_MAX - line->count ? line->count + row->count : REPORT_COUNT_MAX;
	buf_finish(&fields);
	return grown;
}

size_t report_count_rows(const struct report *r)
{
	return HASH_COUNT(r->lines);
}

static int compare_rows(const void *a, const void *b)
{
	const struct report_row *x = a, *y = b;
	int order = 0;

	for (enum report_field field = 0; field < REPORT_FIELDS && order == 0; field++)
		order = view_compare(x->field[field], y->field[field]);
	return order;
}

struct report_row *report_rows(const struct report *r, struct arena *arena)
{
	struct report_row *rows = arena_alloc(arena, (report_count_rows(r) + 1) * sizeof(rows[0]));
	size_t n = 0;

	for (const struct report_line *line = r->lines; line; line = line->hh.next, n++) {
		read_fields(line->fields, &rows[n]);
		rows[n].count = line->count;
	}
	qsort(rows, n, sizeof(rows[0]), compare_rows);
	return rows;
}

/* Signatures: "example.org/s1/pass example.net/s2/fail". ------------------------------------------------------------
 */

static void put_word(struct view word, struct buf *out)
{
	word = trim(word);
	for (size_t i = 0; i < word.len; i++)
		buf_putc(out, word.at[i] == ' ' || word.at[i] == '/' ? '?' : word.at[i]);
}

void report_put_signature(const struct report_signature *s, struct buf *list)
{
	if (list->len + s->domain.len + s->selector.len + s->result.len + sizeof(" //") > SIGNATURES_MAX)
		return;
	if (list->len > 0)
		buf_putc(list, ' ');
	put_word(s->domain, list);
	buf_putc(list, '/');
	put_word(s->selector, list);
	buf_putc(list, '/');
	put_word(s->result, list);
}

bool report_next_signature(struct view *list, struct report_signature *out)
{
	if (list->len == 0)
		return false;
	out->result = view_cut(list, ' ');
	out->domain = view_cut(&out->result, '/');
	out->selector = view_cut(&out->result, '/');
	return true;
}
