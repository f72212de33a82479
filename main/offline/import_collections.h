/* main/offline/import_collections.h - the reading side of `import ics|vcf|dav`, and of the calendars and contacts in a
 * Takeout archive (import/engine/collections_protocol.h).  It runs with the privileges of the invoking user. */
#ifndef MAIN_OFFLINE_IMPORT_COLLECTIONS_H
#define MAIN_OFFLINE_IMPORT_COLLECTIONS_H

#include "import/sources/skipped.h"
#include "main/offline/import.h"

/* Returns the exit code. */
int import_collections_run(const struct import_call *call, const struct conf *conf);

/* Imports Takeout's calendars and contacts from among the files that an import of mail has skipped, and copies the
 * other files to `left`.  Appends the node's results to an array.  False: something is missing, and was named. */
bool import_collections_of_takeout(const struct conf *conf, const char *user, const struct skipped_files *skipped,
				   struct skipped_files *left, json_t *results);

#endif
