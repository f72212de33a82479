/* mailbox/op_deleted.c - deleted mail: what other ops leave behind, undelete, forget (docs/internals/format.md,
 * "Deleted mail").
 */
#include <assert.h>

#include "lib/base/limits.h"
#include "mailbox/draft.h"

#include "lib/base/banned.h"

#define TOMBSTONE_S (INT64_C(30) * 86400) /* whatever the retention; ours: its default */

static const struct uid_range everything = { 1, UID_LAST };

/* Recording deletions. --------------------------------------------------------------------------------------------- */

/* Returns the mailbox's HIGHESTMODSEQ before this op. */
static uint64_t modseq_before(const struct draft *d, const struct mailbox *m)
{
	for (unsigned i = 0; i < d->n_touched; i++)
		if (d->touched[i] == m && d->originals[i])
			return d->originals[i]->info.highestmodseq;
	return m->info.highestmodseq;
}

void draft_record_removals(struct draft *d, struct mailbox *m)
{
	if (m->info.deleted_mail.since == 0)
		m->info.deleted_mail.since = modseq_before(d, m);
}

static void note_oldest(struct mailbox_deleted *mail, int64_t time)
{
	if (mail->oldest == 0 || time < mail->oldest)
		mail->oldest = time;
}

/* Records `msg` as an entry of deleted mail.  Without content, the entry is a tombstone. */
static void note_grave(struct draft *d, const struct message *msg)
{
	struct buf b;

	buf_init(&b, TREE_LEN_MAX);
	message_put_again(&b, msg);
	edits_add(&d->buried, msg->uid, arena_copy(&d->graves, buf_view(&b)), message_stored(msg));
	buf_finish(&b);
}

/* Returns the tombstone of a message whose content is dropped. */
static struct message name_of(struct draft *d, const struct message *msg)
{
	struct message name = { .uid = msg->uid, .guid = msg->guid, .origin = msg->origin };

	if (oid_is_none(&d->nothing))
		d->nothing = change_add(d->change, OBJECT_BLOB, VIEW_NONE);
	name.blob = d->nothing;
	return name;
}

void draft_bury(struct draft *d, struct mailbox *m, const struct message *msg, bool whole)
{
	struct message grave = *msg;

	if (!whole || !d->keeps)
		grave = name_of(d, msg);
	grave.modseq = modseq_of(d->stamp);
	grave.deleted = d->stamp;
	grave.deleted_time = d->op->time;
	m->info.deleted_mail.octets += grave.size;
	note_oldest(&m->info.deleted_mail, grave.deleted_time);
	note_grave(d, &grave);
}

void draft_bury_name(struct draft *d, struct mailbox *m, const struct message *deleted)
{
	struct message name = name_of(d, deleted);

	name.modseq = deleted->modseq;
	name.deleted = d->stamp;
	name.deleted_time = deleted->deleted_time;
	m->info.deleted_mail.octets -= deleted->size;
	note_grave(d, &name);
}

enum fail draft_put_buried(struct draft *d, struct mailbox *m, struct failure *why)
{
	enum fail f = FAIL_NONE;

	if (d->buried.n)
		f = mailbox_edit_deleted(m, d->buried.at, d->buried.n, d->source, d->change, why);
	if (f != FAIL_NONE)
		return f;
	d->buried.n = 0;
	arena_reset(&d->graves);
	return FAIL_NONE;
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

enum fail draft_read_deleted(struct draft *d, struct failure *why)
{
	enum fail f = d->deleted ? FAIL_NONE : home_deleted(d->next, d->source, &d->deleted, why);

	if (f == FAIL_NONE && !d->deleted)
		d->deleted = deleted_mailboxes_create();
	return f;
}

static bool has_mail(const struct mailbox *m)
{
	bool waits = m->pending_changed ? m->pending->n > 0 : mailbox_has_pending(m);

	return m->info.messages > 0 || m->info.deleted_mail.octets > 0 || waits;
}

enum fail draft_bury_mailbox(struct draft *d, const struct mailbox *m, struct failure *why)
{
	struct deleted_mailbox grave = { .id = m->info.id,
					 .octets = m->info.octets + m->info.deleted_mail.octets,
					 .deleted = d->stamp,
					 .time = d->op->time,
					 .name = m->info.name,
					 .tree = m->tree };
	enum fail f;

	if (!d->keeps || !has_mail(m))
		return FAIL_NONE;
	f = draft_read_deleted(d, why);
	if (f != FAIL_NONE)
		return f;
	while (d->deleted->n >= DELETED_MAILBOXES_MAX / 4)
		deleted_mailboxes_remove_oldest(d->deleted);
	deleted_mailboxes_put(d->deleted, &grave);
	return d->in_batch ? FAIL_NONE : home_put_deleted(d->next, d->deleted, d->change, why);
}

/* Undelete. -------------------------------------------------------------------------------------------------------- */

/* Mail deleted from a mailbox is in up to three places: its deleted mail and, if the mailbox itself was deleted, the
 * messages and the deleted mail that it had at that time. */
struct undeleting {
	struct mailbox *to;
	struct place {
		struct mailbox *holder; /* the mailbox that they belong to */
		struct mailbox *all;    /* the messages: `holder` itself, or its deleted mail */
	} places[3];
	unsigned n, at;
	const struct pending *pending; /* of a deleted mailbox; NULL: they stay there */
	struct flag_set set;           /* scratch */
};

/* Restores a message as new mail, but with its old guid, so that undeleting it on two nodes yields one copy. */
static enum fail take_back_one(struct draft *d, const struct message *msg, struct failure *why)
{
	struct undeleting *u = d->work;
	struct place *p = &u->places[u->at];
	struct message copy = *msg;
	enum fail f;

	if (msg->size == 0)
		return FAIL_NONE; /* a tombstone */
	copy.deleted = (struct stamp){ 0 };
	f = draft_copy_in(d, u->to, &u->set, &copy, msg->flags & ~(unsigned)FLAG_DELETED, why);
	if (f != FAIL_NONE)
		return f;
	draft_note_pair(d, msg->uid, &copy);
	draft_changed(d, msg->uid);
	if (p->holder == p->all) {
		edits_add(&d->removed, msg->uid, VIEW_NONE, NULL);
		count_message(p->holder, msg, msg->flags, -1);
		return FAIL_NONE;
	}
	draft_bury_name(d, p->holder, msg);
	return FAIL_NONE;
}

static enum fail take_back_pending(struct draft *d, struct failure *why)
{
	struct undeleting *u = d->work;
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < u->pending->n && f == FAIL_NONE; i++) {
		struct message copy;

		pending_message(&u->pending->at[i], &copy);
		f = draft_copy_in(d, u->to, &u->set, &copy, copy.flags & ~(unsigned)FLAG_DELETED, why);
		if (f == FAIL_NONE)
			draft_note_pair(d, 0, &copy);
	}
	if (f == FAIL_NONE)
		mailbox_set_pending(d->apart, pending_create());
	return f;
}

static enum fail put_taken_back(struct draft *d, struct failure *why)
{
	struct undeleting *u = d->work;
	struct place *p = &u->places[u->at];
	enum fail f = draft_edit(d, u->to, &d->added, why);

	if (f == FAIL_NONE && d->removed.n)
		f = draft_edit(d, p->holder, &d->removed, why);
	return f == FAIL_NONE ? draft_put_buried(d, p->holder, why) : f;
}

/* Finds the deleted mailbox, which is modified separately. */
static enum fail find_deleted_mailbox(struct draft *d, struct undeleting *u, struct failure *why)
{
	struct deleted_mailbox *found;
	struct mailbox *m;
	int64_t time;
	enum fail f = draft_read_deleted(d, why);

	if (f != FAIL_NONE)
		return f;
	found = deleted_mailboxes_find(d->deleted, &d->op->mailbox);
	if (!found)
		return FAIL_NONE;
	f = deleted_mailbox(d->deleted, (unsigned)(found - d->deleted->at), d->source, &m, &time, why);
	if (f == FAIL_NONE && d->op->on)
		f = mailbox_pending(m, d->source, &u->pending, why);
	if (f == FAIL_NONE)
		d->apart = mailbox_copy(m);
	return f;
}

/* Returns the mailbox with the deleted mailbox's name, creating it if necessary. */
static enum fail make_again(struct draft *d, struct mailbox **out, struct failure *why)
{
	struct mailbox *m = NULL;
	const struct view name = d->apart->info.name;
	enum fail f = home_find_any(d->next, d->source, name, &m, why);

	if (f == FAIL_NOTFOUND)
		f = mailbox_name_is_collection(name) ? draft_create_collection(d, name, &m, why)
						     : draft_create(d, name, d->apart->info.special_use, &m, why);
	if (f == FAIL_NONE)
		*out = draft_touch(d, m);
	return f;
}

static enum fail add_deleted_mail(struct draft *d, struct undeleting *u, struct mailbox *holder, struct failure *why)
{
	struct place *p = &u->places[u->n];
	enum fail f = mailbox_own_deleted(holder, d->source, &p->all, why);

	p->holder = holder;
	u->n += f == FAIL_NONE;
	return f;
}

/* Reads everything needed to start on each place. */
static enum fail begin_undelete(struct draft *d, struct failure *why)
{
	struct undeleting *u = arena_alloc(&d->arena, sizeof(*u));
	struct mailbox *m = NULL;
	enum fail f = home_find_id(d->next, d->source, &d->op->mailbox, &m, why), f2;

	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		return f;
	f2 = find_deleted_mailbox(d, u, why);
	if (f2 != FAIL_NONE)
		return f2;
	if (!m && !d->apart)
		return fail_with(why, FAIL_NOTFOUND, "the deleted mail is no longer retained");
	f = FAIL_NONE;
	if (m)
		u->to = draft_touch(d, m);
	else
		f = make_again(d, &u->to, why);
	if (f == FAIL_NONE && m)
		f = add_deleted_mail(d, u, u->to, why);
	if (f == FAIL_NONE && d->apart) {
		u->places[u->n++] = (struct place){ d->apart, d->apart };
		f = add_deleted_mail(d, u, d->apart, why);
	}
	flag_set_init(&u->set, &d->arena);
	if (f == FAIL_NONE)
		d->work = u;
	return f;
}

enum fail draft_put_apart(struct draft *d, struct failure *why)
{
	struct mailbox *m = d->apart;
	struct deleted_mailbox grave = *deleted_mailboxes_find(d->deleted, &m->info.id);

	if (!has_mail(m)) {
		deleted_mailboxes_remove(d->deleted, &m->info.id);
	} else {
		mailbox_write(m, d->change);
		grave.mailbox = NULL;
		grave.tree = m->tree;
		grave.octets = m->info.octets + m->info.deleted_mail.octets;
		grave.deleted = d->stamp;
		deleted_mailboxes_put(d->deleted, &grave);
	}
	return home_put_deleted(d->next, d->deleted, d->change, why);
}

enum fail run_undelete(struct draft *d, struct failure *why)
{
	enum fail f = d->work ? FAIL_NONE : begin_undelete(d, why);
	struct undeleting *u = d->work;

	while (f == FAIL_NONE && u->at < u->n) {
		if (!d->pass.mailbox)
			pass_begin(d, u->places[u->at].all, d->op->uids, d->op->n_uids, take_back_one, put_taken_back);
		f = pass_run(d, why);
		if (f != FAIL_NONE)
			return f;
		d->pass.mailbox = NULL;
		u->at++;
	}
	if (f == FAIL_NONE && u->pending && u->pending->n)
		f = take_back_pending(d, why);
	if (f != FAIL_NONE)
		return f;
	d->where = u->to->info.name;
	d->result->target = u->to->info.id;
	d->result->uidvalidity = u->to->info.uidvalidity;
	d->result->changed = d->result->n > 0;
	if (d->result->n == 0)
		return FAIL_NONE;
	f = draft_put_added(d, u->to, why);
	return f == FAIL_NONE && d->apart ? draft_put_apart(d, why) : f;
}

/* Forget. ---------------------------------------------------------------------------------------------------------- */

struct forgetting {
	unsigned at;                 /* mailboxes visited, in name order */
	bool forgets;                /* anything was forgotten */
	struct mailbox_deleted left; /* of the current mailbox */
};

/* Returns the deletion time before which no tombstone stays.  By a tombstone, a merge can tell a removed message from
 * one that a rolled-back node never had (safeguard.h, G6). */
static int64_t tombstone_cutoff(const struct draft *d)
{
	const int64_t least = d->op->time > TOMBSTONE_S ? d->op->time - TOMBSTONE_S : 0;

	return least < d->op->before ? least : d->op->before;
}

static enum fail forget_one(struct draft *d, const struct message *msg, struct failure *why)
{
	struct forgetting *g = d->work;

	(void)why;
	if (msg->deleted_time < tombstone_cutoff(d)) {
		edits_add(&d->buried, msg->uid, VIEW_NONE, NULL);
		deleted_mail_lacks(&g->left, msg->modseq);
	} else {
		note_oldest(&g->left, msg->deleted_time);
		if (msg->deleted_time >= d->op->before || msg->size == 0)
			return FAIL_NONE;
		draft_bury_name(d, d->apart, msg);
	}
	g->left.octets -= msg->size;
	return FAIL_NONE;
}

static enum fail put_forgotten(struct draft *d, struct failure *why)
{
	return draft_put_buried(d, d->apart, why);
}

static bool has_old(const struct draft *d, const struct mailbox *m)
{
	const struct mailbox_deleted *mail = &m->info.deleted_mail;

	return mail->oldest != 0 && mail->oldest < (mail->octets > 0 ? d->op->before : tombstone_cutoff(d));
}

/* Continues after FAIL_AGAIN, so that the source can record as many missing objects as possible. */
static enum fail read_forgetful(struct draft *d, struct failure *why)
{
	enum fail worst = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(d->was, WITH_COLLECTIONS); i++) {
		struct mailbox *m, *all;
		enum fail f = home_mailbox(d->was, d->source, i, &m, why);

		if (f == FAIL_NONE && has_old(d, m))
			f = mailbox_deleted(m, d->source, &all, why);
		if (f != FAIL_NONE && (f != FAIL_AGAIN || d->source->n_missing == MISSING_MAX))
			return f;
		if (f == FAIL_AGAIN)
			worst = f;
	}
	return worst;
}

/* Starts on the next mailbox that has mail to forget.  False: there is none.  Everything is already read. */
static bool begin_forgetful(struct draft *d, struct forgetting *g)
{
	struct mailbox *m = NULL, *all = NULL;
	enum fail f = FAIL_NONE;

	mailbox_unref(&d->apart);
	while (g->at < home_mailboxes(d->was, WITH_COLLECTIONS) && f == FAIL_NONE && (!m || !has_old(d, m)))
		f = home_mailbox(d->was, d->source, g->at++, &m, NULL);
	if (f == FAIL_NONE && (!m || !has_old(d, m)))
		return false;
	if (f == FAIL_NONE) {
		d->apart = mailbox_copy(m);
		g->left = m->info.deleted_mail;
		g->left.oldest = 0;
		f = mailbox_own_deleted(d->apart, d->source, &all, NULL);
	}
	assert(f == FAIL_NONE);
	pass_begin(d, all, &everything, 1, forget_one, put_forgotten);
	return true;
}

/* Nothing that IMAP clients see changes, not even HIGHESTMODSEQ. */
static void put_forgetful(struct draft *d, struct forgetting *g)
{
	if (!d->apart->deleted_changed && g->left.oldest == d->apart->info.deleted_mail.oldest)
		return; /* its old entries are all tombstones that stay */
	g->forgets = true;
	d->apart->info.deleted_mail = g->left;
	mailbox_write(d->apart, d->change);
	home_put_mailbox(d->next, d->apart);
}

static enum fail forget_mailboxes(struct draft *d, struct forgetting *g, struct failure *why)
{
	enum fail f = draft_read_deleted(d, why);
	bool any = false;

	if (f != FAIL_NONE)
		return f;
	for (unsigned i = d->deleted->n; i-- > 0;) {
		struct guid id = d->deleted->at[i].id;

		if (d->deleted->at[i].time >= d->op->before)
			continue;
		deleted_mailboxes_remove(d->deleted, &id);
		any = true;
	}
	g->forgets |= any;
	return any ? home_put_deleted(d->next, d->deleted, d->change, why) : FAIL_NONE;
}

enum fail run_forget(struct draft *d, struct failure *why)
{
	struct forgetting *g = d->work;
	enum fail f = FAIL_NONE;

	if (!g) {
		g = arena_alloc(&d->arena, sizeof(*g));
		f = read_forgetful(d, why);
		if (f == FAIL_NONE)
			f = forget_mailboxes(d, g, why);
		if (f != FAIL_NONE)
			return f;
		d->work = g;
	}
	while (d->pass.mailbox || begin_forgetful(d, g)) {
		f = pass_run(d, why);
		if (f != FAIL_NONE)
			return f;
		d->pass.mailbox = NULL;
		put_forgetful(d, g);
	}
	d->result->changed = g->forgets;
	return FAIL_NONE;
}
