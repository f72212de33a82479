#include "queue/answer.h"

#include "lib/base/banned.h"

#define THROUGH_NOTE " (sent through "

static const char *const stage_notes[] = {
	[ANSWER_TO_CONNECT] = " (in reply to the connection)",
	[ANSWER_TO_EHLO] = " (in reply to EHLO)",
	[ANSWER_TO_STARTTLS] = " (in reply to STARTTLS)",
	[ANSWER_TO_AUTH] = " (in reply to AUTH)",
	[ANSWER_TO_MAIL] = " (in reply to MAIL FROM)",
	[ANSWER_TO_RCPT] = " (in reply to RCPT TO)",
	[ANSWER_TO_DATA] = " (in reply to DATA)",
	[ANSWER_TO_DOT] = " (in reply to the end of DATA)",
};

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool is_status(struct view v)
{
	uint64_t n;

	for (unsigned i = 0; i < 3; i++)
		if (!view_decimal(view_cut(&v, '.'), i ? 999 : 5, &n))
			return false;
	return v.at == NULL;
}

static struct view cut_word(struct view text)
{
	return view_sub(text, 0, view_find(text, 0, ' '));
}

void answer_read(struct view said, struct answer *out)
{
	struct view word;
	uint64_t code;

	*out = (struct answer){ 0 };
	said = view_trim(said);
	word = view_sub(said, 0, 3);
	if (view_decimal(word, 599, &code) && code >= 200 &&
	    (said.len == 3 || said.at[3] == ' ' || said.at[3] == '-')) {
		out->code = (unsigned)code;
		said = view_trim(view_from(said, 4));
	}
	word = cut_word(said);
	if (is_status(word)) {
		out->status = word;
		said = view_trim(view_from(said, word.len));
	}
	out->text = said;
}

enum answer_stage answer_cut_stage(struct view *said)
{
	for (unsigned stage = ANSWER_TO_CONNECT; stage <= ANSWER_TO_DOT; stage++) {
		struct view note = view_str(stage_notes[stage]);

		if (said->len > note.len && view_equal(view_from(*said, said->len - note.len), note)) {
			said->len -= note.len;
			return (enum answer_stage)stage;
		}
	}
	return ANSWER_STAGE_UNKNOWN;
}

struct view answer_cut_through(struct view *said)
{
	const struct view note = VIEW(THROUGH_NOTE);
	size_t name = said->len;
	struct view server;

	while (name > 0 && said->at[name - 1] != ' ')
		name--;
	if (name <= note.len || said->len - name < 2 || said->at[said->len - 1] != ')' ||
	    !view_starts(view_from(*said, name - note.len), note))
		return VIEW_NONE;
	server = view_sub(*said, name, said->len - name - 1);
	said->len = name - note.len;
	return server;
}

bool answer_awaits_server(struct view said)
{
	return view_starts(said, VIEW(ANSWER_AWAITS_SERVER));
}

struct view answer_awaited_links(struct view said)
{
	const struct view rest = view_from(said, VIEW(ANSWER_AWAITS_SERVER).len);
	const size_t len = view_find(rest, 0, ':');

	if (!answer_awaits_server(said) || !view_equal(view_from(rest, len), VIEW(ANSWER_LINK_IS_DOWN)))
		return VIEW_NONE;
	return view_sub(rest, 0, len);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

void answer_put_stage(struct buf *b, struct view said, enum answer_stage stage)
{
	struct answer a;

	answer_read(said, &a);
	if (a.code >= 400 && stage != ANSWER_STAGE_UNKNOWN)
		buf_puts(b, stage_notes[stage]);
}

void answer_put_through(struct buf *b, struct view server)
{
	if (server.len == 0)
		return;
	buf_puts(b, THROUGH_NOTE);
	answer_put(b, server, false);
	buf_putc(b, ')');
}

void answer_put(struct buf *b, struct view text, bool ascii)
{
	while (text.len) {
		size_t n = view_char(text);

		if (n == 0 || (n > 1 && ascii))
			buf_putc(b, '?');
		else if (view_steers(text))
			buf_putc(b, ' ');
		else
			buf_put(b, view_sub(text, 0, n));
		text = view_from(text, n ? n : 1);
	}
}
