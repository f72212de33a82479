/* tests/pop/run-transcripts.c - checks POP3 sessions against the transcripts in FILE…
 *
 * Each transcript runs twice: with the client input between two responses in one chunk and a node that responds at
 * once, then byte by byte with a node that responds late and has a cold disk.
 *
 *     # a comment; names the section of the RFC
 *     message NAME                  its lines follow as "> "; or as ">+ " with \r \n \0 \t \\ \xHH and no CRLF
 *     make MAILBOX
 *     deliver MAILBOX [MESSAGE]
 *     move MAILBOX UID MAILBOX      as an IMAP client; "last" is the newest; "away move …": on the second node
 *     count MAILBOX N               asserts the number of messages
 *     given nobody                  clients start at the greeting; by default they are logged in
 *     given remote | secure | tls-offered | room N
 *     given shared                  UIDs are assigned by lane from here on
 *     C: a line; CRLF is appended
 *     C+ the same with \r \n …; nothing is appended
 *     C*N: a line, N times          without CRLF
 *     S: the next response line     * matches anything but the line end.  A final "$x" matches the same word
 *                                   everywhere, and a different word than "$y"
 *     C2: S2: …                     another client (up to 4); 3 and 4 use the second node, if there is one
 *     part | meet                   partitions the second node; merges the two nodes' states
 *     trouble CLASS                 the next op fails with this class (lib/base/fail.h)
 *     tls | drain | wait MS | closed [CLIENT] | lost [CLIENT]
 *
 * The "S:" lines must match all server output before the client continues. */
#include "mime/mime.h"
#include "pop_host.h"
#include "transcript.h"

#include "lib/base/banned.h"

#define CLIENTS_MAX  4u
#define MESSAGES_MAX 16u

struct client {
	struct pop_client_host host;
	struct pop_session *session;
	enum session_want want;
	struct buf in, out;
	struct buf said;  /* client input, not fed yet */
	struct buf heard; /* session output, not matched yet */
};

struct play {
	const char *file;
	unsigned line;
	bool by_octet, greeted;
	struct pop_settings settings;
	struct pop_peer peer;
	struct node *node;
	struct client clients[CLIENTS_MAX];
	struct named_message {
		struct view name;
		struct buf octets;
	} messages[MESSAGES_MAX];
	unsigned n_messages;
	char *words[26]; /* values of $a … $z */
};

static void fail_play(const struct play *p, const char *what, struct view saw)
{
	(void)fprintf(stderr, "%s:%u: (%s) %s: %.*s\n", p->file, p->line, p->by_octet ? "by octet" : "whole", what,
		      VIEW_FMT(saw));
	exit(1);
}

/* Clients. --------------------------------------------------------------------------------------------------------- */

static void step(struct play *p, struct client *c)
{
	do {
		c->want = pop_session_step(c->session, &c->in, &c->out);
		if (!buf_fits(&c->out))
			fail_play(p, "more output than a session may hold", VIEW_NONE);
		buf_put(&c->heard, buf_view(&c->out));
		buf_clear(&c->out);
		if (c->want == SESSION_WAIT)
			(void)pop_host_answer(&c->host);
	} while (c->want == SESSION_WRITE || c->want == SESSION_WAIT);
}

static void feed(struct play *p, struct client *c)
{
	size_t piece = p->by_octet ? 1 : 30000;

	for (size_t i = 0; i < c->said.len; i += piece) {
		buf_put(&c->in, view_sub(buf_view(&c->said), i, piece));
		step(p, c);
		if (c->want == SESSION_READ && c->in.len > POP_LINE_MAX)
			fail_play(p, "the session does not read", VIEW_NONE);
	}
	buf_clear(&c->said);
}

static void log_in(struct play *p, struct client *c)
{
	buf_puts(&c->said, "USER " HOST_USER "\r\nPASS " HOST_PASSWORD "\r\n");
	feed(p, c);
	if (view_search(buf_view(&c->heard), 0, VIEW("octets)\r\n")) == SIZE_MAX)
		fail_play(p, "cannot log in", buf_view(&c->heard));
	buf_clear(&c->heard);
}

static struct client *client(struct play *p, struct view digit)
{
	struct client *c;

	if (digit.len != 1 || digit.at[0] < '1' || digit.at[0] > '0' + (int)CLIENTS_MAX)
		fail_play(p, "no client", digit);
	c = &p->clients[digit.at[0] - '1'];
	if (c->session)
		return c;
	p->node->slow = p->by_octet;
	pop_host_init(&c->host, p->node);
	c->host.away = digit.at[0] > '2';
	buf_init(&c->in, SIZE_MAX);
	buf_init(&c->out, 2 * POP_OUT_HIGH);
	buf_init(&c->said, SIZE_MAX);
	buf_init(&c->heard, SIZE_MAX);
	c->session = pop_session_create(&p->settings, &c->host.pop, &p->peer, &p->node->clock, &p->node->rng.rng);
	c->host.session = c->session;
	pop_session_greet(c->session, &c->heard);
	if (!p->greeted)
		log_in(p, c);
	return c;
}

static void finish_client(struct client *c)
{
	if (!c->session)
		return;
	pop_session_destroy(&c->session);
	buf_finish(&c->in);
	buf_finish(&c->out);
	buf_finish(&c->said);
	buf_finish(&c->heard);
}

/* Input and output. ------------------------------------------------------------------------------------------------ */

/* Matches "… $x": the last word of the line must equal the variable's value, or be new. */
static bool matches_word(struct play *p, struct view *pattern, struct view *text)
{
	size_t at = pattern->len - 2, end = text->len;
	char **word = &p->words[pattern->at[at + 1] - 'a'];
	struct view last;

	while (end > 0 && text->at[end - 1] != ' ')
		end--;
	last = view_from(*text, end);
	for (size_t i = 0; i < 26 && !*word; i++)
		if (p->words[i] && view_equal(last, view_str(p->words[i])))
			return false; /* bound to another variable */
	if (!*word)
		*word = mem_str(last);
	*pattern = view_sub(*pattern, 0, at);
	*text = view_sub(*text, 0, end);
	return view_equal(last, view_str(*word));
}

static bool matches(struct play *p, struct view pattern, struct view text)
{
	size_t len = pattern.len;

	if (len > 2 && pattern.at[len - 2] == '$' && pattern.at[len - 1] >= 'a' && !matches_word(p, &pattern, &text))
		return false;
	return transcript_matches(pattern, text);
}

static void expect_line(struct play *p, struct client *c, struct view pattern)
{
	struct view heard;
	size_t end;

	feed(p, c);
	heard = buf_view(&c->heard);
	end = view_search(heard, 0, VIEW("\r\n"));
	if (end == SIZE_MAX)
		fail_play(p, "no answer, wanted", pattern);
	if (!matches(p, pattern, view_sub(heard, 0, end)))
		fail_play(p, "answered", view_sub(heard, 0, end));
	buf_consume(&c->heard, end + 2);
}

static void expect_silence(struct play *p, struct client *c)
{
	feed(p, c);
	if (c->heard.len)
		fail_play(p, "unexpected", buf_view(&c->heard));
}

static uint64_t number(const struct play *p, struct view text)
{
	uint64_t n;

	if (!view_decimal(text, INT64_MAX, &n))
		fail_play(p, "not a number", text);
	return n;
}

/* Plays a line such as "C2+ text": direction, client, data.  Returns false for any other kind of line. */
static bool play_speech(struct play *p, struct view line)
{
	bool numbered = line.len > 2 && ascii_is_digit(line.at[1]);
	struct view rest = view_from(line, numbered ? 2 : 1);
	struct client *c;

	if (line.len < 2 || (line.at[0] != 'C' && line.at[0] != 'S') || !rest.len || !strchr(":+*", rest.at[0]))
		return false;
	c = client(p, numbered ? view_sub(line, 1, 1) : VIEW("1"));
	if (line.at[0] == 'S') {
		expect_line(p, c, view_from(rest, 2));
		return true;
	}
	if (c->heard.len)
		fail_play(p, "unexpected before the client goes on", buf_view(&c->heard));
	if (rest.at[0] == '+') {
		transcript_unescape(view_from(rest, 2), &c->said);
	} else if (rest.at[0] == '*') {
		rest = view_from(rest, 1);
		for (uint64_t times = number(p, view_cut(&rest, ':')); times > 0; times--)
			buf_put(&c->said, view_from(rest, 1));
	} else {
		buf_put(&c->said, view_from(rest, 2));
		buf_puts(&c->said, "\r\n");
	}
	return true;
}

/* The node. -------------------------------------------------------------------------------------------------------- */

static struct mailbox *find(struct play *p, bool away, struct view name)
{
	struct source source;
	struct mailbox *m;

	source_blocking(&source, p->node->store);
	if (home_find(away ? p->node->away : p->node->home, &source, name, &m, NULL) != FAIL_NONE)
		fail_play(p, "no such mailbox", name);
	return m;
}

static struct op *name_op(enum op_kind kind, struct view name)
{
	struct op *op = op_create(kind);

	op->name = arena_copy(&op->arena, name);
	return op;
}

static void apply(struct play *p, bool away, struct op *op)
{
	struct op_result result;
	struct failure why;

	if (node_try(p->node, away, op, &result, &why) != FAIL_NONE)
		fail_play(p, why.text, VIEW_NONE);
	arena_finish(&result.arena);
}

/* Preconditions. --------------------------------------------------------------------------------------------------- */

static void given(struct play *p, struct view text)
{
	struct view what = view_cut(&text, ' ');

	if (view_equal(what, VIEW("nobody")))
		p->greeted = true;
	else if (view_equal(what, VIEW("remote")))
		p->peer.loopback = false;
	else if (view_equal(what, VIEW("secure")))
		p->peer.secure = true;
	else if (view_equal(what, VIEW("tls-offered")))
		p->settings.tls_offered = true;
	else if (view_equal(what, VIEW("shared")))
		apply(p, false, op_create(OP_SHARE));
	else if (view_equal(what, VIEW("room")))
		p->node->room_left = (int64_t)number(p, text);
	else
		fail_play(p, "cannot be given", what);
}

static void begin_message(struct play *p, struct view name)
{
	struct named_message *m = &p->messages[p->n_messages++];

	if (p->n_messages > MESSAGES_MAX)
		fail_play(p, "too many messages", name);
	m->name = name;
	buf_init(&m->octets, 1u << 20);
}

/* "> line" or ">+ escaped" */
static void message_line(struct play *p, struct view line)
{
	struct buf *octets = &p->messages[p->n_messages - 1].octets;

	if (view_starts(line, VIEW(">+ "))) {
		transcript_unescape(view_from(line, 3), octets);
		return;
	}
	buf_put(octets, view_from(line, 2));
	buf_puts(octets, "\r\n");
}

/* Actions of the node. --------------------------------------------------------------------------------------------- */

static void deliver(struct play *p, struct view text)
{
	struct view mailbox = view_cut(&text, ' ');
	struct op *op = name_op(OP_DELIVER, mailbox);
	struct view octets = VIEW("Subject: hello\r\n\r\nhello\r\n");

	for (unsigned i = 0; i < p->n_messages; i++)
		if (view_equal(p->messages[i].name, text))
			octets = buf_view(&p->messages[i].octets);
	op_add_message(op, blob_create(octets), HOST_START_UNIX_S, 0, NULL, 0);
	apply(p, false, op);
}

/* "MAILBOX UID MAILBOX" */
static void move(struct play *p, bool away, struct view text)
{
	const struct mailbox_info *from = mailbox_info(find(p, away, view_cut(&text, ' ')));
	struct view word = view_cut(&text, ' ');
	uint32_t uid = view_equal(word, VIEW("last")) ? from->uidnext - 1 : (uint32_t)number(p, word);
	struct op *op = op_create(OP_MOVE);

	op->mailbox = from->id;
	op->target = arena_copy(&op->arena, text);
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[0] = (struct uid_range){ uid, uid };
	op->n_uids = 1;
	apply(p, away, op);
}

static void check_count(struct play *p, struct view text)
{
	struct view mailbox = view_cut(&text, ' ');

	if (mailbox_info(find(p, false, mailbox))->messages != number(p, text))
		fail_play(p, "another number of messages is there", mailbox);
}

static void trouble(struct play *p, struct view name)
{
	for (enum fail f = FAIL_NOTFOUND; f < FAIL_AGAIN; f++)
		if (view_equal(name, view_str(fail_name(f))))
			p->node->trouble = f;
}

static void wait_ms(struct play *p, int64_t ms)
{
	p->node->now_ms += ms;
	for (unsigned i = 0; i < CLIENTS_MAX; i++) {
		struct client *c = &p->clients[i];

		if (!c->session || ms <= pop_session_timeout_ms(c->session))
			continue;
		pop_session_expire(c->session);
		step(p, c);
	}
}

static bool node_command(struct play *p, struct view word, struct view rest)
{
	if (view_equal(word, VIEW("make")))
		apply(p, false, name_op(OP_CREATE, rest));
	else if (view_equal(word, VIEW("deliver")))
		deliver(p, rest);
	else if (view_equal(word, VIEW("move")))
		move(p, false, rest);
	else if (view_equal(word, VIEW("away")))
		move(p, true, view_from(rest, strlen("move ")));
	else if (view_equal(word, VIEW("count")))
		check_count(p, rest);
	else if (view_equal(word, VIEW("part")))
		node_part(p->node);
	else if (view_equal(word, VIEW("meet")))
		node_meet(p->node);
	else if (view_equal(word, VIEW("trouble")))
		trouble(p, rest);
	else if (view_equal(word, VIEW("wait")))
		wait_ms(p, (int64_t)number(p, rest));
	else
		return false;
	return true;
}

static void command(struct play *p, struct view line)
{
	struct view rest = line, word = view_cut(&rest, ' ');
	struct client *c;

	for (unsigned i = 0; i < CLIENTS_MAX; i++)
		if (p->clients[i].session)
			feed(p, &p->clients[i]);
	if (node_command(p, word, rest))
		return;
	c = client(p, rest.len ? rest : VIEW("1"));
	expect_silence(p, c);
	if (view_equal(word, VIEW("tls")) && c->want == SESSION_STARTTLS) {
		buf_clear(&c->in);
		pop_session_secured(c->session);
		step(p, c);
	} else if (view_equal(word, VIEW("drain"))) {
		pop_session_drain(c->session);
		step(p, c);
	} else if (view_equal(word, VIEW("lost"))) {
		finish_client(c);
	} else if (!view_equal(word, VIEW("closed")) || c->want != SESSION_CLOSE) {
		fail_play(p, "that is not so", line);
	}
}

static void play_line(struct play *p, struct view line)
{
	if (line.len == 0 || line.at[0] == '#')
		return;
	if (view_starts(line, VIEW("given ")))
		given(p, view_from(line, 6));
	else if (view_starts(line, VIEW("message ")))
		begin_message(p, view_from(line, 8));
	else if (line.at[0] == '>' && p->n_messages)
		message_line(p, line);
	else if (!play_speech(p, line))
		command(p, line);
}

static void play(void *ctx, const char *file, struct view script, bool by_octet)
{
	struct node *node = ctx;
	struct play p = {
		.file = file,
		.by_octet = by_octet,
		.settings = { "pop.example.org", false },
		.peer = { false, true, VIEW("127.0.0.1"), VIEW("s1") },
		.node = node,
	};

	node_user(node, NULL);
	while (script.len) {
		p.line++;
		play_line(&p, view_cut(&script, '\n'));
	}
	for (unsigned i = 0; i < CLIENTS_MAX; i++) {
		if (p.clients[i].session)
			expect_silence(&p, &p.clients[i]);
		finish_client(&p.clients[i]);
	}
	for (unsigned i = 0; i < p.n_messages; i++)
		buf_finish(&p.messages[i].octets);
	for (unsigned i = 0; i < 26; i++)
		mem_free(p.words[i]);
}

int main(int argc, char **argv)
{
	struct node node;
	int code;

	mime_init();
	node_init(&node);
	code = transcript_run(argc, argv, play, &node);
	node_finish(&node);
	return code;
}
