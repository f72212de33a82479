#include "sendmail/input.h"

#include "lib/base/text.h"
#include "lib/base/units.h"
#include "mime/address.h"
#include "mime/field.h"

#include "lib/base/banned.h"

#define RESENT VIEW("Resent-")

bool input_read_line(FILE *in, struct buf *line)
{
	int c = 0;

	buf_clear(line);
	while (c != '\n' && (c = getc_unlocked(in)) != EOF)
		buf_putc(line, (uint8_t)c);
	return line->len > 0;
}

static bool is_line_end(struct view v)
{
	return v.len == 0 || view_equal(v, VIEW("\n")) || view_equal(v, VIEW("\r\n"));
}

static bool begins_field(struct view line)
{
	struct field f;
	size_t at = 0;

	return field_next(line, &at, &f) && f.name.len > 0;
}

/* Appends a line that may be part of the header.  Returns false if the header has ended. */
static bool put_header_line(struct view line, struct buf *out)
{
	bool is_header;

	if (out->len == 0)
		line = text_without_bom(line);
	is_header =
		begins_field(line) || (out->len > 0 && (view_starts(line, VIEW(" ")) || view_starts(line, VIEW("\t"))));
	if (!is_header && !is_line_end(line))
		buf_putc(out, '\n');
	buf_put(out, line);
	return is_header;
}

/* True if the only line of `out` begins with "From " or ">From ".  Unless a field follows, it is body text. */
static bool is_mbox_line(const struct buf *out)
{
	return view_starts(buf_view(out), VIEW("\nFrom ")) || view_starts(buf_view(out), VIEW("\n>From "));
}

enum fail input_read_message(FILE *in, enum input_dots dots, struct buf *out, struct failure *why)
{
	bool in_header = true, has_dot = false, after_crlf = true, is_crlf = false;
	struct buf buffer;

	buf_init(&buffer, out->max + 2);
	for (size_t i = 0; (buf_fits(out) || dots == INPUT_DOT_STUFFED) && input_read_line(in, &buffer); i++) {
		struct view line = buf_view(&buffer);
		const bool has_crlf = line.len > 1 && line.at[line.len - 2] == '\r';

		/* A client that ends lines with CRLF stuffs no dot after a bare LF, which may come from a web form. */
		is_crlf |= i == 0 && has_crlf && dots == INPUT_DOT_STUFFED;
		if (dots != INPUT_DOT_IS_TEXT && line.at[0] == '.' && (after_crlf || !is_crlf)) {
			has_dot = is_line_end(view_from(line, 1)) && (has_crlf || !is_crlf);
			line = view_from(line, dots == INPUT_DOT_STUFFED);
		}
		if (has_dot)
			break;
		after_crlf = has_crlf || !buf_fits(&buffer);
		if (i == 1 && is_mbox_line(out) && begins_field(line)) {
			buf_clear(out);
			in_header = true;
		}
		if (in_header)
			in_header = put_header_line(line, out);
		else
			buf_put(out, line);
		out->refused |= buffer.refused;
	}
	buf_finish(&buffer);
	if (out->len > 0 && out->at[out->len - 1] != '\n')
		buf_putc(out, '\n');
	if (ferror(in) || (dots == INPUT_DOT_STUFFED && !has_dot))
		return fail_with(why, FAIL_LATER, "cannot read the whole message from standard input");
	if (!buf_fits(out))
		return fail_with(why, FAIL_FULL, "the message is larger than %s", units_size(out->max).s);
	return FAIL_NONE;
}

struct address_walk {
	input_taker *take;
	struct drop_mail *mail;
	enum fail result;
	struct failure *why;
};

/* Quotes every local part; smtp_path_parse removes needless quotes. */
static void take_address(void *ctx, struct view mailbox, struct view host)
{
	struct address_walk *w = ctx;
	struct buf path;

	if (w->result != FAIL_NONE || mailbox.len + host.len == 0)
		return;
	buf_init(&path, SIZE_MAX);
	buf_putc(&path, '"');
	for (size_t i = 0; i < mailbox.len; i++) {
		if (mailbox.at[i] == '"' || mailbox.at[i] == '\\')
			buf_putc(&path, '\\');
		buf_putc(&path, mailbox.at[i]);
	}
	buf_puts(&path, host.len > 0 ? "\"@" : "\"");
	buf_put(&path, host);
	w->result = w->take(w->mail, buf_view(&path), w->why);
	buf_finish(&path);
}

enum fail input_each_address(struct view list, input_taker *take, struct drop_mail *m, struct failure *why)
{
	struct address_walk w = { .take = take, .mail = m, .why = why };

	address_each(list, SIZE_MAX, take_address, &w);
	return w.result;
}

enum fail input_add_recipients(struct drop_mail *m, struct view list, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < list.len; i++)
		if (is_one_of(list.at[i], VIEW("<\"(:")))
			return input_each_address(list, drop_add_recipient, m, why);
	for (size_t start = 0, end = 0; end <= list.len && f == FAIL_NONE; end++) {
		if (end < list.len && !is_one_of(list.at[end], VIEW(",; \t\r\n")))
			continue;
		if (end > start)
			f = drop_add_recipient(m, view_sub(list, start, end - start), why);
		start = end + 1;
	}
	return f;
}

enum fail input_add_header_recipients(struct drop_mail *m, struct failure *why)
{
	struct view prefix = VIEW("");
	enum fail f = FAIL_NONE;
	struct field field;

	for (size_t at = 0; field_next(m->message, &at, &field);)
		if (view_starts_nocase(field.name, RESENT))
			prefix = RESENT;
	for (size_t at = 0; f == FAIL_NONE && field_next(m->message, &at, &field);) {
		const struct view name = view_from(field.name, prefix.len);

		if ((view_equal_nocase(name, VIEW("To")) || view_equal_nocase(name, VIEW("Cc")) ||
		     view_equal_nocase(name, VIEW("Bcc"))) &&
		    view_starts_nocase(field.name, prefix))
			f = input_add_recipients(m, field.value, why);
	}
	return f;
}
