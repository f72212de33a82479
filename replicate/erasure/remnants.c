/* replicate/erasure/remnants.c - the job that erases released accounts, and trace entries on request (remnants.h).
 *
 * (R1) An erasure reads the whole store.  So one covers all accounts that wait, and a pause follows it.
 * (R2) A release cancels no backup, export or transfer.  If a pin from before the release has kept unreachable
 *      messages, they may be the account's, and the erasure is repeated.
 * (R3) Only unreachable objects go, so an account may return at any time.  It is then no longer waited for.
 * (R4) The file CLEAN_FILE exists only while the node is stopped and no erasure is due.  Without it, a start erases all
 *      released accounts again.
 * (R5) An account leaves the account index only after it has entered `waiting`, so no query falls in between. */
#include "replicate/erasure/remnants.h"

#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/base/backoff.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/account_ref.h"
#include "mailbox/escape.h"
#include "mailbox/users/released.h"
#include "objstore/erase.h"
#include "replicate/cluster/account_index.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define CLEAN_FILE   "released-erased"
#define SOON_MS      1000   /* delay that batches releases; also the first retry delay, which doubles */
#define PAUSE_FACTOR 2      /* (R1): the pause is so many times as long as the erasure */
#define RETRY_MAX_MS 600000 /* longest retry delay */
#define REQUESTS_MAX 1024u  /* erasures of trace entries that are remembered; ours */

struct released_account {
	UT_hash_handle hh;
	uint64_t releases;  /* counts them: there may be another during an erasure */
	uint64_t pin_epoch; /* (R2) at the latest release */
	size_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct trace_request {
	struct trace_request *prev, *next;
	struct guid key;
	bool is_done;                 /* until then, only the job removes the request */
	struct msgtrace_erasure what; /* in `arena`, until it is done */
	struct arena arena;
};

struct remnants {
	struct purging_node node;
	struct periodic *job;
	int64_t pause_end_ms; /* monotonic; the job's */

	pthread_mutex_t lock;             /* protects the rest */
	struct released_account *waiting; /* uthash by name; only the job removes entries */
	int64_t due_ms, retry_ms;         /* monotonic time of the next erasure; delay after an incomplete one */
	bool has_released;                /* any account, at any time */
	struct trace_request *requests;   /* oldest first */
	unsigned n_requests;
};

static void log_delay(const struct failure *why)
{
	log_say(why->class == FAIL_AGAIN ? LOG_INFO : LOG_WARN, "release-erasure-waits", "error", why->text, "meaning",
		"data of users on other servers is still on this node; the erasure is retried automatically", NULL);
}

/* Released accounts. ----------------------------------------------------------------------------------------------- */

static void add_waiting(struct remnants *r, struct view user)
{
	const uint64_t pin_epoch = objstore_pin_epoch(r->node.host->store);
	const int64_t due_ms = clock_steady_ms(r->node.host->clock) + SOON_MS;
	struct released_account *a;

	pthread_mutex_lock(&r->lock);
	if (!r->waiting || due_ms < r->due_ms)
		r->due_ms = due_ms;
	HASH_FIND(hh, r->waiting, user.at, user.len, a);
	if (!a) {
		a = mem_zalloc(sizeof(*a) + user.len);
		a->len = user.len;
		memcpy(a->name, user.at, user.len);
		HASH_ADD_KEYPTR(hh, r->waiting, a->name, a->len, a);
	}
	a->releases++;
	a->pin_epoch = pin_epoch;
	r->retry_ms = SOON_MS;
	r->has_released = true;
	pthread_mutex_unlock(&r->lock);
}

void remnants_note_release(struct remnants *r, struct view user)
{
	add_waiting(r, user);
	account_index_forget(r->node.host->accounts, user); /* (R5) */
	periodic_wake(r->job);
}

/* The accounts of one erasure. */
struct release_batch {
	struct view *users; /* borrowed from `waiting` */
	uint64_t *releases; /* of each, at the start */
	size_t n;
};

/* Under the lock. */
static void remove_waiting(struct remnants *r, struct released_account *a)
{
	assert(r->waiting);
	HASH_DEL(r->waiting, a);
	mem_free(a);
}

static struct release_batch take_batch(struct remnants *r)
{
	struct release_batch b = { 0 };
	struct released_account *a, *next;

	pthread_mutex_lock(&r->lock);
	b.users = mem_array(HASH_COUNT(r->waiting) + 1, sizeof(b.users[0]));
	b.releases = mem_array(HASH_COUNT(r->waiting) + 1, sizeof(b.releases[0]));
	HASH_ITER(hh, r->waiting, a, next) {
		b.users[b.n] = view_of(a->name, a->len);
		b.releases[b.n] = a->releases;
		if (account_is_stored(r->node.host->store, b.users[b.n])) /* (R3) */
			remove_waiting(r, a);
		else
			b.n++;
	}
	pthread_mutex_unlock(&r->lock);
	return b;
}

static void log_erased(struct view user)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "release-erased");
	log_view(&l, "user", user);
	log_text(&l, "meaning", "the mail is on other servers, and gone from this node's files");
	log_end(&l);
}

/* Ends the wait of the accounts that are erased.  FAIL_AGAIN: (R2) applies to some. */
static enum fail conclude_batch(struct remnants *r, const struct release_batch *b, uint64_t oldest_pin,
				struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < b->n; i++) {
		struct released_account *a;

		pthread_mutex_lock(&r->lock);
		HASH_FIND(hh, r->waiting, b->users[i].at, b->users[i].len, a);
		assert(a);
		if (oldest_pin <= a->pin_epoch) {
			f = fail_with(why, FAIL_AGAIN, "a session, a transfer or a backup may still use the mail");
		} else if (a->releases == b->releases[i]) {
			log_erased(b->users[i]);
			remove_waiting(r, a);
		}
		pthread_mutex_unlock(&r->lock);
	}
	return f;
}

static enum fail erase_batch(struct remnants *r, const struct release_batch *b, struct failure *why)
{
	uint64_t oldest_pin = 0;
	enum fail f;

	for (size_t i = 0; i < b->n && !periodic_is_stopping(r->job); i++)
		r->node.forget_past(r->node.ctx, b->users[i]);
	if (periodic_is_stopping(r->job))
		return fail_with(why, FAIL_AGAIN, "the node is stopping");
	f = objstore_erase_garbage(r->node.host->store, b->users, b->n, &oldest_pin, why);
	if (f == FAIL_NONE)
		f = r->node.forget_derived(r->node.ctx, NULL, 0, why);
	return f == FAIL_NONE ? conclude_batch(r, b, oldest_pin, why) : f;
}

static void erase_waiting(struct remnants *r)
{
	const int64_t began_ms = clock_steady_ms(r->node.host->clock);
	const struct release_batch b = take_batch(r);
	struct failure why;

	if (b.n > 0 && erase_batch(r, &b, &why) != FAIL_NONE)
		log_delay(&why);
	mem_free(b.releases);
	mem_free(b.users);
	r->pause_end_ms = clock_steady_ms(r->node.host->clock) +
			  PAUSE_FACTOR * (clock_steady_ms(r->node.host->clock) - began_ms); /* (R1) */
	pthread_mutex_lock(&r->lock);
	r->due_ms = clock_steady_ms(r->node.host->clock) + r->retry_ms;
	r->retry_ms = backoff_next(r->retry_ms, SOON_MS, RETRY_MAX_MS);
	pthread_mutex_unlock(&r->lock);
}

/* Gets the time until the next erasure.  False: no account waits. */
static bool next_erasure_in(struct remnants *r, int64_t *delay_ms)
{
	bool any;

	pthread_mutex_lock(&r->lock);
	any = r->waiting != NULL;
	*delay_ms = (r->due_ms > r->pause_end_ms ? r->due_ms : r->pause_end_ms) - clock_steady_ms(r->node.host->clock);
	pthread_mutex_unlock(&r->lock);
	return any;
}

/* Trace entries. --------------------------------------------------------------------------------------------------- */

/* Under the lock. */
static void remove_request(struct remnants *r, struct trace_request *q)
{
	DL_DELETE(r->requests, q);
	r->n_requests--;
	if (!q->is_done)
		arena_finish(&q->arena);
	mem_free(q);
}

/* Under the lock.  A request for which there is no room is added when the holder repeats it. */
static void add_request(struct remnants *r, const struct guid *key, const struct msgtrace_erasure *what)
{
	struct trace_request *q;

	if (r->n_requests == REQUESTS_MAX && r->requests && r->requests->is_done)
		remove_request(r, r->requests);
	if (r->n_requests == REQUESTS_MAX)
		return;
	q = mem_alloc(sizeof(*q));
	*q = (struct trace_request){ .key = *key, .what = *what };
	arena_init(&q->arena);
	q->what.user = arena_copy(&q->arena, what->user);
	q->what.ids = (const struct oid *)arena_copy(&q->arena, view_of(what->ids, what->n * sizeof(struct oid))).at;
	DL_APPEND(r->requests, q);
	r->n_requests++;
	periodic_wake(r->job);
}

/* The entries wait for the release, because a node that has the account may still add some. */
bool remnants_are_erased(struct remnants *r, const struct guid *key, const struct msgtrace_erasure *what)
{
	const struct released_account *a;
	const struct trace_request *q;
	bool is_erased;

	if (account_is_stored(r->node.host->store, what->user) ||
	    account_index_has(r->node.host->accounts, what->user)) /* (R5) */
		return false;
	pthread_mutex_lock(&r->lock);
	HASH_FIND(hh, r->waiting, what->user.at, what->user.len, a);
	for (q = r->requests; q && !guid_equal(&q->key, key);)
		q = q->next;
	is_erased = !a && q && q->is_done;
	if (!q)
		add_request(r, key, what);
	pthread_mutex_unlock(&r->lock);
	return is_erased;
}

/* Every server has the system account, whose history may have the queued form of purged mail (purge_pieces.h). */
static enum fail erase_queued(struct remnants *r, const struct msgtrace_erasure *what, struct failure *why)
{
	const struct objstore_erasure objects = { .ids = what->ids, .n = what->n };
	const enum fail f = r->node.erase_transient(r->node.ctx, why);
	size_t n_kept;

	return f == FAIL_NONE && objects.n > 0 ? objstore_erase(r->node.host->store, &objects, &n_kept, why) : f;
}

/* Carries out the oldest open request, or drops it after a failure.  False: there is none. */
static bool erase_next_entries(struct remnants *r)
{
	struct trace_request *q;
	struct failure why;
	enum fail f;

	pthread_mutex_lock(&r->lock);
	LL_SEARCH_SCALAR(r->requests, q, is_done, false);
	pthread_mutex_unlock(&r->lock);
	if (!q)
		return false;
	f = erase_queued(r, &q->what, &why);
	if (f == FAIL_NONE)
		f = msgtrace_erase(r->node.host->msgtrace, &q->what, &why);
	pthread_mutex_lock(&r->lock);
	if (f == FAIL_NONE) {
		arena_finish(&q->arena);
		q->is_done = true;
	} else {
		log_delay(&why);
		remove_request(r, q);
	}
	pthread_mutex_unlock(&r->lock);
	return true;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static void erase_remnants(void *remnants)
{
	struct remnants *r = remnants;
	int64_t delay_ms;

	if (next_erasure_in(r, &delay_ms) && delay_ms <= 0)
		erase_waiting(r);
	if (erase_next_entries(r))
		periodic_next_in(r->job, 0);
	else if (next_erasure_in(r, &delay_ms))
		periodic_next_in(r->job, delay_ms);
}

/* (R4) Removes the file durably.  False: there was none, or that has failed. */
static bool take_clean_file(const char *data)
{
	const int folder = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const bool is_taken = folder >= 0 && unlinkat(folder, CLEAN_FILE, 0) == 0 && fsync(folder) == 0;

	if (folder >= 0)
		close(folder);
	return is_taken;
}

static void list_released(void *names, const char *ref, const struct oid *id)
{
	(void)id;
	buf_printf(names, "%s\n", ref + strlen(RELEASED_PREFIX));
}

static void resume_erasures(struct remnants *r)
{
	struct buf names, user;

	buf_init(&names, SIZE_MAX);
	buf_init(&user, USER_NAME_MAX);
	objstore_each_ref(r->node.host->store, RELEASED_PREFIX, list_released, &names);
	for (struct view rest = buf_view(&names); rest.len > 0; buf_clear(&user))
		if (unescape_name(&user, view_cut(&rest, '\n')))
			add_waiting(r, buf_view(&user));
	buf_finish(&user);
	buf_finish(&names);
}

struct remnants *remnants_start(const struct purging_node *node)
{
	struct remnants *r = mem_alloc(sizeof(*r));

	*r = (struct remnants){ .node = *node, .lock = PTHREAD_MUTEX_INITIALIZER };
	r->has_released = take_clean_file(node->host->data);
	if (!r->has_released)
		resume_erasures(r);
	scheduler_add(node->host->scheduler, (struct periodic_job){ .name = "remnants", .run = erase_remnants }, r,
		      &r->job);
	return r;
}

void remnants_destroy(struct remnants **at)
{
	struct remnants *r = *at;
	struct released_account *a;

	*at = NULL;
	if (!r)
		return;
	if (r->has_released && !r->waiting) /* (R4); a failure costs one more erasure */
		(void)!datafile_replace(r->node.host->data, CLEAN_FILE, VIEW(""), NULL);
	a = r->waiting;
	HASH_CLEAR(hh, r->waiting);
	for (struct released_account *next; a; a = next) {
		next = a->hh.next;
		mem_free(a);
	}
	while (r->requests)
		remove_request(r, r->requests);
	pthread_mutex_destroy(&r->lock);
	mem_free(r);
}
