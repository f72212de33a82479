/* admin/command.c - the table of commands, their words and options, their help (command.h). */
#include "admin/command.h"

#include <assert.h>
#include <stdarg.h>
#include <time.h>

#include "admin/command_certificate.h"
#include "admin/command_config.h"
#include "admin/command_dns_publish.h"
#include "admin/command_help.h"
#include "admin/command_hold.h"
#include "admin/command_make_room.h"
#include "admin/command_table.h"
#include "admin/migration/command.h"
#include "admin/paging.h"
#include "admin/import/background.h"
#include "admin/ldap/command.h"
#include "admin/placement/command.h"
#include "admin/remote/dispatch.h"
#include "admin/stats.h"
#include "admin/user_words.h"
#include "mailbox/room_policy.h"

#include "lib/base/banned.h"

#define HELP_MAX         65536u
#define ROUTE_DOMAINS_MAX 1000u
#define SECOND_FACTOR_WORDS 2 /* "123 456" */
#define PASSWORD_OPTIONS OPTION_PASSWORD_STDIN, OPTION_MAKE_PASSWORD, OPTION_HASH_STDIN, OPTION_ASK
#define TAKES(...)       (const enum option[]){ __VA_ARGS__, OPTION_NONE }

static const struct command commands[] = {
	{ "setup", "[USER]", 0, 1, TAKES(OPTION_NAME, OPTION_JOIN, OPTION_THIN, OPTION_PASSWORD_STDIN, OPTION_MAKE_PASSWORD), false, false, NULL,
	  "set up this node and its first user",
	  "Creates the configuration, domain, user, DKIM key and certificate, starts the\n"
	  "node, and shows the DNS records to publish.  Overwrites nothing and can be\n"
	  "repeated.  With --join instead of USER, the node joins a cluster; a token that\n"
	  "is limited to some users sets up a laptop." },
	{ "init", "", 0, 0,
	  TAKES(OPTION_NAME, OPTION_FROM_BACKUP, OPTION_KEY_STDIN, OPTION_REGION, OPTION_ENDPOINT, OPTION_HOST_KEY, OPTION_SECRET_FILE,
		  OPTION_AS_OF), false,
	  false, NULL,
	  "create the data directory, store and certificate",
	  "Overwrites nothing.  With --name, first writes a minimal configuration file if\n"
	  "there is none.  With --from, restores the users, passwords and mail of the\n"
	  "newest backup, as a new cluster." },
	{ "serve", "", 0, 0, TAKES(OPTION_INIT), false, false, NULL,
	  "run the node in the foreground",
	  "Logs to standard error, one line per event.  SIGTERM shuts the node down\n"
	  "gracefully; SIGHUP reloads the configuration." },
	{ "config list", "", 0, 0, TAKES(OPTION_NODE, OPTION_JSON), false, false, command_config_list,
	  "list the settings, and where each value comes from",
	  "A value comes from the default, the cluster's setting, the node's setting or the\n"
	  "node's file; the later one wins.  Nodes that differ are named below the key." },
	{ "config get", "KEY", 1, 1, TAKES(OPTION_NODE), false, false, command_config_get,
	  "print the value of a setting", NULL },
	{ "config set", "KEY [VALUE…]", 1, CONFIG_WORDS_MAX,
	  TAKES(OPTION_NODE, OPTION_YES, OPTION_DRY_RUN, OPTION_JSON, OPTION_PASSWORD_STDIN, OPTION_ASK), true, false,
	  command_config_set,
	  "store a setting for all nodes, or for one",
	  "Takes effect at once: config set limits.message_max 25M.  A list is several\n"
	  "words, or has commas.  A secret is read from standard input.  A shorter\n"
	  "keep_deleted or expire asks first.  For the keys, see man posthorn.conf." },
	{ "config unset", "KEY", 1, 1, TAKES(OPTION_NODE, OPTION_YES, OPTION_DRY_RUN, OPTION_JSON, OPTION_ASK), false, false,
	  command_config_unset,
	  "remove a stored setting", NULL },
	{ "config log", "[KEY]", 0, 1, TAKES(OPTION_COUNT, OPTION_JSON), false, false, command_config_log,
	  "list the changes of settings, newest first", NULL },
	{ "config import", "", 0, 0, TAKES(OPTION_NODE, OPTION_DRY_RUN), false, false, command_config_import,
	  "copy this node's file into the stored settings",
	  "Takes the file as the node last loaded it, and prints the lines that can go." },
	{ "config test", "", 0, 0, NULL, false, false, NULL,
	  "check the configuration file and the certificate", NULL },
	{ "domain add", "DOMAIN", 1, 1, TAKES(OPTION_ALIAS_OF), false, false, command_domain_add,
	  "accept mail for a domain",
	  "With --alias-of example.org, every user and alias of example.org also has its\n"
	  "address in this domain, and can send from it." },
	{ "domain list", "", 0, 0, TAKES(OPTION_JSON), false, false, command_domain_list,
	  "list domains", NULL },
	{ "domain remove", "DOMAIN", 1, 1, NULL, false, false, command_domain_remove,
	  "remove a domain that has no users or aliases", NULL },
	{ "domain set", "DOMAIN", 1, 1, TAKES(OPTION_ALIAS_OF, OPTION_QUOTA, OPTION_MESSAGES, OPTION_SEAL, OPTION_HOLDERS,
		  OPTION_UNKNOWN_VIA, OPTION_OLD_IMAP, OPTION_OLD_POP3, OPTION_OLD_TLS, OPTION_ANY_CERTIFICATE, OPTION_ON_OLD_SERVER),
	  false, false, command_domain_set,
	  "set a domain's quota, sealing, holders or old server",
	  "A user's own quota takes precedence.  With --seal on, user add seals each new\n"
	  "user and prints the recovery key; existing users stay as they are.  With\n"
	  "--holders 2, each new user is stored on two servers instead of all; existing\n"
	  "users move with cluster rebalance." },
	{ "user add", "USER", 1, 1, TAKES(PASSWORD_OPTIONS), true, false, command_user_add,
	  "create a user",
	  "USER is a mail address.  Prompts for the password.  If a removed user of the\n"
	  "same name left mail in the store, the new user receives it." },
	{ "user list", "[USER]", 0, 1, TAKES(OPTION_JSON, PAGING_OPTIONS), false, false, command_user_list,
	  "list users, with disk use and last login",
	  "KEY is name, disk, login or created." },
	{ "user remove", "USER", 1, 1, TAKES(OPTION_WITH_MAIL), false, false, command_user_remove,
	  "remove a user, ending logins and delivery",
	  "The mail stays in the store unless you give --with-mail, which also works for a\n"
	  "user who was removed earlier." },
	{ "user rename", "USER NEW", 2, 2, NULL, false, false, command_user_rename,
	  "give a user a new address",
	  "Mail, UIDs, passwords, filters and shares are kept.  The old address becomes\n"
	  "an alias, and no longer logs in.  NEW may be in another domain, or be an\n"
	  "alias of this user." },
	{ "user set", "USER", 1, 1, TAKES(OPTION_QUOTA, OPTION_MESSAGES, OPTION_ADMIN, OPTION_ON_OLD_SERVER), false, false, command_user_set,
	  "set a user's quota or administrator role",
	  "Mail for a user who is over quota is refused, and the sender is notified.\n"
	  "Existing mail is kept." },
	{ "user suspend", "USER", 1, 1, NULL, false, false, command_user_suspend,
	  "refuse a user's logins, and keep the mail",
	  "Open sessions end.  New mail is still delivered, and filters still run.\n"
	  "Delegates and guests keep their access." },
	{ "user resume", "USER", 1, 1, NULL, false, false, command_user_resume,
	  "let a suspended user log in again", NULL },
	{ "user migrate", "USER", 1, 1,
	  TAKES(OPTION_AS, OPTION_MASTER, OPTION_PASSWORD_STDIN, OPTION_COPY_ONLY, OPTION_JSON, OPTION_ASK),
	  true, false, command_user_migrate,
	  "move a user here from the domain's old server",
	  "Imports the mail, ends the sessions at the old server, imports the rest, and\n"
	  "serves the user here.  It can be repeated, and then continues or fetches late\n"
	  "mail.  Name the old server first, with domain set --unknown-via." },
	{ "user where", "USER", 1, 1, TAKES(OPTION_JSON), false, false, command_user_where,
	  "show which nodes hold a user's mail",
	  "Also shows a move that is under way, and the nodes that have a copy now." },
	{ "user move", "USER --to NODE…", 1, TARGETS_MAX, TAKES(OPTION_MOVE_TO, OPTION_NO_WAIT), false, false, command_user_move,
	  "move a user's mail to other servers",
	  "Name all servers that are to hold the user.  The user stays online, and mail\n"
	  "clients at most reconnect.  Waits until the move is complete; if the command is\n"
	  "interrupted, the move continues.  To cancel it, move the user back." },
	{ "passwd", "USER", 1, 1, TAKES(PASSWORD_OPTIONS, OPTION_NEW_KEY), true, false, command_passwd,
	  "change a user's password",
	  "Closes the sessions that used the old password.  App passwords stay valid.\n"
	  "For a sealed user it also needs the old password or the recovery key, which is\n"
	  "the next line of standard input.  If both are lost, use --new-key." },
	{ "seal on", "USER", 1, 1, TAKES(OPTION_PASSWORD_STDIN, OPTION_YES, OPTION_DRY_RUN, OPTION_JSON, OPTION_ASK), false,
	  false, command_seal_on,
	  "encrypt a user's mail: only the user's logins open it",
	  "Asks for the user's password, prints a recovery key, and asks for it back unless\n"
	  "you give --yes.  Existing mail is encrypted in the background.  Existing app\n"
	  "passwords must be made again." },
	{ "seal off", "USER", 1, 1, TAKES(OPTION_PASSWORD_STDIN, OPTION_KEY_STDIN, OPTION_YES, OPTION_ASK), false, false,
	  command_seal_off,
	  "store a user's mail unencrypted again",
	  "Asks for the password or the recovery key.  Existing mail is decrypted in the\n"
	  "background." },
	{ "seal status", "[USER]", 0, 1, TAKES(OPTION_JSON), false, false, command_seal_status,
	  "show whether a user is sealed, or list sealed users", NULL },
	{ "seal rotate", "USER", 1, 1,
	  TAKES(OPTION_NEW_RECOVERY_KEY, OPTION_PASSWORD_STDIN, OPTION_YES, OPTION_DRY_RUN, OPTION_JSON, OPTION_ASK), false,
	  false, command_seal_rotate,
	  "use a new key for a sealed user's new mail",
	  "Run it after replacing a password that may be known to others: with an old\n"
	  "backup, that password opens the old key.  It needs no password.  The recovery\n"
	  "key and app passwords stay valid.  If the recovery key is lost or known to\n"
	  "others, add --new-recovery-key, which asks for the password as `seal on` does." },
	{ "seal recover", "USER", 1, 1, TAKES(OPTION_PASSWORD_STDIN, OPTION_KEY_STDIN, OPTION_ASK), false, false,
	  command_seal_recover,
	  "open sealed mail with a recovery key or old password",
	  "Asks for one of these, and then for the password to use from now on, which may\n"
	  "be the current one.  Brings mail back from Locked/." },
	{ "login-link", "USER", 1, 1, TAKES(OPTION_JSON), false, false, command_login_link,
	  "print a one-time web login link, valid for an hour",
	  "Use it for a first login or a forgotten password.  It invalidates the user's\n"
	  "previous link." },
	{ "logout", "USER", 1, 1, NULL, false, false, command_logout,
	  "end a user's web sessions on all nodes",
	  "Sessions of mail clients are not affected." },
	{ "session end", "USER ID", 2, 2, NULL, false, false, command_session_end,
	  "end one web session on all nodes",
	  "ID is from `session list`.  To end all of a user's sessions, use `logout`." },
	{ "session list", "USER", 1, 1, TAKES(OPTION_JSON), false, false, command_session_list,
	  "list a user's web sessions: last use, address and browser", NULL },
	{ "second-factor on", "USER [CODE]", 1, 1 + SECOND_FACTOR_WORDS, TAKES(OPTION_JSON), false, false, command_second_factor_on,
	  "enable two-factor authentication for web logins",
	  "Prints a secret for an authenticator app, and a URI for a QR code.  Run it\n"
	  "again with a first CODE to confirm.  Mail clients then need app passwords: the\n"
	  "user's main password no longer works for them." },
	{ "second-factor off", "USER", 1, 1, NULL, false, false, command_second_factor_off,
	  "disable two-factor authentication", NULL },
	{ "second-factor show", "USER", 1, 1, TAKES(OPTION_JSON), false, false, command_second_factor_show,
	  "show whether two-factor authentication is enabled", NULL },
	{ "passkey list", "USER", 1, 1, TAKES(OPTION_JSON), false, false, command_passkey_list,
	  "list a user's passkeys: ID, last use and name",
	  "Users add passkeys in the settings of webmail." },
	{ "passkey remove", "USER ID", 2, 2, NULL, false, false, command_passkey_remove,
	  "remove a passkey, and end the user's web sessions",
	  "ID is from `passkey list`, or is the passkey's name." },
	{ "passkey require", "USER", 1, 1, NULL, false, false, command_passkey_require,
	  "enable two-factor authentication with passkeys only",
	  "Mail clients then need app passwords.  To undo it, use `second-factor off`." },
	{ "app-password add", "USER NAME", 2, 2, TAKES(OPTION_ONLY, OPTION_PASSWORD_STDIN, OPTION_ASK), false, false,
	  command_app_password_add,
	  "generate and print a password for one mail client",
	  "NAME is a label, such as \"Ada's phone\".  The client can read and send mail\n"
	  "until you remove the password.  The password is shown only once.  For a sealed\n"
	  "user whose key is not open, it asks for the user's password." },
	{ "app-password list", "USER", 1, 1, TAKES(OPTION_JSON), false, false, command_app_password_list,
	  "list app passwords: creation time, prefix and name", NULL },
	{ "app-password remove", "USER NAME", 2, 2, NULL, false, false, command_app_password_remove,
	  "revoke an app password and close its sessions", NULL },
	{ "make-room on", "USER|DOMAIN [FOLDER…]", 1, 1 + ROOM_FOLDERS_MAX, NULL, false, false, command_make_room_on,
	  "delete the oldest mail near the quota",
	  "At 90 % of the quota, the oldest mail goes from Trash, then Junk, then each\n"
	  "FOLDER, until less than 80 % is used.  The user is told, and can undelete it." },
	{ "make-room off", "USER|DOMAIN", 1, 1, NULL, false, false, command_make_room_off,
	  "delete no mail near the quota", NULL },
	{ "make-room default", "USER", 1, 1, NULL, false, false, command_make_room_default,
	  "let a user follow the domain's policy", NULL },
	{ "make-room show", "USER|DOMAIN", 1, 1, TAKES(OPTION_JSON), false, false, command_make_room_show,
	  "show which mail is deleted near the quota", NULL },
	{ "alias add", "ADDRESS TARGET…", 2, ALIAS_TARGETS_MAX + 1, NULL, false, false, command_alias_add,
	  "create an alias, or add targets to it",
	  "ADDRESS must be in a local domain.  *@DOMAIN is a catch-all.  The alias\n"
	  "postmaster receives mail for postmaster without a domain.  The target *@DOMAIN\n"
	  "keeps the local part: with *@example.org *@old.example.net, mail for\n"
	  "max@example.org goes to max@old.example.net.  A target may be an HTTPS URL, to\n"
	  "which the mail is posted as JSON." },
	{ "alias list", "", 0, 0, TAKES(OPTION_JSON, PAGING_OPTIONS), false, false, command_alias_list,
	  "list aliases and their targets",
	  "KEY is name, target or created." },
	{ "alias remove", "ADDRESS [TARGET…]", 1, ALIAS_TARGETS_MAX + 1, NULL, false, false, command_alias_remove,
	  "remove an alias, or some of its targets", NULL },
	{ "webhook add", "URL [EVENT…]", 1, 4, TAKES(OPTION_JSON), false, false, command_webhook_add,
	  "post events to an HTTPS URL",
	  "EVENT is delivered, bounced or health; the default is all three.  For a known\n"
	  "URL, the events are replaced; none unsubscribes it.  Prints the signing secret.\n"
	  "To post mail itself, give the URL as the target of an alias." },
	{ "webhook list", "", 0, 0, TAKES(OPTION_JSON), false, false, command_webhook_list,
	  "list webhooks with their aliases, events and failures", NULL },
	{ "webhook remove", "WEBHOOK", 1, 1, NULL, false, false, command_webhook_remove,
	  "remove a webhook that no alias uses",
	  "WEBHOOK is an id or a URL.  Mail that is still queued for it bounces." },
	{ "webhook test", "WEBHOOK", 1, 1, NULL, false, false, command_webhook_test,
	  "post a test event and show the result",
	  "WEBHOOK is an id or a URL.  The node must be running." },
	{ "webhook secret", "WEBHOOK", 1, 1, TAKES(OPTION_JSON), false, false, command_webhook_secret,
	  "print the secret that signs a webhook's posts", NULL },
	{ "webhook rotate", "WEBHOOK", 1, 1, TAKES(OPTION_JSON), false, false, command_webhook_rotate,
	  "replace a webhook's secret, and print the new one",
	  "For 24 hours, posts are signed with the old secret too." },
	{ "route add", "NAME", 1, 1,
	  TAKES(OPTION_PRESET, OPTION_REGION, OPTION_HOST, OPTION_LOGIN, OPTION_PASSWORD_STDIN, OPTION_TLS, OPTION_ASK,
		  OPTION_RECIPIENTS),
	  true, false, command_route_add,
	  "add or replace a relay host for outbound mail",
	  "Prompts for the password if the relay needs a login.  An existing route of the\n"
	  "same name is replaced entirely." },
	{ "route use", "[DOMAIN…]", 0, ROUTE_DOMAINS_MAX, TAKES(OPTION_VIA, OPTION_CHOOSE, OPTION_ROUTE_FROM), false, false,
	  command_route_use,
	  "select the routes for some domains, or the default",
	  "If a route fails, the next is tried.  The route direct delivers to the domain's\n"
	  "MX hosts.  With --via -, the domains use the default routes again.\n"
	  "A rule for the recipient's domain precedes a rule for the sender (--from)." },
	{ "route list", "", 0, 0, TAKES(OPTION_JSON), false, false, command_route_list,
	  "list routes and the domains that use them", NULL },
	{ "route remove", "NAME", 1, 1, NULL, false, false, command_route_remove,
	  "remove an unused route", NULL },
	{ "route test", "NAME", 1, 1, NULL, false, false, command_route_test,
	  "connect and log in to a relay, without sending mail",
	  "The node must be running." },
	{ "send-test", "ADDRESS", 1, 1, TAKES(OPTION_FROM), false, false, command_send_test,
	  "send a test message and show the result",
	  "The sender is postmaster, or the user given with --from.  The message is routed\n"
	  "like any other.  Exits with 1 if no server accepted it.  The node must be\n"
	  "running." },
	{ "dkim rotate", "DOMAIN", 1, 1, TAKES(OPTION_ED25519), false, false, command_dkim_rotate,
	  "create a DKIM key and print its DNS record",
	  "Until the record is published, prints it again and creates no further key." },
	{ "dkim list", "", 0, 0, TAKES(OPTION_JSON), false, false, command_dkim_list,
	  "list DKIM keys", NULL },
	{ "dns connect", "DOMAIN PROVIDER", 2, 2,
	  TAKES(OPTION_DNS_SERVER, OPTION_TSIG_KEY, OPTION_DNS_API, OPTION_PASSWORD_STDIN, OPTION_ASK),
	  true, false, command_dns_connect,
	  "store the credentials for a domain's DNS provider",
	  "PROVIDER is rfc2136, cloudflare or digitalocean.  Prompts for the TSIG secret\n"
	  "or the API token, and tests it.  No record is changed before dns publish." },
	{ "dns disconnect", "DOMAIN", 1, 1, NULL, false, false, command_dns_disconnect,
	  "forget a domain's DNS provider; its records stay", NULL },
	{ "dns list", "[DOMAIN]", 0, 1, TAKES(OPTION_JSON), false, false, command_dns_list,
	  "list the domains' DNS providers", NULL },
	{ "dns publish", "DOMAIN", 1, 1, TAKES(OPTION_DRY_RUN, OPTION_YES, OPTION_JSON), false, false, command_dns_publish,
	  "publish a domain's records at its DNS provider",
	  "Shows the changes, then makes them, and keeps the records up to date from then\n"
	  "on.  An existing SPF record is merged; other records are left as they are.\n"
	  "Exits with 1 if one of them is in the way of a required record.  Needs --yes\n"
	  "if the changes would divert mail from another server." },
	{ "dns mta-sts", "DOMAIN [MODE]", 1, 2, NULL, false, false, command_dns_mta_sts,
	  "show a domain's MTA-STS policy, or set its mode",
	  "MODE is testing (default) or enforce.  With enforce, senders deliver only to\n"
	  "nodes that have a valid certificate, and to no other MX host." },
	{ "dns", "DOMAIN", 1, 1, TAKES(OPTION_ZONE, OPTION_MISSING, OPTION_JSON), false, false, command_dns,
	  "show and check the DNS records for a domain",
	  "Queries the DNS now, and accepts equivalent records.  Exits with 1 if a\n"
	  "required record is wrong.  --zone prints all records in zone file format;\n"
	  "--zone --missing prints only those that still have to be published." },
	{ "reports", "[DOMAIN]", 0, 1, TAKES(OPTION_TRACE_SINCE, OPTION_JSON), false, false, command_reports,
	  "show received DMARC and TLS reports by sender and result",
	  "Sums the reports that arrived for postmaster in the last 30 days.  The origin\n"
	  "of mail is own (our nodes and relays), forwarded, or other (a forgery, or a\n"
	  "service that sends for you)." },
	{ "device add", "NAME", 1, 1, TAKES(OPTION_IP, OPTION_FROM), false, false, command_device_add,
	  "let a device relay by IP address, without a login",
	  "For printers and scanners.  The device connects to the submission listeners,\n"
	  "and can use only the sender address given with --from." },
	{ "device list", "", 0, 0, TAKES(OPTION_JSON), false, false, command_device_list,
	  "list devices that may relay without a login", NULL },
	{ "device remove", "NAME", 1, 1, NULL, false, false, command_device_remove,
	  "revoke a device's permission to relay", NULL },
	{ "sender add", "USER ADDRESS", 2, 2, NULL, false, false, command_sender_add,
	  "let a user send as another local address",
	  "@DOMAIN permits every address in the domain.  Replies go to the recipient of\n"
	  "that address." },
	{ "sender list", "[USER]", 0, 1, TAKES(OPTION_JSON), false, false, command_sender_list,
	  "list users' additional sender addresses", NULL },
	{ "sender remove", "USER ADDRESS", 2, 2, NULL, false, false, command_sender_remove,
	  "revoke a user's permission to send as an address", NULL },
	{ "sendmail", "[FLAG…] [RECIPIENT…]", 0, SMTP_RECIPIENTS_MAX, NULL, false, false, NULL,
	  "send mail from standard input, as sendmail does",
	  "Any local account can run it, also while the node is stopped.  -t adds the\n"
	  "recipients in the header; -i or -oi reads past a line with only a dot; -f sets\n"
	  "the sender and -F its name; -bs speaks SMTP; -bp lists waiting mail.\n"
	  "See also: man posthorn-sendmail" },
	{ "local-sender add", "ACCOUNT ADDRESS", 2, 2, NULL, false, false, command_local_sender_add,
	  "let a local account send as a user or alias",
	  "ACCOUNT is a Unix account that runs sendmail, such as www-data, on any node.\n"
	  "A user's address also permits that user's aliases." },
	{ "local-sender list", "[USER]", 0, 1, TAKES(OPTION_JSON), false, false, command_local_sender_list,
	  "list as whom local accounts may send", NULL },
	{ "local-sender remove", "ACCOUNT ADDRESS", 2, 2, NULL, false, false, command_local_sender_remove,
	  "revoke a local account's permission", NULL },
	{ "delegate add", "USER WHO", 2, 2, NULL, false, false, command_delegate_add,
	  "give another user full access to an account",
	  "WHO logs in with their own password as USER*WHO, such as\n"
	  "team@example.org*bob@example.org, and can then read, change, delete and send\n"
	  "mail as USER." },
	{ "delegate list", "[USER]", 0, 1, TAKES(OPTION_JSON), false, false, command_delegate_list,
	  "list the login names of delegates", NULL },
	{ "delegate remove", "USER WHO", 2, 2, NULL, false, false, command_delegate_remove,
	  "revoke a delegate's access",
	  "Also closes the delegate's open sessions." },
	{ "share add", "USER MAILBOX WHO", 3, 3, TAKES(OPTION_RIGHTS), false, false, command_share_add,
	  "share a mailbox with another user",
	  "LETTERS are IMAP ACL rights: l (list), r (read), s (mark as seen), w (set other\n"
	  "flags), i (insert), t (mark as deleted), e (expunge), k (create child\n"
	  "mailboxes), x (delete or rename) and a (administer).  The default is lrs.\n"
	  "Replaces WHO's previous rights on the mailbox." },
	{ "share list", "[USER]", 0, 1, TAKES(OPTION_JSON), false, false, command_share_list,
	  "list shares: owner, grantee, rights and mailbox", NULL },
	{ "share remove", "USER MAILBOX WHO", 3, 3, NULL, false, false, command_share_remove,
	  "stop sharing a mailbox with a user", NULL },
	{ "trace", "[USER]", 0, 1,
	  TAKES(OPTION_TRACE_FROM, OPTION_TRACE_TO, OPTION_TRACE_MESSAGE_ID, OPTION_TRACE_ID, OPTION_TRACE_SINCE,
		OPTION_TRACE_UNTIL, OPTION_TRACE_OUTCOME, OPTION_COUNT, OPTION_VERBOSE, OPTION_JSON),
	  false, false, command_trace,
	  "show what happened to messages, on all nodes",
	  "Lists the newest 100 matches, and names the nodes that did not answer.  With\n"
	  "USER, shows only what that user sees in webmail." },
	{ "sender-rule allow", "SENDER", 1, 1, TAKES(OPTION_SKIP_DMARC, OPTION_RULE_IP), false, false, command_sender_rule_allow,
	  "exempt a sender from greylisting and the spam score",
	  "SENDER is an address, or a domain with its subdomains.  Replaces an existing\n"
	  "rule for SENDER.  The sender's DMARC policy still applies, unless you give\n"
	  "--skip-dmarc; anyone can then forge the sender, so limit the rule with --ip." },
	{ "sender-rule block", "SENDER", 1, 1, NULL, false, false, command_sender_rule_block,
	  "refuse inbound mail from a sender",
	  "SENDER is an address, or a domain with its subdomains.  Replaces an existing\n"
	  "rule for SENDER." },
	{ "sender-rule list", "", 0, 0, TAKES(OPTION_JSON, PAGING_OPTIONS), false, false, command_sender_rule_list,
	  "list allowed and blocked senders", NULL },
	{ "sender-rule remove", "SENDER", 1, 1, NULL, false, false, command_sender_rule_remove,
	  "remove a sender from the allow list or block list", NULL },
	{ "ldap sync", "", 0, 0, TAKES(OPTION_DRY_RUN, OPTION_YES, OPTION_JSON), false, false, command_ldap_sync,
	  "synchronize users, aliases and groups from LDAP now",
	  "First set ldap.url, ldap.base, ldap.bind_dn and ldap.secret with config set.\n"
	  "Lists each change, and each entry that cannot be used.  A user whose entry is\n"
	  "gone is suspended.  If most users or aliases are gone, that needs --yes." },
	{ "ldap status", "", 0, 0, TAKES(OPTION_JSON), false, false, command_ldap_status,
	  "show the last synchronization and its problems", NULL },
	{ "ldap adopt", "[ADDRESS…]", 0, LDAP_WORDS_MAX, TAKES(OPTION_EVERYBODY, OPTION_DRY_RUN, OPTION_YES, OPTION_JSON),
	  false, false, command_ldap_adopt,
	  "let LDAP manage existing users or aliases",
	  "Synchronizes, and links each to the entry with its address.  A user keeps all\n"
	  "mail, and loses the local password.  --all includes the accounts of earlier\n"
	  "entries and of removed users only with --yes." },
	{ "ldap release", "ADDRESS…", 1, LDAP_WORDS_MAX, NULL, false, false, command_ldap_release,
	  "turn users or aliases from LDAP into local ones",
	  "A user then needs a password: see passwd." },
	{ "bans list", "", 0, 0, TAKES(OPTION_JSON, PAGING_OPTIONS), false, false, command_bans_list,
	  "list banned IP addresses",
	  "KEY is address, until or cause.  The node must be running." },
	{ "bans add", "ADDRESS [TIME]", 1, 2, TAKES(OPTION_JSON), false, false, command_bans_add,
	  "ban an IP address or network on all nodes",
	  "ADDRESS can be a network, such as 192.0.2.0/24.  TIME is a duration such as 12h\n"
	  "or 90d; the default is 30 days.  The node must be running." },
	{ "bans lift", "ADDRESS", 1, 1, TAKES(OPTION_JSON), false, false, command_bans_lift,
	  "lift a ban on all nodes",
	  "The node must be running." },
	{ "cluster invite", "", 0, 0, TAKES(OPTION_USER, OPTION_ADDRESS), false, false, command_cluster_invite,
	  "print a token for one new node, valid for an hour",
	  "With --user, the new node holds only the mail of those users.  With --address,\n"
	  "other nodes connect to this node at that address from now on, instead of the\n"
	  "configured address." },
	{ "cluster join", "TOKEN", 1, 1, TAKES(OPTION_ADDRESS, OPTION_THIN), false, false, command_cluster_join,
	  "join this node to a cluster",
	  "The node must have no users yet." },
	{ "cluster status", "", 0, 0, TAKES(OPTION_JSON, OPTION_VERBOSE), false, false, command_cluster_status,
	  "show nodes, replication state and health checks",
	  "BEHIND counts the changes that a node has yet to receive from this node;\n"
	  "INCOMING, the messages that this node has yet to fetch from it.  Exits with 1\n"
	  "on any error.  With --json, the field in_step needs --verbose." },
	{ "cluster address", "NODE HOST:PORT", 2, 2, NULL, false, false, command_cluster_address,
	  "set the address at which to connect to a node",
	  "NODE is a name or a prefix of a node ID.  The address - removes the setting.\n"
	  "For this node itself, sets the address that all other nodes connect to; with -,\n"
	  "they use the address and name in its configuration." },
	{ "cluster drain", "NODE", 1, 1, TAKES(OPTION_CANCEL, OPTION_NO_WAIT), false, false, command_cluster_drain,
	  "move all users off a server",
	  "Waits until the server has handed over all mail, and can leave.  Exits with 1 if\n"
	  "it stops waiting earlier; the drain continues, also after an interruption.  A\n"
	  "drained server still accepts mail and logins, and passes them on." },
	{ "cluster rebalance", "", 0, 0, TAKES(OPTION_DRY_RUN, OPTION_NO_WAIT, OPTION_COUNT, OPTION_JSON), false, false,
	  command_cluster_rebalance,
	  "spread the users evenly over the servers",
	  "Also gives each user the number of holders from domain set --holders.  Lists the\n"
	  "moves and waits for them; they continue if the command is interrupted.  -n\n"
	  "shortens only the list." },
	{ "cluster leave", "", 0, 0, TAKES(OPTION_ASK), false, false, command_cluster_leave,
	  "remove this node from the cluster permanently",
	  "Another node must already have all of this node's data; the command does not\n"
	  "wait for replication.  This node keeps its copy of the mail.  If no other server\n"
	  "holds all of its users, run cluster drain first." },
	{ "cluster remove", "NODE", 1, 1, TAKES(OPTION_ASK, OPTION_JSON), false, false, command_cluster_remove,
	  "remove a permanently lost node",
	  "Changes that only the removed node had are lost.  To remove a working node, run\n"
	  "cluster leave on it.  Lists the filters, forwards and vacation replies that the\n"
	  "node has changed: if it was stolen, check them." },
	{ "import cpanel", "PATH…", 1, IDS_MAX, TAKES(OPTION_HOST_ROOT, OPTION_DRY_RUN, OPTION_JSON), false, false, NULL,
	  "import a whole cPanel host, or its backups",
	  "PATH is /home, one home directory, or a backup such as cpmove-USER.tar.gz.\n"
	  "Imports domains, users with their passwords and quotas, forwarders, Sieve\n"
	  "scripts and mail, and names what is not carried over.  Run it again to import\n"
	  "what is new.  Exits with 1 if a user, a password or mail was not imported.", true },
	{ "import dovecot", "[FILE]", 0, 1,
	  TAKES(OPTION_HOST_PASSWD, OPTION_HOST_VIRTUAL, OPTION_HOST_DOMAIN, OPTION_HOST_ROOT, OPTION_DRY_RUN, OPTION_JSON),
	  false, false, NULL,
	  "import a whole Dovecot and Postfix host",
	  "FILE is the output of doveconf -n, which is run if you give none.  Imports\n"
	  "domains, the users of passwd-files with their passwords and quotas, virtual\n"
	  "aliases, Sieve scripts and mail, and names what is not carried over.  Run it\n"
	  "again to import what is new.  Exits with 1 if a user, a password or mail was not\n"
	  "imported.", true },
	{ "import maildir", "PATH", 0, 1, TAKES(OPTION_OWNER, OPTION_INTO, OPTION_FOLLOW, OPTION_ALL, OPTION_JSON), false, false,
	  command_import,
	  "import mail from a Maildir",
	  "PATH is one user's Maildir, or the home directory that contains it.  Folders,\n"
	  "dates and flags are preserved.  If the mailbox here is empty, mail clients need\n"
	  "not download the mail again.  Run it again to import new mail.  Exits with 1 if\n"
	  "any message was not imported.", true },
	{ "import mbox", "FILE…", 0, IDS_MAX, TAKES(OPTION_OWNER, OPTION_INTO, OPTION_FOLLOW, OPTION_ALL, OPTION_JSON), false,
	  false, command_import,
	  "import mail from mbox files",
	  "FILE can also be a directory of mbox files, as used by Thunderbird and Dovecot.\n"
	  "A Google Takeout file is imported into one mailbox per label.  Run it again to\n"
	  "import new mail.  Exits with 1 if any message was not imported.", true },
	{ "import eml", "FOLDER", 0, 1, TAKES(OPTION_OWNER, OPTION_INTO, OPTION_FOLLOW, OPTION_ALL, OPTION_JSON), false, false,
	  command_import,
	  "import a directory of .eml or .emlx files",
	  "Outlook, Apple Mail and Thunderbird save messages in these formats.  Each\n"
	  "subdirectory of FOLDER becomes a mailbox.  Run it again to import new mail.\n"
	  "Exits with 1 if any message was not imported.", true },
	{ "import imap", "HOST", 1, 1,
	  TAKES(OPTION_OWNER, OPTION_AS, OPTION_MASTER, OPTION_PASSWORD_STDIN, OPTION_INTO, OPTION_FOLLOW, OPTION_ALL,
		  OPTION_ANY_CERTIFICATE, OPTION_TOKEN_STDIN, OPTION_JSON, OPTION_IMAP_TLS, OPTION_OAUTH,
		  OPTION_CLIENT_ID, OPTION_CLIENT_SECRET, OPTION_AUTHORITY),
	  false, false, command_import,
	  "import mail from an IMAP server",
	  "Prompts for the password on the source server.  HOST can include a port:\n"
	  "old.example.org:143.  With --all, each line of the file is SOURCE-NAME,USER or\n"
	  "SOURCE-NAME,USER,PASSWORD.  Run it again to import new mail.  Exits with 1 if\n"
	  "any message was not imported.", true },
	{ "import start", "HOST", 1, 1,
	  TAKES(OPTION_OWNER, OPTION_AS, OPTION_MASTER, OPTION_PASSWORD_STDIN, OPTION_INTO, OPTION_FOLLOW,
		  OPTION_ANY_CERTIFICATE, OPTION_IMAP_TLS, OPTION_ASK),
	  true, false, command_import_start,
	  "import from an IMAP server in the background",
	  "Like import imap, but the running node reads the mail, and keeps the password in\n"
	  "memory until the import ends.  A restart of the node cancels the import." },
	{ "import list", "", 0, 0, TAKES(OPTION_JSON), false, false, command_import_list,
	  "show the progress of background imports", NULL },
	{ "import cancel", "USER", 1, 1, NULL, false, false, command_import_cancel,
	  "cancel a background import",
	  "Start it again to resume." },
	{ "log", "USER [MAILBOX]", 1, 2, TAKES(OPTION_JSON, OPTION_COUNT), false, false, command_log,
	  "show the history of a user's mail, newest first",
	  "With MAILBOX, shows only the changes to that mailbox." },
	{ "search", "USER QUERY…", 2, IDS_MAX, TAKES(OPTION_COUNT, OPTION_JSON, OPTION_PASSWORD_STDIN), false, false,
	  command_search, "list a user's messages that match a query",
	  "QUERY is as in webmail: words, \"a phrase\" or /a regular expression/, alone or\n"
	  "after from:, to:, cc:, bcc:, subject:, body: or filename:; also in:FOLDER,\n"
	  "label:NAME, is:unread, has:attachment, larger:5M, after:2026-01-31, OR, -TERM\n"
	  "and parentheses.  Quote it for the shell: 'subject:/invoice [0-9]+/ -from:me'.\n"
	  "Sealed mail needs the user's password or recovery key." },
	{ "show", "USER MAILBOX UID", 3, 3, NULL, false, false, command_show,
	  "print a message exactly as it is stored", NULL },
	{ "deleted", "USER", 1, 1, TAKES(OPTION_SINCE, OPTION_FOLDER, OPTION_COUNT, OPTION_JSON), false, false,
	  command_deleted,
	  "list recoverable deleted mail, newest first",
	  "Deleted mail is kept for 30 days by default (keep_deleted)." },
	{ "undelete", "USER [UID…]", 1, UIDS_MAX + 1, TAKES(OPTION_SINCE, OPTION_UID, OPTION_FOLDER), false, false,
	  command_undelete,
	  "restore deleted mail to its original mailbox",
	  "Without options, restores everything except Outbox.  Deleted mailboxes are\n"
	  "recreated.  The node must be running." },
	{ "restore", "USER", 1, 1, TAKES(OPTION_AT, OPTION_FOLDER, OPTION_TARGET, OPTION_DRY_RUN, OPTION_JSON), false, false,
	  command_restore,
	  "restore a user's mail from a point in time",
	  "Messages that have since been moved or deleted are copied, with their dates and\n"
	  "flags, to a mailbox such as \"Restored 2026-12-18/INBOX\".  Nothing else\n"
	  "changes.  In a cluster, the node must be running." },
	{ "export maildir", "USER PATH", 2, 2, TAKES(OPTION_FOLDER, OPTION_PASSWORD_STDIN), false, false, command_export_maildir,
	  "export a user's mail to a new Maildir",
	  "Includes UIDs, flags, keywords and subscriptions, in the formats of Dovecot and\n"
	  "Courier.  PATH must be empty if it exists.  Exits with 1 if anything is\n"
	  "missing." },
	{ "export mbox", "USER PATH", 2, 2, TAKES(OPTION_FOLDER, OPTION_PASSWORD_STDIN), false, false, command_export_mbox,
	  "export a user's mail to a directory of mbox files",
	  "With --folder, PATH is a new file, or - for standard output.  Exits with 1 if\n"
	  "anything is missing." },
	{ "export tar", "USER PATH", 2, 2, TAKES(OPTION_FOLDER, OPTION_PASSWORD_STDIN), false, false, command_export_tar,
	  "export a user's mail as a Maildir in a tar archive",
	  "PATH is a new file, or - for standard output.  Exits with 1 if anything is\n"
	  "missing." },
	{ "sieve check", "[FILE]", 0, 1, NULL, false, false, NULL,
	  "check a Sieve script without storing it",
	  "Without FILE, reads standard input." },
	{ "sieve put", "USER NAME [FILE]", 2, 3, NULL, false, false, command_sieve_put,
	  "store a user's Sieve script",
	  "Without FILE, reads standard input.  Replaces a script of the same name." },
	{ "sieve activate", "USER NAME", 2, 2, NULL, false, false, command_sieve_activate,
	  "select a user's active Sieve script",
	  "The name - deactivates filtering." },
	{ "sieve get", "USER [NAME]", 1, 2, NULL, false, false, command_sieve_get,
	  "print a Sieve script, by default the active script", NULL },
	{ "sieve list", "USER", 1, 1, TAKES(OPTION_JSON), false, false, command_sieve_list,
	  "list a user's Sieve scripts", NULL },
	{ "sieve remove", "USER NAME", 2, 2, NULL, false, false, command_sieve_remove,
	  "remove a Sieve script",
	  "If the script was active, the user's mail is no longer filtered." },
	{ "purge", "USER [MAILBOX UID…]", 1, UIDS_MAX + 2, TAKES(OPTION_MESSAGE_ID), false, false, command_purge,
	  "erase messages permanently on all nodes",
	  "Erases the messages from all of the user's mailboxes, from deleted mail and\n"
	  "from history.  Offline nodes do so when they reconnect; purged-everywhere is\n"
	  "logged when the last node has finished.  The node must be running." },
	{ "queue list", "[USER|ID…]", 0, IDS_MAX, TAKES(OPTION_JSON, PAGING_OPTIONS), false, false, command_queue_list,
	  "list queued messages and why they are queued",
	  "Lists all messages, or those with the given users or IDs.  KEY is created, from\n"
	  "or to." },
	{ "queue show", "ID…", 1, IDS_MAX, TAKES(OPTION_JSON), false, false, command_queue_show,
	  "show the delivery status for each recipient",
	  "ID is an ID from queue list, or a prefix of it." },
	{ "queue retry", "[USER|ID…]", 0, IDS_MAX, TAKES(OPTION_JSON), false, false, command_queue_retry,
	  "attempt delivery now",
	  "Retries all messages, or those with the given users or IDs.  Includes held\n"
	  "messages, and messages in doubt, which may be delivered twice.  The node must\n"
	  "be running." },
	{ "queue drop", "USER|ID…", 1, IDS_MAX, TAKES(OPTION_JSON), false, false, command_queue_drop,
	  "remove messages from the queue",
	  "With USER, removes all of the user's queued messages.  Exits with 1 if a\n"
	  "message may already have been sent.  The node must be running." },
	{ "queue hold", "USER|ID…", 1, IDS_MAX, TAKES(OPTION_JSON), false, false, command_queue_hold,
	  "put messages on hold until queue retry",
	  "With USER, holds all of the user's queued messages.  The node must be running." },
	{ "bucket init", "ADDRESS", 1, 1, TAKES(OPTION_REGION, OPTION_ENDPOINT, OPTION_CACHE, OPTION_PASSWORD_STDIN, OPTION_ASK), true,
	  false, command_bucket_init,
	  "keep this node's older mail in an S3 bucket",
	  "ADDRESS is s3://BUCKET or s3://BUCKET/PREFIX.  --password-stdin reads\n"
	  "KEY-ID:SECRET-KEY.  The cache defaults to 10G, or an eighth of the disk if that\n"
	  "is less.  Repeat the command to change the cache or the credentials.  The node\n"
	  "must be running." },
	{ "bucket status", "", 0, 0, TAKES(OPTION_JSON), false, false, command_bucket_status,
	  "show how much mail is in the bucket",
	  "Does not connect to the bucket.  Exits with 1 if a problem is known." },
	{ "bucket check", "", 0, 0, TAKES(OPTION_JSON), false, false, command_bucket_check,
	  "read and verify all mail in the bucket",
	  "Exits with 1 if anything is damaged or missing; fsck then names the messages." },
	{ "bucket adopt", "", 0, 0, NULL, false, false, command_bucket_adopt,
	  "let a copied or restored node change its bucket",
	  "Also indexes the packs that were uploaded after the copy was made.  The\n"
	  "original data directory must never run again." },
	{ "bucket recall", "", 0, 0, NULL, false, false, command_bucket_recall,
	  "bring all mail back, and stop using the bucket",
	  "Deletes this node's packs from the bucket.  If the command is interrupted, the\n"
	  "running node continues; bucket init cancels the recall." },
	{ "backup init", "TARGET", 1, 1, TAKES(OPTION_REGION, OPTION_ENDPOINT, OPTION_HOST_KEY, OPTION_APPEND_ONLY, OPTION_PASSWORD_STDIN, OPTION_ASK), true, false,
	  command_backup_init,
	  "set the backup target and print the backup key",
	  "TARGET is a directory on another disk, s3://BUCKET/PREFIX,\n"
	  "sftp://USER@HOST/PATH, or a git remote.  The cluster then makes a backup every\n"
	  "hour.  A previous target is replaced, but its contents are kept.  The key is\n"
	  "shown only once and is new each time: keep the previous key for earlier\n"
	  "backups.  The node must be running." },
	{ "backup password", "", 0, 0, TAKES(OPTION_APPEND_ONLY, OPTION_PASSWORD_STDIN, OPTION_ASK), true, false, command_backup_password,
	  "replace the credentials for the backup target",
	  "Takes a password, token or SSH key, and first tests it by logging in.  The\n"
	  "backup key does not change.  The node must be running." },
	{ "backup show", "", 0, 0, TAKES(OPTION_JSON), false, false, command_backup_show,
	  "show the backup target, without connecting to it", NULL },
	{ "backup run", "", 0, 0, NULL, false, false, command_backup_run,
	  "make a backup now",
	  "Backups are incremental.  Exits with 1 if the backup is incomplete.  The node\n"
	  "must be running." },
	{ "backup list", "", 0, 0, TAKES(OPTION_JSON, OPTION_AS_OF), false, false, command_backup_list,
	  "list backups, newest first", NULL },
	{ "backup check", "", 0, 0, TAKES(OPTION_KEY_STDIN, OPTION_ASK), true, false, command_backup_check,
	  "verify the newest backup",
	  "Reads the whole backup and compares it with what was uploaded.  With\n"
	  "--key-stdin, also makes a trial restore and checks each message, which needs\n"
	  "free space equal to the size of the backup.  Exits with 1 if the backup is\n"
	  "damaged." },
	{ "backup prune", "TARGET", 1, 1,
	  TAKES(OPTION_SECRET_FILE, OPTION_ENDPOINT, OPTION_REGION, OPTION_HOST_KEY, OPTION_KEEP, OPTION_DRY_RUN, OPTION_JSON),
	  false, false, NULL,
	  "remove old backups from an append-only target",
	  "Run it on a host that is not a node, with credentials that can delete.  It\n"
	  "needs neither a configuration nor the backup key." },
	{ "backup restore", "[USER]", 0, 1,
	  TAKES(OPTION_KEY_STDIN, OPTION_EVERYBODY, OPTION_AT, OPTION_AS_OF, OPTION_FOLDER, OPTION_MESSAGE_ID, OPTION_TARGET, OPTION_ASK),
	  true, false, command_backup_restore,
	  "restore mail from a backup, keeping current mail",
	  "Prompts for the key that backup init printed.  Messages that have since been\n"
	  "moved or deleted are copied to a mailbox such as \"Restored 2026-12-18/INBOX\".\n"
	  "The node must be running." },
	{ "certificate install", "", 0, 0, TAKES(OPTION_ASK), true, false, command_certificate_install,
	  "use your own TLS certificate on this node",
	  "Reads the private key, the certificate and its chain from standard input, in\n"
	  "PEM format and in any order.  ACME pauses until you remove it." },
	{ "certificate remove", "", 0, 0, NULL, false, false, command_certificate_remove,
	  "return to ACME, or to the self-signed certificate", NULL },
	{ "certificate retry", "", 0, 0, NULL, false, false, command_certificate_retry,
	  "retry a failed ACME order as soon as possible", NULL },
	{ "hold status", "", 0, 0, TAKES(OPTION_JSON), false, false, command_hold_status,
	  "show which mail a thin node has",
	  "HEADERS counts the messages that can be listed offline, COMPLETE those that can\n"
	  "be read.  Of the ABSENT bodies, the WANTED ones are fetched ahead." },
	{ "hold fetch", "USER [MAILBOX]", 1, 2, NULL, false, false, command_hold_fetch,
	  "fetch all message bodies to a thin node",
	  "MAILBOX includes its subfolders.  The bodies stay until their disk space is\n"
	  "needed.  The node must be running and online." },
	{ "checkpoint", "", 0, 0, NULL, false, false, command_checkpoint,
	  "write the journal to packs, so that git can read it", NULL },
	{ "split", "[USER]", 0, 1, TAKES(OPTION_DRY_RUN, OPTION_JSON), false, false, command_split,
	  "store the attachments of old mail only once",
	  "Converts large messages that were stored before format 4, of one user or all.\n"
	  "Clients notice nothing, and the other nodes follow.  If it is interrupted, run\n"
	  "it again." },
	{ "fsck", "", 0, 0,
	  TAKES(OPTION_JSON, OPTION_REPAIR, OPTION_ADDRESS, OPTION_KEY_STDIN, OPTION_FROM_BACKUP, OPTION_ENDPOINT,
		  OPTION_REGION, OPTION_HOST_KEY, OPTION_SECRET_FILE, OPTION_ACCEPT_LOSS, OPTION_ASK),
	  true, false, command_fsck,
	  "check the store for damage, and repair it",
	  "Reads the whole store, and reports the user, mailbox and UID of damaged mail.\n"
	  "--repair fetches damaged or missing objects from other nodes, and with\n"
	  "--key-stdin from the backup; it then reports what is still damaged and what to\n"
	  "do.  If the damage hides their locations, name a node with --address and the\n"
	  "backup with --from.  The node may be running or stopped.  Exits with 1 if\n"
	  "anything is damaged." },
	{ "restored", "", 0, 0, NULL, false, false, command_restored,
	  "mark a stopped node as restored from an older copy",
	  "If the cluster has other members, the node switches to an unused UID range when\n"
	  "it starts.  Otherwise each mailbox gets a new UIDVALIDITY, and mail clients\n"
	  "download all mail again." },
	{ "status", "", 0, 0, TAKES(OPTION_JSON, OPTION_VERBOSE), false, false, command_status,
	  "show this node's state, disk usage and health checks",
	  "Exits with 1 if this node has an error or is not running." },
	{ "stats", "", 0, 0, TAKES(OPTION_JSON), false, false, command_stats,
	  "count received, sent, rejected and deferred mail by day",
	  "Sums the last 30 days of all nodes that can be reached.  --json also has the\n"
	  "last 24 hours." },
	{ "stop", "", 0, 0, NULL, false, true, command_stop,
	  "stop the running node and wait for it to exit", NULL },
	{ "version", "", 0, 0, NULL, false, false, NULL,
	  "print the version, commit and storage formats", NULL },
};

#define N_COMMANDS (sizeof(commands) / sizeof(commands[0]))

const struct command *command_at(size_t i)
{
	return i < N_COMMANDS ? &commands[i] : NULL;
}

/* Finding. --------------------------------------------------------------------------------------------------------- */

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

bool command_wants_password(const struct command *c, const struct command_args *args)
{
	bool has_login = !command_takes(c, OPTION_LOGIN) || args->login || args->preset;

	if (c->run == command_config_set)
		return command_config_wants_secret(args);
	if (c->run == command_backup_check || c->run == command_fsck)
		return args->given[OPTION_KEY_STDIN];
	if (view_starts(view_str(c->name), VIEW("export "))) /* only a sealed account needs one */
		return args->given[OPTION_PASSWORD_STDIN];
	if (c->run == command_search)
		return args->given[OPTION_PASSWORD_STDIN];
	if (command_takes(c, OPTION_ENDPOINT)) /* a folder has none */
		return args->given[OPTION_PASSWORD_STDIN];
	return c->password && has_login && !args->given[OPTION_MAKE_PASSWORD];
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
	struct arena arena;
	struct buf help;
	int code;

	arena_init(&arena);
	if (command_parse(c, argc, argv, words, &args, &why) != FAIL_NONE) {
		code = say_usage(ctx, &why);
	} else if (args.given[OPTION_HELP]) {
		buf_init(&help, HELP_MAX);
		command_help(c, &help);
		ctx->out(ctx, buf_view(&help));
		buf_finish(&help);
		code = COMMAND_DONE;
	} else if (user_words_read(ctx, c, &arena, &args, &why) != FAIL_NONE) {
		code = command_failed(ctx, &why);
	} else {
		code = remote_dispatch(ctx, c, &args, argc, argv);
	}
	arena_finish(&arena);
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
