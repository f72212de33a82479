/* admin/command_table.h - commands, their words and options: for their own files, and for the command line. */
#ifndef ADMIN_COMMAND_TABLE_H
#define ADMIN_COMMAND_TABLE_H

#include <jansson.h>

#include "admin/command.h"
#include "lib/base/progname.h"
#include "mailbox/mailbox.h"

enum option {
	OPTION_NONE,
	OPTION_HELP,
	OPTION_JSON,
	OPTION_VERBOSE,
	OPTION_PASSWORD_STDIN,
	OPTION_HASH_STDIN,
	OPTION_MAKE_PASSWORD,
	OPTION_COUNT,
	OPTION_SEARCH,
	OPTION_SORT,
	OPTION_OFFSET,
	OPTION_NAME,
	OPTION_JOIN,
	OPTION_THIN,
	OPTION_WITH_MAIL,
	OPTION_USER,
	OPTION_INIT,
	OPTION_REPAIR,
	OPTION_ACCEPT_LOSS,
	OPTION_ADDRESS,
	OPTION_SINCE,
	OPTION_UID,
	OPTION_FOLDER,
	OPTION_MESSAGE_ID,
	OPTION_TRACE_FROM,
	OPTION_TRACE_TO,
	OPTION_TRACE_MESSAGE_ID,
	OPTION_TRACE_ID,
	OPTION_TRACE_SINCE,
	OPTION_TRACE_UNTIL,
	OPTION_TRACE_OUTCOME,
	OPTION_SKIP_DMARC,
	OPTION_RULE_IP,
	OPTION_PRESET,
	OPTION_REGION,
	OPTION_HOST,
	OPTION_LOGIN,
	OPTION_TLS,
	OPTION_RECIPIENTS,
	OPTION_VIA,
	OPTION_CHOOSE,
	OPTION_ROUTE_FROM,
	OPTION_UNKNOWN_VIA,
	OPTION_OLD_IMAP,
	OPTION_OLD_POP3,
	OPTION_OLD_TLS,
	OPTION_ON_OLD_SERVER,
	OPTION_COPY_ONLY,
	OPTION_ONLY,
	OPTION_IP,
	OPTION_FROM,
	OPTION_ED25519,
	OPTION_ZONE,
	OPTION_MISSING,
	OPTION_DNS_SERVER,
	OPTION_TSIG_KEY,
	OPTION_DNS_API,
	OPTION_OWNER,
	OPTION_FOLLOW,
	OPTION_ALL,
	OPTION_INTO,
	OPTION_HOST_PASSWD,
	OPTION_HOST_VIRTUAL,
	OPTION_HOST_DOMAIN,
	OPTION_HOST_ROOT,
	OPTION_AS,
	OPTION_MASTER,
	OPTION_TOKEN_STDIN,
	OPTION_OAUTH,
	OPTION_CLIENT_ID,
	OPTION_CLIENT_SECRET,
	OPTION_AUTHORITY,
	OPTION_IMAP_TLS,
	OPTION_ANY_CERTIFICATE,
	OPTION_AT,
	OPTION_TARGET,
	OPTION_DRY_RUN,
	OPTION_NODE,
	OPTION_YES,
	OPTION_ENDPOINT,
	OPTION_CACHE,
	OPTION_HOST_KEY,
	OPTION_APPEND_ONLY,
	OPTION_AS_OF,
	OPTION_KEEP,
	OPTION_KEY_STDIN,
	OPTION_EVERYBODY,
	OPTION_FROM_BACKUP,
	OPTION_SECRET_FILE,
	OPTION_RIGHTS,
	OPTION_ALIAS_OF,
	OPTION_QUOTA,
	OPTION_MESSAGES,
	OPTION_ADMIN,
	OPTION_SEAL,
	OPTION_NEW_KEY,
	OPTION_NEW_RECOVERY_KEY,
	OPTION_HOLDERS,
	OPTION_MOVE_TO,
	OPTION_CANCEL,
	OPTION_NO_WAIT,
	OPTION_ASK, /* the command line's own: could it be done?  Nothing is changed */
	OPTION_KINDS,
};

#define COMMAND_ASK "--ask"
#define UIDS_MAX    1000u /* words that name UIDs */
#define TARGETS_MAX 16u   /* words that name nodes */
#define IDS_MAX     1000  /* words that name messages that wait */

struct command_args {
	bool given[OPTION_KINDS];
	uint64_t count;   /* -n */
	const char *search, *sort, *offset; /* of a list (paging.h) */
	const char *name; /* --name */
	const char *preset, *region, *host, *tls, *login; /* of a route; login: --user */
	const char *via, *choose, *recipients;
	struct {
		const char *via, *imap, *pop3, *on_old_server;
	} migration;
	const char *owner, *all; /* import: --user, --all */
	const char *as, *master; /* of the old server */
	const char *oauth, *client_id, *authority; /* import imap; with secret_file and tls */
	const char *from_backup, *endpoint, *secret_file, *host_key; /* the target of a backup */
	const char *as_of, *keep; /* of an append-only target */
	const char *alias_of; /* of a domain */
	const char *cache; /* of a bucket */
	const char *at, *into; /* restore */
	struct {
		const char *passwd, *virtual_maps, *domain, *root;
	} old_host; /* import dovecot */
	const char *quota, *messages; /* limits of a user or domain */
	const char *since, *folder, *message_id, *only, *ip, *from;
	struct {
		const char *to, *id, *until, *outcomes;
	} trace;
	const char *uids[UIDS_MAX]; /* --uid */
	unsigned n_uids;
	const char *users[NODE_GRANTS_MAX]; /* --user, each time it is there */
	unsigned n_users;
	const char *addresses[NODE_ADDRESSES_MAX]; /* --address */
	unsigned n_addresses;
	const char *const *words;
	int n;
	const char *node;   /* config: --node */
	const char *rights; /* of share */
	const char *admin;  /* on, off */
	const char *seal;   /* on, off */
	const char *token;  /* setup: --join */
	const char *holders; /* of a domain */
	const char *targets[TARGETS_MAX]; /* user move: --to */
	unsigned n_targets;
};

struct command {
	const char *name;  /* "user add" */
	const char *words; /* "USER": what follows it in the usage */
	int least, most;   /* how many words */
	const enum option *options; /* those it takes, besides --help, up to OPTION_NONE; NULL: none */
	bool password;     /* may want one as input (command_wants_password); takes OPTION_ASK */
	bool ends_node;    /* when done, the node's process ends */
	/* NULL: needs no node, and is run by the command line itself. */
	int (*run)(struct command_ctx *ctx, const struct command_args *args);
	const char *summary; /* one line */
	const char *details; /* a paragraph, or NULL */
	bool reads;          /* the command line reads mail for it (import.h) */
};

struct option_word {
	enum option option;
	const char *word, *value; /* value NULL: takes no value */
	const char *summary;      /* NULL: internal, and never shown */
	size_t field;             /* the offset of its value in command_args; 0: the value is a count, or joins a list */
	bool once;                /* it looks repeatable, so a second value is refused; otherwise the last one counts */
};

/* Return entry i of the table of commands, or of options; NULL past the end. */
const struct command *command_at(size_t i);
const struct option_word *command_option_at(size_t i);
bool command_takes(const struct command *c, enum option option);

/* The command that argv begins with; *used words name it.  NULL: none. */
const struct command *command_find(int argc, const char *const *argv, int *used);
/* The name of the command that was probably meant, where there is none of these words; NULL: none is near. */
const char *command_near(int argc, const char *const *argv);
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
/* Whether the node has another lane, should the one that it works with be lost.  FAIL_REFUSED: none; `why` has only the
 * fix, and COMMAND_NO_LANE says what is wrong. */
FAIL_CHECK enum fail command_check_lane(struct command_ctx *ctx, struct directory *d, struct failure *why);
#define COMMAND_NO_LANE "this data directory is a copy, and this node has no unused UID range for changes"
/* Puts it out, a member a line; consumes the reference. */
int command_json(struct command_ctx *ctx, json_t *json);
/* A JSON string; octets that are not UTF-8 become U+FFFD. */
json_t *command_json_text(struct view text);
/* The same, but null for empty text. */
json_t *command_json_optional(struct view text);
/* "2026-11-22T15:04:05Z"; null if it is 0, which is never. */
json_t *command_json_time(int64_t unix_s);
/* Appends text of others without what could steer a terminal: that, and what is not UTF-8, becomes '?'. */
void command_put_plain(struct buf *b, struct view text);
/* Appends "2026-11-22T15:04:05Z". */
void command_put_time(struct buf *b, int64_t unix_s);

/* Looks up a user of `d`.  FAIL_NOTFOUND: there is none.  Also fails if the directory is damaged. */
FAIL_CHECK enum fail command_find_user(struct command_ctx *ctx, const struct directory *d, const char *name,
				       struct directory_user *out, struct failure *why);
/* Returns the configuration in force: a reference. */
struct conf *command_conf(struct node_host *host);
/* True if the caller has disconnected. */
bool command_is_gone(struct command_ctx *ctx);
/* The same, or if the node is stopping, and waits for the command. */
bool command_is_interrupted(struct command_ctx *ctx);

/* A source that waits for the disk, and for another node where something is lacking or damaged here. */
struct command_source {
	struct source source;
	struct node_host *host;
};
struct source *command_source(struct command_source *s, struct command_ctx *ctx);
/* As content_read.  FAIL_LATER: this thin node lacks the body, and cannot fetch it now. */
FAIL_CHECK enum fail command_read_message(struct source *s, const struct message *m, struct buf *out, struct failure *why);
/* The ref (REF_NAME_MAX + 1 octets) and the newest commit of the mail of a user, who may be gone.  FAIL_NOTFOUND: there is
 * none here; says why. */
FAIL_CHECK enum fail command_head(struct command_ctx *ctx, const char *user, char *ref, struct oid *out,
				  struct failure *why);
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
/* Whether homes can be changed by commands now, in ways that came with format 2.  FAIL_LATER: the node is stopped, or others
 * could not do it; in words. */
FAIL_CHECK enum fail command_check_home(struct command_ctx *ctx, struct failure *why);
/* As change_home of struct node_host, but also on a stopped node that has no peers.  `n` may be NULL. */
FAIL_CHECK enum fail command_change_home(struct node_host *h, struct view user, struct op *op, unsigned *n,
					 struct failure *why);
/* Purges these messages of the account `ref`, or all its mail (n = 0): at once here, soon on all nodes that hold it. */
FAIL_CHECK enum fail command_purge_blobs(struct command_ctx *ctx, const char *ref, const struct oid *blobs, unsigned n,
					 struct failure *why);

/* What the table names. -------------------------------------------------------------------------------------------- */

/* These put a tar archive out, and the command line makes files of it. */
int command_export_maildir(struct command_ctx *ctx, const struct command_args *args);
int command_export_mbox(struct command_ctx *ctx, const struct command_args *args);
int command_export_tar(struct command_ctx *ctx, const struct command_args *args);
int command_bans_add(struct command_ctx *ctx, const struct command_args *args);
int command_bans_lift(struct command_ctx *ctx, const struct command_args *args);
int command_bans_list(struct command_ctx *ctx, const struct command_args *args);
int command_backup_init(struct command_ctx *ctx, const struct command_args *args);
int command_backup_password(struct command_ctx *ctx, const struct command_args *args);
int command_backup_show(struct command_ctx *ctx, const struct command_args *args);
int command_backup_list(struct command_ctx *ctx, const struct command_args *args);
int command_backup_check(struct command_ctx *ctx, const struct command_args *args);
int command_backup_restore(struct command_ctx *ctx, const struct command_args *args);
int command_backup_run(struct command_ctx *ctx, const struct command_args *args);
int command_dkim_list(struct command_ctx *ctx, const struct command_args *args);
int command_dkim_rotate(struct command_ctx *ctx, const struct command_args *args);
int command_dns(struct command_ctx *ctx, const struct command_args *args);
int command_domain_add(struct command_ctx *ctx, const struct command_args *args);
int command_domain_list(struct command_ctx *ctx, const struct command_args *args);
int command_domain_remove(struct command_ctx *ctx, const struct command_args *args);
int command_user_add(struct command_ctx *ctx, const struct command_args *args);
int command_user_list(struct command_ctx *ctx, const struct command_args *args);
int command_user_remove(struct command_ctx *ctx, const struct command_args *args);
int command_user_rename(struct command_ctx *ctx, const struct command_args *args);
int command_user_set(struct command_ctx *ctx, const struct command_args *args);
int command_domain_set(struct command_ctx *ctx, const struct command_args *args);
/* A quota and its use, for lists; `used` may be NULL.  The text is " (2 MiB of 5 GiB)", or empty without limit and mail.
 * The JSON is null without a limit. */
struct quota;
void command_put_quota(struct buf *b, const struct quota *limit, const struct quota *used);
json_t *command_json_quota(const struct quota *limit, const struct quota *used);
int command_login_link(struct command_ctx *ctx, const struct command_args *args);
int command_logout(struct command_ctx *ctx, const struct command_args *args);
int command_session_end(struct command_ctx *ctx, const struct command_args *args);
int command_session_list(struct command_ctx *ctx, const struct command_args *args);
/* The part of user set that args->admin asks for. */
int command_set_admin(struct command_ctx *ctx, const struct command_args *args);
int command_second_factor_off(struct command_ctx *ctx, const struct command_args *args);
int command_second_factor_on(struct command_ctx *ctx, const struct command_args *args);
int command_second_factor_show(struct command_ctx *ctx, const struct command_args *args);
int command_passwd(struct command_ctx *ctx, const struct command_args *args);
int command_alias_add(struct command_ctx *ctx, const struct command_args *args);
int command_alias_list(struct command_ctx *ctx, const struct command_args *args);
int command_alias_remove(struct command_ctx *ctx, const struct command_args *args);
int command_app_password_add(struct command_ctx *ctx, const struct command_args *args);
int command_app_password_list(struct command_ctx *ctx, const struct command_args *args);
int command_app_password_remove(struct command_ctx *ctx, const struct command_args *args);
int command_device_add(struct command_ctx *ctx, const struct command_args *args);
int command_device_list(struct command_ctx *ctx, const struct command_args *args);
int command_device_remove(struct command_ctx *ctx, const struct command_args *args);
/* Appends what one user has, as JSON and as text. */
typedef void command_put_user(const struct directory *d, const struct record *user, json_t *array, struct buf *text);
/* Lists it of the user that args name, or of all. */
int command_list_users(struct command_ctx *ctx, const struct command_args *args, command_put_user *put);
int command_sender_add(struct command_ctx *ctx, const struct command_args *args);
int command_sender_list(struct command_ctx *ctx, const struct command_args *args);
int command_sender_remove(struct command_ctx *ctx, const struct command_args *args);
int command_delegate_add(struct command_ctx *ctx, const struct command_args *args);
int command_delegate_list(struct command_ctx *ctx, const struct command_args *args);
int command_delegate_remove(struct command_ctx *ctx, const struct command_args *args);
int command_share_add(struct command_ctx *ctx, const struct command_args *args);
int command_share_list(struct command_ctx *ctx, const struct command_args *args);
int command_share_remove(struct command_ctx *ctx, const struct command_args *args);
int command_import(struct command_ctx *ctx, const struct command_args *args);
int command_log(struct command_ctx *ctx, const struct command_args *args);
int command_search(struct command_ctx *ctx, const struct command_args *args);
int command_show(struct command_ctx *ctx, const struct command_args *args);
int command_deleted(struct command_ctx *ctx, const struct command_args *args);
int command_purge(struct command_ctx *ctx, const struct command_args *args);
int command_queue_list(struct command_ctx *ctx, const struct command_args *args);
int command_queue_show(struct command_ctx *ctx, const struct command_args *args);
int command_queue_retry(struct command_ctx *ctx, const struct command_args *args);
int command_queue_drop(struct command_ctx *ctx, const struct command_args *args);
int command_queue_hold(struct command_ctx *ctx, const struct command_args *args);
int command_undelete(struct command_ctx *ctx, const struct command_args *args);
int command_bucket_adopt(struct command_ctx *ctx, const struct command_args *args);
int command_bucket_check(struct command_ctx *ctx, const struct command_args *args);
int command_bucket_init(struct command_ctx *ctx, const struct command_args *args);
int command_bucket_recall(struct command_ctx *ctx, const struct command_args *args);
int command_bucket_status(struct command_ctx *ctx, const struct command_args *args);
int command_checkpoint(struct command_ctx *ctx, const struct command_args *args);
int command_fsck(struct command_ctx *ctx, const struct command_args *args);
int command_cluster_invite(struct command_ctx *ctx, const struct command_args *args);
int command_cluster_join(struct command_ctx *ctx, const struct command_args *args);
int command_cluster_status(struct command_ctx *ctx, const struct command_args *args);
int command_cluster_address(struct command_ctx *ctx, const struct command_args *args);
int command_cluster_leave(struct command_ctx *ctx, const struct command_args *args);
int command_cluster_remove(struct command_ctx *ctx, const struct command_args *args);
int command_restore(struct command_ctx *ctx, const struct command_args *args);
int command_restored(struct command_ctx *ctx, const struct command_args *args);
int command_route_add(struct command_ctx *ctx, const struct command_args *args);
int command_route_list(struct command_ctx *ctx, const struct command_args *args);
int command_route_remove(struct command_ctx *ctx, const struct command_args *args);
int command_route_test(struct command_ctx *ctx, const struct command_args *args);
int command_route_use(struct command_ctx *ctx, const struct command_args *args);
int command_seal_off(struct command_ctx *ctx, const struct command_args *args);
int command_seal_on(struct command_ctx *ctx, const struct command_args *args);
int command_seal_recover(struct command_ctx *ctx, const struct command_args *args);
int command_seal_rotate(struct command_ctx *ctx, const struct command_args *args);
int command_seal_status(struct command_ctx *ctx, const struct command_args *args);
int command_send_test(struct command_ctx *ctx, const struct command_args *args);
int command_sieve_activate(struct command_ctx *ctx, const struct command_args *args);
int command_sieve_get(struct command_ctx *ctx, const struct command_args *args);
int command_sieve_list(struct command_ctx *ctx, const struct command_args *args);
int command_sieve_put(struct command_ctx *ctx, const struct command_args *args);
int command_sieve_remove(struct command_ctx *ctx, const struct command_args *args);
int command_split(struct command_ctx *ctx, const struct command_args *args);
int command_status(struct command_ctx *ctx, const struct command_args *args);
int command_stop(struct command_ctx *ctx, const struct command_args *args);
int command_local_sender_add(struct command_ctx *ctx, const struct command_args *args);
int command_local_sender_list(struct command_ctx *ctx, const struct command_args *args);
int command_local_sender_remove(struct command_ctx *ctx, const struct command_args *args);
int command_passkey_list(struct command_ctx *ctx, const struct command_args *args);
int command_passkey_remove(struct command_ctx *ctx, const struct command_args *args);
int command_passkey_require(struct command_ctx *ctx, const struct command_args *args);
int command_reports(struct command_ctx *ctx, const struct command_args *args);
int command_user_suspend(struct command_ctx *ctx, const struct command_args *args);
int command_user_resume(struct command_ctx *ctx, const struct command_args *args);
int command_trace(struct command_ctx *ctx, const struct command_args *args);
int command_sender_rule_allow(struct command_ctx *ctx, const struct command_args *args);
int command_sender_rule_block(struct command_ctx *ctx, const struct command_args *args);
int command_sender_rule_list(struct command_ctx *ctx, const struct command_args *args);
int command_sender_rule_remove(struct command_ctx *ctx, const struct command_args *args);
int command_webhook_add(struct command_ctx *ctx, const struct command_args *args);
int command_webhook_list(struct command_ctx *ctx, const struct command_args *args);
int command_webhook_remove(struct command_ctx *ctx, const struct command_args *args);
int command_webhook_secret(struct command_ctx *ctx, const struct command_args *args);
int command_webhook_rotate(struct command_ctx *ctx, const struct command_args *args);
int command_webhook_test(struct command_ctx *ctx, const struct command_args *args);

#endif
