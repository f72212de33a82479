#include "filter/managesieve/session.h"

#include <assert.h>

#include "lib/base/banned.h"

#define STEP_MS   3 /* time slice: the longest that a step delays the loop's other sessions */
#define STUCK_MAX 4 /* `warm` calls per command before it fails */

struct sieved_session *sieved_session_create(struct sieved_host *host, const struct sieved_peer *peer,
					     struct clock *clock, struct rng *rng)
{
	struct sieved_session *s = mem_zalloc(sizeof(*s));

	s->host = host;
	s->clock = clock;
	s->rng = rng;
	s->address = mem_str(peer->address);
	s->id = mem_str(peer->id);
	s->loopback = peer->loopback;
	s->tls_offered = peer->tls_offered;
	arena_init(&s->arena);
	return s;
}

static void end_command(struct sieved_session *s)
{
	sasl_exchange_destroy(&s->auth);
	for (unsigned i = 0; i < s->n_ops; i++)
		op_unref(&s->ops[i]);
	s->n_ops = s->next_op = 0;
	s->run = NULL;
	s->stuck_times = 0;
	if (s->phase == SIEVED_PHASE_RUNNING || s->phase == SIEVED_PHASE_RESPONSE)
		s->phase = SIEVED_PHASE_COMMAND;
}

void sieved_session_destroy(struct sieved_session **session)
{
	struct sieved_session *s = *session;

	*session = NULL;
	if (!s)
		return;
	assert(!s->waiting);
	end_command(s);
	arena_finish(&s->arena);
	mem_free(s->address);
	mem_free(s->id);
	mem_free(s->user);
	mem_free(s);
}

void sieved_log_begin(const struct sieved_session *s, struct log_line *l, enum log_level level, const char *event)
{
	log_begin(l, level, event);
	log_text(l, "session", s->id);
	log_text(l, "address", s->address);
	if (s->user)
		log_text(l, "user", s->user);
}

/* Responses. ------------------------------------------------------------------------------------------------------- */

static void say(struct buf *out, const char *word, const char *code, const char *text)
{
	buf_puts(out, word);
	if (code)
		buf_printf(out, " (%s)", code);
	buf_putc(out, ' ');
	sieved_put_string(out, view_str(text));
	buf_puts(out, "\r\n");
}

enum sieved_run sieved_ok(struct sieved_session *s, struct buf *out, const char *text)
{
	s->bad_commands = 0;
	say(out, "OK", NULL, text);
	return SIEVED_DONE;
}

enum sieved_run sieved_no(struct buf *out, const char *code, const char *text)
{
	say(out, "NO", code, text);
	return SIEVED_DONE;
}

enum sieved_run sieved_bad(struct sieved_session *s, struct buf *out, const char *text)
{
	s->bad_commands++;
	return sieved_no(out, NULL, text);
}

enum sieved_run sieved_fail(struct sieved_session *s, enum fail class, const struct failure *why, struct buf *out)
{
	struct log_line line;

	if (class == FAIL_AGAIN)
		return SIEVED_AGAIN;
	if (class == FAIL_NOTFOUND)
		return sieved_no(out, "NONEXISTENT", why->text);
	if (class == FAIL_REFUSED)
		return sieved_no(out, NULL, why->text);
	sieved_log_begin(s, &line, LOG_ERROR, "sieve-trouble");
	log_text(&line, "class", fail_name(class));
	log_text(&line, "error", why->text);
	log_end(&line);
	return sieved_no(out, class == FAIL_CORRUPT ? NULL : "TRYLATER", why->text);
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static enum sieved_run op_answered(struct sieved_session *s, struct buf *out)
{
	if (s->answered != FAIL_NONE)
		return sieved_fail(s, s->answered, &s->trouble, out);
	return sieved_submit(s, out);
}

enum sieved_run sieved_submit(struct sieved_session *s, struct buf *out)
{
	struct op *op;

	if (s->next_op == s->n_ops)
		return sieved_ok(s, out, "done");
	op = s->ops[s->next_op];
	s->ops[s->next_op++] = NULL;
	s->run = op_answered;
	s->waiting = true;
	s->host->submit(s->host, op);
	return SIEVED_WAIT;
}

void sieved_session_op_done(struct sieved_session *s, enum fail class, const struct failure *why)
{
	assert(s->waiting && class != FAIL_AGAIN);
	s->waiting = false;
	s->answered = class;
	if (class != FAIL_NONE)
		s->trouble = *why;
}

/* Input. ----------------------------------------------------------------------------------------------------------- */

/* Discards the buffered part of an oversized script.  False if more is to come. */
static bool drop(struct sieved_session *s, struct view *in)
{
	size_t now = s->dropping < in->len ? (size_t)s->dropping : in->len, end;

	s->dropping -= now;
	*in = view_from(*in, now);
	if (s->dropping > 0)
		return false;
	end = view_find(*in, 0, '\n');
	s->drops_line = end == in->len;
	*in = view_from(*in, s->drops_line ? end : end + 1);
	return !s->drops_line;
}

static void refuse_long(struct sieved_session *s, struct buf *out)
{
	s->dropping = s->words.ahead;
	s->drops_line = true;
	end_command(s);
	if (s->dropping <= SIEVE_SKIP_MAX && s->user) {
		(void)sieved_no(out, "QUOTA/MAXSIZE", "the script is too long");
		return;
	}
	say(out, "BYE", NULL, "the literal is too long");
	s->phase = SIEVED_PHASE_CLOSED;
}

/* Copies the tokens into the arena: the input buffer does not outlive the command. */
static void keep_words(struct sieved_session *s)
{
	for (unsigned i = 0; i < s->words.n; i++)
		s->words.at[i] = arena_copy(&s->arena, s->words.at[i]);
}

/* True if a complete command or SASL response was read. */
static bool take_words(struct sieved_session *s, struct view *in, struct buf *out)
{
	size_t literal_max = s->user ? SIEVE_SCRIPT_MAX : SIEVE_WORD_LOGIN_MAX;
	enum sieved_read read;

	arena_reset(&s->arena);
	read = sieved_read_words(*in, literal_max, &s->arena, &s->words);
	if (read == SIEVED_MORE && in->len < sieved_session_input_max(s))
		return false;
	if (read == SIEVED_MORE) {
		say(out, "BYE", NULL, "the command is too long");
		s->phase = SIEVED_PHASE_CLOSED;
		return false;
	}
	*in = view_from(*in, s->words.used);
	if (read == SIEVED_COMPLETE && s->words.n > 0) {
		keep_words(s);
		return true;
	}
	if (read == SIEVED_TOO_LONG) {
		refuse_long(s, out);
	} else {
		end_command(s);
		(void)sieved_bad(s, out, "syntax error");
	}
	return false;
}

/* Running. --------------------------------------------------------------------------------------------------------- */

static void close_on_abuse(struct sieved_session *s, struct buf *out)
{
	struct log_line line;

	if (s->bad_commands < SIEVE_BAD_COMMANDS_MAX || s->phase == SIEVED_PHASE_CLOSED)
		return;
	sieved_log_begin(s, &line, LOG_WARN, "sieve-abuse");
	log_text(&line, "error", "too many bad commands in a row");
	log_end(&line);
	say(out, "BYE", NULL, "too many invalid commands");
	s->phase = SIEVED_PHASE_CLOSED;
}

static void warm(struct sieved_session *s, struct buf *out)
{
	if (++s->stuck_times <= STUCK_MAX) {
		s->waiting = true;
		s->host->warm(s->host);
		return;
	}
	(void)sieved_no(out, "TRYLATER", "cannot read from storage; try again later");
	end_command(s);
}

static void go_on(struct sieved_session *s, sieved_runner *run, struct buf *out)
{
	switch (run(s, out)) {
	case SIEVED_DONE:
		end_command(s);
		break;
	case SIEVED_AGAIN:
		warm(s, out);
		break;
	case SIEVED_LINE:
		s->phase = SIEVED_PHASE_RESPONSE;
		break;
	case SIEVED_WAIT:
		break;
	}
}

/* Advances by one step.  False if more input is needed. */
static bool advance(struct sieved_session *s, struct view *in, struct buf *out)
{
	bool responds = s->phase == SIEVED_PHASE_RESPONSE;
	size_t before = in->len;

	if (s->dropping > 0 || s->drops_line)
		return drop(s, in);
	if (s->phase == SIEVED_PHASE_RUNNING) {
		go_on(s, s->run, out);
		return true;
	}
	if (take_words(s, in, out)) {
		s->phase = SIEVED_PHASE_RUNNING;
		go_on(s, responds ? sieved_auth_respond : sieved_command, out);
	}
	close_on_abuse(s, out);
	return in->len < before || s->phase == SIEVED_PHASE_CLOSED;
}

static enum session_want run(struct sieved_session *s, struct view *in, struct buf *out)
{
	for (;;) {
		if (s->waiting)
			return SESSION_WAIT;
		if (s->phase == SIEVED_PHASE_CLOSED)
			return SESSION_CLOSE;
		if (s->phase == SIEVED_PHASE_TLS)
			return SESSION_STARTTLS;
		if (out->len >= SIEVE_OUT_HIGH)
			return SESSION_WRITE;
		if (s->draining && s->phase == SIEVED_PHASE_COMMAND && in->len == 0) {
			say(out, "BYE", "TRYLATER", "the server is closing the connection");
			s->phase = SIEVED_PHASE_CLOSED;
			continue;
		}
		if (!advance(s, in, out))
			return SESSION_READ;
	}
}

enum session_want sieved_session_step(struct sieved_session *s, struct buf *in, struct buf *out)
{
	struct source *source = s->user ? s->host->source(s->host) : NULL;
	struct view rest = buf_view(in);
	enum session_want want;

	if (source) {
		source->clock = s->clock;
		source->end_ms = s->clock->steady_ms(s->clock) + STEP_MS;
	}
	want = run(s, &rest, out);
	if (source)
		source->clock = NULL;
	buf_consume(in, in->len - rest.len);
	return want;
}

size_t sieved_session_input_max(const struct sieved_session *s)
{
	return s->user ? SIEVE_SCRIPT_MAX + SIEVE_LINE_MAX : SIEVE_LINE_MAX;
}

/* Calls from the connection. --------------------------------------------------------------------------------------- */

void sieved_session_greet(struct sieved_session *s, struct buf *out)
{
	sieved_put_capabilities(s, out);
	(void)sieved_ok(s, out, "Posthorn is ready");
}

/* RFC 5804 2.2: the capabilities are sent unsolicited. */
void sieved_session_secured(struct sieved_session *s, struct buf *out)
{
	assert(s->phase == SIEVED_PHASE_TLS);
	s->secure = true;
	s->phase = SIEVED_PHASE_COMMAND;
	sieved_session_greet(s, out);
}

void sieved_session_resume(struct sieved_session *s)
{
	assert(s->waiting);
	s->waiting = false;
}

uint32_t sieved_session_timeout_ms(const struct sieved_session *s)
{
	return s->user ? SIEVE_IDLE_TIMEOUT_MS : SIEVE_LOGIN_TIMEOUT_MS;
}

void sieved_session_expire(struct sieved_session *s, struct buf *out)
{
	say(out, "BYE", NULL, "idle timeout");
	s->phase = SIEVED_PHASE_CLOSED;
}

void sieved_session_drain(struct sieved_session *s)
{
	s->draining = true;
}
