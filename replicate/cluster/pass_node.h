/* replicate/cluster/pass_node.h - how a node runs the transport of pass.h, and what its links report to it.
 * Only pass_stop and pass_destroy block. */
#ifndef REPLICATE_CLUSTER_PASS_NODE_H
#define REPLICATE_CLUSTER_PASS_NODE_H

#include "lib/base/fiber.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/pass.h"

#define PASS_DIAL_BACK_QUERY "dial-back"

/* Waiting is done on `loop`.  `home` must be run until pass_stop has returned. */
struct pass *pass_create(struct node_host *host, struct fiber_loop *loop, struct runq *home);
/* Opens and accepts no more calls.  Those in progress are cut a moment later, except for streams. */
void pass_drain(struct pass *p);
/* Waits for the handlers, after pass_drain. */
void pass_stop(struct pass *p);
/* All calls must have ended. */
void pass_destroy(struct pass **p);

/* Takes over an accepted connection whose handshake is complete. */
void pass_accept(struct pass *p, struct tls *tls, int fd, const struct host_port *source);
/* `dialled`: where this node reached the peer; NULL: the peer dialled. */
void pass_note_link_up(struct pass *p, const struct node_id *peer, const struct host_port *dialled);
void pass_note_link_down(struct pass *p, const struct node_id *peer);
/* Copies the overrides of `cluster address`. */
void pass_set_addresses(struct pass *p, const struct addresses *a);
/* Enforces (P1), and closes idle connections.  Call it at least once a second. */
void pass_tick(struct pass *p);

/* Answers PASS_DIAL_BACK_QUERY, by which a peer that cannot dial this node asks it for a connection. */
enum fail pass_answer_dial_back(struct node_host *h, const json_t *request, json_t **answer, struct failure *why);

#endif
