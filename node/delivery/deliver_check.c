/* node/delivery/deliver_check.c - resolves a recipient, and decides whether this node accepts mail for it (deliver.h).
 */
#include "mailbox/projection.h"
#include "mailbox/system_account.h"
#include "node/delivery/deliver.h"
#include "queue/outbound/forward.h"
#include "queue/outbound/postmaster.h"
#include "replicate/cluster/links.h"
#include "replicate/cluster/spooling.h"

#include "lib/base/banned.h"

/* What is forwarded waits in the cluster's home, which nodes with some users' mail do not have. */
static enum fail check_forwards(struct node *n, const struct directory *dir, struct failure *why)
{
	if (directory_holds(dir, &n->id, CLUSTER_HOME))
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER,
			 "the alias has an external target, and this node does not forward mail; try another node");
}

static enum fail check_member(struct node *n, const struct directory *dir, struct failure *why)
{
	struct directory_node me;

	if ((directory_node(dir, &n->id, &me) && me.left) || (n->links && links_are_refused(n->links)))
		return fail_with(why, FAIL_LATER, "this node is no longer in its cluster; try another node");
	return FAIL_NONE;
}

enum fail deliver_check_member(struct node *n, struct failure *why)
{
	struct directory *dir = node_directory(n);
	enum fail f = check_member(n, dir, why);

	directory_unref(&dir);
	return f;
}

/* A limited node passes nothing on: the sender keeps the mail for a server. */
static enum fail refuse_elsewhere(struct node *n, const struct directory *dir, const struct directory_targets *targets,
				  struct failure *why)
{
	for (unsigned i = 0; i < targets->n; i++)
		if (targets->at[i].user.len > 0 && !directory_may_have(dir, &n->id, targets->at[i].user))
			return fail_with(why, FAIL_LATER, "this node does not store the user's mail; try another node");
	return FAIL_NONE;
}

static enum fail find_targets(struct node *n, const struct directory *dir, struct view address, struct arena *arena,
			      struct directory_targets *out, struct failure *why)
{
	enum fail f = directory_resolve(dir, postmaster_unqualify(dir, n->name, address), arena, out, why);

	/* It says itself where it leads, also in a domain with a catch-all. */
	if ((f == FAIL_NONE || f == FAIL_NOTFOUND) && forward_is_return(address)) {
		*out = (struct directory_targets){ arena_alloc(arena, sizeof(out->at[0])), .n = 1, .n_outside = 1 };
		f = FAIL_NONE;
	}
	return f;
}

enum fail deliver_resolve(struct node *n, const struct directory *dir, struct view address, struct arena *arena,
			  struct directory_targets *out, struct failure *why)
{
	enum fail f = check_member(n, dir, why); /* first: its directory is stale, so it must not say "no such user" */

	if (f == FAIL_NONE && projection_needs_server(dir, &n->id, address))
		f = fail_with(why, FAIL_LATER, "this node does not store the user's mail; try another node");
	if (f == FAIL_NONE)
		f = find_targets(n, dir, address, arena, out, why);
	if (f == FAIL_NONE && out->n_outside)
		f = check_forwards(n, dir, why);
	return f == FAIL_NONE ? refuse_elsewhere(n, dir, out, why) : f;
}

enum fail deliver_check(struct node *n, struct view address, unsigned *mailboxes, struct failure *why)
{
	struct directory *dir = node_directory(n);
	struct directory_targets targets;
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	f = deliver_resolve(n, dir, address, &arena, &targets, why);
	if (f == FAIL_NONE)
		*mailboxes = targets.n;
	arena_finish(&arena);
	directory_unref(&dir);
	return f;
}

enum fail deliver_check_inbound(struct node *n, struct view address, unsigned *mailboxes, struct failure *why)
{
	struct directory *dir = node_directory(n);
	struct directory_targets targets;
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	f = deliver_resolve(n, dir, address, &arena, &targets, why);
	for (unsigned i = 0; f == FAIL_NONE && i < targets.n; i++)
		if (targets.at[i].user.len > 0 && spooling_defers(n->host, dir, targets.at[i].user))
			f = fail_with(why, FAIL_LATER, "the server that holds the mailbox is not connected");
	if (f == FAIL_NONE)
		*mailboxes = targets.n;
	arena_finish(&arena);
	directory_unref(&dir);
	return f;
}

bool deliver_is_for_others(struct node *n, struct view address)
{
	struct directory *dir = node_directory(n);
	struct directory_targets targets;
	struct directory_node me;
	struct arena arena;
	bool is;

	arena_init(&arena);
	is = directory_node(dir, &n->id, &me) && !me.left && me.n_grants > 0 &&
	     (projection_needs_server(dir, &n->id, address) ||
	      find_targets(n, dir, address, &arena, &targets, NULL) == FAIL_NONE) &&
	     deliver_resolve(n, dir, address, &arena, &targets, NULL) != FAIL_NONE;
	arena_finish(&arena);
	directory_unref(&dir);
	return is;
}

enum fail deliver_check_holder(struct node *n, const struct directory *dir, struct view user, struct failure *why)
{
	struct directory_user known;
	const enum fail f = check_member(n, dir, why);

	if (f != FAIL_NONE)
		return f;
	if (!directory_user(dir, user, &known) || !view_equal(known.name, user))
		return fail_with(why, FAIL_NOTFOUND, "no such user");
	return sender_leaves_account(n->host, user) ? fail_with(why, FAIL_LATER, "the user is being moved") : FAIL_NONE;
}
