/* admin/command_table.h - commands, their words and options: for their own files, and for the command line. */
#ifndef ADMIN_COMMAND_TABLE_H
#define ADMIN_COMMAND_TABLE_H

#include <jansson.h>

#include "admin/command_row.h"
#include "services/system/node_host.h"
#include "lib/base/cancel.h"
#include "lib/base/json_make.h"
#include "lib/base/printable.h"
#include "lib/base/progname.h"
#include "lib/base/rfc3339.h"
#include "mailbox/mailbox.h"

struct option_word {
	enum option option;
	const char *word, *value; /* value NULL: takes no value */
	const char *summary;      /* NULL: internal, and never shown */
	size_t field;             /* the offset of its value in command_args; 0: the value is a count, or joins a list */
	bool once;                /* it looks repeatable, so a second value is refused; otherwise the last one counts */
	bool not_on_web;          /* it names a file of the node, discards data, or sends users' passwords to another host */
};

/* Returns entry i of the table of options; NULL past the end. */
const struct option_word *command_option_at(size_t i);
bool command_takes(const struct command *c, enum option option);

/* The command that argv begins with; *used words name it.  NULL: none. */
const struct command *command_find(const struct command *const *table, int argc, const char *const *argv, int *used);
/* The name of the command that was probably meant, where there is none of these words; NULL: none is near. */
const char *command_near(const struct command *const *table, int argc, const char *const *argv);
/* Reads what follows the name.  `words` is to have room for argc pointers.  FAIL_REFUSED: an option that it does not
 * take, too few words, too many. */
FAIL_CHECK enum fail command_parse(const struct command *c, int argc, const char *const *argv, const char **words,
				   struct command_args *out, struct failure *why);

/* Whether it is to have a password as input, which the command line asks for unless it comes with --password-stdin. */
bool command_wants_password(const struct command *c, const struct command_args *args);

/* Output. ---------------------------------------------------------------------------------------------------------- */

void command_out(struct command_ctx *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void command_err(struct command_ctx *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Has the host apply the op, again if another change was first.  Says on standard error what does not work. */
int command_change(struct command_ctx *ctx, struct directory_op *op);
/* Says on standard error why the op could not be applied, if it could not; changes nothing. */
int command_ask(struct command_ctx *ctx, struct directory_op *op);
/* The same, and *next is the directory as the op would leave it: a reference. */
int command_preview(struct command_ctx *ctx, const struct directory_op *op, struct directory **next);
/* Prints an error; returns COMMAND_FAILED. */
int command_error(struct command_ctx *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Prints an error in the arguments; returns COMMAND_USAGE. */
int command_usage(struct command_ctx *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Reports a likely mistake that a script may make on purpose: as a note, returning COMMAND_DONE; or, if ctx->strict, as an
 * error, returning COMMAND_FAILED.  Call it before anything is changed. */
int command_doubt(struct command_ctx *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Says on standard error why it could not be done; returns COMMAND_FAILED. */
int command_failed(struct command_ctx *ctx, const struct failure *why);
/* The same, but returns COMMAND_USAGE if the words made no sense (FAIL_REFUSED). */
int command_refused(struct command_ctx *ctx, const struct failure *why);
/* Puts it out, a member a line; consumes the reference. */
int command_json(struct command_ctx *ctx, json_t *json);

/* Looks up a user of `d`.  FAIL_NOTFOUND: there is none.  Also fails if the directory is damaged. */
FAIL_CHECK enum fail command_find_user(struct command_ctx *ctx, const struct directory *d, const char *name,
				       struct directory_user *out, struct failure *why);
/* True if the caller has disconnected. */
bool command_is_gone(struct command_ctx *ctx);
/* The same, or if the node is stopping, and waits for the command. */
bool command_is_interrupted(struct command_ctx *ctx);
/* Returns a cancellation that follows command_is_gone. */
struct cancel command_cancel(struct command_ctx *ctx);
/* As cluster_table_await, before a listing; prints a note if the list may be incomplete. */
void command_await_table(struct command_ctx *ctx, struct view table);

/* As content_read.  FAIL_LATER: this thin node lacks the body, and cannot fetch it now. */
FAIL_CHECK enum fail command_read_message(struct source *s, const struct message *m, struct buf *out, struct failure *why);
/* The newest state of the mail of a user, who may be gone.  FAIL_NOTFOUND: there is none here; says why. */
FAIL_CHECK enum fail command_home(struct command_ctx *ctx, const char *user, struct source *s, struct home **out,
				  struct failure *why);

/* The same, and keeps all that it names until command_unpin_home, whatever is deleted meanwhile. */
FAIL_CHECK enum fail command_pin_home(struct command_ctx *ctx, const char *user, enum pin_owner owner,
				      struct source *s, struct home **out,
				      struct failure *why);
void command_unpin_home(struct command_ctx *ctx, enum pin_owner owner, struct home **h); /* takes NULL */

/* A message in a list for people. */
struct command_mail {
	struct view mailbox; /* its name */
	struct guid id;      /* of the mailbox */
	uint32_t uid;
	int64_t time;
	uint64_t size;
	struct oid blob;
	struct oid stored; /* for content_read */
};
/* Puts it out as a line: time, mailbox, UID, size, sender and subject. */
void command_put_mail(struct command_ctx *ctx, struct source *s, const struct command_mail *m);
json_t *command_json_mail(struct source *s, const struct command_mail *m, const char *time_key);
/* Is that the mailbox that was asked for?  Without octets, any is.  INBOX in any case, accents composed or not. */
bool command_is_folder(struct view asked, struct view name);
/* As home_find, for a name as it was typed: its accents may be decomposed. */
FAIL_CHECK enum fail command_find_mailbox(struct home *h, struct source *s, struct view typed, struct mailbox **out,
					  struct failure *why);

/* Adds the UIDs that a word names: "5", "5,7", "5:9".  FAIL_REFUSED: it names none. */
FAIL_CHECK enum fail command_add_uids(const char *word, struct uid_range **uids, unsigned *n, struct failure *why);
/* A Message-ID without < and >, and without blanks around it. */
struct view command_bare_id(struct view id);
/* Purges these messages of the account `ref`, or all its mail (n = 0): at once here, soon on all nodes that hold it. */
FAIL_CHECK enum fail command_purge_blobs(struct command_ctx *ctx, const char *ref, const struct oid *blobs, unsigned n,
					 struct failure *why);

/* Shared by several commands. -------------------------------------------------------------------------------------- */

/* A quota and its use, for lists; `used` may be NULL.  The text is " (2 MiB of 5 GiB)", or empty without limit and mail.
 * The JSON is null without a limit. */
struct quota;
void command_put_quota(struct buf *b, const struct quota *limit, const struct quota *used);
json_t *command_json_quota(const struct quota *limit, const struct quota *used);
/* The part of user set that args->admin asks for. */
int command_set_admin(struct command_ctx *ctx, const struct command_args *args);
/* Appends what one user has, as JSON and as text. */
typedef void command_put_user(const struct directory *d, const struct record *user, json_t *array, struct buf *text);
/* Lists it of the user that args name, or of all. */
int command_list_users(struct command_ctx *ctx, const struct command_args *args, command_put_user *put);

#endif
