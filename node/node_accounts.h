/* node/node_accounts.h - account changes that do not come from a mail session: from commands and background tasks. */
#ifndef NODE_NODE_ACCOUNTS_H
#define NODE_NODE_ACCOUNTS_H

#include "mailbox/op.h"
#include "node/node_state.h"

struct ev_loop;

/* Converts every account to lanes (OP_SHARE), and waits until the change is durable.  Blocks. */
FAIL_CHECK enum fail node_share_homes(struct node *n, struct failure *why);
/* Takes ownership of `op`, applies it to the user's account, and blocks until it is durable.  *came, unless NULL:
 * the number of messages added. */
FAIL_CHECK enum fail node_change_home(struct node *n, struct view user, struct op *op, unsigned *came,
				      struct failure *why);

/* Flags and expunges messages as a client would, so they are retained as deleted mail.  Blocks. */
FAIL_CHECK enum fail node_expunge(struct node *n, struct view user, const struct guid *mailbox,
				  const struct uid_range *uids, unsigned n_uids, struct failure *why);

/* Like node_change_home, but asynchronous: c->done is called on the worker's thread. */
struct home_change;
void node_begin_change(struct node *n, struct view user, struct op *op, struct home_change *c);

/* The result of node_post_change, which is asynchronous too and posts its completion to the caller's run queue. */
struct node_change_result {
	struct task task; /* run() is posted to `home` when the op completes; the caller sets both */
	struct runq *home;
	enum fail class;
	struct failure why;
};
void node_post_change(struct node *n, struct view user, struct op *op, struct node_change_result *a);

/* As objstore_commit, for a change on behalf of `user`.  A resumable job (lib/base/resumable.h) gives up its thread
 * meanwhile, which matters because back-pressure may delay the change for long. */
FAIL_CHECK enum fail node_commit(struct node *n, struct view user, struct change *c, struct failure *why);

/* (H1) On a thin node: asks a server to confirm that it has on disk all bodies that the user's current state names.
 * *commit is that state; the caller unpins it (PIN_REQUEST).  This node may drop its bodies, unless a state that is not
 * confirmed names them too: that of another user, or a later one of this user.  Blocks for a round trip, and at most
 * about 10 s.  FAIL_LATER: no server is linked, or none has all of them yet. */
FAIL_CHECK enum fail node_confirm_bodies(struct node *n, struct view user, struct oid *commit, struct failure *why);

/* Makes the user's account actor release older states (keeper_forget_past).  Blocks. */
void node_forget_past(struct node *n, struct view user);

/* Discards deleted mail once it is older than `keep_deleted` (lib/base/clock_trust.h).  Visits the users in turn, each
 * about 30 times per retention period, but at least once a day.  While disk space is low, more recently deleted mail is
 * discarded too, oldest first.  Mail whose deletion a thin node has not seen stays for up to a year, or until nothing
 * else is left to free space (mailbox/receipts.h).  On a thin node, the visits discard nothing, and only renew its
 * receipts. */
struct forgetting;
struct forgetting *forgetting_start(struct node *n, struct ev_loop *loop);
/* Call when `keep_deleted` or node_may_remove_by may have changed.  Any thread; does not block. */
void forgetting_wake(struct forgetting *f);
/* Call after the workers have stopped. */
void forgetting_stop(struct forgetting **f);

#endif
