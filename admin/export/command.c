/* admin/export/command.c - streams a user's mail, calendars or contacts as a tar archive, which the command line
 * extracts (admin/export/tar_extract.h), or as a ZIP archive (download.h). */
#include <stdarg.h>

#include "admin/account_reading.h"
#include "admin/export/download.h"
#include "admin/export/export.h"
#include "admin/unattended.h"
#include "lib/base/limits.h"
#include "mailbox/seal/seal_keys.h"

#include "lib/base/banned.h"

#define WORDS_MAX     1000u      /* bytes in a warning about a mailbox */
#define OMISSIONS_MAX (1u << 20) /* bytes of EXPORT_OMISSIONS_FILE */
#define SEEN_MAX      16384u     /* messages whose trees may be in memory */

void export_report_omission(struct export *e, struct view mailbox, const char *fmt, ...)
{
	char text[WORDS_MAX];
	struct buf line;
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	buf_init(&line, 4 * MAILBOX_NAME_MAX + 4 * WORDS_MAX);
	buf_puts(&line, e->zip ? "" : "posthorn: ");
	printable_put(&line, mailbox);
	buf_puts(&line, ": ");
	printable_put(&line, view_str(text));
	buf_putc(&line, '\n');
	if (e->zip)
		buf_put(&e->omissions, buf_view(&line));
	else
		e->ctx->err(e->ctx, buf_view(&line));
	buf_finish(&line);
	e->lacks = true;
}

bool export_read(struct export *e, struct view mailbox, const struct message *m)
{
	struct failure why;
	enum fail f;

	buf_clear(&e->octets);
	f = command_read_message(e->source, m, &e->octets, &why);
	if (f == FAIL_NONE)
		e->messages++;
	else if (f == FAIL_LOCKED)
		e->locked++;
	else
		export_report_omission(e, mailbox, "the message with UID %u is %s: %s", m->uid,
				       f == FAIL_LATER ? "left out" : "missing", why.text);
	return f == FAIL_NONE;
}

enum fail export_next(struct export *e, struct export_cursor *c, struct message *out, struct failure *why)
{
	struct mailbox *m;
	enum fail f = FAIL_NONE;

	if (command_is_gone(e->ctx))
		f = fail_with(why, FAIL_LATER, "interrupted");
	if (c->seen == SEEN_MAX)
		home_unref(&c->home);
	if (f == FAIL_NONE && !c->home) {
		c->seen = 0;
		f = home_load(e->source, home_commit(e->home), &c->home, why);
		if (f == FAIL_NONE)
			f = home_find_id(c->home, e->source, c->mailbox, &m, why);
		if (f == FAIL_NONE)
			mailbox_seek_uid(m, c->next, &c->at);
		else if (f == FAIL_NOTFOUND)
			f = FAIL_CORRUPT;
	}
	if (f == FAIL_NONE)
		f = mailbox_next(&c->at, e->source, out, NULL, why);
	if (f != FAIL_NONE) {
		home_unref(&c->home);
		return f;
	}
	c->next = out->uid + 1;
	c->seen++;
	return FAIL_NONE;
}

typedef enum fail put_mailbox(struct export *e, struct mailbox *m, struct failure *why);

static unsigned count_mailboxes(const struct export *e)
{
	unsigned n = 0;

	for (unsigned i = 0; i < home_mailboxes(e->home, ONLY_MAIL); i++)
		n += command_is_folder(e->folder, home_mailbox_name(e->home, i));
	return n;
}

static enum fail put_mailboxes(struct export *e, put_mailbox *put, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(e->home, ONLY_MAIL); i++) {
		struct mailbox *m;

		if (!command_is_folder(e->folder, home_mailbox_name(e->home, i)))
			continue;
		f = home_mailbox(e->home, e->source, i, &m, why);
		if (f == FAIL_NONE && mailbox_has_pending(m))
			export_report_omission(e, mailbox_info(m)->name,
					       "new messages have no UIDs yet: export the mailbox again in a minute");
		e->locked = 0;
		if (f == FAIL_NONE)
			f = put(e, m, why);
		if (f == FAIL_NONE && e->locked > 0)
			export_report_omission(
				e, mailbox_info(m)->name,
				"%llu message%s missing: sealed with another key; run `seal recover` first",
				(unsigned long long)e->locked, e->locked == 1 ? " is" : "s are");
		if (f == FAIL_NONE && command_is_gone(e->ctx))
			f = fail_with(why, FAIL_LATER, "interrupted");
	}
	return f;
}

static void say_entries(struct export *e, const char *one, const char *many)
{
	command_err(e->ctx, "%llu %s in %u file%s\n", (unsigned long long)e->entries, e->entries == 1 ? one : many,
		    e->collections, e->collections == 1 ? "" : "s");
}

static enum fail put_all(struct export *e, struct view user, put_mailbox *put, struct failure *why)
{
	unsigned mailboxes = count_mailboxes(e);
	enum fail f;

	if (mailboxes == 0)
		return fail_with(why, FAIL_NOTFOUND, "there is no mailbox %.*s", VIEW_FMT(view_head(e->folder, 100)));
	if (put == export_maildir)
		export_maildir_top(e);
	f = put_mailboxes(e, put, why);
	if (f != FAIL_NONE)
		return f;
	if (e->folder.len == 0)
		export_collections_beside_mail(e, user);
	tar_end(&e->archive);
	command_err(e->ctx, "%llu message%s of %u mailbox%s\n", (unsigned long long)e->messages,
		    e->messages == 1 ? "" : "s", mailboxes, mailboxes == 1 ? "" : "es");
	if (e->collections > 0)
		say_entries(e, "event or contact", "events and contacts");
	return FAIL_NONE;
}

static int export_mail(struct command_ctx *ctx, const struct command_args *args, const char *top, put_mailbox *put)
{
	struct export e = { .ctx = ctx, .top = top };
	struct node_host_source patient;
	struct failure why;
	enum fail f;

	e.source = node_host_source(&patient, ctx->host);
	if (args->folder)
		e.folder = view_str(args->folder);
	tar_init(&e.archive, ctx);
	buf_init(&e.octets, OBJECT_LEN_MAX);
	f = command_pin_home(ctx, args->words[0], PIN_EXPORT, e.source, &e.home, &why);
	if (f == FAIL_NONE)
		f = command_unlock_account(ctx, args, e.home, e.source, &why);
	if (f == FAIL_NONE)
		f = put_all(&e, view_str(args->words[0]), put, &why);
	seal_keys_unref(&e.source->keys);
	command_unpin_home(ctx, PIN_EXPORT, &e.home);
	buf_finish(&e.octets);
	tar_finish(&e.archive);
	if (f != FAIL_NONE)
		return command_failed(ctx, &why);
	return e.lacks ? COMMAND_FAILED : COMMAND_DONE;
}

static int run_export_maildir(struct command_ctx *ctx, const struct command_args *args)
{
	return export_mail(ctx, args, "", export_maildir);
}

COMMAND(export_maildir, "export maildir", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_export_maildir, .words = "USER PATH", .least = 2, .most = 2,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_FOLDER, OPTION_PASSWORD_STDIN),
	.users = USERS_ALSO_REMOVED, .cli = CLI_EXPORT, .format = MAIL_IN_MAILDIR,
	.input = { READS_PASSWORD, .only_with = OPTION_PASSWORD_STDIN },
	.summary = "export a user's mail to a new Maildir",
	.details = "Includes UIDs, flags, keywords and subscriptions, in the formats of Dovecot and\n"
		   "Courier.  PATH must be empty if it exists.  Exits with 1 if anything is\n"
		   "missing.");

static int run_export_mbox(struct command_ctx *ctx, const struct command_args *args)
{
	return export_mail(ctx, args, "", export_mbox);
}

COMMAND(export_mbox, "export mbox", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_export_mbox, .words = "USER PATH", .least = 2, .most = 2,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_FOLDER, OPTION_PASSWORD_STDIN),
	.users = USERS_ALSO_REMOVED, .cli = CLI_EXPORT, .format = MAIL_IN_MBOX,
	.input = { READS_PASSWORD, .only_with = OPTION_PASSWORD_STDIN },
	.summary = "export a user's mail to a directory of mbox files",
	.details = "With --folder, PATH is a new file, or - for standard output.  Exits with 1 if\n"
		   "anything is missing.");

static int run_export_tar(struct command_ctx *ctx, const struct command_args *args)
{
	return export_mail(ctx, args, "Maildir/", export_maildir);
}

COMMAND(export_tar, "export tar", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_export_tar, .words = "USER PATH", .least = 2, .most = 2,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_FOLDER, OPTION_PASSWORD_STDIN),
	.users = USERS_ALSO_REMOVED, .cli = CLI_EXPORT, .format = MAIL_IN_TAR,
	.input = { READS_PASSWORD, .only_with = OPTION_PASSWORD_STDIN },
	.summary = "export a user's mail as a Maildir in a tar archive",
	.details = "PATH is a new file, or - for standard output.  Exits with 1 if anything is\n"
		   "missing.");

static int export_entries(struct command_ctx *ctx, const struct command_args *args, bool is_calendar)
{
	struct export e = { .ctx = ctx, .folder = args->folder ? view_str(args->folder) : VIEW_NONE };
	struct node_host_source patient;
	struct failure why;
	enum fail f = FAIL_NONE;

	e.source = node_host_source(&patient, ctx->host);
	tar_init(&e.archive, ctx);
	if (!command_account_is_unused(ctx, args->words[0]))
		f = command_home(ctx, args->words[0], e.source, &e.home, &why);
	if (e.home)
		f = command_unlock_account(ctx, args, e.home, e.source, &why);
	if (f == FAIL_NONE)
		f = export_collections(&e, view_str(args->words[0]), is_calendar, &why);
	if (f == FAIL_NONE) {
		tar_end(&e.archive);
		say_entries(&e, is_calendar ? "event or task" : "contact",
			    is_calendar ? "events and tasks" : "contacts");
	}
	seal_keys_unref(&e.source->keys);
	home_unref(&e.home);
	tar_finish(&e.archive);
	if (f != FAIL_NONE)
		return command_failed(ctx, &why);
	return e.lacks ? COMMAND_FAILED : COMMAND_DONE;
}

static int run_export_ics(struct command_ctx *ctx, const struct command_args *args)
{
	return export_entries(ctx, args, true);
}

COMMAND(export_ics, "export ics", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_export_ics, .words = "USER PATH", .least = 2, .most = 2,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_COLLECTION, OPTION_PASSWORD_STDIN),
	.users = USERS_ALSO_REMOVED, .cli = CLI_EXPORT, .format = COLLECTIONS_IN_ICS,
	.input = { READS_PASSWORD, .only_with = OPTION_PASSWORD_STDIN },
	.summary = "export a user's calendars as iCalendar files",
	.details = "PATH is a new directory, which gets a file for each calendar.  With\n"
		   "--collection, it is a new file, or - for standard output.  Exits with 1 if\n"
		   "anything is missing.");

static int run_export_vcf(struct command_ctx *ctx, const struct command_args *args)
{
	return export_entries(ctx, args, false);
}

COMMAND(export_vcf, "export vcf", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_export_vcf, .words = "USER PATH", .least = 2, .most = 2,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_COLLECTION, OPTION_PASSWORD_STDIN),
	.users = USERS_ALSO_REMOVED, .cli = CLI_EXPORT, .format = COLLECTIONS_IN_VCF,
	.input = { READS_PASSWORD, .only_with = OPTION_PASSWORD_STDIN },
	.summary = "export a user's contacts as vCard files",
	.details = "PATH is a new directory, which gets a file for each address book.  With\n"
		   "--collection, it is a new file, or - for standard output.  Exits with 1 if\n"
		   "anything is missing.");

static void end_download(struct export *e)
{
	if (e->lacks) {
		zip_file(e->zip, VIEW(EXPORT_OMISSIONS_FILE));
		zip_put(e->zip, buf_view(&e->omissions));
		if (!buf_fits(&e->omissions))
			zip_put(e->zip, VIEW("… and more\n"));
	}
	zip_end(e->zip);
}

struct download {
	struct unattended unattended; /* first: it is cast back */
	struct download_sink sink;
};

static void put_download(struct command_ctx *ctx, struct view bytes)
{
	const struct download *d = (const struct download *)ctx;

	d->sink.put(d->sink.ctx, bytes);
}

enum fail export_download(struct node_host *host, struct download_sink sink, const char *user, struct seal_keys *keys,
			  struct failure *why)
{
	struct download d = { .sink = sink };
	struct command_ctx *ctx = unattended_init(&d.unattended, host, (struct cancel){ sink.is_closed, sink.ctx });
	struct zip_writer zip;
	struct export e = { .ctx = ctx, .zip = &zip };
	struct node_host_source patient;
	enum fail f;

	ctx->out = put_download;
	e.source = node_host_source(&patient, ctx->host);
	e.source->keys = keys;
	zip_init(&zip, ctx);
	buf_init(&e.octets, OBJECT_LEN_MAX);
	buf_init(&e.omissions, OMISSIONS_MAX);
	f = command_account_is_unused(ctx, user) ? FAIL_NONE
						 : command_pin_home(ctx, user, PIN_EXPORT, e.source, &e.home, why);
	if (f == FAIL_NONE && e.home)
		f = put_mailboxes(&e, export_mbox, why);
	if (f == FAIL_NONE && e.home)
		export_collections_beside_mail(&e, view_str(user));
	if (f == FAIL_NONE)
		end_download(&e);
	command_unpin_home(ctx, PIN_EXPORT, &e.home);
	buf_finish(&e.omissions);
	buf_finish(&e.octets);
	zip_finish(&zip);
	return f;
}
