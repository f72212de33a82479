#include "sendmail/smtp_mode.h"

#include <sysexits.h>

#include "sendmail/input.h"
#include "smtpd/address.h"

#include "lib/base/banned.h"

struct stdio_session {
	const struct smtp_mode *mode;
	struct drop_mail mail;
	bool is_over;
	struct failure fault;
};

static void reply(const struct stdio_session *s, const char *code, const char *text)
{
	(void)fputs(code, s->mode->out);
	for (const char *c = text; *c; c++)
		(void)fputc(*c >= ' ' && *c <= '~' ? *c : '?', s->mode->out);
	(void)fputs("\r\n", s->mode->out);
	(void)fflush(s->mode->out);
}

static void reset(struct stdio_session *s)
{
	drop_mail_finish(&s->mail);
	drop_mail_init(&s->mail);
}

static void greet(struct stdio_session *s, bool is_extended)
{
	reset(s);
	reply(s, is_extended ? "250-" : "250 ", s->mode->hostname);
	if (!is_extended)
		return;
	reply(s, "250-", "PIPELINING");
	reply(s, "250-", "8BITMIME");
	reply(s, "250-", "SMTPUTF8");
	reply(s, "250 ", "ENHANCEDSTATUSCODES");
}

/* Parameters such as BODY and SMTPUTF8 are ignored: the node looks at the message itself. */
static void take_path(struct stdio_session *s, struct view line, input_taker *take)
{
	struct view text = view_trim(view_from(line, view_find(line, 0, ':') + 1)), rest = text;
	struct smtp_path path;
	struct failure why;
	enum fail f;

	if (smtp_path_parse(&rest, &path) == SMTP_PATH_GOOD)
		text.len -= rest.len;
	f = take(&s->mail, text, &why);
	if (f == FAIL_NONE)
		reply(s, "250 2.0.0 ", "OK");
	else
		reply(s, f == FAIL_FULL ? "452 4.5.3 " : "501 5.5.4 ", why.text);
}

static const char *reply_of(int exit_code)
{
	switch (exit_code) {
	case EX_NOPERM:
		return "550 5.7.1 ";
	case EX_NOUSER:
		return "550 5.1.1 ";
	case EX_CANTCREAT:
		return "552 5.2.2 ";
	case EX_DATAERR:
		return "554 5.6.0 ";
	default:
		return "451 4.3.0 ";
	}
}

static void submit_message(struct stdio_session *s, struct view message)
{
	struct failure why;
	int code;

	s->mail.message = message;
	code = s->mode->submit(s->mode->ctx, &s->mail, &why);
	if (code == EX_OK)
		reply(s, "250 2.0.0 ", "queued");
	else
		reply(s, reply_of(code), why.text);
}

static void take_data(struct stdio_session *s)
{
	struct failure why;
	struct buf message;
	enum fail f;

	reply(s, "354 ", "end with a dot on a line by itself");
	buf_init(&message, MESSAGE_LEN_MAX);
	f = input_read_message(s->mode->in, INPUT_DOT_STUFFED, &message, &why);
	if (f == FAIL_NONE) {
		submit_message(s, buf_view(&message));
	} else if (f == FAIL_FULL) {
		reply(s, "552 5.3.4 ", why.text);
	} else {
		s->fault = why;
		s->is_over = true;
	}
	buf_finish(&message);
	reset(s);
}

static void run_line(struct stdio_session *s, struct view line)
{
	const struct view verb = view_sub(line, 0, view_find(line, 0, ' '));
	const bool is_mail = view_starts_nocase(line, VIEW("MAIL FROM:"));
	const bool is_rcpt = view_starts_nocase(line, VIEW("RCPT TO:"));
	const bool is_data = view_equal_nocase(verb, VIEW("DATA"));

	if ((is_mail && s->mail.has_sender) || (is_rcpt && !s->mail.has_sender) || (is_data && s->mail.n == 0)) {
		reply(s, "503 5.5.1 ", "the order is MAIL, RCPT, DATA");
	} else if (is_mail || is_rcpt) {
		take_path(s, line, is_mail ? drop_set_sender : drop_add_recipient);
	} else if (is_data) {
		take_data(s);
	} else if (view_equal_nocase(verb, VIEW("EHLO")) || view_equal_nocase(verb, VIEW("HELO"))) {
		greet(s, view_equal_nocase(verb, VIEW("EHLO")));
	} else if (view_equal_nocase(verb, VIEW("RSET"))) {
		reset(s);
		reply(s, "250 2.0.0 ", "OK");
	} else if (view_equal_nocase(verb, VIEW("NOOP"))) {
		reply(s, "250 2.0.0 ", "OK");
	} else if (view_equal_nocase(verb, VIEW("VRFY"))) {
		reply(s, "252 2.0.0 ", "addresses are not verified");
	} else if (view_equal_nocase(verb, VIEW("QUIT"))) {
		reply(s, "221 2.0.0 ", "bye");
		s->is_over = true;
	} else {
		reply(s, "500 5.5.2 ", "unknown command");
	}
}

enum fail smtp_mode_serve(const struct smtp_mode *mode, struct failure *why)
{
	struct stdio_session s = { .mode = mode };
	struct buf line;

	drop_mail_init(&s.mail);
	buf_init(&line, SMTP_COMMAND_LINE_MAX + SMTP_EXTENSION_ROOM);
	(void)fprintf(mode->out, "220 %s", mode->hostname);
	reply(&s, " ESMTP ", "Posthorn");
	while (!s.is_over && input_read_line(mode->in, &line)) {
		while (line.len > 0 && (line.at[line.len - 1] == '\n' || line.at[line.len - 1] == '\r'))
			line.len--;
		if (buf_fits(&line))
			run_line(&s, buf_view(&line));
		else
			reply(&s, "500 5.5.2 ", "line too long");
	}
	buf_finish(&line);
	drop_mail_finish(&s.mail);
	*why = s.fault;
	return s.fault.class;
}
