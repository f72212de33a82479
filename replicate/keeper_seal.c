/* replicate/keeper_seal.c - keeps mail out of an account whose user is sealed, until the state with the key has arrived
 * (mailbox/seal/seal_password.h).
 *
 * (W1) An op that brings mail waits while a linked holder may send that state, but at most for WAIT_MS.  Then it fails
 *      with FAIL_LATER.
 * (W2) The state is lost if every other holder has been asked for its head, and has nothing that is unknown here.  The
 *      account then takes mail like any that is not sealed. */
#include "mailbox/seal/seal_password.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

#define WAIT_MS 5000 /* ours: enough for an account's state on a slow link */

static int count_other_holders(const struct keeper *k)
{
	struct directory_node holder;
	int n = 0;

	for (size_t at = 0; placement_next_holder(k->env->directory, keeper_user(k), &at, &holder);)
		n += !node_id_equal(&holder.id, &k->env->me);
	return n;
}

static void ask_holders(struct keeper *k, uint64_t slots)
{
	if (keeper_is_behind(k))
		return;
	keeper_request_heads(k, slots & ~k->awaited_seal.asked);
	k->awaited_seal.asked |= slots;
}

void keeper_note_seal_head(struct keeper *k, unsigned slot, bool is_known)
{
	const uint64_t peer = UINT64_C(1) << slot;

	if (is_known)
		k->awaited_seal.lacking |= k->awaited_seal.asked & peer;
	else
		k->awaited_seal.lacking &= ~peer;
	k->awaited_seal.asked &= ~peer;
}

/* Nobody could retry an op that has no waiter. */
enum fail keeper_await_seal(struct keeper *k, struct flight *p)
{
	uint64_t linked, open;

	if (!p->wait || !op_fills_mailbox(p->op) || !k->env->directory ||
	    !seal_password_is_ahead(k->env->directory, keeper_user(k), k->tip))
		return FAIL_NONE;
	linked = keeper_linked_holders(k) & ~k->env->thin_links;
	open = linked & ~k->awaited_seal.lacking;
	if (open == 0) {
		k->awaited_seal.ends = 0;
		return __builtin_popcountll(linked) >= count_other_holders(k) ? FAIL_NONE /* (W2) */
									      : seal_password_defer(&p->why);
	}
	ask_holders(k, open);
	if (k->awaited_seal.ends == 0)
		k->awaited_seal.ends = keeper_now_ms(k) + WAIT_MS;
	if (keeper_now_ms(k) >= k->awaited_seal.ends) /* (W1) */
		return seal_password_defer(&p->why);
	keeper_wants_tick(k);
	return FAIL_AGAIN;
}
