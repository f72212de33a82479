/* queue/outbound/reach.c - checks whether a change to a queued message has reached the node that sends it (reach.h).
 *
 * The message's owner sends it.  After a takeover, the node that accepted it may still consider itself the owner.  A
 * message without an owner is sent by the first eligible node.  A holder that cannot reach the owner may take over.
 *
 * A partitioned link looks healthy until a timeout, so only traffic from the peer after the change proves that it is
 * reachable. */
#include "queue/outbound/reach.h"

#include "lib/base/resumable.h"
#include "mailbox/users/placement.h"

#include "lib/base/banned.h"

#define LOOK_MS     20   /* between polls of the peers' status */
#define CONFIRM_MS  1000 /* until then, only a peer that has all our changes counts as reached */
#define PATIENCE_MS 5000 /* from CONFIRM_MS until then, any traffic from the peer counts */

static void look(struct queue_reach *q, struct node_host *host)
{
	q->n = host->peers ? host->peers(host, q->peers, PEERS_MAX) : 0;
}

void queue_reach_init(struct queue_reach *q, struct node_host *host)
{
	*q = (struct queue_reach){ .host = host,
				   .peers = mem_array(PEERS_MAX, sizeof(q->peers[0])),
				   .directory = host->directory(host) };
	look(q, host);
}

void queue_reach_finish(struct queue_reach *q)
{
	mem_free(q->peers);
	directory_unref(&q->directory);
}

/* True if this node accepted the message, and no peer has been connected since. */
static bool is_known_here_alone(const struct queue_reach *q, struct node_host *host, const struct record *r,
				const struct queue_entry *e)
{
	struct directory_node origin;
	bool alone = directory_node_of_lane(q->directory, record_origin(r).lane, &origin) &&
		     node_id_equal(&origin.id, identity_id(host->identity));

	for (unsigned i = 0; i < q->n; i++)
		alone &= !q->peers[i].connected && q->peers[i].since < e->created;
	return alone;
}

/* True if the peer sends the message; with `any`, also if it may believe so, now or after a takeover. */
static bool sends(const struct queue_reach *q, const struct peer_status *p, const struct record *r,
		  const struct queue_entry *e, bool any)
{
	struct directory_node node;
	bool is_holder;

	if (!directory_node(q->directory, &p->id, &node) || node.left || node.n_grants > 0)
		return false;
	is_holder = placement_role(q->directory, &p->id, q->account) == PLACEMENT_HOLDER;
	if (e->owner.len == 0)
		return any && is_holder;
	if (view_equal(view_str(node_hex(&p->id).s), e->owner) || (any && node.lane == record_origin(r).lane))
		return true;
	return any && is_holder && view_equal(view_str(node_hex(identity_id(q->host->identity)).s), e->owner) &&
	       q->host->may_take_over(q->host, &p->id, e->created);
}

enum reach { REACHED, UNCERTAIN, AWAY };

static enum reach reach_of(const struct peer_status *p, int64_t passed_ms)
{
	if (!p->connected)
		return AWAY;
	if (p->behind_changes == 0 || (passed_ms > CONFIRM_MS && p->heard_ms_ago < passed_ms))
		return REACHED;
	return passed_ms > PATIENCE_MS ? AWAY : UNCERTAIN;
}

/* Returns the worst reachability among the peers that may send the message; *who is that peer. */
static enum reach look_at_senders(const struct queue_reach *q, const struct record *r, const struct queue_entry *e,
				  bool any, int64_t passed_ms, const struct peer_status **who)
{
	enum reach worst = REACHED;

	for (unsigned i = 0; i < q->n; i++) {
		enum reach reach = sends(q, &q->peers[i], r, e, any) ? reach_of(&q->peers[i], passed_ms) : REACHED;

		if (reach <= worst)
			continue;
		worst = reach;
		*who = &q->peers[i];
	}
	return worst;
}

bool queue_is_out_of_reach(struct queue_reach *q, struct node_host *host, struct view account, const struct record *r,
			   const struct queue_entry *e, bool calls_back, struct buf *name)
{
	struct clock *clock = host->clock;
	int64_t began_ms = clock->steady_ms(clock);
	const struct peer_status *who = NULL;
	enum reach reach;

	q->account = e->spool.len > 0 ? e->to->address : account;
	if (calls_back)
		look(q, host);
	if (is_known_here_alone(q, host, r, e))
		return false;
	while ((reach = look_at_senders(q, r, e, calls_back, clock->steady_ms(clock) - began_ms, &who)) == UNCERTAIN &&
	       calls_back && !q->has_waited) {
		resumable_sleep(LOOK_MS);
		look(q, host);
	}
	if (reach == REACHED || (reach == UNCERTAIN && !calls_back))
		return false;
	q->has_waited |= who->connected;
	buf_puts(name, who->name);
	return true;
}
