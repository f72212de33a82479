/* replicate/keeper_purges.c - compares the purge records of a peer's state with ours (keeper_purges.h). */
#include "replicate/keeper_purges.h"

#include "mailbox/purges.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

bool keeper_note_unpurged(struct keeper *k, const struct home *theirs)
{
	struct oid our_table, their_table;

	k->has_missed_purge |= k->durable && home_predates_purge(theirs, k->durable);
	if (!k->durable || !home_table_id(k->durable, PURGES_TABLE, &our_table) ||
	    (home_table_id(theirs, PURGES_TABLE, &their_table) && oid_equal(&our_table, &their_table)))
		return k->has_missed_purge;
	k->has_unpurged = true;
	return true;
}

bool keeper_take_unpurged(struct keeper *k)
{
	const bool has = k->has_unpurged;

	k->has_unpurged = false;
	return has;
}

bool keeper_take_missed_purge(struct keeper *k)
{
	const bool has = k->has_missed_purge;

	k->has_missed_purge = false;
	return has;
}
