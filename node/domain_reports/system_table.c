#include "node/domain_reports/system_table.h"

#include "lib/base/clock_trust.h"
#include "mailbox/system_account.h"
#include "node/node_accounts.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

bool system_table_is_usable(struct node *n)
{
	struct directory *d = node_directory(n);
	const bool usable = directory_holds(d, &n->id, CLUSTER_HOME);

	directory_unref(&d);
	return usable;
}

enum fail system_table_find(struct node *n, struct view table, bool (*is_wanted)(void *ctx, struct view name),
			    void *ctx, struct table_records *out, struct failure *why)
{
	struct home *h = NULL;
	struct source s;
	enum fail f;

	source_blocking(&s, n->store);
	f = home_load_user(&s, CLUSTER_HOME, &h, why);
	if (h)
		f = home_find_records(h, &s, table, is_wanted, ctx, out, why);
	home_unref(&h);
	return f;
}

static bool has_prefix(void *prefix, struct view name)
{
	return view_starts(name, *(const struct view *)prefix);
}

enum fail system_table_read(struct node *n, struct view table, struct view prefix, struct table_records *out,
			    struct failure *why)
{
	return system_table_find(n, table, has_prefix, &prefix, out, why);
}

enum fail system_table_change(struct node *n, struct view table, struct view name, struct view edits,
			      struct failure *why)
{
	return node_change_home(n, CLUSTER_HOME, op_create_record(table, name, edits), NULL, why);
}

struct record_names {
	struct view *at;
	size_t n;
	struct arena arena;
};

static bool add_name(void *ctx, struct view name)
{
	struct record_names *names = ctx;

	names->at = mem_grow(names->at, names->n + 1, sizeof(names->at[0]));
	names->at[names->n++] = arena_copy(&names->arena, name);
	return false;
}

/* Reads one record at a time: strangers can fill a table with hundreds of megabytes. */
static enum fail find_expired(struct node *n, struct view table, int64_t before_s, struct record_names *out,
			      struct failure *why)
{
	struct table_records none = { 0 };
	struct home *h = NULL;
	size_t expired = 0;
	struct source s;
	enum fail f;

	source_blocking(&s, n->store);
	f = home_load_user(&s, CLUSTER_HOME, &h, why);
	if (h)
		f = home_find_records(h, &s, table, add_name, out, &none, why);
	for (size_t i = 0; i < out->n && f == FAIL_NONE; i++) {
		struct record *r = NULL;

		f = home_read_record(h, &s, table, out->at[i], &r, why);
		if (f == FAIL_NONE && record_created(r) <= before_s)
			out->at[expired++] = out->at[i];
		record_unref(&r);
	}
	out->n = expired;
	table_records_finish(&none);
	home_unref(&h);
	return f;
}

enum fail system_table_expire(struct node *n, struct view table, int64_t age_s, const atomic_bool *stop,
			      struct failure *why)
{
	struct record_names expired = { 0 };
	enum fail f;

	arena_init(&expired.arena);
	f = find_expired(n, table, clock_trust_for_age(n->host->trust, age_s) - age_s, &expired, why);
	for (size_t i = 0; i < expired.n && f == FAIL_NONE && !atomic_load(stop); i++)
		f = system_table_change(n, table, expired.at[i], VIEW_NONE, why);
	arena_finish(&expired.arena);
	mem_free(expired.at);
	return f;
}
