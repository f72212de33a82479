#include "node/jobs/thinning_confirm.h"

#include "lib/base/resumable.h"
#include "node/worker_call.h"

#include "lib/base/banned.h"

#define CONFIRM_POLL_MS   20
#define CONFIRM_POLLS     500u
#define CONFIRM_ASK_POLLS 100u /* between requests, in case the server was still fetching */

struct confirming {
	struct view user;
	struct worker_user *user_at; /* while the outcome is open */
	unsigned polls, asks;
	uint64_t position; /* 0: the account is not loaded yet */
	struct oid commit; /* at `position`; pinned */
	bool is_confirmed;
};

/* The state is chosen once: while mail keeps coming, the newest one is never confirmed. */
static void choose_state(struct confirming *c, struct objstore *store, struct keeper *k)
{
	c->position = keeper_position(k);
	if (c->position == 0)
		return;
	c->commit = *home_commit(keeper_home(k));
	objstore_pin(store, &c->commit, PIN_REQUEST);
}

static void poll_confirmation(struct worker *w, void *ctx, struct worker_call *call)
{
	struct confirming *c = ctx;
	bool is_open = ++c->polls < CONFIRM_POLLS;
	struct keeper *k;

	if (!c->user_at)
		c->user_at = worker_use(w, c->user);
	k = worker_user_keeper(c->user_at);
	if (c->position == 0)
		choose_state(c, w->node->store, k);
	c->is_confirmed = keeper_confirmers(k, c->position) != 0;
	if (c->is_confirmed)
		is_open = false;
	else if (is_open && keeper_home(k) && c->asks++ % CONFIRM_ASK_POLLS == 0)
		is_open = keeper_ask_confirmation(k);
	if (!is_open || keeper_trouble(k) || atomic_load(&w->node->draining))
		worker_release(w, &c->user_at);
	worker_call_done(call);
}

enum fail thinning_confirm_bodies(struct node *n, struct view user, struct oid *commit, struct failure *why)
{
	struct confirming c = { .user = user };

	do {
		if (c.polls > 0)
			resumable_sleep(CONFIRM_POLL_MS);
		worker_call(worker_of_user(n, user), 1, poll_confirmation, &c);
	} while (c.user_at);
	if (c.position > 0 && !c.is_confirmed)
		objstore_unpin(n->store, &c.commit, PIN_REQUEST);
	if (!c.is_confirmed)
		return fail_with(why, FAIL_LATER, "no connected server has confirmed that it has all mail of %.*s",
				 VIEW_FMT(user));
	*commit = c.commit;
	return FAIL_NONE;
}
