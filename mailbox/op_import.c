/* mailbox/op_import.c - imports messages from another server, preserving their UIDs if possible.
 *
 * Mail clients keep their cache of a mailbox if its UIDVALIDITY and UIDs are the same as on the old server.  They may
 * connect at any moment, and would drop messages that have not arrived yet.  So a mailbox that never had a message is
 * replaced atomically by a new one, with another id, that has all the messages.
 *
 *  (I1) In the new mailbox, all UIDs below UIDNEXT are the old server's, whichever lane they fall in.  No other node
 *       can have assigned them, because none knows the mailbox.  If another node delivers to the replaced mailbox, the
 *       two are merged by name, and that mail gets new UIDs (docs/internals/merge.md, "Absorption").
 *  (I2) The old server's UIDVALIDITY is not adopted if a mailbox of that name may have had it here, or will have it.
 *       The new mailbox then has a different one.
 *  (I3) Under the old server's UIDVALIDITY, a message gets its own UID, or one at or above that server's UIDNEXT.  A
 *       later import keeps UIDs only while this node alone assigns them.  Otherwise it raises UIDNEXT, which reaches
 *       the writer in the same state as the pending messages.  An op without messages only follows the old UIDNEXT.
 *
 * The op is replicated as a state, not as an op: other nodes have none of its messages yet. */
#include <assert.h>

#include "lib/base/limits.h"
#include "mailbox/draft.h"
#include "mailbox/imports.h"

#include "lib/base/banned.h"

#define PIECE_LEAST   512u    /* messages to process before yielding */
#define UIDS_RESERVED 100000u /* for an old server that is still in use; ours */

struct importing {
	struct flag_set set; /* scratch */
	bool has_old_uids;   /* clients may know the mailbox from the old server */
	bool keeps_uids;
	bool looked; /* a batch was examined but not yet stored */
	unsigned at; /* the next arrival */
};

static bool never_had_mail(const struct mailbox *m)
{
	return !mailbox_has_had_mail(m) && m->info.deleted_mail.since == 0;
}

/* (I2) Records that *uidvalidity is adopted, or sets it to 0. */
static enum fail take_uidvalidity(struct draft *d, struct view name, uint32_t *uidvalidity, struct failure *why)
{
	uint32_t last = d->was->uidvalidity;
	int64_t next = d->op->time > last ? d->op->time : (int64_t)last + 1;
	struct record *was = NULL, *r;
	struct buf line;
	enum fail f = home_read_record(d->was, d->source, IMPORTS_TABLE, IMPORTS_UIDVALIDITY, &was, why);

	if (f == FAIL_NOTFOUND)
		was = record_create(IMPORTS_UIDVALIDITY, d->op->time, d->stamp);
	else if (f != FAIL_NONE)
		return f;
	f = FAIL_NONE;
	buf_init(&line, MAILBOX_NAME_MAX + 16);
	buf_printf(&line, "%u ", *uidvalidity);
	buf_put(&line, name);
	r = record_may_hold(buf_view(&line)) ? record_with(was, IMPORTS_USED, buf_view(&line), d->stamp) : NULL;
	if (!r || *uidvalidity >= next || (*uidvalidity <= last && *uidvalidity >= d->op->old.first_here) ||
	    record_has(was, IMPORTS_USED, buf_view(&line)))
		*uidvalidity = 0;
	if (*uidvalidity)
		f = home_put_record(d->next, d->source, IMPORTS_TABLE, IMPORTS_UIDVALIDITY, r, NULL, d->change, why);
	record_unref(&r);
	record_unref(&was);
	buf_finish(&line);
	return f;
}

static enum fail begin_new(struct draft *d, struct mailbox **out, struct failure *why)
{
	uint32_t uidvalidity = d->op->old.uidvalidity;
	struct mailbox *was;
	enum fail f = draft_named(d, d->op->name, &was, why);

	if (f == FAIL_NONE && !never_had_mail(was))
		return fail_with(why, FAIL_EXISTS, "the mailbox is not empty");
	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		f = uidvalidity ? take_uidvalidity(d, d->op->name, &uidvalidity, why) : FAIL_NONE;
	if (f == FAIL_NONE)
		f = draft_create_anew(d, d->op->name, uidvalidity, out, why);
	if (f == FAIL_NONE && uidvalidity == 0 && (*out)->info.uidvalidity == d->op->old.uidvalidity) /* (I2) */
		(*out)->info.uidvalidity = draft_next_uidvalidity(d, d->op->time);
	return f;
}

static enum fail begin(struct draft *d, struct failure *why)
{
	struct mailbox *m = NULL;
	struct importing *i;
	enum fail f = d->op->on ? begin_new(d, &m, why) : draft_selected(d, &m, why);

	if (f != FAIL_NONE)
		return f;
	assert(m);
	if (!d->op->on)
		m = draft_touch(d, m);
	d->result->to = arena_alloc(&d->result->arena, d->op->n_arrivals * sizeof(uint32_t));
	d->result->guids = arena_alloc(&d->result->arena, d->op->n_arrivals * sizeof(struct guid));
	d->where = m->info.name;
	d->work = i = arena_alloc(&d->arena, sizeof(*i));
	flag_set_init(&i->set, &d->arena);
	i->has_old_uids = d->op->on || d->op->old.uidvalidity == m->info.uidvalidity;
	i->keeps_uids = d->op->on || (!d->shared && m->writer.lane == d->op->lane);
	if (i->keeps_uids && i->has_old_uids && d->op->old.uidvalidity)
		d->uid_floor = 0;
	if (d->op->on) { /* (I1) */
		d->shared = false;
		m->writer = d->stamp;
	}
	if (d->op->on && d->op->old.subscribed && !home_is_subscribed(d->next, m->info.name) &&
	    home_subscriptions(d->next) < SUBSCRIPTIONS_MAX)
		home_set_line(d->next, "subscribe", m->info.name, VIEW(""), d->stamp);
	d->pass.mailbox = m; /* from here on, finished batches are kept */
	return FAIL_NONE;
}

static bool raise_uidnext(struct mailbox *m, uint32_t to)
{
	if (to <= m->info.uidnext || to > UID_LAST)
		return false;
	m->info.uidnext = to;
	return true;
}

/* (I3) A message that loses its UID also avoids those that the old server will assign next.  A message that has none
 * yet is the next there too. */
static void prepare_uid(struct draft *d, uint32_t old_uid)
{
	const struct importing *i = d->work;
	struct mailbox *m = d->pass.mailbox;
	const uint32_t old_uidnext = d->op->old.uidnext;

	if (i->keeps_uids && old_uid >= m->info.uidnext && old_uid <= UID_LAST)
		m->info.uidnext = old_uid;
	else if ((i->keeps_uids && old_uid == 0) || old_uidnext > UID_LAST - 2 * UIDS_RESERVED)
		(void)raise_uidnext(m, old_uidnext);
	else
		(void)raise_uidnext(m, old_uidnext + UIDS_RESERVED);
}

static enum fail take_piece(struct draft *d, struct failure *why)
{
	struct importing *i = d->work;
	struct mailbox *m = d->pass.mailbox;
	unsigned end = i->at + PIECE_LEAST;
	enum fail f = FAIL_NONE;

	while (i->at < d->op->n_arrivals && i->at < end && f == FAIL_NONE) {
		const struct op_arrival *a = &d->op->arrivals[i->at];

		if (i->has_old_uids)
			prepare_uid(d, a->uid);
		f = draft_arrive(d, m, &i->set, a, &d->result->to[i->at], why);
		d->result->guids[i->at] = a->guid;
		i->at += f == FAIL_NONE;
	}
	i->looked = f == FAIL_NONE;
	return f;
}

static enum fail end(struct draft *d, struct failure *why)
{
	const struct importing *i = d->work;
	struct mailbox *m = d->pass.mailbox;
	const bool is_last = d->op->on || d->op->n_arrivals == 0;
	const bool is_raised = is_last && i->has_old_uids && raise_uidnext(m, d->op->old.uidnext);

	d->result->uidvalidity = m->info.uidvalidity;
	d->result->target = m->info.id;
	d->result->n = d->op->n_arrivals;
	d->result->changed = d->op->on || d->op->n_arrivals > 0 || is_raised;
	for (size_t k = 0; d->result->changed && k < d->op->n_lists; k++)
		change_rely_on(d->change, &d->op->lists[k], PIN_IMPORT);
	return draft_put_added(d, m, why);
}

enum fail run_import(struct draft *d, struct failure *why)
{
	struct importing *i;
	enum fail f = d->pass.mailbox ? FAIL_NONE : begin(d, why);

	if (f != FAIL_NONE)
		return f;
	i = d->work;
	if (!i->looked)
		f = take_piece(d, why);
	if (f == FAIL_NONE)
		f = draft_edit(d, d->pass.mailbox, &d->added, why);
	if (f != FAIL_NONE)
		return f;
	i->looked = false;
	d->rests = i->at < d->op->n_arrivals;
	return d->rests ? FAIL_AGAIN : end(d, why);
}
