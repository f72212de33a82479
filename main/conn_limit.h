/* main/conn_limit.h - decides whether the node can take another connection.
 *
 * Mail clients stay connected for days, and must not keep mail out.  So the protocols that bring mail may exceed the
 * limits by a reserve, and the last file descriptors are kept for them, for peers and for the store. */
#ifndef MAIN_CONN_LIMIT_H
#define MAIN_CONN_LIMIT_H

#include "node/node_state.h"

/* True if a connection of that kind fits while `limit` are allowed.  Otherwise the health check reports it. */
bool conn_limit_admits(struct node *n, enum listener_kind kind, unsigned limit);
/* The same for the limit on open files.  `fd` is the connection's, just accepted. */
bool conn_limit_admits_descriptor(struct node *n, enum listener_kind kind, int fd);
/* Returns by how many connections that kind may exceed `limit`. */
unsigned conn_limit_reserve(enum listener_kind kind, unsigned limit);

#endif
