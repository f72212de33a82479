/* node/node_accounts.h - account changes that do not come from a mail session: from commands and background tasks. */
#ifndef NODE_NODE_ACCOUNTS_H
#define NODE_NODE_ACCOUNTS_H

#include "mailbox/op.h"
#include "node/node_state.h"

/* Converts every account to lanes (OP_SHARE), and waits until the change is durable.  Blocks. */
enum fail node_share_homes(struct node *n, struct failure *why);
/* Takes ownership of `op`, applies it to the user's account, and blocks until it is durable.  *came, unless NULL:
 * the number of messages added. */
enum fail node_change_home(struct node *n, struct view user, struct op *op, unsigned *came, struct failure *why);

/* Flags and expunges messages as a client would, so they are retained as deleted mail.  Blocks. */
enum fail node_expunge(struct node *n, struct view user, const struct guid *mailbox, const struct uid_range *uids,
		       unsigned n_uids, struct failure *why);

/* Like node_change_home, but asynchronous: `done` is called on the worker's thread.  `result` may be NULL. */
typedef void node_op_done(void *ctx, struct view user, enum fail class, const struct op_result *result,
			  const struct failure *why);
void node_post_op(struct node *n, struct view user, struct op *op, node_op_done *done, void *ctx);

/* The same, with c->done. */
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
enum fail node_commit(struct node *n, struct view user, struct change *c, struct failure *why);

/* Makes the user's account actor release older states (keeper_forget_past).  Blocks. */
void node_forget_past(struct node *n, struct view user);

#endif
