#include "imapd/url.h"

#include "imapd/tokens.h"
#include "lib/base/percent.h"

#include "lib/base/banned.h"

/* Consumes `name` and returns its value, up to the next "/".  .at is NULL if `rest` does not start with `name`. */
static struct view cut_value(struct view *rest, const char *name)
{
	struct view value = view_from(*rest, strlen(name));

	if (!view_starts_nocase(*rest, view_str(name)))
		return VIEW_NONE;
	*rest = view_from(value, view_find(value, 0, '/'));
	return view_sub(value, 0, value.len - rest->len);
}

/* Consumes the part before the UID: "/Drafts;UIDVALIDITY=1". */
static bool cut_mailbox(struct imap_command *c, struct view *rest, struct imap_url *out)
{
	static const struct view validity = { (const uint8_t *)";UIDVALIDITY=", 13 };
	struct view name;
	uint64_t number = 0;
	size_t at = 1;

	if (view_starts(*rest, VIEW(";")))
		return true;
	if (!view_starts(*rest, VIEW("/")))
		return false;
	while (at < rest->len && !view_starts_nocase(view_from(*rest, at), VIEW("/;UID=")))
		at++;
	name = view_sub(*rest, 1, at - 1);
	*rest = view_from(*rest, at + 1);
	for (at = 0; at < name.len && !view_starts_nocase(view_from(name, at), validity); at++)
		;
	if (at < name.len && !view_decimal(view_from(name, at + validity.len), UINT32_MAX, &number))
		return false;
	out->uidvalidity = (uint32_t)number;
	out->mailbox = percent_decode(view_sub(name, 0, at), &c->arena);
	return true;
}

/* Parses the section and the range as the FETCH item "BODY.PEEK[1.2]<0.1024>". */
static bool read_section(struct imap_command *c, struct view section, struct view partial, struct imap_fetch_item *out,
			 struct failure *why)
{
	struct view first = view_cut(&partial, '.');
	struct buf text;
	bool good;

	buf_init(&text, IMAP_LINE_MAX);
	buf_puts(&text, "BODY.PEEK[");
	buf_put(&text, section);
	buf_putc(&text, ']');
	if (first.at) {
		buf_putc(&text, '<');
		buf_put(&text, first);
		buf_putc(&text, '.');
		buf_put(&text, partial.at ? partial : VIEW("4294967295"));
		buf_putc(&text, '>');
	}
	good = imap_parse_section(c, buf_view(&text), out, why) == FAIL_NONE;
	buf_finish(&text);
	return good;
}

enum fail url_parse(struct imap_command *c, struct view text, struct imap_url *out, struct failure *why)
{
	struct view rest = text, uid, section = VIEW_NONE, partial = VIEW_NONE;
	struct imap_url url = { 0 };
	uint64_t number;

	if (!cut_mailbox(c, &rest, &url))
		return fail_with(why, FAIL_REFUSED, "the URL does not refer to a message on this server");
	uid = cut_value(&rest, ";UID=");
	if (!uid.at || !view_decimal(uid, UINT32_MAX, &number) || number == 0)
		return fail_with(why, FAIL_REFUSED, "the URL has no UID");
	url.uid = (uint32_t)number;
	if (view_starts_nocase(rest, VIEW("/;SECTION=")))
		section = cut_value(&rest, "/;SECTION=");
	if (view_starts_nocase(rest, VIEW("/;PARTIAL=")))
		partial = cut_value(&rest, "/;PARTIAL=");
	if (rest.len > 0 || !read_section(c, percent_decode(section, &c->arena), partial, &url.section, why))
		return fail_with(why, FAIL_REFUSED, "the URL has an unknown component");
	*out = url;
	return FAIL_NONE;
}

static enum fail find_message(struct imap_session *s, const struct imap_url *url, struct message *out,
			      struct failure *why)
{
	struct source *source = s->host->source(s->host);
	struct mailbox *mailbox;
	enum fail fail;

	if (!url->mailbox.at && s->state != STATE_SELECTED)
		return fail_with(why, FAIL_NOTFOUND, "no mailbox is selected");
	if (!url->mailbox.at)
		return shown_message(&s->shown, source, url->uid, out, why);
	if (s->host->prefix.len > 0) /* the target is another user's mailbox, but the URL refers to the user's own */
		return fail_with(why, FAIL_NOTFOUND, "the URL refers to another user's mailbox");
	fail = home_find(session_home(s), source, url->mailbox, &mailbox, why);
	if (fail != FAIL_NONE)
		return fail;
	if (!(rights_on(s, &mailbox_info(mailbox)->id) & ACL_READ))
		return fail_with(why, FAIL_NOTFOUND, "no permission to read the mailbox");
	if (url->uidvalidity && url->uidvalidity != mailbox_info(mailbox)->uidvalidity)
		return fail_with(why, FAIL_NOTFOUND, "the mailbox has a different UIDVALIDITY");
	return mailbox_message(mailbox, source, url->uid, out, why);
}

enum fail url_read(struct imap_session *s, const struct imap_url *url, struct reading *r, struct message *message,
		   struct buf *out, struct failure *why)
{
	struct view octets;
	enum fail fail = find_message(s, url, message, why);

	if (fail != FAIL_NONE)
		return fail;
	reading_begin(r, message);
	r->elsewhere = url->mailbox.at;
	s->parses_selected = !r->elsewhere;
	fail = fetch_section(r, &url->section, &octets, why);
	if (fail != FAIL_NONE)
		return fail;
	if (!octets.at)
		return fail_with(why, FAIL_NOTFOUND, "the message has no such part");
	buf_put(out, octets);
	return FAIL_NONE;
}
