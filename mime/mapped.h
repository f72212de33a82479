/* mime/mapped.h - guards reads of memory-mapped files.  An unreadable or truncated page raises SIGBUS, and a
 * corrupt page can lead its reader to SIGSEGV.  Both signals are caught here. */
#ifndef MIME_MAPPED_H
#define MIME_MAPPED_H

#include <stdbool.h>

/* Runs work(ctx).  False: a fault aborted it, and whatever it had acquired is not released. */
bool mapped_try(void (*work)(void *ctx), void *ctx);
/* Aborts this thread's mapped_try as a fault would.  Returns if none is running. */
void mapped_give_up(void);

#endif
