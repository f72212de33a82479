/* admin/placement/command_drain.c - `cluster drain`. */
#include "admin/placement/command.h"
#include "admin/placement/names.h"
#include "admin/placement/wait.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

static int cancel_drain(struct command_ctx *ctx, const struct directory_node *node)
{
	struct directory_op op = { .kind = DIRECTORY_NODE_DRAIN, .id = node->id, .drain = DRAIN_NONE };
	const int code = command_change(ctx, &op);

	if (code == COMMAND_DONE)
		command_out(ctx, "%.*s accepts users again.  To give it its share: %s cluster rebalance\n",
			    VIEW_FMT(node->name), called());
	return code;
}

/* Without either option, a repeated command keeps the earlier choice. */
static bool wants_no_spool(const struct command_args *args, const struct directory_node *node)
{
	return args->given[OPTION_NO_SPOOL] || (placement_refuses_spool(node) && !args->given[OPTION_SPOOL]);
}

static int start_drain(struct command_ctx *ctx, const struct directory *d, const struct directory_node *node,
		       bool no_spool)
{
	const struct directory_line spool = { SPOOL_KEY, no_spool ? VIEW("no") : VIEW_NONE };
	const bool is_new = placement_drain(node) == DRAIN_NONE;
	struct directory_op op = {
		.kind = DIRECTORY_NODE_DRAIN, .id = node->id, .drain = DRAIN_STARTED, .lines = &spool, .n_lines = 1
	};
	int code;

	if (!is_new && no_spool == placement_refuses_spool(node))
		return COMMAND_DONE;
	code = command_change(ctx, &op);
	if (code == COMMAND_DONE && is_new)
		command_note_copies(ctx, placement_count_accepting(d) - 1);
	return code;
}

static void say_drained(struct command_ctx *ctx, const struct directory_node *node, bool no_spool)
{
	if (no_spool)
		command_out(ctx,
			    "%.*s is drained, and keeps no mailboxes.\n"
			    "Mail, clients and laptops reach the other servers through it.  While no server\n"
			    "that holds a user is connected, senders get 451 and retry.\n"
			    "It erases its old copies in the background, and then logs release-erased.\n"
			    "It keeps the password hashes, the DKIM keys, the trace, and forwarded mail.\n"
			    "To undo this: %s cluster drain --cancel %.*s\n",
			    VIEW_FMT(node->name), called(), VIEW_FMT(node->name));
	else
		command_out(ctx, "%.*s is drained.  To take it out of the cluster, run there: posthorn cluster leave\n",
			    VIEW_FMT(node->name));
}

/* A repeated command only waits.  An unfinished drain is a failure, since a script may go on to erase the machine. */
static int drain_node(struct command_ctx *ctx, const struct command_args *args, const struct directory *d)
{
	struct directory_node node;
	enum moves_outcome outcome;
	struct failure why;

	if (args->given[OPTION_CANCEL] + args->given[OPTION_NO_SPOOL] + args->given[OPTION_SPOOL] > 1)
		return command_error(ctx, "give only one of --cancel, --no-spool and --spool");
	if (directory_node_named(d, typed_trim(view_str(args->words[0])), &node, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	if (args->given[OPTION_CANCEL])
		return cancel_drain(ctx, &node);
	if (start_drain(ctx, d, &node, wants_no_spool(args, &node)) != COMMAND_DONE)
		return COMMAND_FAILED;
	outcome = moves_wait(ctx, args, (struct awaited_moves){ .drained = &node.id });
	if (outcome == MOVES_DONE)
		say_drained(ctx, &node, wants_no_spool(args, &node));
	return outcome == MOVES_UNFINISHED ? COMMAND_FAILED : COMMAND_DONE;
}

static int run_cluster_drain(struct command_ctx *ctx, const struct command_args *args)
{
	return command_with_placement(ctx, args, drain_node);
}

COMMAND(cluster_drain, "cluster drain", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_drain, .words = "NODE", .least = 1, .most = 1,
	.options = TAKES(OPTION_CANCEL, OPTION_NO_SPOOL, OPTION_SPOOL, OPTION_NO_WAIT),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "move all users off a server",
	.details = "Waits until the server has handed over all mail, and can leave.  Exits with 1 if\n"
		   "it stops waiting earlier; the drain continues, also after an interruption.  A\n"
		   "drained server still accepts mail and logins, and passes them on.  To keep it as\n"
		   "a gateway on whose disk no user's mail waits, give --no-spool.");
