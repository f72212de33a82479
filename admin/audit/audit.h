/* admin/audit/audit.h - records who did what, in the audit log (docs/audit.md).
 *
 * Only a stopped node fails here.  A running one keeps trying, and has a health check (writer.h).  In both cases the
 * action goes ahead.  Calls that take a host or an action block on the disk. */
#ifndef ADMIN_AUDIT_AUDIT_H
#define ADMIN_AUDIT_AUDIT_H

#include "admin/audit/entry.h"
#include "replicate/cluster/host.h"

struct audit_actor {
	bool is_browser;
	struct view user;   /* the key of a browser's user, or a Unix account */
	struct view client; /* the IP address of the browser or SSH client; may be empty */
};

/* Notes who has started this process.  Call it before the process gives up root.  May block on the name service. */
void audit_identify_shell(void);
/* Returns that actor, whose texts are empty until then. */
const struct audit_actor *audit_shell(void);

struct audit_action {
	struct node_host *host;
	struct audit_id id;
	json_t *fields;
	struct failure failure; /* FAIL_NONE unless the last line is lost */
};

/* Records that an action begins, so that a crash cannot hide it.  `words` must have no secrets. */
void audit_begin(struct audit_action *a, struct node_host *host, const struct audit_actor *actor, struct view words);
/* Adds to its words an address that they lack, after `sign`: + for added, - for removed.  `a` may be NULL. */
void audit_note(struct audit_action *a, char sign, struct view address);
/* Records its exit code, and frees the action. */
void audit_end(struct audit_action *a, int code);
/* As audit_writer_flush; does nothing on a stopped node. */
void audit_flush(struct node_host *host);

#endif
