/* tests/sim/purged.c - runs replicate/erasure/purging.h and queue/outbound/late_mail.c on a simulated node (purged.h).
 *
 * That code has its own thread, and waits for each change.  Here the simulation runs while it waits, so peers and
 * merges come between its steps.  The node crashes only between two steps, since the code borrows its store.  There is
 * no system account: what is queued there counts as durable. */
#include "purged.h"

#include "bodies.h"
#include "lib/base/clock_trust.h"
#include "mailbox/system_account.h"
#include "queue/outbound/late_mail.h"
#include "replicate/cluster/identity_state.h"
#include "replicate/cluster/missing.h"
#include "replicate/cluster/watch.h"
#include "replicate/erasure/purging.h"

#include "lib/base/banned.h"

#define CRASH_ONE_IN 12u /* changes */

struct purging_host {
	struct node_host host; /* first: it is cast back */
	struct identity identity;
	struct sim_node *node;
	unsigned user;
	struct bounce_listener listener;
	struct watch_owner owner;
	bool may_crash, is_crashing, has_worked;
};

/* These replace the library's thread. ------------------------------------------------------------------------------ */

struct watch *watch_start(const struct watch_owner *owner)
{
	((struct purging_host *)owner->host)->owner = *owner;
	return NULL;
}

void watch_user(struct watch *w, struct view user)
{
	(void)w;
	(void)user;
}

void watch_all(struct watch *w)
{
	(void)w;
}

void watch_stop(struct watch *w)
{
	(void)w;
}

void watch_destroy(struct watch **w)
{
	(void)w;
}

/* This replaces the record of node/jobs/missing_watch.c, which has a verdict only if all other nodes have answered. */
void missing_collect(const struct node_host *host, struct view user, struct oid_set *out)
{
	const struct sim_node *n = ((const struct purging_host *)host)->node;
	struct unreadable_list absent;
	struct failure why;

	for (const struct sim_node *other = n->sim->nodes; other < n->sim->nodes + n->sim->n_nodes; other++)
		if (other != n && !(other->up && peers_link(n->peers, &other->id)))
			return;
	if (unreadable_find(n->store, user, false, &absent, &why) == FAIL_NONE)
		for (size_t i = 0; i < absent.n; i++)
			if (!bodies_is_anywhere(n->sim, &absent.at[i].object))
				(void)oid_set_add(out, &absent.at[i].object, NULL);
	unreadable_finish(&absent);
}

/* The host. -------------------------------------------------------------------------------------------------------- */

static struct directory *newest_directory(struct node_host *host)
{
	return directory_ref(((struct purging_host *)host)->node->directory);
}

static void note_queued(const struct purging_host *h, struct view edits)
{
	const struct view key = VIEW("+passed-from ");

	while (edits.len > 0) {
		const struct view line = view_cut(&edits, '\n');

		if (!view_starts(line, key))
			continue;
		sim_say(h->node->sim, "%s queues a bounce: %.*s", h->node->name, VIEW_FMT(line));
		h->listener.bounced(h->listener.ctx, view_from(line, key.len));
	}
}

/* The purge may travel in one frame with the delivery, whose message is then never on another node. */
static void note_late(const struct sim_node *node, unsigned user)
{
	for (struct letter *l = node->sim->letters; l; l = l->hh.next)
		l->is_late |= l->user == user && node_set_has(&l->ever, node->index);
}

static enum fail change_account(struct node_host *host, struct view user, struct op *op, unsigned *n,
				struct failure *why)
{
	struct purging_host *h = (struct purging_host *)host;
	struct sim_node *node = h->node;
	enum fail f = FAIL_NONE;

	*n = 0;
	h->has_worked = true;
	if (op->kind == OP_PURGE)
		note_late(node, h->user);
	h->is_crashing |= h->may_crash && sim_below(node->sim, CRASH_ONE_IN) == 0;
	if (h->is_crashing)
		f = FAIL_LATER;
	else if (view_equal(user, CLUSTER_HOME))
		note_queued(h, op->edits);
	else
		f = sim_do(node->sim, node->index, h->user, op_ref(op)).class;
	op_unref(&op);
	return f == FAIL_NONE ? f : fail_with(why, f, "the change has failed");
}

static void forget_past(void *host, struct view user)
{
	const struct purging_host *h = host;

	(void)user;
	if (h->node->keepers[h->user])
		keeper_forget_past(h->node->keepers[h->user]);
}

static enum fail forget_derived(void *host, const struct oid *blobs, size_t n, struct failure *why)
{
	(void)host;
	(void)blobs;
	(void)n;
	(void)why;
	return FAIL_NONE;
}

static enum fail erase_transient(void *host, struct failure *why)
{
	(void)host;
	(void)why;
	return FAIL_NONE;
}

static void look(struct purging_host *h)
{
	struct message_ids *purged = message_ids_create(h->host.store, h->host.rng);
	struct purging *p =
		purging_start(&(struct purging_node){ &h->host, forget_past, forget_derived, erase_transient, h, purged,
						      .return_late_mail = late_mail_return });
	const int64_t soon_ms = h->host.clock->steady_ms(h->host.clock) + 3600000;
	void *own = NULL;

	h->has_worked |= h->owner.look(p, view_str(sim_users[h->user]), &own) < soon_ms;
	if (own)
		h->owner.forget(p, own);
	purging_destroy(&p);
	message_ids_destroy(&purged);
}

bool purged_work(struct sim_node *n, unsigned user, struct bounce_listener listener, bool may_crash)
{
	struct purging_host h = { .host = { .store = n->store,
					    .clock = &n->clock.clock,
					    .rng = &n->rng.rng,
					    .identity = &h.identity,
					    .directory = newest_directory,
					    .change_home = change_account },
				  .identity = { .id = n->id },
				  .node = n,
				  .user = user,
				  .listener = listener,
				  .may_crash = may_crash };

	if (!n->up || disk_sim_is_dead(n->disk) || !sim_holds(n->sim, n->index, user))
		return false;
	disk_sim_arm(n->disk, 0);
	h.host.trust = clock_trust_create(&(struct clock_trust_options){ .clock = h.host.clock }, 0);
	look(&h);
	clock_trust_destroy(&h.host.trust);
	if (h.is_crashing)
		sim_crash(n->sim, n->index);
	return h.has_worked;
}
