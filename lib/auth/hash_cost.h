/* lib/auth/hash_cost.h - limits on what verifying an imported password hash may cost (docs/limits.md).
 *
 * A hash chooses its own cost, and anybody can make a node pay it by trying to log in.  The limits are above the
 * defaults of Dovecot, libxcrypt, Passlib and PHP, and OWASP's advice.  At them, a check takes a few seconds. */
#ifndef LIB_AUTH_HASH_COST_H
#define LIB_AUTH_HASH_COST_H

#include "lib/base/fail.h"
#include "lib/base/view.h"

/* Reads the cost parameters of a hash in its stored form (foreign_hash.h); computes nothing.  FAIL_REFUSED: one is
 * beyond its limit or cannot be read. */
enum fail hash_cost_check(struct view hash, struct failure *why);

#endif
