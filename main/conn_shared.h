/* main/conn_shared.h - a connection's access to other users' mailboxes (imapd/shared_namespace.h).  Private to
 * main/conn*.c and main/loop.c.
 *
 * An account is changed only on its owner's worker, while a connection runs on its own user's worker.  So the
 * connection reads the owner's latest durable state from the store, and sends ops to the owner's worker as tasks. */
#ifndef MAIN_CONN_SHARED_H
#define MAIN_CONN_SHARED_H

#include "main/conn_state.h"

/* Implement `sharers` and `visit` of imap_host. */
bool visit_each_sharer(struct imap_host *h, void (*each)(void *ctx, struct view user), void *ctx);
struct imap_host *visit_begin(struct imap_host *h, struct view user);
/* False if the user has joined or left a shared mailbox that the connection has visited, which must then end. */
bool visits_are_valid(const struct conn *c, const struct directory *dir);
/* Ends all of the connection's visits.  Call it after the session has ended. */
void visits_end(struct conn *c);

/* Notifies all connections that view the user's mailboxes of a change.  Thread-safe. */
void visits_tell(struct node *n, struct view user);

#endif
