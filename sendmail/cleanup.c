#include "sendmail/cleanup.h"

#include "mime/convert.h"
#include "mime/field.h"
#include "mime/lines.h"
#include "smtpd/authors.h"
#include "smtpd/complete.h"
#include "smtpd/originator.h"
#include "smtpd/trace.h"

#include "lib/base/banned.h"

#define FOLD_AT 78u /* RFC 5322 2.1.1 */

static bool is_field(const struct field *f, const char *name)
{
	return view_equal_nocase(f->name, view_str(name));
}

static unsigned count_fields(struct view message, const char *name)
{
	struct field f;
	unsigned n = 0;

	for (size_t at = 0; field_next(message, &at, &f);)
		n += is_field(&f, name);
	return n;
}

/* The header. ------------------------------------------------------------------------------------------------------ */

static struct view own_address(const struct cleanup *c)
{
	return c->reverse_path.len > 0 ? c->reverse_path : c->identity->address;
}

/* True for a list such as "root, ada@example.org": no display names, and an address without a domain. */
static bool has_bare_names(struct view list)
{
	bool has = false;

	while (list.len > 0) {
		struct view domain = view_trim(view_cut(&list, ','));
		const size_t len = domain.len;
		const struct view local = view_cut(&domain, '@');

		if (!address_local_is_valid(local) || len > SMTP_PATH_MAX || view_find(domain, 0, '(') < domain.len)
			return false;
		has |= local.len == len;
	}
	return has;
}

static void qualify_bare_names(struct cleanup *c, struct view name, struct view list)
{
	size_t line = c->text.len;

	buf_printf(&c->text, "%.*s: ", VIEW_FMT(name));
	while (list.len > 0) {
		const struct view address = view_trim(view_cut(&list, ','));

		buf_put(&c->text, address);
		if (view_find(address, 0, '@') == address.len)
			buf_printf(&c->text, "@%.*s", VIEW_FMT(c->identity->domain));
		if (list.len == 0)
			break;
		buf_putc(&c->text, ',');
		if (c->text.len - line > FOLD_AT / 2) {
			buf_puts(&c->text, "\r\n");
			line = c->text.len;
		}
		buf_putc(&c->text, ' ');
	}
	buf_puts(&c->text, "\r\n");
}

/* Cuts a quoted string, a comment, an address in angle brackets, or else one byte off the front. */
static struct view cut_token(struct view *rest)
{
	const struct view all = *rest;

	if (all.at[0] == '"')
		lex_quoted(rest, NULL);
	else if (all.at[0] == '(')
		lex_skip(rest, NULL);
	else if (all.at[0] == '<')
		(void)view_cut(rest, '>');
	else
		*rest = view_from(all, 1);
	return view_sub(all, 0, all.len - rest->len);
}

/* Completes addresses such as "Admin <root>", unless the field might then need folding. */
static void qualify_bracketed_names(struct cleanup *c, const struct field *f)
{
	struct buf field;

	buf_init(&field, LINE_LEN_MAX);
	for (struct view rest = f->whole; rest.len > 0;) {
		const struct view token = cut_token(&rest), unclosed = view_sub(token, 0, token.len - 1);

		if (token.at[0] == '<' && token.at[unclosed.len] == '>' &&
		    address_local_is_valid(view_from(unclosed, 1)))
			buf_printf(&field, "%.*s@%.*s>", VIEW_FMT(unclosed), VIEW_FMT(c->identity->domain));
		else
			buf_put(&field, token);
	}
	buf_put(&c->text, buf_fits(&field) ? buf_view(&field) : f->whole);
	buf_finish(&field);
}

/* Some relays refuse a header with an address that has no domain, and others add their own. */
static void rewrite_recipients(struct cleanup *c, const struct field *f)
{
	struct buf list;

	buf_init(&list, SIZE_MAX);
	field_unfold(f->value, &list);
	if (has_bare_names(buf_view(&list)))
		qualify_bare_names(c, f->name, buf_view(&list));
	else
		qualify_bracketed_names(c, f);
	buf_finish(&list);
}

/* Scripts send UTF-8 without saying so. */
static void declare_charset(struct view header, struct view body, struct buf *out)
{
	if (count_fields(header, "Content-Type") + count_fields(header, "Content-Transfer-Encoding") > 0 ||
	    view_is_ascii(body) || !view_is_utf8(body))
		return;
	if (count_fields(header, "MIME-Version") == 0)
		buf_puts(out, "MIME-Version: 1.0\r\n");
	buf_puts(out, "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n");
}

/* Ends the header at the first line that is no field, so that no mail client sees a field that was not checked. */
static struct view header_of(struct view message)
{
	struct field f;
	size_t len = 0;

	for (size_t at = 0; field_next(message, &at, &f) && f.name.len > 0 && message.at[at - 1] == '\n';)
		len = at;
	return view_sub(message, 0, len);
}

static void rewrite(struct cleanup *c, struct view header, struct view body)
{
	const struct view name =
		c->mail->full_name.len > 0 ? c->mail->full_name : view_str(c->identity->account->full_name);
	struct field f;

	if (count_fields(header, "From") == 0)
		originator_put_field(VIEW("From"), view_head(name, DROP_FULL_NAME_MAX), own_address(c), &c->text);
	for (size_t at = 0; field_next(header, &at, &f);) {
		if (is_field(&f, "To") || is_field(&f, "Cc") || is_field(&f, "Reply-To"))
			rewrite_recipients(c, &f);
		else if (!is_field(&f, "Return-Path"))
			buf_put(&c->text, f.whole);
	}
	smtp_complete_hide(&c->text);
	declare_charset(header, body, &c->text);
	if (!view_starts(body, VIEW("\r\n")))
		buf_puts(&c->text, "\r\n");
	buf_put(&c->text, body);
}

static enum fail check_header(struct view header, struct failure *why)
{
	if (header.len > MIME_HEADER_MAX)
		return fail_with(why, FAIL_CORRUPT, "the header is larger than %u KiB", MIME_HEADER_MAX >> 10);
	if (count_fields(header, "Received") > SMTP_RECEIVED_MAX)
		return fail_with(why, FAIL_CORRUPT, "too many Received header fields: mail loop detected");
	if (count_fields(header, "From") > 1)
		return fail_with(why, FAIL_CORRUPT, "the header has more than one From field");
	return FAIL_NONE;
}

/* Converts first, because a bare CR may hide a From or Bcc field. */
static enum fail make_text(struct cleanup *c, struct failure *why)
{
	struct view message = c->mail->message, header;
	enum fail f = FAIL_NONE;
	struct buf converted, quoted;

	buf_init(&quoted, SIZE_MAX);
	buf_init(&converted, MESSAGE_LEN_MAX);
	if (mime_needs_conversion(message, MIME_8BIT)) {
		f = smtp_complete_convert(message, &converted, why);
		message = buf_view(&converted);
	}
	header = header_of(message);
	f = f == FAIL_NONE ? check_header(header, why) : FAIL_CORRUPT;
	if (f == FAIL_NONE)
		rewrite(c, smtp_authors_quote_names(header, &quoted) ? buf_view(&quoted) : header,
			view_from(message, header.len));
	buf_finish(&quoted);
	buf_finish(&converted);
	return f;
}

static void put_head(struct cleanup *c)
{
	const struct smtp_completion missing = { .id = c->id,
						 .hostname = view_str(c->identity->host.node_name),
						 .unix_s = c->written_s };

	buf_printf(&c->head, "Received: by %s (Posthorn, from uid %u)\r\n\tid %.*s; ", c->identity->host.node_name,
		   c->identity->account->uid, VIEW_FMT(c->id));
	smtp_date_put(&c->head, c->written_s);
	buf_puts(&c->head, "\r\n");
	smtp_complete_put(&c->head, buf_view(&c->text), &missing);
}

/* The senders. ----------------------------------------------------------------------------------------------------- */

/* Without -f, the bounces of mail from a user go to that user. */
static enum fail check_authors(struct cleanup *c, struct failure *why)
{
	struct smtp_authors authors;
	enum fail f = FAIL_NONE;

	if (!smtp_authors_read(buf_view(&c->text), c->identity->arena, &authors))
		return fail_with(why, FAIL_CORRUPT,
				 "the From header field has no valid address; use the form Name <name@example.org>");
	for (size_t i = 0; i < authors.n && f == FAIL_NONE; i++)
		f = local_identity_check(c->identity, authors.at[i], &c->user, why);
	if (f == FAIL_NONE && !c->mail->has_sender && c->user.len > 0 && authors.n == 1)
		c->reverse_path = authors.at[0];
	return f;
}

static struct view complete_sender(void *cleanup, struct view address)
{
	const struct cleanup *c = cleanup;

	return local_identity_sender(c->identity, address);
}

static enum originator_right right_to(void *cleanup, struct view address)
{
	const struct cleanup *c = cleanup;
	struct view user;

	return local_identity_check(c->identity, address, &user, NULL) == FAIL_NONE ? ORIGINATOR_PERMITTED
										    : ORIGINATOR_FORBIDDEN_LOCAL;
}

static enum fail rewrite_originators(struct cleanup *c, struct failure *why)
{
	const struct originator_policy policy = { own_address(c), complete_sender, right_to, c, c->identity->arena };
	struct view forbidden;
	struct buf edited;
	enum fail f;

	buf_init(&edited, SIZE_MAX);
	f = originator_rewrite(&policy, buf_view(&c->text), &edited, &forbidden, why);
	if (edited.len > 0) {
		buf_finish(&c->text);
		c->text = edited;
	}
	return f == FAIL_REFUSED ? local_identity_check(c->identity, forbidden, &c->user, why) : f;
}

enum fail cleanup_run(struct cleanup *c, struct failure *why)
{
	enum fail f;

	c->reverse_path =
		c->mail->has_sender ? local_identity_sender(c->identity, c->mail->sender) : c->identity->address;
	f = make_text(c, why);
	if (f == FAIL_NONE)
		f = rewrite_originators(c, why);
	if (f == FAIL_NONE)
		f = check_authors(c, why);
	if (f == FAIL_NONE && c->reverse_path.len > 0)
		f = local_identity_check(c->identity, c->reverse_path, &c->user, why);
	if (f == FAIL_NONE)
		put_head(c);
	return f;
}
