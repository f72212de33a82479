/* replicate/erasure/purging.c - schedules the checks of accounts that have purges, and retries those that fail
 * (purging.h).  purge_check.c does the work. */
#include "replicate/erasure/purging.h"

#include <pthread.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "replicate/cluster/watch.h"
#include "replicate/erasure/erasure_query.h"
#include "replicate/erasure/purge_check.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

#define SOON_MS      100    /* delay that batches changes */
#define RETRY_MS     500    /* first retry delay; doubles after each failure */
#define RETRY_MAX_MS 60000  /* longest retry delay */
#define PINNED_MS    2000   /* longest delay while a pin is in the way: those attempts are cheap */
#define STALLED_MS   300000 /* of failures, after which the administrator is told; pins end well before */

/* An account to which a peer may have brought purged mail since its last check. */
struct returned_to {
	UT_hash_handle hh;
	bool predates_level; /* that state was from before the purge level */
	char name[];         /* not terminated */
};

struct purging {
	struct purging_node node;
	struct watch *watch;
	pthread_mutex_t lock; /* protects these two */
	struct purged_user *stalled;
	struct returned_to *returned; /* a hash table */
};

static void log_waiting(const struct purged_user *u, const struct purge_outcome *o)
{
	struct log_line l;

	log_begin(&l, o->fail == FAIL_LATER || o->fail == FAIL_AGAIN ? LOG_INFO : LOG_WARN, "purge-waits");
	log_text(&l, "user", u->name);
	log_text(&l, "error", o->why.text);
	log_text(&l, "meaning", "it is retried automatically");
	log_end(&l);
}

/* `why` NULL: the user's purges are not stalled. */
static void set_trouble(struct purging *p, struct purged_user *u, const struct failure *why)
{
	pthread_mutex_lock(&p->lock);
	if (u->trouble.class != FAIL_NONE)
		DL_DELETE(p->stalled, u);
	u->trouble.class = FAIL_NONE;
	if (why) {
		(void)fail_with(&u->trouble, FAIL_LATER, "%s: %s", u->name, why->text);
		DL_APPEND(p->stalled, u);
	}
	pthread_mutex_unlock(&p->lock);
}

/* Returns when to retry. */
static int64_t note_failure(struct purging *p, struct purged_user *u, const struct purge_outcome *o)
{
	const int64_t now = clock_steady_ms(p->node.host->clock),
		      most = o->fail == FAIL_AGAIN ? PINNED_MS : RETRY_MAX_MS;

	if (!u->failing_ms) {
		log_waiting(u, o);
		u->failing_ms = now;
	}
	if (now - u->failing_ms >= STALLED_MS)
		set_trouble(p, u, &o->why);
	u->retry_ms = backoff_next(u->retry_ms, RETRY_MS, most);
	return now + u->retry_ms;
}

static struct purged_user *user_create(struct view name)
{
	struct purged_user *u = mem_zalloc(sizeof(*u) + name.len + 1);

	memcpy(u->name, name.at, name.len);
	return u;
}

static void user_destroy(struct purged_user *u)
{
	struct open_purge *first = u->open, *next;

	HASH_CLEAR(hh, u->open);
	for (; first; first = next) {
		next = first->hh.next;
		mem_free(first);
	}
	mem_free(u);
}

static bool take_returned(struct purging *p, struct purged_user *u, struct view name)
{
	struct returned_to *found;
	bool is_found;

	pthread_mutex_lock(&p->lock);
	HASH_FIND(hh, p->returned, name.at, name.len, found);
	is_found = found != NULL;
	if (found)
		HASH_DEL(p->returned, found);
	pthread_mutex_unlock(&p->lock);
	u->predates_level |= found && found->predates_level;
	mem_free(found);
	return is_found;
}

/* Makes the final check due again after a slow peer's state, and once more when its messages have been fetched. */
static void note_returned(struct purging *p, struct purged_user *u, struct view name)
{
	const bool has_returned = take_returned(p, u, name);
	const bool is_fetching = (has_returned || u->fetch_ms) && peers_is_partial(p->node.host->store, name);

	u->may_be_back |= has_returned || (u->fetch_ms && !is_fetching);
	u->looked &= !u->may_be_back;
	u->fetch_ms = is_fetching ? backoff_next(u->fetch_ms, RETRY_MS, RETRY_MAX_MS) : 0;
}

static int64_t look(void *ctx, struct view name, void **own)
{
	struct purging *p = ctx;
	struct purged_user *u = *own ? *own : user_create(name);
	struct purge_outcome o = { .fail = FAIL_NONE };

	*own = u;
	note_returned(p, u, name);
	purge_check_account(&p->node, u, &o);
	if (o.fail != FAIL_NONE)
		return note_failure(p, u, &o);
	set_trouble(p, u, NULL);
	u->failing_ms = 0;
	u->retry_ms = 0;
	u->looked = o.ended && !o.open;
	u->may_be_back = false;
	u->predates_level &= u->fetch_ms > 0;
	u->ask_ms = o.is_asking ? erasure_query_backoff_ms(u->ask_ms) : 0;
	if (o.is_asking)
		return clock_steady_ms(p->node.host->clock) + u->ask_ms;
	if (u->fetch_ms)
		return clock_steady_ms(p->node.host->clock) + u->fetch_ms;
	if (o.any)
		return clock_steady_ms(p->node.host->clock) + (int64_t)PURGE_KEPT_S * 1000;
	user_destroy(u);
	*own = NULL;
	return WATCH_NEVER;
}

static void forget(void *ctx, void *own)
{
	set_trouble(ctx, own, NULL);
	user_destroy(own);
}

struct purging *purging_start(const struct purging_node *node)
{
	struct purging *p = mem_alloc(sizeof(*p));

	*p = (struct purging){ .node = *node, .lock = PTHREAD_MUTEX_INITIALIZER };
	p->watch = watch_start(&(struct watch_owner){ .host = node->host,
						      .name = "purging",
						      .traits = ACCOUNT_HAS_PURGES,
						      .look = look,
						      .forget = forget,
						      .ctx = p,
						      .soon_ms = SOON_MS });
	return p;
}

/* The caller has the lock. */
static struct returned_to *add_returned(struct purging *p, struct view user)
{
	struct returned_to *r;

	HASH_FIND(hh, p->returned, user.at, user.len, r);
	if (r)
		return r;
	r = mem_zalloc(sizeof(*r) + user.len);
	memcpy(r->name, user.at, user.len);
	HASH_ADD_KEYPTR(hh, p->returned, r->name, user.len, r);
	return r;
}

void purging_look(struct purging *p, struct view user, bool may_be_back)
{
	pthread_mutex_lock(&p->lock);
	if (may_be_back)
		(void)add_returned(p, user);
	pthread_mutex_unlock(&p->lock);
	watch_user(p->watch, user);
}

void purging_repeat(struct purging *p, struct view user)
{
	pthread_mutex_lock(&p->lock);
	add_returned(p, user)->predates_level = true;
	pthread_mutex_unlock(&p->lock);
	watch_user(p->watch, user);
}

void purging_look_at_all(struct purging *p)
{
	watch_all(p->watch);
}

void purging_status(struct purging *p, struct failure *out)
{
	pthread_mutex_lock(&p->lock);
	*out = p->stalled ? p->stalled->trouble : (struct failure){ .class = FAIL_NONE };
	pthread_mutex_unlock(&p->lock);
}

void purging_stop(struct purging *p)
{
	watch_stop(p->watch);
}

void purging_destroy(struct purging **at)
{
	struct purging *p = *at;
	struct returned_to *r = p->returned;

	*at = NULL;
	HASH_CLEAR(hh, p->returned);
	for (struct returned_to *next; r; r = next) {
		next = r->hh.next;
		mem_free(r);
	}
	watch_destroy(&p->watch);
	pthread_mutex_destroy(&p->lock);
	mem_free(p);
}
