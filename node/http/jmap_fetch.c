#include "node/http/jmap_fetch.h"

#include "lib/base/fiber.h"
#include "lib/base/resumable.h"
#include "replicate/cluster/links.h"

#include "lib/base/banned.h"

struct awaited_need {
	struct need need; /* first: it is cast back */
	struct links *links;
	pthread_mutex_t lock;
	struct fiber_cond answered;
	bool is_done;
};

/* On the links' loop. */
static void on_done(struct need *need)
{
	struct awaited_need *a = (struct awaited_need *)need;

	pthread_mutex_lock(&a->lock);
	a->is_done = true;
	fiber_cond_signal(&a->answered);
	pthread_mutex_unlock(&a->lock);
}

static void ask_and_wait(void *arg)
{
	struct awaited_need *a = arg;

	links_need(a->links, &a->need);
	pthread_mutex_lock(&a->lock);
	while (!a->is_done)
		(void)fiber_cond_wait(&a->answered, &a->lock, FIBER_FOREVER);
	pthread_mutex_unlock(&a->lock);
}

static void await_need(struct node *n, const struct need *need)
{
	struct awaited_need a = { .need = *need, .links = n->links };

	a.need.done = on_done;
	pthread_mutex_init(&a.lock, NULL);
	resumable_wait(ask_and_wait, &a);
	pthread_mutex_destroy(&a.lock);
}

bool jmap_fetch_body(struct node *n, const struct oid *id)
{
	struct oid wanted = *id;
	bool came = false;

	await_need(n, &(struct need){
			      .ids = &wanted, .came = &came, .n = 1, .are_promised = !objstore_has(n->store, id) });
	return came;
}

void jmap_fetch_outlines(struct node *n, struct view user, struct outline_request *r)
{
	bool came[OUTLINE_REQUEST_MAX] = { 0 };

	await_need(n, &(struct need){ .ids = r->stored, .came = came, .n = r->n, .outlines = r->ids, .user = user });
}
