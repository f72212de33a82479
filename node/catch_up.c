#include "node/catch_up.h"

#include "node/worker_call.h"
#include "replicate/client_servers.h"

#include "lib/base/banned.h"

struct catching_up {
	struct keeper_wait wait; /* first: it is cast back */
	struct view user;
	bool is_ahead, may_be_passed;
	bool wants_any_state; /* keeper_await_account instead of keeper_catch_up */
	struct worker *worker;
	struct worker_user *account;
	struct worker_call *call;
	struct failure why;
};

static void on_caught_up(struct keeper_wait *w, enum fail class, const struct op_result *result,
			 const struct failure *why)
{
	struct catching_up *c = (struct catching_up *)w;

	(void)result;
	if (class != FAIL_NONE)
		c->why = *why;
	worker_release(c->worker, &c->account);
	worker_call_done(c->call);
}

static bool begin_waiting(struct catching_up *c, struct keeper *k)
{
	if (c->wants_any_state)
		return keeper_await_account(k, c->may_be_passed, &c->wait);
	client_servers_note_login(k, c->worker->node->facts);
	return keeper_catch_up(k, c->is_ahead, &c->wait);
}

static void start(struct worker *w, void *ctx, struct worker_call *call)
{
	struct catching_up *c = ctx;

	c->call = call;
	c->account = worker_use(w, c->user);
	if (!begin_waiting(c, worker_user_keeper(c->account)))
		on_caught_up(&c->wait, FAIL_NONE, NULL, NULL);
}

static enum fail await_keeper(struct node *n, struct catching_up c, struct failure *why)
{
	struct directory *dir = node_directory(n);
	const bool has_peers = directory_members(dir) > 1;

	directory_unref(&dir);
	c.worker = worker_of_user(n, c.user);
	if (has_peers)
		worker_call(c.worker, 1, start, &c);
	if (c.why.class == FAIL_NONE)
		return FAIL_NONE;
	return fail_with(why, c.why.class == FAIL_NOTFOUND ? FAIL_NOTFOUND : FAIL_LATER, "%s", c.why.text);
}

enum fail node_catch_up(struct node *n, struct view user, bool is_ahead, struct failure *why)
{
	return await_keeper(n, (struct catching_up){ { on_caught_up }, user, .is_ahead = is_ahead }, why);
}

enum fail node_await_account(struct node *n, struct view user, bool may_be_passed, struct failure *why)
{
	const struct catching_up c = {
		{ on_caught_up }, user, .may_be_passed = may_be_passed, .wants_any_state = true
	};

	return await_keeper(n, c, why);
}
