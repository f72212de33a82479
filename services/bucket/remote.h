/* services/bucket/remote.h - the store's cold packs as age files in an S3 bucket (objstore/cold.h).
 *
 * Safe from any thread.  Requests block, and end soon after the node has begun to shut down. */
#ifndef SERVICES_BUCKET_REMOTE_H
#define SERVICES_BUCKET_REMOTE_H

#include "backup/target.h"
#include "objstore/cold.h"
#include "replicate/cluster/host.h"
#include "services/bucket/settings.h"

struct bucket_remote;

struct bucket_remote *bucket_remote_create(struct node_host *host);
void bucket_remote_destroy(struct bucket_remote **r);
/* Lends the calls for the store. */
struct cold_bucket *bucket_remote_calls(struct bucket_remote *r);

/* Copies the settings, which apply from the next request on. */
void bucket_remote_configure(struct bucket_remote *r, const struct bucket_settings *s);
/* Returns a copy of them. */
struct bucket_settings bucket_remote_settings(struct bucket_remote *r);

/* Tests that files can be written, read, listed and deleted for good.  FAIL_REFUSED: the bucket is unsuitable. */
enum fail bucket_remote_probe(struct bucket_remote *r, enum bucket_versioning *versioning, struct failure *why);

#endif
