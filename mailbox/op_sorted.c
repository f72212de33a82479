/* mailbox/op_sorted.c - delivers a message to several of a user's mailboxes, or with flags, as the user's Sieve script
 * directs.
 *
 * One op covers all the mailboxes atomically, so a retried delivery creates no duplicates. */
#include "mailbox/draft.h"

#include "lib/base/banned.h"

static enum fail create(struct draft *d, const struct op_place *in, struct mailbox **out, struct failure *why)
{
	enum fail f = draft_create(d, in->name, in->special_use, out, why);

	if (f == FAIL_NONE) /* many mail clients show only subscribed mailboxes */
		home_set_line(d->next, "subscribe", (*out)->info.name, view_of("", 0), d->stamp);
	return f;
}

/* Finds a mailbox created by this op, which is not in the account yet. */
static struct mailbox *find_made(struct draft *d, struct view name)
{
	for (unsigned i = 0; i < d->n_touched; i++)
		if (!d->originals[i] && view_equal(d->touched[i]->info.name, name))
			return d->touched[i];
	return NULL;
}

static enum fail find_mailbox(struct draft *d, const struct op_place *in, struct mailbox **out, struct failure *why)
{
	enum fail f;

	*out = find_made(d, in->name);
	if (*out)
		return FAIL_NONE;
	if (!in->create)
		return draft_for_delivery(d, in->name, out, why);
	f = draft_named(d, in->name, out, why);
	return f == FAIL_NOTFOUND ? create(d, in, out, why) : f;
}

/* Two names may resolve to one mailbox, which then gets the message once. */
static bool has_it(const struct draft *d, unsigned i, const struct mailbox *m, const struct guid *has)
{
	for (unsigned k = 0; k < i; k++)
		if (guid_equal(&has[k], &m->info.id) &&
		    oid_equal(&d->op->messages[k].blob->id, &d->op->messages[i].blob->id))
			return true;
	return false;
}

static enum fail add_one(struct draft *d, struct flag_set *set, unsigned i, struct guid *has, struct failure *why)
{
	const struct op_message *in = &d->op->messages[i];
	struct mailbox *m = NULL;
	bool came = false;
	enum fail f = find_mailbox(d, &d->op->places[i], &m, why);

	if (f == FAIL_NONE && d->op->on)
		f = draft_has_come(d, m, i, &came, why);
	if (f != FAIL_NONE)
		return f;
	if (i == 0)
		d->result->target = m->info.id;
	has[i] = m->info.id;
	if (came || has_it(d, i, m, has))
		return FAIL_NONE;
	m = draft_touch(d, m);
	f = draft_add_message(d, m, set, i, why);
	if (f == FAIL_NONE)
		f = draft_put_added(d, m, why);
	if (f != FAIL_NONE)
		return f;
	if (!d->result->changed) { /* the commit subject names the first mailbox */
		d->where = m->info.name;
		d->result->uidvalidity = m->info.uidvalidity;
		draft_changed(d, d->result->to[i]);
	}
	op_message_add_to_change(in, d->change); /* the store writes a repeated blob once */
	d->result->changed = true;
	return FAIL_NONE;
}

enum fail run_sorted(struct draft *d, struct failure *why)
{
	unsigned n = d->op->n_messages;
	struct guid *has = arena_alloc(&d->arena, n * sizeof(*has));
	struct flag_set set;
	enum fail f = FAIL_NONE;

	flag_set_init(&set, &d->arena);
	d->result->to = arena_alloc(&d->result->arena, n * sizeof(uint32_t));
	d->result->guids = arena_alloc(&d->result->arena, n * sizeof(struct guid));
	d->result->changed = false;
	for (unsigned i = 0; i < n && f == FAIL_NONE; i++)
		f = add_one(d, &set, i, has, why);
	return f;
}
