#include "mime/summarizer.h"

#include <assert.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <time.h>

#include "lib/base/log.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

struct item {
	struct item *next;
	struct oid blob;
	struct buf summary, texts, ordering, header;
	size_t octets;
};

struct summarizer {
	struct summary_cache *cache;
	pthread_t thread;
	pthread_mutex_t putting; /* held from checking entries until they are written; guards the next two */
	bool (*is_gone)(void *ctx, const struct oid *blob); /* NULL until the first purge */
	void *ctx;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct item *first, **last;
	unsigned n;
	size_t octets;
	atomic_bool ending;
	atomic_bool failing; /* it is said once */
};

static void free_items(struct item *first)
{
	while (first) {
		struct item *next = first->next;

		buf_finish(&first->summary);
		buf_finish(&first->texts);
		buf_finish(&first->ordering);
		buf_finish(&first->header);
		mem_free(first);
		first = next;
	}
}

/* False: the summarizer is ending. */
static bool wait_for_items(struct summarizer *s)
{
	pthread_mutex_lock(&s->lock);
	while (!s->first && !atomic_load(&s->ending))
		pthread_cond_wait(&s->changed, &s->lock);
	pthread_mutex_unlock(&s->lock);
	return !atomic_load(&s->ending);
}

/* Takes the first `max` items of the queue.  NULL: it is empty. */
static struct item *take_batch(struct summarizer *s, unsigned max)
{
	struct item *first, **end = &first;

	pthread_mutex_lock(&s->lock);
	first = s->first;
	for (; *end && max > 0; end = &(*end)->next, max--) {
		s->octets -= (*end)->octets;
		s->n--;
	}
	s->first = *end;
	*end = NULL;
	if (!s->first)
		s->last = &s->first;
	pthread_mutex_unlock(&s->lock);
	return first;
}

void summarizer_refuse(struct summarizer *s, bool (*is_gone)(void *ctx, const struct oid *blob), void *ctx)
{
	pthread_mutex_lock(&s->putting);
	s->is_gone = is_gone;
	s->ctx = ctx;
	pthread_mutex_unlock(&s->putting);
}

static enum fail put_unless_gone(struct summarizer *s, const struct summary_entry *entries, size_t n,
				 struct failure *why)
{
	struct summary_entry *kept = mem_array(n, sizeof(*kept));
	size_t n_kept = 0;
	enum fail result;

	pthread_mutex_lock(&s->putting);
	for (size_t i = 0; i < n; i++)
		if (!s->is_gone || !s->is_gone(s->ctx, &entries[i].blob))
			kept[n_kept++] = entries[i];
	result = summary_cache_put(s->cache, kept, n_kept, why);
	pthread_mutex_unlock(&s->putting);
	mem_free(kept);
	return result;
}

bool summarizer_put(struct summarizer *s, const struct summary_entry *entries, size_t n)
{
	struct failure why;
	bool failing;

	if (n == 0)
		return true;
	failing = put_unless_gone(s, entries, n, &why) != FAIL_NONE;
	if (atomic_exchange(&s->failing, failing) == failing)
		return !failing;
	if (failing)
		log_say(LOG_WARN, "summaries-not-kept", "error", why.text, NULL);
	else
		log_say(LOG_INFO, "summaries-kept-again", NULL);
	return !failing;
}

static void put_batch(struct summarizer *s)
{
	struct summary_entry *entries = mem_array(SUMMARIZER_BATCH_MAX, sizeof(*entries));
	struct item *first = take_batch(s, SUMMARIZER_BATCH_MAX);
	size_t n = 0;

	for (struct item *i = first; i; i = i->next)
		entries[n++] = (struct summary_entry){ i->blob, buf_view(&i->summary), buf_view(&i->texts),
						       buf_view(&i->ordering), .header = buf_view(&i->header) };
	summarizer_put(s, entries, n);
	free_items(first);
	mem_free(entries);
}

/* A batch costs several writes, whatever is in it: while mail comes in quickly, what a moment brings goes into one.  A
 * message that comes alone does not wait. */
static void let_gather(struct summarizer *s)
{
	struct timespec pause = { .tv_nsec = SUMMARIZER_PAUSE_MS * 1000000L };
	bool now;

	pthread_mutex_lock(&s->lock);
	now = atomic_load(&s->ending) || s->n >= SUMMARIZER_BATCH_MAX;
	pthread_mutex_unlock(&s->lock);
	if (!now)
		nanosleep(&pause, NULL);
}

static void *summarizer_thread(void *arg)
{
	struct sched_param none = { 0 };
	struct summarizer *s = arg;

	/* Best effort: without it, it only competes harder. */
	(void)pthread_setschedparam(pthread_self(), SCHED_IDLE, &none);
	while (wait_for_items(s)) {
		put_batch(s);
		let_gather(s);
	}
	return NULL;
}

struct summarizer *summarizer_create(struct summary_cache *cache)
{
	struct summarizer *s = mem_zalloc(sizeof(*s));
	int error;

	s->cache = cache;
	s->last = &s->first;
	pthread_mutex_init(&s->putting, NULL);
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->changed, NULL);
	error = pthread_create(&s->thread, NULL, summarizer_thread, s);
	assert(error == 0);
	pthread_setname_np(s->thread, "summarizer");
	return s;
}

void summarizer_destroy(struct summarizer **at)
{
	struct summarizer *s = *at;

	*at = NULL;
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	atomic_store(&s->ending, true);
	pthread_cond_signal(&s->changed);
	pthread_mutex_unlock(&s->lock);
	pthread_join(s->thread, NULL);
	free_items(s->first);
	pthread_mutex_destroy(&s->lock);
	pthread_mutex_destroy(&s->putting);
	pthread_cond_destroy(&s->changed);
	mem_free(s);
}

struct summary_cache *summarizer_cache(struct summarizer *s)
{
	return s->cache;
}

static bool has_room(const struct summarizer *s, size_t octets)
{
	return s->n < SUMMARIZER_QUEUE_MAX && octets <= SUMMARIZER_OCTETS_MAX - s->octets;
}

static struct item *append(struct summarizer *s, const struct oid *blob, size_t octets)
{
	struct item *i = mem_zalloc(sizeof(*i));

	i->blob = *blob;
	i->octets = octets;
	buf_init(&i->summary, SIZE_MAX);
	buf_init(&i->texts, SIZE_MAX);
	buf_init(&i->ordering, SIZE_MAX);
	buf_init(&i->header, SIZE_MAX);
	*s->last = i;
	s->last = &i->next;
	s->n++;
	s->octets += octets;
	pthread_cond_signal(&s->changed);
	return i;
}

/* The thread may be kept from running while it holds the lock, as everybody comes before it: nobody waits for it. */
static bool try_lock(struct summarizer *s)
{
	return pthread_mutex_trylock(&s->lock) == 0;
}

void summarizer_keep(struct summarizer *s, const struct summary_entry *e)
{
	size_t octets = e->summary.len + e->texts.len + e->ordering.len + e->header.len;

	if (!try_lock(s))
		return;
	if (has_room(s, octets)) {
		struct item *i = append(s, &e->blob, octets);

		buf_put(&i->summary, e->summary);
		buf_put(&i->texts, e->texts);
		buf_put(&i->ordering, e->ordering);
		buf_put(&i->header, e->header);
	}
	pthread_mutex_unlock(&s->lock);
}
