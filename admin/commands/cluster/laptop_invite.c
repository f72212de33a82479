/* admin/commands/cluster/laptop_invite.c - `laptop invite`: lets users add their own laptops, if the site allows it. */
#include "admin/command_table.h"
#include "conf/conf.h"

#include "lib/base/banned.h"

#define OWN_LAPTOPS_MAX 3u /* each takes a UID range, of which a cluster has few; ours */

static enum fail check_allowed(struct node_host *h, const char *name, struct failure *why)
{
	struct conf *conf = node_host_conf(h);
	const bool is_allowed = conf->has_own_laptops;
	struct directory *d = h->directory(h);
	struct directory_user user;
	struct directory_node node;
	struct buf names;
	enum fail f = FAIL_NONE;
	unsigned n = 0;

	buf_init(&names, SIZE_MAX);
	if (directory_user(d, view_str(name), &user))
		for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
			if (directory_node_at(d, i, &node) && !node.left && record_has(node.record, "grant", user.name))
				buf_printf(&names, "%s%.*s", n++ > 0 ? ", " : "", VIEW_FMT(node.name));
	directory_unref(&d);
	conf_unref(&conf);
	if (!is_allowed)
		f = fail_with(why, FAIL_REFUSED, "only an administrator can add a laptop, unless own_laptops is yes");
	else if (n >= OWN_LAPTOPS_MAX)
		f = fail_with(
			why, FAIL_REFUSED,
			"this account has %u laptops already (%.*s); ask an administrator to remove one that is not in use",
			n, VIEW_FMT(buf_view(&names)));
	buf_finish(&names);
	return f;
}

static int run_laptop_invite(struct command_ctx *ctx, const struct command_args *args)
{
	struct command_args invitation = *args;
	struct failure why;

	if (check_allowed(ctx->host, args->words[0], &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	invitation.users[0] = args->words[0];
	invitation.n_users = 1;
	return command_cluster_invite.run(ctx, &invitation);
}

COMMAND(laptop_invite, "laptop invite", HELP_CLUSTER, NO_HOLDER,
	.run = run_laptop_invite, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF, .changes = true, .confirms = true, .is_slow = true },
	.summary = "invite a laptop, as its user can in webmail",
	.details = "It needs the setting own_laptops.  Administrators use cluster invite --user.");
