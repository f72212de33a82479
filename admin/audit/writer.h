/* admin/audit/writer.h - moves a running node's audit entries into the system account, and posts them to webhooks.
 *
 * Until then a line waits in memory and in the file (file.h), so a command never depends on the store or on a peer.  On
 * a node without the system account, such as a laptop, it stays there until it expires.  Any thread; calls block on the
 * disk. */
#ifndef ADMIN_AUDIT_WRITER_H
#define ADMIN_AUDIT_WRITER_H

#include "admin/audit/entry.h"
#include "services/system/webhook_events.h"

struct audit_writer;

/* Adds its job, before the scheduler starts. */
struct audit_writer *audit_writer_create(struct node_host *host, struct webhook_events *webhooks);
/* Call it after scheduler_stop. */
void audit_writer_destroy(struct audit_writer **w);

/* Takes a line, in place of a waiting one with that id.  `syncs` is as for audit_file_append. */
void audit_writer_add(struct audit_writer *w, const struct audit_id *id, struct view line, bool syncs);
/* Has the waiting lines stored, and waits for that for a fraction of a second at most. */
void audit_writer_flush(struct audit_writer *w);
/* Returns a copy of the waiting lines (file.h). */
json_t *audit_writer_waiting(struct audit_writer *w);
/* Fails if a restart would lose lines, or if the system account has refused them for a minute. */
enum fail audit_writer_check(struct audit_writer *w, struct failure *why);

#endif
