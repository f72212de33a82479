/* import/engine/receiver.h - the node's side of an import of mail (protocol.h). */
#ifndef IMPORT_ENGINE_RECEIVER_H
#define IMPORT_ENGINE_RECEIVER_H

#include "import/engine/client.h"
#include "replicate/cluster/host.h"

/* Imports the mailboxes that `client` sends into the account of `owner`, a user's key.  `follows`: deletions in the
 * source are applied too.  Blocks until the client has sent all.  FAIL_FULL: over quota. */
enum fail import_receive(struct node_host *host, const struct import_client *client, const char *owner, bool follows,
			 struct failure *why);

#endif
