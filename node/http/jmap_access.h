/* node/http/jmap_access.h - the accounts that a JMAP login can access on this node.
 *
 * These are the user's own, those of which the user is a delegate (mailbox/users/delegates.h), and those that share a
 * mailbox with the user (mailbox/acl.h).  Both kinds are found through indexes, in time proportional to their number. A
 * limited node has only the accounts that it holds. */
#ifndef NODE_HTTP_JMAP_ACCESS_H
#define NODE_HTTP_JMAP_ACCESS_H

#include "jmapd/jmapd.h"
#include "node/node_state.h"

/* Lists the accounts, completely once sharing_wait has returned.  `user` and `person`: as in struct jmap_login.  Does
 * not block. */
void jmap_access_list(struct node *n, struct view user, struct view person, struct jmap_accounts *out);

/* The login of one request. */
struct jmap_node_login {
	struct jmap_login login; /* first: it is cast back */
	struct node *node;
	struct view address;    /* the client's */
	struct seal_keys *keys; /* to the user's own mail, if it is sealed */
};

/* Admits a request, and fills in the callbacks of l->login, which must be called from a resumable job.  FAIL_LATER: the
 * user already has JMAP_REQUESTS_MAX requests.  FAIL_FULL: the node has REQUESTS_JMAP_MAX. */
enum fail jmap_access_begin(struct jmap_node_login *l, struct failure *why);
void jmap_access_end(struct jmap_node_login *l);

#endif
