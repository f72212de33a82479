/* replicate/keeper_refused.c - the numbers that refused changes have used, by account (mailbox/refused.h).  A worker
 * keeps them until the node stops, since a keeper is unloaded when it is idle. */
#include <uthash.h>

#include "mailbox/refused.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

struct keeper_refused {
	UT_hash_handle hh;
	char *user;
	struct refused numbers;
};

static struct keeper_refused *find(const struct keeper *k)
{
	struct keeper_refused *r;

	HASH_FIND_STR(k->env->refused, k->user, r);
	return r;
}

void keeper_note_refused(struct keeper *k, const struct home *after)
{
	struct keeper_refused *r = find(k);

	if (!r) {
		r = mem_zalloc(sizeof(*r));
		r->user = mem_str(view_str(k->user));
		HASH_ADD_STR(k->env->refused, user, r);
	}
	refused_add(&r->numbers, after, k->env->lane);
}

const struct refused *keeper_refused(const struct keeper *k)
{
	const struct keeper_refused *r = find(k);

	return r ? &r->numbers : NULL;
}

void keeper_forget_refused(struct keeper_env *env)
{
	struct keeper_refused *r = env->refused, *next;

	HASH_CLEAR(hh, env->refused);
	for (; r; r = next) {
		next = r->hh.next;
		refused_finish(&r->numbers);
		mem_free(r->user);
		mem_free(r);
	}
}
