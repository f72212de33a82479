/* replicate/keeper_background.c - an account that is catching up with a peer, and the clients that need it meanwhile
 * (keeper.h). */
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

bool keeper_is_behind(const struct keeper *k)
{
	bool behind = k->fetching || k->incoming;

	for (unsigned i = 0; i < k->n_peers && !behind; i++)
		behind = !oid_is_none(&k->peers[i].lacked);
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

static bool awaits_first_copy(const struct keeper *k)
{
	return k->is_new && (keeper_is_behind(k) || k->fetched_flying);
}

void keeper_note_login(struct keeper *k)
{
	keeper_hurry(k);
	if (k->arrival_ends || !awaits_first_copy(k))
		return;
	k->arrival_ends = keeper_now_ms(k) + KEEPER_ARRIVAL_MS;
	keeper_wants_tick(k);
}

bool keeper_is_arriving(const struct keeper *k)
{
	return k->arrival_ends != 0;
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
	if (k->arrival_ends && (!awaits_first_copy(k) || keeper_now_ms(k) >= k->arrival_ends)) {
		k->arrival_ends = 0;
		k->is_new = false; /* later logins do not wait again */
		k->env->news(k->env, k);
	}
}
