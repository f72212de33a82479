/* replicate/keeper_peers.c - what peers tell of a user: taken in, joined, and answered (docs/replication.md, "One user").
 *
 * STEPS are applied to the state at which they begin, and must give the id that the peer names: so whatever a peer says is
 * verified before it is believed.  If our state has gone on meanwhile, the two are joined.  A state that steps cannot lead to
 * is fetched by difference. */
#include "replicate/keeper_state.h"

#include <assert.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "mailbox/change_source.h"
#include "mailbox/thin/leaver.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

struct keeper_peer *keeper_peer(struct keeper *k, unsigned slot)
{
	unsigned i = 0;

	while (i < k->n_peers && k->peers[i].slot < slot)
		i++;
	if (i < k->n_peers && k->peers[i].slot == slot)
		return &k->peers[i];
	k->peers = mem_grow(k->peers, k->n_peers + 1, sizeof(k->peers[0]));
	memmove(&k->peers[i + 1], &k->peers[i], (k->n_peers - i) * sizeof(k->peers[0]));
	k->n_peers++;
	k->peers[i] = (struct keeper_peer){ .slot = slot };
	return &k->peers[i];
}

static void forget_theirs(struct keeper *k, struct keeper_peer *p)
{
	if (p->theirs)
		objstore_unpin(k->env->store, home_commit(p->theirs), PIN_REPLICA);
	home_unref(&p->theirs);
}

void keeper_note_theirs(struct keeper *k, unsigned slot, struct home *theirs)
{
	struct keeper_peer *p = keeper_peer(k, slot);
	bool held = objstore_pin_if_held(k->env->store, home_commit(theirs), PIN_MERGE, PIN_REPLICA);

	forget_theirs(k, p);
	p->theirs = held ? home_ref(theirs) : NULL;
}

static void forget_peer(struct keeper *k, unsigned slot)
{
	struct keeper_peer *p = keeper_peer(k, slot);

	forget_theirs(k, p);
	postponed_destroy(&p->postponed);
	k->n_peers--;
	memmove(p, p + 1, (size_t)(&k->peers[k->n_peers] - p) * sizeof(*p));
}

void keeper_forget_peers(struct keeper *k)
{
	while (k->n_peers)
		forget_peer(k, k->peers[0].slot);
	mem_free(k->peers);
	k->peers = NULL;
}

void keeper_forget_past(struct keeper *k)
{
	k->threader_is_stale = true;
	if (!k->durable || !keeper_is_idle(k))
		return;
	keeper_tell_rest(k);
	for (unsigned i = 0; i < k->n_peers; i++)
		forget_theirs(k, &k->peers[i]);
	replica_begin(k->replica, k->durable);
}

void keeper_ask_again_later(struct keeper *k)
{
	k->retry_at = keeper_now_ms(k) + KEEPER_RETRY_MS;
	keeper_wants_tick(k);
}

static void lacks(struct keeper *k, unsigned slot, const struct oid *commit)
{
	keeper_peer(k, slot)->lacked = *commit;
}

bool keeper_peer_is_ahead(const struct keeper_peer *p)
{
	return !oid_is_none(&p->lacked) || !oid_is_none(&p->repeated);
}

void keeper_note_lacking(struct keeper *k, unsigned slot, const struct oid *commit)
{
	if (!k->durable && replica_is_up(k->replica, slot) && oid_is_none(&keeper_peer(k, slot)->lacked))
		lacks(k, slot, commit);
}

void keeper_ask_refused(struct keeper *k, unsigned but)
{
	for (unsigned i = 0; k->durable && i < k->n_peers; i++) {
		struct keeper_peer *p = &k->peers[i];

		if (p->slot == but || !p->refused)
			continue;
		p->refused = false;
		replica_tell(k->replica, p->slot, true);
	}
}

bool keeper_is_partial(const struct keeper *k)
{
	return peers_is_partial(k->env->store, view_str(k->user));
}

/* False: all that the newest state names is here. */
static bool is_lacking(struct keeper *k)
{
	if (!k->lacking || keeper_is_partial(k))
		return k->lacking;
	k->lacking = false;
	k->whole_from = replica_tip(k->replica);
	for (unsigned i = 0; i < k->n_peers; i++)
		forget_theirs(k, &k->peers[i]);
	return false;
}

struct home *keeper_known_state(struct keeper *k, const struct oid *commit)
{
	bool lacking = is_lacking(k);
	struct home *h;
	uint64_t position;

	if (k->tip && oid_equal(home_commit(k->tip), commit))
		return k->tip;
	if (lacking || (replica_find(k->replica, commit, &position) && position < k->whole_from))
		return NULL;
	h = replica_state(k->replica, commit);
	for (unsigned i = 0; !h && i < k->n_peers; i++)
		if (k->peers[i].theirs && oid_equal(home_commit(k->peers[i].theirs), commit))
			h = k->peers[i].theirs;
	return h;
}

/* STEPS. ------------------------------------------------------------------------------------------------------------- */

void step_bases_release(struct step_bases *b, struct objstore *store)
{
	while (b->n)
		objstore_unpin(store, &b->at[--b->n], PIN_MERGE);
	mem_free(b->at);
	b->at = NULL;
}

/* Returns the state, and adds it to `b`.  NULL: it is not known, or its pin has expired; what the steps lead to is fetched. */
static struct home *pin_base(struct keeper *k, struct step_bases *b, const struct oid *commit)
{
	struct objstore *store = k->env->store;
	struct home *h = keeper_known_state(k, commit);

	if (!h || (b->n && oid_equal(&b->at[b->n - 1], commit)))
		return h;
	if (!objstore_pin_if_held(store, commit, PIN_ACCOUNT, PIN_MERGE) &&
	    !objstore_pin_if_held(store, commit, PIN_REPLICA, PIN_MERGE))
		return NULL;
	b->at = mem_grow(b->at, b->n + 1, sizeof(b->at[0]));
	b->at[b->n++] = *commit;
	return h;
}

/* Release 1.1 sends such steps, and makes other commits of them.  FAIL_NOTFOUND has the result fetched. */
static enum fail fail_unmarked(struct failure *why)
{
	return fail_with(why, FAIL_NOTFOUND, "a step from a state of an older format is not replayed");
}

static enum fail apply_join(struct taking *t, struct home *from, const struct oid *with, struct home **out, struct failure *why)
{
	struct home *other = pin_base(t->keeper, &t->made_from, with);
	struct join_report report;

	if (!other)
		return fail_with(why, FAIL_NOTFOUND, "a state that was merged on another node is unknown here");
	if (!home_is_marked(from) && !home_is_marked(other))
		return fail_unmarked(why);
	return home_join(from, other, t->source, out, t->change, &report, why);
}

static enum fail apply_op(struct taking *t, struct home *from, struct op *op, struct home **out, struct failure *why)
{
	enum fail f;

	if (!lane_is_valid(op->lane) || !lane_is_valid(op->writer))
		return fail_with(why, FAIL_REFUSED, "its steps are of a lane that does not exist");
	if (!keeper_may_replay(t->keeper, t->slot, op))
		return fail_with(why, FAIL_NOTFOUND, "this step is not taken from a limited node");
	if (!home_is_marked(from))
		return fail_unmarked(why);
	if (!t->applying)
		t->applying = applying_create(from, op, t->change, &t->result);
	f = applying_run(t->applying, t->source, out, why);
	if (f == FAIL_AGAIN)
		return f;
	applying_destroy(&t->applying);
	if (f == FAIL_NONE) {
		op_keep_asked(op, &t->result);
		arena_finish(&t->result.arena);
	}
	return f;
}

/* Ops are the peer's user's: they carry no author. */
static void name_author(struct keeper *k, struct replica_message *m)
{
	for (unsigned i = 0; i < m->n; i++)
		if (m->steps[i].op)
			m->steps[i].op->author = view_str(k->user);
}

/* FAIL_AGAIN: it waits for the disk, or lets others in; the steps so far are done. */
static enum fail apply_steps(struct taking *t, struct failure *why)
{
	const struct replica_message *m = t->steps;
	struct home *at = t->n_states ? t->states[t->n_states - 1] : t->base;
	enum fail f = FAIL_NONE;

	while (t->n_states < m->n) {
		const struct wire_step *s = &m->steps[t->n_states];

		if (t->n_states && keeper_is_late(t->keeper))
			return FAIL_AGAIN;
		f = s->kind == STEP_JOIN ? apply_join(t, at, &s->other, &t->states[t->n_states], why) :
					   apply_op(t, at, s->op, &t->states[t->n_states], why);
		if (f != FAIL_NONE)
			return f;
		at = t->states[t->n_states++];
	}
	if (!oid_equal(home_commit(at), &m->commit))
		return fail_with(why, FAIL_CORRUPT, "its steps lead to %s here, to %s there", oid_hex(home_commit(at)).s,
				 oid_hex(&m->commit).s);
	if (!t->theirs)
		t->theirs = home_ref(at);
	return FAIL_NONE;
}

/* Whether the steps lead to what is here already. */
static bool is_known(struct keeper *k, unsigned slot, const struct oid *commit)
{
	uint64_t position;

	if (!replica_find(k->replica, commit, &position))
		return false;
	replica_owe(k->replica, slot, commit, position);
	(void)replica_heard(k->replica, slot, commit);
	return true;
}

static void say_refused(struct keeper *k, unsigned slot, const struct failure *why)
{
	struct log_line line;

	log_begin(&line, why->class == FAIL_NOTFOUND ? LOG_DEBUG : why->class == FAIL_LATER ? LOG_INFO : LOG_WARN,
		  "steps-not-applied");
	log_text(&line, "user", k->user);
	log_number(&line, "peer", slot);
	log_text(&line, "error", why->text);
	log_end(&line);
}

/* NULL: the steps cannot begin here. */
static struct taking *taking_create(struct keeper *k, unsigned slot, struct replica_message *m)
{
	struct step_bases made_from = { 0 };
	struct home *base = pin_base(k, &made_from, &m->base);
	struct taking *t;

	if (!base)
		return NULL;
	name_author(k, m);
	t = mem_zalloc(sizeof(*t));
	*t = (struct taking){ .keeper = k, .slot = slot, .steps = m, .base = home_ref(base), .change = change_create() };
	t->made_from = made_from;
	t->states = mem_array(m->n, sizeof(t->states[0]));
	return t;
}

static void taking_destroy(struct taking **at)
{
	struct taking *t = *at;

	*at = NULL;
	if (!t)
		return;
	applying_destroy(&t->applying);
	while (t->n_states)
		home_unref(&t->states[--t->n_states]);
	mem_free(t->states);
	step_bases_release(&t->made_from, t->keeper->env->store);
	home_unref(&t->base);
	home_unref(&t->theirs);
	change_destroy(&t->change);
	mem_free(t);
}

/* FAIL_AGAIN: it waits for the disk, or lets others in.  Else it is dealt with. */
static enum fail take_steps(struct keeper *k, struct incoming *i)
{
	const struct replica_message *m = i->message;
	struct fetched_source room;
	struct change_source over;
	struct failure why;
	enum fail f;

	if (is_known(k, i->slot, &m->commit))
		return FAIL_NONE;
	if (!i->taking)
		i->taking = taking_create(k, i->slot, i->message);
	if (!i->taking) {
		(void)replica_heard(k->replica, i->slot, &m->commit);
		lacks(k, i->slot, &m->commit);
		return FAIL_NONE;
	}
	over = change_source_over(keeper_source(k, &room), i->taking->change, 0); /* a step reads what the last one wrote */
	i->taking->source = &over.source;
	f = apply_steps(i->taking, &why);
	if (f == FAIL_NONE)
		f = keeper_go_to(i->taking, &why);
	if (f == FAIL_AGAIN)
		return f;
	if (f == FAIL_NONE) {
		replica_owe(k->replica, i->slot, &m->commit, replica_tip(k->replica));
		(void)replica_heard(k->replica, i->slot, &m->commit);
		return FAIL_NONE;
	}
	say_refused(k, i->slot, &why);
	if (f == FAIL_REFUSED)
		keeper_peer(k, i->slot)->refused = true;
	else
		lacks(k, i->slot, &m->commit);
	return FAIL_NONE;
}

/* What was fetched. -------------------------------------------------------------------------------------------------- */

static enum fail take_fetched(struct keeper *k, unsigned slot, struct fetched **f_at)
{
	struct fetched *fetched = *f_at;
	struct fetched_source room;
	struct taking t = { .keeper = k, .slot = slot, .source = &room.source, .change = fetched->objects };
	struct failure why;
	enum fail f;

	if (is_known(k, slot, &fetched->commit)) {
		k->env->fill(k->env, k, slot, &fetched->commit, true);
		fetched_destroy(f_at);
		return FAIL_NONE;
	}
	k->lacking |= keeper_is_partial(k);
	fetched_source(fetched, &k->source, &room);
	f = home_load_after(&room.source, &fetched->commit, k->tip, &t.theirs, &why);
	if (f == FAIL_NONE) {
		t.fetched = fetched;
		f = keeper_go_to(&t, &why);
		if (f == FAIL_NONE && !t.fetched)
			*f_at = NULL; /* it flies */
	}
	if (f == FAIL_NONE && !t.fetched) {
		keeper_peer(k, slot)->filling = fetched->commit;
		(void)replica_heard(k->replica, slot, &fetched->commit);
		if (k->lacking)
			keeper_ask_again_later(k); /* the ACK waits for the messages, and all else for the ACK (R2) */
	} else if (f == FAIL_NONE) {
		replica_owe(k->replica, slot, &fetched->commit, replica_tip(k->replica));
		k->env->fill(k->env, k, slot, &fetched->commit, true);
		fetched_destroy(f_at);
		if (keeper_note_unpurged(k, t.theirs)) /* our state stays, but the messages of that one are fetched */
			k->env->news(k->env, k);
	} else if (f != FAIL_AGAIN) {
		say_refused(k, slot, &why);
		keeper_peer(k, slot)->refused = true;
	}
	home_unref(&t.theirs);
	return f == FAIL_AGAIN ? FAIL_AGAIN : FAIL_NONE;
}

static void forget_fetched(struct keeper *k, unsigned slot, struct fetched **f)
{
	if (*f)
		k->env->fill(k->env, k, slot, &(*f)->commit, false);
	fetched_destroy(f);
}

static void incoming_destroy(struct keeper *k, struct incoming *i)
{
	k->n_incoming--;
	taking_destroy(&i->taking);
	replica_message_destroy(&i->message);
	forget_fetched(k, i->slot, &i->fetched);
	oid_set_finish(&i->warmed);
	mem_free(i);
}

static void incoming_shift(struct keeper *k)
{
	struct incoming *i = k->incoming;

	k->incoming = i->next;
	if (!k->incoming)
		k->incoming_last = &k->incoming;
	incoming_destroy(k, i);
}

bool keeper_take_in(struct keeper *k)
{
	struct incoming *i = k->incoming;
	enum fail f;

	if (k->fetched_flying)
		return false; /* what it brought is read through it: one at a time */
	f = i->message ? take_steps(k, i) : take_fetched(k, i->slot, &i->fetched);
	if (f == FAIL_AGAIN) {
		keeper_warm_incoming(k);
		return false;
	}
	incoming_shift(k);
	if (!k->incoming || !keeper_is_late(k))
		return true;
	keeper_warm_source(k);
	return false;
}

/* Fetching. ---------------------------------------------------------------------------------------------------------- */

/* After a failed fetch the peers take turns: one may have erased the account, or have a state that waits for another's. */
static unsigned first_to_fetch_from(const struct keeper *k)
{
	unsigned i = 0;

	while (k->missed && i < k->n_peers && k->peers[i].slot <= k->fetching_slot)
		i++;
	return i;
}

void keeper_next_fetch(struct keeper *k)
{
	static const struct oid none;
	bool may = k->durable || (k->absent && !k->retry_at);

	for (unsigned turn = 0, first = first_to_fetch_from(k); turn < k->n_peers && !k->fetching && may; turn++) {
		unsigned i = (first + turn) % k->n_peers, slot = k->peers[i].slot;
		const bool is_repeated = !oid_is_none(&k->peers[i].repeated);
		struct oid *wanted = is_repeated ? &k->peers[i].repeated : &k->peers[i].lacked, commit = *wanted;
		struct fetched *f;

		if (oid_is_none(&commit) || !replica_is_up(k->replica, slot))
			continue;
		*wanted = none;
		if (!is_repeated && is_known(k, slot, &commit))
			continue;
		k->fetching = true;
		k->env->n_fetching++;
		k->fetching_slot = slot;
		k->fetching_since_ms = keeper_now_ms(k);
		f = fetched_create(k->env->store, &commit, k->durable ? home_commit(k->durable) : &none);
		f->doubted = is_lacking(k);
		f->background = k->background;
		f->bodies_first = is_repeated;
		f->bodies_later = !is_repeated && !(k->env->thin_links >> slot & 1) && keeper_lags_for_disk(k);
		k->env->fetch(k->env, k, slot, f);
	}
}

static void enqueue(struct keeper *k, unsigned slot, struct replica_message *m, struct fetched *f)
{
	struct incoming *i = mem_zalloc(sizeof(*i));

	*i = (struct incoming){ .slot = slot, .message = m, .fetched = f };
	oid_set_init(&i->warmed, 0); /* each member costs a job, which outweighs any collision */
	*k->incoming_last = i;
	k->incoming_last = &i->next;
	k->n_incoming++;
}

void keeper_fetched(struct keeper *k, unsigned slot, struct fetched *f, bool whole)
{
	assert(k->fetching);
	k->fetching = false;
	k->env->n_fetching--;
	if (whole && replica_is_up(k->replica, slot) && fetched_pin_for_merge(f)) {
		enqueue(k, slot, NULL, f);
	} else {
		keeper_note_missed(k, slot);
		if (!keeper_is_stray(k)) /* nobody would tell it of a newer state once that one is collected */
			keeper_note_lacking(k, slot, &f->commit);
		forget_fetched(k, slot, &f);
		keeper_ask_again_later(k);
	}
	keeper_go_on(k);
}

void keeper_filled(struct keeper *k, unsigned slot, const struct oid *commit)
{
	static const struct oid none;
	struct oid filled = keeper_peer(k, slot)->filling;
	uint64_t position;

	if (oid_is_none(&filled) || !(oid_is_none(commit) || oid_equal(&filled, commit)))
		return;
	keeper_peer(k, slot)->filling = none;
	if (!replica_find(k->replica, &filled, &position))
		position = replica_tip(k->replica); /* it has left the trail, long durable */
	replica_owe(k->replica, slot, &filled, position);
}

/* Peers. ------------------------------------------------------------------------------------------------------------- */

/* True if the peer, which holds the account, is a laptop that only hands in its changes. */
static bool is_leavers_laptop(const struct keeper *k, unsigned slot)
{
	return !k->env->trusts(k->env, slot) && k->env->directory && leaver_is(k->env->directory, keeper_user(k));
}

static void follow_holder(struct keeper *k, unsigned slot)
{
	replica_up(k->replica, slot);
	if (is_leavers_laptop(k, slot))
		replica_mute(k->replica, slot);
}

void keeper_link_up(struct keeper *k, unsigned slot)
{
	if (k->env->holds(k->env, slot, view_str(k->user)))
		follow_holder(k, slot);
	replica_set_kinds(k->replica, k->env->thin_links, k->env->referring_links);
	keeper_relink_readers(k, slot, true);
	k->told_alone = false;
	k->trouble_ends = 0; /* it may have what cannot be read here */
	keeper_ask_refused(k, slot); /* a limited peer's state may have waited for it */
}

void keeper_link_down(struct keeper *k, unsigned slot)
{
	struct incoming **at = &k->incoming;

	replica_down(k->replica, slot);
	keeper_forget_copies(k, slot);
	keeper_relink_readers(k, slot, false);
	k->probe.asked &= ~(UINT64_C(1) << slot);
	k->probe.answered &= k->probe.asked;
	keeper_note_seal_head(k, slot, false);
	k->missed |= keeper_peer_is_ahead(keeper_peer(k, slot));
	forget_peer(k, slot);
	while (*at) {
		struct incoming *i = *at;

		if (i->slot != slot) {
			at = &i->next;
			continue;
		}
		k->missed = true;
		*at = i->next;
		incoming_destroy(k, i);
	}
	k->incoming_last = at;
	keeper_go_on(k);
}

static bool is_sent_to(const struct keeper *k, unsigned slot)
{
	return replica_is_up(k->replica, slot) && !replica_is_muted(k->replica, slot);
}

/* Nobody announces a first state, since all nodes derive the same.  They do not if two records of the user were merged. */
static bool has_outdated_first_state(struct keeper *k)
{
	struct home_beginning from;

	return k->tip && home_clock(k->tip) == 1 && k->env->user(k->env, view_str(k->user), &from) &&
	       !lanes_get(home_seen(k->tip), from.origin.lane);
}

void keeper_directory_moved(struct keeper *k)
{
	if (has_outdated_first_state(k))
		keeper_ask_again_later(k);
	if (k->env->has_placement)
		home_unref(&k->settled); /* whether this node gives UIDs may have changed for all mailboxes */
	k->has_passed_role = false;
	replica_keep(k->replica, k->env->alone ? 0 : TRAIL_OCTETS_MAX);
	k->to_settle = k->tip != NULL; /* a writer may have gone for ever */
	keeper_plan_thin_duty(k, PEERS_MAX);
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		bool holds = k->env->links >> slot & 1 && k->env->holds(k->env, slot, view_str(k->user));

		if (holds && is_leavers_laptop(k, slot) && replica_is_up(k->replica, slot))
			replica_mute(k->replica, slot);
		else if (holds && !is_sent_to(k, slot))
			follow_holder(k, slot);
		else if (!holds && is_sent_to(k, slot))
			keeper_note_offer(k, slot);
		if (!holds && is_sent_to(k, slot))
			keeper_link_down(k, slot);
	}
	keeper_ask_refused(k, PEERS_MAX);
	keeper_go_on(k);
}

static void take_head(struct keeper *k, unsigned slot, const struct replica_message *m)
{
	uint64_t position;

	keeper_note_head(k, slot, &m->commit);
	keeper_note_seal_head(k, slot, oid_is_none(&m->commit) || replica_find(k->replica, &m->commit, &position));
	if (oid_is_none(&m->commit))
		return;
	if (!k->durable || !replica_find(k->replica, &m->commit, &position)) {
		(void)replica_heard(k->replica, slot, &m->commit);
		lacks(k, slot, &m->commit);
		return;
	}
	replica_owe(k->replica, slot, &m->commit, position);
	if (!replica_heard(k->replica, slot, &m->commit) && m->want)
		replica_tell(k->replica, slot, false);
}

void keeper_note_told(struct keeper *k)
{
	k->others_left = KEEPER_LEFT_MS / KEEPER_OTHERS_MS;
	if (k->others_at)
		return;
	k->others_at = keeper_now_ms(k) + KEEPER_OTHERS_MS;
	keeper_wants_tick(k);
}

/* (R3) */
static void look_at_others(struct keeper *k, int64_t now)
{
	if (k->leaves)
		k->leaves = replica_pass_on(k->replica, now - KEEPER_LEFT_MS);
	if (!k->others_at || now < k->others_at)
		return;
	k->others_at = --k->others_left ? now + KEEPER_OTHERS_MS : 0;
	replica_tell_others(k->replica);
}

void keeper_message(struct keeper *k, unsigned slot, struct replica_message *m)
{
	if (!is_sent_to(k, slot) && (m->type == WIRE_HEAD || m->type == WIRE_STEPS))
		keeper_note_offer(k, slot);
	if (!replica_is_up(k->replica, slot)) {
		replica_message_destroy(&m);
		return;
	}
	if (m->type == WIRE_STEPS && k->n_incoming >= KEEPER_INCOMING_MAX) {
		(void)replica_heard(k->replica, slot, &m->commit);
		lacks(k, slot,
		      &m->commit); /* more than anybody should send at once: what they lead to is fetched later */
	} else if (m->type == WIRE_STEPS) {
		keeper_hurry(k); /* the peer's client may wait for our copy */
		enqueue(k, slot, m, NULL);
		m = NULL;
	} else if (m->type == WIRE_HEAD) {
		take_head(k, slot, m);
	} else if (m->type == WIRE_OTHERS) {
		replica_others(k->replica, m->slots, &m->commit, keeper_now_ms(k));
	} else if (m->type == WIRE_OBJECTS) {
		keeper_note_checked(k, slot, &m->commit);
	} else {
		if (!m->partial)
			keeper_note_whole(k, slot, &m->commit);
		if (m->complete && k->env->trusts(k->env, slot))
			replica_confirmed(k->replica, slot, &m->commit, keeper_now_ms(k));
		replica_acked(k->replica, slot, &m->commit);
	}
	replica_message_destroy(&m);
	keeper_go_on(k);
}

bool keeper_tick(struct keeper *k)
{
	int64_t now;

	if (!k->ticking)
		return false; /* as nearly all are: others of the thread have a deadline */
	now = keeper_now_ms(k);
	if (k->retry_at && now >= k->retry_at) {
		k->retry_at = 0;
		k->to_settle = k->tip != NULL;
		for (unsigned slot = 0; k->durable && slot < PEERS_MAX; slot++)
			replica_tell(k->replica, slot, true);
	}
	look_at_others(k, now);
	keeper_expire_offers(k, now);
	keeper_probe_holders(k);
	if (k->waits_since && now - k->waits_since >= k->env->writer_patience_ms)
		k->to_settle = true;
	keeper_go_on(k);
	k->ticking = k->retry_at || k->waits_since || k->landed.first || k->leaves || k->others_at || k->readers.first ||
		     k->hold.shown || k->thin_duty_at > now || k->offers_end || keeper_awaits_holder(k) ||
		     k->awaited_seal.ends > now;
	if (!k->ticking)
		DL_DELETE2(k->env->ticking, k, tick_prev, tick_next);
	return k->ticking;
}

/* A tick may destroy other keepers, so the list is rotated instead of iterated. */
bool keeper_tick_all(struct keeper_env *env)
{
	struct keeper *k;
	size_t n;

	DL_COUNT2(env->ticking, k, n, tick_next);
	for (; n > 0 && (k = env->ticking); n--) {
		DL_DELETE2(env->ticking, k, tick_prev, tick_next);
		DL_APPEND2(env->ticking, k, tick_prev, tick_next);
		(void)keeper_tick(k);
	}
	return env->ticking != NULL;
}
