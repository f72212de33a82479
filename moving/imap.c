/* moving/imap.c - mail of an IMAP server (imap.h): the messages of each mailbox.
 *
 * Mailboxes are opened with EXAMINE, and messages read with BODY.PEEK, so nothing changes there.  All messages of a
 * mailbox are listed by one FETCH.  Those that are wanted come in long answers, of which each call takes the next
 * message.  If the connection breaks off, another one goes on from there. */
#include "moving/imap.h"

#include "base/limits.h"
#include "imapd/date.h"
#include "moving/gmail.h"
#include "moving/imap_folders.h"
#include "moving/imap_login.h"
#include "moving/mbox_format.h"

#include "base/banned.h"

#define FETCH_AT_ONCE 200u /* messages */
#define COMMAND_LEN   (16u << 10)
#define TRIES         3u /* of something during which the connection breaks off again */

struct imap_listed {
	uint32_t uid;
	unsigned flags;
	int64_t date;
	uint64_t size;
	bool is_dated;
	uint64_t number; /* of Gmail */
	struct view keywords, key;
};

struct imap_source {
	struct moving_source source; /* first: a source is cast back */
	struct imap_talk talk;
	struct moving_login login;
	struct imap_folders folders;
	size_t next_folder;
	bool is_gmail;
	struct gmail_seen seen; /* in the mailboxes before */

	const struct imap_folder *folder; /* the one at hand */
	struct arena mailbox;             /* its messages */
	struct arena words;               /* of one response */
	uint32_t uidvalidity, uidnext;
	uint64_t exist;   /* messages, by what the server says */
	bool has_no_uids; /* they change from session to session */
	struct imap_listed *at;
	size_t n, room, next;
	const uint32_t *expected; /* lent */
	size_t n_expected, asked;
	uint32_t flying; /* the last UID that the command under way asks for; 0: there is none */
	struct {
		uint32_t uid;
		struct buf octets;
	} ready; /* a message that came before it was asked for */
};

static struct imap_source *imap_of(struct moving_source *s)
{
	return (struct imap_source *)s;
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

/* "[UIDVALIDITY 123]" */
static void note_number(struct view response, const char *name, uint32_t *out)
{
	size_t at = view_search(response, 0, view_str(name));
	struct view number;
	uint64_t n;

	if (at == SIZE_MAX)
		return;
	number = view_from(response, at + strlen(name));
	if (view_decimal(view_cut(&number, ']'), UINT32_MAX, &n))
		*out = (uint32_t)n;
}

static void note_mailbox(void *ctx, struct view response)
{
	struct imap_source *s = ctx;
	struct view rest;

	if (imap_is_response(response, "EXISTS", &rest))
		(void)view_decimal(view_sub(response, 2, response.len - 2 - strlen(" EXISTS")), UINT32_MAX, &s->exist);
	else if (imap_is_response(response, "OK", &rest) || imap_is_response(response, "NO", &rest)) {
		note_number(rest, "[UIDVALIDITY ", &s->uidvalidity);
		note_number(rest, "[UIDNEXT ", &s->uidnext);
		s->has_no_uids |= view_starts_nocase(rest, VIEW("[UIDNOTSTICKY]"));
	}
}

/* "INBOX" (UIDNEXT 12) */
static void note_status(void *ctx, struct view response)
{
	struct imap_source *s = ctx;
	struct view rest;
	uint64_t n;

	arena_reset(&s->words);
	if (!imap_is_response(response, "STATUS", &rest))
		return;
	(void)imap_token_next(&rest, &s->words);
	if (imap_token_next(&rest, &s->words).kind == IMAP_TOKEN_OPEN &&
	    view_equal_nocase(imap_token_next(&rest, &s->words).text, VIEW("UIDNEXT")) &&
	    view_decimal(imap_token_next(&rest, &s->words).text, UINT32_MAX, &n))
		s->uidnext = (uint32_t)n;
}

static unsigned flag_of(struct view word)
{
	static const struct {
		const char *name;
		unsigned flag;
	} flags[] = { { "\\Answered", FLAG_ANSWERED },
		      { "\\Flagged", FLAG_FLAGGED },
		      { "\\Deleted", FLAG_DELETED },
		      { "\\Seen", FLAG_SEEN },
		      { "\\Draft", FLAG_DRAFT } };

	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		if (view_equal_nocase(word, view_str(flags[i].name)))
			return flags[i].flag;
	return 0;
}

static void read_flags(struct imap_source *s, struct view *rest, struct imap_listed *out)
{
	struct imap_token t = imap_token_next(rest, &s->words);
	struct buf keywords;

	buf_init(&keywords, COMMAND_LEN);
	while (t.kind == IMAP_TOKEN_OPEN || t.kind == IMAP_TOKEN_ATOM) {
		out->flags |= flag_of(t.text);
		if (t.kind == IMAP_TOKEN_ATOM && keyword_is_valid(t.text)) {
			if (keywords.len)
				buf_putc(&keywords, ' ');
			buf_put(&keywords, t.text);
		}
		t = imap_token_next(rest, &s->words);
	}
	out->keywords = keywords.len ? arena_copy(&s->mailbox, buf_view(&keywords)) : VIEW_NONE;
	buf_finish(&keywords);
}

/* What a FETCH says of a message; *octets: those of BODY[], if it has them. */
static bool read_fetch(struct imap_source *s, struct view response, struct imap_listed *out, struct view *octets)
{
	struct view rest;
	uint64_t n;

	*out = (struct imap_listed){ 0 };
	*octets = VIEW_NONE;
	arena_reset(&s->words);
	if (!imap_is_response(response, "FETCH", &rest) || imap_token_next(&rest, &s->words).kind != IMAP_TOKEN_OPEN)
		return false;
	for (;;) {
		struct imap_token item = imap_token_next(&rest, &s->words), value;

		if (item.kind != IMAP_TOKEN_ATOM)
			return out->uid != 0;
		if (view_equal_nocase(item.text, VIEW("FLAGS"))) {
			read_flags(s, &rest, out);
			continue;
		}
		value = imap_token_next(&rest, &s->words);
		if (value.kind == IMAP_TOKEN_OPEN)
			imap_token_skip_list(&rest, &s->words);
		else if (view_equal_nocase(item.text, VIEW("UID")) && view_decimal(value.text, UINT32_MAX, &n))
			out->uid = (uint32_t)n;
		else if (view_equal_nocase(item.text, VIEW("RFC822.SIZE")))
			(void)view_decimal(value.text, UINT64_MAX, &out->size);
		else if (view_equal_nocase(item.text, VIEW("X-GM-MSGID")))
			(void)view_decimal(value.text, UINT64_MAX, &out->number);
		else if (view_equal_nocase(item.text, VIEW("INTERNALDATE")))
			out->is_dated = imap_date_time(value.text, &out->date);
		else if (view_starts_nocase(item.text, VIEW("BODY[")) && value.kind == IMAP_TOKEN_STRING) /* or NIL */
			*octets = value.text.at ? value.text : view_of("", 0);
	}
}

static void note_message(void *ctx, struct view response)
{
	struct imap_source *s = ctx;
	struct imap_listed m;
	struct view octets;
	char key[40];

	if (imap_is_response(response, "EXPUNGE", &octets)) {
		s->exist -= s->exist > 0;
		return;
	}
	if (!read_fetch(s, response, &m, &octets) || (!m.is_dated && m.size == 0))
		return; /* servers tell of changed flags in between */
	(void)snprintf(key, sizeof(key), "%u.%u", s->uidvalidity, m.uid);
	m.key = arena_copy(&s->mailbox, view_str(key));
	if (s->n == s->room) {
		s->room = s->room ? 2 * s->room : 256;
		s->at = mem_grow(s->at, s->room, sizeof(s->at[0]));
	}
	s->at[s->n++] = m;
}

static int by_uid(const void *a, const void *b)
{
	const struct imap_listed *x = a, *y = b;

	return (x->uid > y->uid) - (x->uid < y->uid);
}

/* No server has to list messages in order, or each of them once. */
static void put_in_order(struct imap_source *s)
{
	size_t n = 0;

	if (s->n)
		qsort(s->at, s->n, sizeof(s->at[0]), by_uid);
	for (size_t i = 0; i < s->n; i++)
		if (n == 0 || s->at[n - 1].uid != s->at[i].uid)
			s->at[n++] = s->at[i];
	s->n = n;
}

/* Some servers have no date for a message, or one that is none.  Then its header says when it came or was written. */
static void note_header(void *ctx, struct view response)
{
	struct imap_source *s = ctx;
	struct imap_listed seen, *listed;
	struct mbox_notes notes;
	struct view header;

	if (!read_fetch(s, response, &seen, &header) || !header.at || s->n == 0)
		return;
	listed = bsearch(&seen, s->at, s->n, sizeof(s->at[0]), by_uid);
	if (!listed || listed->is_dated)
		return;
	mbox_notes_init(&notes);
	mbox_notes_read(&notes, header);
	listed->is_dated = notes.date != INT64_MIN;
	if (listed->is_dated)
		listed->date = notes.date;
	mbox_notes_finish(&notes);
}

static enum fail ask_headers(struct imap_source *s, size_t *next, struct failure *why)
{
	struct buf line;
	unsigned asked = 0;
	enum fail f = FAIL_NONE;

	buf_init(&line, COMMAND_LEN);
	for (; *next < s->n && asked < FETCH_AT_ONCE; ++*next)
		if (!s->at[*next].is_dated)
			buf_printf(&line, "%s%u", asked++ ? "," : "UID FETCH ", s->at[*next].uid);
	buf_puts(&line, " (UID BODY.PEEK[HEADER])");
	if (asked)
		f = imap_talk_ask(&s->talk, buf_view(&line), note_header, s, why);
	buf_finish(&line);
	return f;
}

/* If the header has no date either, the message came when the one before it did. */
static enum fail date_undated(struct imap_source *s, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t next = 0; next < s->n && f != FAIL_LATER;)
		f = ask_headers(s, &next, why);
	for (size_t i = 1; i < s->n; i++)
		if (!s->at[i].is_dated)
			s->at[i].date = s->at[i - 1].date;
	return f == FAIL_LATER ? f : FAIL_NONE;
}

/* Of "All Mail", leaves those that are in no other mailbox. */
static void leave_rest(struct imap_source *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n; i++)
		if (!gmail_has(&s->seen, s->at[i].number))
			s->at[n++] = s->at[i];
	s->exist -= s->exist < s->n - n ? s->exist : s->n - n;
	s->n = n;
}

static void forget_mailbox(struct imap_source *s)
{
	arena_reset(&s->mailbox);
	s->n = s->next = s->asked = s->n_expected = 0;
	s->flying = 0;
	s->uidvalidity = s->uidnext = 0;
	s->exist = 0;
	s->ready.uid = 0;
	s->has_no_uids = false;
}

static enum fail ask_about_folder(struct imap_source *s, const char *command, const char *items,
				  void (*note)(void *ctx, struct view response), struct failure *why)
{
	struct buf line;
	enum fail f = FAIL_REFUSED;

	buf_init(&line, COMMAND_LEN);
	buf_puts(&line, command);
	if (imap_put_quoted(&line, s->folder->wire)) {
		buf_puts(&line, items);
		f = imap_talk_ask(&s->talk, buf_view(&line), note, s, why);
	}
	buf_finish(&line);
	return f;
}

static enum fail list_messages(struct imap_source *s, struct failure *why)
{
	enum fail f;

	if (s->uidnext == 1)
		return FAIL_NONE;
	f = imap_talk_ask(&s->talk,
			  s->is_gmail ? VIEW("UID FETCH 1:* (UID FLAGS INTERNALDATE RFC822.SIZE X-GM-MSGID)")
				      : VIEW("UID FETCH 1:* (UID FLAGS INTERNALDATE RFC822.SIZE)"),
			  note_message, s, why);
	put_in_order(s);
	if (s->folder->is_rest)
		leave_rest(s);
	for (size_t i = 0; i < s->n; i++)
		gmail_note(&s->seen, s->at[i].number);
	if (f == FAIL_NONE)
		f = date_undated(s, why);
	return f == FAIL_REFUSED && s->exist == 0 ? FAIL_NONE : f;
}

static enum fail open_mailbox(struct imap_source *s, struct failure *why)
{
	enum fail f;

	forget_mailbox(s);
	f = ask_about_folder(s, "EXAMINE ", "", note_mailbox, why);
	if (f == FAIL_NONE && s->uidnext == 0 && /* Courier */
	    ask_about_folder(s, "STATUS ", " (UIDNEXT)", note_status, why) == FAIL_LATER)
		f = FAIL_LATER;
	return f == FAIL_NONE ? list_messages(s, why) : f;
}

/* Another connection, after the last one broke off. */
static enum fail connect_again(struct imap_source *s, struct failure *why)
{
	struct imap_abilities a = { 0 };
	enum fail f = s->talk.wire->again(s->talk.wire, why);

	imap_talk_forget(&s->talk);
	s->flying = s->ready.uid = 0;
	s->asked = 0;
	return f == FAIL_NONE ? imap_login(&s->talk, &s->login, &a, why) : f;
}

static enum fail open_again(struct imap_source *s, struct failure *why)
{
	uint32_t uidvalidity = s->uidvalidity;
	enum fail f = connect_again(s, why);

	if (f == FAIL_NONE)
		f = ask_about_folder(s, "EXAMINE ", "", note_mailbox, why);
	if (f == FAIL_NONE && s->uidvalidity != uidvalidity)
		f = fail_with(why, FAIL_REFUSED, "the old server has given new UIDs meanwhile; run this again");
	return f;
}

/* Reads what is still to come of an answer that nobody waits for any more. */
static enum fail drain(struct imap_source *s, struct failure *why)
{
	struct view response;
	enum fail f = FAIL_NONE, end;

	while (s->flying && f == FAIL_NONE) {
		f = imap_talk_hear(&s->talk, &response, why);
		if (f == FAIL_NONE && imap_talk_is_end(&s->talk, response, &end, why))
			s->flying = 0;
	}
	return f;
}

static enum fail next_mailbox(struct moving_source *source, struct moving_mailbox *out, struct failure *why)
{
	struct imap_source *s = imap_of(source);
	enum fail f;

	if (s->next_folder == s->folders.n)
		return fail_with(why, FAIL_NOTFOUND, "there are no more mailboxes");
	s->folder = &s->folders.at[s->next_folder++];
	f = drain(s, why);
	if (f == FAIL_NONE)
		f = open_mailbox(s, why);
	for (unsigned i = 0; i < TRIES && f == FAIL_LATER; i++) {
		if (connect_again(s, why) != FAIL_NONE)
			break;
		f = open_mailbox(s, why);
	}
	if (f != FAIL_NONE) {
		fail_prefix(why, "%.*s", VIEW_FMT(view_head(s->folder->name, 100)));
		return f;
	}
	*out = (struct moving_mailbox){ .name = s->folder->name,
					.place = s->folder->wire,
					.special_use = s->folder->special_use,
					.subscribed = s->folder->subscribed,
					.messages = s->n,
					.uidvalidity = s->has_no_uids ? 0 : s->uidvalidity,
					.uidnext = s->has_no_uids ? 0 : s->uidnext };
	return FAIL_NONE;
}

static bool name(const struct moving_source *source, size_t i, struct view *out)
{
	const struct imap_source *s = (const struct imap_source *)source;

	if (i < s->folders.n)
		*out = s->folders.at[i].name;
	return i < s->folders.n;
}

static enum fail next_message(struct moving_source *source, struct moving_message *out, struct failure *why)
{
	struct imap_source *s = imap_of(source);
	const struct imap_listed *m;
	uint64_t exist = s->exist;

	if (s->next == s->n) {
		s->exist = 0;
		return exist <= s->n
			       ? fail_with(why, FAIL_NOTFOUND, "there are no more messages")
			       : fail_with(why, FAIL_REFUSED,
					   "%.*s: the old server says that it has %llu messages, but lists %zu",
					   VIEW_FMT(view_head(s->folder->name, 100)), (unsigned long long)exist, s->n);
	}
	m = &s->at[s->next++];
	*out = (struct moving_message){ m->key, s->has_no_uids ? 0 : m->uid, m->date, m->flags, m->keywords, m->size,
					m->uid };
	return FAIL_NONE;
}

/* Octets. ---------------------------------------------------------------------------------------------------------- */

void moving_imap_expect(struct moving_source *source, const uint32_t *uids, size_t n)
{
	struct imap_source *s = imap_of(source);

	s->expected = uids;
	s->n_expected = n;
	s->asked = 0;
}

/* Asks for the message, and for those that will be wanted after it. */
static enum fail ask_ahead(struct imap_source *s, uint32_t uid, struct failure *why)
{
	uint32_t last = uid;
	struct buf line;
	enum fail f;

	buf_init(&line, COMMAND_LEN);
	buf_printf(&line, "UID FETCH %u", uid);
	while (s->asked < s->n_expected && s->expected[s->asked] != uid)
		s->asked++;
	s->asked += s->asked < s->n_expected;
	for (unsigned i = 1; i < FETCH_AT_ONCE && s->asked < s->n_expected; i++) {
		last = s->expected[s->asked++];
		buf_printf(&line, ",%u", last);
	}
	buf_puts(&line, " (UID BODY.PEEK[])");
	f = imap_talk_say(&s->talk, buf_view(&line), why);
	s->flying = f == FAIL_NONE ? last : 0;
	buf_finish(&line);
	return f;
}

static enum fail lacks(uint32_t uid, struct failure *why)
{
	return fail_with(why, FAIL_NOTFOUND, "the old server does not give out the message with UID %u", uid);
}

static enum fail read_one(struct imap_source *s, uint32_t uid, struct buf *out, struct failure *why)
{
	enum fail f = s->flying ? FAIL_NONE : ask_ahead(s, uid, why), end;

	while (f == FAIL_NONE) {
		struct imap_listed seen;
		struct view response, octets;

		if (s->ready.uid > uid)
			return lacks(uid, why); /* answers come in order of UID */
		if (s->ready.uid == uid) {
			buf_put(out, buf_view(&s->ready.octets));
			s->ready.uid = 0;
			return buf_fits(out) ? FAIL_NONE
					     : fail_with(why, FAIL_REFUSED, "the message with UID %u is too long", uid);
		}
		f = imap_talk_hear(&s->talk, &response, why);
		if (f == FAIL_NONE && imap_talk_is_end(&s->talk, response, &end, why)) {
			bool asked = uid <= s->flying;

			s->flying = 0;
			if (asked || end != FAIL_NONE)
				return end == FAIL_NONE ? lacks(uid, why) : end;
			f = ask_ahead(s, uid, why);
		} else if (f == FAIL_NONE && read_fetch(s, response, &seen, &octets) && octets.at) {
			buf_clear(&s->ready.octets);
			buf_put(&s->ready.octets, octets);
			s->ready.uid = seen.uid;
		}
	}
	return f;
}

/* FAIL_LATER: the old server stays away. */
static enum fail read_message(struct moving_source *source, const struct moving_message *m, struct buf *out,
			      struct failure *why)
{
	struct imap_source *s = imap_of(source);
	uint32_t uid = (uint32_t)m->at;
	enum fail f = read_one(s, uid, out, why);

	for (unsigned i = 0; i < TRIES && f == FAIL_LATER; i++) {
		if (open_again(s, why) != FAIL_NONE)
			return FAIL_LATER;
		f = read_one(s, uid, out, why);
	}
	if (f != FAIL_LATER)
		return f;
	return fail_with(why, open_again(s, why) == FAIL_NONE ? FAIL_REFUSED : FAIL_LATER,
			 "the old server breaks off when it is asked for the message with UID %u", uid);
}

static void close_source(struct moving_source *source)
{
	struct imap_source *s = imap_of(source);

	if (s->flying == 0)
		(void)!imap_talk_say(&s->talk, VIEW("LOGOUT"), NULL);
	imap_talk_finish(&s->talk);
	buf_finish(&s->ready.octets);
	gmail_finish(&s->seen);
	imap_folders_finish(&s->folders);
	arena_finish(&s->mailbox);
	arena_finish(&s->words);
	mem_free(s->at);
	mem_free(s);
}

enum fail moving_open_imap(struct moving_wire *w, const struct moving_login *l, struct moving_source **out,
			   struct failure *why)
{
	static const struct moving_reader reader = { next_mailbox, next_message, read_message, name, close_source };
	struct imap_source *s = mem_zalloc(sizeof(*s));
	struct moving_source *source = &s->source;
	struct imap_abilities a = { 0 };
	enum fail f;

	s->source.reader = &reader;
	s->login = *l;
	imap_talk_init(&s->talk, w);
	buf_init(&s->ready.octets, OBJECT_LEN_MAX);
	arena_init(&s->mailbox);
	arena_init(&s->words);
	f = imap_login(&s->talk, l, &a, why);
	if (f == FAIL_NONE)
		f = imap_folders_list(&s->folders, &s->talk, &a, why);
	s->is_gmail = a.gmail;
	if (f == FAIL_NONE)
		*out = source;
	else
		moving_close(&source);
	return f;
}
