/* admin/command.c - the table of commands, their words and options, their help (command.h). */
#include "admin/command.h"

#include <assert.h>
#include <stdarg.h>
#include <time.h>

#include "admin/command_help.h"
#include "admin/command_hold.h"
#include "admin/command_table.h"
#include "lib/base/suggest.h"

#include "lib/base/banned.h"

#define HELP_MAX         65536u
#define ROUTE_DOMAINS_MAX 1000u
#define SECOND_FACTOR_WORDS 2 /* "123 456" */
/* Options that look as if they could be repeated.  Of others, the last value counts. */
#define ONCE_OPTIONS (OPTION_IP | OPTION_VIA | OPTION_HOST | OPTION_FOLDER | OPTION_MESSAGE_ID | OPTION_OWNER)
#define PASSWORD_OPTIONS (OPTION_PASSWORD_STDIN | OPTION_MAKE_PASSWORD | OPTION_HASH_STDIN | OPTION_ASK)

static const struct command commands[] = {
	{ "setup", "[USER]", 0, 1, OPTION_NAME | OPTION_JOIN | OPTION_THIN | OPTION_PASSWORD_STDIN | OPTION_MAKE_PASSWORD, false, false, NULL,
	  "set up this node and its first user",
	  "Creates the configuration, domain, user, DKIM key and certificate, starts the\n"
	  "node, and shows the DNS records to publish.  Overwrites nothing and can be\n"
	  "repeated.  With --join instead of USER, the node joins a cluster; a token that\n"
	  "is limited to some users sets up a laptop." },
	{ "init", "", 0, 0,
	  OPTION_NAME | OPTION_FROM_BACKUP | OPTION_KEY_STDIN | OPTION_REGION | OPTION_ENDPOINT | OPTION_SECRET_FILE, false,
	  false, NULL,
	  "create the data directory, store and certificate",
	  "Overwrites nothing.  With --name, first writes a minimal configuration file if\n"
	  "there is none.  With --from, restores the users, passwords and mail of the\n"
	  "newest backup, as a new cluster." },
	{ "serve", "", 0, 0, OPTION_INIT, false, false, NULL,
	  "run the node in the foreground",
	  "Logs to standard error, one line per event.  SIGTERM shuts the node down\n"
	  "gracefully; SIGHUP reloads the configuration." },
	{ "config test", "", 0, 0, 0, false, false, NULL,
	  "check the configuration file and the certificate", NULL },
	{ "domain add", "DOMAIN", 1, 1, 0, false, false, command_domain_add,
	  "accept mail for a domain", NULL },
	{ "domain list", "", 0, 0, OPTION_JSON, false, false, command_domain_list,
	  "list domains", NULL },
	{ "domain remove", "DOMAIN", 1, 1, 0, false, false, command_domain_remove,
	  "remove a domain that has no users or aliases", NULL },
	{ "domain set", "DOMAIN", 1, 1, OPTION_QUOTA | OPTION_MESSAGES, false, false, command_domain_set,
	  "set the default quota for a domain's users",
	  "A user's own quota takes precedence." },
	{ "user add", "USER", 1, 1, PASSWORD_OPTIONS, true, false, command_user_add,
	  "create a user",
	  "USER is a mail address.  Prompts for the password.  If a removed user of the\n"
	  "same name left mail in the store, the new user receives it." },
	{ "user list", "", 0, 0, OPTION_JSON, false, false, command_user_list,
	  "list users", NULL },
	{ "user remove", "USER", 1, 1, OPTION_WITH_MAIL, false, false, command_user_remove,
	  "remove a user, ending logins and delivery",
	  "The mail stays in the store unless you give --with-mail, which also works for a\n"
	  "user who was removed earlier." },
	{ "user set", "USER", 1, 1, OPTION_QUOTA | OPTION_MESSAGES | OPTION_ADMIN, false, false, command_user_set,
	  "set a user's quota or administrator role",
	  "Mail for a user who is over quota is refused, and the sender is notified.\n"
	  "Existing mail is kept." },
	{ "passwd", "USER", 1, 1, PASSWORD_OPTIONS, true, false, command_passwd,
	  "change a user's password",
	  "Closes the sessions that used the old password.  App passwords stay valid." },
	{ "login-link", "USER", 1, 1, OPTION_JSON, false, false, command_login_link,
	  "print a one-time web login link, valid for an hour",
	  "Use it for a first login or a forgotten password.  It invalidates the user's\n"
	  "previous link." },
	{ "logout", "USER", 1, 1, 0, false, false, command_logout,
	  "end a user's web sessions on all nodes",
	  "Sessions of mail clients are not affected." },
	{ "session end", "USER ID", 2, 2, 0, false, false, command_session_end,
	  "end one web session on all nodes",
	  "ID is from `session list`.  To end all of a user's sessions, use `logout`." },
	{ "session list", "USER", 1, 1, OPTION_JSON, false, false, command_session_list,
	  "list a user's web sessions: last use, address and browser", NULL },
	{ "second-factor on", "USER [CODE]", 1, 1 + SECOND_FACTOR_WORDS, OPTION_JSON, false, false, command_second_factor_on,
	  "enable two-factor authentication for web logins",
	  "Prints a secret for an authenticator app, and a URI for a QR code.  Run it\n"
	  "again with a first CODE to confirm.  Mail clients then need app passwords: the\n"
	  "user's main password no longer works for them." },
	{ "second-factor off", "USER", 1, 1, 0, false, false, command_second_factor_off,
	  "disable two-factor authentication", NULL },
	{ "second-factor show", "USER", 1, 1, OPTION_JSON, false, false, command_second_factor_show,
	  "show whether two-factor authentication is enabled", NULL },
	{ "app-password add", "USER NAME", 2, 2, OPTION_ONLY, false, false, command_app_password_add,
	  "generate and print a password for one mail client",
	  "NAME is a label, such as \"Ada's phone\".  The client can read and send mail\n"
	  "until you remove the password.  The password is shown only once." },
	{ "app-password list", "USER", 1, 1, OPTION_JSON, false, false, command_app_password_list,
	  "list app passwords: creation time, prefix and name", NULL },
	{ "app-password remove", "USER NAME", 2, 2, 0, false, false, command_app_password_remove,
	  "revoke an app password and close its sessions", NULL },
	{ "alias add", "ADDRESS TARGET…", 2, ALIAS_TARGETS_MAX + 1, 0, false, false, command_alias_add,
	  "create an alias, or add targets to it",
	  "ADDRESS must be in a local domain.  *@DOMAIN is a catch-all.  The alias\n"
	  "postmaster receives mail for postmaster without a domain.  The target *@DOMAIN\n"
	  "keeps the local part: with *@example.org *@old.example.net, mail for\n"
	  "max@example.org goes to max@old.example.net." },
	{ "alias list", "", 0, 0, OPTION_JSON, false, false, command_alias_list,
	  "list aliases and their targets", NULL },
	{ "alias remove", "ADDRESS [TARGET…]", 1, ALIAS_TARGETS_MAX + 1, 0, false, false, command_alias_remove,
	  "remove an alias, or some of its targets", NULL },
	{ "route add", "NAME", 1, 1,
	  OPTION_PRESET | OPTION_REGION | OPTION_HOST | OPTION_LOGIN | OPTION_PASSWORD_STDIN | OPTION_TLS | OPTION_ASK |
		  OPTION_RECIPIENTS,
	  true, false, command_route_add,
	  "add or replace a relay host for outbound mail",
	  "Prompts for the password if the relay needs a login.  An existing route of the\n"
	  "same name is replaced entirely." },
	{ "route use", "[DOMAIN…]", 0, ROUTE_DOMAINS_MAX, OPTION_VIA | OPTION_CHOOSE, false, false, command_route_use,
	  "select the routes for some domains, or the default",
	  "If a route fails, the next is tried.  The route direct delivers to the domain's\n"
	  "MX hosts.  With --via -, the domains use the default routes again." },
	{ "route list", "", 0, 0, OPTION_JSON, false, false, command_route_list,
	  "list routes and the domains that use them", NULL },
	{ "route remove", "NAME", 1, 1, 0, false, false, command_route_remove,
	  "remove an unused route", NULL },
	{ "route test", "NAME", 1, 1, 0, false, false, command_route_test,
	  "connect and log in to a relay, without sending mail",
	  "The node must be running." },
	{ "send-test", "ADDRESS", 1, 1, OPTION_FROM, false, false, command_send_test,
	  "send a test message and show the result",
	  "The sender is postmaster, or the user given with --from.  The message is routed\n"
	  "like any other.  Exits with 1 if no server accepted it.  The node must be\n"
	  "running." },
	{ "dkim rotate", "DOMAIN", 1, 1, OPTION_ED25519, false, false, command_dkim_rotate,
	  "create a DKIM key and print its DNS record",
	  "Until the record is published, prints it again and creates no further key." },
	{ "dkim list", "", 0, 0, OPTION_JSON, false, false, command_dkim_list,
	  "list DKIM keys", NULL },
	{ "dns", "DOMAIN", 1, 1, OPTION_ZONE | OPTION_MISSING | OPTION_JSON, false, false, command_dns,
	  "show and check the DNS records for a domain",
	  "Queries the DNS now, and accepts equivalent records.  Exits with 1 if a\n"
	  "required record is wrong.  --zone prints all records in zone file format;\n"
	  "--zone --missing prints only those that still have to be published." },
	{ "device add", "NAME", 1, 1, OPTION_IP | OPTION_FROM, false, false, command_device_add,
	  "let a device relay by IP address, without a login",
	  "For printers and scanners.  The device connects to the submission listeners,\n"
	  "and can use only the sender address given with --from." },
	{ "device list", "", 0, 0, OPTION_JSON, false, false, command_device_list,
	  "list devices that may relay without a login", NULL },
	{ "device remove", "NAME", 1, 1, 0, false, false, command_device_remove,
	  "revoke a device's permission to relay", NULL },
	{ "sender add", "USER ADDRESS", 2, 2, 0, false, false, command_sender_add,
	  "let a user send as another local address",
	  "@DOMAIN permits every address in the domain.  Replies go to the recipient of\n"
	  "that address." },
	{ "sender list", "[USER]", 0, 1, OPTION_JSON, false, false, command_sender_list,
	  "list users' additional sender addresses", NULL },
	{ "sender remove", "USER ADDRESS", 2, 2, 0, false, false, command_sender_remove,
	  "revoke a user's permission to send as an address", NULL },
	{ "delegate add", "USER WHO", 2, 2, 0, false, false, command_delegate_add,
	  "give another user full access to an account",
	  "WHO logs in with their own password as USER*WHO, such as\n"
	  "team@example.org*bob@example.org, and can then read, change, delete and send\n"
	  "mail as USER." },
	{ "delegate list", "[USER]", 0, 1, OPTION_JSON, false, false, command_delegate_list,
	  "list the login names of delegates", NULL },
	{ "delegate remove", "USER WHO", 2, 2, 0, false, false, command_delegate_remove,
	  "revoke a delegate's access",
	  "Also closes the delegate's open sessions." },
	{ "share add", "USER MAILBOX WHO", 3, 3, OPTION_RIGHTS, false, false, command_share_add,
	  "share a mailbox with another user",
	  "LETTERS are IMAP ACL rights: l (list), r (read), s (mark as seen), w (set other\n"
	  "flags), i (insert), t (mark as deleted), e (expunge), k (create child\n"
	  "mailboxes), x (delete or rename) and a (administer).  The default is lrs.\n"
	  "Replaces WHO's previous rights on the mailbox." },
	{ "share list", "[USER]", 0, 1, OPTION_JSON, false, false, command_share_list,
	  "list shares: owner, grantee, rights and mailbox", NULL },
	{ "share remove", "USER MAILBOX WHO", 3, 3, 0, false, false, command_share_remove,
	  "stop sharing a mailbox with a user", NULL },
	{ "bans list", "", 0, 0, OPTION_JSON, false, false, command_bans_list,
	  "list banned IP addresses",
	  "The node must be running." },
	{ "bans add", "ADDRESS [TIME]", 1, 2, OPTION_JSON, false, false, command_bans_add,
	  "ban an IP address or network on all nodes",
	  "ADDRESS can be a network, such as 192.0.2.0/24.  TIME is a duration such as 12h\n"
	  "or 90d; the default is 30 days.  The node must be running." },
	{ "bans lift", "ADDRESS", 1, 1, OPTION_JSON, false, false, command_bans_lift,
	  "lift a ban on all nodes",
	  "The node must be running." },
	{ "cluster invite", "", 0, 0, OPTION_USER | OPTION_ADDRESS, false, false, command_cluster_invite,
	  "print a token for one new node, valid for an hour",
	  "With --user, the new node holds only the mail of those users.  With --address,\n"
	  "other nodes connect to this node at that address from now on, instead of the\n"
	  "configured address." },
	{ "cluster join", "TOKEN", 1, 1, OPTION_ADDRESS | OPTION_THIN, false, false, command_cluster_join,
	  "join this node to a cluster",
	  "The node must have no users yet." },
	{ "cluster status", "", 0, 0, OPTION_JSON | OPTION_VERBOSE, false, false, command_cluster_status,
	  "show nodes, replication state and health checks",
	  "BEHIND counts the changes that a node has yet to receive from this node;\n"
	  "INCOMING, the messages that this node has yet to fetch from it.  Exits with 1\n"
	  "on any error." },
	{ "cluster address", "NODE HOST:PORT", 2, 2, 0, false, false, command_cluster_address,
	  "set the address at which to connect to a node",
	  "NODE is a name or a prefix of a node ID.  The address - removes the setting.\n"
	  "For this node itself, sets the address that all other nodes connect to; with -,\n"
	  "they use the address and name in its configuration." },
	{ "cluster leave", "", 0, 0, OPTION_ASK, false, false, command_cluster_leave,
	  "remove this node from the cluster permanently",
	  "Another node must already have all of this node's data; the command does not\n"
	  "wait for replication.  This node keeps its copy of the mail." },
	{ "cluster remove", "NODE", 1, 1, OPTION_ASK | OPTION_JSON, false, false, command_cluster_remove,
	  "remove a permanently lost node",
	  "Changes that only the removed node had are lost.  To remove a working node, run\n"
	  "cluster leave on it.  Lists the filters, forwards and vacation replies that the\n"
	  "node has changed: if it was stolen, check them." },
	{ "import maildir", "PATH", 0, 1, OPTION_OWNER | OPTION_INTO | OPTION_FOLLOW | OPTION_ALL | OPTION_JSON, false, false,
	  command_import,
	  "import mail from a Maildir",
	  "PATH is one user's Maildir, or the home directory that contains it.  Folders,\n"
	  "dates and flags are preserved.  If the mailbox here is empty, mail clients need\n"
	  "not download the mail again.  Run it again to import new mail.  Exits with 1 if\n"
	  "any message was not imported.", true },
	{ "import mbox", "FILE…", 0, IDS_MAX, OPTION_OWNER | OPTION_INTO | OPTION_FOLLOW | OPTION_ALL | OPTION_JSON, false,
	  false, command_import,
	  "import mail from mbox files",
	  "FILE can also be a directory of mbox files, as used by Thunderbird and Dovecot.\n"
	  "A Google Takeout file is imported into one mailbox per label.  Run it again to\n"
	  "import new mail.  Exits with 1 if any message was not imported.", true },
	{ "import eml", "FOLDER", 0, 1, OPTION_OWNER | OPTION_INTO | OPTION_FOLLOW | OPTION_ALL | OPTION_JSON, false, false,
	  command_import,
	  "import a directory of .eml or .emlx files",
	  "Outlook, Apple Mail and Thunderbird save messages in these formats.  Each\n"
	  "subdirectory of FOLDER becomes a mailbox.  Run it again to import new mail.\n"
	  "Exits with 1 if any message was not imported.", true },
	{ "import imap", "HOST", 1, 1,
	  OPTION_OWNER | OPTION_AS | OPTION_MASTER | OPTION_PASSWORD_STDIN | OPTION_INTO | OPTION_FOLLOW | OPTION_ALL |
		  OPTION_ANY_CERTIFICATE | OPTION_TOKEN_STDIN | OPTION_JSON | OPTION_IMAP_TLS | OPTION_OAUTH |
		  OPTION_CLIENT_ID | OPTION_CLIENT_SECRET | OPTION_AUTHORITY,
	  false, false, command_import,
	  "import mail from an IMAP server",
	  "Prompts for the password on the source server.  HOST can include a port:\n"
	  "old.example.org:143.  With --all, each line of the file is SOURCE-NAME,USER or\n"
	  "SOURCE-NAME,USER,PASSWORD.  Run it again to import new mail.  Exits with 1 if\n"
	  "any message was not imported.", true },
	{ "log", "USER [MAILBOX]", 1, 2, OPTION_JSON | OPTION_COUNT, false, false, command_log,
	  "show the history of a user's mail, newest first",
	  "With MAILBOX, shows only the changes to that mailbox." },
	{ "show", "USER MAILBOX UID", 3, 3, 0, false, false, command_show,
	  "print a message exactly as it is stored", NULL },
	{ "deleted", "USER", 1, 1, OPTION_SINCE | OPTION_FOLDER | OPTION_COUNT | OPTION_JSON, false, false,
	  command_deleted,
	  "list recoverable deleted mail, newest first",
	  "Deleted mail is kept for 30 days by default (keep_deleted)." },
	{ "undelete", "USER [UID…]", 1, UIDS_MAX + 1, OPTION_SINCE | OPTION_UID | OPTION_FOLDER, false, false,
	  command_undelete,
	  "restore deleted mail to its original mailbox",
	  "Without options, restores everything except Outbox.  Deleted mailboxes are\n"
	  "recreated.  The node must be running." },
	{ "restore", "USER", 1, 1, OPTION_AT | OPTION_FOLDER | OPTION_TARGET | OPTION_DRY_RUN | OPTION_JSON, false, false,
	  command_restore,
	  "restore a user's mail from a point in time",
	  "Messages that have since been moved or deleted are copied, with their dates and\n"
	  "flags, to a mailbox such as \"Restored 2026-12-18/INBOX\".  Nothing else\n"
	  "changes.  In a cluster, the node must be running." },
	{ "export maildir", "USER PATH", 2, 2, OPTION_FOLDER, false, false, command_export_maildir,
	  "export a user's mail to a new Maildir",
	  "Includes UIDs, flags, keywords and subscriptions, in the formats of Dovecot and\n"
	  "Courier.  PATH must be empty if it exists.  Exits with 1 if anything is\n"
	  "missing." },
	{ "export mbox", "USER PATH", 2, 2, OPTION_FOLDER, false, false, command_export_mbox,
	  "export a user's mail to a directory of mbox files",
	  "With --folder, PATH is a new file, or - for standard output.  Exits with 1 if\n"
	  "anything is missing." },
	{ "export tar", "USER PATH", 2, 2, OPTION_FOLDER, false, false, command_export_tar,
	  "export a user's mail as a Maildir in a tar archive",
	  "PATH is a new file, or - for standard output.  Exits with 1 if anything is\n"
	  "missing." },
	{ "sieve check", "[FILE]", 0, 1, 0, false, false, NULL,
	  "check a Sieve script without storing it",
	  "Without FILE, reads standard input." },
	{ "sieve put", "USER NAME [FILE]", 2, 3, 0, false, false, command_sieve_put,
	  "store a user's Sieve script",
	  "Without FILE, reads standard input.  Replaces a script of the same name." },
	{ "sieve activate", "USER NAME", 2, 2, 0, false, false, command_sieve_activate,
	  "select a user's active Sieve script",
	  "The name - deactivates filtering." },
	{ "sieve get", "USER [NAME]", 1, 2, 0, false, false, command_sieve_get,
	  "print a Sieve script, by default the active script", NULL },
	{ "sieve list", "USER", 1, 1, OPTION_JSON, false, false, command_sieve_list,
	  "list a user's Sieve scripts", NULL },
	{ "sieve remove", "USER NAME", 2, 2, 0, false, false, command_sieve_remove,
	  "remove a Sieve script",
	  "If the script was active, the user's mail is no longer filtered." },
	{ "purge", "USER [MAILBOX UID…]", 1, UIDS_MAX + 2, OPTION_MESSAGE_ID, false, false, command_purge,
	  "erase messages permanently on all nodes",
	  "Erases the messages from all of the user's mailboxes, from deleted mail and\n"
	  "from history.  Offline nodes do so when they reconnect; purged-everywhere is\n"
	  "logged when the last node has finished.  The node must be running." },
	{ "queue list", "[USER|ID…]", 0, IDS_MAX, OPTION_JSON, false, false, command_queue_list,
	  "list queued messages and why they are queued",
	  "Lists all messages, or those with the given users or IDs." },
	{ "queue show", "ID…", 1, IDS_MAX, OPTION_JSON, false, false, command_queue_show,
	  "show the delivery status for each recipient",
	  "ID is an ID from queue list, or a prefix of it." },
	{ "queue retry", "[USER|ID…]", 0, IDS_MAX, OPTION_JSON, false, false, command_queue_retry,
	  "attempt delivery now",
	  "Retries all messages, or those with the given users or IDs.  Includes held\n"
	  "messages, and messages in doubt, which may be delivered twice.  The node must\n"
	  "be running." },
	{ "queue drop", "USER|ID…", 1, IDS_MAX, OPTION_JSON, false, false, command_queue_drop,
	  "remove messages from the queue",
	  "With USER, removes all of the user's queued messages.  Exits with 1 if a\n"
	  "message may already have been sent.  The node must be running." },
	{ "queue hold", "USER|ID…", 1, IDS_MAX, OPTION_JSON, false, false, command_queue_hold,
	  "put messages on hold until queue retry",
	  "With USER, holds all of the user's queued messages.  The node must be running." },
	{ "backup init", "TARGET", 1, 1, OPTION_REGION | OPTION_ENDPOINT | OPTION_PASSWORD_STDIN | OPTION_ASK, true, false,
	  command_backup_init,
	  "set the backup target and print the backup key",
	  "TARGET is a directory on another disk, s3://BUCKET/PREFIX,\n"
	  "sftp://USER@HOST/PATH, or a git remote.  The cluster then makes a backup every\n"
	  "hour.  A previous target is replaced, but its contents are kept.  The key is\n"
	  "shown only once and is new each time: keep the previous key for earlier\n"
	  "backups.  The node must be running." },
	{ "backup password", "", 0, 0, OPTION_PASSWORD_STDIN | OPTION_ASK, true, false, command_backup_password,
	  "replace the credentials for the backup target",
	  "Takes a password, token or SSH key, and first tests it by logging in.  The\n"
	  "backup key does not change.  The node must be running." },
	{ "backup run", "", 0, 0, 0, false, false, command_backup_run,
	  "make a backup now",
	  "Backups are incremental.  Exits with 1 if the backup is incomplete.  The node\n"
	  "must be running." },
	{ "backup list", "", 0, 0, OPTION_JSON, false, false, command_backup_list,
	  "list backups, newest first", NULL },
	{ "backup check", "", 0, 0, OPTION_KEY_STDIN | OPTION_ASK, true, false, command_backup_check,
	  "verify the newest backup",
	  "Reads the whole backup and compares it with what was uploaded.  With\n"
	  "--key-stdin, also makes a trial restore and checks each message, which needs\n"
	  "free space equal to the size of the backup.  Exits with 1 if the backup is\n"
	  "damaged." },
	{ "backup restore", "[USER]", 0, 1,
	  OPTION_KEY_STDIN | OPTION_EVERYBODY | OPTION_AT | OPTION_FOLDER | OPTION_MESSAGE_ID | OPTION_TARGET | OPTION_ASK,
	  true, false, command_backup_restore,
	  "restore mail from a backup, keeping current mail",
	  "Prompts for the key that backup init printed.  Messages that have since been\n"
	  "moved or deleted are copied to a mailbox such as \"Restored 2026-12-18/INBOX\".\n"
	  "The node must be running." },
	{ "hold status", "", 0, 0, OPTION_JSON, false, false, command_hold_status,
	  "show which mail a thin node has",
	  "HEADERS counts the messages that can be listed offline, COMPLETE those that can\n"
	  "be read.  Of the ABSENT bodies, the WANTED ones are fetched ahead." },
	{ "hold fetch", "USER [MAILBOX]", 1, 2, 0, false, false, command_hold_fetch,
	  "fetch all message bodies to a thin node",
	  "MAILBOX includes its subfolders.  The bodies stay until their disk space is\n"
	  "needed.  The node must be running and online." },
	{ "checkpoint", "", 0, 0, 0, false, false, command_checkpoint,
	  "write the journal to packs, so that git can read it", NULL },
	{ "split", "[USER]", 0, 1, OPTION_DRY_RUN | OPTION_JSON, false, false, command_split,
	  "store the attachments of old mail only once",
	  "Converts large messages that were stored before format 4, of one user or all.\n"
	  "Clients notice nothing, and the other nodes follow.  If it is interrupted, run\n"
	  "it again." },
	{ "fsck", "", 0, 0,
	  OPTION_JSON | OPTION_REPAIR | OPTION_ADDRESS | OPTION_KEY_STDIN | OPTION_FROM_BACKUP | OPTION_ENDPOINT |
		  OPTION_REGION | OPTION_SECRET_FILE | OPTION_ACCEPT_LOSS | OPTION_ASK,
	  true, false, command_fsck,
	  "check the store for damage, and repair it",
	  "Reads the whole store, and reports the user, mailbox and UID of damaged mail.\n"
	  "--repair fetches damaged or missing objects from other nodes, and with\n"
	  "--key-stdin from the backup; it then reports what is still damaged and what to\n"
	  "do.  If the damage hides their locations, name a node with --address and the\n"
	  "backup with --from.  The node may be running or stopped.  Exits with 1 if\n"
	  "anything is damaged." },
	{ "restored", "", 0, 0, 0, false, false, command_restored,
	  "mark a stopped node as restored from an older copy",
	  "If the cluster has other members, the node switches to an unused UID range when\n"
	  "it starts.  Otherwise each mailbox gets a new UIDVALIDITY, and mail clients\n"
	  "download all mail again." },
	{ "status", "", 0, 0, OPTION_JSON | OPTION_VERBOSE, false, false, command_status,
	  "show this node's state, disk usage and health checks",
	  "Exits with 1 if this node has an error or is not running." },
	{ "stop", "", 0, 0, 0, false, true, command_stop,
	  "stop the running node and wait for it to exit", NULL },
	{ "version", "", 0, 0, 0, false, false, NULL,
	  "print the version, commit and storage formats", NULL },
};

#define N_COMMANDS (sizeof(commands) / sizeof(commands[0]))

static const struct option_word option_words[] = {
	{ OPTION_HELP, "--help", NULL, "show this help" },
	{ OPTION_JSON, "--json", NULL, "print JSON" },
	{ OPTION_VERBOSE, "--verbose", NULL, "also show internal details" },
	{ OPTION_PASSWORD_STDIN, "--password-stdin", NULL, "read the password from the first line of standard input" },
	{ OPTION_HASH_STDIN, "--hash-stdin", NULL, "read another server's password hash from standard input" },
	{ OPTION_MAKE_PASSWORD, "--make-password", NULL, "generate a password and print it" },
	{ OPTION_COUNT, "-n", "N", "show at most N entries" },
	{ OPTION_NAME, "--name", "NAME", "this node's host name, for a new configuration file" },
	{ OPTION_JOIN, "--join", "TOKEN", "join a cluster, with a token from cluster invite" },
	{ OPTION_THIN, "--thin", NULL, "hold only some message bodies (adds hold {})" },
	{ OPTION_WITH_MAIL, "--with-mail", NULL, "remove the mail too, on all nodes" },
	{ OPTION_USER, "--user", "USER", "limit the new node to this user's mail; may be repeated" },
	{ OPTION_INIT, "--init", NULL, "first run init if needed, using the system's host name" },
	{ OPTION_REPAIR, "--repair", NULL, "fetch damaged data from other nodes or the backup" },
	{ OPTION_ACCEPT_LOSS, "--accept-loss", NULL, "discard unrecoverable data (stopped single node only)" },
	{ OPTION_ADDRESS, "--address", "HOST:PORT", "a node's address for replication; may be repeated" },
	{ OPTION_SINCE, "--since", "WHEN", "only mail deleted since WHEN: 2026-12-18, yesterday, 2h" },
	{ OPTION_UID, "--uid", "N", "only the message with this UID; may be repeated" },
	{ OPTION_FOLDER, "--folder", "NAME", "only this mailbox" },
	{ OPTION_MESSAGE_ID, "--message-id", "ID", "the messages with this Message-ID, in any mailbox" },
	{ OPTION_PRESET, "--preset", "RELAY", "ses, mailgun, sendgrid or postmark" },
	{ OPTION_REGION, "--region", "REGION", "provider region: eu-west-1 (Amazon), eu (mailgun)" },
	{ OPTION_HOST, "--host", "HOST:PORT", "the address of a relay that has no preset" },
	{ OPTION_LOGIN, "--user", "NAME", "the user name at the relay" },
	{ OPTION_TLS, "--tls", "HOW", "on (default), tls, starttls; on a LAN also off, insecure" },
	{ OPTION_RECIPIENTS, "--recipients", "N", "maximum recipients per transaction; default 50" },
	{ OPTION_VIA, "--via", "ROUTE,…", "routes to use: direct,ses; with weights: direct=3,ses" },
	{ OPTION_CHOOSE, "--choose", "HOW", "order (default), weight (default with weights) or fastest" },
	{ OPTION_ONLY, "--only", "send", "the password can send mail, but not read it" },
	{ OPTION_IP, "--ip", "ADDRESS", "the device's IP address, or a network such as 10.0.0.0/24" },
	{ OPTION_FROM, "--from", "ADDRESS", "the sender address" },
	{ OPTION_ED25519, "--ed25519", NULL, "also create an Ed25519 key; few receivers support it" },
	{ OPTION_ZONE, "--zone", NULL, "print lines for a zone file" },
	{ OPTION_MISSING, "--missing", NULL, "omit records that are already correct" },
	{ OPTION_OWNER, "--user", "USER", "the user to import into" },
	{ OPTION_FOLLOW, "--follow", NULL, "also apply deletions and renames since the last import" },
	{ OPTION_ALL, "--all", "FILE", "import many users; each line is PATH-OR-NAME,USER" },
	{ OPTION_INTO, "--folder", "NAME", "import into this mailbox, or below it" },
	{ OPTION_AS, "--as", "NAME", "the user name on the source server, if it differs" },
	{ OPTION_MASTER, "--master", "NAME", "log in as this master user" },
	{ OPTION_TOKEN_STDIN, "--token-stdin", NULL, "log in with an OAuth access token from standard input" },
	{ OPTION_OAUTH, "--oauth", "PROVIDER", "microsoft or google: sign in with a browser" },
	{ OPTION_CLIENT_ID, "--client-id", "ID", "the OAuth client that you registered with the provider" },
	{ OPTION_CLIENT_SECRET, "--secret-file", "FILE", "private file with the client secret, or Google's JSON" },
	{ OPTION_AUTHORITY, "--authority", "TENANT", "Microsoft tenant, or the URL of another identity provider" },
	{ OPTION_IMAP_TLS, "--tls", "HOW", "implicit, starttls or off; default: detected" },
	{ OPTION_ANY_CERTIFICATE, "--any-certificate", NULL, "do not verify the source server's certificate" },
	{ OPTION_AT, "--at", "WHEN", "point in time: '2026-12-18 09:00', 2h, friday (at 00:00)" },
	{ OPTION_TARGET, "--into", "NAME", "destination mailbox; without --folder, their parent" },
	{ OPTION_DRY_RUN, "--dry-run", NULL, "only show what would be done" },
	{ OPTION_ENDPOINT, "--endpoint", "URL", "S3 endpoint, if not Amazon: https://s3.example.net" },
	{ OPTION_KEY_STDIN, "--key-stdin", NULL, "read the backup key from standard input" },
	{ OPTION_EVERYBODY, "--all", NULL, "all users" },
	{ OPTION_FROM_BACKUP, "--from", "TARGET", "the backup target, as for backup init" },
	{ OPTION_SECRET_FILE, "--secret-file", "FILE", "private file with the target's password or key" },
	{ OPTION_RIGHTS, "--rights", "LETTERS", "the rights to grant, such as lrs or lrswite" },
	{ OPTION_QUOTA, "--quota", "SIZE", "5G, 500M, none (unlimited) or default (the domain's)" },
	{ OPTION_MESSAGES, "--messages", "N", "message count quota: a number, none or default" },
	{ OPTION_ADMIN, "--admin", "on|off", "grant or revoke access to the admin console" },
	{ OPTION_ASK, COMMAND_ASK, NULL, NULL },
};

#define N_OPTIONS (sizeof(option_words) / sizeof(option_words[0]))

const struct command *command_at(size_t i)
{
	return i < N_COMMANDS ? &commands[i] : NULL;
}

const struct option_word *command_option_at(size_t i)
{
	return i < N_OPTIONS ? &option_words[i] : NULL;
}

/* Finding and parsing. --------------------------------------------------------------------------------------------- */

/* How many words of argv the name has, all the same; 0: another command. */
static int names(const char *name, int argc, const char *const *argv)
{
	struct view rest = view_str(name);
	int used = 0;

	while (rest.len > 0) {
		struct view word = view_cut(&rest, ' ');

		if (used == argc || !view_equal(word, view_str(argv[used])))
			return 0;
		used++;
	}
	return used;
}

const struct command *command_find(int argc, const char *const *argv, int *used)
{
	for (size_t i = 0; i < N_COMMANDS; i++) {
		*used = names(commands[i].name, argc, argv);
		if (*used > 0)
			return &commands[i];
	}
	return NULL;
}

/* Looks at the name, and at its words the other way round: "adduser", "list users". */
static void look_at(struct near *near, const char *name)
{
	struct view rest = view_str(name), first = view_cut(&rest, ' ');
	const char *before = near->word;
	char turned[80];

	near_look(near, name);
	(void)snprintf(turned, sizeof(turned), "%.*s %.*s", VIEW_FMT(rest), VIEW_FMT(first));
	if (rest.len > 0)
		near_look(near, turned);
	if (near->word != before)
		near->word = name;
}

/* What other programs call it. */
static const char *find_habit(const char *word)
{
	static const char *const habits[][2] = {
		{ "start", "serve" },     { "run", "serve" },           { "install", "setup" },
		{ "users", "user list" }, { "domains", "domain list" }, { "aliases", "alias list" },
		{ "routes", "route list" }, { "restart", "serve" },     { "password", "passwd" },
		{ "mailq", "queue list" }, { "quit", "stop" },          { "shutdown", "stop" },
		{ "reset-password", "passwd" }, { "app password", "app-password list" },
	};

	for (size_t i = 0; i < sizeof(habits) / sizeof(habits[0]); i++)
		if (strcmp(habits[i][0], word) == 0)
			return habits[i][1];
	return NULL;
}

/* Our word for it. */
static const char *translate(const char *word)
{
	static const char *const words[][2] = {
		{ "create", "add" },    { "new", "add" },   { "make", "add" }, { "delete", "remove" },
		{ "del", "remove" },    { "rm", "remove" }, { "ls", "list" },  { "password", "passwd" },
		{ "pasword", "passwd" }, { "pwd", "passwd" },
	};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcasecmp(words[i][0], word) == 0)
			return words[i][1];
	return word;
}

const char *command_near(int argc, const char *const *argv)
{
	const char *first = translate(argv[0]), *habit = find_habit(argv[0]);
	struct near one = { .typed = view_str(first) }, two = { 0 };
	const char *member = NULL; /* of the group that it names */
	unsigned members = 0;
	char words[160], typed[160];

	(void)snprintf(typed, sizeof(typed), "%s %s", argv[0], argc > 1 ? argv[1] : "");
	if (!habit)
		habit = find_habit(typed);
	if (habit)
		return habit;
	(void)snprintf(words, sizeof(words), "%s %s", first, argc > 1 ? translate(argv[1]) : "");
	two.typed = view_trim(view_str(words));
	for (size_t i = 0; i < N_COMMANDS; i++) {
		struct view rest = view_str(commands[i].name);

		look_at(&one, commands[i].name);
		look_at(&two, commands[i].name);
		if (view_equal(view_cut(&rest, ' '), one.typed)) {
			member = commands[i].name;
			members++;
		}
	}
	if (two.word)
		return two.word;
	if (members > 0)
		return members == 1 ? member : NULL;
	return one.word;
}

/* "--name", and "--name=VALUE" where it has one. */
static bool is_option(const struct option_word *o, const char *word)
{
	size_t len = strlen(o->word);

	return strncmp(o->word, word, len) == 0 && (word[len] == '\0' || (word[len] == '=' && o->value));
}

static const struct option_word *find_option(const struct command *c, const char *word)
{
	for (size_t i = 0; i < N_OPTIONS; i++)
		if (is_option(&option_words[i], word) && ((c->options | OPTION_HELP) & option_words[i].option))
			return &option_words[i];
	if (strcmp(word, "-h") == 0)
		return &option_words[0];
	return NULL;
}

static enum fail refuse_option(const struct command *c, const char *word, struct failure *why)
{
	struct near near = { .typed = view_str(word) };

	if (strncmp(word, "-c", 2) == 0)
		return fail_with(why, FAIL_REFUSED, "-c FILE goes before the command: posthorn -c FILE %s", c->name);
	for (size_t i = 0; i < N_OPTIONS; i++)
		if (option_words[i].summary && (c->options | OPTION_HELP) & option_words[i].option)
			near_look(&near, option_words[i].word);
	if (near.word)
		return fail_with(why, FAIL_REFUSED, "%s: no option %s; is it %s?", c->name, word, near.word);
	return fail_with(why, FAIL_REFUSED, "%s: no option %s; if it is an argument, put -- before it",
			 c->name, word);
}

static enum fail add_value(const struct option_word *o, const char *value, const char **list, unsigned *n, unsigned max,
			   struct failure *why)
{
	if (*n == max)
		return fail_with(why, FAIL_REFUSED, "%s may be given at most %u times", o->word, max);
	list[(*n)++] = value;
	return FAIL_NONE;
}

/* Where the value of an option goes that may stand once; NULL: it is none of these. */
static const char **place_of(enum option option, struct command_args *out)
{
	const struct {
		enum option option;
		const char **place;
	} places[] = {
		{ OPTION_NAME, &out->name },     { OPTION_SINCE, &out->since },
		{ OPTION_FOLDER, &out->folder }, { OPTION_MESSAGE_ID, &out->message_id },
		{ OPTION_PRESET, &out->preset }, { OPTION_REGION, &out->region },
		{ OPTION_HOST, &out->host },     { OPTION_LOGIN, &out->login },
		{ OPTION_TLS, &out->tls },       { OPTION_VIA, &out->via },
		{ OPTION_CHOOSE, &out->choose }, { OPTION_ONLY, &out->only },
		{ OPTION_IP, &out->ip },         { OPTION_FROM, &out->from },
		{ OPTION_OWNER, &out->owner },   { OPTION_ALL, &out->all },
		{ OPTION_INTO, &out->folder },   { OPTION_AS, &out->as },
		{ OPTION_MASTER, &out->master },
		{ OPTION_IMAP_TLS, &out->tls },  { OPTION_OAUTH, &out->oauth },
		{ OPTION_CLIENT_ID, &out->client_id }, { OPTION_CLIENT_SECRET, &out->secret_file },
		{ OPTION_AUTHORITY, &out->authority },
		{ OPTION_RECIPIENTS, &out->recipients },
		{ OPTION_ENDPOINT, &out->endpoint }, { OPTION_FROM_BACKUP, &out->from_backup },
		{ OPTION_SECRET_FILE, &out->secret_file }, { OPTION_RIGHTS, &out->rights },
		{ OPTION_QUOTA, &out->quota },   { OPTION_MESSAGES, &out->messages },
		{ OPTION_AT, &out->at },         { OPTION_TARGET, &out->into },
		{ OPTION_ADMIN, &out->admin },
		{ OPTION_JOIN, &out->token },
	};

	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++)
		if (places[i].option == option)
			return places[i].place;
	return NULL;
}

static enum fail take_value(const struct option_word *o, const char *value, struct command_args *out,
			    struct failure *why)
{
	const char **place = place_of(o->option, out);

	if (!value)
		return fail_with(why, FAIL_REFUSED, "%s needs a value, %s", o->word, o->value);
	if (o->option == OPTION_USER)
		return add_value(o, value, out->users, &out->n_users, NODE_GRANTS_MAX, why);
	if (o->option == OPTION_ADDRESS)
		return add_value(o, value, out->addresses, &out->n_addresses, NODE_ADDRESSES_MAX, why);
	if (o->option == OPTION_UID)
		return add_value(o, value, out->uids, &out->n_uids, UIDS_MAX, why);
	if (place && *place && strcmp(*place, value) != 0 && o->option & ONCE_OPTIONS)
		return fail_with(why, FAIL_REFUSED, "%s may be given only once; %s", o->word,
				 o->option == OPTION_VIA ? "put commas between routes" : "run the command once for each");
	if (place)
		*place = value;
	else if (!view_decimal(view_str(value), UINT32_MAX, &out->count))
		return fail_with(why, FAIL_REFUSED, "%s needs a number, not '%s'", o->word, value);
	return FAIL_NONE;
}

enum fail command_parse(const struct command *c, int argc, const char *const *argv, const char **words,
			struct command_args *out, struct failure *why)
{
	bool options_end = false;

	*out = (struct command_args){ .words = words };
	for (int i = 0; i < argc; i++) {
		const struct option_word *o = NULL;
		const char *value;

		if (options_end || argv[i][0] != '-' || argv[i][1] == '\0') {
			words[out->n++] = argv[i];
			continue;
		}
		if (strcmp(argv[i], "--") == 0) {
			options_end = true;
			continue;
		}
		o = find_option(c, argv[i]);
		if (!o)
			return refuse_option(c, argv[i], why);
		out->options |= o->option;
		if (!o->value)
			continue;
		value = strchr(argv[i], '=');
		if (value)
			value++;
		else if (i + 1 < argc && !find_option(c, argv[i + 1]))
			value = argv[++i];
		if (take_value(o, value, out, why) != FAIL_NONE)
			return FAIL_REFUSED;
	}
	if (out->options & OPTION_HELP)
		return FAIL_NONE;
	if (__builtin_popcountll(out->options & (OPTION_MAKE_PASSWORD | OPTION_PASSWORD_STDIN | OPTION_HASH_STDIN)) > 1)
		return fail_with(why, FAIL_REFUSED, "%s: give only one of --password-stdin, --hash-stdin and --make-password",
				 c->name);
	if (out->n < c->least || out->n > c->most)
		return fail_with(why, FAIL_REFUSED, "usage: posthorn %s%s%s%s", c->name, c->options ? " [OPTION…]" : "",
				 c->words[0] ? " " : "", c->words);
	return FAIL_NONE;
}

bool command_wants_password(const struct command *c, const struct command_args *args)
{
	bool has_login = !(c->options & OPTION_LOGIN) || args->login || args->preset;

	if (c->run == command_backup_check || c->run == command_fsck)
		return args->options & OPTION_KEY_STDIN;
	if (c->options & OPTION_ENDPOINT) /* a folder has none */
		return args->options & OPTION_PASSWORD_STDIN;
	return c->password && has_login && !(args->options & OPTION_MAKE_PASSWORD);
}

/* Running. --------------------------------------------------------------------------------------------------------- */

static int say_usage(struct command_ctx *ctx, const struct failure *why)
{
	(void)command_failed(ctx, why);
	return COMMAND_USAGE;
}

static int run_found(struct command_ctx *ctx, const struct command *c, int argc, const char *const *argv)
{
	const char **words = mem_array((size_t)argc + 1, sizeof(words[0]));
	struct command_args args;
	struct failure why;
	struct buf help;
	int code;

	if (command_parse(c, argc, argv, words, &args, &why) != FAIL_NONE) {
		code = say_usage(ctx, &why);
	} else if (args.options & OPTION_HELP) {
		buf_init(&help, HELP_MAX);
		command_help(c, &help);
		ctx->out(ctx, buf_view(&help));
		buf_finish(&help);
		code = COMMAND_DONE;
	} else {
		code = c->run(ctx, &args);
	}
	mem_free(words);
	return code;
}

int command_run(struct command_ctx *ctx, int argc, const char *const *argv)
{
	struct failure why;
	int used;
	const struct command *c = command_find(argc, argv, &used);

	if (!c || !c->run) {
		(void)fail_with(&why, FAIL_REFUSED, "no such command: %s", argc > 0 ? argv[0] : "");
		return say_usage(ctx, &why);
	}
	return run_found(ctx, c, argc - used, argv + used);
}
