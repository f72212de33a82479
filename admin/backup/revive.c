/* admin/backup/revive.c - stores the backup's state of an account that no server has (revive.h).
 *
 * Trees are copied children first, in batches.  Until the account's ref names them, refs/partial/USER lists those whose
 * parents are yet to be stored, which keeps them all.  That ref keeps no records, so these come with the commit. */
#include "admin/backup/revive.h"

#include "lib/base/limits.h"
#include "lib/base/resumable.h"
#include "mailbox/runs.h"
#include "mailbox/table.h"
#include "mailbox/users/released.h"
#include "objstore/oid_list.h"
#include "objstore/promise.h"
#include "queue/entry_presence.h"
#include "queue/outbound/change.h"
#include "queue/steps.h"
#include "replicate/partial.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

#define BATCH_BYTES (8u << 20) /* of a change; ours, like the rest */
#define DEPTH_MAX   16u        /* of trees; no path of an account is longer */
#define POLL_MS     100
#define SERVED_MS   120000 /* (V2) takes two waits of the mover, and the pauses between its rounds */

struct reviving {
	struct command_ctx *ctx;
	struct view user;
	struct source *backup;
	struct change *state; /* the commit, records and texts */
	struct change *batch; /* trees */
	size_t batch_bytes;
	struct oid_list finished; /* trees whose parents are still being copied */
	struct oid mark;          /* of refs/partial/USER */
};

/* Copying. --------------------------------------------------------------------------------------------------------- */

static enum fail commit_ahead(struct reviving *r, struct failure *why)
{
	char name[2 * sizeof(size_t) + 1];
	struct buf list;
	struct oid id;
	enum fail f;

	if (command_is_gone(r->ctx))
		return fail_with(why, FAIL_LATER, "interrupted");
	buf_init(&list, SIZE_MAX);
	for (size_t i = 0; i < r->finished.n; i++) {
		(void)snprintf(name, sizeof(name), "%08zx", i);
		tree_put(&list, &(struct tree_entry){ true, view_str(name), r->finished.at[i] });
	}
	id = change_add(r->batch, OBJECT_TREE, buf_view(&list));
	buf_finish(&list);
	partial_put_mark(r->user, &id, &r->mark, r->batch);
	f = objstore_commit(r->ctx->host->store, r->batch, why);
	change_destroy(&r->batch);
	r->batch = change_create();
	r->batch_bytes = 0;
	return f;
}

static enum fail copy_object(struct reviving *r, const struct oid *id, struct failure *why)
{
	enum object_type type;
	struct buf bytes;
	enum fail f;

	buf_init(&bytes, OBJECT_LEN_MAX);
	f = r->backup->read(r->backup, id, &type, &bytes, why);
	if (f == FAIL_NONE)
		(void)change_add(r->state, type, buf_view(&bytes));
	buf_finish(&bytes);
	return f;
}

/* (V1) Copies the records and texts of a tree. */
static enum fail copy_texts(struct reviving *r, struct view tree, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct tree_entry e;
	bool bad = false;

	while (f == FAIL_NONE && tree_next(&tree, &e, &bad))
		if (!e.is_tree && !tree_entry_is_body(&e) && !tree_entry_is_attachment(&e))
			f = copy_object(r, &e.id, why);
	return bad ? fail_with(why, FAIL_CORRUPT, "this backup has a malformed tree") : f;
}

// NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX
static enum fail copy_tree(struct reviving *r, const struct oid *id, unsigned depth, struct failure *why)
{
	const size_t n_finished = r->finished.n;
	enum object_type type;
	struct tree_entry e;
	struct buf tree;
	bool bad = false;
	enum fail f;

	if (depth > DEPTH_MAX)
		return fail_with(why, FAIL_CORRUPT, "this backup has a malformed tree");
	buf_init(&tree, OBJECT_LEN_MAX);
	f = r->backup->read(r->backup, id, &type, &tree, why);
	for (struct view rest = buf_view(&tree); f == FAIL_NONE && tree_next(&rest, &e, &bad);) {
		if (e.is_tree)
			f = copy_tree(r, &e.id, depth + 1, why);
		if (f == FAIL_CORRUPT && tree_entry_is_message(&e)) /* the restore reports it as unreadable */
			f = FAIL_NONE;
	}
	if (f == FAIL_NONE)
		f = copy_texts(r, buf_view(&tree), why);
	if (f == FAIL_NONE) {
		(void)change_add(r->batch, OBJECT_TREE, buf_view(&tree));
		r->batch_bytes += tree.len;
		r->finished.n = n_finished;
		oid_list_add(&r->finished, id);
	}
	buf_finish(&tree);
	return f == FAIL_NONE && (depth == 0 || r->batch_bytes >= BATCH_BYTES) ? commit_ahead(r, why) : f;
}

static enum fail copy_state(struct reviving *r, const struct home *state, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	enum object_type type;
	struct commit commit;
	struct buf bytes;
	enum fail f;

	buf_init(&bytes, COMMIT_LEN_MAX);
	f = r->backup->read(r->backup, home_commit(state), &type, &bytes, why);
	if (f == FAIL_NONE)
		f = commit_parse(buf_view(&bytes), &commit, why);
	if (f == FAIL_NONE)
		f = copy_tree(r, &commit.tree, 0, why);
	if (f == FAIL_NONE) {
		(void)change_add(r->state, OBJECT_COMMIT, buf_view(&bytes));
		home_ref_name(r->user, ref);
		change_move_ref(r->state, ref, &(struct oid){ 0 }, home_commit(state));
		f = objstore_commit(r->ctx->host->store, r->state, why);
	}
	buf_finish(&bytes);
	return f;
}

/* The state keeps the trees now.  A fetch that has moved the ref meanwhile has dropped the list itself. */
static enum fail drop_list(struct reviving *r, struct failure *why)
{
	enum fail f;

	r->finished.n = 0;
	f = commit_ahead(r, why);
	return f == FAIL_CONFLICT ? FAIL_NONE : f;
}

/* Going on. -------------------------------------------------------------------------------------------------------- */

/* Has the account's actor read the new ref, and so tell the node's services of the account.  FAIL_LATER: (V2). */
static enum fail load_account(const struct reviving *r, struct failure *why)
{
	struct node_host *h = r->ctx->host;
	unsigned unused;

	return released_exists(h->store, r->user) ? FAIL_LATER
						  : h->change_home(h, r->user, op_create(OP_SHARE), &unused, why);
}

static enum fail await_service(const struct reviving *r, struct failure *why)
{
	struct node_host *h = r->ctx->host;
	const int64_t end_ms = h->clock->steady_ms(h->clock) + SERVED_MS;
	enum fail f;

	while ((f = load_account(r, why)) == FAIL_LATER) {
		if (command_is_gone(r->ctx) || h->clock->steady_ms(h->clock) >= end_ms)
			return fail_with(
				why, FAIL_LATER,
				"the account is back, but is not served yet; repeat the command for its messages");
		resumable_sleep(POLL_MS);
	}
	return f;
}

struct holding {
	struct queue_change change;
	size_t n; /* recipients */
};

static void count_held(void *holding, struct view account, const struct queue_entry *e, struct view away)
{
	struct holding *h = holding;

	(void)account;
	(void)away;
	for (unsigned i = 0; i < e->n; i++)
		h->n += queue_change_affects(&h->change, e, &e->to[i]);
}

static bool is_unreadable(struct objstore *store, const struct record *record)
{
	struct queue_entry e;
	struct arena arena;
	bool is;

	arena_init(&arena);
	is = queue_entry_read(record, &arena, &e) && queue_entry_is_unreadable(store, &e);
	arena_finish(&arena);
	return is;
}

/* (V3) */
static enum fail hold_queue(const struct reviving *r, const struct home *state, bool only_unreadable, size_t *n_held,
			    struct failure *why)
{
	struct holding h = { 0 };
	enum fail f = FAIL_NONE;

	queue_change_init(&h.change, r->ctx->host, QUEUE_ACTION_HOLD, count_held, &h);
	h.change.reason = only_unreadable ? VIEW_NONE : VIEW(QUEUE_OLD_COPY);
	for (unsigned i = 0; i < QUEUE_TABLES && f == FAIL_NONE; i++) {
		const struct queue_table table = queue_table_at(i);
		struct table_records all = { 0 };

		f = home_read_table(state, r->backup, view_str(table.s), &all, why);
		for (size_t k = 0; k < all.n && f == FAIL_NONE; k++) {
			if (only_unreadable && !is_unreadable(r->ctx->host->store, all.at[k]))
				continue;
			f = queue_change_apply(&h.change, r->user, all.at[k]->name, why);
			if (f == FAIL_NOTFOUND) /* it was complete, and has expired */
				f = FAIL_NONE;
		}
		table_records_finish(&all);
	}
	queue_change_finish(&h.change);
	*n_held = h.n;
	return f;
}

enum fail backup_revive(struct command_ctx *ctx, struct view user, const struct home *state, struct source *backup,
			size_t *n_held, struct failure *why)
{
	struct reviving r = { .ctx = ctx, .user = user, .backup = backup };
	enum fail f;

	*n_held = 0;
	r.state = change_create();
	r.batch = change_create();
	r.mark = partial_mark_of(ctx->host->store, user);
	f = copy_state(&r, state, why);
	if (f == FAIL_NONE)
		f = drop_list(&r, why);
	change_destroy(&r.batch);
	change_destroy(&r.state);
	oid_list_finish(&r.finished);
	if (f == FAIL_NONE)
		f = await_service(&r, why);
	return f == FAIL_NONE ? hold_queue(&r, state, false, n_held, why) : f;
}

enum fail backup_revive_resume(struct command_ctx *ctx, struct view user, const struct home *state,
			       struct source *backup, size_t *n_held, struct failure *why)
{
	const struct reviving r = { .ctx = ctx, .user = user, .backup = backup };

	*n_held = 0;
	if (objstore_is_promisor(ctx->host->store) || !peers_is_partial(ctx->host->store, user))
		return FAIL_NONE;
	return hold_queue(&r, state, true, n_held, why);
}
