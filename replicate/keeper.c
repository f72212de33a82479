/* replicate/keeper.c - ops of one user: applied in order, made durable, answered. */
#include "replicate/keeper_state.h"

#include <assert.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "mime/threader.h"

#include "lib/base/banned.h"

void flights_init(struct flights *l)
{
	l->first = NULL;
	l->last = &l->first;
}

void flights_append(struct flights *l, struct flight *p)
{
	p->next = NULL;
	*l->last = p;
	l->last = &p->next;
}

void flights_prepend_all(struct flights *l, struct flights *more)
{
	if (!more->first)
		return;
	*more->last = l->first;
	if (!l->first)
		l->last = more->last;
	l->first = more->first;
	flights_init(more);
}

static void flights_remove(struct flights *l, struct flight *p)
{
	struct flight **at = &l->first;

	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	if (!p->next)
		l->last = at;
}

static struct flight *list_shift(struct flights *l)
{
	struct flight *p = l->first;

	flights_remove(l, p);
	return p;
}

void keeper_wants_tick(struct keeper *k)
{
	if (k->ticking)
		return;
	k->ticking = true;
	DL_APPEND2(k->env->ticking, k, tick_prev, tick_next);
	k->env->wants_tick(k->env, k);
}

/* Reading. ------------------------------------------------------------------------------------------------------------ */

struct source *keeper_source(struct keeper *k, struct fetched_source *room)
{
	if (!k->fetched_flying)
		return &k->source;
	fetched_source(k->fetched_flying, &k->source, room);
	return &room->source;
}

/* Answers. ------------------------------------------------------------------------------------------------------------
 */

/* The op begins anew the next time. */
static void drop_pieces(struct flight *p)
{
	applying_destroy(&p->applying);
	change_destroy(&p->making);
}

static void flight_destroy(struct flight *p)
{
	keeper_abandon_cutting(p);
	drop_pieces(p);
	sparing_destroy(&p->sparing);
	mailbox_unref(&p->view);
	renumberings_finish(&p->followed);
	if (p->has_result)
		arena_finish(&p->result.arena);
	if (p->fetched)
		p->change = NULL; /* it is that of `fetched` */
	change_destroy(&p->change);
	fetched_destroy(&p->fetched);
	if (p->theirs)
		objstore_unpin(p->keeper->env->store, home_commit(p->theirs), PIN_MERGE);
	step_bases_release(&p->made_from, p->keeper->env->store);
	home_unref(&p->theirs);
	home_unref(&p->after);
	op_unref(&p->op);
	mem_free(p->reader);
	mem_free(p);
}

static void answer_one(struct flight *p)
{
	bool good = p->class == FAIL_NONE;

	if (p->wait)
		p->wait->done(p->wait, p->class, good && p->has_result ? &p->result : NULL, &p->why);
	flight_destroy(p);
}

/* Looks whether what came in has its UIDs; *waits says that some have not.  A message that is gone will have none (K4). */
static enum fail find_uids(struct keeper *k, struct flight *p, bool *waits, struct failure *why)
{
	struct mailbox *m;
	enum fail f = home_find_id(k->durable, &k->source, &p->result.target, &m, why);

	*waits = false;
	for (unsigned i = 0; f == FAIL_NONE && i < p->result.n; i++) {
		uint32_t uid = 0;

		if (p->result.to[i])
			continue;
		f = mailbox_uid_of(m, &k->source, &p->result.guids[i], p->uid_from, &uid, why);
		p->result.to[i] = f == FAIL_NONE ? uid : 0;
		*waits |= f == FAIL_NONE && uid == 0;
		if (f == FAIL_NOTFOUND)
			f = FAIL_NONE;
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* (K4) The writer's patience pauses while any mail of the account flows to a peer (C2), and so does this wait. */
static bool has_waited_for_uids(const struct keeper *k, const struct flight *p, int64_t now)
{
	const int64_t wait_ms = k->env->writer_patience_ms + KEEPER_UID_MS;

	return now - (p->extended_ms ? p->extended_ms : p->landed_ms) >= wait_ms &&
	       (now - k->extended_ms >= wait_ms || now - p->landed_ms >= KEEPER_COPY_MAX_MS);
}

static bool may_answer(struct keeper *k, struct flight *p, int64_t now)
{
	struct failure why;
	bool waits = false;
	enum fail f;

	if (!p->wait)
		return true; /* a first state, or a peer's: no client waits for copies or UIDs */
	if (!keeper_has_copies(k, p, now))
		return false;
	if (k->hold.has_begun && !k->hold.is_stalled && p->class == FAIL_NONE && !(p->op && p->op->kind == OP_DELIVER))
		return false; /* its client would not see the change */
	/* What a command brings in is told with its UIDs; nobody asks a delivery for them. */
	if (p->class != FAIL_NONE || !p->result.pending || !p->op || p->op->kind == OP_DELIVER || keeper_is_stray(k))
		return true;
	f = find_uids(k, p, &waits, &why);
	if (has_waited_for_uids(k, p, now))
		return true;
	if (f == FAIL_AGAIN) {
		if (!k->warming)
			keeper_warm_source(k);
		return false;
	}
	return f != FAIL_NONE || !waits;
}

static void keeper_answer_landed(struct keeper *k)
{
	int64_t now;

	if (k->answering || !k->landed.first)
		return;
	now = keeper_now_ms(k);
	k->answering = true;
	for (struct flight *p = k->landed.first, *next; p; p = next) {
		next = p->next;
		if (!may_answer(k, p, now))
			continue;
		flights_remove(&k->landed, p);
		answer_one(p);
	}
	k->answering = false;
	if (k->landed.first)
		keeper_wants_tick(k);
}

/* (R3) What is just as a peer told it, that peer tells its neighbours, too.  What this node joined with it, all are told at
 * once: nobody else may have made that join. */
static uint64_t told_by_others(const struct keeper *k, const struct flight *p)
{
	if (!p->theirs || !k->env->neighbours || !oid_equal(home_commit(p->theirs), home_commit(p->after)))
		return 0;
	return k->env->neighbours(k->env, p->slot);
}

static void leave_to_others(struct keeper *k, const struct flight *p)
{
	uint64_t slots = told_by_others(k, p);

	replica_leave(k->replica, slots, keeper_now_ms(k));
	if (!slots)
		return;
	k->leaves = true;
	keeper_wants_tick(k);
}

static void publish(struct keeper *k, struct flight *p)
{
	home_unref(&k->durable);
	k->durable = home_ref(p->after);
	k->failing = false;
	if (p->theirs)
		keeper_note_theirs(k, p->slot, p->theirs);
	leave_to_others(k, p);
	replica_durable(k->replica, p->position);
	if (p->theirs)
		keeper_ask_refused(k, p->slot);
	if (p->fetched) {
		k->fetched_flying = NULL;
		k->env->fill(k->env, k, p->slot, &p->fetched->commit, true);
	}
	k->has_missed_purge |= p->has_missed_purge;
	if (p->theirs)
		(void)keeper_note_unpurged(k, p->theirs);
	keeper_plan_thin_duty(k, p->theirs ? p->slot : PEERS_MAX);
	k->env->news(k->env, k);
	if (p->op && k->env->changed)
		k->env->changed(k->env, p->op);
	if (keeper_is_stray(k))
		k->env->stray(k->env, k);
}

/* As if it had not been applied yet. */
static void take_back(struct keeper *k, struct flight *p)
{
	struct flight *anew = mem_zalloc(sizeof(*anew));

	anew->keeper = k;
	anew->op = p->op;
	anew->wait = p->wait;
	p->op = NULL;
	flight_destroy(p);
	flights_append(&k->again, anew);
}

/* (K3) The store fails the changes that were built on `failed`, but never sees the ops that changed nothing or were
 * refused.  Their outcomes rest on the lost state too.  FAIL_AGAIN marks those that are applied again. */
static void fail_unchanged(struct keeper *k, const struct flight *failed)
{
	const bool is_for_mail =
		failed->class == FAIL_FULL && (failed->change->n_blobs > 0 || failed->change->only_with_mail);

	for (struct flight *p = k->flying.first; p && !p->change; p = p->next)
		if (p->op) {
			p->class = is_for_mail ? FAIL_AGAIN : failed->class;
			p->why = failed->why;
		}
}

static void land_oldest(struct keeper *k)
{
	struct flight *p = list_shift(&k->flying);

	k->n_flying--;
	if (p->class != FAIL_NONE && p->change)
		fail_unchanged(k, p);
	if (p->op && (p->change ? p->class == FAIL_FULL && p->change->only_with_mail : p->class == FAIL_AGAIN)) {
		take_back(k, p);
		k->falling = true;
		return;
	}
	flights_append(&k->landed, p);
	p->landed_ms = keeper_now_ms(k);
	keeper_note_landing(k, p);
	if (p->class == FAIL_NONE && p->change) {
		publish(k, p);
		return;
	}
	if (p->class != FAIL_NONE && p->change)
		k->falling = true;
	if (p->change && p->change->may_be_on_disk)
		keeper_note_refused(k, p->after);
	if (p->class != FAIL_NONE && p->theirs) {
		keeper_note_missed(k, p->slot);
		keeper_note_lacking(k, p->slot, home_commit(p->theirs));
	}
	if (p->class == FAIL_CONFLICT)
		k->stale = true;
	if (p->fetched) {
		k->fetched_flying = NULL;
		keeper_peer(k, p->slot)->filling = (struct oid){ { 0 } };
		k->env->fill(k->env, k, p->slot, &p->fetched->commit, false);
	}
	if (p->class != FAIL_NONE && !p->op && p->change) {
		if (!k->failing)
			log_say(LOG_ERROR, "change-failed", "user", k->user, "error", p->why.text, NULL);
		k->failing = true;
	}
}

/* All that flew is down: what was built on the failed change is forgotten, and peers are told again later. */
static void recover(struct keeper *k)
{
	k->falling = false;
	while (k->waiting.first) {
		k->waiting.first->from = NULL; /* pieces of it were made from a state that is gone */
		flights_append(&k->again, list_shift(&k->waiting));
	}
	while (k->again.first)
		flights_append(&k->waiting, list_shift(&k->again));
	k->retry_at = keeper_now_ms(k) + KEEPER_RETRY_MS;
	keeper_wants_tick(k);
	home_unref(&k->tip);
	home_unref(&k->settled);
	replica_cut(k->replica);
	if (!k->durable)
		return; /* the first state is made again then */
	k->tip = home_ref(k->durable);
	k->to_settle = false; /* again when the disk has had a rest: keeper_tick */
}

/* Lands what is known, oldest first. */
static void land(struct keeper *k)
{
	if (k->answering)
		return;
	k->answering = true;
	while (k->flying.first && k->flying.first->known)
		land_oldest(k);
	k->answering = false;
	if (k->falling && !k->flying.first)
		recover(k);
	keeper_answer_landed(k);
}

static void change_decided(struct task *t)
{
	struct change *c = (struct change *)((uint8_t *)t - offsetof(struct change, task));
	struct flight *p = c->owner;
	struct keeper *k = p->keeper;

	p->known = true;
	p->class = c->result;
	p->why = c->why;
	land(k);
	keeper_go_on(k);
}

/* Applying. -----------------------------------------------------------------------------------------------------------
 */

/* Sends it to the disk, if it changes anything; its answer comes after those before it. */
void flight_launch(struct keeper *k, struct flight *p)
{
	p->keeper = k;
	flights_append(&k->flying, p);
	k->n_flying++;
	p->position = replica_tip(k->replica);
	if (!p->change)
		return;
	change_move_ref(p->change, k->ref, k->tip ? home_commit(k->tip) : &(struct oid){ { 0 } },
			home_commit(p->after));
	p->change->frees |= p->fetched != NULL; /* a state that comes whole may have deleted anything */
	keeper_estimate_freed(k, p);
	home_unref(&k->tip);
	k->tip = home_ref(p->after);
	k->absent = k->is_elsewhere = false;
	k->to_settle = true;
	p->change->owner = p;
	p->change->task.run = change_decided;
	p->change->home = k->env->home;
	objstore_enqueue(k->env->store, p->change);
}

/* UIDs that others give to what is pending now will be at or past this one. */
static uint32_t uid_bound(struct keeper *k, const struct flight *p)
{
	struct mailbox *m;

	if (home_find_id(p->after, &k->source, &p->result.target, &m, NULL) != FAIL_NONE)
		return 1;
	return mailbox_info(m)->uidnext;
}

/* What the op made goes on the trail. */
static void note_step(struct keeper *k, struct flight *p)
{
	op_keep_asked(p->op, &p->result);
	if (p->op->kind == OP_IMPORT || p->op->kind == OP_STORE || p->op->kind == OP_REPLACE || p->op->n_pieces ||
	    p->op->steps || p->result.skips_numbers || !home_is_marked(k->tip))
		replica_jumped(k->replica, p->after); /* the wire format has no such op, or peers may make another commit of it */
	else
		replica_step(k->replica, p->after, p->op);
	op_release_parts(p->op);
	if (p->result.pending)
		p->uid_from = uid_bound(k, p);
	else if (!guid_is_none(&p->result.target))
		keeper_own_use(k, &p->result.target);
}

struct run_start keeper_run(struct keeper *k, const struct home *h)
{
	struct keeper_env *env = k->env;
	struct home_beginning user = { 0 };
	const struct view key = view_str(k->user);
	struct run_start start = run_start_of(env->store, h, key, env->user(env, key, &user) ? &user : NULL, env->lane);

	start.refused = keeper_refused(k);
	return start;
}

static bool keeps_deleted(const struct keeper *k)
{
	return keeper_retains_deleted(k) || keeper_must_keep_deleted(k);
}

/* Kinds whose result does not depend on chance travel without their seed. */
static void prepare(struct keeper *k, struct op *op)
{
	static const struct guid none;

	op->lane = k->env->lane;
	op->run = keeper_run(k, k->tip);
	op->run.shortens = keeper_may_shorten_runs(k);
	lane_set_unref(&op->reachable); /* it may be applied anew */
	op->reachable = lane_set_ref(k->env->reachable);
	switch (op->kind) {
	case OP_DELIVER:
	case OP_APPEND:
	case OP_COPY:
	case OP_CREATE:
	case OP_RENAME:
	case OP_UNDELETE:
	case OP_PURGE:
	case OP_IMPORT:
		if (guid_is_none(&op->seed))
			k->env->rng->fill(k->env->rng, op->seed.at, GUID_LEN);
		op->on |= op->kind == OP_PURGE;
		break;
	case OP_MOVE:
	case OP_EXPUNGE:
	case OP_DELETE:
		op->on = keeps_deleted(k);
		op->seed = none;
		break;
	case OP_REPLACE:
		op->on = keeps_deleted(k);
		k->env->rng->fill(k->env->rng, op->seed.at, GUID_LEN);
		break;
	default:
		op->seed = none;
	}
}

static void begin_pieces(struct keeper *k, struct flight *p)
{
	prepare(k, p->op);
	p->from = k->tip;
	p->making = change_create();
	p->applying = applying_create(k->tip, p->op, p->making, &p->result);
}

static enum fail apply_pieces(struct keeper *k, struct flight *p)
{
	struct fetched_source room;
	struct source *source = keeper_source(k, &room);
	enum fail f;

	do
		f = keeper_apply(k, p->applying, source, &p->after, &p->why);
	while (f == FAIL_AGAIN && k->source.n_missing == 0 && !keeper_is_late(k));
	return f;
}

static struct flight *flight_of(struct keeper *k, struct op *op, struct keeper_wait *w)
{
	struct flight *p = mem_zalloc(sizeof(*p));

	op->time = clock_unix_s(k->env->clock);
	op->author = view_str(k->user);
	op->node = k->env->node;
	p->keeper = k;
	p->op = op;
	p->wait = w;
	return p;
}

void keeper_put_first(struct keeper *k, struct op *op)
{
	struct flight *first = flight_of(k, op, NULL);

	first->next = k->waiting.first;
	k->waiting.first = first;
	if (!first->next)
		k->waiting.last = &first->next;
}

/* The next op; or one that must come before it for the sake of a thin node. */
static struct flight *next_waiting(struct keeper *k)
{
	struct flight *p = k->waiting.first;
	struct op *op;

	if (p->applying || p->op->kind == OP_FORMAT || p->op->kind == OP_FORGET)
		return p;
	op = keeper_thin_prelude(k, p);
	if (op)
		keeper_put_first(k, op);
	return k->waiting.first;
}

/* False: it must wait for the disk, or let others in. */
static bool apply_next(struct keeper *k)
{
	struct flight *p = next_waiting(k);

	if (p->applying && (p->from != k->tip || p->op->lane != k->env->lane))
		drop_pieces(p);
	if (!p->applying && keeper_parks(k, p)) {
		flights_append(&k->hold.parked, list_shift(&k->waiting));
		return true;
	}
	p->class = p->applying ? FAIL_NONE : keeper_await_seal(k, p);
	if (p->class == FAIL_NONE && !p->applying && keeper_thread_messages(k, p))
		return false;
	if (p->class == FAIL_NONE && !p->applying)
		p->class = keeper_prepare_forms(k, p);
	if (!p->applying)
		keeper_spare_retained(k, p->op);
	if (p->class == FAIL_AGAIN || (!p->applying && keeper_spare_unseen(k, p)))
		return false;
	if (p->class == FAIL_NONE && !p->applying)
		p->class = keeper_follow_uids(k, p);
	if (p->class == FAIL_NONE && !p->applying)
		begin_pieces(k, p);
	if (p->class == FAIL_NONE)
		p->class = apply_pieces(k, p);
	if (p->class == FAIL_AGAIN) {
		keeper_warm_source(k);
		return false;
	}
	list_shift(&k->waiting);
	p->has_result = p->class == FAIL_NONE;
	if (p->has_result)
		keeper_report_old_uids(p);
	if (p->has_result && p->result.changed) {
		p->change = p->making;
		p->making = NULL;
		note_step(k, p);
	} else {
		p->known = true; /* but not told before those that fly (K1) */
	}
	drop_pieces(p);
	flight_launch(k, p);
	if (!k->waiting.first || !keeper_is_late(k))
		return true;
	keeper_warm_source(k);
	return false;
}

/* The first state follows from the directory, so that all nodes make the same. */
static void make_first(struct keeper *k)
{
	struct flight *p;
	struct home_beginning from;

	k->absent = !k->env->user(k->env, view_str(k->user), &from);
	k->is_elsewhere = k->absent ? k->env->standing.left : !keeper_may_create(k);
	k->absent |= k->is_elsewhere;
	if (k->absent)
		return;
	p = mem_zalloc(sizeof(*p));
	p->change = change_create();
	home_first(view_str(k->user), &from, &p->after, p->change);
	replica_begin(k->replica, p->after);
	flight_launch(k, p);
}

/* Whoever waits for the ref to be read again has nothing on the trail that counts. */
static void begin_at(struct keeper *k, struct home *h)
{
	home_unref(&k->tip);
	home_unref(&k->durable);
	k->durable = h;
	k->absent = k->is_elsewhere = false;
	k->tip = home_ref(h);
	k->to_settle = true;
	home_unref(&k->settled);
	replica_begin(k->replica, h);
	keeper_plan_thin_duty(k, PEERS_MAX);
	k->env->news(k->env, k);
}

static void read_state(struct keeper *k)
{
	struct oid commit;
	struct home *h = NULL;
	enum fail f;

	if (!keeper_read_released(k))
		return;
	if (!objstore_ref(k->env->store, k->ref, &commit)) {
		k->stale = k->readers.has_uids = false;
		home_unref(&k->tip);
		home_unref(&k->durable);
		make_first(k);
		return;
	}
	f = home_load(&k->source, &commit, &h, &k->trouble);
	if (f == FAIL_AGAIN) {
		keeper_warm_source(k);
		return;
	}
	k->stale = false;
	k->troubled = f != FAIL_NONE;
	if (k->troubled) {
		k->trouble_ends = keeper_now_ms(k) + KEEPER_TROUBLE_MS;
		log_say(LOG_ERROR, "user-unreadable", "user", k->user, "error", k->trouble.text, NULL);
		k->env->news(k->env, k);
		return;
	}
	begin_at(k, h);
}

/* A user whose mail cannot be read, or of whom nobody knows: every op says so. */
static void refuse_all(struct keeper *k)
{
	while (k->waiting.first) {
		struct flight *p = list_shift(&k->waiting);

		if (k->troubled || (keeper_trouble(k) && !k->env->standing.left))
			p->why = *keeper_trouble(k);
		else if (standing_check(&k->env->standing, &p->why) != FAIL_LATER)
			(void)fail_with(&p->why, FAIL_NOTFOUND, "there is no user %s", k->user);
		p->class = p->why.class;
		p->known = true;
		flight_launch(k, p);
	}
}

static void run_answers(struct task *t)
{
	struct keeper *k = (struct keeper *)((uint8_t *)t - offsetof(struct keeper, answers));

	k->answers_posted = false;
	land(k);
	keeper_go_on(k);
}

void keeper_go_on_later(struct keeper *k)
{
	if (k->answers_posted)
		return;
	k->answers_posted = true;
	k->answers.run = run_answers;
	runq_post(k->env->home, &k->answers);
}

/* A node that has just begun gives nothing that it may have given before it was set back: see membership.h. */
static bool may_apply_own(const struct keeper *k)
{
	return standing_check(&k->env->standing, NULL) == FAIL_NONE && !(k->env->young && (k->missed || keeper_is_behind(k))) &&
	       !keeper_is_returning(k) && !keeper_awaits_holder(k);
}

static bool may_apply(const struct keeper *k)
{
	return k->tip && !k->stale && !k->warming && !k->falling && k->n_flying < KEEPER_FLIGHT_MAX;
}

/* In a home that is not shared the founder gives UIDs at once.  A node alone is that, unless others were before it. */
static bool may_have_pending(const struct keeper *k)
{
	return !k->env->alone || home_is_shared(k->tip) || k->env->others;
}

/* What peers told would have an op begin anew of which pieces are done. */
static bool is_amid_op(const struct keeper *k)
{
	return k->waiting.first && (k->waiting.first->applying || k->waiting.first->sparing) && may_apply_own(k);
}

void keeper_go_on(struct keeper *k)
{
	if (k->going || k->env->is_stopped)
		return;
	k->going = true;
	k->turn_began = keeper_now_ms(k);
	if (k->reachable != k->env->reachable) { /* a writer may have gone, or have come */
		lane_set_unref(&k->reachable);
		k->reachable = lane_set_ref(k->env->reachable);
		k->to_settle = k->tip != NULL;
	}
	k->troubled = k->troubled && keeper_now_ms(k) < k->trouble_ends;
	if (!k->warming && !k->falling && !k->troubled && !k->flying.first && (k->stale || (!k->tip && !k->retry_at)))
		read_state(k);
	keeper_check_hold(k);
	if (keeper_trouble(k) || k->absent || standing_check(&k->env->standing, NULL) == FAIL_LATER)
		refuse_all(k);
	while ((may_apply(k) || (k->absent && !k->warming)) && k->incoming && !is_amid_op(k) && keeper_take_in(k))
		;
	if (k->thin_duty_at && may_apply(k) && may_apply_own(k) && !k->waiting.first && !k->flying.first)
		keeper_do_thin_duty(k);
	while (may_apply(k) && k->waiting.first && may_apply_own(k) && apply_next(k))
		;
	while (may_apply(k) && k->to_settle && may_have_pending(k) && may_apply_own(k)) {
		keeper_settle(k);
		while (may_apply(k) && k->waiting.first && apply_next(k))
			;
	}
	k->going = false;
	if (k->waiting.first)
		keeper_probe_holders(k);
	if (keeper_awaits_holder(k))
		keeper_wants_tick(k);
	keeper_next_fetch(k);
	keeper_check_readers(k);
	if (k->flying.first && k->flying.first->known)
		keeper_go_on_later(k);
	if (!k->warming)
		keeper_answer_landed(k);
	keeper_check_background(k);
}

void keeper_submit(struct keeper *k, struct op *op, struct keeper_wait *w)
{
	struct flight *p = flight_of(k, op, w);

	if (w)
		keeper_hurry(k);
	flights_append(&k->waiting, p);
	keeper_seal_ahead(k, p);
	keeper_go_on(k);
}
