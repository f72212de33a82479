/* import/report.h - the output of an import: progress, and the final summary. */
#ifndef IMPORT_REPORT_H
#define IMPORT_REPORT_H

#include <jansson.h>
#include <stdio.h>

#include "import/sources/skipped.h"
#include "lib/base/view.h"

/* Updates the progress line.  Prints nothing unless stderr is a terminal. */
void import_progress(struct view mailbox, uint64_t done, uint64_t all);
void import_progress_end(void);
/* Prints "posthorn: TEXT" to stderr in place of the progress line, without control characters. */
void import_print_notice(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Prints the node's results, one for each mailbox. */
void import_print(const json_t *mailboxes);
/* The same for calendars and address books; nothing if there are none. */
void import_print_collections(const json_t *collections);
/* Prints the result of --json, and releases it. */
void import_print_json(json_t *result);
/* Returns the number of source messages that are neither present locally nor were deleted locally. */
uint64_t import_count_missing(const json_t *mailboxes);

/* These take NULL for a source that reads no files.
 *
 * Names each skipped file on standard error, and returns how many of them hold mail. */
uint64_t import_print_skipped(const struct skipped_files *skipped);
/* Returns a new array of {"path", "reason", "has_mail"}. */
json_t *import_skipped_json(const struct skipped_files *skipped);

#endif
