/* replicate/client_servers.h - finds the users whose clients move between servers that have no shared name
 * (docs/internals/replication.md, "Catching up for a client"). */
#ifndef REPLICATE_CLIENT_SERVERS_H
#define REPLICATE_CLIENT_SERVERS_H

#include "replicate/gossip.h"
#include "replicate/keeper.h"

/* Tells the other servers that the user reads mail here, and learns whether they have said so.  Call it on the keeper's
 * worker, before keeper_catch_up. */
void client_servers_note_login(struct keeper *k, struct facts *facts);

#endif
