/* replicate/keeper_readers.c - makes a client wait until this node has what the client may have seen on another
 * (docs/internals/replication.md, "Catching up for a client").
 *
 * Such a *reader* asks the linked servers for their heads, and waits until those are merged.  One request at a time is
 * under way to a peer, and its answer counts only for the readers that came before it was sent. */
#include <utlist.h>

#include "lib/base/log.h"
#include "objstore/writable.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

/* A server may hang.  So a login stops waiting for one that has been silent for both of these; ours. */
#define ANSWER_SHARE       4 /* this part of the writer timeout */
#define ANSWER_ROUND_TRIPS 2

#define FIRST_LINK_MS 5000 /* a node that lacks the account may have just joined, and still be dialling; ours */
#define ARRIVAL_MS    3000 /* a laptop's first fetch that takes longer may take minutes; ours */
#define MISSES_MAX    4    /* attempts to get a server's state for one reader; ours */

struct keeper_reader {
	struct keeper_reader *prev, *next;
	struct keeper_wait *wait;
	bool is_ahead, may_be_passed, wants_any_state;
	unsigned misses;              /* how often a server's state could not be fetched or stored meanwhile */
	int64_t began_ms;             /* steady */
	int64_t relink_ms;            /* steady: until then, a link that has ended may be replaced */
	uint64_t unasked, unanswered; /* bit: slot */
	uint64_t merged;              /* … whose answer was merged; its later changes are not awaited */
};

/* What the node lacks. --------------------------------------------------------------------------------------------- */

/* A laptop does not count: its clients stay with it, and its link may be very slow. */
static uint64_t linked_servers(const struct keeper *k)
{
	return keeper_linked_holders(k) & ~k->env->thin_links;
}

/* Returns the slots of the servers whose state is being fetched or merged. */
static uint64_t servers_ahead(const struct keeper *k)
{
	uint64_t slots = k->fetching ? UINT64_C(1) << k->fetching_slot : 0;

	for (const struct incoming *i = k->incoming; i; i = i->next)
		slots |= UINT64_C(1) << i->slot;
	for (unsigned i = 0; i < k->n_peers; i++)
		slots |= (uint64_t)keeper_peer_is_ahead(&k->peers[i]) << k->peers[i].slot;
	return slots & linked_servers(k);
}

/* Returns those of `slots` whose link is getting a large message, probably of this account.  Answers wait behind it. */
static uint64_t transferring(const struct keeper *k, uint64_t slots)
{
	for (uint64_t rest = slots; k->env->activity && rest; rest &= rest - 1) {
		const int slot = __builtin_ctzll(rest);

		if (k->env->activity[slot].transfers[link_activity_bucket(keeper_user(k))] == 0)
			slots &= ~(UINT64_C(1) << slot);
	}
	return k->env->activity ? slots : 0;
}

static bool has_changes_of_others(const struct keeper *k, const struct home *h)
{
	const struct lanes *seen = home_seen(h);

	for (unsigned i = 0; i < seen->n; i++)
		if (seen->at[i].lane != k->env->lane && lanes_get(seen, seen->at[i].lane) > KEEPER_FIRST_CLOCK)
			return true;
	return false;
}

/* True if other servers had the user before this node joined. */
static bool predates_node(const struct keeper *k)
{
	struct keeper_env *env = k->env;
	struct home_beginning user;
	struct directory_node me;

	return env->directory && directory_node(env->directory, &env->me, &me) &&
	       env->user(env, keeper_user(k), &user) && user.origin.lane != env->lane &&
	       !lane_set_has(env->used, user.origin.lane) && user.origin.clock < record_origin(me.record).clock &&
	       keeper_has_other_holder(k);
}

static bool is_made_from_nothing(const struct keeper *k, const struct home *h)
{
	return !has_changes_of_others(k, h) && (home_clock(h) == KEEPER_FIRST_CLOCK || predates_node(k));
}

/* True if the state was made here from nothing, while other nodes have, or may have, the user's mail. */
static bool lacks_account(const struct keeper *k)
{
	const bool is_outstanding = (k->missed && k->readers.has_heard) || servers_ahead(k);

	return is_made_from_nothing(k, k->tip) && (is_outstanding || (!k->readers.has_heard && predates_node(k)));
}

static void note_pending(void *is_found, struct mailbox *m)
{
	*(bool *)is_found |= mailbox_has_pending(m);
}

static bool has_account(const struct keeper *k)
{
	return k->durable && !is_made_from_nothing(k, k->durable);
}

/* True while the state has messages that will get UIDs soon.  The node may have stopped, or the account may have
 * arrived, amid a renumbering. */
static bool awaits_first_uids(struct keeper *k)
{
	bool awaits = k->warming;

	if (k->fetched_flying && !has_account(k))
		return true;
	if (k->readers.has_uids || !k->durable || !home_is_shared(k->durable) || k->env->standing.behind)
		return false;
	if (!awaits &&
	    home_changed(k->durable, NULL, WITH_COLLECTIONS, &k->source, note_pending, &awaits, NULL) == FAIL_AGAIN) {
		keeper_warm_source(k);
		return true;
	}
	return awaits;
}

/* Asking. ---------------------------------------------------------------------------------------------------------- */

bool keeper_is_laptop(const struct keeper *k)
{
	return k->env->limited || keeper_is_thin(k->env);
}

static bool accepts_lag(const struct keeper *k, const struct keeper_reader *r)
{
	return r->wants_any_state || keeper_is_laptop(k);
}

/* True if a client of this user can have come from another server. */
static bool clients_move(const struct keeper *k)
{
	return k->env->shares_clients || k->readers.uses_other_servers;
}

static void ask_servers(struct keeper *k, bool lacks)
{
	const uint64_t linked = linked_servers(k);
	const uint64_t silent = k->readers.silent & ~transferring(k, clients_move(k) ? k->readers.silent : 0);
	uint64_t sent = 0;
	struct keeper_reader *r;

	DL_FOREACH(k->readers.first, r) {
		r->unasked &= r->is_ahead || lacks ? linked : accepts_lag(k, r) ? 0 : linked & ~silent;
		sent |= r->unasked & ~k->readers.asked;
		r->unanswered |= r->unasked & ~k->readers.asked;
		r->unasked &= k->readers.asked;
		r->merged |= ~(r->unasked | r->unanswered | servers_ahead(k));
	}
	k->readers.asked |= sent;
	keeper_request_heads(k, sent);
}

void keeper_forget_request(struct keeper *k, unsigned slot)
{
	const uint64_t others = ~(UINT64_C(1) << slot);
	struct keeper_reader *r;

	k->readers.asked &= others;
	k->readers.silent &= others;
	DL_FOREACH(k->readers.first, r)
		r->unanswered &= others;
}

static int64_t least_wait_ms(const struct keeper *k)
{
	return k->env->writer_patience_ms / ANSWER_SHARE;
}

/* After a partition both nodes may dial, and the second link then replaces the first. */
void keeper_relink_readers(struct keeper *k, unsigned slot, bool is_up)
{
	struct keeper_reader *r;

	keeper_forget_request(k, slot);
	DL_FOREACH(k->readers.first, r) {
		r->unasked |= UINT64_C(1) << slot;
		r->merged &= ~(UINT64_C(1) << slot);
		r->relink_ms = is_up ? 0 : keeper_now_ms(k) + least_wait_ms(k);
	}
}

/* Answering. ------------------------------------------------------------------------------------------------------- */

/* While bytes arrive, the answer may be queued behind them. */
static bool may_get_answer(const struct keeper *k, const struct keeper_reader *r)
{
	const int64_t now = keeper_now_ms(k);

	for (uint64_t slots = r->unasked | r->unanswered; k->env->activity && slots; slots &= slots - 1) {
		const struct link_activity *link = &k->env->activity[__builtin_ctzll(slots)];
		const int64_t heard_ms = link->heard_ms;
		const int64_t silent_ms = now - (heard_ms > r->began_ms ? heard_ms : r->began_ms);

		if (silent_ms < least_wait_ms(k) || silent_ms < ANSWER_ROUND_TRIPS * link->rtt_ms)
			return true;
	}
	return false;
}

static enum fail defer(const char *lacked, struct failure *why)
{
	return fail_with(why, FAIL_LATER, "this node has not received %s from the other nodes yet", lacked);
}

bool keeper_lags_for_disk(const struct keeper *k)
{
	return !keeper_is_laptop(k) && objstore_is_read_only(k->env->store);
}

/* True if the disk has refused a state, and no server is linked any more. */
static bool is_stranded(const struct keeper *k)
{
	return k->missed && !linked_servers(k) && keeper_lags_for_disk(k);
}

static enum fail leave_to_peer(struct failure *why)
{
	return fail_with(why, FAIL_FULL, "this node cannot store the latest changes of the other nodes");
}

/* The client has not named a state.  It is deferred only if it can have come from another server. */
static enum fail decide_login(const struct keeper *k, const struct keeper_reader *r, struct failure *why)
{
	const struct standing *standing = &k->env->standing;
	const int64_t waited_ms = keeper_now_ms(k) - r->began_ms;
	const uint64_t awaited = standing->held ? 0 : r->unasked | r->unanswered;
	const bool is_behind = (servers_ahead(k) & ~r->merged) || transferring(k, awaited);
	const bool has_missed = r->misses >= MISSES_MAX || is_stranded(k);

	/* A peer's damage locks nobody out, so only this node's disk counts. */
	if (has_missed && clients_move(k) && keeper_lags_for_disk(k))
		return leave_to_peer(why);
	if (waited_ms >= (clients_move(k) ? KEEPER_AHEAD_MS : KEEPER_CATCH_UP_MS)) {
		if (!is_behind || !clients_move(k))
			return FAIL_NONE;
		return keeper_lags_for_disk(k) ? leave_to_peer(why) : defer("the latest changes", why);
	}
	if (is_behind || (standing->held && !standing->behind))
		return FAIL_AGAIN;
	return awaited && may_get_answer(k, r) ? FAIL_AGAIN : FAIL_NONE;
}

bool keeper_is_arriving(const struct keeper *k)
{
	return k->readers.has_passed && (!has_account(k) || servers_ahead(k));
}

/* Once a client has seen a server's state, the one that arrives first may be too old for it. */
static bool is_slow_to_arrive(const struct keeper *k, bool lacks)
{
	if (!keeper_is_laptop(k) || !servers_ahead(k))
		return false;
	return keeper_is_arriving(k) || (lacks && k->fetching && keeper_now_ms(k) - k->fetching_since_ms >= ARRIVAL_MS);
}

/* FAIL_AGAIN: the reader goes on waiting. */
static enum fail decide(struct keeper *k, const struct keeper_reader *r, bool lacks, struct failure *why)
{
	const int64_t waited_ms = keeper_now_ms(k) - r->began_ms;
	const bool is_starting = k->env->standing.held && !k->env->standing.behind;
	const bool is_asking = !k->env->standing.held && (r->unasked | r->unanswered);
	const bool is_behind = servers_ahead(k) != 0;

	if (k->env->is_draining)
		return fail_with(why, FAIL_LATER, "this node is shutting down");
	if (keeper_trouble(k) || k->absent)
		return FAIL_NONE; /* the client's next step reports it */
	if (r->may_be_passed && is_slow_to_arrive(k, lacks)) {
		k->readers.has_passed = true;
		return fail_with(why, FAIL_NOTFOUND, "the user's mail is still arriving");
	}
	if (waited_ms < KEEPER_CATCH_UP_MS && (keeper_now_ms(k) < r->relink_ms || awaits_first_uids(k)))
		return FAIL_AGAIN;
	k->readers.has_uids = has_account(k);
	if (r->is_ahead || lacks) {
		if ((!k->tip || is_starting || is_asking || is_behind) && waited_ms < KEEPER_AHEAD_MS)
			return FAIL_AGAIN;
		if (lacks && waited_ms < FIRST_LINK_MS)
			return FAIL_AGAIN;
		if (lacks || is_asking || is_behind || r->misses >= MISSES_MAX)
			return defer(lacks ? "the user's mail" : "the latest changes", why);
		return FAIL_NONE;
	}
	if (!k->tip)
		return FAIL_AGAIN;
	return accepts_lag(k, r) ? FAIL_NONE : decide_login(k, r, why);
}

static bool are_news_flying(const struct keeper *k)
{
	const struct flight *p = k->flying.first;

	while (p && !(p->change && (!p->op || p->op->kind == OP_SETTLE)))
		p = p->next;
	return p != NULL;
}

/* The answer follows the changes for which the reader has waited, but does not wait for the disk otherwise. */
static void answer(struct keeper *k, struct keeper_reader *r, enum fail class, const struct failure *why)
{
	struct flight *p = mem_alloc(sizeof(*p));

	*p = (struct flight){ .keeper = k, .wait = r->wait, .reader = r, .known = true, .class = class, .why = *why };
	if (class != FAIL_NONE && class != FAIL_NOTFOUND && !k->env->is_draining)
		log_say(LOG_WARN, "client-deferred", "user", k->user, "error", why->text, NULL);
	k->readers.silent |= r->unanswered;
	k->readers.asked &= ~r->unanswered;
	DL_DELETE(k->readers.first, r);
	if (are_news_flying(k))
		flight_launch(k, p);
	else
		flights_append(&k->landed, p);
	keeper_go_on_later(k);
}

/* Any other client knows only this node, which shows it what it has. */
static bool needs_theirs(const struct keeper *k, const struct keeper_reader *r)
{
	return r->is_ahead || clients_move(k) || !has_account(k);
}

/* Changes that were built on each other fail together, and count once. */
static void ask_again(struct keeper_reader *r, uint64_t server)
{
	r->misses += !(r->unasked & server);
	if (r->misses >= MISSES_MAX)
		return;
	r->unasked |= server;
	r->merged &= ~server;
}

void keeper_note_missed(struct keeper *k, unsigned slot)
{
	struct keeper_reader *r;

	k->missed = true;
	if (!(linked_servers(k) >> slot & 1) && !is_stranded(k))
		return;
	for (struct flight *p = k->flying.first; p; p = p->next)
		if (p->reader && p->class == FAIL_NONE && needs_theirs(k, p->reader)) {
			DL_APPEND(k->readers.first, p->reader);
			p->reader = NULL;
			p->wait = NULL;
		}
	DL_FOREACH(k->readers.first, r)
		if (needs_theirs(k, r))
			ask_again(r, UINT64_C(1) << slot);
}

void keeper_check_readers(struct keeper *k)
{
	const bool lacks = k->readers.first && k->tip && lacks_account(k);
	struct keeper_reader *r, *next;

	if (k->falling) /* the newest state is about to be taken back */
		return;
	k->readers.has_passed = keeper_is_arriving(k);
	if (k->readers.first && k->tip && !k->env->standing.held)
		ask_servers(k, lacks);
	DL_FOREACH_SAFE(k->readers.first, r, next) {
		struct failure why = { 0 };
		const enum fail f = decide(k, r, lacks, &why);

		if (f == FAIL_AGAIN)
			keeper_wants_tick(k);
		else
			answer(k, r, f, &why);
	}
}

static bool add_reader(struct keeper *k, struct keeper_reader reader)
{
	struct keeper_reader *r;

	keeper_hurry(k);
	if (k->env->alone)
		return false;
	r = mem_alloc(sizeof(*r));
	*r = reader;
	r->began_ms = keeper_now_ms(k);
	r->unasked = UINT64_MAX;
	DL_APPEND(k->readers.first, r);
	keeper_go_on_later(k);
	return true;
}

bool keeper_catch_up(struct keeper *k, bool is_ahead, struct keeper_wait *w)
{
	return add_reader(k, (struct keeper_reader){ .wait = w, .is_ahead = is_ahead });
}

bool keeper_catch_up_for_login(struct keeper *k, bool may_be_passed, struct keeper_wait *w)
{
	return add_reader(k, (struct keeper_reader){ .wait = w, .may_be_passed = may_be_passed });
}

bool keeper_await_account(struct keeper *k, bool may_be_passed, struct keeper_wait *w)
{
	if (has_account(k) && !keeper_is_arriving(k))
		return false;
	return add_reader(k,
			  (struct keeper_reader){ .wait = w, .may_be_passed = may_be_passed, .wants_any_state = true });
}
