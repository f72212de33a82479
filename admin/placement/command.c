/* admin/placement/command.c - what the placement commands share, and `domain set --holders`. */
#include "admin/placement/command.h"

#include "admin/placement/names.h"
#include "conf/conf.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

int command_with_placement(struct command_ctx *ctx, const struct command_args *args, placement_command *run)
{
	struct directory *d;
	int code;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	d = ctx->host->directory(ctx->host);
	if (directory_is_limited(d, identity_id(ctx->host->identity)))
		code = command_error(ctx, "this node holds only some users; run the command on a server");
	else
		code = run(ctx, args, d);
	directory_unref(&d);
	return code;
}

enum fail command_read_holders(const char *typed, struct view *out, struct failure *why)
{
	const struct view word = typed_trim(view_str(typed));
	uint64_t n;

	if (view_equal_nocase(word, VIEW(PLACEMENT_ALL)))
		*out = VIEW(PLACEMENT_ALL);
	else if (view_decimal(word, PLACEMENT_HOLDERS_MAX, &n) && n > 0)
		*out = word;
	else
		return fail_with(why, FAIL_REFUSED, "--holders must be a number from 1 to %u, or all, not '%s'",
				 PLACEMENT_HOLDERS_MAX, typed);
	return FAIL_NONE;
}

void command_note_copies(struct command_ctx *ctx, unsigned holders)
{
	struct conf *conf = node_host_conf(ctx->host);

	if (holders == 1)
		command_err(
			ctx,
			"note: with one holder, mail has no second copy, and is unavailable while that server is down\n");
	else if (holders > 0 && holders < conf->copies)
		command_err(ctx, "note: the setting `copies` is %u, but %u holders keep only %u copies\n", conf->copies,
			    holders, holders);
	conf_unref(&conf);
}

void command_note_links(struct command_ctx *ctx)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct view names[2];
	struct directory_node node;
	unsigned n = 0;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && n < 2; i++)
		if (directory_node_at(d, i, &node) && directory_node_is_server(&node) && node.n_addresses == 0)
			names[n++] = node.name;
	if (n == 2)
		command_err(ctx,
			    "note: placement needs a link between every two servers, but neither %.*s nor %.*s has an "
			    "address.  If `cluster status` there shows none, run `cluster address`.\n",
			    VIEW_FMT(names[0]), VIEW_FMT(names[1]));
	directory_unref(&d);
}

void command_note_holders(struct command_ctx *ctx, struct view holders)
{
	struct directory *d = ctx->host->directory(ctx->host);
	uint64_t n = 0;

	if (view_decimal(holders, PLACEMENT_HOLDERS_MAX, &n))
		command_note_copies(ctx, (unsigned)n);
	if (n > 1 && n > placement_count_accepting(d))
		command_err(ctx, "note: until there are %u servers, all servers hold the new users\n", (unsigned)n);
	command_note_links(ctx);
	command_err(ctx, "note: this applies to new users; to move the existing users, run: %s cluster rebalance\n",
		    called());
	directory_unref(&d);
}
