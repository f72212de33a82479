/* replicate/keeper_renumbering.c - makes a renumbering one event for clients (docs/internals/merge.md, "Clients").
 *
 * A merge takes a message's UID away, and the writer assigns a new one a round trip later.
 *
 * (C1) From that merge on, clients are shown the state before it, until the messages have their UIDs and the old UIDs
 *      are recorded.  This is the *hold*.  Replication and deliveries go on; other answers wait for its end.
 * (C2) An op that names UIDs of an earlier state waits for the end of a hold, and then follows its messages. */
#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "mailbox/change_source.h"
#include "mailbox/state.h"
#include "mailbox/uid_ranges.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

#define REPORTED_MS 3600000 /* for which a failure is a health finding */

static void report_failure(const struct keeper *k, const char *error)
{
	k->env->renumbering_failed_until_ms = keeper_now_ms(k) + REPORTED_MS;
	log_say(LOG_WARN, "renumbering-failed", "user", k->user, "error", error, "meaning",
		"no mail is lost, but clients may briefly miss renumbered messages, or lose offline changes to them",
		NULL);
}

/* Before a peer's state is adopted. -------------------------------------------------------------------------------- */

struct renumbering_search {
	struct taking *taking;
	struct source *source;
	struct home *side; /* that the new state is compared with */
	struct renumbering_plan *plan;
	const struct pending *pending; /* of the mailbox that is being compared */
	enum fail result;
	struct failure why;
};

static void note_survivor(void *ctx, const struct message *was, const struct message *is)
{
	struct renumbering_search *s = ctx;

	s->plan->holds |= !is && pending_find(s->pending, &was->guid);
}

/* A message may survive its expunge on the other side.  Its UID is then deleted mail, and no renumbering shows. */
static enum fail find_survivors(struct renumbering_search *s, struct mailbox *was, struct mailbox *is)
{
	const enum fail f = mailbox_pending(is, s->source, &s->pending, &s->why);

	return f == FAIL_NONE ? mailbox_diff(was, is, s->source, &(uint64_t){ 0 }, note_survivor, s, &s->why) : f;
}

/* A mailbox whose name had another id has absorbed that one, whose messages are pending too. */
static enum fail compare_mailbox(struct renumbering_search *s, struct mailbox *is, struct renumberings *lost)
{
	const struct mailbox_info *info = mailbox_info(is);
	struct mailbox *was;
	enum fail f = home_find_any(s->side, s->source, info->name, &was, &s->why);
	const bool has_absorbed = f == FAIL_NONE && !guid_equal(&mailbox_info(was)->id, &info->id);

	s->plan->holds |= has_absorbed && mailbox_has_pending(is);
	if (has_absorbed || f == FAIL_NOTFOUND)
		f = home_find_id(s->side, s->source, &info->id, &was, &s->why);
	if (f == FAIL_NOTFOUND)
		return FAIL_NONE;
	if (f == FAIL_NONE && mailbox_has_pending(is) && mailbox_info(was)->messages > 0 &&
	    !renumbering_is_possible(op_view_of(was), is))
		return find_survivors(s, was, is);
	return f == FAIL_NONE ? renumberings_between(was, is, s->source, lost, &s->why) : f;
}

static void search_mailbox(void *ctx, struct mailbox *is)
{
	struct renumbering_search *s = ctx;
	struct renumberings lost = { 0 };

	if (s->result == FAIL_NONE && mailbox_has_had_mail(is))
		s->result = compare_mailbox(s, is, &lost);
	if (s->result == FAIL_NONE)
		old_uids_record(&mailbox_info(is)->id, &lost, clock_unix_s(s->taking->keeper->env->clock),
				&s->plan->records);
	renumberings_finish(&lost);
}

static enum fail search_side(struct renumbering_search *s, struct home *side, struct home *after)
{
	enum fail f;

	s->side = side;
	f = home_changed(after, side, WITH_COLLECTIONS, s->source, search_mailbox, s, &s->why);
	return f == FAIL_NONE ? s->result : f;
}

static int64_t time_for_expiry(const struct keeper_env *env)
{
	return env->clock_trust ? clock_trust_for_age(env->clock_trust, OLD_UIDS_DAYS * INT64_C(86400))
				: clock_unix_s(env->clock);
}

/* The peer's old UIDs are recorded too: it may crash before it does so itself. */
bool keeper_plan_renumbering(struct taking *t, struct home *after, struct renumbering_plan *out)
{
	struct keeper *k = t->keeper;
	struct change_source over = change_source_over(t->source, t->change, t->n_objects);
	struct renumbering_search s = { t, &over.source, .plan = out };
	enum fail f;

	if (!k->tip)
		return true;
	f = search_side(&s, k->tip, after);
	if (f == FAIL_NONE && after != t->theirs)
		f = search_side(&s, t->theirs, after);
	out->holds |= out->records.n > 0;
	if (f == FAIL_NONE && out->records.n > 0)
		f = old_uids_expire(after, s.source, time_for_expiry(k->env), &out->records, &s.why);
	if (f != FAIL_NONE && f != FAIL_AGAIN)
		report_failure(k, s.why.text);
	return f != FAIL_AGAIN;
}

/* The hold (C1). --------------------------------------------------------------------------------------------------- */

static void set_deadline(struct keeper *k)
{
	k->hold.ends = keeper_now_ms(k) + k->env->writer_patience_ms + KEEPER_UID_MS;
}

void keeper_begin_hold(struct keeper *k, struct renumbering_plan *plan, struct home *after, struct change *c)
{
	if (!plan->holds)
		return;
	if (!k->hold.shown) {
		k->hold.shown = home_ref(k->tip);
		set_deadline(k);
		objstore_pin(k->env->store, home_commit(k->hold.shown), PIN_ACCOUNT);
		c->is_hidden = true;
	}
	home_unref(&k->hold.merged);
	k->hold.merged = home_ref(after);
	/* A former holder leaves the records to the holders. */
	while (plan->records.n && !keeper_is_stray(k))
		keeper_put_first(k, plan->records.at[--plan->records.n]);
	keeper_wants_tick(k);
}

void keeper_end_hold(struct keeper *k)
{
	if (!k->hold.shown)
		return;
	objstore_show_ref(k->env->store, k->ref);
	objstore_unpin(k->env->store, home_commit(k->hold.shown), PIN_ACCOUNT);
	home_unref(&k->hold.shown);
	home_unref(&k->hold.merged);
	k->hold.has_begun = k->hold.is_stalled = false;
	flights_prepend_all(&k->waiting, &k->hold.parked);
}

struct home *keeper_shown(struct keeper *k)
{
	return k->hold.has_begun ? k->hold.shown : k->durable;
}

static bool records_old_uids(const struct flight *p)
{
	return p->op && p->op->kind == OP_RECORD && view_equal(p->op->target, OLD_UIDS_TABLE);
}

void keeper_note_landing(struct keeper *k, const struct flight *p)
{
	k->hold.has_begun |= p->class == FAIL_NONE && p->change && p->change->is_hidden;
	if (p->change && p->class == FAIL_NONE) {
		k->hold.is_stalled = false;
	} else if (p->change && k->hold.has_begun && (!p->op || p->op->kind == OP_SETTLE)) {
		k->hold.is_stalled = true;
		set_deadline(k);
	}
	if (p->class != FAIL_NONE && p->class != FAIL_EXISTS && records_old_uids(p))
		report_failure(k, p->why.text);
}

static bool has_record(const struct flights *list)
{
	const struct flight *p = list->first;

	while (p && !records_old_uids(p))
		p = p->next;
	return p != NULL;
}

static bool is_merge_flying(const struct keeper *k)
{
	const struct flight *p = k->flying.first;

	while (p && p->after != k->hold.merged)
		p = p->next;
	return p != NULL;
}

struct pending_search {
	struct keeper *keeper;
	bool is_found, must_read;
};

/* Mail that has arrived since does not count, or a busy mailbox would never end the hold. */
static void search_pending(void *ctx, struct mailbox *m)
{
	struct pending_search *s = ctx;
	const struct pending *pending;
	const enum fail f = mailbox_pending(m, &s->keeper->source, &pending, NULL);

	s->must_read |= f == FAIL_AGAIN;
	for (size_t i = 0; f == FAIL_NONE && i < pending->n && !s->is_found; i++) {
		struct message message;

		pending_message(&pending->at[i], &message);
		s->is_found = stamp_is_seen(home_seen(s->keeper->hold.merged), message.origin);
	}
}

static bool awaits_uids(struct keeper *k)
{
	struct pending_search s = { k };

	if (k->warming)
		return true;
	if (home_changed(k->durable, k->hold.shown, WITH_COLLECTIONS, &k->source, search_pending, &s, NULL) !=
		    FAIL_AGAIN &&
	    !s.must_read)
		return s.is_found;
	keeper_warm_source(k);
	return true;
}

/* The parked ops must not get ahead of one that is partly applied. */
static bool is_op_begun(const struct keeper *k)
{
	return k->hold.parked.first && k->waiting.first && k->waiting.first->applying;
}

void keeper_check_hold(struct keeper *k)
{
	if (!k->hold.shown || is_merge_flying(k) || is_op_begun(k))
		return;
	if (k->hold.is_stalled)
		flights_prepend_all(&k->waiting, &k->hold.parked);
	if (k->hold.has_begun && k->durable && (has_record(&k->waiting) || has_record(&k->flying) || awaits_uids(k))) {
		if (keeper_now_ms(k) < k->hold.ends && !(k->hold.is_stalled && k->env->is_draining))
			return;
		if (!keeper_is_stray(k))
			report_failure(k, "no node has assigned the new UIDs in time");
	}
	keeper_end_hold(k);
	k->env->news(k->env, k);
}

/* Ops of clients (C2). --------------------------------------------------------------------------------------------- */

static bool has_view(const struct op *op)
{
	return op->n_uids > 0 && !oid_is_none(&op->view.tree);
}

bool keeper_parks(const struct keeper *k, const struct flight *p)
{
	return k->hold.shown && !k->hold.is_stalled && has_view(p->op);
}

static enum fail find_followed(struct keeper *k, struct flight *p)
{
	struct fetched_source room;
	struct source *source = keeper_source(k, &room);
	struct mailbox *is;
	enum fail f = home_find_id(k->tip, source, &p->op->mailbox, &is, &p->why);

	p->followed.n = 0;
	if (f != FAIL_NONE || !renumbering_is_possible(p->op->view, is))
		return f;
	if (!p->view)
		f = mailbox_read(source, mailbox_info(is)->name, &p->op->view.tree, &p->view, &p->why);
	if (f != FAIL_NONE || !guid_equal(&mailbox_info(p->view)->id, &p->op->mailbox))
		return f;
	return renumberings_between(p->view, is, source, &p->followed, &p->why);
}

enum fail keeper_follow_uids(struct keeper *k, struct flight *p)
{
	struct renumberings *r = &p->followed;
	struct op *op = p->op;
	size_t kept = 0;
	const enum fail f = has_view(op) && home_is_shared(k->tip) ? find_followed(k, p) : FAIL_NONE;

	if (f != FAIL_NONE)
		return f;
	for (size_t i = 0; i < r->n; i++)
		if (uid_ranges_have(op->uids, op->n_uids, r->at[i].from))
			r->at[kept++] = r->at[i];
	r->n = kept;
	renumberings_sort_by_to(r);
	if (r->n > 0 && r->at[0].to == 0)
		return fail_with(&p->why, FAIL_LATER, "the message is being renumbered; try again later");
	renumberings_add_new_uids(r, &op->arena, &op->uids, &op->n_uids);
	return FAIL_NONE;
}

void keeper_report_old_uids(struct flight *p)
{
	const struct renumberings *followed = &p->followed;
	struct op_result *r = &p->result;
	struct renumberings reversed = { 0 };

	r->has_followed = followed->n > 0;
	for (unsigned i = 0; r->has_followed && r->from && i < r->n; i++)
		r->from[i] = renumberings_old_uid(followed, r->from[i]);
	for (size_t i = 0; i < followed->n; i++)
		if (uid_ranges_have(r->modified, r->n_modified, followed->at[i].to))
			renumberings_add(&reversed, (struct renumbering){ .to = followed->at[i].from });
	renumberings_add_new_uids(&reversed, &r->arena, &r->modified, &r->n_modified);
	renumberings_finish(&reversed);
}
