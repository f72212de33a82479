/* imapd/urlauth.c - GENURLAUTH, URLFETCH and RESETKEY (RFC 4467), and URLAUTH=BINARY (RFC 5524).
 *
 * A URL may name any account, so the host does the work, for one argument at a time (imap_host.run_url). */
#include "imapd/urlauth.h"

#include "imapd/commands.h"
#include "imapd/fetch.h"
#include "imapd/tokens.h"
#include "imapd/wire.h"
#include "mailbox/table.h"
#include "mailbox/url_keys.h"
#include "mime/url_request.h"

#include "lib/base/banned.h"

#define URLS_MAX 256u /* in one command; ours */
#define URLMECH  "[URLMECH INTERNAL]"

struct urlauth_argument {
	struct view text; /* as in url_request */
	unsigned items;   /* of enum url_item; 0: the plain URLFETCH of RFC 4467 */
};

/* Parsing. --------------------------------------------------------------------------------------------------------- */

static void parse_mechanism(struct imap_parser *p)
{
	if (!view_equal_nocase(imap_astring(p, "a mechanism"), VIEW("INTERNAL")))
		imap_fail(p, FAIL_REFUSED, "The only URLAUTH mechanism is INTERNAL");
}

static void parse_rump(struct imap_parser *p, struct urlauth_argument *out)
{
	out->text = imap_astring(p, "a URL");
	imap_space(p);
	parse_mechanism(p);
}

/* [url-fetch-arg] */
static void parse_fetched_url(struct imap_parser *p, struct urlauth_argument *out)
{
	const bool is_extended = imap_takes(p, '(');

	out->text = imap_astring(p, "a URL");
	while (is_extended && imap_list_goes_on(p, 1)) {
		if (imap_takes_word(p, "BODYPARTSTRUCTURE"))
			out->items |= URL_STRUCTURE;
		else if (imap_takes_word(p, "BINARY"))
			out->items |= URL_BINARY;
		else if (imap_takes_word(p, "BODY"))
			out->items |= URL_BODY;
		else
			imap_expected(p, "BODY, BINARY or BODYPARTSTRUCTURE");
	}
	if ((out->items & URL_BODY) && (out->items & URL_BINARY))
		imap_fail(p, FAIL_REFUSED, "Ask for either BODY or BINARY");
}

static enum fail parse_urls(struct imap_parser *p, void (*parse)(struct imap_parser *p, struct urlauth_argument *out))
{
	struct imap_array urls = IMAP_ARRAY(struct urlauth_argument, URLS_MAX, "too many URLs");

	p->command->family = IMAP_URLAUTH;
	imap_space(p);
	do
		parse(p, imap_array_add(p, &urls));
	while (imap_goes_on(p));
	p->command->urlauth.at = (struct urlauth_argument *)urls.at;
	p->command->urlauth.n = urls.n;
	return p->failed;
}

enum fail imap_parse_genurlauth(struct imap_parser *p)
{
	return parse_urls(p, parse_rump);
}

enum fail imap_parse_urlfetch(struct imap_parser *p)
{
	return parse_urls(p, parse_fetched_url);
}

enum fail imap_parse_resetkey(struct imap_parser *p)
{
	struct imap_command *c = p->command;

	c->family = IMAP_URLAUTH;
	c->urlauth.at = arena_alloc(&c->arena, sizeof(*c->urlauth.at));
	c->urlauth.n = 1;
	if (imap_goes_on(p))
		c->urlauth.at->text = imap_mailbox(p);
	while (imap_goes_on(p))
		parse_mechanism(p);
	return p->failed;
}

/* Running. --------------------------------------------------------------------------------------------------------- */

struct urlauth_work {
	struct url_request request;
	unsigned next; /* the argument that `request` is for */
	bool is_asked;
};

static void finish_work(void *work)
{
	url_request_finish(&((struct urlauth_work *)work)->request);
}

static enum run ask_host(struct imap_session *s, struct urlauth_work *w, enum url_action action)
{
	const struct urlauth_argument *argument = &s->command.urlauth.at[w->next];

	if (!s->host->run_url)
		return session_bad(s, "Unknown command");
	w->request = (struct url_request){ .action = action,
					   .user = s->host->guest ? s->host->guest->name : view_str(s->user),
					   .text = argument->text,
					   .items = argument->items ? argument->items : URL_BODY };
	w->is_asked = true;
	s->waiting = 1;
	s->host->run_url(s->host, s, &w->request);
	return RUN_WAIT;
}

/* False: that was the last argument. */
static bool advance(const struct imap_session *s, struct urlauth_work *w)
{
	url_request_finish(&w->request);
	w->is_asked = false;
	return ++w->next < s->command.urlauth.n;
}

static void put_literal(struct buf *out, struct view bytes, bool is_binary)
{
	size_t start;

	wire_put_literal(out, bytes.len, is_binary && view_find(bytes, 0, '\0') < bytes.len);
	start = out->len;
	buf_put(out, bytes);
	if (!is_binary)
		fetch_hide_nuls(out, start);
}

static void put_url(struct buf *out, struct view url)
{
	bool is_plain = true;

	for (size_t i = 0; i < url.len; i++)
		is_plain &= url.at[i] >= ' ' && url.at[i] <= '~' && url.at[i] != '"' && url.at[i] != '\\';
	buf_putc(out, ' ');
	if (is_plain && url.len > 0)
		buf_printf(out, "\"%.*s\"", VIEW_FMT(url));
	else
		put_literal(out, url, false);
}

static bool is_invalid(const struct url_request *r)
{
	return r->result == FAIL_REFUSED || r->result == FAIL_NOTFOUND;
}

enum run imap_run_genurlauth(struct imap_session *s, struct buf *out)
{
	struct urlauth_work *w = session_work(s, sizeof(*w), finish_work);
	struct urlauth_argument *urls = s->command.urlauth.at;
	const struct url_request *r = &w->request;

	if (!w->is_asked)
		return ask_host(s, w, URL_AUTHORIZE);
	if (r->result != FAIL_NONE)
		return is_invalid(r) ? session_bad(s, r->why.text) : session_fail(s, r->result, &r->why);
	urls[w->next].text = arena_copy(&s->command.arena, buf_view(&r->content));
	if (advance(s, w))
		return RUN_MORE;
	buf_puts(out, "* GENURLAUTH");
	for (unsigned i = 0; i < s->command.urlauth.n; i++)
		put_url(out, urls[i].text);
	buf_puts(out, "\r\n");
	return session_ok(s, "GENURLAUTH completed");
}

/* [url-metadata] */
static void put_metadata(struct buf *out, const struct url_request *r)
{
	if (r->items & URL_STRUCTURE) {
		buf_puts(out, " (BODYPARTSTRUCTURE ");
		buf_put(out, buf_view(&r->structure));
		buf_putc(out, ')');
	}
	if (r->is_undecodable) {
		buf_puts(out, " (BINARY NIL)");
	} else if (r->items & (URL_BODY | URL_BINARY)) {
		buf_puts(out, r->items & URL_BINARY ? " (BINARY " : " (BODY ");
		put_literal(out, buf_view(&r->content), r->items & URL_BINARY);
		buf_putc(out, ')');
	}
}

/* Each URL has a response of its own, so that a later failure can still end the command with NO. */
enum run imap_run_urlfetch(struct imap_session *s, struct buf *out)
{
	struct urlauth_work *w = session_work(s, sizeof(*w), finish_work);
	const struct url_request *r = &w->request;

	if (!w->is_asked)
		return ask_host(s, w, URL_FETCH);
	if (r->result != FAIL_NONE && r->result != FAIL_LOCKED && !is_invalid(r))
		return session_fail(s, r->result, &r->why);
	if (!session_borrow(s, r->content.len + r->structure.len))
		return session_no(s, "[UNAVAILABLE] The server is low on memory; try again later");
	buf_puts(out, "* URLFETCH");
	put_url(out, r->text);
	if (r->result != FAIL_NONE) {
		buf_puts(out, " NIL");
	} else if (s->command.urlauth.at[w->next].items) {
		put_metadata(out, r);
	} else {
		buf_putc(out, ' ');
		put_literal(out, buf_view(&r->content), false);
	}
	buf_puts(out, "\r\n");
	return advance(s, w) ? RUN_MORE : session_ok(s, "URLFETCH completed");
}

enum run imap_run_resetkey(struct imap_session *s, struct buf *out)
{
	struct urlauth_work *w = session_work(s, sizeof(*w), finish_work);

	(void)out;
	if (!w->is_asked)
		return ask_host(s, w, URL_RESET);
	if (w->request.result != FAIL_NONE)
		return session_fail(s, w->request.result, &w->request.why);
	return session_ok(s, w->request.text.at ? URLMECH " RESETKEY completed" : "All keys removed");
}

/* URLMECH. --------------------------------------------------------------------------------------------------------- */

void urlauth_put_mechanisms(const struct imap_session *s, struct buf *out)
{
	if (s->host->run_url)
		buf_puts(out, "* OK " URLMECH " URL mechanisms\r\n");
}

/* To read nothing, any change of the keys counts as a reset. */
void urlauth_announce_reset(const struct imap_session *s, const struct home *was, const struct home *is,
			    struct buf *out)
{
	struct oid before, after;

	if (!s->host->guest && s->command.family != IMAP_URLAUTH && home_table_id(is, URL_KEYS_TABLE, &after) &&
	    (!home_table_id(was, URL_KEYS_TABLE, &before) || !oid_equal(&before, &after)))
		urlauth_put_mechanisms(s, out);
}
