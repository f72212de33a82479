/* replicate/cluster/rescue_connection.h - a connection to one member, only for fetching objects.  Private to
 * rescue.c. */
#ifndef REPLICATE_CLUSTER_RESCUE_CONNECTION_H
#define REPLICATE_CLUSTER_RESCUE_CONNECTION_H

#include "objstore/repair.h"
#include "replicate/cluster/addresses.h"
#include "replicate/cluster/identity.h"

struct rescue_request {
	const struct identity *me;
	const struct address_override *member; /* an id of zeros: whichever node answers */
	const struct oid *ids;
	bool *came; /* objects already marked here are not requested */
	unsigned n;
	struct restorer *restorer;
};

/* Requests the objects, and adds those that arrive to the restorer.  Sets `trouble` if the member is unreachable or the
 * connection fails.  Fails as restorer_add.  Blocks. */
enum fail rescue_connection_fetch(const struct rescue_request *order, struct failure *trouble, struct failure *why);

#endif
