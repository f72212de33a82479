/* admin/command_list.h - the lists of all commands and all options, and the result of parsing them. */
#ifndef ADMIN_COMMAND_LIST_H
#define ADMIN_COMMAND_LIST_H

#include "admin/command.h"

/* clang-format off */

/* The commands, in the order of --help and of completion; those of a group are adjacent.  Their properties are in their
 * rows (command_row.h).  A NODE command runs on a running or stopped node.  A LOCAL command needs no node, and only
 * main/ refers to its row. */
#define COMMAND_LIST(NODE, LOCAL) \
	LOCAL(setup) LOCAL(uninstall) \
	LOCAL(init) \
	LOCAL(serve) \
	NODE(config_list) NODE(config_get) NODE(config_set) NODE(config_unset) NODE(config_log) NODE(config_import) \
	LOCAL(config_test) \
	NODE(domain_add) NODE(domain_list) NODE(domain_remove) NODE(domain_set) \
	NODE(user_add) NODE(user_list) NODE(user_remove) NODE(user_rename) NODE(user_set) NODE(user_suspend) \
	NODE(user_resume) NODE(user_migrate) NODE(user_where) NODE(user_move) \
	NODE(user_invite) NODE(user_import) NODE(user_leave) NODE(user_secure) \
	NODE(absence_set) NODE(absence_end) NODE(absence_show) \
	NODE(passwd) \
	NODE(seal_on) NODE(seal_off) NODE(seal_status) NODE(seal_rotate) NODE(seal_recover) \
	NODE(login_link) \
	NODE(logout) \
	NODE(audit) \
	NODE(session_end) NODE(session_list) \
	NODE(second_factor_on) NODE(second_factor_off) NODE(second_factor_show) \
	NODE(passkey_list) NODE(passkey_remove) NODE(passkey_require) \
	NODE(app_password_add) NODE(app_password_list) NODE(app_password_remove) \
	NODE(make_room_on) NODE(make_room_off) NODE(make_room_default) NODE(make_room_show) \
	NODE(alias_add) NODE(alias_list) NODE(alias_remove) NODE(alias_set) \
	NODE(webhook_add) NODE(webhook_list) NODE(webhook_remove) NODE(webhook_test) NODE(webhook_secret) \
	NODE(webhook_rotate) \
	NODE(route_add) NODE(route_use) NODE(route_list) NODE(route_remove) NODE(route_test) \
	NODE(send_test) \
	NODE(dkim_rotate) NODE(dkim_list) \
	NODE(dns_connect) NODE(dns_disconnect) NODE(dns_list) NODE(dns_publish) NODE(dns_mta_sts) NODE(dns) \
	NODE(reports) \
	NODE(device_add) NODE(device_list) NODE(device_remove) \
	NODE(sender_add) NODE(sender_list) NODE(sender_remove) \
	LOCAL(sendmail) \
	NODE(local_sender_add) NODE(local_sender_list) NODE(local_sender_remove) \
	NODE(shared_mailbox_add) NODE(shared_mailbox_set) NODE(shared_mailbox_list) \
	NODE(room_add) NODE(room_list) \
	NODE(delegate_add) NODE(delegate_list) NODE(delegate_remove) \
	NODE(share_add) NODE(share_list) NODE(share_remove) \
	NODE(trace) \
	NODE(sender_rule_allow) NODE(sender_rule_block) NODE(sender_rule_list) NODE(sender_rule_remove) \
	NODE(spam_learn) NODE(spam_block) NODE(spam_allow) NODE(spam_forget) NODE(spam_senders) \
	NODE(spam_lists) NODE(spam_test) NODE(spam_enable) NODE(spam_disable) \
	NODE(ldap_sync) NODE(ldap_status) NODE(ldap_adopt) NODE(ldap_release) \
	NODE(bans_list) NODE(bans_add) NODE(bans_lift) \
	NODE(cluster_invite) NODE(cluster_join) NODE(cluster_status) NODE(cluster_address) NODE(cluster_drain) \
	NODE(cluster_rebalance) NODE(cluster_drill) NODE(cluster_leave) NODE(cluster_remove) \
	NODE(site_move) NODE(site_status) \
	LOCAL(import_cpanel) LOCAL(import_dovecot) NODE(import_maildir) NODE(import_mbox) NODE(import_eml) \
	NODE(import_imap) NODE(import_ics) NODE(import_vcf) NODE(import_dav) \
	NODE(import_start) NODE(import_list) NODE(import_cancel) \
	NODE(log) \
	NODE(search) \
	NODE(show) \
	NODE(deleted) \
	NODE(undelete) \
	NODE(restore) \
	NODE(export_maildir) NODE(export_mbox) NODE(export_tar) NODE(export_ics) NODE(export_vcf) \
	LOCAL(sieve_check) NODE(sieve_put) NODE(sieve_activate) NODE(sieve_get) NODE(sieve_list) NODE(sieve_remove) \
	NODE(purge) \
	NODE(queue_list) NODE(queue_show) NODE(queue_retry) NODE(queue_drop) NODE(queue_hold) \
	NODE(bucket_init) NODE(bucket_status) NODE(bucket_check) NODE(bucket_adopt) NODE(bucket_recall) \
	NODE(backup_init) NODE(backup_password) NODE(backup_show) NODE(backup_run) NODE(backup_list) \
	NODE(backup_check) LOCAL(backup_prune) NODE(backup_restore) \
	NODE(recovery_status) NODE(recovery_finish) \
	NODE(certificate_install) NODE(certificate_remove) NODE(certificate_retry) \
	NODE(laptop_invite) NODE(laptop_status) \
	NODE(hold_status) NODE(hold_fetch) NODE(hold_keep) NODE(hold_release) NODE(hold_list) \
	NODE(checkpoint) \
	NODE(split) \
	NODE(fsck) \
	NODE(restored) \
	NODE(status) \
	NODE(stats) \
	NODE(stop) \
	LOCAL(version)

/* The options, in the order of the help text.  Each entry initializes a struct option_word (command_table.h).  FIELD
 * names the member of struct command_args that gets the value. */
#define OPTION_LIST(OPTION) \
	OPTION(OPTION_HELP, "--help", NULL, "show this help") \
	OPTION(OPTION_JSON, "--json", NULL, "print JSON") \
	OPTION(OPTION_VERBOSE, "--verbose", NULL, "also show internal details") \
	OPTION(OPTION_PASSWORD_STDIN, "--password-stdin", NULL, \
	       "read the password from the first line of standard input") \
	OPTION(OPTION_HASH_STDIN, "--hash-stdin", NULL, "read another server's password hash from standard input") \
	OPTION(OPTION_MAKE_PASSWORD, "--make-password", NULL, "generate a password and print it") \
	OPTION(OPTION_SEARCH, "--search", "TEXT", "only entries that contain TEXT", FIELD(search), .once = true) \
	OPTION(OPTION_SORT, "--sort", "KEY", "sort by KEY; -KEY reverses the order", FIELD(sort)) \
	OPTION(OPTION_OFFSET, "--offset", "N", "skip N entries; JSON then includes the total", FIELD(offset)) \
	OPTION(OPTION_COUNT, "-n", "N", "show at most N entries") \
	OPTION(OPTION_NAME, "--name", "NAME", "this node's host name, for a new configuration file", FIELD(name)) \
	OPTION(OPTION_JOIN, "--join", "TOKEN", "join a cluster, with a token from cluster invite", FIELD(token)) \
	OPTION(OPTION_RECOVER, "--recover", "TARGET", "bring a lost server back from its backup", FIELD(from_backup)) \
	OPTION(OPTION_FORCE, "--force", NULL, "also if some changes may be only on this laptop") \
	OPTION(OPTION_THIN, "--thin", NULL, "hold only some message bodies (adds hold {})") \
	OPTION(OPTION_WITH_MAIL, "--with-mail", NULL, "remove the mail too, on all nodes") \
	OPTION(OPTION_USER, "--user", "USER", "limit the new node to this user's mail; may be repeated") \
	OPTION(OPTION_INIT, "--init", NULL, "first run init if needed, using the system's host name") \
	OPTION(OPTION_REPAIR, "--repair", NULL, "fetch damaged data from other nodes or the backup") \
	OPTION(OPTION_ACCEPT_LOSS, "--accept-loss", NULL, "discard unrecoverable data (stopped single node only)", \
	       .not_on_web = true) \
	OPTION(OPTION_ADDRESS, "--address", "HOST:PORT", "a node's address for replication; may be repeated") \
	OPTION(OPTION_SINCE, "--since", "WHEN", "only mail deleted since WHEN: 2026-12-18, yesterday, 2h", \
	       FIELD(since)) \
	OPTION(OPTION_UID, "--uid", "N", "only the message with this UID; may be repeated") \
	OPTION(OPTION_FOLDER, "--folder", "NAME", "only this mailbox", FIELD(folder), .once = true) \
	OPTION(OPTION_MESSAGE_ID, "--message-id", "ID", "the messages with this Message-ID, in any mailbox", \
	       FIELD(message_id), .once = true) \
	OPTION(OPTION_TRACE_FROM, "--from", "ADDRESS", "only mail from this address or domain", FIELD(from), \
	       .once = true) \
	OPTION(OPTION_TRACE_TO, "--to", "ADDRESS", "only mail to this address or domain", FIELD(trace.to), \
	       .once = true) \
	OPTION(OPTION_TRACE_MESSAGE_ID, "--message-id", "ID", "only mail with this Message-ID", FIELD(message_id), \
	       .once = true) \
	OPTION(OPTION_TRACE_ID, "--id", "ID", "only the message with this trace id", FIELD(trace.id), .once = true) \
	OPTION(OPTION_TRACE_SINCE, "--since", "WHEN", "only entries since WHEN: 2026-12-18, yesterday, 2h", \
	       FIELD(since)) \
	OPTION(OPTION_TRACE_UNTIL, "--until", "WHEN", "only entries before WHEN", FIELD(trace.until)) \
	OPTION(OPTION_TRACE_OUTCOME, "--outcome", "NAME,…", "only these outcomes, such as refused,junked", \
	       FIELD(trace.outcomes), .once = true) \
	OPTION(OPTION_SKIP_DMARC, "--skip-dmarc", NULL, "also accept mail that fails DMARC, and may be forged") \
	OPTION(OPTION_RULE_IP, "--ip", "NETWORK,…", "apply the rule only to mail from these networks", FIELD(ip), \
	       .once = true) \
	OPTION(OPTION_DEFERRED, "--deferred", NULL, "leave held messages on hold") \
	OPTION(OPTION_PRESET, "--preset", "RELAY", "ses, mailgun, sendgrid or postmark", FIELD(preset)) \
	OPTION(OPTION_REGION, "--region", "REGION", "provider region: eu-west-1 (Amazon), eu (mailgun)", \
	       FIELD(region)) \
	OPTION(OPTION_HOST, "--host", "HOST:PORT", "the address of a relay that has no preset", FIELD(host), \
	       .once = true) \
	OPTION(OPTION_LOGIN, "--user", "NAME", "the user name at the relay", FIELD(login)) \
	OPTION(OPTION_TLS, "--tls", "HOW", "on (default), tls, starttls; on a LAN also off, insecure", FIELD(tls)) \
	OPTION(OPTION_RECIPIENTS, "--recipients", "N", "maximum recipients per transaction; default 50", \
	       FIELD(recipients)) \
	OPTION(OPTION_VIA, "--via", "ROUTE,…", "routes to use: direct,ses; with weights: direct=3,ses", FIELD(via), \
	       .once = true) \
	OPTION(OPTION_CHOOSE, "--choose", "HOW", "order (default), weight (default with weights) or fastest", \
	       FIELD(choose)) \
	OPTION(OPTION_ROUTE_FROM, "--from", "SENDER,…", "for mail from these local addresses or domains", FIELD(from), \
	       .once = true) \
	OPTION(OPTION_UNKNOWN_VIA, "--unknown-via", "ROUTE", "route to the old server, for unknown users; or none", \
	       FIELD(migration.via), .once = true, .not_on_web = true) \
	OPTION(OPTION_OLD_IMAP, "--old-imap", "HOST:PORT", "the old IMAP server; default: the route's host", \
	       FIELD(migration.imap), .not_on_web = true) \
	OPTION(OPTION_OLD_POP3, "--old-pop3", "HOST:PORT", "the old POP3 server; default: the route's host", \
	       FIELD(migration.pop3), .not_on_web = true) \
	OPTION(OPTION_OLD_TLS, "--old-tls", "HOW", "for both: auto, implicit, starttls or off", FIELD(tls), \
	       .not_on_web = true) \
	OPTION(OPTION_ON_OLD_SERVER, "--on-old-server", "on|off", "whether the old server serves existing users", \
	       FIELD(migration.on_old_server), .not_on_web = true) \
	OPTION(OPTION_COPY_ONLY, "--copy-only", NULL, "import, but leave the user on the old server") \
	OPTION(OPTION_ONLY, "--only", "send", "the password can send mail, but not read it", FIELD(only)) \
	OPTION(OPTION_IP, "--ip", "ADDRESS", "the device's IP address, or a network such as 10.0.0.0/24", FIELD(ip), \
	       .once = true) \
	OPTION(OPTION_FROM, "--from", "ADDRESS", "the sender address", FIELD(from)) \
	OPTION(OPTION_ED25519, "--ed25519", NULL, "also create an Ed25519 key; few receivers support it") \
	OPTION(OPTION_ZONE, "--zone", NULL, "print lines for a zone file") \
	OPTION(OPTION_MISSING, "--missing", NULL, "omit records that are already correct") \
	OPTION(OPTION_DNS_SERVER, "--server", "HOST[:PORT]", "rfc2136: the primary name server", FIELD(host), \
	       .once = true) \
	OPTION(OPTION_TSIG_KEY, "--key", "[ALG:]NAME", "rfc2136: the TSIG key; default ALG: hmac-sha256", \
	       FIELD(login)) \
	OPTION(OPTION_DNS_API, "--endpoint", "URL", "another base URL for the provider's API", FIELD(endpoint)) \
	OPTION(OPTION_OWNER, "--user", "USER", "the user to import into", FIELD(owner), .once = true) \
	OPTION(OPTION_FOLLOW, "--follow", NULL, "also apply deletions and renames since the last import") \
	OPTION(OPTION_ALL, "--all", "FILE", "import many users; each line is PATH-OR-NAME,USER", FIELD(all), \
	       .not_on_web = true) \
	OPTION(OPTION_HOST_PASSWD, "--passwd", "FILE", "the passwd-file, instead of the configured ones", \
	       FIELD(old_host.passwd), .once = true) \
	OPTION(OPTION_HOST_VIRTUAL, "--virtual", "FILE,…", "virtual alias tables, instead of those in main.cf", \
	       FIELD(old_host.virtual_maps), .once = true) \
	OPTION(OPTION_HOST_DOMAIN, "--domain", "DOMAIN", "the domain of names that have none", FIELD(old_host.domain), \
	       .once = true) \
	OPTION(OPTION_HOST_ROOT, "--root", "PATH", "where the old host's files are mounted or copied", \
	       FIELD(old_host.root)) \
	OPTION(OPTION_INTO, "--folder", "NAME", "import into this mailbox, or below it", FIELD(folder)) \
	OPTION(OPTION_INTO_COLLECTION, "--collection", "NAME", "import into this calendar or address book", \
	       FIELD(folder), .once = true) \
	OPTION(OPTION_COLLECTION, "--collection", "NAME", "only this calendar or address book", FIELD(folder), \
	       .once = true) \
	OPTION(OPTION_AS, "--as", "NAME", "the user name on the source server, if it differs", FIELD(as)) \
	OPTION(OPTION_MASTER, "--master", "NAME", "log in as this master user", FIELD(master)) \
	OPTION(OPTION_TOKEN_STDIN, "--token-stdin", NULL, "log in with an OAuth access token from standard input") \
	OPTION(OPTION_OAUTH, "--oauth", "PROVIDER", "microsoft or google: sign in with a browser", FIELD(oauth)) \
	OPTION(OPTION_CLIENT_ID, "--client-id", "ID", "the OAuth client that you registered with the provider", \
	       FIELD(client_id)) \
	OPTION(OPTION_CLIENT_SECRET, "--secret-file", "FILE", "private file with the client secret, or Google's JSON", \
	       FIELD(secret_file), .not_on_web = true) \
	OPTION(OPTION_AUTHORITY, "--authority", "TENANT", "Microsoft tenant, or the URL of another identity provider", \
	       FIELD(authority)) \
	OPTION(OPTION_IMAP_TLS, "--tls", "HOW", "implicit, starttls or off; default: detected", FIELD(tls)) \
	OPTION(OPTION_ANY_CERTIFICATE, "--any-certificate", NULL, "do not verify the source server's certificate") \
	OPTION(OPTION_AT, "--at", "WHEN", "point in time: '2026-12-18 09:00', 2h, friday (at 00:00)", FIELD(at)) \
	OPTION(OPTION_TARGET, "--into", "NAME", "destination mailbox; without --folder, their parent", FIELD(into)) \
	OPTION(OPTION_DRY_RUN, "--dry-run", NULL, "only show what would be done") \
	OPTION(OPTION_NODE, "--node", "NODE", "for this node: its name or id", FIELD(node), .once = true) \
	OPTION(OPTION_YES, "--yes", NULL, "do not ask for confirmation") \
	OPTION(OPTION_ENDPOINT, "--endpoint", "URL", "S3 endpoint, if not Amazon: https://s3.example.net", \
	       FIELD(endpoint)) \
	OPTION(OPTION_CACHE, "--cache", "SIZE", "how much of the newest mail stays on the disk", FIELD(cache)) \
	OPTION(OPTION_HOST_KEY, "--host-key", "SHA256:…", "the SSH host key to expect; default: the first seen", \
	       FIELD(host_key)) \
	OPTION(OPTION_APPEND_ONLY, "--append-only", NULL, "nodes remove nothing from the target; see backup prune") \
	OPTION(OPTION_AS_OF, "--as-of", "WHEN", "read the bucket as it was then, before an attack", FIELD(as_of)) \
	OPTION(OPTION_KEEP, "--keep", "TIME", "ignore files uploaded within TIME; default 31 days", FIELD(keep)) \
	OPTION(OPTION_KEY_STDIN, "--key-stdin", NULL, "read the backup or recovery key from standard input") \
	OPTION(OPTION_EVERYBODY, "--all", NULL, "all users") \
	OPTION(OPTION_FROM_BACKUP, "--from", "TARGET", "the backup target, as for backup init", FIELD(from_backup), \
	       .not_on_web = true) \
	OPTION(OPTION_SECRET_FILE, "--secret-file", "FILE", "private file with the target's password or key", \
	       FIELD(secret_file), .not_on_web = true) \
	OPTION(OPTION_RIGHTS, "--rights", "LETTERS", "the rights to grant, such as lrs or lrswite", FIELD(rights)) \
	OPTION(OPTION_ALIAS_OF, "--alias-of", "DOMAIN", "deliver to the same addresses in DOMAIN; or none", \
	       FIELD(alias_of)) \
	OPTION(OPTION_FULL_NAME, "--name", "NAME", "the name that others see, such as 'Ada Lovelace'", FIELD(name), .once = true) \
	OPTION(OPTION_GROUPS, "--groups", "ALIAS,…", "also make the user a member of these", FIELD(team.groups), .once = true) \
	OPTION(OPTION_MEMBERS, "--members", "WHO,…", "all members; replaces the present ones", FIELD(team.members), .once = true) \
	OPTION(OPTION_SENDERS, "--senders", "WHO", "who may write to it: anyone, domain or members", FIELD(team.senders)) \
	OPTION(OPTION_IS_GROUP, "--group", "on|off", "count as a group even with one member", FIELD(team.is_group)) \
	OPTION(OPTION_IS_LIST, "--list", "on|off", "serve outside members as a mailing list does", FIELD(team.is_list)) \
	OPTION(OPTION_GROUP_OWNER, "--owner", "USER", "who gets members' bounces; none: postmaster", FIELD(team.owner), .once = true) \
	OPTION(OPTION_COPY_TO, "--copy-to", "ADDRESS", "send a copy of all the domain's mail there; or none", FIELD(team.copy_to), .once = true) \
	OPTION(OPTION_REPLY, "--reply", "TEXT", "the automatic reply to senders", FIELD(team.reply), .once = true) \
	OPTION(OPTION_FORWARD, "--forward", "ADDRESS", "send a copy of new mail there", FIELD(team.forward), .once = true) \
	OPTION(OPTION_FIRST_DAY, "--from", "DATE", "the first day, such as 2027-03-01; default: now", FIELD(from), .once = true) \
	OPTION(OPTION_LAST_DAY, "--until", "DATE", "the last day; default: none", FIELD(team.until), .once = true) \
	OPTION(OPTION_OLD_MAIL, "--old-mail", "WHO", "the user who may open the account from now on", FIELD(team.old_mail), .once = true) \
	OPTION(OPTION_SWITCH_OFF, "--switch-off", NULL, "switch off the settings that were changed lately") \
	OPTION(OPTION_LATELY, "--since", "WHEN", "what counts as lately: 2026-12-18, 2h; default 30d", \
	       FIELD(since)) \
	OPTION(OPTION_QUOTA, "--quota", "SIZE", "5G, 500M, none (unlimited) or default (the domain's)", FIELD(quota)) \
	OPTION(OPTION_MESSAGES, "--messages", "N", "message count quota: a number, none or default", FIELD(messages)) \
	OPTION(OPTION_SENT_COPY, "--sent-copy", "WHEN", "save sent mail in Sent: on, off or default", FIELD(sent_copy)) \
	OPTION(OPTION_SEAL, "--seal", "on|off", "whether the domain's new users are sealed", FIELD(seal)) \
	OPTION(OPTION_NEW_KEY, "--new-key", NULL, "start again with a new key; old mail moves below Locked/") \
	OPTION(OPTION_NEW_RECOVERY_KEY, "--new-recovery-key", NULL, "also replace the recovery key") \
	OPTION(OPTION_ADMIN, "--admin", "on|off", "grant or revoke access to the admin console", FIELD(admin)) \
	OPTION(OPTION_HOLDERS, "--holders", "N|all", "how many servers hold each user of the domain", FIELD(holders)) \
	OPTION(OPTION_MOVE_TO, "--to", "NODE,…", "the servers that are to hold the user, or all") \
	OPTION(OPTION_CANCEL, "--cancel", NULL, "let the node hold users again") \
	OPTION(OPTION_SITE_DRAIN, "--drain", NULL, "if this server has to stay, let it keep no mailboxes") \
	OPTION(OPTION_SITE_SKIP, "--skip", "STEP", "go on without what that step waits for", FIELD(skip), .once = true) \
	OPTION(OPTION_SITE_CANCEL, "--cancel", NULL, "end the move; both servers stay in the cluster") \
	OPTION(OPTION_NO_SPOOL, "--no-spool", NULL, "defer mail while its holders are unreachable") \
	OPTION(OPTION_SPOOL, "--spool", NULL, "accept and spool such mail again (the default)") \
	OPTION(OPTION_NO_WAIT, "--no-wait", NULL, "return at once; the moves continue in the background") \
	OPTION(OPTION_ASK, COMMAND_ASK, NULL, NULL)

/* clang-format on */

#define OPTION_ENUMERATOR(option, ...) option,
enum option { OPTION_NONE, OPTION_LIST(OPTION_ENUMERATOR) OPTION_KINDS };

#define COMMAND_ASK "--ask" /* the command line's own option: only checks whether the command could be done */
#define UIDS_MAX    1000u   /* words that name UIDs */
#define TARGETS_MAX 16u     /* words that name nodes */
#define IDS_MAX     1000    /* words that name messages that wait */

struct command_args {
	bool given[OPTION_KINDS];
	uint64_t count;                                   /* -n */
	const char *search, *sort, *offset;               /* of a list (paging.h) */
	const char *name;                                 /* --name */
	const char *preset, *region, *host, *tls, *login; /* of a route; login: --user */
	const char *via, *choose, *recipients;
	struct {
		const char *via, *imap, *pop3, *on_old_server;
	} migration;
	const char *owner, *all;                                     /* import: --user, --all */
	const char *as, *master;                                     /* of the old server */
	const char *oauth, *client_id, *authority;                   /* import imap; with secret_file and tls */
	const char *from_backup, *endpoint, *secret_file, *host_key; /* the target of a backup */
	const char *as_of, *keep;                                    /* of an append-only target */
	const char *alias_of;                                        /* of a domain */
	const char *cache;                                           /* of a bucket */
	const char *at, *into;                                       /* restore */
	struct {
		const char *passwd, *virtual_maps, *domain, *root;
	} old_host;                   /* import dovecot */
	const char *quota, *messages; /* limits of a user or domain */
	const char *sent_copy;
	struct {
		const char *groups, *reply, *forward, *until, *old_mail;
		const char *members, *senders, *is_group, *is_list, *owner, *copy_to;
	} team;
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
	const char *node;                 /* config: --node */
	const char *rights;               /* of share */
	const char *admin;                /* on, off */
	const char *seal;                 /* on, off */
	const char *token;                /* setup: --join */
	const char *holders;              /* of a domain */
	const char *skip;                 /* site move */
	const char *targets[TARGETS_MAX]; /* user move: --to */
	unsigned n_targets;
};

#endif
