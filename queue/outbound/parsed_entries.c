#include "queue/outbound/parsed_entries.h"

#include <pthread.h>

#include "mailbox/table.h"
#include "queue/outbound/account_io.h"

#include "lib/base/banned.h"

#define CACHED_MAX     16u /* entries; ours */
#define RECIPIENTS_MIN 64u /* smaller entries are cheap to parse, and would evict the large ones; ours */

struct parsed_entries {
	pthread_mutex_t lock;
	struct parsed_entry *at[CACHED_MAX]; /* references, or NULL */
	unsigned evictions;
};

void parsed_entry_unref(struct parsed_entry **at)
{
	struct parsed_entry *p = *at;

	*at = NULL;
	if (!p || atomic_fetch_sub(&p->refs, 1) > 1)
		return;
	record_unref(&p->record);
	arena_finish(&p->arena);
	mem_free(p);
}

struct parsed_entries *parsed_entries_create(void)
{
	struct parsed_entries *c = mem_zalloc(sizeof(*c));

	pthread_mutex_init(&c->lock, NULL);
	return c;
}

void parsed_entries_destroy(struct parsed_entries **cache)
{
	struct parsed_entries *c = *cache;

	*cache = NULL;
	for (unsigned i = 0; i < CACHED_MAX; i++)
		parsed_entry_unref(&c->at[i]);
	pthread_mutex_destroy(&c->lock);
	mem_free(c);
}

/* Returns the slot that has any state of the entry, or NULL.  Under the lock. */
static struct parsed_entry **find_slot(struct parsed_entries *c, struct view id)
{
	for (unsigned i = 0; i < CACHED_MAX; i++)
		if (c->at[i] && view_equal(c->at[i]->entry.id, id))
			return &c->at[i];
	return NULL;
}

/* Returns a reference, or NULL. */
static struct parsed_entry *look_up(struct parsed_entries *c, const struct oid *table, struct view id)
{
	struct parsed_entry **slot, *p = NULL;

	pthread_mutex_lock(&c->lock);
	slot = find_slot(c, id);
	if (slot && oid_equal(&(*slot)->table, table)) {
		p = *slot;
		atomic_fetch_add(&p->refs, 1);
	}
	pthread_mutex_unlock(&c->lock);
	return p;
}

static void keep(struct parsed_entries *c, struct parsed_entry *p)
{
	struct parsed_entry **slot;

	atomic_fetch_add(&p->refs, 1);
	pthread_mutex_lock(&c->lock);
	slot = find_slot(c, p->entry.id);
	if (!slot)
		slot = &c->at[c->evictions++ % CACHED_MAX];
	parsed_entry_unref(slot);
	*slot = p;
	pthread_mutex_unlock(&c->lock);
}

static enum fail read_from(struct parsed_entries *c, const struct home *h, struct source *s, struct view id,
			   struct parsed_entry **out, struct failure *why)
{
	const struct queue_table table = queue_table_of(id);
	struct oid tree = { { 0 } };
	struct parsed_entry *p = home_table_id(h, view_str(table.s), &tree) ? look_up(c, &tree, id) : NULL;
	enum fail f;

	if (p) {
		*out = p;
		return FAIL_NONE;
	}
	p = mem_alloc(sizeof(*p));
	*p = (struct parsed_entry){ .refs = 1, .table = tree };
	arena_init(&p->arena);
	f = home_read_record(h, s, view_str(table.s), id, &p->record, why);
	if (f == FAIL_NONE && !queue_entry_read(p->record, &p->arena, &p->entry))
		f = fail_with(why, FAIL_CORRUPT, "a queued message has a damaged record");
	if (f != FAIL_NONE) {
		parsed_entry_unref(&p);
		return f;
	}
	if (p->entry.n >= RECIPIENTS_MIN)
		keep(c, p);
	*out = p;
	return FAIL_NONE;
}

enum fail parsed_entries_read(const struct attempt_env *env, struct view user, struct view id,
			      struct parsed_entry **out, struct failure *why)
{
	struct waiting_source s;
	struct home *h = NULL;
	enum fail f;

	account_io_waiting_source(env, &s);
	f = account_io_load_from(&s.source, user, &h, why);
	if (f == FAIL_NONE)
		f = read_from(env->entries, h, &s.source, id, out, why);
	home_unref(&h);
	return f;
}
