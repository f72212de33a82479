/* The first byte selects what the rest is: 'f' a file of the maildrop named "x", 's' a session of `sendmail -bs`, and
 * otherwise a line of arguments followed by standard input.  Whatever `sendmail` accepts parses again from its file. No
 * message that passes the cleanup has a Bcc field or is from the user Ada, who has given no permission. */
#include <assert.h>

#include "mime/field.h"
#include "sendmail/cleanup.h"
#include "sendmail/options.h"
#include "sendmail/smtp_mode.h"
#include "smtpd/authors.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define ADA           VIEW("ada@example.org")
#define ARGUMENTS_MAX 16

static struct directory *directory;

static void add(enum directory_op_kind kind, struct view name)
{
	const struct directory_op op = { .kind = kind, .name = name, .node = VIEW("north"), .time = 1 };
	struct directory *before = directory;
	struct change *c = change_create();
	struct failure why;

	assert(directory_apply(before, &op, &directory, c, &why) == FAIL_NONE);
	change_destroy(&c);
	directory_unref(&before);
}

static void check_result(const struct cleanup *c, struct arena *arena)
{
	struct smtp_authors authors;
	struct field f;

	assert(!view_equal_nocase(c->reverse_path, ADA));
	assert(smtp_authors_read(buf_view(&c->text), arena, &authors) && authors.n > 0);
	for (size_t i = 0; i < authors.n; i++)
		assert(!view_equal_nocase(authors.at[i], ADA));
	for (size_t at = 0; field_next(buf_view(&c->text), &at, &f);)
		assert(!view_equal_nocase(f.name, VIEW("Bcc")));
}

static void clean(struct drop_mail *m)
{
	static const struct local_account account = { .uid = 33, .name = "www-data" };
	struct local_identity id;
	struct cleanup c = { .identity = &id, .mail = m, .id = VIEW("1") };
	struct failure why;

	assert(local_identity_init(&id, directory, "north.example.org", &account, &m->arena, &why) == FAIL_NONE);
	assert(local_identity_recipient(&id, m->to[0]).len > 0);
	buf_init(&c.head, SIZE_MAX);
	buf_init(&c.text, SIZE_MAX);
	if (cleanup_run(&c, &why) == FAIL_NONE)
		check_result(&c, &m->arena);
	buf_finish(&c.text);
	buf_finish(&c.head);
}

static int pass_through_file(const void *unused, const struct drop_mail *m, struct failure *why)
{
	struct drop_mail parsed;
	struct buf file;

	(void)unused;
	buf_init(&file, SIZE_MAX);
	drop_put_envelope(m, "x", &file);
	assert(file.len <= DROP_ENVELOPE_MAX);
	buf_put(&file, m->message);
	drop_mail_init(&parsed);
	assert(drop_parse(buf_view(&file), "x", &parsed, why) == FAIL_NONE);
	assert(parsed.n == m->n && view_equal(parsed.message, m->message));
	clean(&parsed);
	drop_mail_finish(&parsed);
	buf_finish(&file);
	return 0;
}

static void run_command(FILE *in, struct drop_mail *m)
{
	struct sendmail_options o = { 0 };
	const char *argv[ARGUMENTS_MAX];
	struct failure why;
	struct buf text;
	int argc = 0;

	buf_init(&text, 8192);
	(void)input_read_line(in, &text);
	for (struct view line = view_sub(buf_view(&text), 0, text.len - 1); line.len > 0 && argc < ARGUMENTS_MAX;)
		argv[argc++] = arena_str(&m->arena, view_cut(&line, ' '));
	buf_clear(&text);
	if (sendmail_options_parse(argc, argv, &o, m, &why) == FAIL_NONE &&
	    input_read_message(in, o.dots, &text, &why) == FAIL_NONE) {
		m->message = buf_view(&text);
		if (input_add_header_recipients(m, &why) == FAIL_NONE && m->n > 0)
			(void)pass_through_file(NULL, m, &why);
	}
	buf_finish(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	static struct smtp_mode mode = { .hostname = "localhost", .submit = pass_through_file };
	struct drop_mail m;
	struct failure why;

	if (!directory) {
		directory = directory_empty();
		add(DIRECTORY_DOMAIN_ADD, VIEW("example.org"));
		add(DIRECTORY_USER_ADD, ADA);
		mode.out = fopen("/dev/null", "we");
	}
	if (len < 2)
		return 0;
	mode.in = fmemopen((void *)(octets + 1), len - 1, "r");
	drop_mail_init(&m);
	if (octets[0] == 's')
		(void)!smtp_mode_serve(&mode, &why);
	else if (octets[0] != 'f')
		run_command(mode.in, &m);
	else if (drop_parse(view_of(octets + 1, len - 1), "x", &m, &why) == FAIL_NONE)
		clean(&m);
	drop_mail_finish(&m);
	(void)fclose(mode.in);
	return 0;
}
