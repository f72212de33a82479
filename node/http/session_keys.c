/* node/http/session_keys.c - runs the operations of session_keys.h here or at a holder.
 *
 *     caller   {"operation": NAME, "id": ID, "until": TIME, "secret": TEXT, "password": TEXT, "hash": TEXT}
 *     holder   {"yes": false, "secret": TEXT}, with "error" after a failure
 *
 * Each is followed by a frame of secret keys, which is empty except for "add" and "open". */
#include "node/http/session_keys.h"

#include "lib/auth/password.h"
#include "lib/base/json_make.h"
#include "node/catch_up.h"
#include "node/http/upstreams.h"
#include "node/login/unlock.h"
#include "node/requests.h"
#include "replicate/cluster/host.h"
#include "services/credentials/key_frame.h"
#include "services/credentials/seal_account.h"

#include "lib/base/banned.h"

#define SERVICE        "session-keys"
#define LAPTOP_SERVICE "laptop-keys" /* while the account arrives; only operations that reveal no key */
#define FRAME_MAX      131072u       /* bytes; ours: an escaped password, or thousands of keys */

enum keys_operation { KEYS_NEEDED, KEYS_NEED_PASSWORD, KEYS_LOGIN, KEYS_ADD, KEYS_REMOVE, KEYS_OPEN, KEYS_OPERATIONS };

struct keys_call {
	enum keys_operation operation;
	struct node *node;
	struct web_session session;
	struct view password, hash;
	struct seal_keys *given, *opened; /* NULL unless the operation uses them */
	struct arena *arena;              /* for a new session.secret; likewise */
	bool is_passed;                   /* another node asks */
	bool is_of_laptop;
	bool yes;
	bool is_unanswered;
};

/* The operations, where the user is served. ------------------------------------------------------------------------ */

static enum fail run_needed(struct keys_call *k, struct failure *why)
{
	struct seal_account a;

	k->yes = unlock_is_needed(k->node, k->session.user);
	if (!k->yes && upstream_may_be_needed(k->node, k->session.user)) {
		k->yes = seal_account_init(&a, k->node->host, k->session.user, why) == FAIL_NONE &&
			 seal_account_is_arriving(&a);
		seal_account_finish(&a);
	}
	return FAIL_NONE;
}

static enum fail run_need_password(struct keys_call *k, struct failure *why)
{
	char *user = mem_str(k->session.user);

	(void)why;
	k->yes = seal_account_guards_password(k->node->host, user);
	mem_free(user);
	return FAIL_NONE;
}

static enum fail run_login(struct keys_call *k, struct failure *why)
{
	const struct login l = { .asker = { .worker = k->node->workers, .session = "web" },
				 .user = k->session.user,
				 .person = k->session.user,
				 .password = k->password,
				 .hash = k->hash,
				 .has_password = true,
				 .is_passed = k->is_passed };
	struct unlocked unlocked;
	enum fail f = unlock_login(&l, &unlocked, why);

	if (f != FAIL_LATER)
		f = unlock_add_session(k->node, &k->session, unlocked.keys, k->arena, why);
	unlocked_finish(&unlocked);
	return f;
}

static enum fail run_add(struct keys_call *k, struct failure *why)
{
	return unlock_add_session(k->node, &k->session, k->given, k->arena, why);
}

static enum fail run_remove(struct keys_call *k, struct failure *why)
{
	(void)why;
	unlock_remove_session(k->node, &k->session);
	return FAIL_NONE;
}

static enum fail run_open(struct keys_call *k, struct failure *why)
{
	struct unlocked unlocked;
	const enum fail f = unlock_session(k->node, &k->session, &unlocked, why);

	(void)seal_keys_add_all(k->opened, unlocked.keys);
	unlocked_finish(&unlocked);
	return f;
}

static const struct {
	const char *name;
	enum fail (*run)(struct keys_call *k, struct failure *why);
} operations[KEYS_OPERATIONS] = {
	[KEYS_NEEDED] = { "needed", run_needed }, [KEYS_NEED_PASSWORD] = { "need-password", run_need_password },
	[KEYS_LOGIN] = { "login", run_login },    [KEYS_ADD] = { "add", run_add },
	[KEYS_REMOVE] = { "remove", run_remove }, [KEYS_OPEN] = { "open", run_open },
};

static bool suits_laptop(enum keys_operation operation)
{
	return operation == KEYS_LOGIN || operation == KEYS_REMOVE;
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

static struct view text_of(const json_t *message, const char *key)
{
	const json_t *value = json_object_get(message, key);

	return view_of(json_string_value(value), json_string_length(value));
}

/* Takes the reference to `message`. */
static enum fail write_message(struct pass_conn *c, json_t *message, const struct seal_keys *keys, struct failure *why)
{
	enum fail f = pass_write_json(c, message, why);
	struct buf frame;

	buf_init(&frame, SIZE_MAX);
	key_frame_put(keys, &frame);
	if (f == FAIL_NONE)
		f = pass_write_frame(c, buf_view(&frame), why);
	password_wipe(&frame);
	buf_finish(&frame);
	json_decref(message);
	return f;
}

/* The caller releases *message even after a failure. */
static enum fail read_message(struct pass_conn *c, json_t **message, struct seal_keys *keys, struct failure *why)
{
	enum fail f = pass_read_json(c, FRAME_MAX, message, why);
	struct buf frame;

	buf_init(&frame, FRAME_MAX);
	if (f == FAIL_NONE)
		f = pass_read_frame(c, &frame, why);
	if (f == FAIL_NONE && keys)
		key_frame_read(buf_view(&frame), keys);
	password_wipe(&frame);
	buf_finish(&frame);
	return f;
}

/* The holder. ------------------------------------------------------------------------------------------------------ */

static json_t *answer_request(struct keys_call *k, const json_t *request)
{
	struct failure why;
	enum fail f = fail_with(&why, FAIL_REFUSED, "the server with this mailbox runs an older release");

	k->session.id = text_of(request, "id");
	k->session.until_s = json_integer_value(json_object_get(request, "until"));
	k->session.secret = text_of(request, "secret");
	k->password = text_of(request, "password");
	k->hash = text_of(request, "hash");
	for (unsigned i = 0; i < KEYS_OPERATIONS; i++)
		if (view_equal(text_of(request, "operation"), view_str(operations[i].name)) &&
		    (!k->is_of_laptop || suits_laptop((enum keys_operation)i)))
			f = operations[i].run(k, &why);
	return json_pack("{s:b, s:o, s:o*}", "yes", (int)k->yes, "secret", json_make_text(k->session.secret), "error",
			 f == FAIL_NONE ? NULL : json_make_text(view_str(why.text)));
}

static void serve_call(void *node, struct pass_conn *c, const struct pass_request *r)
{
	struct arena arena;
	struct keys_call k = { .node = node,
			       .session.user = r->user,
			       .given = seal_keys_create(),
			       .opened = seal_keys_create(),
			       .arena = &arena,
			       .is_passed = true,
			       .is_of_laptop = strcmp(r->service, SERVICE) != 0 };
	json_t *request = NULL;
	struct failure why;

	arena_init(&arena);
	if (read_message(c, &request, k.given, &why) == FAIL_NONE &&
	    write_message(c, answer_request(&k, request), k.opened, &why) == FAIL_NONE)
		pass_release(&c);
	pass_close(&c);
	json_decref(request);
	seal_keys_unref(&k.given);
	seal_keys_unref(&k.opened);
	arena_finish(&arena);
}

void session_keys_start(struct node *n)
{
	pass_serve(n->host->pass, SERVICE, serve_call, n);
	pass_serve_limited(n->host->pass, LAPTOP_SERVICE, serve_call, n);
}

/* The caller. ------------------------------------------------------------------------------------------------------ */

static json_t *describe_call(const struct keys_call *k)
{
	return json_pack("{s:s, s:o, s:I, s:o, s:o, s:o}", "operation", operations[k->operation].name, "id",
			 json_make_text(k->session.id), "until", (json_int_t)k->session.until_s, "secret",
			 json_make_text(k->session.secret), "password", json_make_text(k->password), "hash",
			 json_make_text(k->hash));
}

/* Asks the holder that gets the user's JMAP requests, so that the first of them finds a new slot. */
static enum fail ask_holder(struct keys_call *k, json_t **answer, struct failure *why)
{
	struct limiter *limiter = k->node->requests->limiters[REQUEST_PASSED_HTTP];
	const struct pass_request request = { k->is_of_laptop ? LAPTOP_SERVICE : SERVICE, k->session.user,
					      .is_open_to_limited = k->is_of_laptop };
	struct pass_conn *c = NULL;
	enum fail f = limiter_acquire(limiter, k->session.user, why);

	if (f != FAIL_NONE)
		return f;
	f = upstream_open(k->node, &request, &c, why);
	if (f == FAIL_NONE)
		f = write_message(c, describe_call(k), k->given, why);
	if (f == FAIL_NONE)
		f = read_message(c, answer, k->opened, why);
	pass_release(&c);
	limiter_release(limiter, k->session.user);
	return f;
}

static enum fail take_answer(struct keys_call *k, const json_t *answer, struct failure *why)
{
	const struct view error = text_of(answer, "error");

	if (error.at)
		return fail_with(why, FAIL_LATER, "%.*s", VIEW_FMT(error));
	k->yes = json_is_true(json_object_get(answer, "yes"));
	if (k->arena)
		k->session.secret = arena_copy(k->arena, text_of(answer, "secret"));
	return FAIL_NONE;
}

static bool has_sealed_password(struct node *n, struct view name)
{
	struct directory *d = node_directory(n);
	struct directory_user user;
	struct scram_keys keys;
	const bool has = directory_user(d, name, &user) && password_scram_read(user.scram, &keys) &&
			 keys.iterations == PASSWORD_SEALED_ITERATIONS;

	directory_unref(&d);
	return has;
}

/* False if the operation would do nothing, and answer no. */
static bool is_worth_asking(const struct keys_call *k)
{
	if (k->operation == KEYS_ADD)
		return seal_keys_count(k->given) > 0;
	if (k->operation == KEYS_REMOVE || k->operation == KEYS_OPEN)
		return k->session.secret.len > 0;
	return has_sealed_password(k->node, k->session.user);
}

static enum fail perform(struct keys_call *k, struct failure *why)
{
	json_t *answer = NULL;
	enum fail f;

	k->is_of_laptop = suits_laptop(k->operation) && upstream_may_be_needed(k->node, k->session.user) &&
			  is_worth_asking(k) &&
			  node_await_account(k->node, k->session.user, true, NULL) == FAIL_NOTFOUND;
	if (!k->is_of_laptop && !upstream_is_needed(k->node, k->session.user))
		return operations[k->operation].run(k, why);
	if (!is_worth_asking(k))
		return FAIL_NONE;
	k->is_unanswered = ask_holder(k, &answer, why) != FAIL_NONE;
	if (k->is_unanswered)
		upstream_log_failure(k->session.user, why);
	f = k->is_unanswered ? fail_with(why, FAIL_LATER, UPSTREAM_UNAVAILABLE) : take_answer(k, answer, why);
	json_decref(answer);
	return f;
}

static bool may_be_so(enum keys_operation question, struct node *n, struct view user)
{
	struct keys_call k = { question, n, { .user = user } };
	struct failure why;

	return perform(&k, &why) != FAIL_NONE || k.yes;
}

bool session_keys_are_needed(struct node *n, struct view user)
{
	return may_be_so(KEYS_NEEDED, n, user);
}

bool session_keys_need_password(struct node *n, struct view user)
{
	return may_be_so(KEYS_NEED_PASSWORD, n, user);
}

static bool is_administrator(struct node *n, struct view name)
{
	struct directory *d = node_directory(n);
	struct directory_user user;
	const bool is = directory_user(d, name, &user) && browser_is_admin(user.record);

	directory_unref(&d);
	return is;
}

enum fail session_keys_add_login(const struct login *l, struct web_session *s, struct arena *arena, struct failure *why)
{
	struct keys_call k = { KEYS_LOGIN, l->asker.worker->node, *s, l->password, l->hash, .arena = arena };
	const enum fail f = perform(&k, why);

	s->secret = k.session.secret;
	return k.is_unanswered && is_administrator(k.node, s->user) ? FAIL_NONE : f;
}

enum fail session_keys_add(struct node *n, struct web_session *s, struct seal_keys *keys, struct arena *arena,
			   struct failure *why)
{
	struct keys_call k = { KEYS_ADD, n, *s, .given = keys, .arena = arena };
	const enum fail f = perform(&k, why);

	s->secret = k.session.secret;
	return f;
}

void session_keys_remove(struct node *n, const struct web_session *s)
{
	struct failure why;

	(void)perform(&(struct keys_call){ KEYS_REMOVE, n, *s }, &why);
}

void session_keys_open(struct node *n, const struct web_session *s, struct seal_keys *out)
{
	struct failure why;

	(void)perform(&(struct keys_call){ KEYS_OPEN, n, *s, .opened = out }, &why);
}
