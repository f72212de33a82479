#include "node/delivery/sender_rule_cache.h"

#include <pthread.h>

#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "mailbox/mailbox.h"
#include "mailbox/system_account.h"

#include "lib/base/banned.h"

struct sender_rule_cache {
	pthread_mutex_t reading; /* guards the next three; held during disk reads */
	struct oid commit;       /* of the system account; zeros: there is none */
	struct oid table;
	struct table_records rules;
	pthread_mutex_t lock; /* guards the last; never held for long */
	struct oid commit_without_rules;
};

struct sender_rule_cache *sender_rule_cache_create(void)
{
	struct sender_rule_cache *c = mem_zalloc(sizeof(*c));

	pthread_mutex_init(&c->reading, NULL);
	pthread_mutex_init(&c->lock, NULL);
	return c;
}

void sender_rule_cache_destroy(struct sender_rule_cache **cache)
{
	struct sender_rule_cache *c = *cache;

	*cache = NULL;
	if (!c)
		return;
	table_records_finish(&c->rules);
	pthread_mutex_destroy(&c->reading);
	pthread_mutex_destroy(&c->lock);
	mem_free(c);
}

static struct oid newest_commit(struct objstore *store)
{
	struct oid commit = { { 0 } };

	(void)account_head(store, CLUSTER_HOME, &commit);
	return commit;
}

bool sender_rule_cache_is_empty(struct sender_rule_cache *cache, struct objstore *store)
{
	struct oid commit = newest_commit(store);
	bool is_empty;

	pthread_mutex_lock(&cache->lock);
	is_empty = oid_equal(&commit, &cache->commit_without_rules);
	pthread_mutex_unlock(&cache->lock);
	return is_empty;
}

static enum fail read_rules(struct sender_rule_cache *c, struct objstore *store, const struct oid *commit,
			    struct failure *why)
{
	struct oid table = { { 0 } };
	struct home *home = NULL;
	struct source source;
	enum fail f;

	source_blocking(&source, store);
	f = home_load(&source, commit, &home, why);
	if (f != FAIL_NONE)
		return f;
	(void)home_table_id(home, SENDER_RULES_TABLE, &table);
	if (!oid_equal(&table, &c->table)) {
		f = home_update_table(home, &source, SENDER_RULES_TABLE, &c->rules, why);
		sender_rules_sort(&c->rules);
	}
	if (f == FAIL_NONE)
		c->table = table;
	home_unref(&home);
	return f;
}

static void refresh(struct sender_rule_cache *c, struct objstore *store)
{
	struct oid commit = newest_commit(store);
	struct failure why;

	if (oid_is_none(&commit) || oid_equal(&commit, &c->commit))
		return;
	if (read_rules(c, store, &commit, &why) != FAIL_NONE) {
		log_say(LOG_ERROR, "sender-rules-unreadable", "error", why.text, NULL);
		return;
	}
	c->commit = commit;
	pthread_mutex_lock(&c->lock);
	if (c->rules.n == 0)
		c->commit_without_rules = commit;
	pthread_mutex_unlock(&c->lock);
}

void sender_rule_cache_match(struct sender_rule_cache *cache, struct objstore *store,
			     const struct sender_claims *claims, struct arena *arena, struct sender_match *out)
{
	pthread_mutex_lock(&cache->reading);
	refresh(cache, store);
	sender_rules_match(&cache->rules, claims, arena, out);
	pthread_mutex_unlock(&cache->reading);
}
