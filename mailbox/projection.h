/* mailbox/projection.h - the directory as a limited node gets it (docs/internals/replication.md, "Projections").
 *
 * A node's *projection* has all domains, aliases and nodes, and the whole records of the users that it holds.  The
 * records of other users are *redacted*: they keep only lines that are known to be no credentials.  A projection is an
 * ordinary directory whose commit has no parent.  It depends only on the directory's state and the node, so all
 * servers make the same commit.  Nothing here blocks. */
#ifndef MAILBOX_PROJECTION_H
#define MAILBOX_PROJECTION_H

#include "mailbox/directory.h"

/* True if `me` is a limited node that must leave this recipient to a server.  It lacks the stored delimiters, and must
 * discard or refuse nothing by a projection that may be months old. */
bool projection_needs_server(const struct directory *d, const struct node_id *me, struct view address);

/* Returns `d` with all users redacted, which has no commit.  `redacted` is the result for `was`; both are empty at
 * first.  Adds the objects that `redacted` lacks to `c`.  Costs what differs between `was` and `d`. */
struct directory *directory_redact(const struct directory *d, const struct directory *was,
				   const struct directory *redacted, struct change *c);
/* Returns the node's projection of `d`, and adds the objects that `redacted`, the result of directory_redact for `d`,
 * lacks to `c`. */
struct directory *directory_project(const struct directory *d, const struct directory *redacted,
				    const struct directory_node *node, struct change *c);

/* True if `d` has more about some user than the node's projection would. */
bool directory_exceeds_projection(const struct directory *d, const struct directory_node *node);

#endif
