#include "admin/backup/omit_transient.h"

#include "objstore/run.h"
#include "queue/transient.h"

#include "lib/base/banned.h"

struct entry_ids {
	struct arena arena;
	struct entry_id {
		struct view table, name;
	} *at;
	size_t n;
};

static void add_entry(void *ctx, struct view table, struct view id, size_t index)
{
	struct entry_ids *ids = ctx;

	(void)index;
	ids->at = mem_grow(ids->at, ids->n + 1, sizeof(ids->at[0]));
	ids->at[ids->n++] = (struct entry_id){ arena_copy(&ids->arena, table), arena_copy(&ids->arena, id) };
}

/* The account's next changes get the same stamps as the removals.  So these need a run of their own, or a recovered
 * server would count those changes as seen.  It is dated before the present run, since a later one suggests a clone. */
static struct run_start side_run(struct objstore *store)
{
	const struct store_run run = objstore_run(store);
	const uint64_t other_bits = ~run.id % (UINT64_C(1) << RUN_RANDOM_BITS);

	return (struct run_start){ .id = (uint64_t)(run.began_ms - 1) << RUN_RANDOM_BITS | other_bits };
}

static struct op *create_removal(struct node_host *host, struct entry_id id)
{
	struct op *op = op_create_record(id.table, id.name, VIEW_NONE);
	struct directory *d = host->directory(host);

	op->time = clock_unix_s(host->clock);
	op->author = VIEW("posthorn");
	op->node = view_str(host->name);
	op->lane = op->writer = directory_lane(d, identity_id(host->identity));
	op->run = side_run(host->store);
	directory_unref(&d);
	return op;
}

/* Replaces the pinned state *h with one that lacks the entry. */
static enum fail remove_entry(struct node_host *host, struct source *s, struct entry_id id, struct home **h,
			      struct failure *why)
{
	struct op *op = create_removal(host, id);
	struct change *c = change_create();
	struct op_result result;
	struct home *next = NULL;
	enum fail f = home_apply(*h, s, op, &next, c, &result, why);

	if (f == FAIL_NONE) {
		struct home *unused = next;

		arena_finish(&result.arena);
		change_rely_on(c, home_commit(*h), PIN_BACKUP);
		objstore_pin(host->store, home_commit(next), PIN_BACKUP);
		f = objstore_commit(host->store, c, why);
		if (f == FAIL_NONE) {
			unused = *h;
			*h = next;
		}
		objstore_unpin(host->store, home_commit(unused), PIN_BACKUP);
		home_unref(&unused);
	}
	change_destroy(&c);
	op_unref(&op);
	return f;
}

static enum fail omit(struct node_host *host, struct oid *commit, struct failure *why)
{
	struct table_records listed = { 0 };
	struct entry_ids ids = { 0 };
	struct source source;
	struct home *h;
	enum fail f;

	source_blocking(&source, host->store);
	f = home_load(&source, commit, &h, why);
	if (f != FAIL_NONE)
		return f;
	arena_init(&ids.arena);
	f = home_read_table(h, &source, TRANSIENT_TABLE, &listed, why);
	if (f == FAIL_NONE)
		f = transient_each_queued(h, &source, &listed, add_entry, &ids, why);
	for (size_t i = 0; i < ids.n && f == FAIL_NONE; i++)
		f = remove_entry(host, &source, ids.at[i], &h, why);
	*commit = *home_commit(h);
	mem_free(ids.at);
	arena_finish(&ids.arena);
	table_records_finish(&listed);
	home_unref(&h);
	return f;
}

enum fail backup_omit_transient(void *node_host, struct oid *commit, struct failure *why)
{
	const enum fail f = omit(node_host, commit, why);

	return f == FAIL_NOTFOUND ? FAIL_CORRUPT : f; /* the state is pinned */
}
