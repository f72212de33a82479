/* replicate/keeper_limited.c - what an account actor accepts from limited peers (docs/internals/replication.md,
 * "Limited nodes").  The rules are in mailbox/safeguard/safeguard.h; this file decides when they apply, and when a
 * state must wait. */
#include "replicate/keeper_limited.h"

#include "lib/base/log.h"
#include "mailbox/purges.h"
#include "mailbox/safeguard/safeguard.h"
#include "mailbox/seal/seal.h"
#include "objstore/promise.h"
#include "objstore/run.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

#define POSTPONED_MS 5000   /* a shorter wait is normal while servers exchange changes; ours */
#define HAND_OVER_MS 120000 /* within which a linked full member has offered what it still has; ours */

/* Steps. ----------------------------------------------------------------------------------------------------------- */

static bool sets_attachment(struct view edits)
{
	while (edits.len > 0)
		if (view_starts(view_cut(&edits, '\n'), VIEW("+blob ")))
			return true;
	return false;
}

/* Steps are forwarded, so no state between them may have a purge, or other keys.  An id without its bytes is checked
 * by a fetch. */
bool keeper_may_replay(const struct keeper *k, unsigned slot, const struct op *op)
{
	if (k->env->trusts(k->env, slot))
		return true;
	for (unsigned i = 0; i < op->n_messages; i++)
		if (op->messages[i].promised)
			return false;
	if (op->kind == OP_RECORD)
		return !view_equal(op->target, PURGES_TABLE) && !view_equal(op->target, ERASED_TABLE) &&
		       !view_equal(op->target, SEAL_TABLE) && !sets_attachment(op->edits);
	return op->kind != OP_PURGE && !(op->kind == OP_SETTING && view_equal(op->name, PURGE_LEVEL_KEY));
}

/* Waiting. --------------------------------------------------------------------------------------------------------- */

struct postponed {
	struct lanes seen; /* of the state; it is no longer postponed once ours covers that, by whichever peer */
	int64_t since_ms;  /* monotonic */
	int64_t linked_ms; /* since when all full members have been linked during the wait; 0: one is not */
	struct failure why;
};

static bool is_postponed(const struct keeper *k, const struct postponed *p)
{
	return p && !(k->tip && lanes_cover(home_seen(k->tip), &p->seen));
}

/* True if a full member is not linked.  A member that has never linked does not count: it may never run. */
static bool misses_server(const struct taking *t)
{
	struct keeper_env *env = t->keeper->env;

	return env->misses_member(env, MEMBER_JOINED);
}

/* True if all full members have been linked for so long during the wait that each has offered what it has.  That
 * includes its directory, which says whether a new member has linked with it. */
static bool has_heard_all(const struct taking *t)
{
	struct keeper *k = t->keeper;
	const struct postponed *p = keeper_peer(k, t->slot)->postponed;

	return is_postponed(k, p) && p->linked_ms != 0 && keeper_now_ms(k) - p->linked_ms >= HAND_OVER_MS;
}

/* True if every linked full member has our state, and has announced no other. */
static bool is_level_with_servers(const struct taking *t)
{
	struct keeper *k = t->keeper;
	uint64_t changes, bytes;

	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (replica_is_up(k->replica, slot) && k->env->trusts(k->env, slot) &&
		    !(replica_has(k->replica, slot, replica_tip(k->replica)) &&
		      replica_behind(k->replica, slot, &changes, &bytes)))
			return false;
	return true;
}

/* True if changes of that lane may still come from another member.  A full member cannot send its own changes if it was
 * rolled back, or has handed the account to a holder that has lost them, so it is not awaited for ever.  A dropped
 * message returns if a node has it after all. */
static bool awaits_changes(const struct taking *t, uint32_t lane, bool from_full)
{
	struct keeper *k = t->keeper;
	const bool is_stray = keeper_is_stray_lane(k, lane);

	if (!k->env->awaits_lane(k->env, t->slot, lane, from_full))
		return false;
	if (k->env->limited || misses_server(t) || !(is_stray || k->env->awaits_lane(k->env, t->slot, lane, true)))
		return true;
	if (has_heard_all(t) && (is_stray || is_level_with_servers(t)))
		return false;
	keeper_ask_again_later(k);
	return true;
}

static bool awaits_server(void *taking, uint32_t lane)
{
	return awaits_changes(taking, lane, true);
}

/* True if another peer has announced a state that is not integrated yet. */
static bool awaits_other_peer(const struct taking *t)
{
	const struct keeper *k = t->keeper;

	for (unsigned i = 0; i < k->n_peers; i++)
		if (k->peers[i].slot != t->slot && keeper_peer_is_ahead(&k->peers[i]))
			return true;
	for (const struct incoming *i = k->incoming; i; i = i->next)
		if (i->slot != t->slot)
			return true;
	return k->fetching && k->fetching_slot != t->slot;
}

/* True if the state has changes that may yet come from another node, with their bodies. */
static bool relays_changes(const struct taking *t, bool of_full_members)
{
	struct keeper *k = t->keeper;
	const struct lanes *theirs = home_seen(t->theirs);

	for (unsigned i = 0; i < theirs->n; i++)
		if (theirs->at[i].number > lanes_get(home_seen(k->tip), theirs->at[i].lane) &&
		    awaits_changes(t, theirs->at[i].lane, of_full_members))
			return true;
	return false;
}

/* Messages are dropped only by a server, and only once no other node can supply them. */
static enum fail check_may_drop(const struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;

	if (!k->tip || k->env->limited || relays_changes(t, false))
		return fail_with(why, FAIL_LATER, "it names messages that the peer lacks; another node may send them");
	if (oid_equal(home_commit(k->tip), &t->fetched->held) && !awaits_other_peer(t))
		return FAIL_NONE;
	keeper_ask_again_later(k);
	return fail_with(why, FAIL_LATER, "it names messages that the peer lacks, and that may have arrived since");
}

/* A thin node drops the bodies of its own messages once any server has them (H1), and its state does not show that.
 * So a message is given up only when all other servers are known to have nothing that this one lacks. */
static enum fail check_no_server_has_them(const struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;

	if (misses_server(t)) /* keeper_link_up asks the peer again */
		return fail_with(why, FAIL_LATER,
				 "it names messages that the peer lacks; a server that is not connected may have them");
	if (is_level_with_servers(t) && (has_heard_all(t) || !k->env->misses_member(k->env, MEMBER_JOINING)))
		return FAIL_NONE;
	keeper_ask_again_later(k); /* the servers too */
	return fail_with(why, FAIL_LATER, "it names messages that the peer lacks; another server may have them");
}

static enum fail check_may_amend(const struct taking *t, const struct safeguard_report *report, struct failure *why)
{
	struct keeper *k = t->keeper;
	enum fail f = report->dropped.n > 0 ? check_no_server_has_them(t, why) : FAIL_NONE;

	if (f != FAIL_NONE)
		return f;
	if ((report->seal_changes > 0 || report->resealed > 0) && relays_changes(t, true))
		return fail_with(why, FAIL_LATER,
				 "it changes keys or sealed mail, which is accepted only from a server");
	/* A server may have forgotten that mail, and a thin node would bring it back without its bodies.  For deleted
	 * mail, this node's own receipt has allowed that (T1). */
	if (objstore_is_promisor(k->env->store) &&
	    (report->revived > 0 || (report->retained > 0 && relays_changes(t, true))))
		return fail_with(why, FAIL_LATER, "it lacks mail that a server may have forgotten");
	keeper_ask_again_later(k); /* the peer is told the amendment then, or asked for its state again */
	if (standing_check(&k->env->standing, NULL) == FAIL_NONE && !(k->env->young && awaits_other_peer(t)))
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "it must be amended, and this node cannot make changes now");
}

/* Status. ---------------------------------------------------------------------------------------------------------- */

void postponed_destroy(struct postponed **p)
{
	if (*p)
		lanes_finish(&(*p)->seen);
	mem_free(*p);
	*p = NULL;
}

static void note_postponed(const struct taking *t, const struct failure *why)
{
	struct keeper *k = t->keeper;
	struct postponed **at = &keeper_peer(k, t->slot)->postponed;
	int64_t since_ms = is_postponed(k, *at) ? (*at)->since_ms : keeper_now_ms(k);
	int64_t linked_ms = is_postponed(k, *at) && (*at)->linked_ms ? (*at)->linked_ms : keeper_now_ms(k);

	postponed_destroy(at);
	*at = mem_zalloc(sizeof(**at));
	(*at)->since_ms = since_ms;
	(*at)->linked_ms = misses_server(t) ? 0 : linked_ms;
	(*at)->why = *why;
	lanes_raise(&(*at)->seen, home_seen(t->theirs));
}

bool keeper_has_postponed(const struct keeper *k)
{
	for (unsigned i = 0; i < k->n_peers; i++)
		if (is_postponed(k, k->peers[i].postponed))
			return true;
	return false;
}

/* Other users' laptops get the text too, in the node's report, and a refusal may name a mailbox. */
const char *keeper_why_postponed(const struct keeper *k, unsigned slot)
{
	for (unsigned i = 0; i < k->n_peers; i++) {
		const struct postponed *p = k->peers[i].postponed;

		if (k->peers[i].slot == slot && is_postponed(k, p) && keeper_now_ms(k) - p->since_ms >= POSTPONED_MS)
			return p->why.class == FAIL_LATER ? p->why.text
							  : "it is invalid (see steps-not-applied in the log)";
	}
	return NULL;
}

/* The check. ------------------------------------------------------------------------------------------------------- */

static void report_amended(struct keeper *k, const struct safeguard_report *report)
{
	struct op *notice = NULL;
	struct log_line line;

	log_begin(&line, report->purges || report->dropped.n ? LOG_WARN : LOG_INFO, "state-amended");
	log_text(&line, "user", k->user);
	log_number(&line, "retained", report->retained);
	log_number(&line, "purges-declined", report->purges);
	log_number(&line, "dropped", report->dropped.n);
	log_text(&line, "meaning",
		 "a limited node cannot remove mail permanently, or add messages that it does not have");
	log_end(&line);
	if (report->seal_changes > 0) {
		objstore_note_declined_keys(k->env->store);
		log_say(LOG_WARN, "seal-change-declined", "user", k->user, "meaning",
			"a limited node cannot change the keys of a sealed account; if nobody has tried that, remove the node",
			NULL);
	}
	if (report->undone > 0)
		log_say(LOG_WARN, "leaver-changes-undone", "user", k->user, "meaning",
			"the user has left, so the deletions, filters and shares from the laptop were undone", NULL);
	if (report->returned > 0)
		keeper_report_untraced(k, report->returned, 0);
	if (report->dropped.n > 0 && k->env->bodies_lost)
		notice = k->env->bodies_lost(k->env, k, &report->dropped);
	if (notice)
		keeper_submit(k, notice, NULL);
}

struct safeguard keeper_safeguard(struct taking *t, struct home *after)
{
	struct keeper *k = t->keeper;
	struct keeper_env *env = k->env;
	struct home_beginning unused;

	return (struct safeguard){
		.user = view_str(k->user),
		.node = env->node,
		.lane = env->lane,
		.run = keeper_run(k, after),
		.time = clock_unix_s(env->clock),
		.seed = guid_of_text(view_of(home_commit(after), OID_LEN)),
		.keep_s = keeper_retains_deleted(k) ? env->keep_deleted_s : 0,
		.directory = env->directory,
		.is_limited = env->limited,
		.user_is_removed = (home_has_purges(k->tip) || home_has_purges(after)) &&
				   !env->user(env, view_str(k->user), &unused),
		.theirs = t->theirs,
		.n_readable = t->n_objects,
		.lists_all_drops = verdicts_are_all_logged(),
		.awaits_server = awaits_server,
		.ctx = t,
	};
}

static enum fail safeguard(struct taking *t, struct home *after, const struct oid_set *unproven, struct home **amended,
			   struct failure *why)
{
	struct keeper *k = t->keeper;
	struct safeguard by = keeper_safeguard(t, after);
	struct safeguard_report report = { 0 };
	enum fail f;

	by.unproven = unproven;
	f = home_safeguard(k->tip, after, &by, t->source, amended, t->change, &report, why);
	if (f == FAIL_NONE && *amended)
		f = check_may_amend(t, &report, why);
	if (f != FAIL_NONE)
		home_unref(amended);
	else
		verdicts_log(&report.verdicts, k->user);
	if (*amended)
		report_amended(k, &report);
	safeguard_report_finish(&report);
	return f;
}

static enum fail check_state(struct taking *t, struct home *after, struct home **amended, struct failure *why)
{
	struct keeper *k = t->keeper;
	const struct oid_set *unproven = t->fetched && t->fetched->unproven.n > 0 ? &t->fetched->unproven : NULL;
	enum fail f = unproven ? check_may_drop(t, why) : FAIL_NONE;

	*amended = NULL;
	if (f != FAIL_NONE || k->env->limited || k->env->trusts(k->env, t->slot))
		return f;
	if (k->is_elsewhere || keeper_is_returning(k) || k->env->is_joining)
		return fail_with(why, FAIL_LATER, "it cannot be checked before the account has arrived from a server");
	if (k->tip)
		return safeguard(t, after, unproven, amended, why);
	return home_has_purges(after) ? fail_with(why, FAIL_LATER, "it has a purge, of an account that is unknown here")
				      : FAIL_NONE;
}

enum fail keeper_check_limited(struct taking *t, struct home *after, struct home **amended, struct failure *why)
{
	enum fail f = check_state(t, after, amended, why);

	if (f != FAIL_NONE && f != FAIL_AGAIN)
		note_postponed(t, why);
	return f;
}
