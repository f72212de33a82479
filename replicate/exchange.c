/* replicate/exchange.c - passes the links' events and messages to the account actors (exchange.h). */
#include "replicate/exchange.h"

#include <xxhash.h>

#include "mailbox/directory_index.h"
#include "mailbox/system_account.h"
#include "objstore/run.h"
#include "replicate/exchange_state.h"
#include "replicate/mover_state.h"

#include "lib/base/banned.h"

unsigned exchange_worker_of(struct view user, unsigned n_workers)
{
	return (unsigned)(XXH3_64bits(user.at, user.len) % n_workers);
}

static void each_keeper(struct exchange_worker *w, void (*each)(struct keeper *k, unsigned slot), unsigned slot)
{
	struct keeper *k = NULL;

	while ((k = w->next(w, k)))
		each(k, slot);
}

static void go_on(struct keeper *k, unsigned slot)
{
	(void)slot;
	keeper_go_on(k);
}

static void directory_moved(struct keeper *k, unsigned slot)
{
	(void)slot;
	keeper_directory_moved(k);
}

/* To account actors. ----------------------------------------------------------------------------------------------- */

enum told_kind {
	TOLD_LINK_UP,
	TOLD_LINK_DOWN,
	TOLD_REACH,
	TOLD_STANDS,
	TOLD_DIRECTORY, /* this and the above: for all users */
	TOLD_MESSAGE,
	TOLD_FETCHED,
	TOLD_FILLED, /* this and the two above: for one user */
};

struct told {
	struct task task;
	struct exchange_worker *worker;
	enum told_kind kind;
	unsigned slot;
	struct exchange_peer peer;   /* LINK_UP */
	struct lane_set *lanes;      /* REACH: a reference */
	struct standing standing;    /* STANDS */
	struct directory *directory; /* DIRECTORY */
	struct replica_message *message;
	size_t octets; /* its size, counted in exchange->waiting until delivered */
	struct fetched *fetched;
	bool whole;
	struct oid commit; /* FILLED */
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};

/* (B6) of membership.h */
static struct lane_set *lanes_used_alone(const struct directory *d, const struct directory_node *me)
{
	uint32_t used[NODE_LANES_MAX];
	const unsigned n_used = directory_used_lanes(me, used);
	unsigned n = 0;

	for (unsigned i = 0; i < n_used; i++)
		if (!directory_lane_is_contested(d, &me->id, used[i]))
			used[n++] = used[i];
	return lane_set_create(used, n);
}

/* Takes ownership of `d`. */
static void take_directory(struct exchange_worker *w, struct directory *d)
{
	struct keeper_env *env = w->env;
	const struct node_id *me = &w->exchange->me;
	struct directory_node n;
	bool known = directory_node(d, me, &n);
	uint32_t used[NODE_LANES_MAX];

	/* (B6) Until now, this worker may have taken the other node's changes in its lane for those of a clone. */
	if (w->directory && known && !env->is_lane_contested && directory_lane_is_contested(d, me, env->lane))
		objstore_forget_clone(env->store);
	directory_unref(&w->directory);
	w->directory = d;
	env->lane = directory_lane(d, me);
	env->alone = directory_members(d) < 2;
	lane_set_unref(&env->used);
	env->used = known ? lanes_used_alone(d, &n) : NULL;
	env->is_lane_contested = known && directory_lane_is_contested(d, me, env->lane);
	env->standing.left = known && n.left;
	env->limited = known && n.n_grants > 0;
	env->is_joining = known && n.joining;
	env->directory = d;
	env->me = *me;
	env->has_placement = placement_is_used(d);
	env->others = false;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && !env->others; i++)
		env->others = directory_node_at(d, i, &n) && (n.lane != env->lane || directory_used_lanes(&n, used));
}

static void user_changed(void *ctx, struct view user)
{
	struct exchange_worker *w = ctx;
	struct keeper *k;

	if (!w->is_loaded(w, user))
		return;
	k = w->use(w, user);
	keeper_directory_moved(k);
	w->release(w, k);
}

/* An actor depends on the nodes' records and on its own user's, so most changes concern only one actor. */
static void take_changed_directory(struct exchange_worker *w, struct directory *d)
{
	struct directory *was = directory_ref(w->directory);

	take_directory(w, d);
	if (directory_table_equal(was, d, DIRECTORY_NODES)) {
		directory_each_change(was, d, DIRECTORY_USERS, user_changed, w);
		user_changed(w, CLUSTER_HOME);
	} else {
		each_keeper(w, directory_moved, 0);
	}
	directory_unref(&was);
}

static void take_standing(struct exchange_worker *w, const struct standing *s)
{
	w->env->standing.held = s->held;
	w->env->standing.behind = s->behind;
	w->env->standing.laneless = s->laneless;
	w->env->standing.removed = s->removed;
	if (!s->held && w->env->young) {
		w->env->young_since_ms = w->env->clock->steady_ms(w->env->clock);
		w->grows_up(w);
	}
	each_keeper(w, s->laneless ? directory_moved : go_on, 0);
}

static void take_link_up(struct exchange_worker *w, const struct told *t)
{
	w->peers[t->slot] = t->peer;
	w->env->links |= UINT64_C(1) << t->slot;
	w->env->thin_links |= (uint64_t)t->peer.member.thin << t->slot;
	w->env->referring_links |= (uint64_t)t->peer.member.takes_references << t->slot;
	memset(w->env->asked, 0, sizeof(w->env->asked)); /* the new peer may have what the others lacked */
	each_keeper(w, keeper_link_up, t->slot);
}

static void take_link_down(struct exchange_worker *w, const struct told *t)
{
	w->env->links &= ~(UINT64_C(1) << t->slot);
	w->env->thin_links &= w->env->links;
	w->env->referring_links &= w->env->links;
	lane_set_unref(&w->peers[t->slot].reach);
	exchange_clear_backlog(w, t->slot);
	each_keeper(w, keeper_link_down, t->slot);
}

/* Takes ownership of `t->lanes`. */
static void take_reach(struct exchange_worker *w, const struct told *t)
{
	struct lane_set **at = t->slot == PEERS_MAX ? &w->env->reachable : &w->peers[t->slot].reach;

	lane_set_unref(at);
	*at = t->lanes;
	if (t->slot == PEERS_MAX)
		each_keeper(w, go_on, 0);
}

uint64_t exchange_slots_of(const struct exchange_worker *w, const struct lane_set *lanes)
{
	uint64_t slots = 0;

	for (unsigned slot = 0; lanes && slot < PEERS_MAX; slot++)
		if (w->env->links >> slot & 1 && lane_set_has(lanes, w->peers[slot].member.lane))
			slots |= UINT64_C(1) << slot;
	return slots;
}

static void take_of_user(struct exchange_worker *w, struct told *t)
{
	struct keeper *k = w->use(w, view_of(t->user, t->len));

	if (t->message)
		t->message->slots = exchange_slots_of(w, t->message->lanes);

	if (t->kind == TOLD_MESSAGE)
		keeper_message(k, t->slot, t->message);
	else if (t->kind == TOLD_FETCHED)
		keeper_fetched(k, t->slot, t->fetched, t->whole);
	else
		keeper_filled(k, t->slot, &t->commit);
	w->release(w, k);
}

/* True if the message is a HEAD that a comparison may have caused. */
static bool is_announcement(const struct replica_message *m)
{
	return m->type == WIRE_HEAD && m->want;
}

static void take_message(struct exchange_worker *w, struct told *t)
{
	struct view user = view_of(t->user, t->len);
	bool announced = is_announcement(t->message);

	atomic_fetch_sub(&w->exchange->waiting, t->octets);
	if (exchange_screen(w, t->slot, user, t->message)) {
		replica_message_destroy(&t->message);
	} else if (exchange_needs_actor(w, user, t->message)) {
		take_of_user(w, t);
	} else {
		if (t->message->type == WIRE_HEAD || t->message->type == WIRE_STEPS)
			exchange_defer_head(w, t->slot, user, t->message);
		replica_message_destroy(&t->message); /* (X3) */
	}
	if (announced)
		atomic_fetch_sub(&w->exchange->announced[t->slot], 1);
}

static void take_told(struct task *task)
{
	struct told *t = (struct told *)task;
	struct exchange_worker *w = t->worker;

	switch (t->kind) {
	case TOLD_LINK_UP:
		take_link_up(w, t);
		break;
	case TOLD_LINK_DOWN:
		take_link_down(w, t);
		break;
	case TOLD_REACH:
		take_reach(w, t);
		break;
	case TOLD_STANDS:
		take_standing(w, &t->standing);
		break;
	case TOLD_DIRECTORY:
		take_changed_directory(w, t->directory);
		break;
	case TOLD_MESSAGE:
		take_message(w, t);
		break;
	case TOLD_FETCHED:
	case TOLD_FILLED:
		take_of_user(w, t);
		break;
	}
	mem_free(t);
}

static void post(struct exchange_worker *w, struct told *t)
{
	t->task.run = take_told;
	t->worker = w;
	runq_post(w->q, &t->task);
}

static void tell_all(struct exchange *x, const struct told *what)
{
	for (unsigned i = 0; i < x->n_workers; i++) {
		struct told *t = mem_alloc(sizeof(*t));

		*t = *what;
		if (t->directory)
			directory_ref(t->directory);
		(void)lane_set_ref(t->lanes);
		post(x->workers[i], t);
	}
}

void exchange_link_up(struct exchange *x, unsigned slot, const struct node_id *id, const struct peer_member *m)
{
	tell_all(x, &(struct told){ .kind = TOLD_LINK_UP, .slot = slot, .peer = { .id = *id, .member = *m } });
	mover_note_link(x->mover);
}

void exchange_link_down(struct exchange *x, unsigned slot)
{
	tell_all(x, &(struct told){ .kind = TOLD_LINK_DOWN, .slot = slot });
}

void exchange_reach(struct exchange *x, unsigned slot, struct lane_set *lanes)
{
	tell_all(x, &(struct told){ .kind = TOLD_REACH, .slot = slot, .lanes = lanes });
}

void exchange_stands(struct exchange *x, const struct standing *s)
{
	tell_all(x, &(struct told){ .kind = TOLD_STANDS, .standing = *s });
}

void exchange_directory(struct exchange *x, struct directory *d)
{
	tell_all(x, &(struct told){ .kind = TOLD_DIRECTORY, .directory = d });
	exchange_send_directory(x, d);
}

static struct told *tell_of(enum told_kind kind, unsigned slot, struct view user)
{
	struct told *t = mem_zalloc(sizeof(*t) + user.len);

	t->kind = kind;
	t->slot = slot;
	t->len = user.len;
	memcpy(t->user, user.at, user.len);
	return t;
}

static void post_of(struct exchange *x, struct told *t)
{
	post(x->workers[exchange_worker_of(view_of(t->user, t->len), x->n_workers)], t);
}

void exchange_message(struct exchange *x, unsigned slot, struct view user, struct replica_message *m)
{
	struct told *t = tell_of(TOLD_MESSAGE, slot, user);

	t->message = m;
	t->octets = replica_message_octets(m);
	atomic_fetch_add(&x->waiting, t->octets);
	if (is_announcement(m))
		atomic_fetch_add(&x->announced[slot], 1);
	post_of(x, t);
}

void exchange_fetched(struct exchange *x, unsigned slot, struct view user, struct fetched *f, bool whole)
{
	struct told *t = tell_of(TOLD_FETCHED, slot, user);

	t->fetched = f;
	t->whole = whole;
	post_of(x, t);
}

void exchange_filled(struct exchange *x, unsigned slot, struct view user, const struct oid *commit)
{
	struct told *t = tell_of(TOLD_FILLED, slot, user);

	t->commit = *commit;
	post_of(x, t);
}

/* Workers. --------------------------------------------------------------------------------------------------------- */

void exchange_worker_init(struct exchange_worker *w, struct directory *d)
{
	struct keeper_env *env = w->env;

	env->exchange = w;
	env->activity = w->exchange->activity;
	exchange_requests_init(env);
	exchange_backlog_init(w);
	take_directory(w, directory_ref(d));
	env->young = !env->alone;
}

void exchange_worker_finish(struct exchange_worker *w)
{
	lane_set_unref(&w->env->used);
	lane_set_unref(&w->env->reachable);
	keeper_forget_refused(w->env);
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		lane_set_unref(&w->peers[slot].reach);
		backlog_clear(&w->backlogs[slot]);
	}
	directory_unref(&w->directory);
}

void exchange_grown_up(struct exchange_worker *w)
{
	w->env->young = false;
	each_keeper(w, go_on, 0);
}

void exchange_hold_leaving(struct exchange_worker *w, bool leaving)
{
	w->env->standing.leaving = leaving;
	mover_note_leaving(w->exchange->mover, leaving);
	each_keeper(w, go_on, 0);
}

unsigned exchange_slot(const struct exchange_worker *w, const struct node_id *id)
{
	unsigned slot = 0;

	while (slot < PEERS_MAX && !(w->env->links >> slot & 1 && node_id_equal(&w->peers[slot].id, id)))
		slot++;
	return slot;
}
