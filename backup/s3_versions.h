/* backup/s3_versions.h - lists a bucket as it was before an attack, and erases a file for good, by ListObjectVersions.
 *
 * Posthorn never changes a file, so the first version of each is the true one.  Later versions and delete markers are
 * ignored.  Blocks, and fails as target.h describes. */
#ifndef BACKUP_S3_VERSIONS_H
#define BACKUP_S3_VERSIONS_H

#include <glib.h>

#include "backup/s3_client.h"

/* Adds the first version of each file to `out`, and to `queries` (which frees keys and values) the query that reads it,
 * by the file's name.  Without `queries`, only the names count.  FAIL_NOTFOUND: the server does not keep versions. */
enum fail s3_versions_list(struct s3_client *c, struct backup_files *out, GHashTable *queries, struct failure *why);

/* Deletes every version of the file, if it has any. */
enum fail s3_versions_erase(struct s3_client *c, const char *name, struct failure *why);

#endif
