/* admin/commands/cluster/laptop_status.c - `laptop status`: how a user's mail on this laptop stands with the servers.
 */
#include "admin/commands/access/browser.h"
#include "admin/commands/cluster/download.h"
#include "admin/commands/cluster/hold.h"
#include "conf/conf.h"
#include "lib/base/units.h"
#include "replicate/cluster/last_sync.h"

#include "lib/base/banned.h"

static const char *const state_names[] = {
	[SYNC_OFFLINE] = "offline",
	[SYNC_SERVER_OUTDATED] = "server-outdated",
	[SYNC_REFUSED] = "refused",
	[SYNC_UPGRADE_NEEDED] = "upgrade-needed",
	[SYNC_SYNCHRONIZING] = "synchronizing",
	[SYNC_SYNCHRONIZED] = "synchronized",
};

/* A laptop does not know a server's ports, so this has the standard one. */
static void put_download_url(struct node_host *h, const struct node_id *id, struct buf *out)
{
	struct directory *d = h->directory(h);
	struct conf *conf = node_host_conf(h);
	struct directory_node server;
	char *name = directory_node(d, id, &server) ? mem_str(server.name) : NULL;

	if (name)
		buf_printf(out, "https://%s" DOWNLOAD_PATH, command_link_host(h, conf, id, name));
	mem_free(name);
	conf_unref(&conf);
	directory_unref(&d);
}

static void print_sync(struct command_ctx *ctx, const struct last_sync *sync, struct view download)
{
	const int64_t ago_s = clock_unix_s(ctx->host->clock) - sync->at_s;

	command_out(ctx, "state: %s\n", state_names[sync->state]);
	if (sync->at_s == 0)
		command_out(ctx, "last synchronized: never\n");
	else
		command_out(ctx, "last synchronized: %s ago\n", units_duration(ago_s > 0 ? ago_s : 0).s);
	command_out(ctx, "changes that no server has: %s\n", sync->has_unsent ? "yes" : "no");
	if (sync->needs_upgrade)
		command_out(ctx, "A server runs a newer release.  To upgrade this laptop, open %.*s\n",
			    VIEW_FMT(download));
}

static int run_laptop_status(struct command_ctx *ctx, const struct command_args *args)
{
	struct last_sync sync;
	struct failure why;
	struct buf download;
	int code = COMMAND_DONE;

	if (command_check_laptop_user(ctx, args->words[0], &why) != FAIL_NONE ||
	    last_sync_update(ctx->host, view_str(args->words[0]), &sync, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	buf_init(&download, SIZE_MAX);
	if (sync.needs_upgrade)
		put_download_url(ctx->host, &sync.newer, &download);
	if (args->given[OPTION_JSON])
		code = command_json(ctx, json_pack("{s:s, s:o, s:b, s:b, s:o, s:b}", "state", state_names[sync.state],
						   "synchronized", json_make_time(sync.at_s), "unsent_changes",
						   sync.has_unsent, "needs_upgrade", sync.needs_upgrade, "download",
						   json_make_optional(buf_view(&download)), "thin",
						   !command_hold_why_full(ctx->host)));
	else
		print_sync(ctx, &sync, buf_view(&download));
	buf_finish(&download);
	return code;
}

COMMAND(laptop_status, "laptop status", HELP_CLUSTER, NO_HOLDER,
	.run = run_laptop_status, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF },
	.summary = "show whether this laptop is synchronized");
