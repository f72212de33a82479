/* node/catch_up.h - keeper_catch_up (replicate/keeper.h) for a request that does not run on the account's worker. */
#ifndef NODE_CATCH_UP_H
#define NODE_CATCH_UP_H

#include "node/node_state.h"

/* Waits as worker_call does.  FAIL_LATER: the node is known to be behind. */
enum fail node_catch_up(struct node *n, struct view user, bool is_ahead, struct failure *why);
/* The same for keeper_await_account, with its FAIL_NOTFOUND. */
enum fail node_await_account(struct node *n, struct view user, bool may_be_passed, struct failure *why);

#endif
