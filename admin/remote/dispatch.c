/* admin/remote/dispatch.c - passes a command to a holder, if its row asks for one (command_row.h).
 *
 * All other commands run where they are given.  Some of those call tasks (call.h): commands over all users, `user add`,
 * and those that revoke a login, which must work while the holders are down. */
#include "admin/remote/dispatch.h"

#include "admin/commands/seal/seal.h"
#include "admin/placement/copies.h"
#include "admin/remote/tasks.h"
#include "lib/base/user_input.h"
#include "mailbox/system_account.h"
#include "mailbox/users/released.h"

#include "lib/base/banned.h"

static bool may_need_holder(const struct command *c, const struct command_args *args)
{
	const struct command_routing *r = &c->routing;

	return c->holder != NO_HOLDER && (!r->only_with || args->given[r->only_with]) && !args->given[r->not_with];
}

static bool is_only_if_sealed(const struct command *c, const struct command_args *args)
{
	return c->routing.only_if_sealed && !args->given[c->routing.always_with];
}

static const char *subject_of(struct command_ctx *ctx, const struct command *c, const struct command_args *args,
			      struct arena *arena)
{
	if (c->holder == HOLDER_OF_SENDER)
		return command_send_test_account(ctx, args, arena);
	if (c->holder == HOLDER_OF_OWNER)
		return args->owner;
	return args->n > 0 ? args->words[0] : NULL;
}

/* Returns the account whose holder is to run the command; empty if this node is. */
static struct view account_elsewhere(struct command_ctx *ctx, const struct command *c, const struct command_args *args,
				     struct arena *arena)
{
	struct directory *d = ctx->host->directory(ctx->host);
	const char *word = remote_is_needed(ctx, d) ? subject_of(ctx, c, args, arena) : NULL;
	struct view name = typed_trim(view_str(word ? word : ""));
	struct directory_user user;
	const bool is_user = name.len > 0 && directory_user(d, name, &user);
	bool is_elsewhere;

	if (is_user)
		name = arena_copy(arena, user.name);
	is_elsewhere = name.len > 0 && name.len <= USER_NAME_MAX && !view_equal(name, CLUSTER_HOME) &&
		       remote_is_elsewhere(ctx, d, name) &&
		       (!is_only_if_sealed(c, args) || (is_user && command_seal_needs_holder(ctx, &user)));
	if (is_elsewhere && c->routing.revives)
		is_elsewhere = !copies_are_lost(ctx->host, d, name);
	directory_unref(&d);
	return is_elsewhere ? name : VIEW_NONE;
}

static json_t *request_of(const struct command *c, int argc, const char *const *argv)
{
	json_t *words = json_array();

	for (struct view name = view_str(c->name); name.len > 0;)
		(void)json_array_append_new(words, json_make_text(view_cut(&name, ' ')));
	for (int i = 0; i < argc; i++)
		(void)json_array_append_new(words, json_make_text(view_str(argv[i])));
	return words;
}

static int run_here(struct command_ctx *ctx, const struct command *c, const struct command_args *args,
		    struct arena *arena)
{
	struct node_host *h = ctx->host;
	const char *name = c->routing.needs_mail && h->await_account ? subject_of(ctx, c, args, arena) : NULL;
	struct directory *d = h->directory(h);
	struct directory_user user;
	enum fail f = FAIL_NONE;
	struct failure why;

	if (name && directory_user(d, view_str(name), &user) &&
	    account_is_served(h->store, d, identity_id(h->identity), user.name))
		f = h->await_account(h, user.name, &why);
	directory_unref(&d);
	return f == FAIL_NONE ? c->run(ctx, args) : command_failed(ctx, &why);
}

int remote_dispatch(struct command_ctx *ctx, const struct command *c, const struct command_args *args, int argc,
		    const char *const *argv)
{
	struct remote_call call = { .task = "command", .input = ctx->input };
	enum fail f = FAIL_NOTFOUND;
	struct failure why;
	struct arena arena;
	int code;

	if (!may_need_holder(c, args))
		return ctx->caller ? command_error(ctx, "%s cannot be run from another node", c->name)
				   : c->run(ctx, args);
	arena_init(&arena);
	call.user = account_elsewhere(ctx, c, args, &arena);
	if (call.user.len > 0) {
		call.request = request_of(c, argc, argv);
		f = remote_call_holder(ctx, &call, &why);
	}
	if (f == FAIL_LATER && c->routing.revives && !call.has_begun && ctx->host->pass)
		command_err(ctx, "note: if a server is lost for good, first run: %s cluster remove NAME\n", called());
	if (f == FAIL_NOTFOUND) /* each command has its own advice for an unknown user */
		code = run_here(ctx, c, args, &arena);
	else
		code = f == FAIL_NONE ? (int)json_integer_value(call.answer) : command_failed(ctx, &why);
	remote_call_finish(&call);
	arena_finish(&arena);
	return code;
}

/* The request is the command's words, and the answer its exit code. */
enum fail task_command(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	const char **words = mem_array(json_array_size(request) + 1, sizeof(words[0]));
	size_t n = 0;

	for (; json_is_string(json_array_get(request, n)); n++)
		words[n] = json_string_value(json_array_get(request, n));
	if (n == json_array_size(request))
		*answer = json_integer(command_run(ctx, (int)n, words));
	mem_free((void *)words);
	return *answer ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "the command is malformed");
}
