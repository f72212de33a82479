/* mailbox/safeguard/safeguard_untraced.c - finds the messages that a state has lost without a trace, and returns to
 * their mailboxes those that nobody can have deleted: (G6) of safeguard.h.
 *
 * A merge drops a message whose origin the other side has seen.  If a node has used that stamp twice within one run,
 * the other side has seen a different change.  Its mailbox then shows that it never had the message. */
#include <stdlib.h>

#include "mailbox/presence.h"
#include "mailbox/purges.h"
#include "mailbox/safeguard/safeguard_state.h"
#include "mailbox/seal/seal_progress.h"

#include "lib/base/banned.h"

static bool is_proof(enum verdict_rule rule)
{
	return rule >= RULE_COUNTERS && rule <= RULE_LANE_FORKED;
}

static uint64_t secret_of(const struct amending *a)
{
	uint64_t secret;

	memcpy(&secret, a->by->seed.at, sizeof(secret));
	return secret;
}

static struct oid key_of_guid(const struct guid *guid)
{
	return object_id(OBJECT_BLOB, view_of(guid->at, GUID_LEN));
}

/* Traces. ---------------------------------------------------------------------------------------------------------- */

/* The guids and contents of a state's entries. */
struct traces_found {
	struct oid_set live, deleted, tombstones;
};

static struct traces_found traces_of(const struct amending *a, const struct held_messages *entries)
{
	struct traces_found t;

	oid_set_init(&t.live, secret_of(a));
	oid_set_init(&t.deleted, secret_of(a));
	oid_set_init(&t.tombstones, secret_of(a));
	for (size_t i = 0; i < entries->n; i++) {
		const struct held_message *e = &entries->at[i];
		const struct oid key = key_of_guid(&e->message.guid);
		struct oid_set *removed = e->message.size > 0 ? &t.deleted : &t.tombstones;
		struct oid_set *set = e->deleted_time == NOT_DELETED ? &t.live : removed;

		(void)oid_set_add(set, &key, NULL);
		(void)oid_set_add(set, &e->message.blob, NULL);
	}
	return t;
}

static void traces_finish(struct traces_found *t)
{
	oid_set_finish(&t->live);
	oid_set_finish(&t->deleted);
	oid_set_finish(&t->tombstones);
}

static bool has_message(const struct oid_set *set, const struct message *m)
{
	const struct oid key = key_of_guid(&m->guid);

	return oid_set_find(set, &key) || oid_set_find(set, &m->blob);
}

/* Returns the rule that accounts for the removal of the message, or RULE_NO_TRACE. */
static enum verdict_rule find_removal(const struct amending *a, const struct traces_found *t, const struct message *m)
{
	if (oid_set_find(&a->purged, &m->blob))
		return RULE_PURGED;
	if (has_message(&t->deleted, m))
		return RULE_DELETED;
	return has_message(&t->tombstones, m) ? RULE_TOMBSTONE : RULE_NO_TRACE;
}

/* A limited peer's removals are judged by (G1) afterwards, which retains all that have no content left. */
static void note_dropped(struct amending *a, const struct home *side, const struct held_message *m,
			 enum verdict_rule rule)
{
	const bool is_final = a->is_trusted || a->by->keep_s == 0 || rule == RULE_DELETED || rule == RULE_PURGED;

	if (side == a->was && is_final)
		amending_note(a, m, VERDICT_DROPPED, rule);
}

/* Leaves only the live messages of `side` in `gone` of which `entries` have neither the content nor the guid. */
static void remove_traced(struct amending *a, const struct home *side, struct held_messages *gone,
			  const struct held_messages *entries)
{
	struct traces_found traces = traces_of(a, entries);
	size_t n = 0;

	for (size_t i = 0; i < gone->n; i++) {
		const struct held_message *m = &gone->at[i];
		enum verdict_rule rule;

		if (m->deleted_time != NOT_DELETED)
			continue;
		rule = find_removal(a, &traces, &m->message);
		if (rule != RULE_NO_TRACE)
			note_dropped(a, side, m, rule);
		else if (!has_message(&traces.live, &m->message))
			gone->at[n++] = *m;
	}
	gone->n = n;
	traces_finish(&traces);
}

void amending_dismiss_known(struct amending *a, const struct held_messages *gone, enum verdict_rule *rules,
			    struct held_messages differing[2])
{
	struct oid_set unknown;

	remove_traced(a, NULL, &differing[0], &differing[1]);
	oid_set_init(&unknown, secret_of(a));
	for (size_t i = 0; i < differing[0].n; i++) {
		const struct oid key = key_of_guid(&differing[0].at[i].message.guid);

		(void)oid_set_add(&unknown, &key, NULL);
	}
	for (size_t i = 0; i < gone->n; i++) {
		const struct oid key = key_of_guid(&gone->at[i].message.guid);

		if (rules[i] == RULE_NO_TRACE && !oid_set_find(&unknown, &key))
			rules[i] = RULE_JUDGED_EARLIER;
	}
	oid_set_finish(&unknown);
}

/* The peer's state may be outdated, and the trace of its mail have been erased since. */
static enum fail search_own_past(struct amending *a, const struct held_messages *gone, enum verdict_rule *rules,
				 struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned state = 0; state < 2 && f == FAIL_NONE; state++) {
		size_t i = 0;

		while (i < gone->n && rules[i] != RULE_NO_TRACE)
			i++;
		if (i < gone->n && !oid_is_none(&a->by->earlier[state]))
			f = amending_compare_earlier(a, &a->by->earlier[state], gone, rules, why);
	}
	return f == FAIL_AGAIN ? f : FAIL_NONE; /* a state that cannot be read proves nothing */
}

/* Proof. ----------------------------------------------------------------------------------------------------------- */

/* Such a mailbox lacks the deleted mail of the one that it has absorbed. */
static bool has_absorbed(const struct home *h, const struct guid *mailbox)
{
	const struct line_range lines = home_line_range(h, "absorbed", VIEW(""));
	bool is_winner = false;
	struct buf id;

	buf_init(&id, 2 * GUID_LEN);
	guid_put(&id, mailbox);
	for (unsigned i = lines.first; i < lines.end && !is_winner; i++)
		is_winner = view_search(home_line_at(h, i)->value, 0, buf_view(&id)) != SIZE_MAX;
	buf_finish(&id);
	return is_winner;
}

static enum fail check_uid(struct source *s, struct mailbox *m, const struct message *lacked, bool *names_another,
			   struct failure *why)
{
	struct mailbox *deleted;
	struct message there;
	enum fail f = mailbox_message(m, s, lacked->uid, &there, why);

	if (f == FAIL_NOTFOUND && (f = mailbox_deleted(m, s, &deleted, why)) == FAIL_NONE)
		f = mailbox_message(deleted, s, lacked->uid, &there, why);
	*names_another = f == FAIL_NONE && !guid_equal(&there.guid, &lacked->guid);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static bool came_in_run(const struct home *side, struct stamp origin)
{
	const struct run_range *range = runs_find(side->runs, origin);

	return range && range->first > 0;
}

/* True if a deletion of the message would still have its entry, even by a clock that is somewhat ahead.  Mail
 * without an arrival time counts by its internal date, which for delivered mail is the same. */
static bool is_recent(const struct safeguard *by, const struct home *side, const struct message *m)
{
	const int64_t saved = home_time_saved(side, m);

	return by->keep_s > 0 && (saved ? saved : m->date) > by->time - by->keep_s + by->keep_s / TOLERANCE_PARTS;
}

static int entry_order(const void *x, const void *y)
{
	const struct message *a = &((const struct held_message *)x)->message,
			     *b = &((const struct held_message *)y)->message;
	const int order = memcmp(a->guid.at, b->guid.at, GUID_LEN);

	return order ? order : stamp_is_newer(a->origin, b->origin) - stamp_is_newer(b->origin, a->origin);
}

/* Returns the entries of deleted mail among `all`, in entry_order.  The caller frees `at`. */
static struct held_messages list_deletions(const struct held_messages *all)
{
	struct held_messages deletions = { .at = mem_array(all->n + 1, sizeof(all->at[0])) };

	for (size_t i = 0; i < all->n; i++)
		if (all->at[i].deleted_time != NOT_DELETED)
			deletions.at[deletions.n++] = all->at[i];
	qsort(deletions.at, deletions.n, sizeof(deletions.at[0]), entry_order);
	return deletions;
}

/* True if the counters of the other side's mailbox rule out that it has removed the message.  Before format 6, the
 * removal of a pending message raised none. */
static bool counters_exclude_removal(const struct home *side, const struct mailbox *m, const struct message *lacked)
{
	const uint64_t untraced = deleted_mail_untraced(&m->info.deleted_mail), arrived = modseq_of(lacked->origin);
	const bool removal_would_count = lacked->uid > 0 || came_in_run(side, lacked->origin);

	return removal_would_count && (m->info.highestmodseq <= arrived || (untraced > 0 && untraced < arrived));
}

/* The guids in the deleted mail of one mailbox, which is read only if its counters would prove something. */
struct removed_guids {
	const struct mailbox *of;
	struct oid_set set;
};

static enum fail read_removed(const struct amending *a, struct mailbox *m, struct removed_guids *out,
			      struct failure *why)
{
	struct mailbox_cursor cursor;
	struct mailbox *deleted;
	struct message entry;
	enum fail f;

	if (out->of == m)
		return FAIL_NONE;
	out->of = m;
	oid_set_finish(&out->set);
	oid_set_init(&out->set, secret_of(a));
	f = mailbox_deleted(m, a->source, &deleted, why);
	if (f == FAIL_NONE)
		f = mailbox_load(deleted, a->source, why);
	if (f != FAIL_NONE)
		return f;
	mailbox_seek_uid(deleted, 1, &cursor);
	while ((f = mailbox_next(&cursor, a->source, &entry, NULL, why)) == FAIL_NONE) {
		const struct oid key = key_of_guid(&entry.guid);

		(void)oid_set_add(&out->set, &key, NULL);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* Sets *out to the rule that proves that the other side never had the message, or to RULE_NO_TRACE. */
static enum fail find_proof(const struct amending *a, const struct home *side, const struct held_message *lacked,
			    struct removed_guids *removed, enum verdict_rule *out, struct failure *why)
{
	struct home *other = amending_other_side(a, side);
	const struct guid *id = &lacked->container->mailbox->info.id;
	const struct message *msg = &lacked->message;
	bool names_another = false;
	struct mailbox *m;
	enum fail f = home_find_id(other, a->source, id, &m, why);

	*out = f == FAIL_NOTFOUND && home_gone(other) == 0 ? RULE_NO_MAILBOX : RULE_NO_TRACE;
	if (f == FAIL_NONE && msg->uid > 0)
		f = check_uid(a->source, m, msg, &names_another, why);
	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	if (names_another)
		*out = RULE_UID_REUSED;
	if (names_another || !counters_exclude_removal(side, m, msg) || has_absorbed(a->next, id))
		return FAIL_NONE;
	/* Two nodes can put one guid into a mailbox, as when both merge an event.  One entry then stands for the
	 * removal of several copies, and `side` may have that entry too. */
	f = read_removed(a, m, removed, why);
	if (f == FAIL_NONE && !has_message(&removed->set, msg))
		*out = RULE_COUNTERS;
	return f;
}

/* Returning. ------------------------------------------------------------------------------------------------------- */

enum fail amending_make_pending(struct amending *a, const struct home *side, struct mailbox *found,
				const struct held_message *lacked, size_t n, struct failure *why)
{
	const struct pending *waiting;
	struct pending *more;
	struct mailbox *m;
	const enum fail f = mailbox_pending(found, a->source, &waiting, why);

	if (f != FAIL_NONE)
		return f;
	more = pending_copy(waiting);
	for (size_t i = 0; i < n; i++) {
		struct message msg = lacked[i].message;
		const int64_t saved = home_time_saved(side, &msg);

		msg.uid = 0;
		msg.saved = saved == msg.date ? 0 : saved;
		msg.origin = a->stamp;
		msg.modseq = modseq_of(a->stamp);
		pending_put(more, &msg.guid, amending_edit(a, &msg).name, message_stored(&msg));
	}
	m = mailbox_copy(found);
	m->info.highestmodseq = modseq_of(a->stamp);
	mailbox_set_pending(m, more);
	mailbox_write(m, a->change);
	home_put_mailbox(a->next, m);
	mailbox_unref(&m);
	return FAIL_NONE;
}

/* Returns `n` messages of one mailbox there, or to INBOX if it is gone. */
static enum fail return_to_mailbox(struct amending *a, const struct home *side, const struct held_message *lacked,
				   size_t n, struct failure *why)
{
	struct mailbox *found;
	enum fail f = home_find_id(a->next, a->source, &lacked->container->mailbox->info.id, &found, why);

	if (f == FAIL_NOTFOUND)
		f = home_find(a->next, a->source, VIEW("INBOX"), &found, why);
	if (f == FAIL_NONE)
		f = amending_make_pending(a, side, found, lacked, n, why);
	if (f == FAIL_NONE)
		a->report.returned += (unsigned)n;
	return f;
}

/* The messages of one container are adjacent. */
static enum fail return_all(struct amending *a, const struct home *side, const struct held_message *all, size_t n,
			    struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t first = 0, end; first < n && f == FAIL_NONE; first = end) {
		for (end = first; end < n && all[end].container == all[first].container; end++)
			;
		f = return_to_mailbox(a, side, all + first, end - first, why);
	}
	return f;
}

/* Judging. --------------------------------------------------------------------------------------------------------- */

static bool is_on_forked_lane(const struct amending *a, const struct held_message *m, enum verdict_rule rule)
{
	return rule == RULE_NO_TRACE && lanes_get(&a->forked, m->message.origin.lane);
}

/* FAIL_NOTFOUND: all mail of `side` was purged, and the account may be another user's by now. */
static enum fail find_same_inbox(const struct amending *a, struct home *side, struct failure *why)
{
	struct mailbox *inbox, *same;
	const enum fail f = home_find(side, a->source, VIEW("INBOX"), &inbox, why);

	return f == FAIL_NONE ? home_find_id(a->next, a->source, &inbox->info.id, &same, why) : f;
}

/* Where the branches have parted is not known, only that it was after all that they have in common.  Of the messages
 * since then, a few may have been deleted long ago; that is the lesser harm. */
static enum fail judge_forked(const struct amending *a, struct home *side, const struct held_messages *gone,
			      enum verdict_rule *rules, struct failure *why)
{
	struct lanes common = { 0 };
	size_t i = 0;
	enum fail f;

	while (i < gone->n && !is_on_forked_lane(a, &gone->at[i], rules[i]))
		i++;
	if (i == gone->n)
		return FAIL_NONE;
	f = find_same_inbox(a, side, why);
	if (f == FAIL_NONE)
		f = containers_common_past(side, amending_other_side(a, side), a->source, &common, why);
	for (; i < gone->n && f == FAIL_NONE; i++)
		if (is_on_forked_lane(a, &gone->at[i], rules[i]) && !stamp_is_seen(&common, gone->at[i].message.origin))
			rules[i] = RULE_LANE_FORKED;
	lanes_finish(&common);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* This may wait for the disk, but only for a message that has vanished without a trace. */
static bool is_here(const struct amending *a, const struct message *m)
{
	const struct presence_probe probe = { .store = a->source->store, .is_partial = true };

	return presence_of(&probe, m) == PRESENCE_HERE;
}

/* A limited node returns only what it can supply, or the server would drop it again (G4). */
static bool can_supply(const struct amending *a, const struct home *side, const struct message *m)
{
	return !a->by->is_limited || side != a->was || is_here(a, m);
}

/* The tree of its pieces may be in the store, or only among the fetched objects. */
static bool has_body(struct amending *a, const struct home *side, const struct message *m)
{
	const bool has = side == a->was || a->by->bodies == PEER_BODIES_ALL ||
			 (a->by->bodies == PEER_BODIES_STORED && (is_here(a, m) || seal_form_is_stored(a->source, m)));

	a->report.bodiless += !has;
	return has;
}

/* Decides on a message for which *rule is the evidence, and sets *rule to the reason if that is another. */
static enum verdict_outcome decide(struct amending *a, const struct home *side, enum retention retention,
				   const struct held_message *lacked, enum verdict_rule *rule)
{
	const struct message *m = &lacked->message;
	const bool may_retain = retention == RETAIN_DOUBTFUL;

	if (*rule == RULE_DELETED) /* the merge has dropped its entry, with the mailbox */
		return may_retain ? VERDICT_RETAINED : VERDICT_DROPPED;
	if (is_proof(*rule) && can_supply(a, side, m))
		return VERDICT_RETURNED;
	if (is_proof(*rule))
		*rule = RULE_NO_BODY;
	if (*rule != RULE_NO_TRACE)
		return VERDICT_DROPPED;
	if (mailbox_name_is_collection(lacked->container->mailbox->info.name))
		*rule = RULE_REPLACED;
	else if (!is_recent(a->by, side, m))
		*rule = RULE_NOT_RECENT;
	else if (!may_retain || !has_body(a, side, m))
		*rule = RULE_NO_BODY;
	return *rule == RULE_NO_TRACE ? VERDICT_RETAINED : VERDICT_DROPPED;
}

/* Returns the messages that are proved lost, and leaves in `gone` those that become deleted mail. */
static enum fail carry_out(struct amending *a, const struct home *side, enum retention retention,
			   struct held_messages *gone, enum verdict_rule *rules, struct failure *why)
{
	struct held_message *returning = mem_array(gone->n, sizeof(returning[0]));
	size_t n_returning = 0, n_retained = 0;
	enum fail f;

	for (size_t i = 0; i < gone->n; i++) {
		const struct held_message m = gone->at[i];
		const enum verdict_outcome outcome = decide(a, side, retention, &m, &rules[i]);

		if (outcome == VERDICT_DROPPED) {
			note_dropped(a, side, &m, rules[i]);
			continue;
		}
		amending_note(a, &m, outcome, rules[i]);
		if (outcome == VERDICT_RETURNED)
			returning[n_returning++] = m;
		else
			gone->at[n_retained++] = m;
	}
	gone->n = n_retained;
	f = return_all(a, side, returning, n_returning, why);
	mem_free(returning);
	return f;
}

/* A purge leaves no trace of a pending message or in a deleted mailbox, and its record expires. */
static bool may_be_purged(const struct amending *a, const struct home *side, const struct message *m)
{
	const struct home *other = amending_other_side(a, side);

	return home_predates_purge(side, other) && stamp_is_newer(home_purge_level(other).origin, m->origin);
}

/* Sets rules[i] to what the other side's mailbox shows of each message.  `others` are that side's entries. */
static enum fail gather_evidence(struct amending *a, const struct home *side, const struct held_messages *gone,
				 const struct held_messages *others, enum verdict_rule *rules, struct failure *why)
{
	const struct held_messages deletions = list_deletions(others);
	struct removed_guids removed = { 0 };
	enum fail f = FAIL_NONE;

	oid_set_init(&removed.set, secret_of(a));
	for (size_t i = 0; i < gone->n && f == FAIL_NONE; i++) {
		const struct message *m = &gone->at[i].message;
		const struct held_message *entry =
			bsearch(&gone->at[i], deletions.at, deletions.n, sizeof(deletions.at[0]), entry_order);

		if (entry)
			rules[i] = entry->message.size > 0 ? RULE_DELETED : RULE_TOMBSTONE;
		else
			f = find_proof(a, side, &gone->at[i], &removed, &rules[i], why);
		if (rules[i] == RULE_NO_TRACE && may_be_purged(a, side, m))
			rules[i] = RULE_PURGED;
		if (is_proof(rules[i]) && can_supply(a, side, m))
			lanes_set(&a->forked, m->origin.lane, 1);
	}
	oid_set_finish(&removed.set);
	mem_free(deletions.at);
	return f;
}

enum fail amending_return_untraced(struct amending *a, struct home *side, enum retention retention,
				   struct held_messages messages[2], const struct held_messages *others,
				   struct failure *why)
{
	struct held_messages *gone = &messages[0];
	enum verdict_rule *rules;
	enum fail f;

	remove_traced(a, side, gone, &messages[1]);
	if (gone->n == 0)
		return FAIL_NONE;
	rules = mem_array(gone->n, sizeof(rules[0]));
	f = gather_evidence(a, side, gone, others, rules, why);
	if (f == FAIL_NONE && side != a->was && a->by->retains_doubtful[1])
		f = search_own_past(a, gone, rules, why);
	if (f == FAIL_NONE)
		f = judge_forked(a, side, gone, rules, why);
	if (f == FAIL_NONE)
		f = carry_out(a, side, retention, gone, rules, why);
	mem_free(rules);
	return f;
}
