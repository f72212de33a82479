/* tests/program/faulty_parsers.c - linked into a copy of the program, whose parsers then crash or lie on mail with a
 * marker (test_helpers_reading.py).  They would do so in any process. */
#include <stdlib.h>

#include "helper/process.h"
#include "mime/charset_decoder.h"
#include "mime/html.h"
#include "mime/parse_task.h"
#include "mime/scan.h"

/* For the linker's --wrap. */
#define WRAP(name) __typeof__(name) real_##name __asm__("__real_" #name), faulty_##name __asm__("__wrap_" #name)

WRAP(scan_parse);
WRAP(html_feed);
WRAP(charset_decoder_feed);
WRAP(helper_serve_parse);

static bool has(struct view text, const char *marker)
{
	return view_search(text, 0, view_str(marker)) != SIZE_MAX;
}

void faulty_scan_parse(struct scan *s, struct view message, enum scan_mode mode)
{
	if (has(message, "CRASH-SCAN"))
		abort();
	for (volatile bool spins = has(message, "SPIN-SCAN"); spins;)
		;
	real_scan_parse(s, message, mode);
	if (has(message, "LIE-OFFSET"))
		s->at[s->n - 1].body_len += (uint32_t)message.len;
	if (has(message, "LIE-CUT") && s->n > 2)
		s->at[s->n - 2] = s->at[s->n - 1];
}

void faulty_html_feed(struct html_reader *h, struct view utf8, struct buf *text, struct buf *aside)
{
	if (has(utf8, "CRASH-HTML"))
		abort();
	real_html_feed(h, utf8, text, aside);
}

size_t faulty_charset_decoder_feed(struct charset_decoder *d, struct view bytes, struct buf *out)
{
	if (has(bytes, "CRASH-CHARSET"))
		abort();
	return real_charset_decoder_feed(d, bytes, out);
}

bool faulty_helper_serve_parse(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	const uint32_t task = packet_u32(&(struct packet_reader){ arguments->rest }, PARSE_TASKS);
	const bool is_sound = real_helper_serve_parse(arguments, message, answer);
	const struct view injected = VIEW("\r\n* BYE ");

	if (task == PARSE_SUMMARY && has(buf_view(answer), "LIE-CRLF"))
		memcpy(answer->at + view_search(buf_view(answer), 0, VIEW("LIE-CRLF")), injected.at, injected.len);
	if (task == PARSE_SIEVE_BODY && has(message, "LIE-SIEVE"))
		packet_put_bytes(answer, VIEW("redirect \"bob@example.org\";"));
	return is_sound;
}
