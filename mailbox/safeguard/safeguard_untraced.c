/* mailbox/safeguard/safeguard_untraced.c - finds the messages that a state has lost without a trace, and returns to
 * their mailboxes those that nobody can have deleted: (G6) of safeguard.h.
 *
 * A merge drops a message whose origin the other side has seen.  If a node has used that stamp twice within one run,
 * the other side has seen a different change.  Its mailbox then shows that it never had the message. */
#include <stdlib.h>

#include "mailbox/presence.h"
#include "mailbox/safeguard/safeguard_state.h"
#include "mailbox/seal/seal_progress.h"

#include "lib/base/banned.h"

static bool is_doubtful(enum testimony said)
{
	return said == TESTIMONY_NONE || said == TESTIMONY_OUTDATED;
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

/* Leaves only the live messages in `gone` of which `entries` have neither the content nor the guid. */
static void remove_traced(const struct amending *a, struct held_messages *gone, const struct held_messages *entries)
{
	struct oid_set traces;
	size_t n = 0;

	oid_set_init(&traces, secret_of(a));
	for (size_t i = 0; i < entries->n; i++) {
		const struct oid key = key_of_guid(&entries->at[i].message.guid);

		(void)oid_set_add(&traces, &key, NULL);
		(void)oid_set_add(&traces, &entries->at[i].message.blob, NULL);
	}
	for (size_t i = 0; i < gone->n; i++) {
		const struct message *m = &gone->at[i].message;
		const struct oid key = key_of_guid(&m->guid);

		if (gone->at[i].deleted_time == NOT_DELETED && !oid_set_find(&traces, &key) &&
		    !oid_set_find(&traces, &m->blob) && !oid_set_find(&a->purged, &m->blob))
			gone->at[n++] = gone->at[i];
	}
	gone->n = n;
	oid_set_finish(&traces);
}

void amending_dismiss_known(const struct amending *a, const struct held_messages *gone, enum testimony *said,
			    struct held_messages differing[2])
{
	struct oid_set unknown;

	remove_traced(a, &differing[0], &differing[1]);
	oid_set_init(&unknown, secret_of(a));
	for (size_t i = 0; i < differing[0].n; i++) {
		const struct oid key = key_of_guid(&differing[0].at[i].message.guid);

		(void)oid_set_add(&unknown, &key, NULL);
	}
	for (size_t i = 0; i < gone->n; i++) {
		const struct oid key = key_of_guid(&gone->at[i].message.guid);

		if (is_doubtful(said[i]) && !oid_set_find(&unknown, &key))
			said[i] = TESTIMONY_TOMBSTONE;
	}
	oid_set_finish(&unknown);
}

/* The peer's state may be outdated, and the trace of its mail have been erased since. */
static enum fail hear_own_past(struct amending *a, const struct held_messages *gone, enum testimony *said,
			       struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned state = 0; state < 2 && f == FAIL_NONE; state++) {
		size_t i = 0;

		while (i < gone->n && !is_doubtful(said[i]))
			i++;
		if (i < gone->n && !oid_is_none(&a->by->earlier[state]))
			f = amending_compare_earlier(a, &a->by->earlier[state], gone, said, why);
	}
	return f == FAIL_AGAIN ? f : FAIL_NONE; /* a state that cannot be read proves nothing */
}

/* Evidence. -------------------------------------------------------------------------------------------------------- */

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

/* True if a deletion of the message would still have its entry, even by a clock that is somewhat ahead. */
static bool is_recent(const struct safeguard *by, const struct home *side, const struct message *m)
{
	return by->keep_s > 0 && home_time_saved(side, m) > by->time - by->keep_s + by->keep_s / TOLERANCE_PARTS;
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

static bool is_before_format_6(const struct home *h, uint64_t modseq)
{
	const struct home_line *begun = home_line(h, "format", VIEW("6"));

	return !begun || modseq < modseq_of(begun->stamp);
}

/* What the counters of the other side's mailbox say.  Before format 6, the removal of a pending message raised none. */
static enum testimony read_counters(const struct home *other, const struct mailbox *m, const struct message *lacked,
				    bool has_run)
{
	const uint64_t untraced = deleted_mail_untraced(&m->info.deleted_mail), arrived = modseq_of(lacked->origin);

	if ((lacked->uid > 0 || has_run) && (m->info.highestmodseq <= arrived || (untraced > 0 && untraced < arrived)))
		return TESTIMONY_NEVER_HAD;
	if (!has_run && is_before_format_6(other, untraced))
		return TESTIMONY_OUTDATED;
	return has_run && untraced > 0 ? TESTIMONY_REMOVED_SOME : TESTIMONY_NONE;
}

static enum fail hear(const struct amending *a, const struct home *side, const struct held_message *lacked,
		      enum testimony *out, struct failure *why)
{
	struct home *other = amending_other_side(a, side);
	const struct guid *id = &lacked->container->mailbox->info.id;
	const struct message *msg = &lacked->message;
	bool names_another = false;
	struct mailbox *m;
	enum fail f = home_find_id(other, a->source, id, &m, why);

	*out = f == FAIL_NOTFOUND && home_gone(other) == 0 ? TESTIMONY_NEVER_HAD : TESTIMONY_NONE;
	if (f == FAIL_NONE && msg->uid > 0)
		f = check_uid(a->source, m, msg, &names_another, why);
	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	*out = names_another ? TESTIMONY_NEVER_HAD : read_counters(other, m, msg, came_in_run(side, msg->origin));
	if (!names_another && *out != TESTIMONY_REMOVED_SOME && has_absorbed(a->next, id))
		*out = TESTIMONY_NONE;
	return FAIL_NONE;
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

void amending_note_forks(struct amending *a, const struct home *side)
{
	struct runs *lacking = runs_lacking(home_past(side), home_past(amending_other_side(a, side)));

	for (unsigned i = 0; lacking && i < lacking->n; i++) {
		const uint32_t lane = lacking->at[i].lane;

		if (lacking->at[i].id == 0 && came_in_run(side, (struct stamp){ lanes_get(&side->seen, lane), lane }))
			lanes_set(&a->reused, lane, 1);
	}
	runs_unref(&lacking);
}

bool amending_doubts(const struct amending *a, const struct home *side, struct stamp origin)
{
	return lanes_get(&a->reused, origin.lane) ||
	       (side == a->was && lanes_get(&a->by->rolled_back, origin.lane) && !came_in_run(a->by->theirs, origin));
}

/* True if a removal of the message from before format 6 would have left an entry, or have reached every server. */
static bool would_know_of_removal(const struct safeguard *by, const struct home *side, const struct message *m)
{
	return by->run.id != 0 && is_recent(by, side, m);
}

static bool is_suspect(const struct amending *a, const struct home *side, const struct message *m, enum testimony said)
{
	if (said == TESTIMONY_DELETED || said == TESTIMONY_TOMBSTONE || said == TESTIMONY_NEVER_HAD)
		return false;
	return amending_doubts(a, side, m->origin) ||
	       (said == TESTIMONY_OUTDATED && a->by->retains_doubtful[side != a->was] &&
		would_know_of_removal(a->by, side, m));
}

/* FAIL_NOTFOUND: all mail of `side` was purged, and the account may be another user's by now. */
static enum fail find_same_inbox(const struct amending *a, struct home *side, struct failure *why)
{
	struct mailbox *inbox, *same;
	const enum fail f = home_find(side, a->source, VIEW("INBOX"), &inbox, why);

	return f == FAIL_NONE ? home_find_id(a->next, a->source, &inbox->info.id, &same, why) : f;
}

/* Where the branches have parted is not known, only that it was after all that they have in common.  Of the suspects
 * since then, a few may have been deleted long ago; that is the lesser harm. */
static enum fail judge_suspects(const struct amending *a, struct home *side, const struct held_messages *gone,
				enum testimony *said, struct failure *why)
{
	struct lanes common = { 0 };
	size_t i = 0;
	enum fail f;

	while (i < gone->n && !is_suspect(a, side, &gone->at[i].message, said[i]))
		i++;
	if (i == gone->n)
		return FAIL_NONE;
	f = find_same_inbox(a, side, why);
	if (f == FAIL_NONE)
		f = containers_common_past(side, amending_other_side(a, side), a->source, &common, why);
	for (; i < gone->n && f == FAIL_NONE; i++) {
		const struct message *m = &gone->at[i].message;

		if (is_suspect(a, side, m, said[i]) &&
		    (!stamp_is_seen(&common, m->origin) || is_recent(a->by, side, m)))
			said[i] = TESTIMONY_NEVER_HAD;
	}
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

static enum fail decide(struct amending *a, const struct home *side, enum retention rule, struct held_messages *gone,
			const enum testimony *said, struct failure *why)
{
	struct held_message *returning = mem_array(gone->n, sizeof(returning[0]));
	size_t n_returning = 0, n_doubtful = 0;
	enum fail f;

	for (size_t i = 0; i < gone->n; i++) {
		const struct message *m = &gone->at[i].message;
		const bool is_spared = a->by->spared && oid_set_find(a->by->spared, &m->blob);

		if (said[i] == TESTIMONY_NEVER_HAD && can_supply(a, side, m))
			returning[n_returning++] = gone->at[i];
		else if (rule == RETAIN_DOUBTFUL && !is_spared &&
			 (said[i] == TESTIMONY_DELETED ||
			  (is_doubtful(said[i]) && is_recent(a->by, side, m) && has_body(a, side, m))))
			gone->at[n_doubtful++] = gone->at[i];
	}
	gone->n = n_doubtful;
	f = return_all(a, side, returning, n_returning, why);
	mem_free(returning);
	return f;
}

enum fail amending_return_untraced(struct amending *a, struct home *side, enum retention rule,
				   struct held_messages messages[2], const struct held_messages *others,
				   struct failure *why)
{
	struct held_messages *gone = &messages[0], deletions;
	enum fail f = FAIL_NONE;
	enum testimony *said;

	remove_traced(a, gone, &messages[1]);
	if (gone->n == 0)
		return FAIL_NONE;
	deletions = list_deletions(others);
	said = mem_array(gone->n, sizeof(said[0]));
	for (size_t i = 0; i < gone->n && f == FAIL_NONE; i++) {
		const struct held_message *entry =
			bsearch(&gone->at[i], deletions.at, deletions.n, sizeof(deletions.at[0]), entry_order);

		if (entry)
			said[i] = entry->message.size > 0 ? TESTIMONY_DELETED : TESTIMONY_TOMBSTONE;
		else
			f = hear(a, side, &gone->at[i], &said[i], why);
		if (said[i] == TESTIMONY_NEVER_HAD && can_supply(a, side, &gone->at[i].message))
			lanes_set(&a->reused, gone->at[i].message.origin.lane, 1);
	}
	if (f == FAIL_NONE && side != a->was && a->by->retains_doubtful[1])
		f = hear_own_past(a, gone, said, why);
	if (f == FAIL_NONE)
		f = judge_suspects(a, side, gone, said, why);
	if (f == FAIL_NONE)
		f = decide(a, side, rule, gone, said, why);
	mem_free(said);
	mem_free(deletions.at);
	return f;
}
