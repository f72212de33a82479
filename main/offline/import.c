/* main/offline/import.c - reads mail from an old server and sends it to the node (import.h). */
#include "main/offline/import.h"

#include <errno.h>
#include <signal.h>
#include <sys/wait.h>

#include "admin/control.h"
#include "import/engine/sender.h"
#include "import/imap_connection.h"
#include "import/lists/user_list.h"
#include "import/oauth.h"
#include "import/report.h"
#include "lib/auth/ask_password.h"
#include "lib/base/limits.h"
#include "main/offline/import_collections.h"
#include "main/offline/import_host.h"
#include "main/offline/stopped.h"

#include "lib/base/banned.h"

/* Transport and credentials for the source IMAP server. */
struct imap_access {
	enum import_tls tls;
	struct view password;       /* the user's, or that of --master */
	struct import_oauth *oauth; /* NULL: none */
};

/* One user: the source, and the local account. */
struct person {
	const char *const *old; /* paths, or a single IMAP login name */
	size_t n_old;
	const char *user;
	struct imap_access access;
};

/* The running import of one user's mail. */
struct moving {
	const struct import_call *call;
	const struct conf *conf;
	struct import_sender sender;
	struct import_transport *wire; /* connection to the IMAP server */
	struct import_source *source;
	struct control_talk *talk;
	pid_t child;                  /* stands in for a stopped node; 0: none */
	struct skipped_files skipped; /* those of the source that are no calendars or contacts of Takeout */
	json_t *collections;          /* the results for the others */
};

static int say(const struct failure *why)
{
	import_print_notice("%s", why->text);
	return COMMAND_FAILED;
}

static void print_notice(struct import_observer *o, const char *text)
{
	(void)o;
	import_print_notice("%s", text);
}

static void print_progress(struct import_observer *o, struct view mailbox, uint64_t done, uint64_t total)
{
	(void)o;
	if (total > 0)
		import_progress(mailbox, done, total);
}

enum fail import_connect(const struct conf *conf, int *fd, pid_t *child, struct failure *why)
{
	const enum fail f = control_connect(conf->data, fd, why);

	return f == FAIL_NOTFOUND ? stopped_serve(conf, fd, child, why) : f;
}

/* One user. -------------------------------------------------------------------------------------------------------- */

/* Opens the control connection, with a command line that names the user and the import mode. */
static enum fail open_talk(struct moving *m, struct failure *why)
{
	const char *words[IMPORT_WORDS_MAX];
	int n = import_sender_words(&m->sender, words);
	int fd = -1;
	const enum fail f = import_connect(m->conf, &fd, &m->child, why);

	return f == FAIL_NONE ? control_talk_on(fd, n, words, &m->talk, why) : f;
}

static enum fail open_imap(struct moving *m, const struct person *p, struct failure *why)
{
	const struct command_args *args = m->call->args;
	struct import_oauth *oauth = p->access.oauth;
	struct import_login login = { .user = view_str(p->old[0]),
				      .password = p->access.password,
				      .is_token = args->given[OPTION_TOKEN_STDIN] || args->given[OPTION_OAUTH] };
	enum fail f = oauth ? import_oauth_sign_in(oauth, args->master ? args->master : p->old[0], &login.tokens, why)
			    : FAIL_NONE;

	if (f == FAIL_NONE)
		f = import_connection_open(args->words[0], p->access.tls, args->given[OPTION_ANY_CERTIFICATE],
					   m->sender.observer, &m->wire, why);
	if (args->master)
		login.master = view_str(args->master);
	return f == FAIL_NONE ? import_source_open_imap(m->wire, &login, &m->source, why) : f;
}

static enum fail open_source(struct moving *m, const struct person *p, struct failure *why)
{
	const enum command_format format = m->call->command->format;
	enum fail f;

	if (format == MAIL_IN_IMAP)
		return open_imap(m, p, why);
	if (format == MAIL_IN_MBOX)
		f = import_source_open_mbox(p->old, p->n_old, &m->source, why);
	else if (format == MAIL_IN_EML)
		f = import_source_open_eml(p->old[0], &m->source, why);
	else
		f = import_source_open_maildir(p->old[0], &m->source, why);
	for (size_t i = 0; f != FAIL_NONE && i < p->n_old; i++)
		import_source_explain(p->old[i], format == MAIL_IN_MAILDIR, why);
	return f;
}

static int report(const struct moving *m)
{
	uint64_t lacking = import_count_missing(m->sender.mailboxes);

	import_progress_end();
	lacking += import_print_skipped(&m->skipped);
	if (m->call->args->given[OPTION_JSON]) {
		import_print_json(json_pack("{s:s, s:O, s:I, s:o, s:O}", "user", m->sender.user, "mailboxes",
					    m->sender.mailboxes, "unreadable", (json_int_t)m->sender.complaints,
					    "skipped", import_skipped_json(&m->skipped), "collections",
					    m->collections));
	} else {
		import_print(m->sender.mailboxes);
		import_print_collections(m->collections);
	}
	if (m->sender.complaints > IMPORT_COMPLAINTS_MAX && !m->source->skipped)
		(void)fprintf(stderr, "posthorn: %u more could not be read\n",
			      m->sender.complaints - IMPORT_COMPLAINTS_MAX);
	return lacking || m->sender.complaints ? COMMAND_FAILED : COMMAND_DONE;
}

static int move_person(const struct import_call *call, const struct conf *conf, const struct person *p)
{
	struct import_observer terminal = { print_notice, print_progress, -1 };
	struct moving m = { .call = call, .conf = conf, .collections = json_array() };
	struct failure why;
	int code = COMMAND_DONE;
	enum fail f;

	m.sender = (struct import_sender){ .observer = &terminal,
					   .kind = call->argv[1],
					   .host = call->command->format == MAIL_IN_IMAP ? call->args->words[0] : NULL,
					   .old = p->old,
					   .n_old = p->n_old,
					   .user = p->user,
					   .into = call->args->folder,
					   .follows = call->args->given[OPTION_FOLLOW],
					   .mailboxes = json_array() };
	f = open_source(&m, p, &why);
	if (f == FAIL_NONE)
		f = open_talk(&m, &why);
	if (f == FAIL_NONE)
		f = import_send(&m.sender, m.source, m.talk, &why);
	control_talk_close(&m.talk);
	if (m.child > 0)
		(void)waitpid(m.child, NULL, 0);
	if (f == FAIL_NONE || json_array_size(m.sender.mailboxes)) {
		const bool is_complete =
			import_collections_of_takeout(conf, p->user, m.source->skipped, &m.skipped, m.collections);

		code = report(&m) == COMMAND_DONE && is_complete ? COMMAND_DONE : COMMAND_FAILED;
	}
	if (f != FAIL_NONE)
		code = say(&why);
	import_source_close(&m.source);
	import_connection_close(&m.wire);
	skipped_finish(&m.skipped);
	json_decref(m.collections);
	json_decref(m.sender.mailboxes);
	return code;
}

/* Many users. ------------------------------------------------------------------------------------------------------ */

static int move_line(const struct import_call *call, const struct conf *conf, const struct import_user_row *p,
		     struct imap_access access)
{
	const char *words[2];
	int code;

	if (p->old.len == 0 || p->user.len == 0) {
		import_print_notice("%s:%u: a line needs the source path or name, a comma and the user",
				    call->args->all, p->line);
		return COMMAND_FAILED;
	}
	words[0] = mem_str(p->old);
	words[1] = mem_str(p->user);
	if (!call->args->given[OPTION_JSON])
		(void)printf("%s\n", words[1]);
	if (p->password.len)
		access.password = p->password;
	code = move_person(call, conf, &(struct person){ words, 1, words[1], access });
	if (code != COMMAND_DONE)
		import_print_notice("%s:%u: the import for %s is incomplete", call->args->all, p->line, words[1]);
	if (!call->args->given[OPTION_JSON])
		(void)puts("");
	(void)fflush(stdout);
	mem_free((void *)words[0]);
	mem_free((void *)words[1]);
	return code;
}

static int move_people(const struct import_call *call, const struct conf *conf, struct imap_access access)
{
	struct import_user_list people;
	struct import_user_row p;
	int code = COMMAND_DONE;
	struct failure why;

	if (import_user_list_read(call->args->all, &people, &why) != FAIL_NONE)
		code = say(&why);
	else if (people.heading)
		import_print_notice("%s:%u: this line is treated as the column names", call->args->all, people.heading);
	while (import_user_list_next(&people, &p))
		if (move_line(call, conf, &p, access) != COMMAND_DONE)
			code = COMMAND_FAILED;
	import_user_list_finish(&people);
	return code;
}

/* Reads the password or token for the old server.  With --all, each line may have its own password. */
static enum fail get_password(const struct command_args *args, struct buf *out, struct failure *why)
{
	if (args->given[OPTION_TOKEN_STDIN])
		return token_from_stdin(out, why);
	if (args->given[OPTION_PASSWORD_STDIN])
		return password_from_stdin(out, why);
	if (args->oauth || (args->all && !args->master))
		return FAIL_NONE;
	return password_prompt("Password at the old server: ", false, "--password-stdin", out, why);
}

static enum fail check_imap_options(const struct command_args *args, struct imap_access *out, struct failure *why)
{
	if (args->oauth && (args->given[OPTION_PASSWORD_STDIN] || args->given[OPTION_TOKEN_STDIN]))
		return fail_with(why, FAIL_REFUSED,
				 "--oauth cannot be combined with --password-stdin or --token-stdin");
	if (!args->oauth && (args->client_id || args->secret_file || args->authority))
		return fail_with(why, FAIL_REFUSED, "--client-id, --secret-file and --authority need --oauth");
	if (args->tls && import_tls_parse(args->tls, &out->tls, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (!args->oauth)
		return FAIL_NONE;
	return import_oauth_create(
		&(struct import_oauth_options){ args->oauth, args->client_id, args->secret_file, args->authority },
		&out->oauth, why);
}

static int run_imap(const struct import_call *call, const struct conf *conf)
{
	const struct command_args *args = call->args;
	const char *name = args->as ? args->as : args->owner;
	struct imap_access access = { 0 };
	struct buf password;
	struct failure why;
	enum fail f;
	int code;

	if (check_imap_options(args, &access, &why) != FAIL_NONE) {
		(void)say(&why);
		return COMMAND_USAGE;
	}
	(void)signal(SIGPIPE, SIG_IGN); /* TLS may write to a closed connection */
	buf_init(&password, args->given[OPTION_TOKEN_STDIN] ? IMPORT_TOKEN_MAX : PASSWORD_MAX + 1);
	f = get_password(args, &password, &why);
	access.password = buf_view(&password);
	if (f != FAIL_NONE)
		code = say(&why);
	else if (args->all)
		code = move_people(call, conf, access);
	else
		code = move_person(call, conf, &(struct person){ &name, 1, args->owner, access });
	import_oauth_destroy(&access.oauth);
	if (password.at)
		explicit_bzero(password.at, password.room);
	buf_finish(&password);
	return code;
}

int import_run(const struct import_call *call, const struct conf *conf)
{
	const struct command_args *args = call->args;
	bool is_imap = call->command->format == MAIL_IN_IMAP;

	if (command_takes(call->command, OPTION_HOST_ROOT))
		return import_host_run(call, conf);
	if (call->command->holder == HOLDER_OF_USER)
		return import_collections_run(call, conf);
	if (!args->all == !args->owner || (!is_imap && !args->all == !args->n)) {
		import_print_notice(
			"name the source and the user: %s import %s %s --user USER; or for many users: --all FILE",
			called(), call->argv[1], call->command->words);
		return COMMAND_USAGE;
	}
	if (is_imap)
		return run_imap(call, conf);
	if (args->all)
		return move_people(call, conf, (struct imap_access){ 0 });
	return move_person(call, conf,
			   &(struct person){ .old = args->words, .n_old = (size_t)args->n, .user = args->owner });
}
