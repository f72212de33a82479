/* objstore/writable.h - whether the store accepts mail.  Safe from any thread. */
#ifndef OBJSTORE_WRITABLE_H
#define OBJSTORE_WRITABLE_H

#include <stdbool.h>

struct objstore;

/* Returns objstore_stats.read_only, without counting the packs or asking the file system. */
bool objstore_is_read_only(struct objstore *s);

#endif
