/* admin/placement/status.c - counts the users of each server (status.h). */
#include "admin/placement/status.h"

#include "admin/placement/copies.h"
#include "admin/placement/names.h"

#include "lib/base/banned.h"

struct server_census {
	struct directory_node node;
	size_t users, incoming;
	size_t sole;          /* users that have no other holder, … */
	struct view one_sole; /* … such as this one */
	bool has_answered;    /* it is drained, and has told us: */
	struct node_copies copies;
};

struct placement_census {
	struct server_census *servers;
	size_t n;
};

/* Counting. -------------------------------------------------------------------------------------------------------- */

/* Compares ids directly in the usual case, which is many times faster than placement_role. */
static enum placement_role role_of(const struct directory *d, const struct record *user,
				   const struct placement_list *settled, const struct server_census *s)
{
	if (settled->n == 0)
		return placement_role(d, &s->node.id, user->name);
	return placement_list_has(settled, &s->node.id) ? PLACEMENT_HOLDER : PLACEMENT_NONE;
}

/* Returns the user's list of holders if it alone decides the roles, or else an empty one. */
static struct placement_list settled_holders(const struct placement_census *c, const struct record *user)
{
	const struct placement_list l = placement_list_of(user, HOLDERS_KEY);
	const bool is_moving = record_value(user, MOVE_KEY).len > 0;

	for (size_t i = 0; !is_moving && i < c->n; i++)
		if (placement_list_has(&l, &c->servers[i].node.id))
			return l;
	return (struct placement_list){ 0 };
}

static void count_user(struct placement_census *c, const struct directory *d, const struct record *user)
{
	const struct placement_list settled = settled_holders(c, user);
	struct server_census *sole = NULL;
	unsigned holders = 0;

	for (struct server_census *s = c->servers; s < c->servers + c->n; s++) {
		const enum placement_role role = role_of(d, user, &settled, s);

		s->incoming += role == PLACEMENT_INCOMING;
		s->users += role == PLACEMENT_HOLDER;
		if (role == PLACEMENT_HOLDER)
			sole = holders++ == 0 ? s : NULL;
	}
	if (sole && sole->sole++ == 0)
		sole->one_sole = user->name;
}

/* Has no servers if placement is not used, or on a limited node, whose directory is not complete. */
static void census_init(struct placement_census *c, struct node_host *h, const struct directory *d)
{
	struct directory_node node;

	*c = (struct placement_census){ .servers = mem_array(directory_count(d, DIRECTORY_NODES) + 1,
							     sizeof(c->servers[0])) };
	if (!placement_is_used(d) || directory_is_limited(d, identity_id(h->identity)))
		return;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &node) && directory_node_is_server(&node))
			c->servers[c->n++] = (struct server_census){ .node = node };
	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++)
		count_user(c, d, directory_record(d, DIRECTORY_USERS, i));
}

static void census_finish(struct placement_census *c)
{
	mem_free(c->servers);
}

static void ask_drained(struct placement_census *c, struct node_host *h)
{
	struct cluster_answers answers = { 0 };

	for (struct server_census *s = c->servers; s < c->servers + c->n; s++) {
		if (placement_accepts(&s->node))
			continue;
		if (answers.n == 0)
			copies_ask(h, VIEW_NONE, &answers);
		s->has_answered = copies_find(&answers, &s->node.id, &s->copies);
	}
	cluster_answers_finish(&answers);
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

/* NULL: the node accepts users. */
static const char *drain_state(const struct server_census *s)
{
	if (placement_accepts(&s->node))
		return NULL;
	return s->has_answered && copies_are_gone(&s->copies) ? "drained" : "draining";
}

static json_t *json_server(const struct server_census *s)
{
	return json_pack("{s:o, s:s, s:I, s:I, s:I, s:s?, s:o, s:b}", "name", json_make_text(s->node.name), "id",
			 node_hex(&s->node.id).s, "users", (json_int_t)s->users, "incoming", (json_int_t)s->incoming,
			 "sole", (json_int_t)s->sole, "drain", drain_state(s), "remaining",
			 s->has_answered ? json_integer(s->copies.accounts) : json_null(), "spool",
			 !placement_refuses_spool(&s->node));
}

json_t *placement_status_json(struct node_host *h, const struct directory *d)
{
	json_t *servers = json_array(), *json = json_null();
	struct placement_census c;

	census_init(&c, h, d);
	ask_drained(&c, h);
	for (size_t i = 0; i < c.n; i++)
		(void)json_array_append_new(servers, json_server(&c.servers[i]));
	if (c.n > 0)
		json = json_pack("{s:I, s:O}", "moving", (json_int_t)placement_count_moving(d), "servers", servers);
	json_decref(servers);
	census_finish(&c);
	return json;
}

static void put_server(struct buf *b, const struct server_census *s)
{
	const char *drain = drain_state(s);

	printable_put(b, s->node.name);
	buf_printf(b, " holds %zu user%s", s->users, s->users == 1 ? "" : "s");
	if (s->sole > 0)
		buf_printf(b, " (%zu without another holder)", s->sole);
	if (s->incoming > 0)
		buf_printf(b, ", and is receiving %zu more", s->incoming);
	if (drain)
		buf_printf(b, "; it is %s", drain);
	if (s->copies.accounts > 0)
		buf_printf(b, " (accounts left: %lld)", (long long)s->copies.accounts);
	if (placement_refuses_spool(&s->node))
		buf_puts(b, ", and no mail is spooled");
	buf_puts(b, ".\n");
}

void placement_status_print(struct command_ctx *ctx, const struct directory *d)
{
	struct placement_census c;
	struct buf b;

	census_init(&c, ctx->host, d);
	ask_drained(&c, ctx->host);
	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < c.n; i++)
		put_server(&b, &c.servers[i]);
	if (c.n > 0) {
		buf_printf(&b, "Users being moved: %zu.\n", placement_count_moving(d));
		ctx->out(ctx, buf_view(&b));
	}
	buf_finish(&b);
	census_finish(&c);
}

void placement_warn_of_removal(struct command_ctx *ctx, const struct node_id *id, bool is_preview)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct placement_census c;

	census_init(&c, ctx->host, d);
	for (const struct server_census *s = c.servers; s < c.servers + c.n; s++) {
		if (!node_id_equal(&s->node.id, id) || s->sole == 0)
			continue;
		command_err(
			ctx,
			"warning: %.*s is the only holder of %zu %s %.*s.  Removing it may lose all of that mail.\n",
			VIEW_FMT(s->node.name), s->sole, s->sole == 1 ? "user," : "users, including",
			VIEW_FMT(directory_address(d, s->one_sole)));
		if (is_preview)
			command_err(ctx, "If it can still run, move the users first: %s cluster drain %.*s\n", called(),
				    VIEW_FMT(s->node.name));
		else
			command_err(
				ctx,
				"Its data directory can still be exported.  To see whose mail must be restored, and how: %s status\n",
				called());
	}
	census_finish(&c);
	directory_unref(&d);
}
