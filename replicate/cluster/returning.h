/* replicate/cluster/returning.h - the exchange by which a forgotten member returns (tls_peer.h, "posthorn-return/1").
 *
 * Frames are those of joining.h:
 *     member   'v'  its chain of vouchers (mailbox/voucher.h)
 *     server   'd'  only to a full node, which then sends its directory: 'b', 't', 'c'
 *     server   'k'  the node is a member; or 'e', an error text; or 'l', that of a temporary error
 *
 * A removed node gets the frame 's' instead, and stranded.h has the rest.
 *
 * All calls block for a bounded time.  `tls` has finished its handshake, and stays the caller's, like `fd`. */
#ifndef REPLICATE_CLUSTER_RETURNING_H
#define REPLICATE_CLUSTER_RETURNING_H

#include "mailbox/voucher.h"
#include "replicate/cluster/host.h"

/* Runs the member's end.  FAIL_REFUSED: the server has refused.  FAIL_LATER: another attempt may succeed. */
enum fail returning_ask(struct tls *tls, int fd, struct node_host *h, struct failure *why);
/* Runs the server's end, once the first frame has passed voucher_check_chain.  Logs the outcome. */
void returning_serve(struct tls *tls, int fd, struct node_host *h, const struct vouched_node *node);
/* Runs the server's end for a node that was removed. */
void returning_serve_removed(struct tls *tls, int fd, struct node_host *h);

#endif
