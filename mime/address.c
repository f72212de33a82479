/* Parses left to right without backtracking: input accumulates as a phrase until a '<', ':' or ',' shows what it was.
 * The last run of dot-joined words is also kept separately, because it is the local part if an '@' follows: "A Person
 * x.y@z".
 *
 * Real display names contain characters that are special in RFC 5322: Wiki :: blog <a@b>, [Support] Ida <a@b>, Smile :(
 * <a@b>, "Club news"" <a@b>.  A special that cannot have its syntactic meaning at its position is part of the name. */
#include "mime/address.h"

#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "mime/field.h"
#include "mime/mime.h"
#include "mime/text.h"

#define MISSING_MAILBOX "MISSING_MAILBOX"
#define MISSING_DOMAIN  "MISSING_DOMAIN"

/* The cached next position of a special, so that it is not searched for twice. */
struct next {
	uint8_t sign;
	const uint8_t *at;
};

struct reader {
	struct view v;
	struct buf *out;
	size_t count, max;
	bool in_group;
	bool plain;                  /* for SEARCH: names and addresses, a line each */
	struct first_address *first; /* for SORT: only the first address */
	address_taker *take;         /* for rules: each address, without its name */
	void *ctx;

	struct buf phrase; /* the whole phrase, with whitespace collapsed */
	size_t before_run; /* bytes of phrase before the last run */
	struct buf run;    /* dot-joined words: a possible local part */
	struct buf domain;
	struct buf route;
	struct buf comment; /* the fallback display name */
	bool has_words, has_domain;
	bool quoted;       /* one of the words was quoted */
	bool blank;        /* whitespace precedes the next token */
	bool behind_angle; /* "<a@b>c": what follows is not a name */

	const uint8_t *last_comment, *last_group; /* positions of the last ')' and ';', or NULL */
	struct next angle, comma, semicolon;
};

void wire_string(struct buf *out, struct view v)
{
	bool plain = true;

	for (size_t i = 0; i < v.len && plain; i++)
		plain = v.at[i] < 0x80 && v.at[i] != 0 && v.at[i] != '\r' && v.at[i] != '\n';
	if (plain)
		buf_putc(out, '"');
	else
		buf_printf(out, "{%zu}\r\n", v.len);
	for (size_t i = 0; i < v.len; i++) {
		if (plain && (v.at[i] == '"' || v.at[i] == '\\'))
			buf_putc(out, '\\');
		buf_putc(out, v.at[i] ? v.at[i] : '?');
	}
	if (plain)
		buf_putc(out, '"');
}

static void put_nstring(struct buf *out, struct view v)
{
	if (v.len)
		wire_string(out, v);
	else
		buf_puts(out, "NIL");
}

/* ---- output ---- */

/* Collapses and trims the whitespace in a name. */
static struct view tidy(struct buf *name, size_t len)
{
	name->len = len;
	mime_join_blanks(name, 0);
	return view_trim(buf_view(name));
}

static void keep_first(struct first_address *a, struct view name, struct view mailbox, struct view host)
{
	buf_put(&a->name, name);
	buf_put(&a->mailbox, mailbox);
	buf_put(&a->host, host);
}

static void put_address(struct reader *r, struct view name, struct view mailbox, struct view domain)
{
	if (r->count >= r->max)
		return;
	r->count++;
	if (r->take) {
		r->take(r->ctx, mailbox, domain);
		return;
	}
	if (r->first) {
		keep_first(r->first, name, mailbox.len ? mailbox : VIEW(MISSING_MAILBOX),
			   domain.len ? domain : VIEW(MISSING_DOMAIN));
		return;
	}
	if (r->plain) {
		if (name.len)
			buf_putc(r->out, '\n');
		buf_put(r->out, name);
		buf_putc(r->out, '\n');
		buf_put(r->out, mailbox);
		buf_putc(r->out, '@');
		buf_put(r->out, domain);
		return;
	}
	buf_putc(r->out, '(');
	put_nstring(r->out, name);
	buf_putc(r->out, ' ');
	put_nstring(r->out, buf_view(&r->route));
	buf_putc(r->out, ' ');
	wire_string(r->out, mailbox.len ? mailbox : VIEW(MISSING_MAILBOX));
	buf_putc(r->out, ' ');
	wire_string(r->out, domain.len ? domain : VIEW(MISSING_DOMAIN));
	buf_putc(r->out, ')');
}

static void start_group(struct reader *r)
{
	r->in_group = true;
	r->count++;
	if (r->first) {
		r->first->is_group = true;
		keep_first(r->first, VIEW_NONE, tidy(&r->phrase, r->phrase.len), VIEW_NONE);
	}
	if (r->plain || r->first || r->take)
		return;
	buf_puts(r->out, "(NIL NIL ");
	wire_string(r->out, tidy(&r->phrase, r->phrase.len));
	buf_puts(r->out, " NIL)");
}

/* Ends an open group, even past the limit on addresses. */
static void end_group(struct reader *r)
{
	if (!r->in_group)
		return;
	r->in_group = false;
	r->count++;
	if (!r->plain && !r->first && !r->take)
		buf_puts(r->out, "(NIL NIL NIL NIL)");
}

static void forget(struct reader *r)
{
	buf_clear(&r->phrase);
	buf_clear(&r->run);
	buf_clear(&r->domain);
	buf_clear(&r->route);
	buf_clear(&r->comment);
	r->before_run = 0;
	r->has_words = r->quoted = r->has_domain = r->blank = r->behind_angle = false;
}

/* ---- parsing ---- */

static void step(struct reader *r)
{
	r->v = view_from(r->v, 1);
}

static bool at(const struct reader *r, uint8_t c)
{
	return r->v.len && r->v.at[0] == c;
}

/* Skips whitespace and comments.  A '(' after the last ')' does not begin a comment. */
static void skip(struct reader *r)
{
	size_t before = r->v.len;

	if (r->last_comment >= r->v.at && before) {
		struct view closed = view_sub(r->v, 0, (size_t)(r->last_comment - r->v.at) + 1);
		size_t len = closed.len;

		lex_skip(&closed, &r->comment);
		r->v = view_from(r->v, len - closed.len);
	}
	while (r->v.len && is_one_of(r->v.at[0], VIEW(" \t\r\n")))
		step(r);
	r->blank |= r->v.len < before;
}

static const uint8_t *find_next(const struct reader *r, struct next *next)
{
	if (!next->at || next->at < r->v.at)
		next->at = r->v.at + view_find(r->v, 0, next->sign);
	return next->at;
}

/* True if a '<' comes before the next ',' or ';'. */
static bool is_before_angle(struct reader *r)
{
	const uint8_t *angle = find_next(r, &r->angle);

	return angle < r->v.at + r->v.len && angle < find_next(r, &r->comma) && angle < find_next(r, &r->semicolon);
}

/* True if the quote at `v` begins a quoted string.  The string must be closed and, if it contains an address, as in "a
 * <a@b>" <a@b>, not be followed by a word.  Otherwise the quotes are unbalanced and the "closing" one begins another
 * string, as in a "b" <b@c>, "d" <d@e>. */
static bool is_string(struct view v)
{
	bool has_angle = false;

	for (size_t i = 1; i < v.len; i++) {
		if (v.at[i] == '"')
			return !has_angle || i + 1 == v.len || is_one_of(v.at[i + 1], VIEW(" \t\r\n<>()@,;:.\""));
		has_angle |= v.at[i] == '<';
		i += v.at[i] == '\\';
	}
	return false;
}

static void put_phrase(struct reader *r, struct view v)
{
	if (r->blank && r->phrase.len)
		buf_putc(&r->phrase, ' ');
	r->blank = false;
	buf_put(&r->phrase, v);
}

static bool is_atom(uint8_t c)
{
	return c > ' ' && c != 0x7f && !is_one_of(c, VIEW("()<>[]:;@,\\\""));
}

static bool is_word(uint8_t c)
{
	return c > ' ' && c != 0x7f && !is_one_of(c, VIEW("(<:;@,\""));
}

/* Cuts a word, up to a special or an encoded word.  An encoded word is one word, whatever specials it contains. */
static struct view cut_word(struct reader *r)
{
	size_t len = encoded_word_len(r->v);
	struct view word;

	if (len == 0) {
		do
			len += r->v.at[len] == '\\' && len + 1 < r->v.len ? 2 : 1;
		while (len < r->v.len && is_word(r->v.at[len]) && encoded_word_len(view_from(r->v, len)) == 0);
	}
	word = view_sub(r->v, 0, len);
	r->v = view_from(r->v, len);
	return word;
}

/* Unescapes quotes and backslashes even outside a quoted string; DOMAIN\ida is left alone. */
static void put_word(struct buf *out, struct view word)
{
	for (size_t i = 0; i < word.len; i++) {
		if (word.at[i] == '\\' && i + 1 < word.len && is_one_of(word.at[i + 1], VIEW("\\\"")))
			i++;
		buf_putc(out, word.at[i]);
	}
}

/* Reads a word of a phrase or local part; a dot on either side joins it to the run. */
static void read_word(struct reader *r)
{
	bool joins = r->run.len && r->run.at[r->run.len - 1] == '.';
	size_t start = r->phrase.len, word_at;

	put_phrase(r, VIEW_NONE);
	word_at = r->phrase.len;
	if (r->v.at[0] == '"') {
		lex_quoted(&r->v, &r->phrase);
		r->quoted = true;
	} else {
		struct view word = cut_word(r);

		joins |= word.at[0] == '.';
		put_word(&r->phrase, word);
	}
	r->has_words = true;
	if (r->has_domain)
		return;
	if (!joins) {
		buf_clear(&r->run);
		r->before_run = start;
	}
	buf_put(&r->run, view_from(buf_view(&r->phrase), word_at));
}

/* Reads what follows an '@': a dotted name, or a domain literal in brackets. */
static void read_domain(struct reader *r)
{
	buf_clear(&r->domain);
	for (;;) {
		size_t len = 0;

		skip(r);
		if (r->v.len == 0)
			return;
		if (at(r, '[') && r->domain.len == 0) {
			len = view_find(r->v, 0, ']') + 1;
			buf_put(&r->domain, view_sub(r->v, 0, len));
			r->v = view_from(r->v, len);
			return;
		}
		while (len < r->v.len && is_atom(r->v.at[len]))
			len++;
		if (len == 0 || (r->domain.len && r->domain.at[r->domain.len - 1] != '.' && !at(r, '.')))
			return;
		buf_put(&r->domain, view_sub(r->v, 0, len));
		r->v = view_from(r->v, len);
	}
}

/* Source route (RFC 5322 4.4): "@a,@b:".  Without the colon it was a domain. */
static void read_route(struct reader *r)
{
	while (at(r, '@') || at(r, ',')) {
		buf_putc(&r->route, r->v.at[0]);
		step(r);
		read_domain(r);
		buf_put(&r->route, buf_view(&r->domain));
	}
	if (at(r, ':')) {
		step(r);
		buf_clear(&r->domain);
	} else {
		buf_clear(&r->route);
	}
}

/* Reads the local part within angle brackets. */
static void read_mailbox(struct reader *r, struct buf *mailbox)
{
	for (skip(r); r->v.len && !is_one_of(r->v.at[0], VIEW("@>,")); skip(r)) {
		if (r->blank && mailbox->len && mailbox->at[mailbox->len - 1] != '.' && !at(r, '.'))
			buf_putc(mailbox, ' ');
		r->blank = false;
		if (at(r, '"') && is_string(r->v)) {
			lex_quoted(&r->v, mailbox);
		} else {
			buf_putc(mailbox, r->v.at[0]);
			step(r);
		}
	}
}

/* Reads an address in angle brackets, with `v` at the '<'.  The preceding phrase is its display name. */
static void read_angle(struct reader *r)
{
	struct buf mailbox;
	struct view name;

	buf_clear(&r->domain);
	buf_init(&mailbox, MIME_HEADER_MAX);
	while (at(r, '<'))
		step(r);
	skip(r);
	if (at(r, '@'))
		read_route(r);
	r->blank = false;
	read_mailbox(r, &mailbox);
	if (at(r, '@')) {
		step(r);
		read_domain(r);
	}
	name = tidy(&r->phrase, r->phrase.len);
	put_address(r, name.len ? name : tidy(&r->comment, r->comment.len), buf_view(&mailbox), buf_view(&r->domain));
	buf_finish(&mailbox);
	forget(r);
	while (r->v.len && !is_one_of(r->v.at[0], VIEW(",;>")))
		step(r);
	while (at(r, '>'))
		step(r);
	r->behind_angle = true;
}

/* At a separator: emits any accumulated input as an address without brackets.  A single word is a local part; several
 * words, or a quoted string, are a display name. */
static void end_address(struct reader *r)
{
	struct view comment = tidy(&r->comment, r->comment.len);
	bool named = r->quoted || view_trim(view_sub(buf_view(&r->phrase), 0, r->before_run)).len;
	bool nobody = !r->has_domain && !r->has_words;

	if (nobody || (r->behind_angle && (!r->has_domain || r->run.len == 0))) {
		forget(r);
		return;
	}
	if (r->has_domain) {
		struct view name = tidy(&r->phrase, r->before_run);

		put_address(r, name.len ? name : comment, buf_view(&r->run), buf_view(&r->domain));
	} else if (named) {
		put_address(r, tidy(&r->phrase, r->phrase.len), VIEW_NONE, VIEW_NONE);
	} else {
		put_address(r, comment, buf_view(&r->phrase), VIEW_NONE);
	}
	forget(r);
}

static void read_at(struct reader *r)
{
	if (!r->has_domain) {
		r->has_domain = true;
		skip(r);
		put_phrase(r, VIEW_NONE);
		read_domain(r);
		buf_put(&r->phrase, buf_view(&r->domain));
	}
}

static void read_special(struct reader *r)
{
	struct view sign = view_sub(r->v, 0, 1);
	uint8_t c = r->v.at[0];

	if (c == '<') {
		read_angle(r);
		return;
	}
	step(r);
	if (c == '@') {
		put_phrase(r, sign);
		read_at(r);
	} else if (c == ',') {
		end_address(r);
	} else if (c == ':' && (r->last_group >= r->v.at || !is_before_angle(r))) {
		end_group(r);
		start_group(r);
		forget(r);
	} else if (c == ';' && (r->in_group || r->has_domain || !r->has_words || !is_before_angle(r))) {
		end_address(r);
		end_group(r);
	} else if (c == ':' || c == ';') {
		put_phrase(r, sign);
		r->has_words = true;
	}
}

/* Finds the last ')' and ';' that are not part of a word. */
static void find_last_signs(struct reader *r)
{
	struct view v = r->v;

	if (view_find(v, 0, '(') == v.len && view_find(v, 0, ':') == v.len)
		return;
	while (v.len) {
		size_t word = encoded_word_len(v);

		if (v.at[0] == ')')
			r->last_comment = v.at;
		if (v.at[0] == ';')
			r->last_group = v.at;
		if (v.at[0] == '"' && is_string(v))
			lex_quoted(&v, NULL);
		else
			v = view_from(v, word ? word : v.at[0] == '\\' ? 2 : 1);
	}
}

#define READER_BUFS 5u

/* `r` holds the input and the output mode. */
static size_t read_list(struct reader r)
{
	struct buf *const all[READER_BUFS] = { &r.phrase, &r.run, &r.domain, &r.route, &r.comment };

	r.angle.sign = '<';
	r.comma.sign = ',';
	r.semicolon.sign = ';';
	for (size_t i = 0; i < READER_BUFS; i++)
		buf_init(all[i], MIME_HEADER_MAX);
	find_last_signs(&r);
	for (skip(&r); r.v.len && r.count < r.max; skip(&r)) {
		if (at(&r, '"') && !is_string(r.v))
			step(&r);
		else if (is_word(r.v.at[0]) || is_one_of(r.v.at[0], VIEW("\"(")))
			read_word(&r);
		else
			read_special(&r);
	}
	end_address(&r);
	end_group(&r);
	for (size_t i = 0; i < READER_BUFS; i++)
		buf_finish(all[i]);
	return r.count;
}

size_t address_list(struct view v, size_t max, struct buf *out)
{
	return read_list((struct reader){ .v = v, .max = max, .out = out });
}

void address_each(struct view v, size_t max, address_taker *take, void *ctx)
{
	(void)read_list((struct reader){ .v = v, .max = max, .take = take, .ctx = ctx });
}

void first_address_init(struct first_address *a)
{
	*a = (struct first_address){ 0 };
	buf_init(&a->name, MIME_HEADER_MAX);
	buf_init(&a->mailbox, MIME_HEADER_MAX);
	buf_init(&a->host, MIME_HEADER_MAX);
}

void first_address_finish(struct first_address *a)
{
	buf_finish(&a->name);
	buf_finish(&a->mailbox);
	buf_finish(&a->host);
}

bool address_first(struct view v, struct first_address *out)
{
	return read_list((struct reader){ .v = v, .max = 1, .first = out }) > 0;
}

/* True if comments, whitespace or quoted pairs may interrupt a search term, as in "<a (me)@ b.org>". */
static bool is_loose(struct view v)
{
	for (size_t i = view_find(v, 0, '@'); i < v.len; i = view_find(v, i + 1, '@'))
		if ((i > 0 && v.at[i - 1] <= ' ') || (i + 1 < v.len && v.at[i + 1] <= ' '))
			return true;
	return view_find(v, 0, '(') < v.len || view_find(v, 0, '\\') < v.len;
}

void address_fold(struct view v, struct buf *out)
{
	struct buf plain;

	text_fold_value(v, out);
	if (!is_loose(v))
		return;
	buf_init(&plain, MIME_HEADER_MAX);
	(void)read_list((struct reader){ .v = v, .max = MIME_ADDRESSES_MAX, .plain = true, .out = &plain });
	text_fold_utf8(buf_view(&plain), out);
	buf_finish(&plain);
}
