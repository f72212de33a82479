/* mailbox/safeguard/safeguard_retain.c - puts what a peer's state lacks into deleted mail: (G1), (G2), (G6) of
 * safeguard.h.
 *
 * Messages are compared by content, so one that was moved, undeleted or renumbered is not missing.  A missing message
 * returns to its UID in the mailbox's deleted mail.  If that place is gone or taken, it goes into a deleted mailbox of
 * the same name.  An account has at most DELETED_MAILBOXES_MAX of those, so the last one takes the mail of all others.
 */
#include "lib/base/limits.h"
#include "mailbox/safeguard/safeguard_state.h"

#include "lib/base/banned.h"

#define OVERFLOW_NAME VIEW("Deleted mailboxes")

struct retaining {
	struct amending *a;
	struct home *side, *later; /* the old state, and the one that it is compared with */
	enum retention rule;
	struct containers containers[2];   /* that differ: of the old state, and of the new one */
	struct held_messages messages[2];  /* likewise */
	struct deleted_mailboxes *deleted; /* the new state's, once they are being changed */
	size_t n_overflow;                 /* messages for the last deleted mailbox; at the start of messages[0] */
};

/* Returns the deletion time that something is retained with. */
static int64_t retained_time(const struct safeguard *by, int64_t deleted_time)
{
	return deleted_time < by->time ? deleted_time : by->time;
}

/* True if the deletion time `is` retains it as long as `was` entitles it to. */
static bool is_retained(const struct safeguard *by, int64_t was, int64_t is)
{
	int64_t tolerance_s = by->keep_s / TOLERANCE_PARTS;

	if (was < by->time - by->keep_s)
		return true; /* it is due to be forgotten */
	if (was <= by->time)
		return is >= was;
	return is >= by->time - (tolerance_s < TOLERANCE_MAX_S ? tolerance_s : TOLERANCE_MAX_S);
}

static enum fail read_deleted(struct retaining *r, struct failure *why)
{
	enum fail f = r->deleted ? FAIL_NONE : home_deleted(r->a->next, r->a->source, &r->deleted, why);

	if (f == FAIL_NONE && !r->deleted)
		r->deleted = deleted_mailboxes_create();
	return f;
}

/* Comparing. ------------------------------------------------------------------------------------------------------- */

static enum fail redate_mailbox(struct retaining *r, struct container *is, int64_t time, struct failure *why)
{
	enum fail f = read_deleted(r, why);
	struct deleted_mailbox *entry;

	if (f != FAIL_NONE)
		return f;
	entry = deleted_mailboxes_find(r->deleted, &is->mailbox->info.id);
	entry->time = is->deleted_time = time;
	entry->deleted = r->a->stamp;
	r->a->report.retained++;
	return FAIL_NONE;
}

static enum fail check_pair(struct retaining *r, const struct container *was, struct container *is, struct failure *why)
{
	const struct safeguard *by = r->a->by;

	if (is->deleted_time != NOT_DELETED)
		return by->keep_s == 0 || is_retained(by, was->deleted_time, is->deleted_time)
			       ? FAIL_NONE
			       : redate_mailbox(r, is, retained_time(by, was->deleted_time), why);
	if (is->mailbox->info.uidnext < was->mailbox->info.uidnext) /* deliveries would replace messages */
		return fail_with(why, FAIL_REFUSED, "it lowers the UIDNEXT of %.*s", VIEW_FMT(was->mailbox->info.name));
	return FAIL_NONE;
}

static enum fail compare(struct retaining *r, struct failure *why)
{
	struct source *s = r->a->source;
	enum fail f = containers_list(r->side, r->later, s, &r->containers[0], why);

	if (f == FAIL_NONE)
		f = containers_list(r->later, r->side, s, &r->containers[1], why);
	for (size_t i = 0; i < r->containers[0].n && f == FAIL_NONE; i++) {
		const struct container *was = &r->containers[0].at[i];
		struct container *is =
			containers_find(&r->containers[1], &was->mailbox->info.id, was->deleted_time != NOT_DELETED);

		if (is) {
			is->is_paired = true;
			f = r->rule == RETAIN_ALL ? check_pair(r, was, is, why) : FAIL_NONE;
		}
		if (f == FAIL_NONE)
			f = containers_compare((const struct container *const[2]){ was, is }, s, r->messages, why);
	}
	for (size_t i = 0; i < r->containers[1].n && r->messages[0].n > 0 && f == FAIL_NONE; i++)
		if (!r->containers[1].at[i].is_paired)
			f = containers_compare((const struct container *const[2]){ NULL, &r->containers[1].at[i] }, s,
					       r->messages, why);
	return f;
}

static int place_order(const void *x, const void *y)
{
	const struct held_message *a = x, *b = y;

	if (a->container != b->container)
		return a->container < b->container ? -1 : 1;
	return (a->message.uid > b->message.uid) - (a->message.uid < b->message.uid);
}

/* Returns the entry of the new state that is known to have the same bytes and is retained longest, or NULL. */
static const struct held_message *find_same(struct retaining *r, const struct message *was)
{
	const struct held_messages *all = &r->messages[1];
	const struct held_message *is = held_messages_find(all, &was->blob);

	if (!is)
		return NULL;
	for (; is < all->at + all->n && oid_equal(&is->message.blob, &was->blob); is++)
		if (!message_is_sealed(&is->message) || oid_equal(&is->message.parts, &was->parts))
			return is;
	r->a->report.resealed++;
	return NULL;
}

/* Leaves only the missing ones in messages[0]. */
static void find_missing(struct retaining *r)
{
	struct held_messages *gone = &r->messages[0];
	size_t n = 0;

	held_messages_sort(&r->messages[1]);
	for (size_t i = 0; i < gone->n && r->a->by->keep_s > 0; i++) {
		const struct held_message *was = &gone->at[i];
		const struct held_message *is = find_same(r, &was->message);

		if (is_retained(r->a->by, was->deleted_time, is ? is->deleted_time : INT64_MIN) ||
		    oid_set_find(&r->a->purged, &was->message.blob))
			continue;
		r->a->report.revived += !is && was->deleted_time != NOT_DELETED;
		amending_note(r->a, was, VERDICT_RETAINED, RULE_LIMITED_NODE);
		gone->at[n++] = *was;
	}
	gone->n = n;
}

/* Restoring. ------------------------------------------------------------------------------------------------------- */

/* *is_free: the message can be deleted mail at its UID, in place of an entry with *replaced bytes. */
static enum fail check_place(struct mailbox *m, struct source *s, const struct message *missing, bool *is_free,
			     uint64_t *replaced, struct failure *why)
{
	struct mailbox *deleted;
	struct message there;
	enum fail f;

	*is_free = false;
	if (missing->uid == 0 || missing->uid >= m->info.uidnext)
		return FAIL_NONE;
	f = mailbox_message(m, s, missing->uid, &there, why);
	if (f != FAIL_NOTFOUND)
		return f;
	f = mailbox_deleted(m, s, &deleted, why);
	if (f == FAIL_NONE)
		f = mailbox_message(deleted, s, missing->uid, &there, why);
	*replaced = f == FAIL_NONE ? there.size : 0;
	*is_free = *replaced == 0 || oid_equal(&there.blob, &missing->blob);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static struct edit bury(struct amending *a, struct mailbox *m, const struct held_message *missing, uint64_t replaced)
{
	struct mailbox_deleted *mail = &m->info.deleted_mail;
	struct message grave = missing->message;

	if (missing->deleted_time == NOT_DELETED)
		grave.modseq = m->info.highestmodseq; /* it has vanished by then */
	grave.deleted = a->stamp;
	grave.deleted_time = retained_time(a->by, missing->deleted_time);
	mail->octets += grave.size - replaced;
	if (mail->oldest == 0 || grave.deleted_time < mail->oldest)
		mail->oldest = grave.deleted_time;
	if (mail->since == 0)
		mail->since = m->info.highestmodseq;
	return amending_edit(a, &grave);
}

/* Restores what it can to the deleted mail of `live`, and leaves the other messages in the first *n places. */
static enum fail restore_in_place(struct amending *a, const struct mailbox *live, struct held_message *missing,
				  size_t *n, struct failure *why)
{
	struct edit *edits = mem_array(*n, sizeof(edits[0]));
	struct mailbox *m = mailbox_copy(live);
	size_t n_edits = 0, n_left = 0;
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < *n && f == FAIL_NONE; i++) {
		uint64_t replaced = 0;
		bool is_free;

		f = check_place(m, a->source, &missing[i].message, &is_free, &replaced, why);
		if (f == FAIL_NONE && is_free && (n_edits == 0 || edits[n_edits - 1].uid != missing[i].message.uid))
			edits[n_edits++] = bury(a, m, &missing[i], replaced);
		else
			missing[n_left++] = missing[i];
	}
	if (f == FAIL_NONE && n_edits > 0)
		f = mailbox_edit_deleted(m, edits, n_edits, a->source, a->change, why);
	if (f == FAIL_NONE && n_edits > 0) {
		mailbox_write(m, a->change);
		home_put_mailbox(a->next, m);
	}
	*n = n_left;
	mailbox_unref(&m);
	mem_free(edits);
	return f;
}

/* The mailbox gets an id of its own, because its UIDs are new. */
static enum fail restore_apart(struct retaining *r, struct view name, const struct held_message *missing, size_t n,
			       struct failure *why)
{
	struct amending *a = r->a;
	const struct mailbox_info *from = &missing->container->mailbox->info;
	struct deleted_mailbox entry = { .id = guid_derive(&a->by->seed, r->deleted->n),
					 .deleted = a->stamp,
					 .name = name };
	struct mailbox *m = mailbox_create(name, &entry.id, from->uidvalidity, a->stamp);
	struct edit *edits = mem_array(n, sizeof(edits[0]));
	enum fail f;

	m->info.uidnext = (uint32_t)n + 1;
	for (size_t i = 0; i < n; i++) {
		struct message message = missing[i].message;

		message.uid = (uint32_t)i + 1;
		message.deleted = (struct stamp){ 0 };
		edits[i] = amending_edit(a, &message);
		count_message(m, &message, message.flags, 1);
		if (retained_time(a->by, missing[i].deleted_time) > entry.time)
			entry.time = retained_time(a->by, missing[i].deleted_time);
	}
	f = mailbox_edit(m, edits, n, a->source, a->change, why);
	if (f == FAIL_NONE) {
		mailbox_write(m, a->change);
		entry.tree = m->tree;
		entry.octets = m->info.octets;
		deleted_mailboxes_put(r->deleted, &entry);
	}
	mailbox_unref(&m);
	mem_free(edits);
	return f;
}

/* Restores the missing messages of one container. */
static enum fail restore(struct retaining *r, struct held_message *missing, size_t n, struct failure *why)
{
	struct amending *a = r->a;
	struct mailbox *live = NULL;
	enum fail f = FAIL_NOTFOUND;

	a->report.retained += (unsigned)n;
	if (missing->container->deleted_time == NOT_DELETED)
		f = home_find_id(a->next, a->source, &missing->container->mailbox->info.id, &live, why);
	if (f == FAIL_NONE)
		f = restore_in_place(a, live, missing, &n, why);
	else if (f == FAIL_NOTFOUND)
		f = FAIL_NONE;
	if (f != FAIL_NONE || n == 0)
		return f;
	f = read_deleted(r, why);
	if (f != FAIL_NONE)
		return f;
	if (r->deleted->n + 1 < DELETED_MAILBOXES_MAX)
		return restore_apart(r, missing->container->mailbox->info.name, missing, n, why);
	memmove(r->messages[0].at + r->n_overflow, missing, n * sizeof(missing[0]));
	r->n_overflow += n;
	return FAIL_NONE;
}

static enum fail restore_all(struct retaining *r, struct failure *why)
{
	const struct held_messages *missing = &r->messages[0];
	enum fail f = FAIL_NONE;

	if (missing->n > 0)
		qsort(missing->at, missing->n, sizeof(missing->at[0]), place_order);
	for (size_t first = 0, end; first < missing->n && f == FAIL_NONE; first = end) {
		for (end = first; end < missing->n && missing->at[end].container == missing->at[first].container; end++)
			;
		f = restore(r, missing->at + first, end - first, why);
	}
	return f;
}

/* If the new state has no space for one more deleted mailbox, removes its oldest, and sets *again: the mail of that one
 * is then missing too. */
static enum fail restore_overflow(struct retaining *r, bool *again, struct failure *why)
{
	*again = r->deleted->n >= DELETED_MAILBOXES_MAX;
	if (!*again)
		return restore_apart(r, OVERFLOW_NAME, r->messages[0].at, r->n_overflow, why);
	r->a->report.retained -= (unsigned)r->n_overflow; /* the next pass counts them */
	while (r->deleted->n >= DELETED_MAILBOXES_MAX)
		deleted_mailboxes_remove_oldest(r->deleted);
	return FAIL_NONE;
}

static void retaining_finish(struct retaining *r)
{
	for (unsigned i = 0; i < 2; i++) {
		mem_free(r->messages[i].at);
		containers_finish(&r->containers[i]);
	}
	deleted_mailboxes_destroy(&r->deleted);
}

enum fail amending_compare_earlier(struct amending *a, const struct oid *commit, const struct held_messages *gone,
				   enum verdict_rule *rules, struct failure *why)
{
	struct retaining r = {
		.a = a, .side = a->by->theirs, .rule = RETAIN_DOUBTFUL, .messages[1].has_tombstones = true
	};
	enum fail f = home_load_after(a->source, commit, a->was, &r.later, why);

	if (f != FAIL_NONE)
		return f;
	f = compare(&r, why);
	if (f == FAIL_NONE)
		amending_dismiss_known(a, gone, rules, r.messages);
	retaining_finish(&r);
	home_unref(&r.later);
	return f;
}

/* (G6) The other side may have deleted mail that the merge has dropped too. */
static enum fail return_untraced(struct retaining *r, struct failure *why)
{
	struct retaining other = { .a = r->a,
				   .side = r->side,
				   .later = amending_other_side(r->a, r->side),
				   .rule = r->rule,
				   .messages[1].has_tombstones = true };
	enum fail f = compare(&other, why);

	if (f == FAIL_NONE)
		f = amending_return_untraced(r->a, r->side, r->rule, r->messages, &other.messages[1], why);
	retaining_finish(&other);
	return f;
}

static enum fail retain_pass(struct amending *a, struct home *side, enum retention rule, bool *again,
			     struct failure *why)
{
	struct retaining r = {
		.a = a, .side = side, .later = a->next, .rule = rule, .messages[1].has_tombstones = rule != RETAIN_ALL
	};
	enum fail f = compare(&r, why);

	*again = false;
	if (f == FAIL_NONE && rule == RETAIN_ALL)
		find_missing(&r);
	else if (f == FAIL_NONE)
		f = return_untraced(&r, why);
	if (f == FAIL_NONE)
		f = restore_all(&r, why);
	if (f == FAIL_NONE && r.n_overflow > 0)
		f = restore_overflow(&r, again, why);
	if (f == FAIL_NONE && r.deleted)
		f = home_put_deleted(a->next, r.deleted, a->change, why);
	retaining_finish(&r);
	return f;
}

enum fail amending_retain(struct amending *a, struct home *side, enum retention rule, struct failure *why)
{
	bool again;
	enum fail f = retain_pass(a, side, rule, &again, why);

	return f == FAIL_NONE && again ? retain_pass(a, side, rule, &again, why) : f;
}
