/* mailbox/seal/seal_password.c - recognizes the SCRAM keys of a sealed user (seal_password.h). */
#include "mailbox/seal/seal_password.h"

#include "mailbox/seal/seal.h"

#include "lib/base/banned.h"

/* Asked for every message, so it does not decode the keys: MECHANISM$ITERATIONS:SALT$KEYS. */
bool seal_password_is_set(const struct directory *d, struct view user)
{
	struct directory_user known;
	uint64_t iterations;

	if (!directory_user(d, user, &known))
		return false;
	(void)view_cut(&known.scram, '$');
	return view_decimal(view_cut(&known.scram, ':'), UINT32_MAX, &iterations) &&
	       iterations == SEAL_PASSWORD_ITERATIONS;
}

bool seal_password_is_ahead(const struct directory *d, struct view user, const struct home *h)
{
	return !(h && home_was_ever_sealed(h)) && seal_password_is_set(d, user);
}

enum fail seal_password_defer(struct failure *why)
{
	return fail_with(why, FAIL_LATER,
			 "this node has not received the user's account yet; try again later, or at another node");
}
