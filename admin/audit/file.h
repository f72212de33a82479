/* admin/audit/file.h - DATA/audit: the lines of the audit log that are not in the system account yet.
 *
 * In memory, such lines are a JSON object that maps each id to its newest line, oldest first.  Only the process that
 * has the store open uses the file, from one thread at a time.  All calls block on the disk. */
#ifndef ADMIN_AUDIT_FILE_H
#define ADMIN_AUDIT_FILE_H

#include "admin/audit/entry.h"
#include "lib/base/fail.h"

/* Adds the file's lines to `lines`.  A missing file is empty, and a torn line is skipped. */
enum fail audit_file_read(const char *data, json_t *lines, struct failure *why);
/* Appends a line.  With `syncs`, it survives a power cut. */
enum fail audit_file_append(const char *data, struct view line, bool syncs, struct failure *why);
/* Replaces all lines.  A power cut may bring the old ones back. */
enum fail audit_file_replace(const char *data, json_t *lines, struct failure *why);

#endif
