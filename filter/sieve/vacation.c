/* vacation (RFC 5230): rate-limited auto-replies.  Automated senders, mailing lists and bounces get none (RFC 3834
 * 2). */
#include "filter/sieve/compose.h"
#include "filter/sieve/words.h"
#include "lib/base/banned.h"
#include "lib/base/limits.h"

bool check_vacation(struct parser *p, struct node *n)
{
	const struct option *from = node_option(n, TAG_FROM);

	return !from || from->text.at->pieces || is_author(from->text.at->text) ||
	       parse_refuse(p, n->line, ":from needs one address, as \"ida@example.org\"");
}

/* Who gets a reply. ------------------------------------------------------------------------------------------------ */

/* "HASH=DAY=DOMAIN=LOCAL" to LOCAL@DOMAIN. */
static struct view undo_forwarding(struct run *r, struct view rest)
{
	struct view domain;
	uint8_t *to;

	(void)view_cut(&rest, '=');
	(void)view_cut(&rest, '=');
	domain = view_cut(&rest, '=');
	if (domain.len == 0 || rest.len == 0)
		return VIEW_NONE;
	to = arena_room(r->arena, rest.len + 1 + domain.len);
	memcpy(to, rest.at, rest.len);
	to[rest.len] = '@';
	memcpy(to + rest.len + 1, domain.at, domain.len);
	return view_of(to, rest.len + 1 + domain.len);
}

/* Returns the original address behind a tagged sender address, which changes daily:
 *
 *     prvs=4711abcdef=ida@example.com                      BATV
 *     SRS0=HASH=DAY=example.com=ida@forwarder.example      forwarded
 *     SRS1=HASH=forwarder.example==HASH=DAY=example.com=ida@next.example */
static struct view person_of(struct run *r, struct view address)
{
	struct view local = view_sub(address, 0, view_find(address, 0, '@')), rest = view_from(local, 5),
		    found = VIEW_NONE;

	if (view_starts_nocase(local, VIEW("prvs="))) {
		(void)view_cut(&rest, '=');
		found = rest.len > 0 ? view_from(address, (size_t)(rest.at - address.at)) : VIEW_NONE;
	} else if (view_starts_nocase(local, VIEW("SRS0"))) {
		found = undo_forwarding(r, rest);
	} else if (view_starts_nocase(local, VIEW("SRS1"))) {
		(void)view_cut(&rest, '=');
		(void)view_cut(&rest, '=');
		found = undo_forwarding(r, view_from(rest, 1));
	}
	return is_address(found) ? found : address;
}

/* True if a program or a mailing list sent the message. */
static bool is_automatic(struct run *r)
{
	static const char *const lists[] = { "list-id",   "list-help",  "list-subscribe", "list-unsubscribe",
					     "list-post", "list-owner", "list-archive" };
	struct view precedence = mail_text(&r->mail, VIEW("precedence"));
	struct view suppress = mail_text(&r->mail, VIEW("x-auto-response-suppress"));

	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++)
		if (mail_find(&r->mail, view_str(lists[i]), NO_FIELD) != NO_FIELD)
			return true;
	return mail_is_automatic(&r->mail) || view_equal_nocase(precedence, VIEW("bulk")) ||
	       view_equal_nocase(precedence, VIEW("junk")) || view_equal_nocase(precedence, VIEW("list")) ||
	       view_search(suppress, 0, VIEW("OOF")) != SIZE_MAX || view_equal_nocase(suppress, VIEW("All"));
}

static bool is_separator(uint8_t c)
{
	return c == '-' || c == '_' || c == '.';
}

static bool is_letter(uint8_t c)
{
	return c >= 0x80 || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z');
}

/* Returns the length of `phrase` at the start of `text`, where '-', '_' and '.' may stand between its letters; 0 if
 * `text` starts otherwise. */
static size_t spelled_len(struct view text, struct view phrase)
{
	size_t at = 0;

	for (size_t i = 0; i < phrase.len; i++, at++) {
		while (i > 0 && at < text.len && is_separator(text.at[at]))
			at++;
		if (at == text.len || ascii_lower(text.at[at]) != phrase.at[i])
			return 0;
	}
	return at;
}

/* Finds "no_reply", "shop-Do.Not.Reply2" and "shopnoreply", but not "bruno.reply". */
static bool says_no_reply(struct view address)
{
	static const char *const phrases[] = { "noreply",      "noreplies",     "donotreply",    "dontreply",
					       "donotrespond", "noresponse",    "nepasrepondre", "nichtantworten",
					       "keineantwort", "noresponder",   "nocontestar",   "naoresponda",
					       "naoresponder", "nonrispondere", "mailerdaemon" };

	for (size_t at = 0; at < address.len; at++) {
		const bool starts_word = at == 0 || !is_letter(address.at[at - 1]);

		for (size_t i = 0; i < sizeof(phrases) / sizeof(*phrases); i++) {
			const size_t len = spelled_len(view_from(address, at), view_str(phrases[i]));

			if (len == strlen(phrases[i]) || (len > 0 && starts_word))
				return true;
		}
	}
	return false;
}

static bool ends_nocase(struct view text, struct view end)
{
	return text.len > end.len && view_equal_nocase(view_from(text, text.len - end.len), end);
}

/* True if the address is an unattended one. */
static bool is_machine(struct view address)
{
	static const char *const names[] = { "listserv", "majordomo", "bounce", "bounces" };
	struct view local = address;
	size_t first_len = 0;

	while (local.len && local.at[local.len - 1] != '@')
		local.len--;
	local.len -= local.len > 0;
	while (first_len < local.len && is_letter(local.at[first_len]))
		first_len++;
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (view_equal_nocase(view_sub(local, 0, first_len), view_str(names[i])))
			return true;
	return says_no_reply(address) || view_starts_nocase(local, VIEW("owner-")) ||
	       ends_nocase(local, VIEW("-request")) || ends_nocase(local, VIEW("-bounces"));
}

/* A sending service puts an address of its own into the envelope. */
static bool has_no_reply_author(struct run *r)
{
	const uint32_t at = mail_find(&r->mail, VIEW("from"), NO_FIELD);
	size_t count = 0;
	const struct mailbox_name *authors = at == NO_FIELD ? NULL : mail_addresses(&r->mail, at, &count);

	return count > 0 && says_no_reply(view_head(authors->all.text, SMTP_PATH_MAX));
}

/* Returns the address from which the user answers mail to `address`; empty if that is not one of theirs.  A script may
 * list a group in :addresses, but the reply does not speak for the group. */
static struct view own_address(struct run *r, const struct node *n, struct view address)
{
	const struct option *more = node_option(n, TAG_ADDRESSES);
	const bool is_recipient = view_equal_nocase(r->in->to, address);

	for (size_t i = 0; i < r->in->n_addresses; i++)
		if (view_equal_nocase(r->in->addresses[i], address))
			return r->in->addresses[i];
	for (size_t i = 0; more && i < more->text.n; i++)
		if (view_equal_nocase(run_text(r, &more->text.at[i]), address))
			return is_recipient && r->in->is_to_group ? r->in->addresses[0] : address;
	return is_recipient && !r->in->is_to_group ? r->in->to : VIEW_NONE;
}

/* Returns the user's address among the header's recipients; empty if there is none, as the message may then be meant
 * for someone else. */
static struct view named_address(struct run *r, const struct node *n)
{
	static const char *const fields[] = { "to", "cc", "bcc", "resent-to", "resent-cc", "resent-bcc" };

	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
		struct view name = view_str(fields[i]);

		for (uint32_t at = mail_find(&r->mail, name, NO_FIELD); at != NO_FIELD;
		     at = mail_find(&r->mail, name, at)) {
			size_t count;
			const struct mailbox_name *a = mail_addresses(&r->mail, at, &count);

			for (size_t j = 0; j < count; j++) {
				struct view own = own_address(r, n, a[j].all.text);

				if (own.len)
					return own;
			}
		}
	}
	return VIEW_NONE;
}

/* Returns why the message gets no reply; NULL if it gets one. */
static const char *find_obstacle(struct run *r, const struct node *n, struct view person)
{
	if (!is_address(r->in->from))
		return "no vacation reply: the message is a bounce, or has no valid sender";
	if (is_automatic(r))
		return "no vacation reply: the message is automated, or from a mailing list";
	if (is_machine(person) || has_no_reply_author(r))
		return "no vacation reply: the sender is an unattended address";
	if (own_address(r, n, person).len)
		return "no vacation reply: the sender is the user";
	return named_address(r, n).len ? NULL : "no vacation reply: none of the user's addresses is in To or Cc";
}

/* The reply. ------------------------------------------------------------------------------------------------------- */

static int64_t wait_s(const struct node *n)
{
	const struct option *days = node_option(n, TAG_DAYS), *seconds = node_option(n, TAG_SECONDS);
	uint64_t wanted = 7 * 86400;

	if (seconds)
		wanted = seconds->number;
	else if (days)
		wanted = days->number > SIEVE_VACATION_MAX_S ? SIEVE_VACATION_MAX_S : days->number * 86400;
	if (!seconds && wanted < SIEVE_VACATION_MIN_S)
		wanted = SIEVE_VACATION_MIN_S;
	return (int64_t)(wanted < SIEVE_VACATION_MAX_S ? wanted : SIEVE_VACATION_MAX_S);
}

/* Returns what identifies equal replies: :handle, or else the arguments as written, with variables unexpanded (RFC 5230
 * 4.2). */
static struct view handle_of(struct run *r, const struct node *n)
{
	const struct option *subject = node_option(n, TAG_SUBJECT), *from = node_option(n, TAG_FROM);
	const struct view parts[] = { subject ? subject->text.at->text : VIEW_NONE,
				      from ? from->text.at->text : VIEW_NONE, n->text[0].at->text };
	size_t len = 4, at = 0;
	uint8_t *to;

	for (size_t i = 0; i < 3; i++)
		len += parts[i].len;
	if (node_has(n, TAG_HANDLE))
		return run_option(r, n, TAG_HANDLE);
	to = arena_room(r->arena, len);
	to[at++] = node_has(n, TAG_MIME) ? 'm' : 't';
	for (size_t i = 0; i < 3; i++) {
		if (parts[i].len)
			memcpy(to + at, parts[i].at, parts[i].len);
		at += parts[i].len;
		to[at++] = 0;
	}
	return view_of(to, len);
}

static struct view subject_of(struct run *r, const struct node *n)
{
	const struct view original = view_head(mail_text(&r->mail, VIEW("subject")), SIEVE_SUBJECT_MAX),
			  begin = VIEW("Auto: ");
	uint8_t *to;

	if (node_has(n, TAG_SUBJECT))
		return run_option(r, n, TAG_SUBJECT);
	if (original.len == 0)
		return VIEW("Automated reply");
	to = arena_room(r->arena, begin.len + original.len);
	memcpy(to, begin.at, begin.len);
	memcpy(to + begin.len, original.at, original.len);
	return view_of(to, begin.len + original.len);
}

void run_vacation(struct run *r, const struct node *n)
{
	struct view from = run_option(r, n, TAG_FROM), person = person_of(r, r->in->from);
	const char *obstacle = find_obstacle(r, n, person);
	struct sieve_action *a;

	for (size_t i = 0; i < r->n_actions; i++)
		if (r->actions[i].kind == SIEVE_REJECT)
			run_fail(r, n->line, "\"vacation\" conflicts with the earlier \"reject\"");
	if (r->answers)
		run_fail(r, n->line, "\"vacation\" may run only once per message");
	r->answers = true;
	if (obstacle)
		run_remark(r, obstacle);
	if (obstacle || r->state == RUN_FAILED)
		return;
	a = run_act(r, SIEVE_VACATION, n);
	a->to = r->in->from;
	a->person = person;
	a->from = from.len && is_author(from) ? from : named_address(r, n);
	a->subject = subject_of(r, n);
	a->text = text_lines(run_text(r, n->text[0].at), r->arena);
	a->is_mime = node_has(n, TAG_MIME);
	a->handle = handle_of(r, n);
	a->seconds = wait_s(n);
}
