/* Any script is refused, or parses and runs on any message with a result within the limits.
 *
 * An input is a script, a NUL, and a message. */
#include <assert.h>

#include "filter/sieve/sieve.h"
#include "lib/base/limits.h"
#include "mime/mime.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define COMPOSED_MAX (4u << 20) /* bytes */

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static bool has_mailbox(struct sieve_host *h, struct view name)
{
	(void)h;
	return name.len % 2;
}

/* The text of an included script is its name. */
static bool find_script(struct sieve_host *h, struct view name, bool global, struct view *text)
{
	(void)h;
	(void)global;
	*text = name;
	return name.len > 0;
}

static void check_header(struct view header)
{
	for (size_t i = 0; i < header.len; i++)
		assert(header.at[i] != 0 && header.at[i] < 0x80);
}

/* A generated message must have CRLF line ends and no injected header field. */
static void check_composed(const struct sieve_action *a, const struct sieve_input *in)
{
	struct buf out;
	size_t end;

	buf_init(&out, COMPOSED_MAX);
	sieve_compose(a, in, VIEW("<new@example.org>"), &out);
	assert(buf_fits(&out));
	end = view_search(buf_view(&out), 0, VIEW("\r\n\r\n"));
	assert(end != SIZE_MAX || a->is_mime);
	for (size_t i = 0; i < out.len; i++)
		assert(out.at[i] != '\n' || (i > 0 && out.at[i - 1] == '\r'));
	if (!a->is_mime && view_is_ascii(a->from) && view_is_ascii(a->to))
		check_header(view_sub(buf_view(&out), 0, end));
	buf_finish(&out);
}

static void check_action(const struct sieve_action *a, const struct sieve_input *in)
{
	if (a->kind == SIEVE_FILE)
		assert(a->mailbox.len > 0 && a->mailbox.len <= MAILBOX_NAME_MAX && view_is_utf8(a->mailbox));
	if (a->kind == SIEVE_REDIRECT)
		assert(view_find(a->to, 0, '@') < a->to.len && view_find(a->to, 0, '\n') == a->to.len);
	for (size_t i = 0; i < a->n_flags; i++)
		assert(a->flags[i].len > 0 && a->flags[i].len <= KEYWORD_LEN_MAX && view_is_ascii(a->flags[i]));
	if (a->kind >= SIEVE_VACATION)
		check_composed(a, in);
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct view message = view_of(octets, len), text = view_cut(&message, '\0'), address = VIEW("me@example.org");
	struct sieve_host host = { .mailbox_exists = has_mailbox, .script = find_script };
	const struct sieve_input in = { .message = message,
					.from = VIEW("ida@example.com"),
					.to = address,
					.unix_s = 1798099200,
					.addresses = &address,
					.n_addresses = 1 };
	struct sieve_script *s = NULL;
	struct sieve_outcome out;
	struct failure why;
	struct arena arena;

	if (sieve_parse(text, &s, &why) != FAIL_NONE) {
		assert(view_starts(view_str(why.text), VIEW("line ")));
		return 0;
	}
	arena_init(&arena);
	sieve_run(s, &in, &host, &arena, &out);
	assert(out.n_actions <= SIEVE_ACTIONS_MAX + 1 && out.header_len <= message.len);
	for (size_t i = 0; i < out.n_actions; i++)
		check_action(&out.actions[i], &in);
	arena_finish(&arena);
	sieve_script_destroy(&s);
	return 0;
}
