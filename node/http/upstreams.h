/* node/http/upstreams.h - chooses the node that answers a user's HTTP requests.
 *
 * All nodes try a user's holders in the same order.  An upload is not replicated, so the holder that took one stays
 * first until it expires, even if an earlier holder comes back.  Any thread. */
#ifndef NODE_HTTP_UPSTREAMS_H
#define NODE_HTTP_UPSTREAMS_H

#include "node/node_state.h"
#include "replicate/cluster/pass.h"

#define UPSTREAM_UNAVAILABLE "this mailbox is unavailable at the moment; try again later" /* with 503 */

struct upstreams *upstreams_create(void);
void upstreams_destroy(struct upstreams **u);

/* True if this is a server, and does not serve the user now.  Does not block. */
bool upstream_is_needed(struct node *n, struct view user);
/* True if this is a laptop that has the user, and so needs a server while the account arrives.  Does not block. */
bool upstream_may_be_needed(struct node *n, struct view user);
/* As pass_open. */
enum fail upstream_open(struct node *n, const struct pass_request *r, struct pass_conn **out, struct failure *why);
void upstream_note_upload(struct node *n, struct view user, const struct node_id *holder);
void upstream_log_failure(struct view user, const struct failure *why);

#endif
