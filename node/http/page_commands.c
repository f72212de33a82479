/* node/http/page_commands.c - runs commands for the web interface, as far as their rows allow (admin/command_row.h). */
#include <jansson.h>

#include "admin/audit/words.h"
#include "admin/web_command.h"
#include "lib/base/log.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/shared_mailbox.h"
#include "node/client_policy.h"
#include "node/http/api.h"
#include "node/http/session_keys.h"
#include "node/http/web_user.h"
#include "node/requests.h"
#include "services/credentials/seal_account.h"

#include "lib/base/banned.h"

#define SHORT_BODY_MAX  512u /* bytes; ours */
#define WRONG_SECRET_MS 2000 /* until the user may try another; ours */

struct run {
	struct node *node;
	struct api_call *call;
	struct web_user *person;
	const struct command *command;
	const char *words[API_WORDS_MAX];
	int n_words, n_named; /* all, and those of the command's name */
	struct command_args args;
	bool is_own;    /* the command's subject is the user who runs it */
	bool is_member; /* or a shared mailbox of that user */
	struct web_command io;
	int exit_code;
};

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

static void find_subject(struct run *r, const char *word)
{
	struct directory *dir = node_directory(r->node);
	struct directory_user user;

	if (directory_user_by_address(dir, view_str(word), &user)) {
		r->is_own = view_equal(user.name, r->person->session.user);
		r->is_member = shared_mailbox_has_member(dir, user.name, r->person->session.user);
	}
	directory_unref(&dir);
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
	const struct command *c = command_find(node_commands, r->n_words, r->words, &used);
	struct failure why;

	r->command = c;
	r->n_named = used;
	if (!c || c->web.who == WEB_DENIED || (c->web.if_drained && !is_drained(r->node))) {
		api_put_error(out, 403, "this command is not available over HTTP");
		return false;
	}
	if (command_parse(c, r->n_words - used, r->words + used, words, &r->args, &why) == FAIL_NONE && r->args.n > 0)
		find_subject(r, r->args.words[0]);
	if (web_command_has_refused_option(&r->args)) {
		api_put_error(out, 403, "this option is not available over HTTP");
		return false;
	}
	if (r->is_own && r->command->web.confirms)
		return web_user_is_confirmed(r->node, r->person, r->call, out);
	if (r->person->is_admin || (r->command->web.who == WEB_ONESELF && r->is_own) ||
	    (c->web.for_members && r->is_member))
		return true;
	api_put_error(out, 403, "only administrators may do this");
	return false;
}

static void log_run(const struct run *r)
{
	struct log_line line;
	struct buf words;

	buf_init(&words, SIZE_MAX);
	audit_put_words(&words, r->command, &r->args, r->n_words - r->n_named, r->words + r->n_named);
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
	json_t *json = r->io.output.len ? json_loadb((const char *)r->io.output.at, r->io.output.len, 0, NULL) : NULL;

	if (!buf_fits(&r->io.output) || !buf_fits(&r->io.errors)) {
		api_put_error(out, 500, "the command's output is too large for the browser");
		json_decref(json);
		return;
	}
	api_put(out, json_pack("{s:i, s:o, s:o, s:o}", "exit", r->exit_code, "said",
			       json_make_text(json ? VIEW_NONE : buf_view(&r->io.output)), "errors",
			       json_make_text(buf_view(&r->io.errors)), "out", json ? json : json_null()));
}

static void execute(void *arg)
{
	struct run *r = arg;

	r->exit_code = web_command_run(&r->io, r->n_words, r->words);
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

	if (session_keys_add(r->node, &r->person->session, r->io.keys, &r->call->arena, &why) == FAIL_NONE)
		web_user_renew_session(r->node, r->person, r->call, &out->cookie);
	else
		buf_printf(&r->io.errors, "note: log in again: %s\n", why.text);
}

static void run(struct run *r, struct page_answer *out)
{
	r->io.host = r->node->host;
	r->io.is_stopping = &r->node->draining;
	r->io.user = r->person->session.user;
	r->io.client = r->call->address;
	r->io.keys = session_keys(r);
	r->io.input = api_text(r->call, "input");
	if (r->command->web.is_slow)
		resumable_run_in(r->node->requests->slow_commands, execute, r);
	else
		execute(r);
	if (r->command->web.changes)
		log_run(r);
	if (r->command->web.logs_in && r->is_own && r->exit_code == COMMAND_DONE)
		renew_session(r, out);
	seal_keys_unref(&r->io.keys);
	if (r->io.has_wrong_secret) {
		strangers_note_wrong_password(r->node, r->call->address);
		resumable_sleep(WRONG_SECRET_MS);
	}
	put_result(r, out);
}

static bool verifies_secret(const struct run *r)
{
	if (r->command->web.verifies == VERIFIES_NEVER || r->args.n == 0 || api_text(r->call, "input").len == 0)
		return false;
	return r->command->web.verifies == VERIFIES_ALWAYS ||
	       seal_account_guards_password(r->node->host, r->args.words[0]);
}

static enum request_kind kind_of(const struct run *r)
{
	if (r->command->web.is_slow)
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
		api_put_login_offer(n, out);
		return;
	}
	buf_init(&r.io.output, API_ANSWER_MAX);
	buf_init(&r.io.errors, API_ANSWER_MAX);
	if (!read_words(&r)) {
		api_put_error(out, 400, "give the command as an array: {\"argv\": [\"user\", \"list\"]}");
	} else if (is_allowed(&r, out)) {
		run_if_admitted(&r, out);
	}
	buf_finish(&r.io.output);
	buf_finish(&r.io.errors);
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
