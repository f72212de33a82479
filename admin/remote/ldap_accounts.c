#include "admin/remote/ldap_accounts.h"

#include "admin/remote/tasks.h"
#include "admin/unattended.h"
#include "lib/base/json_get.h"
#include "mailbox/account_ref.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/placement.h"
#include "services/credentials/seal_account.h"

#include "lib/base/banned.h"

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

/* Returns, by the id of each server, an object whose keys are the refs of removed users there; or null if the server
 * did not answer.  This node is first: it may hand an account over while the others are asked. */
static json_t *list_removed(struct node_host *host, const struct directory *d)
{
	struct unattended unattended;
	struct command_ctx *ctx = unattended_init(&unattended, host, CANCEL_NEVER);
	struct directory_node node;
	struct failure why;
	json_t *own = NULL, *all;

	(void)task_removed_accounts(ctx, NULL, &own, &why);
	all = json_pack("{s:o}", node_hex(identity_id(host->identity)).s, own);
	for (size_t at = 0; remote_next_server(host, d, &at, &node);) {
		struct remote_call call = { .task = "removed-accounts" };
		const bool has_answered = remote_is_needed(ctx, d) &&
					  remote_call_node(ctx, &node.id, &call, &why) == FAIL_NONE &&
					  json_is_object(call.answer);

		(void)json_object_set(all, node_hex(&node.id).s, has_answered ? call.answer : json_null());
		remote_call_finish(&call);
	}
	return all;
}

/* The servers that have not answered could be all the holders of the user.  They may not have learned of its removal,
 * and so not have handed its mail to the servers that keep it now. */
static enum fail find_removed(struct node_host *host, const struct directory *d, struct view key, struct view address,
			      json_t **answers, struct failure *why)
{
	const unsigned wanted = placement_wanted(d, key);
	char ref[REF_NAME_MAX + 1];
	bool has_keeper = false;
	unsigned silent = 0;
	const json_t *refs;
	struct node_id id;
	const char *hex;

	if (!*answers)
		*answers = list_removed(host, d);
	home_ref_name(key, ref);
	json_object_foreach(*answers, hex, refs) {
		if (json_object_get(refs, ref))
			return FAIL_NONE;
		if (json_is_null(refs))
			silent++;
		else if (node_id_of_hex(view_str(hex), &id) && placement_role(d, &id, key) == PLACEMENT_HOLDER)
			has_keeper = true;
	}
	if (has_keeper && (wanted == 0 || silent < wanted))
		return FAIL_NOTFOUND;
	return fail_with(
		why, FAIL_LATER,
		"a server that does not answer may have a removed user's mail for %.*s; see: %s cluster status",
		VIEW_FMT(address), called());
}

enum fail remote_find_left_mail(struct command_ctx *ctx, const struct directory_user *user, json_t **answers,
				struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	enum fail f = account_is_stored(ctx->host->store, user->name) ? FAIL_NONE : FAIL_NOTFOUND;

	if (f == FAIL_NOTFOUND && remote_is_needed(ctx, d))
		f = find_removed(ctx->host, d, user->name, user->address, answers, why);
	directory_unref(&d);
	return f;
}

/* seal_account_guards_password knows no removed user. */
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
			       seal_account_guards_password(ctx->host, (const char *)user.at));
	home_unref(&home);
	return f;
}

static enum fail ask_sealed(struct node_host *host, const struct directory *d, struct view key, bool *is_sealed,
			    struct failure *why)
{
	struct unattended unattended;
	struct command_ctx *ctx = unattended_init(&unattended, host, CANCEL_NEVER);
	struct remote_call call = { .task = "is-sealed",
				    .request = json_pack("{s:o}", "user", json_make_text(key)),
				    .user = key };
	const enum fail f = remote_is_elsewhere(ctx, d, key) ? remote_call_holder(ctx, &call, why)
							     : task_is_sealed(ctx, call.request, &call.answer, why);

	if (f == FAIL_NONE)
		*is_sealed = !json_is_false(call.answer);
	remote_call_finish(&call);
	return f;
}

const struct ldap_accounts remote_ldap_accounts = { find_removed, ask_sealed };
