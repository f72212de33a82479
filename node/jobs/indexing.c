#include "node/jobs/indexing.h"

#include <limits.h>
#include <stdatomic.h>

#include "helper/tasks.h"
#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "node/jobs/indexing_agenda.h"
#include "node/jobs/thread_settling.h"
#include "node/login/keyring.h"
#include "replicate/cluster/watch.h"
#include "search/index.h"

#include "lib/base/banned.h"

#define SOON_MS       3000    /* after a change */
#define RETRY_MS      60000   /* after a failure; doubles each time */
#define RETRY_MAX_MS  3600000 /* the limit of that backoff */
#define TELL_AGAIN_MS 3600000
#define FAILING_MS    600000   /* before failures are a health finding */
#define CACHE_POLL_MS 60000    /* between checks whether the summary cache was discarded */
#define GONE          VIEW("") /* in place of a user name: looks for deleted users */

struct indexing {
	struct node *node;
	struct search_index *index;
	struct thread_settling *threads;
	struct watch *watch;
	struct indexing_agenda agenda;
	_Atomic int64_t generation;    /* of the summary cache, when its accounts were last checked; -1: never */
	atomic_uint failing;           /* users */
	_Atomic int64_t short_told_ms; /* monotonic: when low disk space was last logged; 0: never */
};

/* A user's state while a run is postponed, or while runs fail.  Times are monotonic; 0: none. */
struct pending_run {
	int64_t postponed_until_ms, reported_from_ms;
	int64_t retry_ms;
	bool told, is_reported;
};

/* Schedules a run that is not postponed. */
static void schedule(void *ctx, struct view user)
{
	struct indexing *x = ctx;

	(void)agenda_change(&x->agenda, user, 0, AGENDA_URGENT);
	watch_user(x->watch, user);
}

static bool has_user(struct node *n, struct view name)
{
	struct directory *d = node_directory(n);
	struct directory_user user;
	bool there = directory_user(d, name, &user);

	directory_unref(&d);
	return there;
}

static void forget_if_gone(void *ctx, struct view user)
{
	struct indexing *x = ctx;

	if (!has_user(x->node, user))
		search_index_forget(x->index, user);
}

static void log_removal(struct view user)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "search-index-removed");
	log_view(&l, "user", user);
	log_text(&l, "meaning", "the disk is full; the index is rebuilt when space is available");
	log_end(&l);
}

static void give_way(void *ctx, struct view user)
{
	struct indexing *x = ctx;

	log_removal(user);
	search_index_forget(x->index, user);
	schedule(x, user); /* rebuilt when space is available */
}

/* On a full disk, reclaiming deleted data needs space to rewrite the live data.  The index may be using that space. */
static bool is_full(struct indexing *x)
{
	struct objstore_stats stats;

	objstore_stats(x->node->store, &stats);
	return stats.full;
}

static void log_trouble(struct view user, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "search-index-incomplete");
	log_view(&l, "user", user);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", "searches are complete but slower; indexing will be retried");
	log_end(&l);
}

/* Low disk space is not specific to a user, so it is logged once per TELL_AGAIN_MS for all users. */
static bool is_told(struct indexing *x, enum fail f)
{
	int64_t now = x->node->clock->steady_ms(x->node->clock) + 1, told = atomic_load(&x->short_told_ms);

	if (f != FAIL_FULL)
		return false;
	return (told && now - told < TELL_AGAIN_MS) || !atomic_compare_exchange_strong(&x->short_told_ms, &told, now);
}

/* Returns the delay until the next attempt, in ms. */
static int64_t note_trouble(struct indexing *x, struct pending_run *t, struct view user, enum fail f,
			    const struct failure *why)
{
	const int64_t now_ms = clock_steady_ms(x->node->clock);

	if (t->reported_from_ms == 0)
		t->reported_from_ms = now_ms + FAILING_MS;
	if (!t->is_reported && now_ms >= t->reported_from_ms && f != FAIL_AGAIN && f != FAIL_FULL) {
		t->is_reported = true;
		x->failing++;
	}
	if (!t->told && f != FAIL_AGAIN && !is_told(x, f))
		log_trouble(user, why);
	t->told |= f != FAIL_AGAIN;
	t->retry_ms = backoff_next(t->retry_ms, RETRY_MS, RETRY_MAX_MS);
	return f == FAIL_AGAIN ? 0 : t->retry_ms;
}

/* The summary cache. ----------------------------------------------------------------------------------------------- */

static void check_account(void *ctx, const char *ref, const struct oid *id)
{
	struct indexing *x = ctx;
	struct buf user;

	(void)id;
	buf_init(&user, REF_NAME_MAX);
	if (account_of_ref(ref, &user) && !summary_cache_is_filled(x->node->cache, buf_view(&user))) {
		(void)agenda_change(&x->agenda, buf_view(&user), 0, AGENDA_REFILL_NEWEST | AGENDA_REFILL);
		watch_user(x->watch, buf_view(&user));
	}
	buf_finish(&user);
}

static void check_cache(void *ctx, struct watch *w)
{
	struct indexing *x = ctx;

	(void)w;
	x->generation = summary_cache_generation(x->node->cache);
	objstore_each_ref(x->node->store, OBJSTORE_MAIL, check_account, x);
}

static int64_t cache_check_due_ms(void *ctx)
{
	const struct indexing *x = ctx;
	const bool has_lost = x->generation >= 0 && x->generation != summary_cache_generation(x->node->cache);

	return has_lost ? 0 : clock_steady_ms(x->node->clock) + CACHE_POLL_MS;
}

static void end_refill(struct indexing *x, struct view user)
{
	struct log_line l;

	(void)agenda_change(&x->agenda, user, AGENDA_REFILL, 0);
	log_begin(&l, LOG_INFO, "summaries-refilled");
	log_view(&l, "user", user);
	log_end(&l);
}

/* A run. ----------------------------------------------------------------------------------------------------------- */

/* FAIL_AGAIN: the rest follows after the other accounts have had a turn. */
static enum fail update(struct indexing *x, struct view user, struct seal_keys *keys, int64_t *again_s,
			struct failure *why)
{
	const unsigned items = agenda_change(&x->agenda, user, AGENDA_CHANGED | AGENDA_REFILL_NEWEST, 0);
	struct objstore *store = x->node->store;
	enum fail fed, f = FAIL_NONE;

	if ((items & AGENDA_REFILL_NEWEST) && search_index_refill(x->index, store, user, keys, true, why) == FAIL_NONE)
		return FAIL_AGAIN;
	fed = search_index_feed(x->index, store, user, keys, again_s, why);
	if (fed == FAIL_AGAIN || fed == FAIL_LOCKED || fed == FAIL_FULL || !account_is_stored(store, user))
		return fed;
	if (fed != FAIL_NONE)
		why = NULL; /* the first failure is reported */
	if (items & AGENDA_REFILL)
		f = search_index_refill(x->index, store, user, keys, false, why);
	if (f == FAIL_NONE)
		f = summary_cache_note_filled(x->node->cache, user, (unsigned)x->generation, why);
	if (f == FAIL_NONE && (items & AGENDA_REFILL))
		end_refill(x, user);
	return fed != FAIL_NONE ? fed : f;
}

/* Returns until when the run is postponed; 0: it is not. */
static int64_t postpone(struct indexing *x, struct view user, struct pending_run *run)
{
	const unsigned items = agenda_change(&x->agenda, user, AGENDA_URGENT, 0);
	const int64_t now_ms = clock_steady_ms(x->node->clock);
	const bool is_due = (items & (AGENDA_URGENT | AGENDA_REFILL)) || run->retry_ms != 0 ||
			    (run->postponed_until_ms != 0 && now_ms >= run->postponed_until_ms);
	const enum search_urgency urgency = is_due ? SEARCH_NOW : search_index_urgency(x->index, x->node->store, user);

	if (urgency != SEARCH_AFTER_WAIT)
		return urgency == SEARCH_NOW ? 0 : WATCH_NEVER;
	if (run->postponed_until_ms == 0)
		run->postponed_until_ms = now_ms + (int64_t)SEARCH_WAIT_S * 1000;
	return run->postponed_until_ms;
}

static void forget(void *ctx, void *own)
{
	struct pending_run *run = own;
	struct indexing *x = ctx;

	x->failing -= run->is_reported;
	mem_free(run);
}

static int64_t run_user(struct indexing *x, struct view user, void **own)
{
	struct clock *clock = x->node->clock;
	struct pending_run *run = *own ? *own : (*own = mem_zalloc(sizeof(*run)));
	enum fail f = FAIL_NOTFOUND;
	int64_t again_s = 0;
	struct failure why;

	if (has_user(x->node, user)) {
		struct seal_keys *keys;
		int64_t due_ms;

		thread_settling_run(x->threads, user);
		due_ms = postpone(x, user, run);
		if (due_ms != 0 && due_ms != WATCH_NEVER)
			return due_ms;
		keys = keyring_find(x->node->keyring, user);
		f = due_ms == 0 ? update(x, user, keys, &again_s, &why) : FAIL_NONE;
		seal_keys_unref(&keys);
	}
	if (f != FAIL_NONE && f != FAIL_NOTFOUND && f != FAIL_LOCKED)
		return clock_steady_ms(clock) + note_trouble(x, run, user, f, &why);
	if (f == FAIL_NOTFOUND)
		(void)agenda_change(&x->agenda, user, UINT_MAX, 0);
	forget(x, run);
	*own = NULL;
	return again_s > 0 ? clock_steady_ms(clock) + (again_s - clock_unix_s(clock) + 1) * 1000 : WATCH_NEVER;
}

static int64_t look(void *ctx, struct view user, void **own)
{
	struct indexing *x = ctx;

	if (user.len == 0) {
		search_index_each_user(x->index, forget_if_gone, x);
		return WATCH_NEVER;
	}
	if (is_full(x)) {
		search_index_each_user(x->index, give_way, x);
		return clock_steady_ms(x->node->clock) + RETRY_MS;
	}
	return run_user(x, user, own);
}

/* The interface. --------------------------------------------------------------------------------------------------- */

static void let_go_of_keys(void *ctx, struct view user)
{
	struct indexing *x = ctx;

	search_index_interrupt(x->index, user);
	thread_settling_forget(x->threads, user);
}

struct indexing *indexing_start(struct node *n)
{
	struct indexing *x = mem_zalloc(sizeof(*x));
	const struct extractor extractor = helper_extractor(n->helpers);
	struct buf path;

	buf_init(&path, 4096);
	buf_printf(&path, "%s/search", n->host->data);
	buf_putc(&path, '\0');
	x->node = n;
	x->generation = -1;
	agenda_init(&x->agenda);
	x->index = search_index_create((const char *)path.at, n->clock);
	x->threads = thread_settling_create(n);
	search_index_watch(x->index, schedule, x);
	search_index_attach(x->index, n->store, n->summarizer);
	search_index_set_extractor(x->index, &extractor);
	x->watch = watch_start(&(struct watch_owner){ .host = n->host,
						      .name = "indexing",
						      .is_resident = true,
						      .look = look,
						      .forget = forget,
						      .ctx = x,
						      .soon_ms = SOON_MS,
						      .batch_due_ms = cache_check_due_ms,
						      .run_batch = check_cache });
	keyring_listen(n->keyring, (struct keyring_listener){ schedule, let_go_of_keys, x });
	search_index_resume(x->index, n->store, schedule, x);
	check_cache(x, x->watch);
	watch_user(x->watch, GONE);
	buf_finish(&path);
	return x;
}

void indexing_ask(struct indexing *x, struct search_question *q)
{
	search_index_ask(x->index, q);
	if (!q->answered || (agenda_change(&x->agenda, q->user, 0, 0) & AGENDA_CHANGED))
		schedule(x, q->user);
}

struct thread_settling *indexing_threads(struct indexing *x)
{
	return x->threads;
}

void indexing_note_change(struct indexing *x, struct view user)
{
	(void)agenda_change(&x->agenda, user, 0, AGENDA_CHANGED);
	watch_user(x->watch, user);
}

static void wake(void *ctx, struct view user)
{
	watch_user(ctx, user);
}

void indexing_hurry(struct indexing *x)
{
	agenda_hurry(&x->agenda, wake, x->watch);
}

void indexing_look_at_all(struct indexing *x)
{
	watch_user(x->watch, GONE);
}

void indexing_status(struct indexing *x, struct node_status *out)
{
	struct search_progress p;

	search_index_count(x->index, &p);
	out->messages = p.messages;
	out->indexed = p.indexed;
	out->is_indexing_failing = x->failing > 0;
}

void indexing_forget(struct indexing *x, struct view user)
{
	thread_settling_forget(x->threads, user);
	search_index_forget(x->index, user);
	schedule(x, user);
}

void indexing_stop(struct indexing *x)
{
	search_index_stop(x->index);
	watch_stop(x->watch);
}

void indexing_destroy(struct indexing **at)
{
	struct indexing *x = *at;

	*at = NULL;
	watch_destroy(&x->watch);
	thread_settling_destroy(&x->threads);
	agenda_finish(&x->agenda);
	search_index_destroy(&x->index);
	mem_free(x);
}
