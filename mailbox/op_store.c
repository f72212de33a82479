/* mailbox/op_store.c - changes the stored form of messages: cuts them into parts (parts.h), seals or unseals them.
 *
 * (S1) Nothing that a client sees changes: no UID, flag, MODSEQ or HIGHESTMODSEQ.
 * (S2) The op matches entries by message id, and adds a form to the change only if an entry takes it.  So it brings
 *      back nothing that was expunged or purged after the form was made.
 * (S3) A deleted mailbox keeps the stamp of its deletion, so that an undelete on another node wins the merge.  Its
 *      HIGHESTMODSEQ, which nobody can see, is raised instead (merge/deleted.c).
 * (S4) A form is taken only if it suits the account as it is now: sealing may have been turned on or off since it was
 *      made.  A sealed form is not replaced by another sealed one.  With op->on, the entries lack their objects, and
 * any form will do. */
#include <assert.h>

#include "mailbox/draft.h"
#include "mailbox/seal/seal.h"

#include "lib/base/banned.h"

/* An id may name both a mailbox of the account and a deleted one. */
enum { LIVE_MAILBOX, DELETED_MAILBOX, HOLDERS };

struct storing {
	struct mailbox *holders[HOLDERS]; /* borrowed; NULL: there is none */
	unsigned at;                      /* in `holders`; d->apart is its copy */
	struct seal_state seal;
	bool in_deleted_mail;
	unsigned before; /* result->n when this holder was begun */
	bool *added;     /* for each of op->forms: its objects are in the change */
};

static struct seal_key_id key_of(const struct op_form *form)
{
	return form->parts ? form->parts->key : (struct seal_key_id){ 0 };
}

/* (S4) */
static bool is_improvement(const struct draft *d, const struct message *msg, const struct op_form *form)
{
	const struct storing *s = d->work;
	const struct seal_key_id key = key_of(form);

	if (d->op->on)
		return !oid_equal(message_stored(msg), form->parts ? &form->parts->id : &form->blob);
	if (!seal_key_id_equal(&key, &s->seal.key))
		return false;
	if (!seal_key_id_is_none(&key))
		return !message_is_sealed(msg);
	return message_is_sealed(msg) || (form->parts && oid_is_none(&msg->parts));
}

/* Returns the name of the message's entry in its new form, which *msg then has.  Empty: the op has no form for it. */
static struct view convert(struct draft *d, struct message *msg, struct arena *names)
{
	struct storing *s = d->work;
	const struct op_form *form;
	struct view name;
	struct buf b;
	unsigned i = 0;

	while (i < d->op->n_forms && !oid_equal(&d->op->forms[i].blob, &msg->blob))
		i++;
	if (i == d->op->n_forms || !is_improvement(d, msg, &d->op->forms[i]))
		return VIEW_NONE;
	form = &d->op->forms[i];
	if (!s->added[i] && form->parts) /* (S2) */
		parts_add_to_change(form->parts, d->change);
	else if (!s->added[i])
		change_add_blob(d->change, form->whole);
	s->added[i] = true;
	msg->parts = form->parts ? form->parts->id : (struct oid){ 0 };
	msg->key = key_of(form);
	d->result->n++;
	buf_init(&b, TREE_LEN_MAX);
	message_put_again(&b, msg);
	name = arena_copy(names, buf_view(&b));
	buf_finish(&b);
	return name;
}

static enum fail store_one(struct draft *d, const struct message *msg, struct failure *why)
{
	const struct storing *s = d->work;
	struct message stored = *msg;
	struct view name = convert(d, &stored, s->in_deleted_mail ? &d->graves : &d->entries);

	(void)why;
	if (name.len)
		edits_add(s->in_deleted_mail ? &d->buried : &d->added, stored.uid, name, message_stored(&stored));
	return FAIL_NONE;
}

static enum fail put_stored(struct draft *d, struct failure *why)
{
	enum fail f = d->added.n ? draft_edit(d, d->apart, &d->added, why) : FAIL_NONE;

	return f == FAIL_NONE ? draft_put_buried(d, d->apart, why) : f;
}

static void store_pending(struct draft *d)
{
	const struct pending *all = NULL;
	struct pending *next = NULL;
	enum fail f = mailbox_pending(d->apart, d->source, &all, NULL);

	assert(f == FAIL_NONE); /* read_holder */
	for (size_t i = 0; i < all->n; i++) {
		struct message msg;
		struct view name;

		pending_message(&all->at[i], &msg);
		name = convert(d, &msg, &d->entries);
		if (name.len == 0)
			continue;
		next = next ? next : pending_copy(all);
		pending_put(next, &msg.guid, name, message_stored(&msg));
	}
	if (next)
		mailbox_set_pending(d->apart, next);
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

static enum fail read_holder(struct draft *d, struct mailbox *m, struct failure *why)
{
	const struct pending *pending;
	struct mailbox *deleted;
	enum fail f = mailbox_deleted(m, d->source, &deleted, why);

	return f == FAIL_NONE ? mailbox_pending(m, d->source, &pending, why) : f;
}

static enum fail find_holders(struct draft *d, struct mailbox *out[HOLDERS], struct failure *why)
{
	const struct deleted_mailbox *found;
	int64_t time;
	enum fail f = home_find_id(d->was, d->source, &d->op->mailbox, &out[LIVE_MAILBOX], why);

	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		f = draft_read_deleted(d, why);
	found = f == FAIL_NONE ? deleted_mailboxes_find(d->deleted, &d->op->mailbox) : NULL;
	if (found)
		f = deleted_mailbox(d->deleted, (unsigned)(found - d->deleted->at), d->source, &out[DELETED_MAILBOX],
				    &time, why);
	for (unsigned i = 0; i < HOLDERS && f == FAIL_NONE; i++)
		f = out[i] ? read_holder(d, out[i], why) : FAIL_NONE;
	return f;
}

static enum fail begin_store(struct draft *d, struct failure *why)
{
	struct storing *s = arena_alloc(&d->arena, sizeof(*s));
	enum fail f = seal_read_state(d->was, d->source, &s->seal, why);

	if (f == FAIL_NONE)
		f = find_holders(d, s->holders, why);
	s->added = arena_alloc(&d->arena, d->op->n_forms * sizeof(s->added[0]));
	if (f == FAIL_NONE)
		d->work = s;
	return f;
}

/* Begins with the messages of the next holder, or with its deleted mail.  False: there are no more. */
static bool begin_pass(struct draft *d, struct storing *s)
{
	struct mailbox *m = NULL;

	if (s->in_deleted_mail) {
		enum fail f = mailbox_own_deleted(d->apart, d->source, &m, NULL);

		assert(f == FAIL_NONE); /* read_holder */
	} else {
		while (s->at < HOLDERS && !s->holders[s->at])
			s->at++;
		if (s->at == HOLDERS)
			return false;
		mailbox_unref(&d->apart);
		m = d->apart = mailbox_copy(s->holders[s->at]);
		s->before = d->result->n;
		d->where = arena_copy(&d->arena, m->info.name);
	}
	pass_begin(d, m, d->op->uids, d->op->n_uids, store_one, put_stored);
	return true;
}

static enum fail put_deleted_mailbox(struct draft *d, struct failure *why)
{
	struct deleted_mailbox entry = *deleted_mailboxes_find(d->deleted, &d->op->mailbox);

	d->apart->info.highestmodseq = modseq_of(d->stamp); /* (S3) */
	mailbox_write(d->apart, d->change);
	entry.mailbox = NULL;
	entry.tree = d->apart->tree;
	deleted_mailboxes_put(d->deleted, &entry);
	return home_put_deleted(d->next, d->deleted, d->change, why);
}

static enum fail end_holder(struct draft *d, struct storing *s, struct failure *why)
{
	const unsigned holder = s->at++;

	store_pending(d);
	if (d->result->n == s->before)
		return FAIL_NONE;
	if (holder == DELETED_MAILBOX)
		return put_deleted_mailbox(d, why);
	mailbox_write(d->apart, d->change); /* (S1) */
	home_put_mailbox(d->next, d->apart);
	return FAIL_NONE;
}

enum fail run_store(struct draft *d, struct failure *why)
{
	enum fail f = d->work ? FAIL_NONE : begin_store(d, why);
	struct storing *s = d->work;

	while (f == FAIL_NONE && (d->pass.mailbox || begin_pass(d, s))) {
		f = pass_run(d, why);
		if (f != FAIL_NONE)
			return f;
		d->pass.mailbox = NULL;
		s->in_deleted_mail = !s->in_deleted_mail;
		if (!s->in_deleted_mail)
			f = end_holder(d, s, why);
	}
	d->result->changed = d->result->n > 0;
	return f;
}
