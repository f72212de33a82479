/* replicate/peers.c - creates and destroys a node's set of links, and reports link statistics (peers.h). */
#include "objstore/promise.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

struct peers *peers_create(const struct peers_options *o)
{
	struct peers *p = mem_zalloc(sizeof(*p));

	p->o = *o;
	if (!p->o.out_max)
		p->o.out_max = PEER_OUT_MAX_DEFAULT;
	if (!p->o.held_max)
		p->o.held_max = FETCH_HELD_MAX;
	arena_init(&p->hold_names);
	hold_policy_init(&p->hold);
	if (o->hold)
		hold_policy_copy(&p->hold, o->hold, &p->hold_names);
	p->bodies = bodies_create(p);
	p->prefetch = prefetch_create(p);
	p->verifier = verifier_create(p);
	repair_begin(p);
	handover_begin(p);
	return p;
}

void peers_destroy(struct peers **at)
{
	struct peers *p = *at;

	*at = NULL;
	if (!p)
		return;
	access_expire(&p->reachable, INT64_MAX);
	ahead_release(p, VIEW_NONE);
	lane_set_unref(&p->reached);
	lane_set_unref(&p->named);
	lanes_finish(&p->named_until);
	backlog_clear(&p->handover);
	verifier_destroy(&p->verifier);
	bodies_destroy(&p->bodies);
	prefetch_destroy(&p->prefetch);
	arena_finish(&p->hold_names);
	mem_free(p);
}

bool peers_is_idle(const struct peers *p)
{
	return p->jobs == 0;
}

bool peers_leaves_bodies(const struct peers *p)
{
	struct peer_member me;

	return p->hold.is_thin && p->o.host->member(p->o.host, &p->o.me, &me) &&
	       (me.limited || backlog_count(&p->handover) == 0);
}

bool peers_is_thin(const struct peers *p)
{
	return objstore_is_promisor(p->o.store) || peers_leaves_bodies(p);
}

void peers_set_patience(struct peers *p, int64_t patience_ms)
{
	p->o.patience_ms = patience_ms;
}

void peers_set_hold(struct peers *p, const struct hold_policy *policy)
{
	if (hold_policy_equal(&p->hold, policy))
		return;
	arena_reset(&p->hold_names);
	hold_policy_copy(&p->hold, policy, &p->hold_names);
	handover_begin(p);
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (p->slots[slot])
			link_check_thin(p->slots[slot]);
	prefetch_restart(p->prefetch);
}

void peers_need(struct peers *p, struct need *n)
{
	if (n->outlines || objstore_is_promisor(p->o.store))
		bodies_need(p->bodies, n);
	else
		need_repair(p, n);
}

static void count_prefetches(const struct peers *p, struct link_stats *out)
{
	uint64_t queued, under_way;

	out->prefetches = prefetch_backlog(p->prefetch, &queued) + bodies_backlog(p->bodies, &under_way);
	out->prefetch_bytes = queued + under_way;
	out->prefetch_failure = prefetch_lasting_failure(p->prefetch);
}

void link_stats(const struct link *l, struct link_stats *out)
{
	*out = (struct link_stats){ .opened_ms = l->opened_ms,
				    .heard_ms = l->heard_ms,
				    .rtt_us = l->rtt_us,
				    .clock_ahead_s = l->clock_ahead_s,
				    .unconfirmed = backlog_count(&l->unconfirmed),
				    .dialled = l->dialled,
				    .is_comparing = l->comparing || l->digests_taken == 0,
				    .compared = l->compared,
				    .cluster_home_comes = l->cluster_home_comes };
	if (l == bodies_supplier(l->peers, 0))
		count_prefetches(l->peers, out);
	out->fetches = step_transfer_count(l);
	for (const struct fetch *f = l->fetches; f; f = f->next)
		out->fetches++;
	for (const struct fetch *f = l->fills; f; f = f->next) {
		out->fills++;
		out->fill_messages += f->blobs_left;
		out->fill_octets += f->blob_octets;
	}
}
