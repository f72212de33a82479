#include "main/sendmail.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sysexits.h>
#include <unistd.h>

#include "conf/conf_spool.h"
#include "lib/base/units.h"
#include "main/cli.h"
#include "main/cli_state.h"
#include "replicate/keeper.h"
#include "sendmail/account.h"
#include "sendmail/options.h"
#include "sendmail/smtp_mode.h"
#include "sendmail/trigger.h"

#include "lib/base/banned.h"

_Static_assert(TRIGGER_TIMEOUT_MS > KEEPER_COPY_MAX_MS, "sendmail must outwait the second copy");

static bool find_mode(const char *program, enum sendmail_mode *out)
{
	static const struct {
		const char *name;
		enum sendmail_mode mode;
	} programs[] = { { "sendmail", SENDMAIL_SEND },
			 { "send-mail", SENDMAIL_SEND }, /* as BSD mail calls it */
			 { "mailq", SENDMAIL_LIST },
			 { "newaliases", SENDMAIL_NEWALIASES } };
	const char *slash = strrchr(program, '/');

	for (size_t i = 0; i < sizeof(programs) / sizeof(programs[0]); i++)
		if (strcmp(programs[i].name, slash ? slash + 1 : program) == 0) {
			*out = programs[i].mode;
			return true;
		}
	return false;
}

bool sendmail_is_invoked(const char *program)
{
	enum sendmail_mode mode;

	return find_mode(program, &mode);
}

static int fail_as(int exit_code, const struct failure *why)
{
	(void)say(why);
	return exit_code;
}

/* The system's configuration is not read: an error in it must not cost mail. */
static enum fail find_spool(const char *conf_path, struct spool_path *out, struct failure *why)
{
	struct conf *conf;
	enum fail f;

	*out = (struct spool_path){ CONF_SPOOL_DEFAULT };
	if (conf_is_default_path(conf_path))
		return FAIL_NONE;
	called_with(conf_path);
	f = conf_load(conf_path, &conf, why);
	if (f != FAIL_NONE)
		return f;
	*out = conf_spool(conf);
	conf_unref(&conf);
	return FAIL_NONE;
}

/* Sending. --------------------------------------------------------------------------------------------------------- */

static int hand_over(const void *spool, const struct drop_mail *m, struct failure *why)
{
	struct drop_name name;
	int lock, code;

	(void)signal(SIGXFSZ, SIG_IGN);
	if (drop_write(spool, m, &name, &lock, why) != FAIL_NONE)
		return EX_TEMPFAIL;
	code = trigger_ask(spool, &name, why);
	(void)close(lock);
	return code;
}

static int read_mail(const struct sendmail_options *o, struct buf *text, struct drop_mail *m, struct failure *why)
{
	enum fail f = input_read_message(stdin, o->dots, text, why);

	m->message = buf_view(text);
	if (f == FAIL_NONE && o->reads_recipients)
		f = input_add_header_recipients(m, why);
	if (f == FAIL_NONE && m->n == 0)
		f = fail_with(why, FAIL_REFUSED, "the header names no recipient");
	return f == FAIL_NONE ? EX_OK : f == FAIL_LATER ? EX_IOERR : EX_DATAERR;
}

static int send_mail(const char *spool, const struct sendmail_options *o, struct drop_mail *m)
{
	struct failure why;
	struct buf text;
	int code;

	buf_init(&text, MESSAGE_LEN_MAX);
	code = read_mail(o, &text, m, &why);
	if (code == EX_OK)
		code = hand_over(spool, m, &why);
	buf_finish(&text);
	return code == EX_OK ? EX_OK : fail_as(code, &why);
}

static int serve_smtp(const char *spool)
{
	const struct smtp_mode mode = { stdin, stdout, "localhost", hand_over, spool };
	struct failure why;

	return smtp_mode_serve(&mode, &why) == FAIL_NONE ? EX_OK : fail_as(EX_IOERR, &why);
}

/* Listing. --------------------------------------------------------------------------------------------------------- */

static void print_file(int directory, const struct drop_file *file)
{
	struct local_account account;
	struct drop_mail m;
	struct buf bytes, line;
	struct failure why;
	enum fail f;

	drop_mail_init(&m);
	buf_init(&bytes, SIZE_MAX);
	buf_init(&line, SIZE_MAX);
	(void)!local_account_by_uid(file->owner, &account, NULL);
	f = drop_read(directory, file, DROP_ENVELOPE, &bytes, &m, &why);
	buf_printf(&line, "%s  ", drop_id(file).s);
	rfc3339_put(&line, file->written_ms / 1000);
	buf_printf(&line, "  %s  in the maildrop, from the local account %s\n", units_size(file->size).s, account.name);
	for (size_t i = 0; i < m.n; i++) {
		buf_puts(&line, "    ");
		printable_put(&line, m.to[i]);
		buf_putc(&line, '\n');
	}
	if (f != FAIL_NONE)
		buf_printf(&line, "    (%s)\n", why.text);
	if (f != FAIL_NOTFOUND)
		(void)fwrite(line.at, 1, line.len, stdout);
	buf_finish(&line);
	buf_finish(&bytes);
	drop_mail_finish(&m);
}

static enum fail print_maildrop(const char *spool, size_t *printed, struct failure *why)
{
	struct drop_file *files = NULL;
	int directory;
	size_t n = 0;
	enum fail f = drop_open(spool, &directory, why);

	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	f = drop_list(directory, &files, &n, why);
	for (size_t i = 0; i < n; i++) {
		if (files[i].is_complete)
			print_file(directory, &files[i]);
		*printed += files[i].is_complete;
	}
	mem_free(files);
	(void)close(directory);
	return f;
}

/* Runs `queue list` with its output in a temporary file, to learn whether there is any. */
static int print_queue(const char *conf_path, size_t *printed)
{
	const int copy = memfd_create("queue", MFD_CLOEXEC), real = dup(STDOUT_FILENO);
	char block[BUFSIZ];
	struct failure why;
	ssize_t n;
	int code;

	if (copy < 0 || real < 0 || fflush(stdout) != 0 || dup2(copy, STDOUT_FILENO) < 0) {
		(void)fail_errno(&why, errno, "cannot list the queue");
		return fail_as(EX_IOERR, &why);
	}
	code = cli_main(5, (const char *const[]){ "posthorn", "-c", conf_path, "queue", "list", NULL });
	(void)dup2(real, STDOUT_FILENO);
	for (off_t at = 0; (n = pread(copy, block, sizeof(block), at)) > 0; at += n)
		*printed += fwrite(block, 1, (size_t)n, stdout);
	(void)close(real);
	(void)close(copy);
	return code == COMMAND_DONE ? EX_OK : EX_TEMPFAIL;
}

static int list_mail(const char *spool, const char *conf_path)
{
	size_t printed = 0;
	struct failure why;
	int code;

	if (print_maildrop(spool, &printed, &why) != FAIL_NONE) {
		if (geteuid() == 0)
			return fail_as(EX_TEMPFAIL, &why);
		fail_prefix(&why, "only root and the node's user can list the queue");
		return fail_as(EX_NOPERM, &why);
	}
	code = print_queue(conf_path, &printed);
	if (code == EX_OK && printed == 0)
		(void)puts("Mail queue is empty"); /* monitoring scripts look for these words */
	return code;
}

/* ------------------------------------------------------------------------------------------------------------------ */

static int run_mode(const struct sendmail_options *o, struct drop_mail *m)
{
	struct spool_path spool;
	struct failure why;

	if (o->mode == SENDMAIL_HELP)
		return cli_main(3, (const char *const[]){ "posthorn", "help", "sendmail", NULL });
	if (o->mode == SENDMAIL_NEWALIASES)
		(void)fprintf(stderr, "posthorn: /etc/aliases is not read; use: %s alias add ALIAS TARGET\n", called());
	if (o->mode == SENDMAIL_NEWALIASES || o->mode == SENDMAIL_RUN_QUEUE)
		return EX_OK;
	if (find_spool(o->conf_path, &spool, &why) != FAIL_NONE)
		return fail_as(EX_CONFIG, &why);
	if (o->mode == SENDMAIL_LIST)
		return list_mail(spool.s, o->conf_path);
	return o->mode == SENDMAIL_SMTP ? serve_smtp(spool.s) : send_mail(spool.s, o, m);
}

int sendmail_main(const char *conf_path, int argc, const char *const *argv)
{
	struct sendmail_options o = { .conf_path = conf_path };
	struct drop_mail m;
	struct failure why;
	int code;

	(void)find_mode(argv[0], &o.mode);
	drop_mail_init(&m);
	code = sendmail_options_parse(argc - 1, argv + 1, &o, &m, &why) == FAIL_NONE ? run_mode(&o, &m)
										     : fail_as(EX_USAGE, &why);
	drop_mail_finish(&m);
	return code;
}
