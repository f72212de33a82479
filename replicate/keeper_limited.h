/* replicate/keeper_limited.h - states of limited peers that an account actor has not accepted
 * (docs/internals/replication.md, "Amendments").  Call these on the actor's worker.  Nothing here blocks. */
#ifndef REPLICATE_KEEPER_LIMITED_H
#define REPLICATE_KEEPER_LIMITED_H

#include "replicate/keeper.h"

/* True if some linked peer's state was postponed or refused, and its changes have not arrived since. */
bool keeper_has_postponed(const struct keeper *k);
/* Returns why, if that is so for the peer in `slot` and has lasted for some seconds; else NULL.  The text names no
 * mailbox, and is lent until the loop continues. */
const char *keeper_why_postponed(const struct keeper *k, unsigned slot);

#endif
