#include "lib/auth/ask_password.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <termios.h>
#include <unistd.h>

#include "lib/auth/password.h"
#include "lib/base/limits.h"
#include "lib/base/text.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

#define INTERRUPT      3    /* Ctrl-C */
#define UTF16_MARK_MIN 0xfe /* the lower byte of a byte order mark */

/* A secret is too short for a guess: without a byte order mark, a NUL is a mistake. */
static enum text_encoding marked_encoding(struct view line)
{
	return line.len > 0 && line.at[0] >= UTF16_MARK_MIN ? text_encoding_of(line) : TEXT_8_BIT;
}

/* True if `c` ends the line.  In UTF-16 a newline is two bytes, and either value may also occur in another
 * character. */
static bool ends_line(const struct buf *line, enum text_encoding encoding, uint8_t c)
{
	uint8_t before;

	if (encoding == TEXT_8_BIT)
		return c == '\n';
	before = line->at[line->len - 1];
	return line->len % 2 == 1 && (encoding == TEXT_UTF16_LE ? before == '\n' && c == 0 : before == 0 && c == '\n');
}

/* Appends a line without its newline.  Reads byte by byte, to leave the following input unread.  False at end of
 * file or if `out` overflows. */
static bool read_line(int fd, struct buf *out)
{
	const bool is_typed = isatty(fd);
	enum text_encoding encoding = TEXT_8_BIT;
	bool got = false;
	uint8_t c;

	for (;;) {
		ssize_t n = read(fd, &c, 1);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0 && !got)
			return false;
		if (n <= 0 || ends_line(out, encoding, c))
			break;
		if (c == INTERRUPT && encoding == TEXT_8_BIT)
			return false;
		buf_putc(out, c);
		got = true;
		if (!is_typed)
			encoding = marked_encoding(buf_view(out));
	}
	if (encoding != TEXT_8_BIT)
		out->len -= out->len % 2; /* the first byte of the newline */
	return buf_fits(out);
}

static void drop_return(struct buf *line)
{
	line->len -= line->len > 0 && line->at[line->len - 1] == '\r';
}

static enum fail read_secret(const char *what, struct buf *out, struct failure *why)
{
	bool got;

	buf_clear(out);
	got = read_line(STDIN_FILENO, out);
	if (marked_encoding(buf_view(out)) == text_encoding_of(buf_view(out)) && !text_convert(out, TEXT_KEEP_BYTES))
		return fail_with(why, FAIL_REFUSED, "the first line of standard input is not text");
	drop_return(out);
	if (out->len == 0 || (!got && buf_fits(out)))
		return fail_with(why, FAIL_REFUSED, "no %s on standard input", what);
	return FAIL_NONE;
}

enum fail password_from_stdin(struct buf *out, struct failure *why)
{
	enum fail f = read_secret("password", out, why);

	return f == FAIL_NONE ? password_check(buf_view(out), why) : f;
}

enum fail token_from_stdin(struct buf *out, struct failure *why)
{
	enum fail f = read_secret("token", out, why);

	if (f == FAIL_NONE && !buf_fits(out))
		return fail_with(why, FAIL_REFUSED, "the token is longer than %s", units_size(out->max).s);
	return f;
}

static void put_terminal(int tty, const char *text)
{
	ssize_t n = write(tty, text, strlen(text));

	(void)n;
}

/* Prompts once.  Signals are blocked meanwhile, or an interrupted prompt would leave the terminal without echo. */
static bool ask(int tty, const char *prompt, struct buf *out)
{
	struct termios before, silent;
	sigset_t all, old;
	bool got;

	if (tcgetattr(tty, &before) < 0)
		return false;
	silent = before;
	silent.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
	silent.c_lflag |= ICANON;
	silent.c_cc[VEOL] = INTERRUPT; /* with ISIG off, Ctrl-C is an ordinary byte: make it end the line */
	(void)sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, &old);
	(void)tcsetattr(tty, TCSAFLUSH, &silent); /* first, or a quick answer would be echoed and discarded */
	put_terminal(tty, prompt);
	got = read_line(tty, out);
	drop_return(out);
	(void)tcsetattr(tty, TCSAFLUSH, &before);
	put_terminal(tty, "\n");
	(void)sigprocmask(SIG_SETMASK, &old, NULL);
	return got && out->len > 0;
}

enum fail password_prompt(const char *prompt, bool again, const char *instead, struct buf *out, struct failure *why)
{
	int tty = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
	enum fail f = FAIL_NONE;
	struct buf second;

	if (tty < 0)
		return fail_with(why, FAIL_NOTFOUND, "there is no terminal to prompt on: use %s", instead);
	buf_init(&second, PASSWORD_MAX + 1);
	buf_clear(out);
	if (!ask(tty, prompt, out) || (again && !ask(tty, "Retype password: ", &second)))
		f = fail_with(why, FAIL_REFUSED, "no password was given");
	else if (again && !view_equal(buf_view(out), buf_view(&second)))
		f = fail_with(why, FAIL_REFUSED, "the passwords do not match: try again");
	else
		f = password_check(buf_view(out), why);
	password_wipe(&second);
	buf_finish(&second);
	(void)close(tty);
	if (f != FAIL_NONE)
		password_wipe(out);
	return f;
}
