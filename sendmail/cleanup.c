#include "sendmail/cleanup.h"

#include "mailbox/mime/address.h"
#include "mailbox/mime/convert.h"
#include "mailbox/mime/field.h"
#include "mailbox/mime/field_encode.h"
#include "mailbox/mime/lines.h"
#include "sendmail/input.h"
#include "smtpd/authors.h"
#include "smtpd/complete.h"
#include "smtpd/trace.h"

#include "lib/base/banned.h"

#define SENDER_FIELDS_MAX 20u /* Sender, Resent-From and Resent-Sender; ours */
#define FOLD_AT           78u /* RFC 5322 2.1.1 */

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

static void put_display_name(struct view name, struct buf *out)
{
	bool is_phrase = true;

	for (size_t i = 0; i < name.len; i++)
		is_phrase &= !is_one_of(name.at[i], VIEW("()<>[]:;@\\,.\""));
	buf_puts(out, is_phrase ? "" : "\"");
	for (size_t i = 0; i < name.len; i++) {
		if (name.at[i] == '"' || name.at[i] == '\\')
			buf_putc(out, '\\');
		buf_putc(out, name.at[i] < ' ' ? ' ' : name.at[i]);
	}
	buf_puts(out, is_phrase ? "" : "\"");
}

static void put_from(struct view name, struct view address, struct buf *out)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	put_display_name(view_head(name, DROP_FULL_NAME_MAX), &value);
	buf_printf(&value, name.len > 0 ? " <%.*s>" : "%.*s", VIEW_FMT(address));
	buf_puts(out, "From:");
	field_encode_structured(buf_view(&value), true, out);
	buf_puts(out, "\r\n");
	buf_finish(&value);
}

/* Replaces a machine address, as in cron's "root (Cron Daemon)", and supplies one that is missing. */
static void rewrite_from(struct cleanup *c, const struct field *f)
{
	struct view address = VIEW_NONE;
	struct first_address first;
	struct drop_mail given;

	drop_mail_init(&given);
	first_address_init(&first);
	(void)address_first(f->value, &first);
	if (input_each_address(f->value, drop_set_sender, &given, NULL) == FAIL_NONE)
		address = given.has_sender ? local_identity_sender(c->identity, given.sender) : c->identity->address;
	if (address.len == 0 || view_equal(address, given.sender))
		buf_put(&c->text, f->whole);
	else
		put_from(buf_view(&first.name), address, &c->text);
	first_address_finish(&first);
	drop_mail_finish(&given);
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
		put_from(name, c->reverse_path.len > 0 ? c->reverse_path : c->identity->address, &c->text);
	for (size_t at = 0; field_next(header, &at, &f);) {
		if (is_field(&f, "From"))
			rewrite_from(c, &f);
		else if (is_field(&f, "To") || is_field(&f, "Cc") || is_field(&f, "Reply-To"))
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

/* Mail clients show these fields too. */
static enum fail check_other_senders(struct cleanup *c, struct failure *why)
{
	struct drop_mail named;
	enum fail f = FAIL_NONE;
	struct field field;
	struct view user;

	drop_mail_init(&named);
	for (size_t at = 0; f == FAIL_NONE && field_next(buf_view(&c->text), &at, &field);)
		if (is_field(&field, "Sender") || is_field(&field, "Resent-From") || is_field(&field, "Resent-Sender"))
			f = input_each_address(field.value, drop_add_recipient, &named, NULL);
	if (f != FAIL_NONE || named.n > SENDER_FIELDS_MAX)
		f = fail_with(why, FAIL_CORRUPT, "a Sender, Resent-From or Resent-Sender header field is invalid");
	for (size_t i = 0; i < named.n && f == FAIL_NONE; i++)
		f = local_identity_check(c->identity, local_identity_sender(c->identity, named.to[i]), &user, why);
	drop_mail_finish(&named);
	return f;
}

enum fail cleanup_run(struct cleanup *c, struct failure *why)
{
	enum fail f;

	c->reverse_path =
		c->mail->has_sender ? local_identity_sender(c->identity, c->mail->sender) : c->identity->address;
	f = make_text(c, why);
	if (f == FAIL_NONE)
		f = check_authors(c, why);
	if (f == FAIL_NONE && c->reverse_path.len > 0)
		f = local_identity_check(c->identity, c->reverse_path, &c->user, why);
	if (f == FAIL_NONE)
		f = check_other_senders(c, why);
	if (f == FAIL_NONE)
		put_head(c);
	return f;
}
