/* Searches give the same results with and without an index: random queries over random mail in many scripts, Unicode
 * forms and encodings, while messages are added and removed.  The environment variable SEED repeats one history;
 * HISTORIES sets their number. */
#include <glib.h>
#include <iconv.h>
#include <inttypes.h>

#include "tests/unit/unit.h"

#include "mime/mime.h"
#include "tests/imap/host.h"

#include "lib/base/banned.h"

#define HISTORIES 4u  /* under sanitizers, ten seconds; HISTORIES=100 in a plain build takes a minute */
#define ROUNDS    6u  /* per history */
#define SEARCHES  20u /* per round */
#define BODIES    400u

/* Random text. ----------------------------------------------------------------------------------------------------- */

static const char *const words[] = {
	"meeting", "Report",     "IBM",    "a",        "is",        "Straße",        "Müller",  "café",
	"naïve",   "Ångström",   "ﬁnance", "İstanbul", "ŒUVRE",     "пригла",        "Отчёт",   "встреча",
	"Ελλάδα",  "σίσυφος",    "ישראל",  "שלום",     "مرحبا",     "اجتماع",        "ประชุม",   "नमस्ते",
	"会議",    "会议记录",   "猫",     "東京都",   "ご確認",    "ガイド",        "ｶﾞｲﾄﾞ",   "プロジェクト",
	"회의",    "안녕하세요", "한",     "𠮷野家",   "🎉party🎉", "x@example.net", "1234567", "ＡＢＣ",
};
static const char *const gaps[] = {
	" ",
	" ",
	"  ",
	"\r\n",
	"\t",
	"",
	"",
	"\u00a0",
	"　",
	"-",
	". ",
	"<b>",
	"\r\n ",
	"</p>",
	"&nbsp;",
	"&uuml;",
	"&#x4f1a;",
	"&",
	"<a href='http://x/?a=",
};

#define COUNT(array)       (sizeof(array) / sizeof((array)[0]))
#define ONE_OF(rng, array) ((array)[rng_below(rng, COUNT(array))])

static void put_text(struct rng *rng, struct buf *out, unsigned n)
{
	while (n-- > 0) {
		buf_puts(out, ONE_OF(rng, words));
		buf_puts(out, ONE_OF(rng, gaps));
	}
}

/* The text in another Unicode form, or another case. */
static void vary(struct rng *rng, struct buf *text)
{
	gssize len = (gssize)text->len;
	const char *from = (const char *)text->at;
	char *other;

	switch (rng_below(rng, 6)) {
	case 0:
		other = g_utf8_normalize(from, len, G_NORMALIZE_NFD);
		break;
	case 1:
		other = g_utf8_normalize(from, len, G_NORMALIZE_NFC);
		break;
	case 2:
		other = g_utf8_strup(from, len);
		break;
	default:
		return;
	}
	buf_clear(text);
	buf_puts(text, other);
	g_free(other);
}

/* Random mail. ----------------------------------------------------------------------------------------------------- */

/* Converts the text to the charset, if possible. */
static bool convert(const char *charset, struct buf *text)
{
	char *from = (char *)text->at, out[1 << 16], *to = out;
	size_t left = text->len, room = sizeof(out);
	iconv_t c = iconv_open(charset, "utf-8");
	bool good = iconv(c, &from, &left, &to, &room) == 0 && iconv(c, NULL, NULL, &to, &room) != (size_t)-1;

	iconv_close(c);
	if (good) {
		buf_clear(text);
		buf_put(text, view_of(out, (size_t)(to - out)));
	}
	return good;
}

static void put_base64(struct buf *out, struct view v)
{
	for (; v.len > 0; v = view_from(v, 57)) {
		buf_base64(out, view_sub(v, 0, 57));
		buf_puts(out, "\r\n");
	}
}

static void put_quoted_printable(struct buf *out, struct view v)
{
	unsigned column = 0;

	for (size_t i = 0; i < v.len; i++) {
		bool plain = v.at[i] > ' ' && v.at[i] < 0x7f && v.at[i] != '=';

		buf_printf(out, plain ? "%c" : "=%02X", v.at[i]);
		if (++column % 23 == 0)
			buf_puts(out, "=\r\n");
	}
}

static void put_part(struct rng *rng, struct buf *out, struct buf *text)
{
	static const char *const charsets[] = { "utf-8",        "utf-8",     "iso-2022-jp", "gb18030", "windows-1251",
						"windows-1252", "shift_jis", "euc-kr",      "utf-16",  "iso-8859-7" };
	const char *charset = ONE_OF(rng, charsets);
	uint64_t encoding = rng_below(rng, 3);

	if (!convert(charset, text))
		charset = "utf-8";
	if (strcmp(charset, "utf-16") == 0)
		encoding = 0;
	buf_printf(out, "Content-Type: text/%s", rng_below(rng, 2) ? "plain" : "html");
	if (encoding == 0 || rng_below(rng, 3) > 0)
		buf_printf(out, "; charset=%s", charset);
	buf_printf(out, "\r\nContent-Transfer-Encoding: %s\r\n\r\n",
		   encoding == 0   ? "base64"
		   : encoding == 1 ? "quoted-printable"
				   : "8bit");
	if (encoding == 0)
		put_base64(out, buf_view(text));
	else if (encoding == 1)
		put_quoted_printable(out, buf_view(text));
	else
		buf_put(out, buf_view(text));
	buf_puts(out, "\r\n");
}

static void put_field(struct rng *rng, struct buf *out, const char *name)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_puts(&text, ONE_OF(rng, words));
	buf_putc(&text, ' ');
	buf_puts(&text, ONE_OF(rng, words));
	buf_printf(out, "%s: ", name);
	if (rng_below(rng, 2)) {
		buf_puts(out, "=?utf-8?B?");
		buf_base64(out, buf_view(&text));
		buf_puts(out, "?=");
	} else {
		buf_put(out, buf_view(&text));
	}
	buf_puts(out, strcmp(name, "Subject") ? " <ada@example.org>\r\n" : "\r\n");
	buf_finish(&text);
}

/* `said` receives the body text, from which search terms are drawn. */
static void put_message(struct rng *rng, struct buf *out, struct buf *said)
{
	unsigned parts = 1 + (unsigned)rng_below(rng, 3);

	put_field(rng, out, "Subject");
	put_field(rng, out, "From");
	put_field(rng, out, "To");
	if (parts > 1)
		buf_puts(out, "Content-Type: multipart/mixed; boundary=bnd\r\n\r\n");
	for (unsigned i = 0; i < parts; i++) {
		struct buf text;

		buf_init(&text, SIZE_MAX);
		put_text(rng, &text, 1 + (unsigned)rng_below(rng, 12));
		buf_put(said, buf_view(&text));
		vary(rng, &text);
		if (parts > 1)
			buf_puts(out, "--bnd\r\n");
		put_part(rng, out, &text);
		buf_finish(&text);
	}
	if (parts > 1)
		buf_puts(out, "--bnd--\r\n");
}

/* Clients. --------------------------------------------------------------------------------------------------------- */

struct client {
	struct host host;
	struct imap_session *session;
	struct buf in, out;
};

static void say(struct client *c, struct view line)
{
	enum session_want want;

	buf_clear(&c->out);
	buf_put(&c->in, line);
	do
		want = imap_session_step(c->session, &c->in, &c->out);
	while (want == SESSION_WRITE || (want == SESSION_WAIT && host_answer(&c->host)));
	assert_true(view_search(buf_view(&c->out), 0, VIEW("t OK ")) != SIZE_MAX);
}

static void begin_client(struct client *c, struct node *n, bool index)
{
	static const struct imap_settings settings = { "imap.example.org", MESSAGE_LEN_DEFAULT, false };
	static const struct imap_peer peer = { false, true, { NULL, 0 }, { NULL, 0 } };

	n->slow = index;
	host_init(&c->host, n);
	n->slow = false;
	buf_init(&c->in, SIZE_MAX);
	buf_init(&c->out, SIZE_MAX);
	c->session = imap_session_create(&settings, &c->host.imap, &peer, &n->clock, &n->rng.rng);
	c->host.session = c->session;
	say(c, VIEW("t LOGIN " HOST_USER " " HOST_PASSWORD "\r\n"));
	say(c, VIEW("t SELECT INBOX\r\n"));
}

static void finish_client(struct client *c)
{
	imap_session_destroy(&c->session);
	buf_finish(&c->in);
	buf_finish(&c->out);
}

/* Histories. ------------------------------------------------------------------------------------------------------- */

struct history {
	struct node *node;
	struct rng *rng;
	struct client with, without;
	struct buf said[BODIES];
	unsigned n_said;
	size_t hits;
};

static void deliver(struct history *h)
{
	struct op *op = op_create(OP_APPEND);
	struct buf octets, *said = &h->said[h->n_said++ % BODIES];

	buf_finish(said);
	buf_init(said, SIZE_MAX);
	buf_init(&octets, SIZE_MAX);
	put_message(h->rng, &octets, said);
	op->name = VIEW("INBOX");
	op_add_message(op, blob_create(buf_view(&octets)), 1, 0, NULL, 0);
	node_apply(h->node, op);
	buf_finish(&octets);
}

/* Picks a substring of some message's text, split at any character boundaries. */
static void choose_text(struct history *h, struct buf *out)
{
	const struct buf *said = &h->said[rng_below(h->rng, h->n_said < BODIES ? h->n_said : BODIES)];
	size_t at = (size_t)rng_below(h->rng, said->len);
	struct view from, to;

	while ((said->at[at] & 0xc0u) == 0x80u)
		at--;
	from = to = view_from(buf_view(said), at);
	for (uint64_t n = 1 + rng_below(h->rng, rng_below(h->rng, 2) ? 9 : 3); n > 0 && to.len > 0; n--)
		to = view_from(to, view_char(to));
	buf_put(out, view_sub(from, 0, from.len - to.len));
	vary(h->rng, out);
}

static void put_key(struct history *h, struct buf *out, unsigned depth)
{
	static const char *const keys[] = { "TEXT", "TEXT", "BODY", "BODY", "SUBJECT", "FROM", "TO", "HEADER Subject" };
	struct buf text;

	switch (depth ? rng_below(h->rng, 8) : 8) {
	case 0:
		buf_puts(out, "NOT ");
		put_key(h, out, depth - 1);
		return;
	case 1:
	case 2:
		buf_puts(out, "OR ");
		put_key(h, out, depth - 1);
		buf_putc(out, ' ');
		put_key(h, out, depth - 1);
		return;
	case 3:
		buf_puts(out, "(UID 1:30 ");
		put_key(h, out, depth - 1);
		buf_putc(out, ' ');
		put_key(h, out, depth - 1);
		buf_putc(out, ')');
		return;
	default:
		buf_init(&text, SIZE_MAX);
		choose_text(h, &text);
		buf_printf(out, "%s {%zu+}\r\n", ONE_OF(h->rng, keys), text.len);
		buf_put(out, buf_view(&text));
		buf_finish(&text);
	}
}

static void search(struct history *h)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	buf_puts(&line, "t SEARCH CHARSET UTF-8 ");
	put_key(h, &line, (unsigned)rng_below(h->rng, 4));
	buf_puts(&line, "\r\n");
	say(&h->without, buf_view(&line));
	say(&h->with, buf_view(&line));
	if (!view_equal(buf_view(&h->with.out), buf_view(&h->without.out)))
		fail_msg("%.*swith the index:    %.*swithout the index: %.*s", VIEW_FMT(buf_view(&line)),
			 VIEW_FMT(buf_view(&h->with.out)), VIEW_FMT(buf_view(&h->without.out)));
	h->hits += h->with.out.len > sizeof("* SEARCH\r\nt OK Done\r\n") - 1;
	buf_finish(&line);
}

static void expunge_some(struct history *h)
{
	char line[80];

	for (unsigned i = 0; i < 5; i++) {
		(void)snprintf(line, sizeof(line), "t UID STORE %u +FLAGS (\\Deleted)\r\n",
			       1 + (unsigned)rng_below(h->rng, h->n_said));
		say(&h->without, view_str(line));
	}
	say(&h->without, VIEW("t EXPUNGE\r\n"));
}

static size_t play(struct node *n, uint64_t seed)
{
	struct op *create = op_create(OP_CREATE);
	struct rng_seeded rng;
	struct history h = { .node = n, .rng = &rng.rng };
	size_t hits;

	rng_seed(&rng, seed);
	node_user(n, NULL);
	create->name = VIEW("INBOX");
	node_apply(n, create);
	deliver(&h);
	begin_client(&h.with, n, true);
	begin_client(&h.without, n, false);
	for (unsigned round = 0; round < ROUNDS; round++) {
		for (uint64_t more = rng_below(h.rng, 40); more > 0; more--)
			deliver(&h);
		if (rng_below(h.rng, 2))
			expunge_some(&h);
		n->index_rests = rng_below(h.rng, 3) == 0;
		for (unsigned i = 0; i < SEARCHES; i++) {
			if (i == 0) { /* both see the newest state */
				say(&h.with, VIEW("t NOOP\r\n"));
				say(&h.without, VIEW("t NOOP\r\n"));
			}
			search(&h);
		}
	}
	finish_client(&h.with);
	finish_client(&h.without);
	for (unsigned i = 0; i < BODIES; i++)
		buf_finish(&h.said[i]);
	hits = h.hits;
	return hits;
}

static void the_index_changes_no_answer(void **state)
{
	const char *seed = getenv("SEED"), *histories = getenv("HISTORIES");
	uint64_t first = seed ? strtoull(seed, NULL, 10) : 1;
	uint64_t n = seed ? 1 : histories ? strtoull(histories, NULL, 10) : HISTORIES;
	struct node node;
	size_t hits = 0;

	(void)state;
	node_init(&node);
	for (uint64_t i = 0; i < n; i++) {
		print_message("seed %" PRIu64 "\n", first + i);
		hits += play(&node, first + i);
	}
	node_finish(&node);
	assert_true(hits > n * ROUNDS * SEARCHES / 3); /* most searches have a match */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_index_changes_no_answer),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
