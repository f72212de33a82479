/* admin/ldap/plan_accounts.c - what a plan must know of accounts, which may be on other servers (planner.h). */
#include "admin/command_seal.h"
#include "admin/json_get.h"
#include "admin/ldap/planner.h"
#include "admin/remote/tasks.h"
#include "mailbox/placement.h"
#include "mailbox/seal.h"

#include "lib/base/banned.h"

/* Removed users. --------------------------------------------------------------------------------------------------- */

static void add_ref(void *refs, const char *name, const struct oid *id)
{
	(void)id;
	(void)json_object_set_new(refs, name, json_true());
}

enum fail task_removed_accounts(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	char ref[REF_NAME_MAX + 1];

	(void)request;
	(void)why;
	*answer = json_object();
	objstore_each_ref(ctx->host->store, OBJSTORE_MAIL, add_ref, *answer);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		home_ref_name(directory_record(d, DIRECTORY_USERS, i)->name, ref);
		(void)json_object_del(*answer, ref);
	}
	directory_unref(&d);
	return FAIL_NONE;
}

/* This node is first: it may hand an account over while the others are asked. */
static void list_removed(struct planner *p)
{
	struct directory_node node;
	struct failure why;
	json_t *own = NULL;

	(void)task_removed_accounts(p->ctx, NULL, &own, &why);
	p->removed = json_pack("{s:o}", node_hex(identity_id(p->ctx->host->identity)).s, own);
	if (!remote_is_needed(p->ctx, p->before))
		return;
	for (size_t at = 0; remote_next_server(p->ctx->host, p->before, &at, &node);) {
		struct remote_call call = { .task = "removed-accounts" };

		if (remote_call_node(p->ctx, &node.id, &call, &why) == FAIL_NONE && json_is_object(call.answer))
			(void)json_object_set(p->removed, node_hex(&node.id).s, call.answer);
		remote_call_finish(&call);
	}
}

/* True if the servers that have not answered could be all the holders of a user.  They may not have learned of its
 * removal, and so not have handed its mail to the servers that keep it now. */
static bool may_miss_all_holders(const struct planner *p, struct view key)
{
	const unsigned wanted = placement_wanted(p->before, key);
	struct directory_node node;
	unsigned silent = 0;

	for (size_t at = 0; remote_next_server(p->ctx->host, p->before, &at, &node);)
		silent += !json_object_get(p->removed, node_hex(&node.id).s);
	return wanted > 0 && silent >= wanted;
}

enum fail planner_find_removed(struct planner *p, struct view key)
{
	char ref[REF_NAME_MAX + 1];
	enum fail f = FAIL_LATER;
	const json_t *refs;
	struct node_id id;
	const char *hex;

	if (!p->removed)
		list_removed(p);
	home_ref_name(key, ref);
	json_object_foreach(p->removed, hex, refs) {
		if (json_object_get(refs, ref))
			return FAIL_NONE;
		if (node_id_of_hex(view_str(hex), &id) && placement_role(p->before, &id, key) == PLACEMENT_HOLDER)
			f = FAIL_NOTFOUND;
	}
	return may_miss_all_holders(p, key) ? FAIL_LATER : f;
}

/* Sealing. --------------------------------------------------------------------------------------------------------- */

/* command_seal_guards_password knows no removed user. */
enum fail task_is_sealed(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	const struct view user = json_get_text(request, "user");
	struct home *home = NULL;
	struct source source;
	struct age_key key;
	enum fail f;

	if (user.len == 0 || user.len > USER_NAME_MAX)
		return fail_with(why, FAIL_REFUSED, "the request names no user");
	source_blocking(&source, ctx->host->store);
	f = home_load_user(&source, user, &home, why);
	*answer = json_boolean((home && seal_current_key(home, &source, &key, why) != FAIL_NOTFOUND) ||
			       command_seal_guards_password(ctx, (const char *)user.at));
	home_unref(&home);
	return f;
}

enum fail planner_ask_sealed(struct planner *p, struct view key, bool *is_sealed, struct failure *why)
{
	struct remote_call call = { .task = "is-sealed",
				    .request = json_pack("{s:o}", "user", command_json_text(key)),
				    .user = key };
	const enum fail f = remote_is_elsewhere(p->ctx, p->before, key)
				    ? remote_call_holder(p->ctx, &call, why)
				    : task_is_sealed(p->ctx, call.request, &call.answer, why);

	if (f == FAIL_NONE)
		*is_sealed = !json_is_false(call.answer);
	remote_call_finish(&call);
	return f;
}
