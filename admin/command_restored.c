/* admin/command_restored.c - `posthorn restored`: what this folder has forgotten is not given again (docs/cluster.md).
 *
 * Where others are members they tell the node what it gave since the copy was made, and a new lane keeps it from what
 * they cannot tell.  A node that is alone has nobody to ask: it gives each mailbox a new UIDVALIDITY. */
#include "admin/command_table.h"
#include "replicate/cluster/place.h"
#include "mailbox/renew_all.h"

#include "lib/base/banned.h"

static int restored(struct command_ctx *ctx, const struct directory *d)
{
	const struct node_host *h = ctx->host;
	const struct renewal by = { .time = clock_unix_s(h->clock),
				    .lane = directory_lane(d, identity_id(h->identity)),
				    .node = view_str(h->name) };
	struct renewed count;
	struct failure why;

	if (directory_members(d) > 1) {
		if (place_forget(h->data, &why) != FAIL_NONE)
			return command_failed(ctx, &why);
		command_out(ctx, "This node switches to a new UID range when it starts.\n");
		return COMMAND_DONE;
	}
	if (renew_all(h->store, d, &by, &count, &why) != FAIL_NONE || place_renew(h->data, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	command_out(ctx, "%u mailboxes of %u users have a new UIDVALIDITY: mail clients will download them "
			 "again.\n",
		    count.mailboxes, count.users);
	return COMMAND_DONE;
}

static int run_restored(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d;
	struct failure why;
	int code;

	(void)args;
	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	if (ctx->host->stop) {
		(void)fail_with(&why, FAIL_REFUSED, "the node is running; stop it first: %s stop", called());
		return command_failed(ctx, &why);
	}
	d = ctx->host->directory(ctx->host);
	code = restored(ctx, d);
	directory_unref(&d);
	return code;
}

COMMAND(restored, "restored", HELP_MAINTENANCE, NO_HOLDER,
	.run = run_restored,
	.summary = "mark a stopped node as restored from an older copy",
	.details = "If the cluster has other members, the node switches to an unused UID range when\n"
		   "it starts.  Otherwise each mailbox gets a new UIDVALIDITY, and mail clients\n"
		   "download all mail again.");
