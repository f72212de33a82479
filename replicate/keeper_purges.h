/* replicate/keeper_purges.h - tells when a peer may have brought purged mail back to this node's store.
 *
 * That takes a state which lacks a purge, or the record that some node has done it.  Call this on the actor's worker.
 * It does not block. */
#ifndef REPLICATE_KEEPER_PURGES_H
#define REPLICATE_KEEPER_PURGES_H

#include "replicate/keeper.h"

/* True if such a state was taken in since the last call.  env->news follows each; its messages may still be coming. */
bool keeper_take_unpurged(struct keeper *k);
/* The same for a merge in which either state was from before the purge level, so that no record need list the mail. */
bool keeper_take_missed_purge(struct keeper *k);

#endif
