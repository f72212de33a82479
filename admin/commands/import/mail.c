#include "admin/commands/import/mail.h"

#include "admin/command_table.h"
#include "import/engine/protocol.h"
#include "import/engine/receiver.h"

#include "lib/base/banned.h"

static bool read_frame(void *command_ctx, uint8_t *type, struct buf *content)
{
	struct command_ctx *ctx = command_ctx;

	return ctx->read(ctx, type, content);
}

static void send_frame(void *command_ctx, uint8_t type, struct view content)
{
	struct command_ctx *ctx = command_ctx;

	ctx->send(ctx, type, content);
}

static void print_note(void *command_ctx, const char *text)
{
	command_err(command_ctx, "note: %s\n", text);
}

struct import_client command_import_client(struct command_ctx *ctx)
{
	return (struct import_client){ read_frame, send_frame, print_note, ctx };
}

static int run_import(struct command_ctx *ctx, const struct command_args *args)
{
	const struct import_client client = command_import_client(ctx);
	struct failure why;

	if (!ctx->read)
		return command_error(ctx, IMPORT_OTHER_VERSION);
	if (!args->owner)
		return command_error(ctx, "name the user to import into: --user USER");
	if (import_receive(ctx->host, &client, args->owner, args->given[OPTION_FOLLOW], &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	return COMMAND_DONE;
}

COMMAND(import_maildir, "import maildir", HELP_IMPORT, HOLDER_OF_OWNER,
	.run = run_import, .words = "PATH", .most = 1,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_OWNER, OPTION_INTO, OPTION_FOLLOW, OPTION_ALL, OPTION_JSON),
	.cli = CLI_IMPORT, .format = MAIL_IN_MAILDIR,
	.summary = "import mail from a Maildir",
	.details = "PATH is one user's Maildir, or the home directory that contains it.  Folders,\n"
		   "dates and flags are preserved.  If the mailbox here is empty, mail clients need\n"
		   "not download the mail again.  Run it again to import new mail.  Exits with 1 if\n"
		   "any message was not imported.");

COMMAND(import_mbox, "import mbox", HELP_IMPORT, HOLDER_OF_OWNER,
	.run = run_import, .words = "FILE…", .most = IDS_MAX,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_OWNER, OPTION_INTO, OPTION_FOLLOW, OPTION_ALL, OPTION_JSON),
	.cli = CLI_IMPORT, .format = MAIL_IN_MBOX,
	.summary = "import mail from mbox files",
	.details = "FILE can also be a directory of mbox files, as used by Thunderbird and Dovecot.\n"
		   "A Google Takeout file is imported into one mailbox per label.  Run it again to\n"
		   "import new mail.  Exits with 1 if any message was not imported.");

COMMAND(import_eml, "import eml", HELP_IMPORT, HOLDER_OF_OWNER,
	.run = run_import, .words = "FOLDER", .most = 1,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_OWNER, OPTION_INTO, OPTION_FOLLOW, OPTION_ALL, OPTION_JSON),
	.cli = CLI_IMPORT, .format = MAIL_IN_EML,
	.summary = "import a directory of .eml or .emlx files",
	.details = "Outlook, Apple Mail and Thunderbird save messages in these formats.  Each\n"
		   "subdirectory of FOLDER becomes a mailbox.  Run it again to import new mail.\n"
		   "Exits with 1 if any message was not imported.");

COMMAND(import_imap, "import imap", HELP_IMPORT, HOLDER_OF_OWNER,
	.run = run_import, .words = "HOST", .least = 1, .most = 1,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_OWNER, OPTION_AS, OPTION_MASTER, OPTION_PASSWORD_STDIN, OPTION_INTO, OPTION_FOLLOW,
			 OPTION_ALL, OPTION_ANY_CERTIFICATE, OPTION_TOKEN_STDIN, OPTION_JSON, OPTION_IMAP_TLS,
			 OPTION_OAUTH, OPTION_CLIENT_ID, OPTION_CLIENT_SECRET, OPTION_AUTHORITY),
	.cli = CLI_IMPORT, .format = MAIL_IN_IMAP,
	.summary = "import mail from an IMAP server",
	.details = "Prompts for the password on the source server.  HOST can include a port:\n"
		   "old.example.org:143.  With --all, each line of the file is SOURCE-NAME,USER or\n"
		   "SOURCE-NAME,USER,PASSWORD.  Run it again to import new mail.  Exits with 1 if\n"
		   "any message was not imported.");
