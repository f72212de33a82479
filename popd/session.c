#include "popd/session.h"

#include <assert.h>
#include <stdarg.h>

#include "lib/base/banned.h"

#define STEP_MS   3 /* time slice: the longest that a step delays the loop's other sessions */
#define STUCK_MAX 4 /* failed attempts to load one object */

struct pop_session *pop_session_create(const struct pop_settings *settings, struct pop_host *host,
				       const struct pop_peer *peer, struct clock *clock, struct rng *rng)
{
	struct pop_session *s = mem_zalloc(sizeof(*s));

	s->settings = settings;
	s->host = host;
	s->clock = clock;
	s->rng = rng;
	s->address = mem_str(peer->address);
	s->id = mem_str(peer->id);
	s->secure = peer->secure;
	s->loopback = peer->loopback;
	s->state = POP_AUTHORIZATION;
	return s;
}

static void end_command(struct pop_session *s)
{
	sasl_exchange_destroy(&s->auth);
	pop_retrieval_end(s);
	pop_update_end(s);
	s->run = NULL;
	s->stuck_times = 0;
	if (s->phase == POP_PHASE_RUNNING || s->phase == POP_PHASE_RESPONSE)
		s->phase = POP_PHASE_COMMAND;
}

void pop_session_destroy(struct pop_session **session)
{
	struct pop_session *s = *session;

	if (!s)
		return;
	assert(!s->waiting);
	end_command(s);
	maildrop_close(&s->maildrop);
	mem_free(s->address);
	mem_free(s->id);
	mem_free(s->user);
	mem_free(s->name);
	mem_free(s);
	*session = NULL;
}

void pop_log_begin(const struct pop_session *s, struct log_line *l, enum log_level level, const char *event)
{
	log_begin(l, level, event);
	log_text(l, "session", s->id);
	log_text(l, "address", s->address);
	if (s->user)
		log_text(l, "user", s->user);
}

/* Responses. ------------------------------------------------------------------------------------------------------- */

enum pop_run pop_ok(struct pop_session *s, struct buf *out, const char *fmt, ...)
{
	char text[POP_REPLY_MAX];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	s->bad_commands = 0;
	buf_puts(out, "+OK ");
	buf_puts(out, text);
	buf_puts(out, "\r\n");
	return POP_DONE;
}

static enum pop_run say_error(struct buf *out, const char *code, const char *text)
{
	buf_puts(out, "-ERR ");
	buf_puts(out, code);
	buf_puts(out, text);
	buf_puts(out, "\r\n");
	return POP_DONE;
}

enum pop_run pop_error(struct pop_session *s, struct buf *out, const char *text)
{
	s->bad_commands++;
	return say_error(out, "", text);
}

enum pop_run pop_fail(struct pop_session *s, enum fail class, const struct failure *why, struct buf *out)
{
	const bool is_offline = class == FAIL_LATER && s->retrieval && source_is_thin(s->host->source(s->host));
	struct log_line line;

	if (class == FAIL_AGAIN)
		return POP_AGAIN;
	if (class == FAIL_NOTFOUND)
		return say_error(out, "", why->text);
	if (class == FAIL_LOCKED)
		return say_error(out, "[SYS/PERM] ", why->text);
	pop_log_begin(s, &line, is_offline ? LOG_INFO : LOG_ERROR, "pop-trouble");
	log_text(&line, "class", fail_name(class));
	log_text(&line, "error", why->text);
	log_end(&line);
	return say_error(out, class == FAIL_CORRUPT ? "[SYS/PERM] " : "[SYS/TEMP] ", why->text);
}

bool pop_should_yield(const struct pop_session *s, const struct buf *out)
{
	return out->len >= POP_OUT_HIGH || s->clock->steady_ms(s->clock) - s->step_began >= STEP_MS;
}

/* Lines. ----------------------------------------------------------------------------------------------------------- */

/* Discards the buffered part of an overlong line.  False if its end has not arrived. */
static bool skip_line(struct pop_session *s, struct view *in, struct buf *out)
{
	size_t end = view_find(*in, 0, '\n');

	if (end == in->len) {
		*in = view_from(*in, in->len);
		return false;
	}
	*in = view_from(*in, end + 1);
	end_command(s);
	s->phase = POP_PHASE_COMMAND;
	(void)pop_error(s, out, "the line is too long");
	return true;
}

/* A line ends in CRLF, or in a bare LF as typed at a terminal. */
static bool take_line(struct pop_session *s, struct view *in, struct view *out)
{
	size_t end = view_find(*in, 0, '\n');

	if (end >= POP_LINE_MAX) {
		s->phase = POP_PHASE_SKIP;
		return false;
	}
	if (end == in->len)
		return false;
	*out = view_sub(*in, 0, end);
	if (out->len && out->at[out->len - 1] == '\r')
		out->len--;
	*in = view_from(*in, end + 1);
	return true;
}

/* Running. --------------------------------------------------------------------------------------------------------- */

static void close_on_abuse(struct pop_session *s)
{
	struct log_line line;

	if (s->bad_commands < POP_BAD_COMMANDS_MAX)
		return;
	pop_log_begin(s, &line, LOG_WARN, "pop-abuse");
	log_text(&line, "error", "too many bad commands in a row");
	log_end(&line);
	s->phase = POP_PHASE_CLOSED;
}

/* Asks the host to load the missing objects, unless that has failed too often.  Nothing is missing if the time slice
 * merely ran out. */
static void warm(struct pop_session *s, struct buf *out)
{
	const struct source *source = s->host->source(s->host);

	if (source->n_missing == 0)
		return;
	s->stuck_times = oid_equal(&source->missing[0], &s->stuck) ? s->stuck_times + 1 : 0;
	s->stuck = source->missing[0];
	if (s->stuck_times < STUCK_MAX) {
		s->waiting = 1;
		s->host->warm(s->host, s);
		return;
	}
	(void)pop_error(s, out, "[SYS/TEMP] cannot read from storage; try again later");
	if (s->state == POP_AUTHORIZATION)
		s->phase = POP_PHASE_CLOSED; /* the login cannot be undone */
	end_command(s);
}

static void take_run(struct pop_session *s, enum pop_run run, struct buf *out)
{
	switch (run) {
	case POP_DONE:
		end_command(s);
		close_on_abuse(s);
		break;
	case POP_AGAIN:
		warm(s, out);
		break;
	case POP_LINE:
		s->phase = POP_PHASE_RESPONSE;
		break;
	case POP_MORE:
	case POP_WAIT:
		break;
	}
}

/* Advances by one step.  False if more input is needed. */
static bool advance(struct pop_session *s, struct view *in, struct buf *out)
{
	bool responds = s->phase == POP_PHASE_RESPONSE;
	struct view line;

	if (s->phase == POP_PHASE_SKIP)
		return skip_line(s, in, out);
	if (s->phase == POP_PHASE_RUNNING) {
		take_run(s, s->run(s, out), out);
		return true;
	}
	if (!take_line(s, in, &line))
		return s->phase == POP_PHASE_SKIP;
	s->phase = POP_PHASE_RUNNING;
	take_run(s, responds ? pop_auth_respond(s, line, out) : pop_command(s, line, out), out);
	return true;
}

static enum session_want run(struct pop_session *s, struct view *in, struct buf *out)
{
	for (;;) {
		if (s->waiting)
			return SESSION_WAIT;
		if (s->phase == POP_PHASE_CLOSED)
			return SESSION_CLOSE;
		if (s->phase == POP_PHASE_TLS)
			return SESSION_STARTTLS;
		if (pop_should_yield(s, out))
			return SESSION_WRITE;
		if (advance(s, in, out))
			continue;
		return s->draining && s->phase == POP_PHASE_COMMAND && in->len == 0 ? SESSION_CLOSE : SESSION_READ;
	}
}

enum session_want pop_session_step(struct pop_session *s, struct buf *in, struct buf *out)
{
	struct source *source = s->user ? s->host->source(s->host) : NULL;
	struct view rest = buf_view(in);
	enum session_want want;

	s->step_began = s->clock->steady_ms(s->clock);
	if (source) {
		source->clock = s->clock;
		source->end_ms = s->step_began + STEP_MS;
	}
	want = run(s, &rest, out);
	if (source)
		source->clock = NULL;
	buf_consume(in, in->len - rest.len);
	return want;
}

/* Calls from the connection. --------------------------------------------------------------------------------------- */

void pop_session_greet(struct pop_session *s, struct buf *out)
{
	buf_printf(out, "+OK %s ready\r\n", s->settings->hostname);
}

/* Discards what the client sent before TLS (RFC 2595 4). */
void pop_session_secured(struct pop_session *s)
{
	assert(s->phase == POP_PHASE_TLS);
	mem_free(s->name);
	s->name = NULL;
	s->secure = true;
	s->phase = POP_PHASE_COMMAND;
}

void pop_session_resume(struct pop_session *s)
{
	assert(s->waiting);
	s->waiting = 0;
}

bool pop_session_op_done(struct pop_session *s, enum fail class, const struct failure *why)
{
	assert(s->waiting > 0 && class != FAIL_AGAIN);
	if (class != FAIL_NONE && s->answered == FAIL_NONE) {
		s->answered = class;
		s->why = *why;
	}
	return --s->waiting == 0;
}

uint32_t pop_session_timeout_ms(const struct pop_session *s)
{
	return s->state == POP_AUTHORIZATION ? POP_LOGIN_TIMEOUT_MS : POP_IDLE_TIMEOUT_MS;
}

void pop_session_expire(struct pop_session *s)
{
	struct log_line line;

	pop_log_begin(s, &line, LOG_INFO, "pop-too-slow");
	log_number(&line, "kept", s->maildrop.marked);
	log_end(&line);
	s->phase = POP_PHASE_CLOSED;
}

void pop_session_drain(struct pop_session *s)
{
	s->draining = true;
}

bool pop_session_has_deletions(const struct pop_session *s)
{
	return s->maildrop.marked > 0;
}
