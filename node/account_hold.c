/* node/account_hold.c - worker_use and worker_release from any thread (account_hold.h). */
#include "node/account_hold.h"

#include "node/worker.h"

#include "lib/base/banned.h"

struct account_hold {
	struct task begin, end; /* the worker runs them in this order */
	struct worker *worker;
	struct worker_user *user_at;
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};

static void begin_hold(struct task *t)
{
	struct account_hold *h = (struct account_hold *)t;

	h->user_at = worker_use(h->worker, view_of(h->user, h->len));
}

static void end_hold(struct task *t)
{
	struct account_hold *h = (struct account_hold *)((uint8_t *)t - offsetof(struct account_hold, end));

	worker_release(h->worker, &h->user_at);
	mem_free(h);
}

struct account_hold *account_hold_create(struct node *n, struct view user)
{
	struct account_hold *h = mem_zalloc(sizeof(*h) + user.len);

	h->begin.run = begin_hold;
	h->end.run = end_hold;
	h->worker = worker_of_user(n, user);
	h->len = user.len;
	memcpy(h->user, user.at, user.len);
	runq_post(&h->worker->q, &h->begin);
	return h;
}

void account_hold_destroy(struct account_hold **hold)
{
	if (*hold)
		runq_post(&(*hold)->worker->q, &(*hold)->end);
	*hold = NULL;
}
