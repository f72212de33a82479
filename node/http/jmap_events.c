/* node/http/jmap_events.c - JMAP event streams (jmap_events.h).
 *
 * A stream belongs to the worker that has its connection, while the account may belong to another.  They share a locked
 * table of the users that have streams.  Only the stream's own worker writes to the client; other threads post a task
 * to it.  The states of other users' accounts depend on who looks, so the stream reads them itself, in a job. */
#include "node/http/jmap_events.h"

#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>
#include <xxhash.h>

#include "jmapd/jmapd.h"
#include "mailbox/collection.h"
#include "mailbox/directory_index.h"
#include "mailbox/table.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/grantees.h"
#include "node/http/api.h"
#include "node/http/jmap_shared_states.h"
#include "node/http/pages.h"
#include "node/http/upstreams.h"
#include "node/http/web_user.h"

#include "lib/base/banned.h"

#define STREAMS_MAX   32u  /* per user; beyond that, the oldest ends; ours */
#define PING_MIN_S    5u   /* RFC 8620 7.3: at most 30 */
#define PING_MAX_S    900u /* RFC 8620 7.3: at least 300.  Also the interval for detecting dead clients */
#define VERSION_SLOTS 4096u

/* A user with at least one stream. */
struct listened {
	UT_hash_handle hh;
	struct jmap_state state;     /* modseq 0: not known yet */
	struct jmap_stream *streams; /* the oldest first */
	unsigned n;
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};

struct jmap_events {
	struct node *node;
	pthread_mutex_t lock;
	struct listened *all; /* uthash by user */
	atomic_uint n;        /* entries in `all` */
	/* The last noted version of accounts' collections, by a hash of the user.  A collision costs a needless event.
	 */
	_Atomic uint64_t collection_versions[VERSION_SLOTS];
};

struct jmap_stream {
	struct job job; /* first: identifies the user, and later reads the shared states */
	struct task news;
	struct node *node;
	struct worker *worker;
	struct http_exchange *x;
	struct view user, person, token, cookie, last; /* `last`: the client's Last-Event-ID */
	struct arena arena;
	unsigned types, ping_s; /* 0: none requested */
	bool once;              /* ends after the first state event */
	bool has_begun;
	struct web_session login; /* the browser session; no id if the client gave a password */
	bool is_reading;          /* `job` is under way */
	struct jmap_state told;
	struct jmap_shared_states *shared_told; /* NULL: none */
	struct jmap_shared_states *shared_read; /* the result of `job` */
	ev_timer quiet;

	/* Under the lock of the table: */
	struct listened *of;         /* NULL: not in the table */
	struct oid records[2];       /* of user and person, in the directory */
	bool is_posted;              /* `news` is queued */
	bool may_have_shared;        /* the user had other accounts when they were last read, or they are being read */
	bool is_shared_stale;        /* they must be read again */
	uint64_t collection_changes; /* so far, in any account whose collections the user may read */
	bool must_end;
	bool is_gone; /* the exchange is over: `news` frees the stream */
	struct jmap_stream *prev, *next;
};

/* Sending events. -------------------------------------------------------------------------------------------------- */

static void end(struct jmap_stream *s)
{
	ev_timer_stop(s->worker->loop, &s->quiet);
	if (s->has_begun)
		http_end(s->x);
	s->has_begun = false;
}

/* Ends the stream if the client does not read (it will reconnect), or if its session has ended. */
static void say(struct jmap_stream *s, const struct buf *event)
{
	const bool is_out = s->login.id.len > 0 && web_user_session_has_ended(s->node, &s->login);

	if (!is_out && http_send(s->x, buf_view(event)))
		ev_timer_again(s->worker->loop, &s->quiet);
	else
		end(s);
}

static void on_quiet(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct jmap_stream *s = (struct jmap_stream *)((uint8_t *)t - offsetof(struct jmap_stream, quiet));
	struct buf event;

	(void)loop;
	(void)revents;
	buf_init(&event, SIZE_MAX);
	if (s->ping_s > 0)
		buf_printf(&event, "event: ping\ndata: {\"interval\":%u}\n\n", s->ping_s);
	else
		buf_puts(&event, ":\n\n"); /* a comment, as a keep-alive */
	say(s, &event);
	buf_finish(&event);
}

static void put_id(const struct jmap_state *state, const struct jmap_shared_states *shared, struct buf *out)
{
	buf_printf(out, "%llu-%llx", (unsigned long long)state->modseq, (unsigned long long)state->came);
	jmap_shared_states_put_id(shared, out);
}

/* Sends what differs between the client's states, and `now` and any newly read shared states. */
static void tell(struct jmap_stream *s, const struct jmap_state *now)
{
	json_t *change = jmap_state_change(s->user, s->types, &s->told, now);
	struct buf event;
	char *text;

	s->told = *now;
	if (!s->is_reading && s->shared_read) {
		jmap_shared_states_diff(s->shared_told, s->shared_read, s->types, &change);
		jmap_shared_states_destroy(&s->shared_told);
		s->shared_told = s->shared_read;
		s->shared_read = NULL;
	}
	if (!change)
		return;
	text = json_dumps(change, JSON_COMPACT);
	buf_init(&event, SIZE_MAX);
	buf_puts(&event, "event: state\nid: ");
	put_id(now, s->shared_told, &event);
	buf_printf(&event, "\ndata: %s\n\n", text);
	say(s, &event);
	if (s->once)
		end(s);
	buf_finish(&event);
	free(text);
	json_decref(change);
}

/* Notifications. --------------------------------------------------------------------------------------------------- */

/* Under the lock. */
static void wake(struct jmap_stream *s)
{
	if (s->is_posted)
		return;
	s->is_posted = true;
	runq_post(&s->worker->q, &s->news);
}

/* Under the lock. */
static void wake_for_shared(struct jmap_stream *s)
{
	s->is_shared_stale = true;
	wake(s);
}

/* The exchange, and so the stream, lasts until `done` calls page_release. */
static void submit_job(struct jmap_stream *s, void (*work)(struct job *j), void (*done)(struct job *j))
{
	s->job.work = work;
	s->job.done = done;
	s->job.home = &s->worker->q;
	s->is_reading = true;
	page_hold(s->x);
	jobs_submit(s->node->jobs, &s->job);
}

static void read_shared(struct job *j)
{
	struct jmap_stream *s = (struct jmap_stream *)j;

	s->shared_read = jmap_shared_states_create(s->node, s->user, s->person, s->shared_told);
}

/* Catches up with the notifications that came during the job. */
static void finish_reading(struct jmap_stream *s)
{
	pthread_mutex_lock(&s->node->jmap_events->lock);
	s->may_have_shared = !jmap_shared_states_are_empty(s->shared_told);
	if (s->is_shared_stale)
		wake(s);
	pthread_mutex_unlock(&s->node->jmap_events->lock);
}

static void on_shared_read(struct job *j)
{
	struct jmap_stream *s = (struct jmap_stream *)j;

	s->is_reading = false;
	if (s->has_begun && !http_is_gone(s->x)) {
		tell(s, &s->told);
		finish_reading(s);
	}
	page_release(s->node, s->x);
}

static void free_stream(struct jmap_stream *s)
{
	jmap_shared_states_destroy(&s->shared_told);
	jmap_shared_states_destroy(&s->shared_read);
	arena_finish(&s->arena);
	mem_free(s);
}

static void hear(struct task *t)
{
	struct jmap_stream *s = (struct jmap_stream *)((uint8_t *)t - offsetof(struct jmap_stream, news));
	struct jmap_events *e = s->node->jmap_events;
	bool must_end, must_read;
	struct jmap_state now;

	pthread_mutex_lock(&e->lock);
	s->is_posted = false;
	must_end = s->must_end;
	must_read = s->is_shared_stale && !s->is_reading;
	s->is_shared_stale &= !must_read;
	s->may_have_shared |= must_read;
	now = s->of ? s->of->state : s->told;
	now.collections = s->collection_changes;
	pthread_mutex_unlock(&e->lock);
	if (s->is_gone) {
		free_stream(s);
	} else if (must_end) {
		end(s);
	} else if (s->has_begun) {
		if (must_read)
			submit_job(s, read_shared, on_shared_read);
		tell(s, &now);
	}
}

void jmap_events_note_shares(struct node *n, struct view user)
{
	struct jmap_events *e = n->jmap_events;
	struct jmap_stream *s;
	struct listened *l;

	if (atomic_load(&e->n) == 0)
		return;
	pthread_mutex_lock(&e->lock);
	HASH_FIND(hh, e->all, user.at, user.len, l);
	if (l)
		DL_FOREACH(l->streams, s)
			wake_for_shared(s);
	pthread_mutex_unlock(&e->lock);
}

static void notify_delegates(struct node *n, struct view user)
{
	struct directory *dir = node_directory(n);
	struct directory_user known;
	struct delegate delegate;

	if (directory_user(dir, user, &known))
		for (size_t at = 0; delegate_next(dir, known.record, &at, &delegate);)
			jmap_events_note_shares(n, delegate.name);
	directory_unref(&dir);
}

/* `who`: a user, @DOMAIN, or empty for everybody. */
static void wake_for_collections(struct jmap_events *e, const struct directory *dir, struct view who)
{
	const bool is_one = who.len > 0 && who.at[0] != '@';
	struct listened *l;
	struct jmap_stream *s;

	pthread_mutex_lock(&e->lock);
	l = e->all;
	if (is_one)
		HASH_FIND(hh, e->all, who.at, who.len, l);
	for (; l; l = is_one ? NULL : l->hh.next) {
		const struct view address = who.len > 0 ? directory_address(dir, view_of(l->user, l->len)) : who;

		if (!is_one && !view_equal(view_from(address, view_find(address, 0, '@')), who))
			continue;
		DL_FOREACH(l->streams, s)
			if (s->types & JMAP_PUSH_COLLECTIONS) {
				s->collection_changes++;
				wake(s);
			}
	}
	pthread_mutex_unlock(&e->lock);
}

struct collection_news {
	struct jmap_events *events;
	struct directory *directory;
};

static void wake_grantee(void *collection_news, const struct acl_grant *grant)
{
	const struct collection_news *news = collection_news;
	struct directory_targets members;
	struct arena arena;

	if (!grant->is_on_collection)
		return;
	wake_for_collections(news->events, news->directory, grant->who);
	arena_init(&arena);
	members = grantee_members(news->directory, grant, &arena);
	for (unsigned i = 0; i < members.n; i++)
		if (members.at[i].user.len > 0)
			wake_for_collections(news->events, news->directory, members.at[i].user);
	arena_finish(&arena);
}

static void note_collections(struct jmap_events *e, struct view user, const struct home *h)
{
	const uint64_t hash = XXH3_64bits(user.at, user.len);
	struct collection_news news = { e };
	struct oid properties = { 0 };
	struct directory_user known;
	struct delegate delegate;
	uint64_t version = home_collections_version(h);

	if (!home_table_id(h, COLLECTIONS_TABLE, &properties) && version == 0)
		return;
	version = XXH3_64bits_withSeed(properties.at, OID_LEN, version ^ hash);
	if (atomic_exchange(&e->collection_versions[hash % VERSION_SLOTS], version) == version)
		return;
	news.directory = node_directory(e->node);
	wake_for_collections(e, news.directory, user);
	acl_each_grant(h, wake_grantee, &news);
	if (directory_user(news.directory, user, &known))
		for (size_t at = 0; delegate_next(news.directory, known.record, &at, &delegate);)
			wake_for_collections(e, news.directory, delegate.name);
	directory_unref(&news.directory);
}

void jmap_events_note_grants(struct jmap_events *e)
{
	wake_for_collections(e, NULL, VIEW(""));
}

void jmap_events_note(struct jmap_events *e, struct view user, struct home *h, struct source *source)
{
	struct jmap_stream *s;
	struct jmap_state now;
	struct listened *l;
	struct failure why;

	if (atomic_load(&e->n) == 0)
		return;
	notify_delegates(e->node, user);
	note_collections(e, user, h);
	pthread_mutex_lock(&e->lock);
	HASH_FIND(hh, e->all, user.at, user.len, l);
	pthread_mutex_unlock(&e->lock);
	if (!l || jmap_state_read(h, source, &now, &why) != FAIL_NONE)
		return;
	pthread_mutex_lock(&e->lock);
	HASH_FIND(hh, e->all, user.at, user.len, l); /* the streams may have ended meanwhile */
	if (l) {
		l->state = now;
		DL_FOREACH(l->streams, s)
			wake(s);
	}
	pthread_mutex_unlock(&e->lock);
}

/* Returns the id of the user's directory record; zeros if there is no such user. */
static struct oid record_of(const struct directory *dir, struct view name)
{
	struct directory_user known;

	return directory_user(dir, name, &known) ? known.record->blob : (struct oid){ 0 };
}

void jmap_events_check(struct jmap_events *e, const struct directory *dir)
{
	struct listened *l, *next;
	struct jmap_stream *s;

	pthread_mutex_lock(&e->lock);
	HASH_ITER(hh, e->all, l, next)
		DL_FOREACH(l->streams, s) {
			const struct oid user = record_of(dir, s->user), person = record_of(dir, s->person);

			if (s->may_have_shared || directory_next_user_with_delegate(dir, s->user, &(size_t){ 0 }))
				wake_for_shared(s);
			if (oid_equal(&user, &s->records[0]) && oid_equal(&person, &s->records[1]) &&
			    !upstream_is_needed(e->node, s->user))
				continue;
			s->must_end = true;
			wake(s);
		}
	pthread_mutex_unlock(&e->lock);
}

void jmap_events_drain(struct jmap_events *e, const struct worker *w)
{
	struct listened *l, *next;
	struct jmap_stream *s;

	pthread_mutex_lock(&e->lock);
	HASH_ITER(hh, e->all, l, next)
		DL_FOREACH(l->streams, s)
			if (s->worker == w)
				end(s);
	pthread_mutex_unlock(&e->lock);
}

/* Starting a stream. ----------------------------------------------------------------------------------------------- */

static bool find_user(struct jmap_stream *s)
{
	struct web_user user;

	if (s->user.len > 0)
		return true;
	if (!web_user_find_by_token(s->node, s->token, s->cookie, &user))
		return false;
	s->user = s->person = arena_copy(&s->arena, user.session.user);
	s->login.id = arena_copy(&s->arena, user.session.id);
	s->login.until_s = user.session.until_s;
	web_user_finish(&user);
	return true;
}

/* Adds the stream to the table, so that later notifications wake it. */
static void enter(struct jmap_stream *s)
{
	struct jmap_events *e = s->node->jmap_events;
	struct directory *dir;
	struct listened *l;

	pthread_mutex_lock(&e->lock);
	dir = node_directory(s->node);
	s->records[0] = record_of(dir, s->user);
	s->records[1] = record_of(dir, s->person);
	directory_unref(&dir);
	HASH_FIND(hh, e->all, s->user.at, s->user.len, l);
	if (!l) {
		l = mem_zalloc(sizeof(*l) + s->user.len);
		l->len = s->user.len;
		memcpy(l->user, s->user.at, s->user.len);
		HASH_ADD(hh, e->all, user, l->len, l);
		atomic_fetch_add(&e->n, 1);
	}
	if (l->n >= STREAMS_MAX) {
		struct jmap_stream *old = l->streams;

		while (old->next && old->must_end)
			old = old->next;
		old->must_end = true;
		wake(old);
	}
	DL_APPEND(l->streams, s);
	l->n++;
	s->of = l;
	s->must_end = upstream_is_needed(s->node, s->user);
	s->may_have_shared = true;
	pthread_mutex_unlock(&e->lock);
}

/* For a user without mail, the state stays zero. */
static void read_state(struct jmap_stream *s)
{
	struct jmap_events *e = s->node->jmap_events;
	const struct jmap_state now = jmap_read_account_state(s->node->store, s->user, NULL);

	pthread_mutex_lock(&e->lock);
	if (s->of->state.modseq == 0) /* else a notification has set a newer state */
		s->of->state = now;
	pthread_mutex_unlock(&e->lock);
}

static void prepare(struct job *j)
{
	struct jmap_stream *s = (struct jmap_stream *)j;

	if (!find_user(s))
		return;
	enter(s);
	read_state(s);
	read_shared(j);
}

/* A client with a Last-Event-ID gets an event if it has missed a change.  Other clients get the current state or, with
 * closeafter=state, the next change. */
static void begin(struct jmap_stream *s)
{
	struct jmap_state now;
	struct buf id;
	bool must_end;

	pthread_mutex_lock(&s->node->jmap_events->lock);
	now = s->of->state;
	now.collections = s->collection_changes;
	must_end = s->must_end; /* set since enter() */
	pthread_mutex_unlock(&s->node->jmap_events->lock);
	http_set_field(s->x, "X-Accel-Buffering", VIEW("no")); /* nginx would buffer the events */
	http_begin(s->x, 200, "text/event-stream", HTTP_UNKNOWN);
	s->has_begun = true;
	ev_timer_init(&s->quiet, on_quiet, 0, s->ping_s ? s->ping_s : PING_MAX_S);
	ev_timer_again(s->worker->loop, &s->quiet);
	buf_init(&id, SIZE_MAX);
	put_id(&now, s->shared_read, &id);
	if (s->last.len > 0 ? view_equal(s->last, buf_view(&id)) : s->once) {
		s->told = now;
		s->shared_told = s->shared_read;
		s->shared_read = NULL;
	}
	tell(s, &now);
	if (must_end)
		end(s);
	finish_reading(s);
	buf_finish(&id);
}

static void prepared(struct job *j)
{
	struct jmap_stream *s = (struct jmap_stream *)j;
	struct http_exchange *x = s->x;

	s->is_reading = false;
	if (http_is_gone(x))
		; /* the client has disconnected */
	else if (!s->of)
		http_answer_text(x, 401, "Log in first.");
	else if (s->worker->draining)
		http_answer_text(x, 503, "This node is shutting down; try again in a moment.");
	else
		begin(s);
	page_release(s->node, s->x);
}

/* False: the query is invalid, and an error response was sent. */
static bool read_query(struct jmap_stream *s)
{
	const struct view types = api_query_param(s->x, "types", &s->arena);
	const struct view close = api_query_param(s->x, "closeafter", &s->arena);
	const struct view ping = api_query_param(s->x, "ping", &s->arena);
	uint64_t seconds = 0;

	if ((close.len > 0 && !view_equal(close, VIEW("state")) && !view_equal(close, VIEW("no"))) ||
	    (ping.len > 0 && !view_decimal(ping, UINT32_MAX, &seconds))) {
		http_answer_text(s->x, 400, "closeafter must be \"state\" or \"no\", and ping a number of seconds.");
		return false;
	}
	s->types = jmap_push_types(types.len > 0 ? types : VIEW("*"));
	s->once = view_equal(close, VIEW("state"));
	if (seconds > 0)
		s->ping_s = seconds < PING_MIN_S ? PING_MIN_S : seconds > PING_MAX_S ? PING_MAX_S : (unsigned)seconds;
	return true;
}

struct jmap_stream *jmap_stream_create(struct http_exchange *x, struct view user, struct view person, struct view token,
				       struct view cookie)
{
	struct worker *w = page_worker(x);
	struct jmap_stream *s = mem_zalloc(sizeof(*s));

	*s = (struct jmap_stream){ .news = { .run = hear },
				   .node = w->node,
				   .worker = w,
				   .x = x,
				   .user = user,
				   .person = person,
				   .token = token,
				   .cookie = cookie,
				   .last = http_field(x, "last-event-id") };
	arena_init(&s->arena);
	if (read_query(s))
		submit_job(s, prepare, prepared);
	return s;
}

void jmap_stream_destroy(struct jmap_stream **at)
{
	struct jmap_stream *s = *at;
	struct jmap_events *e;
	struct listened *l;
	bool is_posted;

	*at = NULL;
	if (!s)
		return;
	e = s->node->jmap_events;
	ev_timer_stop(s->worker->loop, &s->quiet);
	pthread_mutex_lock(&e->lock);
	l = s->of;
	if (l) {
		DL_DELETE(l->streams, s);
		if (--l->n == 0) {
			HASH_DEL(e->all, l);
			atomic_fetch_sub(&e->n, 1);
			mem_free(l);
		}
	}
	s->of = NULL;
	s->is_gone = true;
	is_posted = s->is_posted;
	pthread_mutex_unlock(&e->lock);
	if (!is_posted)
		free_stream(s);
}

/* The table. ------------------------------------------------------------------------------------------------------- */

struct jmap_events *jmap_events_create(struct node *n)
{
	struct jmap_events *e = mem_zalloc(sizeof(*e));

	e->node = n;
	pthread_mutex_init(&e->lock, NULL);
	return e;
}

void jmap_events_destroy(struct jmap_events **at)
{
	struct jmap_events *e = *at;

	*at = NULL;
	if (!e)
		return;
	pthread_mutex_destroy(&e->lock);
	mem_free(e);
}
