#include "services/system/webhook_events.h"

#include <pthread.h>
#include <stdlib.h>
#include <utlist.h>

#include "lib/base/clock_steady.h"
#include "lib/base/json_make.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/account_ref.h"
#include "mailbox/system_account.h"
#include "msgtrace/msgtrace.h"
#include "replicate/cluster/user_address.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define RETRY_S         60      /* until subscriptions that could not be read are tried again */
#define WAITING_MAX     10000u  /* events in memory */
#define WRITES_MAX      64u     /* in progress; they share a sync */
#define RECOUNT_MS      1000    /* between counts of a full backlog */
#define DROPS_KEPT_MS   3600000 /* after the last drop */
#define DEDUPLICATION_S 3600    /* how long a health event's id stays taken */

static const char *const types[WEBHOOK_EVENTS] = { "message.delivered", "message.bounced", "health.changed",
						   "audit.recorded" };

struct waiting_event {
	struct waiting_event *prev, *next;
	enum webhook_event event;
	char *key, *body;
};

struct subscriber {
	struct webhook_id id;
	unsigned events;
	unsigned backlog;   /* at most: the last count, and what this node has added since */
	int64_t recount_ms; /* steady; the earliest time of the next count */
};

struct webhook_events {
	struct node_host *host;
	struct periodic *job;
	atomic_uint wanted; /* the events of all subscribers */

	pthread_mutex_t table_lock; /* protects the fields below; held during disk reads and writes */
	struct oid commit, table;   /* of the system account, and its WEBHOOKS_TABLE, as last read */
	struct subscriber *subscribers;
	size_t n_subscribers;
	bool is_stopped;

	pthread_mutex_t lock; /* protects the fields below */
	struct oid noted;     /* the WEBHOOKS_TABLE that webhook_events_note saw last */
	struct waiting_event *waiting;
	unsigned n_waiting, n_writes;
	pthread_cond_t written;
	uint64_t dropped;
	int64_t dropped_ms; /* steady */
};

struct event_write {
	struct home_change change; /* first: it is cast back */
	struct webhook_events *events;
};

/* Drops. ----------------------------------------------------------------------------------------------------------- */

/* Under the lock. */
static uint64_t recent_drops(const struct webhook_events *e)
{
	return clock_steady_ms(e->host->clock) - e->dropped_ms < DROPS_KEPT_MS ? e->dropped : 0;
}

static void note_drop(struct webhook_events *e, const char *reason)
{
	bool is_first;

	pthread_mutex_lock(&e->lock);
	e->dropped = recent_drops(e) + 1;
	e->dropped_ms = clock_steady_ms(e->host->clock);
	is_first = e->dropped == 1;
	pthread_mutex_unlock(&e->lock);
	if (is_first)
		log_say(LOG_WARN, "webhook-events-dropped", "error", reason, NULL);
}

uint64_t webhook_events_dropped(struct webhook_events *e)
{
	uint64_t n;

	pthread_mutex_lock(&e->lock);
	n = recent_drops(e);
	pthread_mutex_unlock(&e->lock);
	return n;
}

/* Taking events. --------------------------------------------------------------------------------------------------- */

bool webhook_events_are_wanted(struct webhook_events *e, enum webhook_event event)
{
	return atomic_load(&e->wanted) & 1u << event;
}

char *webhook_events_body(const char *type, int64_t unix_s, json_t *data)
{
	json_t *all = json_pack("{s:s, s:o, s:o}", "type", type, "timestamp", json_make_time(unix_s), "data", data);
	char *body = json_dumps(all, JSON_COMPACT);

	json_decref(all);
	return body;
}

static void free_event(struct waiting_event *w)
{
	mem_free(w->key);
	free(w->body);
	mem_free(w);
}

void webhook_events_add(struct webhook_events *e, enum webhook_event event, struct view key, json_t *data)
{
	struct waiting_event *w = mem_zalloc(sizeof(*w));
	bool fits;

	w->event = event;
	w->key = mem_str(key);
	w->body = webhook_events_body(types[event], clock_unix_s(e->host->clock), data);
	pthread_mutex_lock(&e->lock);
	fits = e->n_waiting < WAITING_MAX;
	if (fits) {
		DL_APPEND(e->waiting, w);
		e->n_waiting++;
		if (e->job)
			periodic_wake(e->job);
	}
	pthread_mutex_unlock(&e->lock);
	if (!fits) {
		free_event(w);
		note_drop(e, "events arise faster than they can be queued");
	}
}

/* No subject: the queue would keep it beyond a purge of the message. */
static json_t *data_of(const struct webhook_events *e, const struct msgtrace_entry *t)
{
	return json_pack(
		"{s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s}", "outcome", msgtrace_outcome_name(t->outcome),
		"from", json_make_text(t->sender), "to", json_make_text(t->recipient), "user",
		json_make_optional(view_str(user_address(e->host, t->user).s)), "target", json_make_optional(t->target),
		"mailbox", json_make_optional(t->mailbox), "message_id", json_make_optional(t->message_id), "reason",
		json_make_optional(t->reason), "trace", json_make_optional(t->id), "node", e->host->name);
}

/* (E2) Posts of events are not traced. */
static void observe(void *ctx, const struct msgtrace_entry *t)
{
	const bool is_delivered = t->outcome == MSGTRACE_DELIVERED || t->outcome == MSGTRACE_JUNKED ||
				  t->outcome == MSGTRACE_FILED || t->outcome == MSGTRACE_SENT;
	const enum webhook_event event = is_delivered ? WEBHOOK_DELIVERED : WEBHOOK_BOUNCED;
	struct webhook_events *e = ctx;
	struct buf key;

	if ((!is_delivered && t->outcome != MSGTRACE_BOUNCED) || !webhook_events_are_wanted(e, event))
		return;
	buf_init(&key, QUEUE_ID_LEN);
	queue_id_put(e->host->rng, VIEW_NONE, &key);
	webhook_events_add(e, event, buf_view(&key), data_of(e, t));
	buf_finish(&key);
}

/* Subscriptions, under the table lock. ----------------------------------------------------------------------------- */

/* (E1) */
static void set_wanted(struct webhook_events *e, unsigned wanted)
{
	atomic_store(&e->wanted, wanted);
	msgtrace_observe(e->host->msgtrace, wanted & (1u << WEBHOOK_DELIVERED | 1u << WEBHOOK_BOUNCED) ? observe : NULL,
			 e);
}

static void take_subscribers(struct webhook_events *e, const struct table_records *all)
{
	unsigned wanted = 0;
	struct webhook w;

	e->subscribers = mem_grow(e->subscribers, all->n + 1, sizeof(e->subscribers[0]));
	e->n_subscribers = 0;
	for (size_t i = 0; i < all->n; i++) {
		struct subscriber *s = &e->subscribers[e->n_subscribers];

		if (!webhook_read(all->at[i], &w) || w.events == 0)
			continue;
		*s = (struct subscriber){ .events = w.events,
					  .backlog = WEBHOOK_BACKLOG_MAX }; /* until it is counted */
		memcpy(s->id.s, w.id.at, WEBHOOK_ID_LEN);
		wanted |= w.events;
		e->n_subscribers++;
	}
	set_wanted(e, wanted);
}

static enum fail read_subscribers(struct webhook_events *e, const struct oid *commit, struct failure *why)
{
	struct table_records all = { 0 };
	struct oid table = { { 0 } };
	struct home *h = NULL;
	struct source s;
	enum fail f;

	source_blocking(&s, e->host->store);
	f = home_load(&s, commit, &h, why);
	if (f == FAIL_NONE)
		(void)home_table_id(h, WEBHOOKS_TABLE, &table);
	if (f == FAIL_NONE && !oid_equal(&table, &e->table)) {
		f = home_read_table(h, &s, WEBHOOKS_TABLE, &all, why);
		if (f == FAIL_NONE) {
			take_subscribers(e, &all);
			e->table = table;
		}
	}
	table_records_finish(&all);
	home_unref(&h);
	return f;
}

/* A failure is retried at the next call; the check of the queue reports an unreadable account. */
void webhook_events_refresh(struct webhook_events *e)
{
	struct failure why;
	struct oid commit;

	pthread_mutex_lock(&e->table_lock);
	if (!e->is_stopped && account_head(e->host->store, CLUSTER_HOME, &commit) && !oid_equal(&commit, &e->commit) &&
	    read_subscribers(e, &commit, &why) == FAIL_NONE)
		e->commit = commit;
	pthread_mutex_unlock(&e->table_lock);
}

void webhook_events_note(struct webhook_events *e, struct view user, const struct home *h)
{
	struct oid table = { { 0 } };

	if (!view_equal(user, CLUSTER_HOME))
		return;
	(void)home_table_id(h, WEBHOOKS_TABLE, &table);
	pthread_mutex_lock(&e->lock);
	if (e->job && !oid_equal(&table, &e->noted)) {
		e->noted = table;
		periodic_wake(e->job);
	}
	pthread_mutex_unlock(&e->lock);
}

/* Queueing, under the table lock. ---------------------------------------------------------------------------------- */

static void await_writes(struct webhook_events *e, unsigned at_most)
{
	pthread_mutex_lock(&e->lock);
	while (e->n_writes > at_most)
		pthread_cond_wait(&e->written, &e->lock);
	pthread_mutex_unlock(&e->lock);
}

static bool is_event_of(void *subscriber, struct view name)
{
	return webhook_event_is_for(name, view_str(((struct subscriber *)subscriber)->id.s));
}

static enum fail count_backlog(struct webhook_events *e, struct subscriber *to, struct failure *why)
{
	struct home *h = NULL;
	struct source s;
	unsigned n = 0;
	enum fail f;

	await_writes(e, 0);
	source_blocking(&s, e->host->store);
	f = home_load_user(&s, CLUSTER_HOME, &h, why);
	for (unsigned i = 0; i < QUEUE_TABLES && f == FAIL_NONE && h; i++) {
		const struct queue_table table = queue_table_at(i);
		struct table_records found = { 0 };

		f = home_find_records(h, &s, view_str(table.s), is_event_of, to, &found, why);
		for (size_t k = 0; k < found.n && f == FAIL_NONE; k++)
			n += record_value(found.at[k], "blob").len > 0;
		table_records_finish(&found);
	}
	home_unref(&h);
	if (f == FAIL_NONE)
		to->backlog = n;
	return f;
}

/* (E3) */
static bool has_room(struct webhook_events *e, struct subscriber *to)
{
	struct failure why;

	if (to->backlog >= WEBHOOK_BACKLOG_MAX && clock_steady_ms(e->host->clock) >= to->recount_ms &&
	    (count_backlog(e, to, &why) != FAIL_NONE || to->backlog >= WEBHOOK_BACKLOG_MAX))
		to->recount_ms = clock_steady_ms(e->host->clock) + RECOUNT_MS;
	return to->backlog < WEBHOOK_BACKLOG_MAX;
}

static void written(struct home_change *c, enum fail class, const struct failure *why)
{
	struct webhook_events *e = ((struct event_write *)c)->events;

	mem_free(c);
	if (class != FAIL_NONE && class != FAIL_EXISTS)
		note_drop(e, why->text);
	pthread_mutex_lock(&e->lock);
	e->n_writes--;
	pthread_cond_broadcast(&e->written);
	pthread_mutex_unlock(&e->lock);
}

static void begin_write(struct webhook_events *e, const struct waiting_event *w, struct subscriber *to)
{
	const struct node_hex me = node_hex(identity_id(e->host->identity));
	const int64_t now_s = clock_unix_s(e->host->clock);
	const struct webhook_event_post post = { .webhook = view_str(to->id.s),
						 .key = view_str(w->key),
						 .type = view_str(types[w->event]),
						 .json = view_str(w->body),
						 .owner = view_str(me.s),
						 .now_s = now_s,
						 .until_s = w->event == WEBHOOK_HEALTH ? now_s + DEDUPLICATION_S : 0 };
	struct event_write *write = mem_zalloc(sizeof(*write));
	struct webhook_entry_id id;

	*write = (struct event_write){ .change.done = written, .events = e };
	await_writes(e, WRITES_MAX - 1);
	pthread_mutex_lock(&e->lock);
	e->n_writes++;
	pthread_mutex_unlock(&e->lock);
	to->backlog++;
	e->host->begin_change(e->host, CLUSTER_HOME, webhook_event_op(&post, &id), &write->change);
}

static void queue_event(struct webhook_events *e, const struct waiting_event *w)
{
	for (struct subscriber *to = e->subscribers; to < e->subscribers + e->n_subscribers; to++) {
		if (!(to->events & 1u << w->event))
			continue;
		if (has_room(e, to))
			begin_write(e, w, to);
		else
			note_drop(e, "a webhook's backlog is full");
	}
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static struct waiting_event *take_waiting(struct webhook_events *e)
{
	struct waiting_event *all;

	pthread_mutex_lock(&e->lock);
	all = e->waiting;
	e->waiting = NULL;
	e->n_waiting = 0;
	pthread_mutex_unlock(&e->lock);
	return all;
}

static void run(void *ctx)
{
	struct webhook_events *e = ctx;
	struct waiting_event *all = take_waiting(e), *w, *next;

	webhook_events_refresh(e);
	DL_FOREACH_SAFE(all, w, next) {
		pthread_mutex_lock(&e->table_lock);
		if (e->n_subscribers > 0)
			queue_event(e, w);
		pthread_mutex_unlock(&e->table_lock);
		free_event(w);
	}
	await_writes(e, 0);
}

static void finish(void *ctx)
{
	struct webhook_events *e = ctx;

	pthread_mutex_lock(&e->table_lock);
	e->is_stopped = true;
	set_wanted(e, 0);
	pthread_mutex_unlock(&e->table_lock);
	run(e);
}

struct webhook_events *webhook_events_create(struct node_host *host)
{
	struct webhook_events *e = mem_zalloc(sizeof(*e));

	e->host = host;
	pthread_mutex_init(&e->table_lock, NULL);
	pthread_mutex_init(&e->lock, NULL);
	pthread_cond_init(&e->written, NULL);
	webhook_events_refresh(e); /* before the first delivery */
	return e;
}

void webhook_events_start(struct webhook_events *e)
{
	const struct periodic_job job = { .name = "webhooks", .interval_s = RETRY_S, .run = run, .finish = finish };

	pthread_mutex_lock(&e->lock);
	scheduler_add(e->host->scheduler, job, e, &e->job);
	pthread_mutex_unlock(&e->lock);
}

void webhook_events_destroy(struct webhook_events **at)
{
	struct webhook_events *e = *at;

	*at = NULL;
	mem_free(e->subscribers);
	pthread_cond_destroy(&e->written);
	pthread_mutex_destroy(&e->lock);
	pthread_mutex_destroy(&e->table_lock);
	mem_free(e);
}
