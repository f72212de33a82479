/* replicate/keeper_background.c - an account that is loaded only to catch up with a peer (keeper.h). */
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

bool keeper_is_behind(const struct keeper *k)
{
	bool behind = k->fetching || k->incoming;

	for (unsigned i = 0; i < k->n_peers && !behind; i++)
		behind = keeper_peer_is_ahead(&k->peers[i]);
	return behind;
}

void keeper_begin_background(struct keeper *k)
{
	k->background = true;
}

static void end_background(struct keeper *k)
{
	k->background = false;
	k->env->background_ended(k->env);
}

void keeper_hurry(struct keeper *k)
{
	if (!k->background)
		return;
	end_background(k);
	if (k->fetching)
		k->env->hurry(k->env, k, k->fetching_slot);
}

/* A pending retry counts as work, so that a lasting failure does not load one account after another. */
static bool has_work(const struct keeper *k)
{
	return k->warming || k->flying.first || k->fetching || k->retry_at || (k->incoming && !k->troubled);
}

void keeper_check_background(struct keeper *k)
{
	if (k->background && !has_work(k))
		end_background(k);
}
