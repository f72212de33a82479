#include "queue/list.h"

#include "mime/address.h"
#include "mime/field.h"
#include "mime/field_encode.h"
#include "mime/words.h"
#include "queue/signing.h"

#include "lib/base/banned.h"

#define SHOWN_NAME_MAX 100u /* bytes of the author's name, and of the list's */

/* The header. ------------------------------------------------------------------------------------------------------ */

static bool is_named(const struct field *f, const char *name)
{
	return view_equal_nocase(f->name, view_str(name));
}

/* RFC 2919 2: an ASCII dot-atom. */
static void put_id(struct view list, struct buf *out)
{
	buf_putc(out, '<');
	for (size_t i = 0; i < list.len; i++)
		if (list.at[i] > '~')
			buf_printf(out, "%%%02X", list.at[i]);
		else
			buf_putc(out, list.at[i] == '@' ? '.' : list.at[i]);
	buf_putc(out, '>');
}

/* RFC 6068 2. */
static void put_mailto(struct view address, struct buf *out)
{
	buf_puts(out, "<mailto:");
	for (size_t i = 0; i < address.len; i++)
		if (address.at[i] > 'z' || is_one_of(address.at[i], VIEW("%/?#&=^`")))
			buf_printf(out, "%%%02X", address.at[i]);
		else
			buf_putc(out, address.at[i]);
	buf_putc(out, '>');
}

/* Appends text for a quoted string.  Spam filters take an address in a display name for forgery. */
static void put_name(struct view name, struct buf *out)
{
	name = view_head(name, SHOWN_NAME_MAX);
	for (size_t i = 0; i < name.len; i++)
		if (name.at[i] == '@')
			buf_puts(out, " at ");
		else
			buf_putc(out, name.at[i] < ' ' || is_one_of(name.at[i], VIEW("\"\\\x7f")) ? ' ' : name.at[i]);
}

static void put_author_name(struct view author, struct buf *out)
{
	struct first_address a;
	struct buf name;

	first_address_init(&a);
	buf_init(&name, SIZE_MAX);
	if (address_first(author, &a))
		words_decode(buf_view(a.name.len > 0 ? &a.name : &a.mailbox), &name);
	put_name(name.len > 0 ? buf_view(&name) : VIEW("Someone"), out);
	buf_finish(&name);
	first_address_finish(&a);
}

static void put_from(const struct list_post *post, struct view author, struct buf *out)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	buf_putc(&value, '"');
	put_author_name(author, &value);
	buf_puts(&value, " via ");
	put_name(post->name.len > 0 ? post->name : view_sub(post->list, 0, view_find(post->list, 0, '@')), &value);
	buf_printf(&value, "\" <%.*s>", VIEW_FMT(post->list));
	buf_puts(out, "From:");
	field_encode_structured(buf_view(&value), true, out);
	buf_puts(out, "\r\n");
	buf_finish(&value);
}

/* Receipts would tell the author who the members are. */
static bool is_replaced(const struct list_post *post, const struct field *f)
{
	if (view_starts_nocase(f->name, VIEW("List-")) || is_named(f, "Precedence") || is_named(f, "Errors-To") ||
	    is_named(f, "Disposition-Notification-To") || is_named(f, "Return-Receipt-To"))
		return true;
	return !post->keeps_author &&
	       (is_named(f, "From") || is_named(f, "Sender") || is_named(f, "Author") || is_named(f, "DKIM-Signature"));
}

static void put_field(const char *name, struct view value, struct buf *out)
{
	while (value.len > 0 && is_one_of(value.at[value.len - 1], VIEW(" \t\r\n")))
		value.len--; /* a blank last line, once trimmed, would end the header */
	buf_printf(out, "%s: ", name);
	buf_put(out, view_trim(value));
	buf_puts(out, "\r\n");
}

void list_put_header(const struct list_post *post, struct view header, struct buf *out)
{
	struct view author = VIEW_NONE;
	bool has_reply_to = false;
	struct field f;

	for (size_t at = 0; field_next(header, &at, &f);) {
		if (is_named(&f, "From") && author.len == 0)
			author = f.value;
		has_reply_to |= is_named(&f, "Reply-To");
		if (f.name.len > 0 && !is_replaced(post, &f)) /* a malformed line may end the header for a receiver */
			buf_put(out, f.whole);
	}
	if (out->len > 0 && out->at[out->len - 1] != '\n')
		buf_puts(out, "\r\n");
	if (!post->keeps_author)
		put_from(post, author, out);
	if (!post->keeps_author && author.len > 0)
		put_field(has_reply_to ? "Author" : "Reply-To", author, out); /* RFC 9057 */
	buf_puts(out, "Precedence: list\r\nList-Id: ");
	put_id(post->list, out);
	buf_puts(out, "\r\nList-Post: ");
	put_mailto(post->list, out);
	buf_printf(out, "\r\nList-Unsubscribe: <%.*s>\r\nList-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n",
		   VIEW_FMT(post->leave_url));
}

/* RFC 3834 2. */
static bool shows_automatic(const struct field *f)
{
	struct view rest = f->value, word;

	if (!is_named(f, "Auto-Submitted") && !is_named(f, "Precedence"))
		return false;
	lex_skip(&rest, NULL);
	word = lex_token(&rest);
	if (is_named(f, "Auto-Submitted"))
		return !view_equal_nocase(word, VIEW("no"));
	return view_equal_nocase(word, VIEW("bulk")) || view_equal_nocase(word, VIEW("junk")) ||
	       view_equal_nocase(word, VIEW("list"));
}

const char *list_objection(struct view list, struct view reverse_path, struct view message)
{
	bool is_automatic = reverse_path.len == 0, is_loop = false;
	struct field f;
	struct buf id;

	buf_init(&id, SIZE_MAX);
	put_id(list, &id);
	for (size_t at = 0; field_next(message, &at, &f);) {
		is_automatic |= shows_automatic(&f);
		is_loop |= is_named(&f, "List-Id") && view_search(f.value, 0, buf_view(&id)) != SIZE_MAX;
	}
	buf_finish(&id);
	if (is_loop)
		return "5.4.6 routing loop: the list has already sent this message";
	return is_automatic ? "5.7.1 a list does not pass on automatic mail" : NULL;
}

/* Unsubscribing. --------------------------------------------------------------------------------------------------- */

#define TOKEN_PURPOSE "List-Unsubscribe\n"

void list_put_token(struct view secret, const struct list_member *member, struct buf *out)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%.*s\n%.*s", VIEW_FMT(member->list), VIEW_FMT(member->address));
	secret_put_token(secret, TOKEN_PURPOSE, buf_view(&text), out);
	buf_finish(&text);
}

bool list_read_token(struct view secret, struct view token, struct arena *arena, struct list_member *out)
{
	struct view text;

	if (!secret_read_token(secret, TOKEN_PURPOSE, token, arena, &text))
		return false;
	out->list = view_cut(&text, '\n');
	out->address = text;
	return true;
}
