/* admin/commands/cluster/site_move.c - `site move` and `site status`.  They only store the administrator's wishes, and
 * show the reports of the job that does the work (site_move_job.h). */
#include "admin/commands/cluster/site_move_job.h"
#include "admin/commands/cluster/site_move_steps.h"
#include "admin/health/monitor.h"
#include "admin/unattended.h"
#include "lib/base/json_get.h"
#include "lib/base/resumable.h"
#include "lib/base/user_input.h"
#include "mailbox/users/placement.h"
#include "replicate/cluster/invitations.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define FOLLOW_MS 500 /* between reports; ours */

struct site_move_call {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct directory *directory;
	struct site_move move; /* the running one, or else this server's own */
	bool is_here;          /* this server is the old one */
	struct directory_node named;
	bool invites;
	struct buf token;
};

/* Checks. ---------------------------------------------------------------------------------------------------------- */

static enum fail read_move(struct site_move_call *c, struct failure *why)
{
	struct node_host *host = c->ctx->host;
	enum fail f = cluster_table_check(host, why);

	if (f == FAIL_NONE)
		f = site_move_read(host, &c->move, why);
	if (f == FAIL_NONE && c->move.phase != SITE_MOVE_RUNNING) {
		site_move_finish(&c->move);
		f = site_move_read_own(host, &c->move, why);
	}
	c->is_here = node_id_equal(&c->move.from, identity_id(host->identity));
	return f;
}

static enum fail check_named(struct site_move_call *c, struct failure *why)
{
	const struct site_move *m = &c->move;
	const enum fail f = directory_node_named(c->directory, typed_trim(view_str(c->args->words[0])), &c->named, why);

	if (f != FAIL_NONE)
		return f;
	if (m->phase == SITE_MOVE_RUNNING && (m->has_target ? !node_id_equal(&m->to, &c->named.id) : !c->is_here))
		return fail_with(why, FAIL_CONFLICT, "another move is under way; to end it: %s site move --cancel",
				 called());
	if (node_id_equal(&c->named.id, &m->from))
		return fail_with(why, FAIL_REFUSED, "run the command on the old server, and name the new one");
	if (!directory_node_is_server(&c->named))
		return fail_with(why, FAIL_REFUSED, "%.*s is a laptop or a thin node; a site can move only to a server",
				 VIEW_FMT(c->named.name));
	return FAIL_NONE;
}

static enum fail check_skip(const struct site_move_call *c, struct failure *why)
{
	const struct site_step_row *step = site_step_named(typed_trim(view_str(c->args->skip)));

	if (!step || !step->may_skip)
		return fail_with(why, FAIL_REFUSED,
				 "only the steps settings, certificate, name, dns, ttl and abilities can be skipped");
	if (c->move.phase != SITE_MOVE_RUNNING)
		return fail_with(why, FAIL_NOTFOUND, "no move is under way");
	return FAIL_NONE;
}

static enum fail check_request(struct site_move_call *c, struct failure *why)
{
	const struct command_args *args = c->args;
	const bool is_running = c->move.phase == SITE_MOVE_RUNNING;
	enum fail f = FAIL_NONE;

	if (!is_running && directory_is_thin(c->directory, &c->move.from))
		return fail_with(why, FAIL_REFUSED, "this node is thin; run the command on a server");
	if (args->n > 0)
		f = check_named(c, why);
	if (f == FAIL_NONE && args->skip)
		f = check_skip(c, why);
	c->invites = args->n == 0 && !args->skip && c->is_here && !(is_running && c->move.has_target);
	if (f == FAIL_NONE && args->n_addresses > 0 && !c->invites)
		return fail_with(why, FAIL_REFUSED, "--address applies only to the token for a new server");
	return f;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static enum fail invite(struct site_move_call *c, struct invitation_name *out, struct failure *why)
{
	const char *argv[2 + 2 * NODE_ADDRESSES_MAX + 1] = { "cluster", "invite" };
	struct token token;
	enum fail f;

	for (unsigned i = 0; i < c->args->n_addresses; i++) {
		argv[2 + 2 * i] = "--address";
		argv[3 + 2 * i] = c->args->addresses[i];
	}
	f = unattended_run(c->ctx->host, command_cancel(c->ctx), c->ctx->web_user, argv, &c->token, why);
	if (f == FAIL_NONE)
		f = token_read(buf_view(&c->token), &token, why);
	if (f == FAIL_NONE)
		*out = invitations_name(token.secret);
	explicit_bzero(&token, sizeof(token));
	return f;
}

static struct view author_of(const struct site_move_call *c)
{
	return c->ctx->web_user.len > 0 ? c->ctx->web_user : VIEW("-");
}

/* One change, so that the job never sees a move without its author, whose rights it has. */
static enum fail begin_move(struct site_move_call *c, struct view target, struct failure *why)
{
	struct buf edits;
	enum fail f;

	buf_init(&edits, SIZE_MAX);
	table_put_edit(&edits, '+', SITE_MOVE_TO_KEY, target);
	table_put_edit(&edits, '+', SITE_MOVE_BY_KEY, author_of(c));
	if (c->args->given[OPTION_SITE_DRAIN])
		table_put_edit(&edits, '+', SITE_MOVE_DRAIN_KEY, VIEW("yes"));
	f = site_move_replace(c->ctx->host, &c->move, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

/* Only a shell on the old server itself may have the job read that server's secret files. */
static enum fail amend_move(struct site_move_call *c, struct view target, struct failure *why)
{
	const struct command_args *args = c->args;
	struct node_host *host = c->ctx->host;
	enum fail f = c->is_here ? site_move_edit(host, &c->move, '+', SITE_MOVE_BY_KEY, author_of(c), why) : FAIL_NONE;

	if (f == FAIL_NONE && args->given[OPTION_SITE_DRAIN])
		f = site_move_edit(host, &c->move, '+', SITE_MOVE_DRAIN_KEY, VIEW("yes"), why);
	if (f == FAIL_NONE && args->skip)
		f = site_move_edit(host, &c->move, '+', SITE_MOVE_SKIP_KEY,
				   view_str(site_step_named(typed_trim(view_str(args->skip)))->name), why);
	if (f == FAIL_NONE && args->n > 0)
		f = site_move_edit(host, &c->move, '+', SITE_MOVE_TO_KEY, target, why);
	return f;
}

static enum fail store_request(struct site_move_call *c, struct failure *why)
{
	const struct node_hex named = node_hex(&c->named.id);
	const struct view target = view_str(c->args->n > 0 ? named.s : SITE_MOVE_INVITED);
	struct invitation_name invitation;
	enum fail f = c->invites ? invite(c, &invitation, why) : FAIL_NONE;

	if (f == FAIL_NONE)
		f = c->move.phase == SITE_MOVE_RUNNING ? amend_move(c, target, why) : begin_move(c, target, why);
	if (f == FAIL_NONE && c->invites)
		f = site_move_edit(c->ctx->host, &c->move, '+', SITE_MOVE_TOKEN_KEY, view_str(invitation.s), why);
	return f;
}

static enum fail undo_drain(const struct site_move_call *c, struct failure *why)
{
	const struct node_hex from = node_hex(&c->move.from);
	struct directory *d = c->ctx->host->directory(c->ctx->host);
	struct directory_node node;
	const bool is_drained = directory_node(d, &c->move.from, &node) && placement_drain(&node) != DRAIN_NONE;

	directory_unref(&d);
	if (!is_drained)
		return FAIL_NONE;
	return unattended_run(c->ctx->host, command_cancel(c->ctx), c->ctx->web_user,
			      (const char *const[]){ "cluster", "drain", "--cancel", from.s, NULL }, NULL, why);
}

static enum fail cancel_move(struct site_move_call *c, struct failure *why)
{
	bool began_drain;
	enum fail f;

	if (c->move.phase != SITE_MOVE_RUNNING)
		return fail_with(why, FAIL_NOTFOUND, "no move is under way");
	if (record_has(c->move.record, SITE_MOVE_STAGE_KEY, VIEW("leave")))
		return fail_with(why, FAIL_CONFLICT, "it is too late: the old server is leaving the cluster");
	if (c->args->given[OPTION_ASK])
		return FAIL_NONE;
	began_drain = record_has(c->move.record, SITE_MOVE_BEGAN_KEY, VIEW("yes"));
	f = site_move_replace(c->ctx->host, &c->move, VIEW_NONE, why);
	return f == FAIL_NONE && began_drain ? undo_drain(c, why) : f;
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

static int print_report(struct command_ctx *ctx, const struct command_args *args, struct view token)
{
	struct failure why;
	json_t *report;

	if (site_move_report(ctx->host, &report, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	if (!args->given[OPTION_JSON]) {
		site_move_print(ctx, report);
		json_decref(report);
		return COMMAND_DONE;
	}
	if (token.len > 0)
		(void)json_object_set_new(report, "token", json_make_text(token));
	return command_json(ctx, report);
}

static bool is_in_state(const json_t *report, const char *state)
{
	return strcmp(json_get_string(report, "state"), state) == 0;
}

/* An unfinished move is a failure, since a script may go on to erase the machine. */
static int follow_move(struct command_ctx *ctx, const char *from)
{
	json_t *before = NULL, *report;
	struct failure why;
	enum fail f;

	command_err(ctx, "The move goes on if you interrupt this command; to see it again: %s site status\n", called());
	while ((f = site_move_report(ctx->host, &report, &why)) == FAIL_NONE) {
		/* After a cancellation, the report is that of an earlier move, if there was one. */
		const bool is_cancelled = strcmp(json_get_string(report, "from"), from) != 0;

		if (!is_cancelled)
			site_move_print_news(ctx, before, report);
		json_decref(before);
		before = report;
		if (is_cancelled)
			f = fail_with(&why, FAIL_CONFLICT, "the move was cancelled");
		else if (is_in_state(report, "running") && command_is_interrupted(ctx))
			f = fail_with(&why, FAIL_LATER,
				      "the move is not finished; it goes on while the old server runs");
		if (f != FAIL_NONE || is_in_state(report, "done"))
			break;
		resumable_sleep(FOLLOW_MS);
	}
	json_decref(before);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

struct old_name {
	char s[NODE_NAME_MAX + 1];
};

/* Reads the newest directory, since the first invitation has founded the cluster. */
static struct old_name old_name(const struct site_move_call *c)
{
	struct directory *d = c->ctx->host->directory(c->ctx->host);
	struct old_name name = { "" };
	struct directory_node node;

	if (directory_node(d, &c->move.from, &node))
		(void)snprintf(name.s, sizeof(name.s), "%.*s", VIEW_FMT(node.name));
	directory_unref(&d);
	return name;
}

static int show_move(struct site_move_call *c)
{
	struct command_ctx *ctx = c->ctx;
	const struct view token = view_cut(&(struct view){ c->token.at, c->token.len }, '\n');

	if (c->args->given[OPTION_JSON])
		return print_report(ctx, c->args, token);
	if (c->args->given[OPTION_SITE_CANCEL]) {
		command_out(ctx,
			    "The move is cancelled, and all servers stay in the cluster.\n"
			    "If you have changed DNS records yourself, check them: %s dns\n",
			    called());
		return COMMAND_DONE;
	}
	if (token.len > 0)
		command_out(ctx,
			    "Unless the new host is behind a router, give its name an address record and\n"
			    "reverse DNS, and open the same ports as here.\n"
			    "Install Posthorn on the new host, and run there within an hour, as root:\n"
			    "  posthorn setup --join %.*s\n",
			    VIEW_FMT(token));
	if (!c->args->given[OPTION_NO_WAIT] && ctx->web_user.len == 0)
		return follow_move(ctx, old_name(c).s);
	command_err(ctx, "The move goes on by itself; to see how far it is: %s site status\n", called());
	return COMMAND_DONE;
}

/* The commands. ---------------------------------------------------------------------------------------------------- */

static int move_site(struct site_move_call *c)
{
	struct command_ctx *ctx = c->ctx;
	const struct command_args *args = c->args;
	const bool cancels = args->given[OPTION_SITE_CANCEL];
	struct failure why;

	if (cancels && (args->n > 0 || args->skip || args->n_addresses > 0 || args->given[OPTION_SITE_DRAIN]))
		return command_usage(ctx, "--cancel takes no server, and no other option");
	if (read_move(c, &why) != FAIL_NONE || (cancels ? cancel_move(c, &why) : check_request(c, &why)) != FAIL_NONE)
		return command_failed(ctx, &why);
	if (args->given[OPTION_ASK]) {
		if (c->move.phase != SITE_MOVE_RUNNING)
			command_err(ctx,
				    "Once the new server does all its work, %s erases its mail, and leaves the cluster "
				    "permanently.\n",
				    ctx->host->name);
		return COMMAND_DONE;
	}
	if (!cancels && store_request(c, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	if (ctx->host->health)
		site_move_job_wake(health_monitor_site_move(ctx->host->health));
	return show_move(c);
}

static int run_site_move(struct command_ctx *ctx, const struct command_args *args)
{
	struct site_move_call c = { ctx, args, ctx->host->directory(ctx->host) };
	int code;

	buf_init(&c.token, SIZE_MAX);
	code = move_site(&c);
	buf_finish(&c.token);
	site_move_finish(&c.move);
	directory_unref(&c.directory);
	return code;
}

COMMAND(site_move, "site move", HELP_CLUSTER, NO_HOLDER,
	.run = run_site_move, .words = "[NODE]", .most = 1,
	.options = TAKES(OPTION_ADDRESS, OPTION_SITE_DRAIN, OPTION_SITE_SKIP, OPTION_SITE_CANCEL, OPTION_NO_WAIT,
			 OPTION_JSON, OPTION_ASK),
	.question = "Move the site?",
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "replace this server by a new one, or by NODE",
	.details = "Prints the command for the new host, and then shows each step and what it waits\n"
		   "for.  Users keep working.  At the end, this server erases its mail and leaves\n"
		   "the cluster, unless the Internet cannot reach the new one.  The move survives\n"
		   "interruptions and restarts; repeat the command to follow it again.");

static int run_site_status(struct command_ctx *ctx, const struct command_args *args)
{
	return print_report(ctx, args, VIEW_NONE);
}

COMMAND(site_status, "site status", HELP_CLUSTER, NO_HOLDER,
	.run = run_site_status,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "show the steps of a move, and what it waits for");
