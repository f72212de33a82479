/* admin/commands/access/bans.c - temporary, cluster-wide bans of IP addresses. */
#include "replicate/cluster/bans.h"
#include "admin/paging.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

static int64_t now_of(const struct command_ctx *ctx)
{
	return clock_unix_s(ctx->host->clock);
}

static enum fail check_running(const struct command_ctx *ctx, struct failure *why)
{
	if (ctx->host->facts)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "the node must be running for this; start it: %s", called_start());
}

static void put_text(struct buf *b, const json_t *ban)
{
	buf_printf(b, "%s: until %s, ", json_get_string(ban, "address"), json_get_string(ban, "until"));
	printable_put(b, json_get_text(ban, "cause"));
	buf_putc(b, '\n');
}

static json_t *to_json(const struct ban *ban)
{
	struct buf network, until;
	json_t *json;

	buf_init(&network, SIZE_MAX);
	buf_init(&until, SIZE_MAX);
	network_put(&network, &ban->network);
	rfc3339_put(&until, ban->until_s);
	json = json_pack("{s:o, s:o, s:o}", "address", json_make_text(buf_view(&network)), "until",
			 json_make_text(buf_view(&until)), "cause", json_make_text(view_str(ban->cause)));
	buf_finish(&network);
	buf_finish(&until);
	return json;
}

static int run_bans_list(struct command_ctx *ctx, const struct command_args *args)
{
	static const char *const keys[] = { "address", "until", "cause", NULL };
	struct failure why;
	struct ban *bans;
	json_t *rows;
	size_t n;

	if (check_running(ctx, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	n = bans_list(ctx->host->facts, now_of(ctx), &bans);
	rows = json_array();
	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(rows, to_json(&bans[i]));
	mem_free(bans);
	return paging_print(ctx, args, keys, rows, put_text);
}

COMMAND(bans_list, "bans list", HELP_ACCESS, NO_HOLDER,
	.run = run_bans_list,
	.options = TAKES(OPTION_JSON, PAGING_OPTIONS),
	.web = { WEB_ADMINS },
	.summary = "list banned IP addresses",
	.details = "KEY is address, until or cause.  The node must be running.");

/* Prints a changed ban with --json.  Other nodes accept no bans from a limited node. */
static int show(struct command_ctx *ctx, const struct command_args *args, const struct ban *ban)
{
	struct directory *d = ctx->host->directory(ctx->host);

	if (directory_is_limited(d, identity_id(ctx->host->identity)))
		command_err(ctx, "note: this node holds only some users, so the change applies only here; "
				 "for all nodes, run the command on a server\n");
	directory_unref(&d);
	return args->given[OPTION_JSON] ? command_json(ctx, to_json(ban)) : COMMAND_DONE;
}

static enum fail read_network(struct view text, struct network *out, struct failure *why)
{
	if (network_read(text, out))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "'%.*s' is not an IP address or network; give one such as 192.0.2.7, 192.0.2.0/24 or "
			 "2001:db8::/64",
			 VIEW_FMT(view_sub(text, 0, 60)));
}

/* Loopback and trusted addresses cannot be banned. */
static enum fail check_network(const struct command_ctx *ctx, const struct network *n, struct failure *why)
{
	struct conf *conf;
	bool is_trusted = false;

	if (network_has_loopback(n))
		return fail_with(why, FAIL_REFUSED, "the ban would cover this node itself");
	conf = node_host_conf(ctx->host);
	for (unsigned i = 0; i < conf->n_trusted; i++)
		is_trusted |= network_overlaps(n, &conf->trusted[i]);
	conf_unref(&conf);
	if (is_trusted)
		return fail_with(why, FAIL_REFUSED, "the ban would cover trusted addresses (spam { trusted = … })");
	return FAIL_NONE;
}

static int run_bans_add(struct command_ctx *ctx, const struct command_args *args)
{
	struct ban ban = { .cause = BAN_MANUAL };
	int64_t seconds = BAN_MANUAL_S;
	struct failure why;
	enum fail f = read_network(view_str(args->words[0]), &ban.network, &why);

	if (f == FAIL_NONE && args->n > 1 &&
	    (!user_input_duration(view_str(args->words[1]), 0, BAN_MAX_S, &seconds) || seconds == 0))
		f = fail_with(&why, FAIL_REFUSED,
			      "'%.60s' is not a duration of up to a year; give one such as 12h "
			      "or 90d",
			      args->words[1]);
	if (f == FAIL_NONE)
		f = check_network(ctx, &ban.network, &why);
	if (f == FAIL_NONE)
		f = check_running(ctx, &why);
	if (f != FAIL_NONE)
		return command_refused(ctx, &why);
	ban.network = ban_network(&ban.network);
	ban.until_s = now_of(ctx) + seconds;
	if (bans_add(ctx->host->facts, &ban, now_of(ctx)))
		return show(ctx, args, &ban);
	(void)fail_with(&why, FAIL_REFUSED, "that network is too large: at most a /%u of IPv4, or a /%u of IPv6",
			BAN_IPV4_BITS, BAN_IPV6_BITS);
	return command_refused(ctx, &why);
}

COMMAND(bans_add, "bans add", HELP_ACCESS, NO_HOLDER,
	.run = run_bans_add, .words = "ADDRESS [TIME]", .least = 1, .most = 2,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "ban an IP address or network on all nodes",
	.details = "ADDRESS can be a network, such as 192.0.2.0/24.  TIME is a duration such as 12h\n"
		   "or 90d; the default is 30 days.  The node must be running.");

/* An address may be banned as part of a larger network. */
static enum fail lift(const struct command_ctx *ctx, const struct network *n, struct ban *ban, struct failure *why)
{
	struct buf text;
	enum fail f;

	if (!bans_find(ctx->host->facts, n, now_of(ctx), ban))
		return fail_with(why, FAIL_NOTFOUND, "the address is not banned");
	if (bans_lift(ctx->host->facts, n, now_of(ctx)))
		return FAIL_NONE;
	buf_init(&text, SIZE_MAX);
	network_put(&text, &ban->network);
	f = fail_with(why, FAIL_NOTFOUND,
		      "the address is in a banned network; to lift the whole ban: %s bans lift "
		      "%.*s",
		      called(), VIEW_FMT(buf_view(&text)));
	buf_finish(&text);
	return f;
}

static int run_bans_lift(struct command_ctx *ctx, const struct command_args *args)
{
	struct network n;
	struct failure why;
	struct ban ban;
	enum fail f = read_network(view_str(args->words[0]), &n, &why);

	if (f == FAIL_NONE)
		f = check_running(ctx, &why);
	if (f == FAIL_NONE)
		f = lift(ctx, &n, &ban, &why);
	return f == FAIL_NONE ? show(ctx, args, &ban) : command_refused(ctx, &why);
}

COMMAND(bans_lift, "bans lift", HELP_ACCESS, NO_HOLDER,
	.run = run_bans_lift, .words = "ADDRESS", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "lift a ban on all nodes",
	.details = "The node must be running.");
