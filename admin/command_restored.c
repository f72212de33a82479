/* admin/command_restored.c - `posthorn restored`: what this folder has forgotten is not given again (docs/cluster.md).
 *
 * Where others are members they tell the node what it gave since the copy was made, and a new lane keeps it from what
 * they cannot tell.  A node that is alone has nobody to ask: it gives each mailbox a new UIDVALIDITY. */
#include "admin/command_table.h"
#include "replicate/cluster/place.h"
#include "mailbox/system_account.h"
#include "mailbox/escape.h"
#include "mailbox/op.h"
#include "mailbox/users/released.h"
#include "mailbox/renew.h"

#include "lib/base/banned.h"

#define MAIL_PREFIX "refs/mail/"

struct renewing {
	struct command_ctx *ctx;
	struct directory *directory;
	struct source source;
	struct arena arena;
	struct view *users;
	size_t n_users;
	unsigned mailboxes, people; /* for the person who asked: without the cluster's own home */
};

static void add_user(struct renewing *r, struct view user)
{
	r->users = mem_grow(r->users, r->n_users + 1, sizeof(r->users[0]));
	r->users[r->n_users++] = arena_copy(&r->arena, user);
}

/* Mail outlives its user. */
static void add_owner(void *ctx, const char *name, const struct oid *id)
{
	struct buf user;

	(void)id;
	buf_init(&user, USER_NAME_MAX);
	if (unescape_name(&user, view_from(view_str(name), sizeof(MAIL_PREFIX) - 1)))
		add_user(ctx, buf_view(&user));
	buf_finish(&user);
}

static void find_users(struct renewing *r)
{
	struct objstore *s = r->ctx->host->store;

	objstore_each_ref(s, MAIL_PREFIX, add_owner, r);
	for (size_t i = 0; i < directory_count(r->directory, DIRECTORY_USERS); i++) {
		struct view user = directory_record(r->directory, DIRECTORY_USERS, i)->name;
		char ref[REF_NAME_MAX + 1];
		struct oid at;

		home_ref_name(user, ref);
		if (!objstore_ref(s, ref, &at))
			add_user(r, user);
	}
}

/* As it is, or as it will be when somebody asks for it first: its UIDVALIDITYs are the same each time. */
static enum fail load(struct renewing *r, struct view user, const struct oid *at, struct change *c, struct home **out,
		      struct failure *why)
{
	struct home_beginning from;

	if (!oid_is_none(at))
		return home_load(&r->source, at, out, why);
	if (!home_beginning_of(r->directory, user, &from))
		return fail_with(why, FAIL_NOTFOUND, "%.*s has no mail here", VIEW_FMT(user));
	home_first(user, &from, out, c);
	return FAIL_NONE;
}

/* No other node is left to return the account. */
static enum fail forget_release(struct objstore *s, struct view user, struct failure *why)
{
	struct change *c = change_create();
	enum fail f;

	released_put(s, user, NULL, c);
	f = objstore_commit(s, c, why);
	change_destroy(&c);
	return f;
}

static enum fail renew_user(struct renewing *r, struct view user, struct failure *why)
{
	const struct node_host *h = r->ctx->host;
	struct renewal by = { clock_unix_s(h->clock), directory_lane(r->directory, identity_id(h->identity)), user,
			      view_str(h->name) };
	struct change *c = change_create();
	struct home *home = NULL, *next = NULL;
	struct oid at = { { 0 } };
	char ref[REF_NAME_MAX + 1];
	enum fail f;

	home_ref_name(user, ref);
	(void)objstore_ref(h->store, ref, &at);
	f = load(r, user, &at, c, &home, why);
	if (f == FAIL_NONE) {
		by.run = run_start_in(h->store, home, r->directory, user, by.lane);
		f = home_renew(home, &r->source, &by, &next, c, why);
	}
	if (f == FAIL_NONE) {
		change_move_ref(c, ref, &at, home_commit(next));
		f = objstore_commit(h->store, c, why);
	}
	if (f == FAIL_NONE && released_exists(h->store, user))
		f = forget_release(h->store, user, why);
	if (f != FAIL_NONE) {
		fail_prefix(why, "%.*s", VIEW_FMT(user));
	} else if (!view_equal(user, CLUSTER_HOME)) {
		r->mailboxes += home_mailboxes(next, WITH_COLLECTIONS);
		r->people++;
	}
	home_unref(&next);
	home_unref(&home);
	change_destroy(&c);
	return f;
}

static enum fail renew_all(struct renewing *r, struct failure *why)
{
	enum fail f = FAIL_NONE;

	source_blocking(&r->source, r->ctx->host->store);
	arena_init(&r->arena);
	find_users(r);
	for (size_t i = 0; i < r->n_users && f == FAIL_NONE; i++)
		f = renew_user(r, r->users[i], why);
	mem_free(r->users);
	arena_finish(&r->arena);
	return f;
}

enum fail command_check_lane(struct node_host *host, struct directory *d, struct failure *why)
{
	const struct node_id *id = identity_id(host->identity);
	uint32_t next;

	if (directory_format(d) >= FORMAT_RUNS || directory_lane_next(d, id, &next))
		return FAIL_NONE;
	if (directory_members(d) > 1 && directory_format(d) < FORMAT_SPLIT_LANES)
		return fail_with(why, FAIL_REFUSED,
				 "one is assigned once all nodes are upgraded; to see which are not: %s cluster "
				 "status", called());
	if (directory_members(d) > 1)
		return fail_with(why, FAIL_REFUSED,
				 "run on another node: posthorn cluster remove %s; then rejoin with an empty data "
				 "directory",
				 node_hex(id).s);
	return fail_with(why, FAIL_REFUSED, "run: %s stop; %s restored; then start the node", called(), called());
}

static int restored(struct renewing *r)
{
	const char *data = r->ctx->host->data;
	struct failure why;

	if (directory_members(r->directory) > 1) {
		if (place_forget(data, &why) != FAIL_NONE)
			return command_failed(r->ctx, &why);
		if (command_check_lane(r->ctx->host, r->directory, &why) != FAIL_NONE) {
			fail_prefix(&why, COMMAND_NO_LANE);
			return command_failed(r->ctx, &why);
		}
		command_out(r->ctx, "This node switches to a new UID range when it starts.\n");
		return COMMAND_DONE;
	}
	if (renew_all(r, &why) != FAIL_NONE || place_renew(data, &why) != FAIL_NONE)
		return command_failed(r->ctx, &why);
	command_out(r->ctx, "%u mailboxes of %u users have a new UIDVALIDITY: mail clients will download them "
			    "again.\n",
		    r->mailboxes, r->people);
	return COMMAND_DONE;
}

static int run_restored(struct command_ctx *ctx, const struct command_args *args)
{
	struct renewing r = { .ctx = ctx };
	struct failure why;
	int code;

	(void)args;
	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	if (ctx->host->stop) {
		(void)fail_with(&why, FAIL_REFUSED, "the node is running; stop it first: %s stop", called());
		return command_failed(ctx, &why);
	}
	r.directory = ctx->host->directory(ctx->host);
	code = restored(&r);
	directory_unref(&r.directory);
	return code;
}

COMMAND(restored, "restored", HELP_MAINTENANCE, NO_HOLDER,
	.run = run_restored,
	.summary = "mark a stopped node as restored from an older copy",
	.details = "If the cluster has other members, the node switches to an unused UID range when\n"
		   "it starts.  Otherwise each mailbox gets a new UIDVALIDITY, and mail clients\n"
		   "download all mail again.");
