/* admin/placement/command_where.c - `user where`: the holders of a user, and the nodes that have a copy now. */
#include "admin/placement/command.h"
#include "admin/placement/copies.h"
#include "admin/placement/names.h"
#include "lib/base/json_get.h"

#include "lib/base/banned.h"

static json_t *describe_copy(const struct directory *d, struct view user, const char *node, const struct node_copies *c)
{
	static const char *const roles[] = { [PLACEMENT_NONE] = "outgoing",
					     [PLACEMENT_GUEST_COPY] = "shared",
					     [PLACEMENT_INCOMING] = "incoming",
					     [PLACEMENT_HOLDER] = "holder" };
	const bool is_thin = directory_is_thin(d, &c->id);

	return json_pack("{s:o, s:s, s:b}", "node", json_make_text(view_str(node)), "role",
			 is_thin ? "thin" : roles[placement_role(d, &c->id, user)], "complete",
			 !is_thin && c->incomplete == 0);
}

static json_t *describe_user(struct node_host *h, const struct directory *d, struct view user)
{
	json_t *holders = placement_holder_names(d, user), *copies = json_array(), *unreached = json_array();
	struct cluster_answers answers;
	struct node_copies c;

	if (directory_count(d, DIRECTORY_NODES) == 0)
		(void)json_array_append_new(holders, json_make_text(view_str(h->name)));
	copies_ask(h, user, &answers);
	for (const struct cluster_answer *a = answers.at; a < answers.at + answers.n; a++) {
		if (!copies_read(a, &c))
			(void)json_array_append_new(unreached, json_make_text(view_str(a->node)));
		else if (c.accounts > 0)
			(void)json_array_append_new(copies, describe_copy(d, user, a->node, &c));
	}
	cluster_answers_finish(&answers);
	return json_pack("{s:o, s:o, s:b, s:o, s:o, s:o}", "user", json_make_text(directory_address(d, user)),
			 "holders", holders, "all", !placement_is_listed(d, user), "moving_to",
			 placement_is_moving(d, user) ? placement_target_names(d, user) : json_null(), "copies", copies,
			 "unreached", unreached);
}

static void put_nodes(struct buf *b, const char *label, const json_t *names)
{
	if (json_array_size(names) == 0)
		return;
	buf_printf(b, "%s: ", label);
	placement_put_names(b, names);
	buf_putc(b, '\n');
}

static void put_copy(struct buf *b, const json_t *copy)
{
	buf_puts(b, "copy on ");
	printable_put(b, json_get_text(copy, "node"));
	buf_printf(b, ": %s (%s)\n", json_get_bool(copy, "complete") ? "complete" : "incomplete",
		   json_get_string(copy, "role"));
}

/* Consumes the reference. */
static int print_user(struct command_ctx *ctx, json_t *where)
{
	const json_t *copies = json_object_get(where, "copies");
	struct buf b;

	buf_init(&b, SIZE_MAX);
	put_nodes(&b, json_get_bool(where, "all") ? "holders (all servers)" : "holders",
		  json_object_get(where, "holders"));
	put_nodes(&b, "moving to", json_object_get(where, "moving_to"));
	for (size_t i = 0; i < json_array_size(copies); i++)
		put_copy(&b, json_array_get(copies, i));
	put_nodes(&b, "no answer from", json_object_get(where, "unreached"));
	ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
	json_decref(where);
	return COMMAND_DONE;
}

static int locate_user(struct command_ctx *ctx, const struct command_args *args, const struct directory *d)
{
	struct directory_user user;
	struct failure why;

	if (placement_find_user(d, args->words[0], &user, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	return (args->given[OPTION_JSON] ? command_json : print_user)(ctx, describe_user(ctx->host, d, user.name));
}

static int run_user_where(struct command_ctx *ctx, const struct command_args *args)
{
	return command_with_placement(ctx, args, locate_user);
}

COMMAND(user_where, "user where", HELP_USERS, NO_HOLDER,
	.run = run_user_where, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.audit.is_exempt = true,
	.summary = "show which nodes hold a user's mail",
	.details = "Also shows a move that is under way, and the nodes that have a copy now.");
