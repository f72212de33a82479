/* replicate/erasure/seal_substitute.h - saves messages whose stored form is missing, above all in sealed accounts.
 *
 * A thin node that moves a message while a server converts it names the old form, which the servers have erased.  A
 * server that is lost takes with it the forms that it has just made.  Neither can be made again.  So the entry gets the
 * form that the message has elsewhere in the account, had lately, or has in a retained state (replicate/partial.h). */
#ifndef REPLICATE_ERASURE_SEAL_SUBSTITUTE_H
#define REPLICATE_ERASURE_SEAL_SUBSTITUTE_H

#include "replicate/cluster/host.h"

/* Does that for the state `h` of a running server.  `is_receiving`: a missing form may be on its way, and is replaced
 * only by one that suits the account better.  *n: how many entries.  Blocks.  Fails as the store and
 * node_host.change_home do. */
enum fail seal_substitute(struct node_host *host, struct view user, struct home *h, bool is_receiving, size_t *n,
			  struct failure *why);

#endif
