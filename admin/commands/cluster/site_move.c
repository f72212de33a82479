/* admin/commands/cluster/site_move.c - `site move` and `site status`. */
#include "admin/command_table.h"
#include "admin/commands/cluster/site_move_state.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

static enum fail start(struct command_ctx *ctx, struct site_move *m, struct failure *why)
{
	struct buf edits;
	enum fail f;

	buf_init(&edits, SIZE_MAX);
	table_put_edit(&edits, '+', SITE_MOVE_TO_KEY, VIEW(SITE_MOVE_INVITED));
	f = site_move_replace(ctx->host, m, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

static int run_site_move(struct command_ctx *ctx, const struct command_args *args)
{
	const bool cancels = args->given[OPTION_SITE_CANCEL];
	struct site_move m;
	struct failure why;
	enum fail f = site_move_read_own(ctx->host, &m, &why);

	if (f == FAIL_NONE && cancels && m.phase != SITE_MOVE_RUNNING)
		f = fail_with(&why, FAIL_NOTFOUND, "no move is under way");
	if (f == FAIL_NONE)
		f = cancels ? site_move_replace(ctx->host, &m, VIEW_NONE, &why) : start(ctx, &m, &why);
	site_move_finish(&m);
	if (f != FAIL_NONE)
		return command_failed(ctx, &why);
	return cancels ? COMMAND_DONE : command_run(ctx, 2, (const char *const[]){ "cluster", "invite" });
}

COMMAND(site_move, "site move", HELP_CLUSTER, NO_HOLDER,
	.run = run_site_move,
	.options = TAKES(OPTION_SITE_CANCEL),
	.summary = "invite the server that is to replace this one");

static int run_site_status(struct command_ctx *ctx, const struct command_args *args)
{
	struct site_move m;
	struct failure why;
	const enum fail f = site_move_read(ctx->host, &m, &why);

	(void)args;
	if (f == FAIL_NONE)
		command_out(ctx, "%s move is under way.\n", m.phase == SITE_MOVE_RUNNING ? "A" : "No");
	site_move_finish(&m);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(site_status, "site status", HELP_CLUSTER, NO_HOLDER,
	.run = run_site_status,
	.summary = "show how far a move has come");
