/* services/bucket/bucket.h - a node's bucket for older mail (docs/bucket.md): its settings in force, and its job.
 *
 * A running or stopped node has one, as node_host.bucket, also if none is configured.  Safe from any thread. */
#ifndef SERVICES_BUCKET_BUCKET_H
#define SERVICES_BUCKET_BUCKET_H

#include "replicate/cluster/host.h"
#include "services/bucket/settings.h"

/* Reads the settings, and gives the store its bucket.  Damaged settings are logged, and count as none.  Blocks. */
struct bucket *bucket_open(struct node_host *host);
/* Call it once nothing reads mail any more.  Accepts NULL. */
void bucket_close(struct bucket **b);
/* Adds the job that uploads, downloads and deletes. */
void bucket_start(struct bucket *b);

/* Returns a copy of the settings in force.  Does not block. */
struct bucket_settings bucket_settings_in_force(struct bucket *b);
/* True if the settings belong to this data directory, and not to one that it was copied from.  Blocks on disk. */
bool bucket_is_owner(const struct node_host *host, const struct bucket_settings *s);

/* Waits until no pack is moving, lets edit() change the settings, saves them and puts them in force.  New strings must
 * last until this returns.  If edit() fails, nothing changes.  Blocks for long. */
enum fail bucket_change(struct bucket *b, enum fail (*edit)(void *ctx, struct bucket_settings *s, struct failure *why),
			void *ctx, struct failure *why);
/* As objstore_cold_step.  Once a recall is complete, it removes the settings. */
enum fail bucket_step(struct bucket *b, bool *worked, struct failure *why);

#endif
