/* admin/remote/call.h - has other servers do the part of a command that needs their accounts.
 *
 * A *task* takes a JSON request and returns a JSON answer.  Its output and errors go to the caller's command as they
 * are written.  To add one, write a remote_task and give it a row in serve.c.  Names and fields are part of the
 * protocol between nodes (docs/internals/placement.md).  Unlike a query (admin/cluster_query.h), a task may change
 * accounts and take any time.
 *
 * (C1) A task begins when its node has the caller's directory, and a call returns when the caller has the changes that
 *      the task made to it; in work on all accounts, the node's whole directory.  Each waits for REMOTE_DIRECTORY_MS
 *      at most.
 * (C2) A task for one user that may have begun is not repeated on another holder.
 *
 * Calls that take `why` block. */
#ifndef ADMIN_REMOTE_CALL_H
#define ADMIN_REMOTE_CALL_H

#include "admin/command_table.h"

/* `request` is from another node: check its shape.  *answer is NULL at first; it is sent even if the task fails. */
typedef enum fail remote_task(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why);

/* The caller fills in the first four fields, and the rest is zero. */
struct remote_call {
	const char *task;
	json_t *request;   /* owned; may be NULL */
	struct view input; /* the task's ctx->input */
	struct view user;  /* an account's exact name, if only that account matters */

	json_t *answer;  /* owned; may be NULL */
	json_t *awaited; /* likewise; the server's remote_awaited, in work on all accounts */
	bool has_begun;  /* false: no node has run the task */
};

void remote_call_finish(struct remote_call *call);

/* True if this node, which must be running, is connected to that one. */
bool remote_is_linked(struct node_host *h, const struct node_id *node);
/* True if this is a server that may lack accounts, and the work was not passed to it. */
bool remote_is_needed(const struct command_ctx *ctx, const struct directory *d);
/* True if work on the account, given by its exact name, is to be passed on. */
bool remote_is_elsewhere(const struct command_ctx *ctx, const struct directory *d, struct view user);

/* Finds the next server other than this node.  *at is 0 at first.  False: there are no more. */
bool remote_next_server(const struct node_host *h, const struct directory *d, size_t *at, struct directory_node *out);

/* Runs the task on a server that serves call->user, and fails as the task does.  If it has not begun, FAIL_LATER: no
 * holder answers, and `why` names them; FAIL_NOTFOUND: there is no such user, nor mail of a removed one. */
enum fail remote_call_holder(struct command_ctx *ctx, struct remote_call *call, struct failure *why);
/* Runs the task on that node. */
enum fail remote_call_node(struct command_ctx *ctx, const struct node_id *node, struct remote_call *call,
			   struct failure *why);
/* The same for any server, also this one. */
enum fail remote_call_server(struct command_ctx *ctx, const struct node_id *node, struct remote_call *call,
			     struct failure *why);

/* Work on all accounts. -------------------------------------------------------------------------------------------- */

/* True if the account is this node's share of such work: it is the first in turn that serves the account.  The
 * caller is first. */
bool remote_is_assigned(const struct command_ctx *ctx, const struct directory *d, struct view account);

typedef void remote_collect(void *arg, const struct node_id *node, json_t *answer);

/* Runs the task on the other servers in turn, if remote_is_needed, and lends each answer to collect().  Prints a note
 * for each server that does not answer, and if a user has moved meanwhile.  FAIL_LATER: no other server serves some
 * user.  Otherwise fails as a task did. */
enum fail remote_call_all(struct command_ctx *ctx, struct remote_call *call, remote_collect *collect, void *arg,
			  struct failure *why);
/* The same for a task that answers with an array of objects.  Takes over `request`.  Appends the objects to `rows`,
 * and, if there were any, sorts all by the string `key`, or in reverse by "-KEY"; equal ones keep their order. */
enum fail remote_gather(struct command_ctx *ctx, const char *task, json_t *request, const char *key, json_t *rows,
			struct failure *why);

#endif
