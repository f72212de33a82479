/* replicate/keeper_rollback.c - notices changes in this node's own name that it lacks: it was rolled back, or a clone
 * of it is running (docs/internals/replication.md, "Rollbacks and clones"). */
#include "replicate/keeper_state.h"

#include "lib/base/log.h"
#include "mailbox/safeguard/safeguard.h"
#include "mailbox/seal/seal_progress.h"
#include "objstore/promise.h"
#include "objstore/run.h"

#include "lib/base/banned.h"

#define RETAINED_S 3600 /* for which retained mail is not forgotten, even for want of space; ours */

/* What a peer's state has in this node's name, and ours lacks. */
struct lost_changes {
	struct taking *taking;
	uint32_t floor;     /* of the current run */
	struct lanes lanes; /* our current or former lanes that have such changes */
	uint64_t run;       /* the newest that made some; 0: none is known */
	bool shares_run;    /* some are of our own run, so a merge may take them for ours */
	bool lacks_run;     /* some have no run, with the same effect */
	bool reaches_floor; /* some have a clock or a UID that the current run may assign again */
};

static void look_at_uids(struct lost_changes *l, const struct mailbox *theirs, const struct mailbox *ours,
			 uint32_t lane)
{
	const struct keeper *k = l->taking->keeper;
	const uint32_t top = mailbox_uidtop(theirs, lane);

	if (top <= mailbox_uidtop_most(ours, lane) || top < home_gone(k->tip))
		return;
	lanes_set(&l->lanes, lane, 1);
	l->reaches_floor |= lane == k->env->lane && top >= run_floor_in_lane(l->floor, lane);
}

static void look_at_runs(struct lost_changes *l)
{
	const struct keeper *k = l->taking->keeper;
	const struct store_run run = objstore_run(k->env->store);
	struct runs *lacking = runs_lacking(home_past(k->tip), home_past(l->taking->theirs));

	for (unsigned i = 0; lacking && i < lacking->n; i++) {
		const struct run_range *r = &lacking->at[i];

		if (r->lane != k->env->lane && !lane_set_has(k->env->used, r->lane))
			continue;
		lanes_set(&l->lanes, r->lane, 1);
		l->run = r->id > l->run ? r->id : l->run;
		l->lacks_run |= r->id == 0;
		l->shares_run |= run_has_id(&run, r->id) || run_ids_are_twins(run.twin, r->id);
		l->reaches_floor |= r->lane == k->env->lane && r->last >= l->floor;
	}
	runs_unref(&lacking);
}

static void look_at_mailbox(void *ctx, struct mailbox *theirs)
{
	struct lost_changes *l = ctx;
	const struct keeper *k = l->taking->keeper;
	struct mailbox *ours;

	if (home_find_id(k->tip, l->taking->source, &mailbox_info(theirs)->id, &ours, NULL) != FAIL_NONE)
		return;
	look_at_uids(l, theirs, ours, k->env->lane);
	for (unsigned i = 0; k->env->used && i < k->env->used->n; i++)
		look_at_uids(l, theirs, ours, k->env->used->at[i]);
}

/* Each new lane halves this node's share of the UIDs, so it takes one only where the runs and the floor do not suffice,
 * or where the lost changes may say that it has erased plaintext which its disk has again.
 * A limited peer never costs this node its lane, since it could take all lanes away one by one.  So it is believed only
 * as far as the runs make a merge safe without a new lane.  After the first account reveals a rollback our lane may
 * change, so former lanes are checked as well. */
enum fail keeper_check_rollback(struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct keeper_env *env = k->env;
	struct lost_changes l = { .taking = t };
	bool ours, is_ambiguous, is_believed, needs_lane;
	enum fail f;

	if (!home_is_shared(t->theirs) || keeper_is_returning(k) || env->is_lane_contested)
		return FAIL_NONE;
	l.floor = keeper_run(k, k->tip).floor;
	f = home_changed(t->theirs, k->tip, WITH_COLLECTIONS, t->source, look_at_mailbox, &l, why);
	if (f == FAIL_NONE)
		look_at_runs(&l);
	is_ambiguous = l.shares_run || l.lacks_run || l.run == 0;
	ours = lanes_get(&l.lanes, env->lane);
	is_believed = ours && env->trusts(env, t->slot);
	needs_lane = is_believed && (is_ambiguous || l.reaches_floor || !seal_erasures_are_equal(k->tip, t->theirs));
	if (f == FAIL_NONE && ours && !is_believed && is_ambiguous)
		f = fail_with(why, FAIL_REFUSED, "it contains changes in lane %u, which belongs to this node",
			      env->lane);
	/* Clones would trade lanes for ever. */
	if (f == FAIL_NONE && l.lanes.n > 0 && !objstore_note_other_run(env->store, l.run) && needs_lane)
		env->lane_lost(env, k);
	lanes_finish(&l.lanes);
	return f;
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

static struct safeguard safeguard_against_member(struct taking *t, struct home *after)
{
	struct keeper *k = t->keeper;
	struct safeguard by = keeper_safeguard(t, after);

	by.seed = guid_derive(&by.seed, by.lane); /* several servers may amend the same state */
	/* Deleted mail needs its body, which only the servers are sure to have. */
	by.retains_doubtful[0] = !k->env->limited && !objstore_is_promisor(k->env->store);
	by.retains_doubtful[1] = by.retains_doubtful[0] && !(k->env->thin_links >> t->slot & 1);
	by.earlier[0] = t->fetched ? t->fetched->held : *home_commit(t->base);
	if (keeper_peer(k, t->slot)->theirs)
		by.earlier[1] = *home_commit(keeper_peer(k, t->slot)->theirs);
	if (t->fetched && t->fetched->lacks_bodies)
		by.bodies = t->fetched->bodies_first ? PEER_BODIES_STORED : PEER_BODIES_UNKNOWN;
	return by;
}

static enum fail check_may_retain(struct taking *t, const struct safeguard *by, const struct safeguard_report *report,
				  const struct home *amended, struct failure *why)
{
	struct keeper *k = t->keeper;

	if (report->bodiless > 0 && by->bodies == PEER_BODIES_UNKNOWN) {
		keeper_peer(k, t->slot)->repeated = t->fetched->commit;
		return fail_with(why, FAIL_LATER, "it has mail that must be retained, whose bodies are fetched first");
	}
	if (!amended)
		return FAIL_NONE;
	keeper_ask_again_later(k); /* the peer is told the amendment then, or asked for its state again */
	if (standing_check(&k->env->standing, NULL) == FAIL_NONE)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "it lacks mail that must be retained, and this node cannot make changes now");
}

enum fail keeper_retain_untraced(struct taking *t, struct home *after, struct home **amended, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct safeguard_report report = { 0 };
	struct lost_changes own = { .taking = t };
	struct safeguard by;
	enum fail f;

	if (!is_custodian(t))
		return FAIL_NONE;
	look_at_runs(&own);
	by = safeguard_against_member(t, after);
	if (own.shares_run)
		by.resumed = own.lanes;
	f = home_retain_untraced(k->tip, after, &by, t->source, amended, t->change, &report, why);
	if (f == FAIL_NONE)
		f = check_may_retain(t, &by, &report, *amended, why);
	if (f == FAIL_NONE)
		verdicts_log(&report.verdicts, k->user);
	else
		home_unref(amended);
	/* Mail also leaves without a trace on an ordinary day, so only a proved rollback raises the alarm. */
	if (*amended && (report.returned > 0 || (report.retained > 0 && own.lanes.n > 0)))
		keeper_report_untraced(k, report.returned, report.retained);
	lanes_finish(&own.lanes);
	safeguard_report_finish(&report);
	return f;
}
