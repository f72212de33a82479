/* replicate/cluster/unreceived.h - the accounts that a new server has never received: the file DATA/unreceived.
 *
 * A server creates an empty account for a user of whom it has no state, so its refs cannot tell a user without mail
 * from one whose mail has not arrived.  But every user who is older than the server had a state when it joined.
 *
 * (F1) The file is created empty when the server joins.  It is removed once an older server has sent all it has.
 * (F2) If no older server is connected before that, the file gets the keys of the accounts that are still to come, one
 *      on each line.  That also happens before a removal, which creates all accounts.
 * (F3) A listed account has arrived once it has a change of another node.  A restore strikes it off.
 *
 * All calls block. */
#ifndef REPLICATE_CLUSTER_UNRECEIVED_H
#define REPLICATE_CLUSTER_UNRECEIVED_H

#include "replicate/cluster/host.h"

/* What the last call of unreceived_tend saw.  Initially zero. */
enum unreceived_stage { UNRECEIVED_COPYING, UNRECEIVED_STALLED, UNRECEIVED_DONE };

/* These four log their failures. */
/* (F1) Call it when the node has joined a cluster. */
void unreceived_begin(struct node_host *h);
/* (F1), (F2) Call it every few seconds.  It acts on what two consecutive calls have seen. */
void unreceived_tend(struct node_host *h, enum unreceived_stage *last);
/* (F2) Does nothing if the accounts are listed already. */
void unreceived_note(struct node_host *h);
/* (F3) */
void unreceived_strike(struct node_host *h, struct view user);

/* Appends the keys of the listed accounts that no connected node is sending or may send, each with a newline.  Returns
 * true if they are lost, and false if a server that is not connected may have them.  A stopped node lists only lost
 * ones. */
bool unreceived_list(struct node_host *h, struct buf *users);

#endif
