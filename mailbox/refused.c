/* mailbox/refused.c - the numbers of refused changes (refused.h). */
#include "mailbox/refused.h"

#include "mailbox/state.h"

#include "lib/base/banned.h"

static struct refused_uid *find(const struct refused *r, const struct guid *mailbox)
{
	for (unsigned i = 0; i < r->n_uids; i++)
		if (guid_equal(&r->uids[i].mailbox, mailbox))
			return &r->uids[i];
	return NULL;
}

static void add_uid(struct refused *r, const struct guid *mailbox, uint32_t uid)
{
	struct refused_uid *known = find(r, mailbox);

	if (!known) {
		r->uids = mem_grow(r->uids, r->n_uids + 1, sizeof(r->uids[0]));
		r->uids[r->n_uids++] = (struct refused_uid){ *mailbox, uid };
	} else if (uid > known->last) {
		known->last = uid;
	}
}

void refused_add(struct refused *r, const struct home *h, uint32_t lane)
{
	if (h->clock > r->clock)
		r->clock = h->clock;
	if (h->uidvalidity > r->uidvalidity)
		r->uidvalidity = h->uidvalidity;
	for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS); i++) {
		const struct mailbox *m = home_entry_at(h, i)->mailbox; /* one that was not read has not changed */

		if (m && m->info.highestmodseq == h->modseq)
			add_uid(r, &m->info.id, (uint32_t)lanes_get(&m->uidtop, lane));
	}
}

void refused_finish(struct refused *r)
{
	mem_free(r->uids);
	*r = (struct refused){ 0 };
}

uint32_t refused_uid(const struct refused *r, const struct guid *mailbox)
{
	const struct refused_uid *known = r ? find(r, mailbox) : NULL;

	return known ? known->last : 0;
}
