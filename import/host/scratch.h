/* import/host/scratch.h - a private directory in $TMPDIR or /var/tmp, for unpacked mail.
 *
 * A child process removes the directory when this process ends, also after Ctrl-C or a crash. */
#ifndef IMPORT_HOST_SCRATCH_H
#define IMPORT_HOST_SCRATCH_H

#include "lib/base/fail.h"

struct scratch;

/* The process must be single-threaded. */
enum fail scratch_create(struct scratch **out, struct failure *why);
/* Returns the real path. */
const char *scratch_path(const struct scratch *s);
/* Blocks until the directory is removed. */
void scratch_destroy(struct scratch **s);

#endif
