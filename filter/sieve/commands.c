/* The commands of RFC 5228 3 and 4, reject (RFC 5429), and the table of all commands. */
#include "filter/sieve/compose.h"
#include "filter/sieve/words.h"
#include "lib/base/banned.h"
#include "lib/base/limits.h"

/* Address syntax. -------------------------------------------------------------------------------------------------- */

static bool is_domain(struct view v)
{
	size_t label = 0;

	if (v.len > 2 && v.at[0] == '[')
		return v.at[v.len - 1] == ']';
	for (size_t i = 0; i < v.len; i++) {
		uint8_t c = v.at[i], lower = ascii_lower(c);

		if (c == '.' && label == 0)
			return false;
		if (c != '.' && c != '-' && c != '_' && c < 0x80 && !ascii_is_digit(c) && (lower < 'a' || lower > 'z'))
			return false;
		label = c == '.' ? 0 : label + 1;
	}
	return label > 0 && v.len <= SMTP_DOMAIN_MAX;
}

static bool is_local(struct view v)
{
	bool quoted = v.len > 2 && v.at[0] == '"' && v.at[v.len - 1] == '"';

	for (size_t i = 0; i < v.len; i++)
		if (v.at[i] < ' ' || v.at[i] == 0x7f ||
		    (!quoted && view_find(VIEW(" ()<>[]:;@\\,\""), 0, v.at[i]) < 13))
			return false;
	return v.len > 0 && v.len <= SMTP_LOCAL_PART_MAX &&
	       (quoted || (v.at[0] != '.' && v.at[v.len - 1] != '.' && view_search(v, 0, VIEW("..")) == SIZE_MAX));
}

bool is_address(struct view text)
{
	size_t at = text.len;

	while (at > 0 && text.at[at - 1] != '@')
		at--;
	return at > 0 && is_local(view_sub(text, 0, at - 1)) && is_domain(view_from(text, at));
}

/* Filing. ---------------------------------------------------------------------------------------------------------- */

static bool is_inbox(struct view name)
{
	return view_equal_nocase(name, VIEW("INBOX"));
}

/* True if `a` files into the same mailbox.  One action then suffices, and the last flags win (RFC 5232 3). */
static bool is_same_place(const struct sieve_action *a, enum sieve_action_kind kind, struct view mailbox,
			  struct view use)
{
	struct view place = a->kind == SIEVE_KEEP ? VIEW("INBOX") : a->mailbox;
	struct view other = kind == SIEVE_KEEP ? VIEW("INBOX") : mailbox;

	if (a->kind > SIEVE_FILE || !view_equal_nocase(a->special_use, use))
		return false;
	return view_equal(place, other) || (is_inbox(place) && is_inbox(other));
}

/* Returns the only action for that mailbox.  An edited message is the same one (RFC 5293 7); the last header wins. */
static struct sieve_action *file_once(struct run *r, enum sieve_action_kind kind, const struct node *n,
				      struct view mailbox, struct view use)
{
	for (size_t i = 0; i < r->n_actions; i++) {
		if (is_same_place(&r->actions[i], kind, mailbox, use)) {
			r->actions[i].header = mail_header(&r->mail);
			return &r->actions[i];
		}
	}
	return run_act(r, kind, n);
}

static bool has_action(const struct run *r, unsigned kinds)
{
	for (size_t i = 0; i < r->n_actions; i++)
		if (kinds & 1u << r->actions[i].kind)
			return true;
	return false;
}

/* Fails the run and returns false if the action conflicts with `reject`, or there are too many actions. */
static bool may_deliver(struct run *r, const struct node *n)
{
	if (has_action(r, 1u << SIEVE_REJECT))
		run_fail(r, n->line, "\"%s\" conflicts with the earlier \"reject\"", n->word->name);
	else if (r->n_actions >= SIEVE_ACTIONS_MAX)
		run_fail(r, n->line, "the script exceeds the limit of %u actions per message", SIEVE_ACTIONS_MAX);
	return r->state != RUN_FAILED;
}

static struct sieve_action *file_action(struct run *r, enum sieve_action_kind kind, const struct node *n,
					struct view mailbox, struct view use)
{
	const struct option *flags = node_option(n, TAG_FLAGS);
	struct sieve_action *a = file_once(r, kind, n, mailbox, use);
	struct view all = r->flags;

	if (kind == SIEVE_FILE) { /* fileinto is more specific than keep */
		a->kind = kind;
		a->mailbox = mailbox;
		a->special_use = use;
	}
	if (flags)
		all = flags_given(r, &flags->text);
	a->flags = flags_list(all, r->arena, &a->n_flags);
	return a;
}

void run_implied_keep(struct run *r)
{
	struct sieve_action *a = file_once(r, SIEVE_KEEP, NULL, VIEW_NONE, VIEW_NONE);

	a->flags = flags_list(r->flags, r->arena, &a->n_flags);
}

static void run_keep(struct run *r, const struct node *n)
{
	if (!may_deliver(r, n))
		return;
	(void)file_action(r, SIEVE_KEEP, n, VIEW_NONE, VIEW_NONE);
	r->keep = false;
}

static void run_discard(struct run *r, const struct node *n)
{
	(void)n;
	r->keep = false;
	r->discard_block = r->block;
}

static bool is_mailbox_name(struct view name)
{
	for (size_t at = 0; at < name.len; at += view_char(view_from(name, at)))
		if (view_char(view_from(name, at)) == 0 || view_steers(view_from(name, at)))
			return false;
	return name.len <= MAILBOX_NAME_MAX;
}

static bool check_fileinto(struct parser *p, struct node *n)
{
	const struct string *name = n->text[0].at;

	return name->pieces || is_mailbox_name(name->text) ||
	       parse_refuse(p, n->line, "invalid mailbox name: \"%.*s\"", VIEW_FMT(view_head(name->text, 60)));
}

static void run_fileinto(struct run *r, const struct node *n)
{
	struct view name = run_text(r, n->text[0].at);
	struct sieve_action *a;

	if (!may_deliver(r, n))
		return;
	if (!is_mailbox_name(name)) {
		run_fail(r, n->line, "invalid mailbox name: \"%.*s\"", VIEW_FMT(view_head(name, 60)));
		return;
	}
	if (name.len > 0) {
		a = file_action(r, SIEVE_FILE, n, name, run_option(r, n, TAG_SPECIAL));
		a->create |= node_has(n, TAG_CREATE);
	} else {
		run_remark(r, "fileinto was treated as keep: the mailbox name is empty");
		(void)file_action(r, SIEVE_KEEP, n, VIEW_NONE, VIEW_NONE);
	}
	r->keep &= node_has(n, TAG_COPY);
}

/* Redirect and reject. --------------------------------------------------------------------------------------------- */

/* Returns the address in "Ida <ida@example.org>" or in a bare address; empty unless there is exactly one. */
static struct view bare_address(struct view text, struct arena *arena)
{
	struct mailbox_name *a;
	size_t n;

	if (is_address(text))
		return text;
	a = mail_read_addresses(text, arena, &n);
	return n == 1 && is_address(a->all.text) ? a->all.text : VIEW_NONE;
}

bool is_author(struct view text)
{
	struct arena a;
	bool is;

	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] < ' ' || text.at[i] == 0x7f)
			return false;
	arena_init(&a);
	is = bare_address(text, &a).len > 0;
	arena_finish(&a);
	return is;
}

static bool check_redirect(struct parser *p, struct node *n)
{
	const struct string *to = n->text[0].at;

	return to->pieces || bare_address(to->text, p->script->arena).len ||
	       parse_refuse(p, n->line, "invalid address: \"%.*s\"", VIEW_FMT(view_head(to->text, 60)));
}

static void run_redirect(struct run *r, const struct node *n)
{
	struct view text = run_text(r, n->text[0].at), to = bare_address(text, r->arena);
	size_t sent = 0;

	if (!may_deliver(r, n))
		return;
	if (to.len == 0) {
		run_fail(r, n->line, "invalid address: \"%.*s\"", VIEW_FMT(view_head(text, 60)));
		return;
	}
	r->keep &= node_has(n, TAG_COPY);
	for (size_t i = 0; i < r->n_actions; i++) {
		if (r->actions[i].kind == SIEVE_REDIRECT && view_equal_nocase(r->actions[i].to, to))
			return;
		sent += r->actions[i].kind == SIEVE_REDIRECT;
	}
	if (sent == SIEVE_REDIRECTS_MAX)
		run_fail(r, n->line, "a message may be redirected to at most %u addresses", SIEVE_REDIRECTS_MAX);
	else
		run_act(r, SIEVE_REDIRECT, n)->to = to;
}

static void run_reject(struct run *r, const struct node *n)
{
	struct view text = run_text(r, n->text[0].at);
	struct sieve_action *a;

	if (has_action(r, ~(1u << SIEVE_NOTIFY))) {
		run_fail(r, n->line, "\"%s\" conflicts with an earlier action", n->word->name);
		return;
	}
	a = run_act(r, SIEVE_REJECT, n);
	a->text = text_lines(text, r->arena);
	r->keep = false;
}

/* Control. --------------------------------------------------------------------------------------------------------- */

static void run_stop(struct run *r, const struct node *n)
{
	(void)n;
	r->state = RUN_STOPPED;
}

static void run_nothing(struct run *r, const struct node *n)
{
	(void)r;
	(void)n;
}

uint64_t extension_bits(struct view name)
{
	enum extension e = 0;

	if (view_equal(name, VIEW("imapflags"))) /* the name in the drafts, which old scripts have */
		return BIT(EXT_FLAGS);
	while (e < EXTENSIONS_COUNT && !view_equal(name, extension_names[e]))
		e++;
	if (e == EXTENSIONS_COUNT)
		return 0;
	if (e == EXT_SPAMTESTPLUS)
		return BIT(e) | BIT(EXT_SPAMTEST);
	return e == EXT_SECONDS ? BIT(e) | BIT(EXT_VACATION) : BIT(e);
}

static bool check_require(struct parser *p, struct node *n)
{
	for (size_t i = 0; i < n->text[0].n; i++) {
		const struct string *s = &n->text[0].at[i];
		const uint64_t bits = extension_bits(s->text);

		if (bits == 0)
			return parse_refuse(p, s->line, "unsupported extension \"%.*s\"",
					    VIEW_FMT(view_head(s->text, 60)));
		p->script->extensions |= bits;
	}
	return true;
}

static bool check_global(struct parser *p, struct node *n)
{
	if (!script_has(p->script, EXT_VARIABLES))
		return parse_refuse(p, n->line, "global needs this at the top of the script: require \"variables\";");
	for (size_t i = 0; i < n->text[0].n; i++)
		if (!parse_global(p, &n->text[0].at[i]))
			return false;
	return true;
}

#define ANY EXTENSIONS_COUNT
#define SIEVE_COMMAND(name, needs, arguments, tags, run, check, example)                                               \
	{ name, example, needs, arguments, tags, NULL, run, check }
#define EXAMPLE_IF "if header :contains \"subject\" \"invoice\" { fileinto \"Work\"; }"

const struct word command_words[] = {
	SIEVE_COMMAND("require", ANY, "l", 0, run_nothing, check_require, "require [\"fileinto\", \"copy\"];"),
	SIEVE_COMMAND("if", ANY, "tb", 0, NULL, NULL, EXAMPLE_IF),
	SIEVE_COMMAND("elsif", ANY, "tb", 0, NULL, NULL, "elsif size :over 10M { keep; }"),
	SIEVE_COMMAND("else", ANY, "b", 0, NULL, NULL, "else { keep; }"),
	SIEVE_COMMAND("stop", ANY, "", 0, run_stop, NULL, "stop;"),
	SIEVE_COMMAND("keep", ANY, "", BIT(TAG_FLAGS), run_keep, NULL, "keep;"),
	SIEVE_COMMAND("discard", ANY, "", 0, run_discard, NULL, "discard;"),
	SIEVE_COMMAND("fileinto", EXT_FILEINTO, "s",
		      BIT(TAG_COPY) | BIT(TAG_CREATE) | BIT(TAG_FLAGS) | BIT(TAG_SPECIAL), run_fileinto, check_fileinto,
		      "fileinto \"Work\";"),
	SIEVE_COMMAND("redirect", ANY, "s", BIT(TAG_COPY), run_redirect, check_redirect,
		      "redirect \"ida@example.org\";"),
	SIEVE_COMMAND("reject", EXT_REJECT, "s", 0, run_reject, NULL, "reject \"I do not read this.\";"),
	SIEVE_COMMAND("ereject", EXT_EREJECT, "s", 0, run_reject, NULL, "ereject \"I do not read this.\";"),
	SIEVE_COMMAND("vacation", EXT_VACATION, "s",
		      BIT(TAG_DAYS) | BIT(TAG_SECONDS) | BIT(TAG_SUBJECT) | BIT(TAG_FROM) | BIT(TAG_ADDRESSES) |
			      BIT(TAG_MIME) | BIT(TAG_HANDLE),
		      run_vacation, check_vacation, "vacation :days 7 \"I am away until Monday.\";"),
	SIEVE_COMMAND("set", EXT_VARIABLES, "ss", TAGS_MODIFIER, run_set, check_set, "set \"name\" \"text\";"),
	SIEVE_COMMAND("setflag", EXT_FLAGS, "Osl", 0, run_imap4flags, check_flags, "setflag \"\\\\Flagged\";"),
	SIEVE_COMMAND("addflag", EXT_FLAGS, "Osl", 0, run_imap4flags, check_flags, "addflag \"\\\\Flagged\";"),
	SIEVE_COMMAND("removeflag", EXT_FLAGS, "Osl", 0, run_imap4flags, check_flags, "removeflag \"\\\\Flagged\";"),
	SIEVE_COMMAND("addheader", EXT_EDIT, "ss", BIT(TAG_EDIT_LAST), run_addheader, check_edit,
		      "addheader \"X-Seen\" \"yes\";"),
	SIEVE_COMMAND("deleteheader", EXT_EDIT, "Esl", TAGS_MATCH | BIT(TAG_EDIT_INDEX) | BIT(TAG_EDIT_LAST),
		      run_deleteheader, check_edit, "deleteheader \"X-Seen\";"),
	SIEVE_COMMAND("include", EXT_INCLUDE, "s",
		      BIT(TAG_PERSONAL) | BIT(TAG_GLOBAL) | BIT(TAG_ONCE) | BIT(TAG_OPTIONAL), run_include,
		      check_include, "include \"other\";"),
	SIEVE_COMMAND("return", EXT_INCLUDE, "", 0, run_return, NULL, "return;"),
	SIEVE_COMMAND("global", EXT_INCLUDE, "l", 0, run_nothing, check_global, "global \"name\";"),
	SIEVE_COMMAND("notify", EXT_ENOTIFY, "s",
		      BIT(TAG_FROM) | BIT(TAG_IMPORTANCE) | BIT(TAG_OPTIONS) | BIT(TAG_MESSAGE), run_notify,
		      check_notify, "notify :message \"New mail\" \"mailto:me@example.org\";"),
	SIEVE_COMMAND("error", EXT_IHAVE, "s", 0, run_error, NULL, "error \"An extension is missing.\";"),
	SIEVE_COMMAND("foreverypart", EXT_FOREVERYPART, "b", BIT(TAG_NAME), run_foreverypart, check_foreverypart,
		      "foreverypart { keep; }"),
	SIEVE_COMMAND("break", EXT_FOREVERYPART, "", BIT(TAG_NAME), run_break, check_break, "break;"),
	SIEVE_COMMAND("extracttext", EXT_EXTRACTTEXT, "s", TAGS_MODIFIER | BIT(TAG_FIRST), run_extracttext,
		      check_extracttext, "extracttext :first 100 \"name\";"),
	{ 0 },
};
