/* admin/audit/entry.h - an entry of the audit log as a line: its id, a space, and a JSON object (docs/audit.md).
 *
 * A command has a line without `exit` when it begins, and one with `exit` when it ends.  Either may be stored more than
 * once, by a node that has crashed or was cloned.  All have the same id.  Nothing here blocks. */
#ifndef ADMIN_AUDIT_ENTRY_H
#define ADMIN_AUDIT_ENTRY_H

#include <jansson.h>

#include "lib/base/buf.h"
#include "lib/base/rng.h"

#define AUDIT_KEPT_S   (INT64_C(400) * 86400) /* ours: a yearly review sees a whole year */
#define AUDIT_LINE_MAX (128u << 10)           /* bytes; ours: well below RECORD_LEN_MAX */

/* 14 decimal digits of milliseconds since 1970, a hyphen and 16 random hex digits.  Ids sort by time. */
struct audit_id {
	char s[32];
};

struct audit_id audit_id_create(int64_t unix_ms, struct rng *rng);
/* Reads the id of a line.  False: it has none. */
bool audit_id_read(struct view line, struct audit_id *out);
/* Returns the Unix time at which a line's command began; 0 if the line has no id. */
int64_t audit_entry_time_s(struct view line);

/* Appends a line, without a line ending. */
void audit_entry_put(struct buf *out, const struct audit_id *id, const json_t *fields);
/* Returns the entry as `audit --json` prints it, with every member.  NULL: the line is malformed. */
json_t *audit_entry_read(struct view line);

/* Receives a line, which lasts until it returns. */
typedef void audit_visitor(void *ctx, struct view line);

#endif
