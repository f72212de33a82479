/* main/cli_local.c - commands that need no node (cli_local.h). */
#include "main/cli_local.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/commands/sieve/script_file.h"
#include "lib/auth/ask_password.h"
#include "lib/auth/password.h"
#include "lib/base/parse_time.h"
#include "lib/base/privilege.h"
#include "lib/base/text.h"
#include "lib/base/units.h"
#include "lib/base/version.h"
#include "lib/net/tls.h"
#include "main/node.h"
#include "main/offline/backup_prune.h"
#include "main/offline/init.h"
#include "main/offline/init_from.h"
#include "main/offline/personal.h"
#include "main/offline/recover.h"
#include "main/offline/self_signed.h"
#include "main/offline/setup.h"
#include "main/sendmail.h"
#include "replicate/cluster/place.h"

#include "lib/base/banned.h"

#define KEY_TEXT_MAX 16384u /* bytes: a private key */

static int run_version(struct cli *cli)
{
	(void)cli;
	(void)printf("posthorn %s\ncommit %s\nformats 1 to %u\n", version_name, version_commit, FORMAT_MAX);
	return COMMAND_DONE;
}

COMMAND(version, "version", HELP_NODE, NO_HOLDER,
	.run_local = run_version,
	.summary = "print the version, commit and storage formats");

/* Reads the certificate and key as the node's user.  Before init, they do not exist yet. */
static enum fail check_certificate(const struct conf *conf, struct failure *why)
{
	const bool is_new = access(conf->data, F_OK) < 0 || init_data_is_empty(conf->data);
	struct tls_context *ctx;
	enum fail f;

	if (is_new && access(conf->tls_certificate, F_OK) < 0 && access(conf->tls_key, F_OK) < 0)
		return FAIL_NONE;
	f = privilege_drop(conf->user, why);
	if (f == FAIL_NONE)
		f = tls_context_load(conf->tls_certificate, conf->tls_key, &ctx, why);
	if (f == FAIL_NONE)
		tls_context_unref(&ctx);
	return f;
}

/* A socket's directory must exist, and no other file may have its name.  systemd creates RUNTIME_FOLDER whenever it
 * starts the unit. */
static enum fail check_sockets(const struct conf *conf, struct failure *why)
{
	for (unsigned i = 0; i < conf->n_listeners; i++) {
		const struct listener *l = &conf->listeners[i];
		const struct sockaddr_un *un = (const struct sockaddr_un *)&l->address;
		const char *slash = l->address.ss_family == AF_UNIX ? strrchr(un->sun_path, '/') : NULL;
		struct stat st;
		char folder[sizeof(un->sun_path)];

		if (slash && lstat(un->sun_path, &st) == 0 && !S_ISSOCK(st.st_mode))
			return fail_with(why, FAIL_REFUSED, "%s:%u: %s exists and is not a socket: choose another path",
					 conf->path, l->line, un->sun_path);
		if (!slash || slash == un->sun_path)
			continue;
		(void)snprintf(folder, sizeof(folder), "%.*s", (int)(slash - un->sun_path), un->sun_path);
		if (strcmp(folder, RUNTIME_FOLDER) != 0 && (stat(folder, &st) < 0 || !S_ISDIR(st.st_mode)))
			return fail_with(why, FAIL_REFUSED,
					 "%s:%u: the directory %s for the socket %s does not exist: create it first",
					 conf->path, l->line, folder, l->text);
	}
	return FAIL_NONE;
}

static int run_config_test(struct cli *cli)
{
	struct conf *conf;
	struct failure why;
	enum fail f;

	if (conf_load(cli->conf_path, &conf, &why) != FAIL_NONE)
		return say(&why);
	f = check_sockets(conf, &why);
	if (f == FAIL_NONE)
		f = check_certificate(conf, &why);
	conf_unref(&conf);
	if (f != FAIL_NONE)
		return say(&why);
	(void)printf("%s is valid\n", cli->conf_path);
	return COMMAND_DONE;
}

COMMAND(config_test, "config test", HELP_NODE, NO_HOLDER,
	.run_local = run_config_test,
	.summary = "check the configuration file and the certificate");

/* Commands that the node suggests may be run in another directory. */
static void note_whole_path(const char *conf_path)
{
	char *whole = realpath(conf_path, NULL);

	if (whole && strcmp(whole, CONF_PATH_DEFAULT) != 0 && !progname_is_personal())
		called_with(whole);
	free(whole);
}

static bool can_listen(const char *address)
{
	struct listener l = { .text = address };
	struct failure why;
	int fd;

	if (!conf_address(address, &l) || listen_open(&l, &l, 1, &fd, &why) != FAIL_NONE) {
		log_say(LOG_WARN, "listener-omitted", "address", address, "meaning",
			"the port is not available, so the new configuration lacks it", NULL);
		return false;
	}
	(void)close(fd);
	return true;
}

/* A container's default host name is random, and the node would keep it. */
static enum fail write_conf_for_host(const char *conf_path, struct failure *why)
{
	char name[HOST_NAME_MAX + 1] = "";
	struct init_conf c = { .name = name };

	if (gethostname(name, sizeof(name) - 1) < 0 || !strchr(name, '.'))
		return fail_with(why, FAIL_REFUSED,
				 "%s does not exist, and the host name '%s' is not fully qualified.  Set a name "
				 "such as mail.example.org (a container: --hostname), or run: %s init --name NAME",
				 conf_path, name, called());
	c.https = can_listen("[::]:443");
	c.http = can_listen("[::]:80");
	return init_write_conf(conf_path, &c, why);
}

/* Initializes in a child process, because this one must stay root until it has bound the mail ports. */
static int set_up_first(const char *conf_path)
{
	struct failure why;
	enum fail f = access(conf_path, F_OK) < 0 ? write_conf_for_host(conf_path, &why) : FAIL_NONE;

	if (f == FAIL_NONE)
		f = init_apart(conf_path, &why);
	return f == FAIL_NONE || f == FAIL_EXISTS ? COMMAND_DONE : say(&why);
}

static int run_serve(struct cli *cli)
{
	struct conf *conf;
	struct failure why;
	int code = cli->args.given[OPTION_INIT] ? set_up_first(cli->conf_path) : COMMAND_DONE;

	if (code != COMMAND_DONE)
		return code;
	if (conf_load(cli->conf_path, &conf, &why) != FAIL_NONE)
		return say(&why);
	note_whole_path(cli->conf_path);
	if (place_check_complete(conf->data, &why) == FAIL_NONE && own_certificate_repair(&conf, &why) == FAIL_NONE)
		code = node_serve(conf, cli->conf_path);
	else
		code = say(&why);
	conf_unref(&conf);
	return code;
}

COMMAND(serve, "serve", HELP_NODE, NO_HOLDER,
	.run_local = run_serve,
	.options = TAKES(OPTION_INIT),
	.summary = "run the node in the foreground",
	.details = "Logs to standard error, one line per event.  SIGTERM shuts the node down\n"
		   "gracefully; SIGHUP reloads the configuration.");

static void print_next_steps(const struct conf *conf)
{
	(void)printf("%s is ready.  Next:\n"
		     "  %s domain add example.org\n"
		     "  %s user add you@example.org\n"
		     "  %s\n"
		     "  %s dns example.org\n"
		     "or, if this node joins a cluster, which has domains and users already:\n"
		     "  %s cluster join TOKEN\n",
		     conf->data, called(), called(), called_start(), called(), called());
	if (!strchr(conf->name, '.'))
		(void)printf("First give this node a fully qualified name, such as mail.example.org: `name` in %s\n",
			     conf->path);
}

enum fail cli_read_key(struct buf *out, struct failure *why)
{
	uint8_t *to = buf_reserve(out, KEY_TEXT_MAX);
	size_t len;

	if (isatty(STDIN_FILENO))
		(void)fputs("Paste the key, then press Enter and Ctrl-D:\n", stderr);
	len = fread(to, 1, KEY_TEXT_MAX, stdin);
	out->len += len;
	if (len == 0 || len == KEY_TEXT_MAX)
		return fail_with(why, FAIL_REFUSED, "no key on standard input");
	return text_decode(out, TEXT_KEEP_BYTES, why);
}

static enum fail get_key(const struct cli *cli, struct age_key *out, struct failure *why)
{
	struct buf text;
	enum fail f;

	buf_init(&text, KEY_TEXT_MAX + 1);
	f = cli->args.given[OPTION_KEY_STDIN] ? cli_read_key(&text, why)
					      : password_prompt(KEY_PROMPT, false, "--key-stdin", &text, why);
	if (f == FAIL_NONE)
		f = age_read_secret(buf_view(&text), out, why);
	password_wipe(&text);
	buf_finish(&text);
	return f;
}

static void show_octets(void *ctx, uint64_t done, uint64_t octets)
{
	(void)ctx;
	(void)fprintf(stderr, "\r%8s of %s", units_size(done).s, units_size(octets).s);
}

static void print_what_came(const struct conf *conf, const struct init_from_result *r)
{
	struct buf time;

	buf_init(&time, 64);
	rfc3339_put(&time, r->time);
	(void)printf("%s has %llu messages of %zu users, as of %.*s.  Next:\n"
		     "  %s\n"
		     "  %s backup init TARGET\n",
		     conf->data, (unsigned long long)r->messages, r->users, VIEW_FMT(buf_view(&time)), called_start(),
		     called());
	if (!init_has_web_pages(conf))
		(void)printf("This node has no webmail, console or calendar service yet.  To get them, add to %s:\n"
			     "  listen { https = {\"[::]:443\"}  http = {\"[::]:80\"} }\n"
			     "  tls { acme = yes }\n",
			     conf->path);
	buf_finish(&time);
}

/* The backup that `init --from` or `setup --recover` reads. */
struct backup_origin {
	struct init_from from;
	struct buf secret; /* for the target */
};

/* Finish `out` also after a failure. */
static enum fail read_origin(const struct cli *cli, struct backup_origin *out, struct failure *why)
{
	const struct command_args *args = &cli->args;
	struct init_from *from = &out->from;
	enum fail f = FAIL_NONE;

	*from = (struct init_from){ .place = { .address = args->from_backup,
					       .endpoint = args->endpoint,
					       .region = args->region,
					       .host_key = args->host_key },
				    .progress = isatty(STDERR_FILENO) ? show_octets : NULL };
	buf_init(&out->secret, BACKUP_SECRET_MAX + 1);
	if (args->as_of)
		f = parse_time(view_str(args->as_of), clock_unix_s(clock_system()), &from->place.as_of, why);
	if (f == FAIL_NONE)
		f = get_key(cli, &from->secret, why);
	if (f == FAIL_NONE && args->secret_file) { /* root's, as a rule, and init_all becomes another user */
		(void)buf_reserve(&out->secret, BACKUP_SECRET_MAX + 1);
		f = backup_read_secret(args->secret_file, &out->secret, why);
		buf_putc(&out->secret, '\0');
		from->place.secret = (const char *)out->secret.at;
	}
	return f;
}

static void finish_origin(struct backup_origin *o)
{
	password_wipe(&o->secret);
	buf_finish(&o->secret);
	age_forget(&o->from.secret);
}

static int run_init_from(struct cli *cli)
{
	struct init_from_result result;
	struct backup_origin origin;
	struct conf *conf = NULL;
	struct failure why;
	enum fail f = read_origin(cli, &origin, &why);

	if (f == FAIL_NONE)
		f = init_all(cli->conf_path, cli->args.name, &conf, &why);
	if (f == FAIL_NONE || (f == FAIL_EXISTS && conf))
		f = init_from_backup(conf, &origin.from, &result, &why);
	if (origin.from.progress)
		(void)fputs("\n", stderr);
	if (f == FAIL_NONE)
		print_what_came(conf, &result);
	finish_origin(&origin);
	conf_unref(&conf);
	return f == FAIL_NONE ? COMMAND_DONE : say(&why);
}

static int run_init(struct cli *cli)
{
	struct conf *conf;
	struct failure why;
	enum fail f;

	if (cli->args.from_backup)
		return run_init_from(cli);
	f = init_all(cli->conf_path, cli->args.name, &conf, &why);
	if (f == FAIL_NONE)
		print_next_steps(conf);
	conf_unref(&conf);
	return f == FAIL_NONE ? COMMAND_DONE : say(&why);
}

COMMAND(init, "init", HELP_NODE, NO_HOLDER,
	.run_local = run_init,
	.options = TAKES(OPTION_NAME, OPTION_FROM_BACKUP, OPTION_KEY_STDIN, OPTION_REGION, OPTION_ENDPOINT,
			 OPTION_HOST_KEY, OPTION_SECRET_FILE, OPTION_AS_OF),
	.summary = "create the data directory, store and certificate",
	.details = "Overwrites nothing.  With --name, first writes a minimal configuration file if\n"
		   "there is none.  With --from, restores the users, passwords and mail of the\n"
		   "newest backup, as a new cluster.");

static int run_setup_recover(struct cli *cli)
{
	const struct command_args *args = &cli->args;
	struct backup_origin origin;
	struct failure why;
	enum fail f;

	if (args->n > 0 || args->token || args->given[OPTION_THIN] || args->given[OPTION_PASSWORD_STDIN] ||
	    args->given[OPTION_MAKE_PASSWORD])
		return say_usage("--recover takes the users from the backup: give no mail address, password or token",
				 "");
	if (recover_is_restored(cli->conf_path)) {
		setup_tell("there", "the recovered mail and configuration");
		return recover_start(cli->conf_path);
	}
	f = read_origin(cli, &origin, &why);
	if (f == FAIL_NONE)
		f = recover_restore(cli->conf_path, args->name, &origin.from, &why);
	finish_origin(&origin);
	return f == FAIL_NONE ? recover_start(cli->conf_path) : say(&why);
}

static int run_setup(struct cli *cli)
{
	const struct command_args *args = &cli->args;
	struct machine_order order = {
		.conf_path = cli->conf_path,
		.name = args->name,
		.user = args->n > 0 ? args->words[0] : NULL,
		.password = args->given[OPTION_PASSWORD_STDIN]  ? "--password-stdin"
			    : args->given[OPTION_MAKE_PASSWORD] ? "--make-password"
								: NULL,
		.token = args->token,
		.thin = args->given[OPTION_THIN],
	};

	if (args->from_backup)
		return run_setup_recover(cli);
	if (args->given[OPTION_KEY_STDIN] || args->secret_file || args->endpoint || args->region || args->host_key)
		return say_usage("the options for a backup need --recover TARGET", "");
	if (order.user && order.token)
		return say_usage("--join takes one token, without spaces, and no mail address", "");
	if (!cli->is_conf_given && setup_is_laptop_token(order.token) && personal_is_possible()) {
		order.conf_path = personal_path(PERSONAL_CONF);
		progname_set_personal();
	}
	if (progname_is_personal() && (order.user || (order.token && !setup_is_laptop_token(order.token))))
		return say_usage("only a laptop is installed in a home; for a server, repeat this with sudo", "");
	if (!order.user && !order.token && !(progname_is_personal() && access(order.conf_path, F_OK) == 0))
		return say_usage(
			personal_is_possible() && !cli->is_conf_given
				? "this account has no laptop yet; paste the command with --join and a token, which your administrator or webmail gives you"
				: "give the mail address of the first user, or --join with a token",
			"");
	if (order.thin && !order.token)
		return say_usage("--thin needs --join: a thin node gets its mail from a server", "");
	return machine_set_up(&order);
}

COMMAND(setup, "setup", HELP_NODE, NO_HOLDER,
	.run_local = run_setup, .words = "[USER]", .most = 1,
	.options = TAKES(OPTION_NAME, OPTION_JOIN, OPTION_THIN, OPTION_PASSWORD_STDIN, OPTION_MAKE_PASSWORD,
			 OPTION_RECOVER, OPTION_KEY_STDIN, OPTION_REGION, OPTION_ENDPOINT, OPTION_HOST_KEY,
			 OPTION_SECRET_FILE),
	.summary = "set up this node and its first user",
	.details = "Creates the configuration, domain, user, DKIM key and certificate, starts the\n"
		   "node, and shows the DNS records to publish.  Overwrites nothing and can be\n"
		   "repeated.  With --join instead of USER, the node joins a cluster; a token that\n"
		   "is limited to some users sets up a laptop, also without root, in the user's\n"
		   "home.  There, setup without arguments starts the node, and upgrades it to this\n"
		   "program.  With --recover, the node becomes a lost server again, from the newest\n"
		   "backup; --name chooses among several.");

static int run_uninstall(struct cli *cli)
{
	struct failure why;

	if (!progname_is_personal())
		(void)fail_with(&why, FAIL_REFUSED, "there is no laptop in this user's home: %s does not exist",
				personal_path(PERSONAL_CONF));
	else if (personal_uninstall(cli->args.given[OPTION_FORCE], &why) == FAIL_NONE)
		return COMMAND_DONE;
	return say(&why);
}

COMMAND(uninstall, "uninstall", HELP_NODE, NO_HOLDER,
	.run_local = run_uninstall,
	.options = TAKES(OPTION_FORCE),
	.summary = "remove the laptop that is installed in this home",
	.details = "For a laptop that was set up without root.  Removes nothing until a server has\n"
		   "every change.  An administrator then runs cluster remove on a server.");

static int run_sieve_check(struct cli *cli)
{
	return script_file_check(cli->args.n > 0 ? cli->args.words[0] : NULL);
}

COMMAND(sieve_check, "sieve check", HELP_SIEVE, NO_HOLDER,
	.run_local = run_sieve_check, .words = "[FILE]", .most = 1,
	.summary = "check a Sieve script without storing it",
	.details = "Without FILE, reads standard input.");

static int run_backup_prune(struct cli *cli)
{
	struct failure why;

	return backup_prune_command(&cli->args, &why) == FAIL_NONE ? COMMAND_DONE : say(&why);
}

COMMAND(backup_prune, "backup prune", HELP_MAINTENANCE, NO_HOLDER,
	.run_local = run_backup_prune, .words = "TARGET", .least = 1, .most = 1,
	.options = TAKES(OPTION_SECRET_FILE, OPTION_ENDPOINT, OPTION_REGION, OPTION_HOST_KEY, OPTION_KEEP,
			 OPTION_DRY_RUN, OPTION_JSON),
	.summary = "remove old backups from an append-only target",
	.details = "Run it on a host that is not a node, with credentials that can delete.  It\n"
		   "needs neither a configuration nor the backup key.");

static int run_sendmail(struct cli *cli)
{
	return sendmail_main(cli->conf_path, cli->argc, cli->argv);
}

COMMAND(sendmail, "sendmail", HELP_SENDMAIL, NO_HOLDER,
	.run_local = run_sendmail, .words = "[FLAG…] [RECIPIENT…]", .most = SMTP_RECIPIENTS_MAX,
	.cli = CLI_OWN_PARSER,
	.summary = "send mail from standard input, as sendmail does",
	.details = "Any local account can run it, also while the node is stopped.  -t adds the\n"
		   "recipients in the header; -i or -oi reads past a line with only a dot; -f sets\n"
		   "the sender and -F its name; -bs speaks SMTP; -bp lists waiting mail.\n"
		   "See also: man posthorn-sendmail");
