/* replicate/cluster/displaced_retry.h - brings back a retry that a merge has replaced by an unreadable first copy.
 *
 * Partitioned nodes may each accept a message, under the same guid but with their own Received field.  The merge keeps
 * one content (J3), and cannot know whether any node can read it.  A node that had the other content retains its state
 * (replicate/partial.h).  If the winner's bytes do not arrive, that content takes its place, under a new UID.
 *
 * The same holds for the message of a queue entry, such as a forward, which has the same id on both nodes. */
#ifndef REPLICATE_CLUSTER_DISPLACED_RETRY_H
#define REPLICATE_CLUSTER_DISPLACED_RETRY_H

#include "replicate/cluster/host.h"

/* Gives the user's record in `table` the attachment of `retry`, its retained version.  FAIL_EXISTS: it does not apply.
 */
typedef enum fail displaced_record_repair(struct node_host *host, struct view user, struct view table,
					  const struct record *retry, struct failure *why);

/* Does that for the state `h` of a running server, while no bodies are arriving.  *n: how many messages.  Blocks.
 * Fails as the store and node_host.change_home do. */
enum fail displaced_retry_restore(struct node_host *host, struct view user, struct home *h,
				  displaced_record_repair *repair, size_t *n, struct failure *why);

#endif
