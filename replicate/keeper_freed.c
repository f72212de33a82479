/* replicate/keeper_freed.c - estimates the space that a change frees, so that a small one causes no sweep.
 *
 * The estimate is the amount by which the account shrinks.  It is too low if the same change also brings mail; that
 * space is then freed within a day. */
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

#define TREES_BYTES 1024u /* replaced by any change; ours */

static void add_size(void *sum, struct mailbox *m)
{
	*(uint64_t *)sum += mailbox_info(m)->octets + mailbox_info(m)->deleted_mail.octets;
}

void keeper_estimate_freed(struct keeper *k, struct flight *p)
{
	const unsigned n_missing = k->source.n_missing;
	uint64_t before = 0, after = 0;

	if (!p->change->frees || (p->op && (p->op->kind == OP_PURGE || p->op->kind == OP_STORE)))
		return;
	if (!k->tip ||
	    (home_changed(k->tip, p->after, WITH_COLLECTIONS, &k->source, add_size, &before, NULL) == FAIL_NONE &&
	     home_changed(p->after, k->tip, WITH_COLLECTIONS, &k->source, add_size, &after, NULL) == FAIL_NONE))
		p->change->freed_bytes = TREES_BYTES + (before > after ? before - after : 0);
	k->source.n_missing = n_missing;
}
