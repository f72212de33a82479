/* admin/command_host.c - what many commands ask of their host: its state, and changes (command_table.h). */
#include "admin/command_table.h"
#include "admin/typos.h"
#include "mailbox/users/suspension.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define TRIES 5u

bool command_is_gone(struct command_ctx *ctx)
{
	return ctx->gone && ctx->gone(ctx);
}

static bool is_caller_gone(void *ctx)
{
	return command_is_gone(ctx);
}

struct cancel command_cancel(struct command_ctx *ctx)
{
	return (struct cancel){ is_caller_gone, ctx };
}

bool command_is_interrupted(struct command_ctx *ctx)
{
	return node_host_is_draining(ctx->host) || command_is_gone(ctx);
}

/* The directory. --------------------------------------------------------------------------------------------------- */

enum fail command_find_user(struct command_ctx *ctx, const struct directory *d, const char *name,
			    struct directory_user *out, struct failure *why)
{
	if (ctx->host->damage) {
		*why = *ctx->host->damage;
		return why->class;
	}
	if (!directory_user(d, view_str(name), out))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %s", name);
	return FAIL_NONE;
}

static int op_failed(struct command_ctx *ctx, const struct directory_op *op, struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);

	typos_explain(d, op, why);
	directory_unref(&d);
	return command_failed(ctx, why);
}

static bool can_use_console(const struct record *user)
{
	return browser_is_admin(user) && user_may_log_in(user);
}

/* The console could not undo the loss of its last administrator.  The command line can. */
static enum fail check_admin_remains(const struct command_ctx *ctx, const struct directory *d,
				     const struct directory *next, struct failure *why)
{
	struct directory_user user;

	if (!directory_user(d, ctx->web_user, &user) || !can_use_console(user.record) ||
	    (directory_user(next, ctx->web_user, &user) && can_use_console(user.record)))
		return FAIL_NONE;
	for (size_t i = 0; i < directory_count(next, DIRECTORY_USERS); i++)
		if (can_use_console(directory_record(next, DIRECTORY_USERS, i)))
			return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "you are the last administrator; first make somebody else an administrator");
}

static bool may_end_role(const struct directory_op *op)
{
	return op->kind == DIRECTORY_USER_BROWSER || op->kind == DIRECTORY_USER_SUSPEND ||
	       op->kind == DIRECTORY_USER_REMOVE || op->kind == DIRECTORY_USER_RETIRE;
}

int command_change(struct command_ctx *ctx, struct directory_op *op)
{
	struct failure why;
	enum fail f = FAIL_CONFLICT;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	if (ctx->web_user.len > 0 && may_end_role(op) && command_ask(ctx, op) != COMMAND_DONE)
		return COMMAND_FAILED;
	for (unsigned i = 0; f == FAIL_CONFLICT && i < TRIES; i++)
		f = ctx->host->change(ctx->host, op, &why);
	return f == FAIL_NONE ? COMMAND_DONE : op_failed(ctx, op, &why);
}

int command_preview(struct command_ctx *ctx, const struct directory_op *op, struct directory **next)
{
	struct node_host *h = ctx->host;
	struct change *unused;
	struct directory *d;
	struct failure why;
	enum fail f;

	if (h->damage)
		return command_failed(ctx, h->damage);
	d = h->directory(h);
	unused = change_create();
	f = directory_check_heard(d, identity_id(h->identity), op, &why);
	if (f == FAIL_NONE)
		f = directory_apply(d, op, next, unused, &why);
	if (f == FAIL_NONE && (f = check_admin_remains(ctx, d, *next, &why)) != FAIL_NONE)
		directory_unref(next);
	change_destroy(&unused);
	directory_unref(&d);
	return f == FAIL_NONE ? COMMAND_DONE : op_failed(ctx, op, &why);
}

int command_ask(struct command_ctx *ctx, struct directory_op *op)
{
	struct directory *next = NULL;
	int code = command_preview(ctx, op, &next);

	directory_unref(&next);
	return code;
}

/* Tables. ---------------------------------------------------------------------------------------------------------- */

void command_await_table(struct command_ctx *ctx, struct view table)
{
	if (!cluster_table_await(ctx->host, command_cancel(ctx), table))
		command_err(ctx, "note: this node has not synchronized with the others yet, so the list may be "
				 "incomplete\n");
}
