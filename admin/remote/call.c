/* admin/remote/call.c - chooses the servers that run a task (call.h). */
#include "admin/remote/call.h"

#include "admin/paging.h"
#include "admin/remote/relay.h"
#include "admin/remote/tasks.h"
#include "lib/base/json_get.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/released.h"

#include "lib/base/banned.h"

static void drop_answer(struct remote_call *call)
{
	json_decref(call->answer);
	json_decref(call->awaited);
	call->answer = call->awaited = NULL;
}

void remote_call_finish(struct remote_call *call)
{
	json_decref(call->request);
	drop_answer(call);
}

bool remote_is_needed(const struct command_ctx *ctx, const struct directory *d)
{
	struct directory_node self;

	return !ctx->caller && placement_is_used(d) && directory_node(d, identity_id(ctx->host->identity), &self) &&
	       directory_node_is_server(&self);
}

bool remote_is_elsewhere(const struct command_ctx *ctx, const struct directory *d, struct view user)
{
	return remote_is_needed(ctx, d) && !remote_has_account(ctx->host, d, user);
}

/* One server. ------------------------------------------------------------------------------------------------------ */

bool remote_next_server(const struct node_host *h, const struct directory *d, size_t *at, struct directory_node *out)
{
	while (*at < directory_count(d, DIRECTORY_NODES))
		if (directory_node_at(d, (*at)++, out) && directory_node_is_server(out) &&
		    !node_id_equal(&out->id, identity_id(h->identity)))
			return true;
	return false;
}

bool remote_is_linked(struct node_host *h, const struct node_id *node)
{
	struct directory *d = h->directory(h);
	const size_t room = directory_count(d, DIRECTORY_NODES);
	struct peer_status *peers = mem_array(room, sizeof(peers[0]));
	bool is_found = false;

	for (unsigned i = 0, n = h->peers(h, peers, (unsigned)room); i < n; i++)
		is_found |= peers[i].connected && node_id_equal(&peers[i].id, node);
	mem_free(peers);
	directory_unref(&d);
	return is_found;
}

/* A node without a link is not dialed: each would add a timeout to the command. */
static enum fail call_linked(struct command_ctx *ctx, const struct node_id *node, struct remote_call *call,
			     json_t *earlier, struct failure *why)
{
	const struct pass_request request = { .service = REMOTE_SERVICE };
	struct pass_conn *conn;
	enum fail f;

	drop_answer(call);
	if (!ctx->host->pass)
		return fail_with(why, FAIL_LATER, "this node is stopped");
	if (!remote_is_linked(ctx->host, node))
		return fail_with(why, FAIL_LATER, "it is not connected");
	f = pass_open_node(ctx->host->pass, node, &request, &conn, why);
	return f == FAIL_NONE ? remote_relay(ctx, conn, call, earlier, why) : f;
}

enum fail remote_call_node(struct command_ctx *ctx, const struct node_id *node, struct remote_call *call,
			   struct failure *why)
{
	const enum fail f = call_linked(ctx, node, call, NULL, why);

	if (f != FAIL_NONE && !call->has_begun)
		fail_prefix(why, "the holder does not answer");
	return f;
}

enum fail remote_call_server(struct command_ctx *ctx, const struct node_id *node, struct remote_call *call,
			     struct failure *why)
{
	if (node_id_equal(node, identity_id(ctx->host->identity)))
		return remote_task_find(view_str(call->task))(ctx, call->request, &call->answer, why);
	return call_linked(ctx, node, call, NULL, why);
}

/* A holder. -------------------------------------------------------------------------------------------------------- */

static enum fail fail_no_holder(const struct node_host *h, const struct directory *d, struct view user,
				struct failure *why)
{
	struct directory_node holder;
	struct buf names;

	buf_init(&names, SIZE_MAX);
	for (size_t at = 0; placement_next_holder(d, user, &at, &holder);)
		buf_printf(&names, "%s%.*s", names.len > 0 ? ", " : "", VIEW_FMT(holder.name));
	if (h->pass)
		(void)fail_with(why, FAIL_LATER,
				"the mail of %.*s is on %.*s, and no holder is available; see: %s cluster status",
				VIEW_FMT(directory_address(d, user)), VIEW_FMT(buf_view(&names)), called());
	else
		(void)fail_with(why, FAIL_LATER,
				"the mail of %.*s is on %.*s; run the command there, or start this node: %s",
				VIEW_FMT(directory_address(d, user)), VIEW_FMT(buf_view(&names)), called_start());
	buf_finish(&names);
	return FAIL_LATER;
}

/* The holder that gets the user's sessions has the newest state, and a sealed user's open keys. */
static enum fail call_preferred(struct command_ctx *ctx, struct remote_call *call, struct failure *why)
{
	const struct pass_request request = { .service = REMOTE_SERVICE, .user = call->user };
	struct pass_conn *conn;
	const enum fail f = pass_open(ctx->host->pass, &request, &conn, why);

	return f == FAIL_NONE ? remote_relay(ctx, conn, call, NULL, why) : f;
}

/* Finds a holder that has yet to learn that it is one (C1), or the mail of a removed user on its way to its holders. */
static enum fail call_any(struct command_ctx *ctx, const struct directory *d, struct remote_call *call, bool is_user,
			  struct failure *why)
{
	bool is_absent = placement_role(d, identity_id(ctx->host->identity), call->user) == PLACEMENT_HOLDER;
	struct directory_node node;

	for (size_t at = 0; remote_next_server(ctx->host, d, &at, &node);) {
		const enum fail f = call_linked(ctx, &node.id, call, NULL, why);

		if (call->has_begun) /* (C2) */
			return f;
		is_absent |= f == FAIL_NOTFOUND && placement_role(d, &node.id, call->user) == PLACEMENT_HOLDER;
	}
	if (!is_user && is_absent)
		return fail_with(why, FAIL_NOTFOUND, "there is no user %.*s", VIEW_FMT(call->user));
	(void)fail_no_holder(ctx->host, d, call->user, why);
	if (!is_user)
		fail_prefix(why, "there is no such user; if there was one");
	return FAIL_LATER;
}

enum fail remote_call_holder(struct command_ctx *ctx, struct remote_call *call, struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	const bool is_user = directory_user(d, call->user, &user);
	enum fail f = is_user && ctx->host->pass ? call_preferred(ctx, call, why) : FAIL_LATER;

	if (!call->has_begun)
		f = call_any(ctx, d, call, is_user, why);
	directory_unref(&d);
	return f;
}

/* All servers. ----------------------------------------------------------------------------------------------------- */

/* `servers` is as remote_caller.earlier. */
static bool has_holder(const struct directory *d, json_t *servers, struct view account)
{
	const json_t *awaited;
	struct node_id id;
	const char *hex;

	json_object_foreach(servers, hex, awaited) {
		if (node_id_of_hex(view_str(hex), &id) && placement_role(d, &id, account) == PLACEMENT_HOLDER &&
		    !json_object_getn(awaited, (const char *)account.at, account.len))
			return true;
	}
	return false;
}

static bool awaits_any(json_t *servers)
{
	for (void *at = json_object_iter(servers); at; at = json_object_iter_next(servers, at))
		if (json_object_size(json_object_iter_value(at)) > 0)
			return true;
	return false;
}

bool remote_is_assigned(const struct command_ctx *ctx, const struct directory *d, struct view account)
{
	if (directory_count(d, DIRECTORY_NODES) == 0)
		return true;
	if (!account_is_served(ctx->host->store, d, identity_id(ctx->host->identity), account))
		return !ctx->caller && !remote_is_needed(ctx, d);
	return !ctx->caller || !has_holder(d, ctx->caller->earlier, account);
}

static enum fail check_coverage(const struct node_host *h, const struct directory *d, json_t *answered,
				struct view only, struct failure *why)
{
	if (only.len > 0)
		return has_holder(d, answered, only) ? FAIL_NONE : fail_no_holder(h, d, only, why);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;

		if (!has_holder(d, answered, user)) {
			(void)fail_no_holder(h, d, user, why);
			fail_prefix(why, "some users were left out");
			return FAIL_LATER;
		}
	}
	return FAIL_NONE;
}

struct move_search {
	const struct directory *was, *is;
	struct view found; /* a user in `was`; or empty */
};

static void check_holders(void *ctx, struct view user)
{
	struct move_search *s = ctx;
	struct directory_user before;
	struct directory_node n;

	if (s->found.len > 0 || !directory_user(s->was, user, &before))
		return;
	for (size_t at = 0; placement_next_holder(s->is, user, &at, &n);)
		if (placement_role(s->was, &n.id, user) != PLACEMENT_HOLDER)
			s->found = before.name;
}

/* The new holder may have been asked before a move ended, and the old one after it. */
static void note_moves(struct command_ctx *ctx, const struct directory *was)
{
	struct directory *is = ctx->host->directory(ctx->host);
	struct move_search s = { was, is };

	if (!placement_each_change(was, is, check_holders, &s))
		for (size_t i = 0; i < directory_count(was, DIRECTORY_USERS); i++)
			check_holders(&s, directory_record(was, DIRECTORY_USERS, i)->name);
	if (s.found.len > 0)
		command_err(ctx, "note: %.*s has moved meanwhile, and may have been left out; repeat the command\n",
			    VIEW_FMT(directory_address(was, s.found)));
	directory_unref(&is);
}

static enum fail call_each(struct command_ctx *ctx, const struct directory *d, struct remote_call *call,
			   remote_collect *collect, void *arg, struct failure *why)
{
	json_t *answered = json_pack("{s:o}", node_hex(identity_id(ctx->host->identity)).s, remote_awaited(ctx->host));
	enum fail worst = FAIL_NONE;
	struct directory_node node;
	bool has_gap = false;

	for (size_t at = 0; remote_next_server(ctx->host, d, &at, &node);) {
		struct failure cause = { .text = "the command was canceled" };
		const enum fail f =
			command_is_interrupted(ctx) ? FAIL_LATER : call_linked(ctx, &node.id, call, answered, &cause);

		if (!call->answer) {
			command_err(ctx, "note: %.*s did not answer: %s\n", VIEW_FMT(node.name), cause.text);
			has_gap = true;
			continue;
		}
		if (f != FAIL_NONE)
			worst = fail_with(why, f, "%.*s: %s", VIEW_FMT(node.name), cause.text);
		collect(arg, &node.id, call->answer);
		(void)json_object_set(answered, node_hex(&node.id).s, call->awaited ? call->awaited : json_null());
		drop_answer(call);
	}
	if (worst == FAIL_NONE && (has_gap || awaits_any(answered)))
		worst = check_coverage(ctx->host, d, answered, call->user, why);
	note_moves(ctx, d);
	json_decref(answered);
	return worst;
}

enum fail remote_call_all(struct command_ctx *ctx, struct remote_call *call, remote_collect *collect, void *arg,
			  struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	const enum fail f = remote_is_needed(ctx, d) ? call_each(ctx, d, call, collect, arg, why) : FAIL_NONE;

	directory_unref(&d);
	return f;
}

static void append_rows(void *rows, const struct node_id *node, json_t *answer)
{
	(void)node;
	(void)json_array_extend(rows, answer);
}

static void sort_rows(json_t *rows, const char *key)
{
	struct paging p = { .limit = UINT64_MAX, .is_descending = key[0] == '-' };
	json_t *unsorted = json_copy(rows), *row;
	const struct paging_row *sorted;
	size_t at;

	arena_init(&p.arena);
	json_array_foreach(unsorted, at, row)
		paging_add(&p, (struct paging_row){ .text = json_get_text(row, key + p.is_descending) });
	for (size_t i = 0, n = paging_select(&p, &sorted); i < n; i++)
		(void)json_array_set(rows, i, json_array_get(unsorted, sorted[i].position));
	paging_finish(&p);
	json_decref(unsorted);
}

enum fail remote_gather(struct command_ctx *ctx, const char *task, json_t *request, const char *key, json_t *rows,
			struct failure *why)
{
	struct remote_call call = { .task = task, .request = request };
	const size_t own = json_array_size(rows);
	const enum fail f = remote_call_all(ctx, &call, append_rows, rows, why);

	if (json_array_size(rows) > own)
		sort_rows(rows, key);
	remote_call_finish(&call);
	return f;
}
