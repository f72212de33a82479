/* replicate/cluster/rescue.h - fetches objects from the other members while this node has no links: it is stopped, or
 * it cannot start because its directory is damaged.
 *
 * It dials each member in turn, sends HELLO and WANT as on any link (docs/internals/replication.md), and hangs up.  An
 * object is accepted by its hash alone.  Call objstore_mend once objects have come.  Everything here blocks. */
#ifndef REPLICATE_CLUSTER_RESCUE_H
#define REPLICATE_CLUSTER_RESCUE_H

#include "mailbox/directory.h"
#include "replicate/cluster/addresses.h"
#include "replicate/cluster/identity.h"

struct rescue;

/* Creates a rescue.  `d` is NULL if the directory is unreadable; the members are then taken from DATA/members.  All
 * arguments except `d` must outlive the result. */
struct rescue *rescue_create(struct objstore *store, const struct identity *me, const char *data,
			     const struct directory *d);
void rescue_destroy(struct rescue **r);
/* Adds an address that is tried first, whichever node answers there. */
void rescue_add_address(struct rescue *r, const struct host_port *address);

/* Stores each object that a member has, and sets came[i], which must start as false.  An unreachable member is logged
 * and not dialled again.  Fails only on a store error. */
enum fail rescue_fetch(struct rescue *r, const struct oid *ids, bool *came, unsigned n, struct failure *why);

/* As directory_load, but first fetches what is damaged or missing.  If that fails, `why` says what to do. */
enum fail rescue_load_directory(struct objstore *store, const struct identity *me, const char *data,
				struct directory **out, struct failure *why);
/* Appends repair advice to an error from directory_load. */
void rescue_advise(struct failure *why);

#endif
