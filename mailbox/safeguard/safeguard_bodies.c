/* mailbox/safeguard/safeguard_bodies.c - drops the messages whose bodies a state may not name: (G4) and (G9) of
 * safeguard.h.
 *
 * An honest thin node breaks (G4) by moving or copying a message that the servers have forgotten, or that they store in
 * another form by now.  In the second case the message stays, in the servers' form. */
#include "mailbox/safeguard/safeguard_state.h"

#include "lib/base/banned.h"

struct dropping {
	struct amending *a;
	const struct oid_set *purged; /* the messages to drop; NULL: the unproven ones */
	struct containers known_containers;
	struct held_messages known; /* all messages of the state that is believed, sorted */
	struct deleted_mailboxes *deleted;
	struct view shown_in; /* the name of the current mailbox, unless it is deleted */
};

static bool is_forbidden(const struct dropping *d, const struct message *m)
{
	if (d->purged)
		return oid_set_find(d->purged, &m->blob) && !held_messages_find(&d->known, &m->blob);
	return oid_set_find(d->a->by->unproven, message_stored(m)) != NULL;
}

static void note_dropped(struct dropping *d, const struct message *m)
{
	struct orphans *all = &d->a->report.dropped;

	if (!d->purged && (d->a->all_purged || oid_set_find(&d->a->purged, &m->blob)))
		return; /* it is not lost, and no other node need be asked for it */
	verdicts_add(&d->a->report.verdicts, (struct message_verdict){ .outcome = VERDICT_DROPPED,
								       .rule = d->purged ? RULE_PURGED : RULE_NO_BODY,
								       .mailbox = d->shown_in,
								       .uid = m->uid,
								       .guid = m->guid,
								       .origin = m->origin });
	if (d->purged) {
		d->a->report.purged++;
		return;
	}
	if ((all->n & (all->n - 1)) == 0)
		all->at = mem_grow(all->at, all->n ? 2 * all->n : 1, sizeof(all->at[0]));
	all->at[all->n++] = (struct orphan){ m->blob, *message_stored(m), m->deleted.clock ? VIEW_NONE : d->shown_in,
					     m->date, m->size };
}

/* Gives the message the form that it has in the old state.  False: it is not there, and must be dropped. */
static bool adopt_known_form(struct dropping *d, struct message *m)
{
	const struct held_message *known = held_messages_find(&d->known, &m->blob);

	if (!known || known->message.size != m->size) {
		note_dropped(d, m);
		return false;
	}
	message_take_form(m, &known->message);
	return true;
}

static void count_dropped(struct mailbox *m, const struct message *message, uint64_t modseq)
{
	if (message->deleted.clock)
		m->info.deleted_mail.octets -= message->size;
	else
		count_message(m, message, message->flags, -1);
	m->info.highestmodseq = modseq;
	mailbox_note_nameless(m, modseq);
}

/* `all` has every message of `m`.  Edits either the live ones or the deleted ones. */
static enum fail drop_from_tree(struct dropping *d, struct mailbox *m, const struct held_messages *all, bool deleted,
				struct failure *why)
{
	struct amending *a = d->a;
	struct edit *edits = mem_array(all->n + 1, sizeof(edits[0]));
	enum fail f = FAIL_NONE;
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++) {
		struct message message = all->at[i].message;

		if (message.uid == 0 || (message.deleted.clock != 0) != deleted || !is_forbidden(d, &message))
			continue;
		if (adopt_known_form(d, &message)) {
			edits[n++] = amending_edit(a, &message);
		} else {
			edits[n++] = (struct edit){ .uid = message.uid };
			count_dropped(m, &message, modseq_of(a->stamp));
		}
	}
	if (n > 0 && deleted)
		f = mailbox_edit_deleted(m, edits, n, a->source, a->change, why);
	else if (n > 0)
		f = mailbox_edit(m, edits, n, a->source, a->change, why);
	mem_free(edits);
	return f;
}

static enum fail drop_pending(struct dropping *d, struct mailbox *m, struct failure *why)
{
	const struct pending *all;
	struct pending *left;
	enum fail f = mailbox_pending(m, d->a->source, &all, why);

	if (f != FAIL_NONE)
		return f;
	left = pending_create();
	for (size_t i = 0; i < all->n; i++) {
		struct message message;

		pending_message(&all->at[i], &message);
		if (!is_forbidden(d, &message) || adopt_known_form(d, &message))
			pending_put(left, &message.guid, amending_edit(d->a, &message).name, message_stored(&message));
	}
	if (left->n < all->n)
		mailbox_note_pending_removed(m, modseq_of(d->a->stamp));
	mailbox_set_pending(m, left);
	return FAIL_NONE;
}

/* Nobody has deleted the dropped mail, and a server that this node has forgotten may have it.  So the mailbox goes on
 * saying that every removal has an entry, and that server returns the mail (G6). */
static void disown_drops(const struct amending *a, const struct mailbox *was, struct mailbox *m)
{
	const uint64_t untraced = deleted_mail_untraced(&was->info.deleted_mail);

	if (!a->all_purged && a->purged.n == 0 && untraced < m->info.deleted_mail.since)
		m->info.deleted_mail.untraced = untraced;
}

static void put_back(struct dropping *d, const struct container *h, struct mailbox *m)
{
	struct deleted_mailbox *entry;

	disown_drops(d->a, h->mailbox, m);
	mailbox_write(m, d->a->change);
	if (h->deleted_time == NOT_DELETED) {
		home_put_mailbox(d->a->next, m);
		return;
	}
	entry = deleted_mailboxes_find(d->deleted, &m->info.id);
	if (oid_equal(&entry->tree, &m->tree))
		return;
	entry->tree = m->tree;
	entry->octets = m->info.octets + m->info.deleted_mail.octets;
	entry->deleted = d->a->stamp;
}

static enum fail drop_from_container(struct dropping *d, const struct container *h, struct failure *why)
{
	struct held_messages all[2] = { 0 };
	struct mailbox *m = mailbox_copy(h->mailbox);
	enum fail f = containers_compare((const struct container *const[2]){ h, NULL }, d->a->source, all, why);

	d->shown_in = h->deleted_time == NOT_DELETED ? h->mailbox->info.name : VIEW_NONE;
	if (f == FAIL_NONE)
		f = drop_from_tree(d, m, &all[0], false, why);
	if (f == FAIL_NONE)
		f = drop_from_tree(d, m, &all[0], true, why);
	if (f == FAIL_NONE)
		f = drop_pending(d, m, why);
	if (f == FAIL_NONE)
		put_back(d, h, m);
	mailbox_unref(&m);
	mem_free(all[0].at);
	return f;
}

static enum fail list_known(struct dropping *d, struct home *believed, struct failure *why)
{
	struct held_messages all[2] = { 0 };
	enum fail f = containers_list(believed, NULL, d->a->source, &d->known_containers, why);

	for (size_t i = 0; i < d->known_containers.n && f == FAIL_NONE; i++)
		f = containers_compare((const struct container *const[2]){ &d->known_containers.at[i], NULL },
				       d->a->source, all, why);
	d->known = all[0];
	held_messages_sort(&d->known);
	return f;
}

static enum fail drop_forbidden(struct amending *a, struct home *believed, const struct oid_set *purged,
				struct failure *why)
{
	struct dropping d = { .a = a, .purged = purged };
	struct containers changed = { 0 };
	enum fail f = list_known(&d, believed, why);

	if (f == FAIL_NONE)
		f = containers_list(a->next, believed, a->source, &changed, why);
	if (f == FAIL_NONE)
		f = home_deleted(a->next, a->source, &d.deleted, why);
	for (size_t i = 0; i < changed.n && f == FAIL_NONE; i++)
		f = drop_from_container(&d, &changed.at[i], why);
	if (f == FAIL_NONE && d.deleted)
		f = home_put_deleted(a->next, d.deleted, a->change, why);
	deleted_mailboxes_destroy(&d.deleted);
	containers_finish(&changed);
	containers_finish(&d.known_containers);
	mem_free(d.known.at);
	return f;
}

enum fail amending_drop_unproven(struct amending *a, struct failure *why)
{
	return drop_forbidden(a, a->was, NULL, why);
}

enum fail amending_drop_purged(struct amending *a, struct home *side, const struct oid_set *purged, struct failure *why)
{
	return drop_forbidden(a, side, purged, why);
}
