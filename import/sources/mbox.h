/* import/sources/mbox.h - makes a source (source.h) of mbox files that have been found (mbox_find.h). */
#ifndef IMPORT_SOURCES_MBOX_H
#define IMPORT_SOURCES_MBOX_H

#include "import/sources/folders.h"

/* Takes ownership of `files`, which must be finalized, and leaves it empty.  Fails only for Google Takeout. */
enum fail mbox_open(struct folders *files, struct import_source **out, struct failure *why);

#endif
