#include "groupware/cache.h"

#include <uthash.h>

#include "groupware/index.h"
#include "lib/base/resumable.h"

#include "lib/base/banned.h"

#define KEPT_MS    (30 * 60000) /* after the last request; ours: clients poll every 15 minutes */
#define KEPT_BYTES (128u << 20) /* of all indexes; ours */
#define MEMOS      16384u       /* ours: most accounts of a large site have a slot to themselves */

struct turn {
	pthread_mutex_t *lock;
	struct fiber_cond ended;
	unsigned contenders;
	bool is_taken;
};

struct cached_account {
	struct groupware *groupware;
	struct view user;
	unsigned users;
	bool is_dropped; /* it goes when its last user does */
	int64_t used_ms;
	size_t bytes;
	struct turn turns[TURN_KINDS];
	struct resource_index *indexes;
	UT_hash_handle hh;
};

struct groupware {
	struct node_host *host;
	pthread_mutex_t lock;
	struct cached_account *accounts; /* least recently used first */
	size_t bytes;
	struct memo {
		uint64_t state, value;
	} memos[MEMOS];
};

/* Turns. ----------------------------------------------------------------------------------------------------------- */

static void await_turn(void *turn)
{
	struct turn *t = turn;

	pthread_mutex_lock(t->lock);
	while (t->is_taken)
		(void)fiber_cond_wait(&t->ended, t->lock, FIBER_FOREVER);
	t->is_taken = true;
	pthread_mutex_unlock(t->lock);
}

void cache_take_turn(struct cached_account *c, enum turn_kind kind)
{
	struct turn *t = &c->turns[kind];
	bool is_first;

	pthread_mutex_lock(t->lock);
	is_first = t->contenders++ == 0;
	t->is_taken |= is_first;
	pthread_mutex_unlock(t->lock);
	if (!is_first)
		resumable_wait(await_turn, t);
}

void cache_end_turn(struct cached_account *c, enum turn_kind kind)
{
	struct turn *t = &c->turns[kind];

	pthread_mutex_lock(t->lock);
	t->contenders--;
	t->is_taken = false;
	fiber_cond_signal(&t->ended);
	pthread_mutex_unlock(t->lock);
}

/* Accounts. -------------------------------------------------------------------------------------------------------- */

struct resource_index **cache_indexes(struct cached_account *c)
{
	return &c->indexes;
}

void cache_remember(struct cached_account *c, uint64_t state, uint64_t value)
{
	pthread_mutex_lock(&c->groupware->lock);
	c->groupware->memos[state % MEMOS] = (struct memo){ state, value };
	pthread_mutex_unlock(&c->groupware->lock);
}

bool cache_recall(struct cached_account *c, uint64_t state, uint64_t *out)
{
	struct memo m;

	pthread_mutex_lock(&c->groupware->lock);
	m = c->groupware->memos[state % MEMOS];
	pthread_mutex_unlock(&c->groupware->lock);
	if (m.state == state)
		*out = m.value;
	return m.state == state;
}

static void destroy_account(struct groupware *g, struct cached_account *c)
{
	HASH_DEL(g->accounts, c);
	g->bytes -= c->bytes;
	index_destroy_all(&c->indexes);
	mem_free((void *)c->user.at);
	mem_free(c);
}

static void drop(struct groupware *g, struct cached_account *c)
{
	c->is_dropped = true;
	if (c->users == 0)
		destroy_account(g, c);
}

/* The account that was used last stays, however large it is. */
static void drop_old(struct groupware *g)
{
	const int64_t now = g->host->clock->steady_ms(g->host->clock);
	struct cached_account *c, *next;

	HASH_ITER(hh, g->accounts, c, next) {
		if (now - c->used_ms < KEPT_MS && (g->bytes <= KEPT_BYTES || !next))
			break;
		if (c->users == 0)
			destroy_account(g, c);
	}
}

struct cached_account *cache_acquire(struct groupware *g, struct view user)
{
	struct cached_account *c;

	pthread_mutex_lock(&g->lock);
	HASH_FIND(hh, g->accounts, user.at, user.len, c);
	if (c) {
		HASH_DEL(g->accounts, c);
	} else {
		c = mem_zalloc(sizeof(*c));
		c->groupware = g;
		c->user = view_str(mem_str(user));
		for (unsigned i = 0; i < TURN_KINDS; i++)
			c->turns[i].lock = &g->lock;
	}
	HASH_ADD_KEYPTR(hh, g->accounts, c->user.at, c->user.len, c);
	c->users++;
	c->used_ms = g->host->clock->steady_ms(g->host->clock);
	pthread_mutex_unlock(&g->lock);
	return c;
}

void cache_release(struct cached_account **at)
{
	struct cached_account *c = *at;
	struct groupware *g = c->groupware;

	*at = NULL;
	pthread_mutex_lock(&g->lock);
	if (--c->users == 0) {
		g->bytes -= c->bytes;
		c->bytes = index_bytes_of_all(c->indexes);
		g->bytes += c->bytes;
	}
	if (c->is_dropped)
		drop(g, c);
	drop_old(g);
	pthread_mutex_unlock(&g->lock);
}

void groupware_age(struct groupware *g)
{
	pthread_mutex_lock(&g->lock);
	drop_old(g);
	pthread_mutex_unlock(&g->lock);
}

void groupware_forget(struct groupware *g, struct view user)
{
	struct cached_account *c;

	pthread_mutex_lock(&g->lock);
	HASH_FIND(hh, g->accounts, user.at, user.len, c);
	if (c)
		drop(g, c);
	pthread_mutex_unlock(&g->lock);
}

void groupware_check(struct groupware *g, const struct directory *d)
{
	struct cached_account *c, *next;

	pthread_mutex_lock(&g->lock);
	HASH_ITER(hh, g->accounts, c, next)
		if (!directory_holds(d, identity_id(g->host->identity), c->user))
			drop(g, c);
	pthread_mutex_unlock(&g->lock);
}

struct groupware *groupware_create(struct node_host *host)
{
	struct groupware *g = mem_zalloc(sizeof(*g));

	g->host = host;
	pthread_mutex_init(&g->lock, NULL);
	return g;
}

void groupware_destroy(struct groupware **at)
{
	struct groupware *g = *at;
	struct cached_account *c, *next;

	*at = NULL;
	if (!g)
		return;
	HASH_ITER(hh, g->accounts, c, next)
		destroy_account(g, c);
	pthread_mutex_destroy(&g->lock);
	mem_free(g);
}
