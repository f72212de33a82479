/* node/shared_mailboxes.h - creates the accounts of new shared mailboxes (mailbox/users/shared_mailbox.h).
 *
 * Other accounts begin at the first login or message, but members must find the folders before either.  Any thread;
 * neither call blocks. */
#ifndef NODE_SHARED_MAILBOXES_H
#define NODE_SHARED_MAILBOXES_H

#include "node/node_state.h"

/* For those that were added while the node was stopped. */
void shared_mailboxes_start(struct node *n);
/* Call it after the workers have been sent the directory `is`. */
void shared_mailboxes_note_directory(struct node *n, const struct directory *was, const struct directory *is);

#endif
