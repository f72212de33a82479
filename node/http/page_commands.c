/* node/http/page_commands.c - runs the command line's commands for the web interface (admin/command.h). */
#include <jansson.h>

#include "admin/command_seal.h"
#include "admin/command_table.h"
#include "lib/base/log.h"
#include "mailbox/placement.h"
#include "mailbox/seal_keys.h"
#include "node/client_policy.h"
#include "node/http/api.h"
#include "node/http/session_keys.h"
#include "node/http/web_user.h"
#include "node/requests.h"

#include "lib/base/banned.h"

#define SHORT_BODY_MAX  512u /* bytes; ours */
#define WRONG_SECRET_MS 2000 /* until the user may try another; ours */

/* The allowlist of commands, and who may run each. ----------------------------------------------------------------- */

enum who {
	ADMINS,  /* administrators */
	ONESELF, /* also any user whose own name is the first argument */
};

/* When a command verifies its input as a password or recovery key. */
enum verifies { VERIFIES_NEVER, VERIFIES_IF_SEALED, VERIFIES_ALWAYS };

static const struct allowed {
	const char *command;
	enum who who;
	bool changes;    /* a modifying command: logged with its user */
	bool logs_in;    /* changes the credentials of the user in the first argument */
	bool confirms;   /* users who run it for themselves confirm their password (web_user_is_confirmed) */
	bool is_slow;    /* waits for other hosts, or takes minutes: it has a pool and a limit of its own */
	bool hides_urls; /* an argument with a slash may be a secret URL, however mistyped, and is not logged */
	bool if_drained; /* only on a drained node, on which no user depends */
	unsigned logged; /* leading arguments that are safe to log; 0: all */
	enum verifies verifies;
} allowed[] = {
	{ "alias add", ADMINS, .changes = true, .hides_urls = true },
	{ "alias list", ADMINS },
	{ "alias remove", ADMINS, .changes = true, .hides_urls = true },
	{ "app-password add", ONESELF, .changes = true, .confirms = true, .verifies = VERIFIES_IF_SEALED },
	{ "app-password list", ONESELF },
	{ "app-password remove", ONESELF, .changes = true },
	{ "backup check", ADMINS, .is_slow = true },
	{ "backup init", ADMINS, .changes = true, .is_slow = true },
	{ "backup list", ADMINS, .is_slow = true },
	{ "backup password", ADMINS, .changes = true, .is_slow = true },
	{ "backup restore", ADMINS, .changes = true, .is_slow = true },
	{ "backup run", ADMINS, .changes = true, .is_slow = true },
	{ "backup show", ADMINS },
	{ "bans add", ADMINS, .changes = true },
	{ "bans lift", ADMINS, .changes = true },
	{ "bans list", ADMINS },
	{ "certificate install", ADMINS, .changes = true },
	{ "certificate remove", ADMINS, .changes = true },
	{ "certificate retry", ADMINS, .changes = true },
	{ "cluster address", ADMINS, .changes = true, .is_slow = true },
	{ "cluster drain", ADMINS, .changes = true },
	{ "cluster invite", ADMINS, .changes = true, .is_slow = true },
	{ "cluster leave", ADMINS, .changes = true, .is_slow = true, .if_drained = true },
	{ "cluster rebalance", ADMINS, .changes = true, .is_slow = true },
	{ "cluster remove", ADMINS, .changes = true, .is_slow = true },
	{ "cluster status", ADMINS },
	{ "config get", ADMINS },
	{ "config list", ADMINS },
	{ "config log", ADMINS },
	{ "config set", ADMINS, .changes = true, .is_slow = true, .logged = 1 },
	{ "config unset", ADMINS, .changes = true, .is_slow = true },
	{ "delegate add", ADMINS, .changes = true },
	{ "delegate list", ADMINS },
	{ "delegate remove", ADMINS, .changes = true },
	{ "deleted", ONESELF },
	{ "device add", ADMINS, .changes = true },
	{ "device list", ADMINS },
	{ "device remove", ADMINS, .changes = true },
	{ "dkim list", ADMINS },
	{ "dkim rotate", ADMINS, .changes = true },
	{ "dns", ADMINS, .is_slow = true },
	{ "dns connect", ADMINS, .changes = true, .is_slow = true, .logged = 2 }, /* nsupdate has the secret in --key */
	{ "dns disconnect", ADMINS, .changes = true },
	{ "dns list", ADMINS },
	{ "dns mta-sts", ADMINS, .changes = true, .is_slow = true },
	{ "dns publish", ADMINS, .changes = true, .is_slow = true },
	{ "domain add", ADMINS, .changes = true },
	{ "domain list", ADMINS },
	{ "domain remove", ADMINS, .changes = true },
	{ "domain set", ADMINS, .changes = true },
	{ "fsck", ADMINS, .changes = true, .is_slow = true },
	{ "import cancel", ADMINS, .changes = true },
	{ "import list", ADMINS },
	{ "import start", ADMINS, .changes = true },
	{ "log", ONESELF },
	{ "login-link", ADMINS, .changes = true },
	{ "logout", ONESELF, .changes = true, .logs_in = true },
	{ "make-room default", ONESELF, .changes = true },
	{ "make-room off", ONESELF, .changes = true },
	{ "make-room on", ONESELF, .changes = true },
	{ "make-room show", ONESELF },
	{ "passkey list", ONESELF },
	{ "passkey remove", ONESELF, .changes = true, .confirms = true, .logs_in = true },
	{ "passkey require", ONESELF, .changes = true, .confirms = true, .logs_in = true },
	{ "passwd", ONESELF, .changes = true, .confirms = true, .logs_in = true, .verifies = VERIFIES_IF_SEALED },
	{ "queue drop", ADMINS, .changes = true },
	{ "queue hold", ADMINS, .changes = true },
	{ "queue list", ADMINS },
	{ "queue retry", ADMINS, .changes = true },
	{ "queue show", ADMINS },
	{ "restore", ONESELF, .changes = true },
	{ "reports", ADMINS },
	{ "route add", ADMINS, .changes = true },
	{ "route list", ADMINS },
	{ "route remove", ADMINS, .changes = true },
	{ "route test", ADMINS, .is_slow = true },
	{ "route use", ADMINS, .changes = true },
	{ "second-factor off", ONESELF, .changes = true, .confirms = true, .logs_in = true },
	{ "second-factor on", ONESELF, .changes = true, .confirms = true, .logs_in = true, .logged = 1 },
	{ "second-factor show", ONESELF },
	{ "seal off", ONESELF, .changes = true, .verifies = VERIFIES_ALWAYS },
	{ "seal on", ONESELF, .changes = true, .logs_in = true, .verifies = VERIFIES_ALWAYS },
	{ "seal recover", ONESELF, .changes = true, .logs_in = true, .verifies = VERIFIES_ALWAYS },
	{ "seal rotate", ONESELF, .changes = true, .logs_in = true, .verifies = VERIFIES_ALWAYS },
	{ "seal status", ONESELF },
	{ "send-test", ADMINS, .changes = true, .is_slow = true },
	{ "sender add", ADMINS, .changes = true },
	{ "sender list", ADMINS },
	{ "sender remove", ADMINS, .changes = true },
	{ "sender-rule allow", ADMINS, .changes = true },
	{ "sender-rule block", ADMINS, .changes = true },
	{ "sender-rule list", ADMINS },
	{ "sender-rule remove", ADMINS, .changes = true },
	{ "session end", ONESELF, .changes = true },
	{ "session list", ONESELF },
	{ "share add", ADMINS, .changes = true },
	{ "share list", ADMINS },
	{ "share remove", ADMINS, .changes = true },
	{ "sieve activate", ONESELF, .changes = true },
	{ "sieve get", ONESELF },
	{ "sieve list", ONESELF },
	{ "sieve put", ONESELF, .changes = true },
	{ "sieve remove", ONESELF, .changes = true },
	{ "stats", ADMINS, .is_slow = true },
	{ "status", ADMINS },
	{ "trace", ONESELF },
	{ "undelete", ONESELF, .changes = true },
	{ "user add", ADMINS, .changes = true },
	{ "user list", ADMINS },
	{ "user move", ADMINS, .changes = true },
	{ "user remove", ADMINS, .changes = true },
	{ "user rename", ADMINS, .changes = true },
	{ "user set", ADMINS, .changes = true },
	{ "user suspend", ADMINS, .changes = true },
	{ "user resume", ADMINS, .changes = true },
	{ "user where", ADMINS },
	{ "webhook add", ADMINS, .changes = true, .hides_urls = true },
	{ "webhook list", ADMINS },
	{ "webhook remove", ADMINS, .changes = true, .hides_urls = true },
	{ "webhook rotate", ADMINS, .changes = true, .hides_urls = true },
	{ "webhook secret", ADMINS, .changes = true, .hides_urls = true }, /* logged, though it changes nothing */
	{ "webhook test", ADMINS, .is_slow = true },
};

static const struct allowed *find_allowed(const struct command *c)
{
	for (size_t i = 0; c && i < sizeof(allowed) / sizeof(allowed[0]); i++)
		if (strcmp(allowed[i].command, c->name) == 0)
			return &allowed[i];
	return NULL;
}

/* Options that name a file of the node, discard data, or send users' passwords to another host.  No command takes them
 * by HTTP (docs/security.md). */
static const enum option refused_options[] = {
	OPTION_SECRET_FILE, OPTION_CLIENT_SECRET, OPTION_ALL,      OPTION_FROM_BACKUP, OPTION_ACCEPT_LOSS,
	OPTION_UNKNOWN_VIA, OPTION_OLD_IMAP,      OPTION_OLD_POP3, OPTION_OLD_TLS,     OPTION_ON_OLD_SERVER,
};

static bool has_refused_option(const struct command_args *args)
{
	for (size_t i = 0; i < sizeof(refused_options) / sizeof(refused_options[0]); i++)
		if (args->given[refused_options[i]])
			return true;
	return false;
}

/* Running a command. ----------------------------------------------------------------------------------------------- */

struct run {
	struct command_ctx ctx; /* first: a context is cast back */
	struct node *node;
	struct api_call *call;
	struct web_user *person;
	const struct allowed *allowed;
	const char *words[API_WORDS_MAX];
	int n_words;
	struct command_args args;
	bool is_own; /* the command's subject is the user who runs it */
	struct buf said, errors;
	int exit_code;
};

static void put_said(struct command_ctx *ctx, struct view octets)
{
	buf_put(&((struct run *)ctx)->said, octets);
}

static void put_errors(struct command_ctx *ctx, struct view octets)
{
	buf_put(&((struct run *)ctx)->errors, octets);
}

/* Long commands poll this, and stop at a consistent point. */
static bool is_ending(struct command_ctx *ctx)
{
	const struct run *r = (const struct run *)ctx;

	return atomic_load(&r->node->draining) || !buf_fits(&r->said) || !buf_fits(&r->errors);
}

static bool read_words(struct run *r)
{
	const json_t *argv = json_object_get(r->call->asked, "argv");
	const size_t n = json_array_size(argv);

	if (n == 0 || n > API_WORDS_MAX)
		return false;
	for (; r->n_words < (int)n; r->n_words++) {
		r->words[r->n_words] = json_string_value(json_array_get(argv, (size_t)r->n_words));
		if (!r->words[r->n_words])
			return false;
	}
	return true;
}

static bool is_person(const struct run *r, const char *word)
{
	struct directory *dir = node_directory(r->node);
	struct directory_user user;
	bool same =
		directory_user_by_address(dir, view_str(word), &user) && view_equal(user.name, r->person->session.user);

	directory_unref(&dir);
	return same;
}

static bool is_drained(struct node *n)
{
	struct directory *dir = node_directory(n);
	struct directory_node me;
	const bool drained = directory_node(dir, &n->id, &me) && placement_drain(&me) == DRAIN_DONE;

	directory_unref(&dir);
	return drained;
}

/* Finds the command and its subject.  False: this user may not run it. */
static bool is_allowed(struct run *r, struct page_answer *out)
{
	const char **words = arena_alloc(&r->call->arena, sizeof(words[0]) * (size_t)(r->n_words + 1));
	int used = 0;
	const struct command *c = command_find(r->n_words, r->words, &used);
	struct failure why;

	r->allowed = find_allowed(c);
	if (!r->allowed || (r->allowed->if_drained && !is_drained(r->node))) {
		api_put_error(out, 403, "this command is not available over HTTP");
		return false;
	}
	if (command_parse(c, r->n_words - used, r->words + used, words, &r->args, &why) == FAIL_NONE && r->args.n > 0)
		r->is_own = is_person(r, r->args.words[0]);
	if (has_refused_option(&r->args)) {
		api_put_error(out, 403, "this option is not available over HTTP");
		return false;
	}
	if (r->is_own && r->allowed->confirms)
		return web_user_is_confirmed(r->node, r->person, r->call, out);
	if (r->person->is_admin || (r->allowed->who == ONESELF && r->is_own))
		return true;
	api_put_error(out, 403, "only administrators may do this");
	return false;
}

/* Appends a word without the password of a URL, SCHEME://USER:PASSWORD@HOST.  A pasted one may contain / and @. */
static void put_word(struct buf *out, const char *word)
{
	const char *scheme_end = strstr(word, "://");
	const char *user_end = scheme_end ? strpbrk(scheme_end + strlen("://"), ":@") : NULL;
	const char *host = user_end && *user_end == ':' ? strrchr(user_end, '@') : NULL;

	if (host)
		buf_printf(out, "%.*s:(password)%s", (int)(user_end - word), word, host);
	else
		buf_puts(out, word);
}

/* Appends the command and its arguments, omitting secrets. */
static void put_words(const struct run *r, struct buf *out)
{
	const unsigned logged = r->allowed->logged;
	const char *const *words = logged ? r->args.words : r->words;
	const int n = logged && r->args.n > (int)logged ? (int)logged : logged ? r->args.n : r->n_words;

	if (logged)
		buf_puts(out, r->allowed->command);
	for (int i = 0; i < n; i++) {
		if (out->len > 0)
			buf_putc(out, ' ');
		put_word(out, r->allowed->hides_urls && strchr(words[i], '/') ? "(URL)" : words[i]);
	}
	if (logged && r->args.given[OPTION_DRY_RUN])
		buf_puts(out, " --dry-run");
}

static void log_run(const struct run *r)
{
	struct log_line line;
	struct buf words;

	buf_init(&words, SIZE_MAX);
	put_words(r, &words);
	log_begin(&line, LOG_INFO, "web-command");
	log_view(&line, "user", r->person->session.user);
	log_view(&line, "address", r->call->address);
	log_number(&line, "exit", (uint64_t)r->exit_code);
	log_view(&line, "command", buf_view(&words));
	log_end(&line);
	buf_finish(&words);
}

static void put_result(struct run *r, struct page_answer *out)
{
	json_t *json = r->said.len ? json_loadb((const char *)r->said.at, r->said.len, 0, NULL) : NULL;

	if (!buf_fits(&r->said) || !buf_fits(&r->errors)) {
		api_put_error(out, 500, "the command's output is too large for the browser");
		json_decref(json);
		return;
	}
	api_put(out, json_pack("{s:i, s:o, s:o, s:o}", "exit", r->exit_code, "said",
			       command_json_text(json ? VIEW_NONE : buf_view(&r->said)), "errors",
			       command_json_text(buf_view(&r->errors)), "out", json ? json : json_null()));
}

static void execute(void *arg)
{
	struct run *r = arg;

	r->exit_code = command_run(&r->ctx, r->n_words, r->words);
}

/* Returns a new set with the session's keys to the user's own sealed mail; it is empty if the session has none. */
static struct seal_keys *session_keys(const struct run *r)
{
	struct seal_keys *keys = seal_keys_create();

	if (r->is_own)
		session_keys_open(r->node, &r->person->session, keys);
	return keys;
}

/* A session that cannot keep its keys ends with the old credentials: the next login opens them again. */
static void renew_session(struct run *r, struct page_answer *out)
{
	struct failure why;

	if (session_keys_add(r->node, &r->person->session, r->ctx.web_keys, &r->call->arena, &why) == FAIL_NONE)
		web_user_renew_session(r->node, r->person, r->call, &out->cookie);
	else
		command_err(&r->ctx, "note: log in again: %s\n", why.text);
}

static void run(struct run *r, struct page_answer *out)
{
	r->ctx = (struct command_ctx){ .host = r->node->host,
				       .input = api_text(r->call, "input"),
				       .strict = true,
				       .web_user = r->person->session.user,
				       .web_keys = session_keys(r),
				       .out = put_said,
				       .err = put_errors,
				       .gone = is_ending };
	if (r->allowed->is_slow)
		resumable_run_in(r->node->requests->slow_commands, execute, r);
	else
		execute(r);
	if (r->allowed->changes)
		log_run(r);
	if (r->allowed->logs_in && r->is_own && r->exit_code == COMMAND_DONE)
		renew_session(r, out);
	seal_keys_unref(&r->ctx.web_keys);
	if (r->ctx.has_wrong_secret) {
		strangers_note_wrong_password(r->node, r->call->address);
		resumable_sleep(WRONG_SECRET_MS);
	}
	put_result(r, out);
}

static bool verifies_secret(const struct run *r)
{
	struct command_ctx ctx = { .host = r->node->host };

	if (r->allowed->verifies == VERIFIES_NEVER || r->args.n == 0 || api_text(r->call, "input").len == 0)
		return false;
	return r->allowed->verifies == VERIFIES_ALWAYS || command_seal_guards_password(&ctx, r->args.words[0]);
}

static enum request_kind kind_of(const struct run *r)
{
	if (r->allowed->is_slow)
		return REQUEST_SLOW_COMMAND;
	return verifies_secret(r) ? REQUEST_SECRET : REQUEST_COMMAND;
}

static void run_if_admitted(struct run *r, struct page_answer *out)
{
	struct limiter *limiter = r->node->requests->limiters[kind_of(r)];
	struct failure why;

	if (limiter_acquire(limiter, r->person->session.user, &why) != FAIL_NONE) {
		api_put_error(out, 429, why.text);
		return;
	}
	run(r, out);
	limiter_release(limiter, r->person->session.user);
}

static void make_run(struct node *n, struct api_call *call, struct page_answer *out)
{
	struct web_user person;
	struct run r = { .node = n, .call = call, .person = &person };

	if (!web_user_find(n, call->cookie, &person)) {
		api_put_error(out, 401, API_NO_SESSION);
		return;
	}
	buf_init(&r.said, API_ANSWER_MAX);
	buf_init(&r.errors, API_ANSWER_MAX);
	if (!read_words(&r)) {
		api_put_error(out, 400, "give the command as an array: {\"argv\": [\"user\", \"list\"]}");
	} else if (is_allowed(&r, out)) {
		run_if_admitted(&r, out);
	}
	buf_finish(&r.said);
	buf_finish(&r.errors);
	web_user_finish(&person);
}

/* A short body costs no more than the head, and make_run checks the session in any case.  Reading it at once lets the
 * command run even if the browser closes the connection right after sending it. */
void page_run_begin(struct http_exchange *x)
{
	api_begin(x);
	if (!http_is_answered(x) && http_request(x)->length > SHORT_BODY_MAX)
		api_require_session(x);
}

void page_run(struct http_exchange *x)
{
	struct api_call *call = api_read(x);

	if (call && api_text(call, "password").len > 0)
		page_confirm_password(x, call, make_run);
	else
		api_answer_slowly(x, call, make_run);
}
