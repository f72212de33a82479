/* queue/outbound/entry_repair.h - gives the bytes of a retry to a queue entry that cannot read its own message.
 *
 * An entry that has a copy in Outbox is left alone, because it finds that copy by the id of its message.  Each function
 * waits (lib/base/fiber.h).  FAIL_EXISTS: there is no such entry, or it needs no repair. */
#ifndef QUEUE_OUTBOUND_ENTRY_REPAIR_H
#define QUEUE_OUTBOUND_ENTRY_REPAIR_H

#include "replicate/cluster/host.h"

struct entry_retry {
	struct view id; /* of the entry */
	struct view message;
	struct view spool; /* as in struct queue_entry: an envelope belongs to its message */
};

/* Repairs the entry in the user's queue.  In a fiber, `jobs` reads the disk. */
enum fail entry_repair(struct node_host *host, struct jobs *jobs, struct view user, const struct entry_retry *retry,
		       struct failure *why);
/* The same from `retry`, the record as it was before a merge (replicate/cluster/displaced_retry.h).  Blocks. */
enum fail entry_repair_from_record(struct node_host *host, struct view user, struct view table,
				   const struct record *retry, struct failure *why);

#endif
