/* replicate/keeper_rollback.c - notices changes in this node's own name that it lacks: it was rolled back, or a clone
 * of it is running (docs/internals/replication.md, "Rollbacks and clones"). */
#include "replicate/keeper_state.h"

#include "lib/base/log.h"
#include "mailbox/safeguard/safeguard.h"
#include "mailbox/table.h"
#include "objstore/promise.h"
#include "objstore/run.h"
#include "replicate/step_bodies.h"

#include "lib/base/banned.h"

#define RETAINED_S 3600 /* for which retained mail is not forgotten, even for want of space; ours */

struct looking {
	struct taking *taking;
	struct lanes used; /* our current or former lanes in which the peer has changes unknown here */
	uint64_t run;      /* the newest that made such changes; 0: none is known */
	bool is_ambiguous; /* some share their run with ours, or have none: a merge may take them for ours */
	bool waits;        /* for the disk */
};

/* Looks in our current state for the messages or the record that `op` has added.  FAIL_NOTFOUND: not all are there. */
static enum fail find_added(struct keeper *k, struct source *s, const struct op *op)
{
	struct record *r = NULL;
	struct mailbox *m;
	uint32_t uid;
	enum fail f;

	if (op->kind == OP_RECORD) {
		f = home_read_record(k->tip, s, op->target, op->name, &r, NULL);
		record_unref(&r);
		return f;
	}
	f = home_find(k->tip, s, op->name, &m, NULL);
	if (f == FAIL_NOTFOUND)
		f = home_find(k->tip, s, VIEW("INBOX"), &m, NULL);
	for (unsigned i = 0; i < op->n_messages && f == FAIL_NONE; i++) {
		const struct guid guid = guid_derive(&op->seed, i);

		f = mailbox_uid_of(m, s, &guid, 1, &uid, NULL);
	}
	return f;
}

/* True if the op adds mail, or has a sealed user's queued mail erased later. */
static bool must_not_be_lost(const struct op *op)
{
	if (op->kind == OP_RECORD)
		return op->n_messages > 0 || view_equal(op->target, TRANSIENT_TABLE);
	return op->kind == OP_DELIVER || op->kind == OP_APPEND;
}

/* Mail that this node has moved, deleted or sent since is left out. */
static void note_unheard(void *ctx, struct op *op)
{
	struct looking *l = ctx;
	struct keeper *k = l->taking->keeper;
	enum fail f;

	if (!must_not_be_lost(op) || !lanes_get(&l->used, op->lane))
		return;
	f = find_added(k, l->taking->source, op);
	l->waits |= f == FAIL_AGAIN;
	if (f == FAIL_NOTFOUND)
		return;
	k->unheard = mem_grow(k->unheard, k->n_unheard + 1, sizeof(k->unheard[0]));
	k->unheard[k->n_unheard++] = op_ref(op);
}

/* Gives those ops the bytes that the trail does not keep.  An op whose bytes are gone, as on a thin node, is dropped.
 */
static enum fail read_unheard(struct taking *t)
{
	struct keeper *k = t->keeper;
	unsigned n = 0;
	bool waits = false;

	for (unsigned i = 0; i < k->n_unheard; i++) {
		struct op *named = k->unheard[i];
		const enum fail f = step_read_bodies(named, t->source, &k->unheard[n], NULL);

		n += f == FAIL_NONE;
		waits |= f == FAIL_AGAIN;
		op_unref(&named);
	}
	k->n_unheard = n;
	return waits ? FAIL_AGAIN : FAIL_NONE;
}

static void look_at_uids(struct looking *l, const struct mailbox *theirs, const struct mailbox *ours, uint32_t lane)
{
	uint32_t top = mailbox_uidtop(theirs, lane);

	if (top > mailbox_uidtop_most(ours, lane) && top >= home_gone(l->taking->keeper->tip))
		lanes_set(&l->used, lane, 1);
}

static void look_at_runs(struct looking *l)
{
	const struct keeper *k = l->taking->keeper;
	const struct store_run run = objstore_run(k->env->store);
	struct runs *lacking = runs_lacking(home_past(k->tip), home_past(l->taking->theirs));

	for (unsigned i = 0; lacking && i < lacking->n; i++) {
		const struct run_range *r = &lacking->at[i];

		if (r->lane != k->env->lane && !lane_set_has(k->env->used, r->lane))
			continue;
		lanes_set(&l->used, r->lane, 1);
		l->run = r->id > l->run ? r->id : l->run;
		l->is_ambiguous |= r->id == 0 || run_has_id(&run, r->id) || run_ids_are_twins(run.twin, r->id);
	}
	runs_unref(&lacking);
}

static void look_at_mailbox(void *ctx, struct mailbox *theirs)
{
	struct looking *l = ctx;
	const struct keeper *k = l->taking->keeper;
	struct mailbox *ours;

	if (home_find_id(k->tip, l->taking->source, &mailbox_info(theirs)->id, &ours, NULL) != FAIL_NONE)
		return;
	look_at_uids(l, theirs, ours, k->env->lane);
	for (unsigned i = 0; k->env->used && i < k->env->used->n; i++)
		look_at_uids(l, theirs, ours, k->env->used->at[i]);
}

void keeper_forget_unheard(struct keeper *k)
{
	while (k->n_unheard)
		op_unref(&k->unheard[--k->n_unheard]);
	mem_free(k->unheard);
	k->unheard = NULL;
}

/* A limited peer never costs this node its lane, since it could take all lanes away one by one.  So it is believed only
 * as far as the runs make a merge safe without a new lane.  After the first account reveals a rollback our lane
 * changes, so former lanes are checked as well. */
enum fail keeper_check_rollback(struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct keeper_env *env = k->env;
	struct looking l = { .taking = t };
	bool ours, is_believed;
	enum fail f;

	if (!home_is_shared(t->theirs) || keeper_is_returning(k) || env->is_lane_contested)
		return FAIL_NONE;
	f = home_changed(t->theirs, k->tip, WITH_COLLECTIONS, t->source, look_at_mailbox, &l, why);
	if (f == FAIL_NONE)
		look_at_runs(&l);
	l.is_ambiguous |= l.run == 0;
	ours = lanes_get(&l.used, env->lane);
	is_believed = ours && (env->standing.laneless || env->trusts(env, t->slot));
	if (f == FAIL_NONE && ours && !is_believed && l.is_ambiguous)
		f = fail_with(why, FAIL_REFUSED, "it contains changes in lane %u, which belongs to this node",
			      env->lane);
	if (f == FAIL_NONE && l.used.n) {
		keeper_forget_unheard(k); /* this may be a retry after a disk read */
		if (l.is_ambiguous)
			replica_each_unheard(k->replica, note_unheard, &l);
		f = l.waits ? FAIL_AGAIN : read_unheard(t);
		if (!objstore_note_other_run(env->store, l.run) && is_believed) /* clones would trade lanes for ever */
			env->lane_lost(env, k);
	}
	lanes_finish(&l.used);
	return f;
}

static struct op *repeat(const struct op *op)
{
	struct op *again;

	if (op->kind == OP_RECORD) {
		again = op_create_record(op->target, op->name, op->edits);
		again->attaches_mail = op->attaches_mail;
	} else {
		again = op_create(OP_DELIVER);
		again->name = arena_copy(&again->arena, op->name.len ? op->name : VIEW("INBOX"));
	}
	again->note = arena_copy(&again->arena, op->note);
	again->seed = op->seed;
	for (unsigned n = 0; n < op->n_messages; n++)
		step_add_message(again, &op->messages[n]);
	return again;
}

/* Without a run of its own, mail that this node accepted after a rollback has stamps that the peer had seen, so the
 * merge dropped it as if it had been deleted there (J1).  It now gets the new lane. */
void keeper_bring_again(struct taking *t)
{
	struct keeper *k = t->keeper;

	for (unsigned i = 0; i < k->n_unheard; i++)
		if (find_added(k, t->source, k->unheard[i]) != FAIL_NONE)
			keeper_submit(k, repeat(k->unheard[i]), NULL);
}

bool keeper_may_shorten_runs(const struct keeper *k)
{
	const struct directory *d = k->env->directory;
	unsigned holders = 0, in_step = 0;
	struct directory_node n;

	if (!runs_are_long(home_past(k->tip).runs) || keeper_is_behind(k) || k->missed)
		return false;
	for (size_t i = 0; d && i < directory_count(d, DIRECTORY_NODES); i++)
		holders += directory_node_at(d, i, &n) && !node_id_equal(&n.id, &k->env->me) &&
			   directory_holds(d, &n.id, view_str(k->user));
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		in_step += keeper_is_at(k, slot) && !replica_is_muted(k->replica, slot);
	return in_step >= holders;
}

/* The second line of defence. -------------------------------------------------------------------------------------- */

/* A node that does not hold the account, or is on its way out, leaves that to the others. */
static bool is_custodian(const struct taking *t)
{
	struct keeper *k = t->keeper;
	struct keeper_env *env = k->env;

	return k->tip && env->trusts(env, t->slot) && !k->is_elsewhere && !keeper_is_returning(k) &&
	       !env->standing.left && !env->standing.leaving && !env->standing.removed;
}

void keeper_report_untraced(struct keeper *k, unsigned returned, unsigned retained)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "mail-retained");
	log_text(&line, "user", k->user);
	log_number(&line, "returned", returned);
	log_number(&line, "deleted", retained);
	log_text(&line, "meaning", "a node lacked these messages and had no record of a deletion, as after a rollback");
	if (retained > 0)
		log_text(&line, "remedy", "posthorn undelete");
	log_end(&line);
	objstore_note_retained(k->env->store);
}

/* An op that was already waiting would remove the mail before a peer or the administrator has seen it. */
void keeper_spare_retained(const struct keeper *k, struct op *op)
{
	int64_t spared_from;

	if (op->kind != OP_FORGET || !k->env->keeps_deleted)
		return;
	spared_from = clock_unix_s(k->env->clock) - RETAINED_S;
	if (objstore_other_runs(k->env->store).retained_s > spared_from && op->before > spared_from)
		op->before = spared_from;
}

enum fail keeper_retain_untraced(struct taking *t, struct home *after, struct home **amended, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct safeguard_report report = { 0 };
	struct looking own = { .taking = t };
	struct oid_set brought_again;
	struct safeguard by;
	enum fail f;

	if (!is_custodian(t))
		return FAIL_NONE;
	oid_set_init(&brought_again, 0); /* a few messages of our own */
	for (unsigned i = 0; i < k->n_unheard; i++)
		for (unsigned n = 0; n < k->unheard[i]->n_messages; n++)
			(void)oid_set_add(&brought_again, &k->unheard[i]->messages[n].blob->id, NULL);
	by = keeper_safeguard(t, after);
	by.seed = guid_derive(&by.seed, by.lane); /* several servers may amend the same state */
	/* Deleted mail needs its body, which only the servers are sure to have. */
	by.retains_doubtful[0] = !k->env->limited && !objstore_is_promisor(k->env->store);
	by.retains_doubtful[1] = by.retains_doubtful[0] && !(k->env->thin_links >> t->slot & 1);
	by.earlier[0] = t->fetched ? t->fetched->held : *home_commit(t->base);
	if (keeper_peer(k, t->slot)->theirs)
		by.earlier[1] = *home_commit(keeper_peer(k, t->slot)->theirs);
	if (t->fetched && t->fetched->lacks_bodies)
		by.bodies = t->fetched->bodies_first ? PEER_BODIES_STORED : PEER_BODIES_UNKNOWN;
	by.spared = &brought_again;
	look_at_runs(&own);
	by.rolled_back = own.used;
	f = home_retain_untraced(k->tip, after, &by, t->source, amended, t->change, &report, why);
	lanes_finish(&own.used);
	oid_set_finish(&brought_again);
	if (f == FAIL_NONE && report.bodiless > 0 && by.bodies == PEER_BODIES_UNKNOWN) {
		keeper_peer(k, t->slot)->repeated = t->fetched->commit;
		home_unref(amended);
		return fail_with(why, FAIL_LATER, "it has mail that must be retained, whose bodies are fetched first");
	}
	if (f != FAIL_NONE || !*amended)
		return f;
	keeper_ask_again_later(k); /* the peer is told the amendment then, or asked for its state again */
	if (standing_check(&k->env->standing, NULL) == FAIL_NONE) {
		keeper_report_untraced(k, report.returned, report.retained);
		return FAIL_NONE;
	}
	home_unref(amended);
	return fail_with(why, FAIL_LATER, "it lacks mail that must be retained, and this node cannot make changes now");
}
