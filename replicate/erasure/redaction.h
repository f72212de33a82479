/* replicate/erasure/redaction.h - removes other users' credentials from a limited node's data directory.
 *
 * A limited node has them if it was ever sent the whole directory: by an older release, or while the cluster had one
 * (mailbox/projection.h).  It then replaces refs/cluster by its projection, and erases the older states from packs and
 * journal.  DATA/redacted exists from the end of that erasure until a whole directory is about to be stored again, so
 * an interrupted erasure is repeated.  On a full node, nothing here has an effect. */
#ifndef REPLICATE_ERASURE_REDACTION_H
#define REPLICATE_ERASURE_REDACTION_H

#include "replicate/cluster/host.h"

struct redaction;

/* Replaces *d, the store's directory, by the node's projection if it has more than that.  Call it before the node
 * starts.  Blocks.  A failure is logged, and leaves *d as it is. */
void redaction_replace_directory(struct objstore *store, const char *data, const struct node_id *me,
				 struct directory **d);
/* Call this before a peer's directory is stored, with `lock` of redaction_start.  `r` is NULL on a stopped node.
 * Blocks.  FAIL_LATER: the disk failed. */
enum fail redaction_note_fetched(struct redaction *r, const char *data, const struct fetched *directory,
				 struct failure *why);

/* Starts the job that erases.  `lock` is held by whoever changes the directory. */
struct redaction *redaction_start(struct node_host *host, pthread_mutex_t *lock);
/* Reports that the directory has changed.  Does not block. */
void redaction_wake(struct redaction *r);
/* Sets *out to why the last attempt failed; its class is FAIL_NONE if it did not.  Does not block. */
void redaction_status(struct redaction *r, struct failure *out);
/* Call it after the scheduler has stopped. */
void redaction_destroy(struct redaction **r);

#endif
