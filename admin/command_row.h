/* admin/command_row.h - all properties of a command, in one row that follows its code (CONTRIBUTING.md). */
#ifndef ADMIN_COMMAND_ROW_H
#define ADMIN_COMMAND_ROW_H

#include "admin/command_list.h"

/* Defines the row command_ID.  Four arguments are required, and designated fields of struct command follow them.  A row
 * that is not in COMMAND_LIST does not compile, and an entry of that list without a row does not link. */
#define COMMAND(id, name_, section_, holder_, ...)                                                                     \
	_Static_assert(sizeof(command_##id) > 0, "add the command to COMMAND_LIST in admin/command_list.h");           \
	const struct command command_##id = { .name = (name_), .section = (section_), .holder = (holder_), __VA_ARGS__ }

#define TAKES(...)       ((const enum option[]){ __VA_ARGS__, OPTION_NONE })
#define PASSWORD_OPTIONS OPTION_PASSWORD_STDIN, OPTION_MAKE_PASSWORD, OPTION_HASH_STDIN, OPTION_ASK

/* The sections of `posthorn --help`; their headings are in command_help.c. */
enum command_section {
	HELP_NODE,
	HELP_USERS,
	HELP_ACCESS,
	HELP_LDAP,
	HELP_SEALING,
	HELP_OUTBOUND,
	HELP_SENDMAIL,
	HELP_WEBHOOKS,
	HELP_TRACE,
	HELP_QUEUE,
	HELP_SIEVE,
	HELP_HISTORY,
	HELP_IMPORT,
	HELP_CLUSTER,
	HELP_BUCKET,
	HELP_MAINTENANCE,
	HELP_SECTIONS,
};

/* The account that a command reads or changes.  A server that does not hold the account passes the command to a holder
 * (remote/dispatch.h).  If the argument that names the account is absent, the command runs where it was given. */
enum command_holder {
	NO_HOLDER,        /* it needs no account, or asks the holders itself (remote/call.h) */
	HOLDER_OF_USER,   /* the first argument */
	HOLDER_OF_OWNER,  /* the value of OPTION_OWNER */
	HOLDER_OF_SENDER, /* the account that queues mail from OPTION_FROM, or from postmaster */
};

/* The conditions under which a command needs that holder; by default, it always does. */
struct command_routing {
	enum option only_with, not_with;
	bool only_if_sealed;     /* otherwise it changes only the directory */
	enum option always_with; /* overrides only_if_sealed */
	bool needs_mail;         /* it would mistake an account that has not arrived for an empty one */
	bool revives;            /* it brings back an account whose holders are lost */
};

/* Access from a browser, which node/http/page_commands.c enforces (docs/security.md). */
struct command_web {
	enum {
		WEB_DENIED,
		WEB_ADMINS,
		WEB_ONESELF, /* administrators, and any user whose own name is the first argument */
	} who;
	bool changes;     /* a modifying command: logged with its user */
	bool logs_in;     /* changes the credentials of the user in the first argument */
	bool confirms;    /* users who run it for themselves confirm their password (web_user_is_confirmed) */
	bool for_members; /* with WEB_ONESELF: also for the members of the shared mailbox in the first argument */
	bool is_slow;     /* waits for other hosts, or takes minutes: it has a pool and a limit of its own */
	bool hides_urls;  /* an argument with a slash may be a secret URL, however mistyped, and is not logged */
	bool if_drained;  /* only on a drained node, on which no user depends */
	unsigned logged;  /* leading arguments that are safe to log; 0: all */
	/* When the command verifies its input as a password or recovery key. */
	enum { VERIFIES_NEVER, VERIFIES_IF_SEALED, VERIFIES_ALWAYS } verifies;
};

/* The audit log records every command, except under OPTION_ASK or OPTION_DRY_RUN, and except subcommands with a verb
 * such as `list` (audit/words.c).  `hides_urls` and `logged` above apply to it too, also on the command line. */
struct command_audit {
	bool is_exempt;        /* it changes nothing, and shows no message's text */
	enum option only_with; /* the same, unless this option is given */
	bool hides_words;      /* even its first argument is a secret */
};

/* The secret that the command line reads into ctx->input.  If the command takes OPTION_ASK, it is first run with that
 * option, so that nobody is asked for a secret in vain. */
struct command_input {
	enum {
		READS_NOTHING,
		READS_PASSWORD,    /* one line */
		READS_CREDENTIALS, /* the same, but standard input may have several lines, as in an SSH key */
		READS_BACKUP_KEY,
		READS_CERTIFICATE,
		READS_SETTING,
	} kind;
	const char *prompt; /* for a password; NULL: a new password, which is typed twice */
	enum option only_with;
	bool (*only_if)(const struct command_args *args);
};

/* What the command line asks for, so that a command can open a user's keys (docs/sealing.md). */
enum command_unlock {
	UNLOCK_NEVER,
	UNLOCK_ALWAYS,            /* the password or the recovery key */
	UNLOCK_IF_NEEDED,         /* the same, if the node answers COMMAND_NEEDS_SECRET */
	UNLOCK_WITH_OLD_PASSWORD, /* `input`; then the old password or the recovery key, if needed */
	UNLOCK_TO_RECOVER,        /* the recovery key or an earlier password; then the new password */
	UNLOCK_TO_SEAL,           /* the password; then a new recovery key is typed back */
};

/* Which users the arguments USER and WHO may name (user_words.h). */
enum command_users {
	USERS_EXISTING,
	USERS_ALSO_REMOVED, /* the command also works on what a removed user has left */
	USERS_NEW,          /* the user has no key yet, so the argument stays as it was typed */
};

/* The command line's part in a command.  It opens files with the caller's privileges, not with the node's. */
enum command_cli {
	CLI_PLAIN,
	CLI_OWN_PARSER, /* run_local gets the arguments unparsed */
	CLI_SCRIPT,     /* reads a Sieve script into ctx->input */
	CLI_LIST,       /* reads the text file in the first argument into ctx->input */
	CLI_IMPORT,     /* reads data in `format`, and sends it to the node (import/protocol.h) */
	CLI_EXPORT,     /* unpacks the command's output, a tar archive, into `format` */
};

enum command_format {
	MAIL_IN_MAILDIR = 1,
	MAIL_IN_MBOX,
	MAIL_IN_EML,
	MAIL_IN_TAR,
	MAIL_IN_IMAP,
	MAIL_IN_CPANEL,
	MAIL_IN_DOVECOT,
	COLLECTIONS_IN_ICS,
	COLLECTIONS_IN_VCF,
	COLLECTIONS_IN_DAV,
};

struct cli;

struct command {
	const char *name; /* "user add" */
	enum command_section section;
	enum command_holder holder;
	/* The code of a NODE command, or of a LOCAL command.  Both return the exit code. */
	int (*run)(struct command_ctx *ctx, const struct command_args *args);
	int (*run_local)(struct cli *cli);
	const char *summary; /* one line */
	const char *details; /* a paragraph, or NULL */

	const char *words;          /* the arguments in the usage, or NULL.  Those called USER or WHO are users */
	int least, most;            /* the number of arguments */
	const enum option *options; /* TAKES(…), besides --help; or NULL */
	enum command_users users;
	bool takes_query; /* an argument may begin with a minus sign */

	bool ends_node;          /* the node's process exits afterwards */
	bool is_always_admitted; /* it runs even if hanging commands have taken all slots (control.h) */
	struct command_routing routing;
	struct command_web web;
	struct command_audit audit;

	struct command_input input;
	const char *question; /* asked at a terminal if the command prints a warning under OPTION_ASK */
	enum command_unlock unlock;
	enum command_cli cli;
	enum command_format format;
};

#define COMMAND_DECLARE(id) extern const struct command command_##id;
COMMAND_LIST(COMMAND_DECLARE, COMMAND_DECLARE)

/* These expand COMMAND_LIST to a table of commands: an array of pointers that ends with NULL. */
#define COMMAND_INCLUDE(id) &command_##id,
#define COMMAND_OMIT(id)

/* The table of the NODE commands. */
extern const struct command *const node_commands[];

#endif
