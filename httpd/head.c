/* httpd/head.c - parses an HTTP/1.1 request header (head.h).
 *
 * Anything that two servers could parse differently is rejected, not repaired: it would allow request smuggling past a
 * reverse proxy (RFC 9112 11.2). */
#include "httpd/head.h"

#include "lib/base/banned.h"

static bool refuse(struct head_error *no, unsigned status, const char *words)
{
	*no = (struct head_error){ status, words };
	return false;
}

static bool is_token(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] <= ' ' || text.at[i] >= 0x7f || strchr("\"(),/:;<=>?@[\\]{}", text.at[i]))
			return false;
	return text.len > 0;
}

size_t head_end(struct view in, size_t *searched, struct head_error *no)
{
	for (;;) {
		size_t end = view_find(in, *searched, '\n'), len = end < in.len ? end + 1 : in.len;

		if (*searched == 0 && len > HTTP_LINE_MAX)
			return refuse(no, 414, "The request URI is too long.");
		if (len > HTTP_HEAD_MAX)
			return refuse(no, 431, "The request header is too large.");
		if (end == in.len)
			return 0;
		if (end == 0 || in.at[end - 1] != '\r')
			return refuse(no, 400, "A line does not end with CRLF.");
		if (end == *searched + 1)
			return end + 1;
		*searched = end + 1;
	}
}

/* Cuts off a line, and returns it without the CRLF that head_end has checked. */
static struct view cut_line(struct view *text)
{
	const struct view line = view_cut(text, '\n');

	return view_sub(line, 0, line.len - 1);
}

/* "GET /path HTTP/1.1" */
static bool read_first_line(struct view line, struct head *h, struct head_http1 *m, struct head_error *no)
{
	const struct view known = VIEW("HTTP/1.");
	struct view version = line;

	h->method = view_cut(&version, ' ');
	h->target = view_cut(&version, ' ');
	if (!is_token(h->method) || h->target.len == 0 || version.len != known.len + 1 ||
	    !view_starts(version, VIEW("HTTP/")) || !ascii_is_digit(version.at[7]))
		return refuse(no, 400, "The request line is malformed.");
	if (!view_starts(version, known))
		return refuse(no, 505, "This server speaks HTTP/1.1 and HTTP/2.");
	m->minor = version.at[7] == '0' ? 0 : 1;
	return true;
}

static bool read_field(struct http_exchange *x, struct view line, struct head_error *no)
{
	struct view value = line, name = view_cut(&value, ':');

	if (!value.at || !is_token(name))
		return refuse(no, 400, "A header field is malformed.");
	for (size_t i = 0; i < value.len; i++)
		if ((value.at[i] < ' ' && value.at[i] != '\t') || value.at[i] == 0x7f)
			return refuse(no, 400, "A header field contains invalid characters.");
	if (!exchange_add_field(x, name, value))
		return refuse(no, 431, "The request has too many header fields.");
	return true;
}

static unsigned count(const struct http_exchange *x, struct view name)
{
	unsigned n = 0;

	for (unsigned i = 0; i < x->n_asked; i++)
		n += view_equal_nocase(x->asked[i].name, name);
	return n;
}

/* True if a list such as "keep-alive, close" contains `word`. */
static bool names(struct view list, struct view word)
{
	while (list.len > 0)
		if (view_equal_nocase(view_trim(view_cut(&list, ',')), word))
			return true;
	return false;
}

/* Determines the body length (RFC 9112 6.3). */
static bool read_length(struct http_exchange *x, struct head *h, struct head_http1 *m, struct head_error *no)
{
	const unsigned lengths = count(x, VIEW("content-length")), codings = count(x, VIEW("transfer-encoding"));

	h->length = 0;
	if (lengths + codings > 1)
		return refuse(no, 400, "The length of the body is given twice.");
	if (codings && m->minor == 0)
		return refuse(no, 400, "HTTP/1.0 has no Transfer-Encoding.");
	if (codings && !view_equal_nocase(http_field(x, "transfer-encoding"), VIEW("chunked")))
		return refuse(no, 501, "Only the chunked Transfer-Encoding is supported.");
	if (lengths && !view_decimal(http_field(x, "content-length"), UINT64_MAX - 1, &h->length))
		return refuse(no, 400, "Content-Length is not a number.");
	m->is_chunked = codings > 0;
	if (m->is_chunked)
		h->length = HTTP_UNKNOWN;
	return true;
}

bool head_read(struct http_exchange *x, struct view text, struct head *h, struct head_http1 *m, struct head_error *no)
{
	struct view expected;
	unsigned hosts;

	if (!read_first_line(cut_line(&text), h, m, no))
		return false;
	while (text.len > 2) /* the empty line remains */
		if (!read_field(x, cut_line(&text), no))
			return false;
	hosts = count(x, VIEW("host"));
	if (hosts > 1 || (hosts == 0 && m->minor > 0))
		return refuse(no, 400, "The request must have exactly one Host header field.");
	h->host = http_field(x, "host");
	m->closes = m->minor == 0 || names(http_field(x, "connection"), VIEW("close"));
	expected = http_field(x, "expect");
	m->expects = m->minor > 0 && expected.at;
	if (m->expects && !view_equal_nocase(expected, VIEW("100-continue")))
		return refuse(no, 417, "Only the 100-continue expectation is supported.");
	return read_length(x, h, m, no);
}
