#include "queue/outbound/routing_cache.h"

#include "lib/base/fiber.h"
#include "lib/mailauth/dkim.h"
#include "mailbox/account_ref.h"
#include "mailbox/system_account.h"
#include "queue/route.h"
#include "queue/sender_route.h"

#include "lib/base/banned.h"

struct routing_cache {
	pthread_mutex_t lock;
	struct routing_snapshot *newest; /* a reference */
	struct oid commit;               /* of the system account, for which `newest` holds */
	bool is_updating;                /* one caller reads the tables, and the others wait */
	struct fiber_cond updated;
	uint64_t updates; /* that have succeeded */
};

struct routing_update {
	struct objstore *store;
	struct oid commit;
	const struct routing_snapshot *old;
	struct routing_snapshot *new; /* NULL: the tables are unchanged */
	enum fail result;
	struct failure *why;
};

static struct routing_snapshot *create_snapshot(void)
{
	struct routing_snapshot *n = mem_zalloc(sizeof(*n));

	n->refs = 1;
	return n;
}

void routing_snapshot_unref(struct routing_snapshot **at)
{
	struct routing_snapshot *n = *at;

	*at = NULL;
	if (!n || atomic_fetch_sub(&n->refs, 1) > 1)
		return;
	for (size_t i = 0; i < n->n_keys; i++) {
		struct dkim_key *key = n->keys[i].parsed;

		dkim_key_destroy(&key);
	}
	mem_free(n->keys);
	table_records_finish(&n->routes);
	table_records_finish(&n->via);
	table_records_finish(&n->sender_via);
	table_records_finish(&n->key_records);
	mem_free(n);
}

struct routing_cache *routing_cache_create(void)
{
	struct routing_cache *r = mem_zalloc(sizeof(*r));

	pthread_mutex_init(&r->lock, NULL);
	r->newest = create_snapshot();
	return r;
}

void routing_cache_destroy(struct routing_cache **at)
{
	struct routing_cache *r = *at;

	*at = NULL;
	routing_snapshot_unref(&r->newest);
	pthread_mutex_destroy(&r->lock);
	mem_free(r);
}

static void list_keys(struct routing_snapshot *n)
{
	n->keys = mem_array(n->key_records.n + 1, sizeof(n->keys[0]));
	for (size_t i = 0; i < n->key_records.n; i++) {
		struct signing_key *k = &n->keys[n->n_keys].stored;

		if (!signing_key_read(n->key_records.at[i], k))
			continue;
		n->has_active_key |= signing_key_is_active(k);
		n->n_keys++;
	}
}

static enum fail read_tables(struct routing_update *u, const struct home *h, struct source *s)
{
	struct routing_trees trees = { 0 };
	enum fail f;

	(void)home_table_id(h, ROUTES_TABLE, &trees.routes);
	(void)home_table_id(h, VIA_TABLE, &trees.via);
	(void)home_table_id(h, SENDER_VIA_TABLE, &trees.sender_via);
	(void)home_table_id(h, DKIM_TABLE, &trees.keys);
	if (memcmp(&trees, &u->old->trees, sizeof(trees)) == 0)
		return FAIL_NONE;
	u->new = create_snapshot();
	u->new->trees = trees;
	f = home_read_table(h, s, ROUTES_TABLE, &u->new->routes, u->why);
	if (f == FAIL_NONE)
		f = home_read_table(h, s, VIA_TABLE, &u->new->via, u->why);
	if (f == FAIL_NONE)
		f = home_read_table(h, s, SENDER_VIA_TABLE, &u->new->sender_via, u->why);
	if (f == FAIL_NONE)
		f = home_read_table(h, s, DKIM_TABLE, &u->new->key_records, u->why);
	if (f == FAIL_NONE)
		list_keys(u->new);
	else
		routing_snapshot_unref(&u->new);
	return f;
}

static void read_state(void *arg)
{
	struct routing_update *u = arg;
	struct home *h = NULL;
	struct source s;

	if (oid_is_none(&u->commit)) {
		u->new = create_snapshot();
		return;
	}
	source_blocking(&s, u->store);
	u->result = home_load(&s, &u->commit, &h, u->why);
	if (u->result == FAIL_NONE)
		u->result = read_tables(u, h, &s);
	home_unref(&h);
}

/* Called with the lock held; releases it temporarily. */
static enum fail update(const struct attempt_env *env, const struct oid *commit, struct failure *why)
{
	struct routing_cache *r = env->routing;
	struct routing_update u = { .store = env->node.host->store, .commit = *commit, .old = r->newest, .why = why };

	r->is_updating = true;
	pthread_mutex_unlock(&r->lock);
	fiber_offload(env->jobs, 0, read_state, &u);
	pthread_mutex_lock(&r->lock);
	r->is_updating = false;
	if (u.new) {
		routing_snapshot_unref(&r->newest);
		r->newest = u.new;
	}
	if (u.result == FAIL_NONE)
		r->commit = *commit;
	r->updates += u.result == FAIL_NONE;
	fiber_cond_broadcast(&r->updated);
	return u.result;
}

static struct oid latest_commit(const struct attempt_env *env)
{
	struct oid commit = { { 0 } };

	(void)account_head(env->node.host->store, CLUSTER_HOME, &commit);
	return commit;
}

/* The account may change faster than it is read.  Any update that began after this call is recent enough. */
enum fail routing_cache_read(const struct attempt_env *env, struct routing_snapshot **out, struct failure *why)
{
	struct routing_cache *r = env->routing;
	struct oid commit;
	uint64_t enough;
	enum fail f = FAIL_NONE;

	pthread_mutex_lock(&r->lock);
	enough = r->updates + r->is_updating + 1;
	while (f == FAIL_NONE && r->updates < enough) {
		commit = latest_commit(env);
		if (oid_equal(&commit, &r->commit))
			break;
		if (r->is_updating)
			(void)fiber_cond_wait(&r->updated, &r->lock, FIBER_FOREVER);
		else
			f = update(env, &commit, why);
	}
	if (f == FAIL_NONE) {
		atomic_fetch_add(&r->newest->refs, 1);
		*out = r->newest;
	}
	pthread_mutex_unlock(&r->lock);
	return f;
}
