/* admin/commands/cluster/download.h - the portable tarballs that a server hands out at /download/ (docs/laptop.md).
 *
 * They are the files posthorn-VERSION-ARCHITECTURE.tar.gz in the folder `download` of progname_share().  Calls block on
 * disk; any thread. */
#ifndef ADMIN_COMMANDS_CLUSTER_DOWNLOAD_H
#define ADMIN_COMMANDS_CLUSTER_DOWNLOAD_H

#include <jansson.h>

#include "lib/base/buf.h"

#define DOWNLOAD_PATH "/download/"

/* Returns the tarballs of the newest version: [{"name", "architecture", "bytes"}, …]. */
json_t *download_list(void);
/* Appends the command that unpacks and runs the right one of that list; the arguments of `setup` may follow. */
void download_put_setup(const json_t *tarballs, struct buf *out);
/* Opens a tarball, or the checksums or their signature.  Returns -1 if there is no such file. */
int download_open(struct view name);

#endif
