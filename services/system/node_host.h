/* services/system/node_host.h - what commands and services commonly ask of a node (replicate/cluster/host.h). */
#ifndef SERVICES_SYSTEM_NODE_HOST_H
#define SERVICES_SYSTEM_NODE_HOST_H

#include "mailbox/mailbox.h"
#include "replicate/cluster/host.h"

/* Returns the configuration in force: a reference. */
struct conf *node_host_conf(struct node_host *host);

/* A source that waits for the disk, and for another node if an object is missing or damaged here. */
struct node_host_source {
	struct source source;
	struct node_host *host;
};
struct source *node_host_source(struct node_host_source *s, struct node_host *host);

/* Finds the ref (REF_NAME_MAX + 1 bytes) and the newest commit of a user's account, which may outlive the user.
 * FAIL_NOTFOUND: this node has none. */
enum fail node_host_head(struct node_host *host, const char *name, char *ref, struct oid *out, struct failure *why);

/* Checks that accounts can be changed now.  FAIL_LATER: the node is stopped. */
enum fail node_host_check_home(struct node_host *host, struct failure *why);
/* As change_home of struct node_host, but also on a stopped node that has no peers.  `n` may be NULL.  Blocks. */
enum fail node_host_change_home(struct node_host *h, struct view user, struct op *op, unsigned *n, struct failure *why);

#endif
