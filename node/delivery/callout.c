#include "node/delivery/callout.h"

#include <stdio.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "mailbox/system_account.h"
#include "mailbox/users/gradual_migration.h"
#include "node/requests.h"
#include "queue/answer.h"
#include "queue/outbound/forward.h"
#include "queue/outbound/old_server.h"

#include "lib/base/banned.h"

#define QUOTED_MAX        300u /* bytes of the old server's reply */
#define REPLY_UNAVAILABLE "451 4.4.1 the recipient cannot be verified now, try again later"
#define REPLY_LOOP        "451 4.4.6 routing loop: the route to the old server leads back to this server"

struct cached_callout {
	UT_hash_handle hh;
	struct smtp_client_recipient answer; /* without its address */
	int64_t until_ms;
	uint8_t key[];
};

struct callout {
	struct task task; /* first: it is cast back */
	struct callout *prev, *next;
	struct callout *followers; /* requests that wait for this one's answer */
	struct worker *worker;
	struct callout_request request;
	struct arena arena;
	struct view route, key;
	struct smtp_client_recipient answer;
	bool has_catch_all, has_slot, is_connected, is_loop;
};

struct callouts {
	pthread_mutex_t lock;
	struct cached_callout *cache; /* oldest first */
	struct callout *running;
	struct fiber_cond disconnected;
};

/* The cache; under the lock. --------------------------------------------------------------------------------------- */

static void forget(struct callouts *all, struct cached_callout *entry)
{
	HASH_DELETE(hh, all->cache, entry);
	mem_free(entry);
}

static bool recall(struct callouts *all, struct callout *c)
{
	struct cached_callout *entry;

	HASH_FIND(hh, all->cache, c->key.at, (unsigned)c->key.len, entry);
	if (!entry)
		return false;
	if (entry->until_ms <= clock_system_steady_ms()) {
		forget(all, entry);
		return false;
	}
	c->answer = entry->answer;
	return true;
}

static void remember(struct callouts *all, const struct callout *c)
{
	struct cached_callout *entry = mem_zalloc(sizeof(*entry) + c->key.len);

	memcpy(entry->key, c->key.at, c->key.len);
	entry->answer = c->answer;
	entry->until_ms = clock_system_steady_ms() +
			  (c->answer.result == CLIENT_ACCEPTED ? CALLOUT_ACCEPTED_MS : CALLOUT_REFUSED_MS);
	HASH_ADD_KEYPTR(hh, all->cache, entry->key, (unsigned)c->key.len, entry);
	if (HASH_COUNT(all->cache) > CALLOUT_CACHE_MAX)
		forget(all, all->cache);
}

struct callouts *callouts_create(void)
{
	struct callouts *all = mem_zalloc(sizeof(*all));

	pthread_mutex_init(&all->lock, NULL);
	return all;
}

void callouts_destroy(struct callouts **at)
{
	struct callouts *all = *at;
	struct cached_callout *entry, *next;

	*at = NULL;
	if (!all)
		return;
	entry = all->cache;
	HASH_CLEAR(hh, all->cache);
	for (; entry; entry = next) {
		next = entry->hh.next;
		mem_free(entry);
	}
	pthread_mutex_destroy(&all->lock);
	mem_free(all);
}

/* Answering the session. ------------------------------------------------------------------------------------------- */

/* Keeps the old server's codes, where they are valid for RCPT. */
static const char *quote_refusal(struct callout *c)
{
	char reply[SMTP_CLIENT_TEXT_MAX];
	struct answer a;

	answer_read(view_str(c->answer.reply), &a);
	if (!view_starts(a.status, VIEW("5.")))
		a.status = VIEW("5.1.0");
	(void)snprintf(reply, sizeof(reply), "%u %.*s %.*s", a.code >= 550 && a.code <= 554 ? (unsigned)a.code : 550u,
		       VIEW_FMT(a.status), VIEW_FMT(view_head(a.text, QUOTED_MAX)));
	return arena_str(&c->arena, view_str(reply));
}

static const char *reply_of(struct callout *c)
{
	if (c->is_loop)
		return REPLY_LOOP;
	if (c->answer.result == CLIENT_NEVER)
		return c->has_catch_all && old_server_lacks_recipient(&c->answer) ? NULL : quote_refusal(c);
	return c->answer.result == CLIENT_ACCEPTED || c->request.is_submission ? NULL : REPLY_UNAVAILABLE;
}

static void finish(struct task *t)
{
	struct callout *c = (struct callout *)t;

	if (c->has_slot)
		limiter_release(c->worker->node->requests->limiters[REQUEST_CALLOUT], c->request.client);
	c->request.done(c->request.ctx, reply_of(c));
	arena_finish(&c->arena);
	mem_free(c);
}

static void post(struct callout *c)
{
	c->task.run = finish;
	runq_post(&c->worker->q, &c->task);
}

/* Calling out. ----------------------------------------------------------------------------------------------------- */

static bool is_route_busy(const struct callouts *all, struct view route)
{
	unsigned n = 0;

	for (const struct callout *c = all->running; c; c = c->next)
		n += c->is_connected && view_equal(c->route, route);
	return n >= CALLOUT_CONNECTIONS_MAX;
}

static bool await_connection(struct callouts *all, struct callout *c, int64_t deadline_ms)
{
	bool is_in_time = true;

	pthread_mutex_lock(&all->lock);
	while (is_in_time && is_route_busy(all, c->route))
		is_in_time = fiber_cond_wait(&all->disconnected, &all->lock, deadline_ms);
	c->is_connected = is_in_time;
	pthread_mutex_unlock(&all->lock);
	return is_in_time;
}

static void log_answer(const struct callout *c)
{
	const bool has_failed = c->answer.result == CLIENT_LATER;
	struct log_line line;

	log_begin(&line, has_failed ? LOG_WARN : LOG_INFO, has_failed ? "callout-failed" : "callout");
	log_view(&line, "to", c->answer.address);
	log_view(&line, "route", c->route);
	log_text(&line, "answer", c->answer.reply);
	log_end(&line);
}

/* A fiber. */
static void call_out(void *arg)
{
	struct callout *c = arg;
	struct node *n = c->worker->node;
	struct callouts *all = n->callouts;
	const int64_t deadline_ms = clock_system_steady_ms() + CALLOUT_TIMEOUT_MS;

	if (await_connection(all, c, deadline_ms))
		old_server_call_out(n->sender, c->route, deadline_ms, &c->answer);
	log_answer(c);
	c->answer.address = VIEW_NONE;
	pthread_mutex_lock(&all->lock);
	DL_DELETE(all->running, c);
	if (c->answer.result != CLIENT_LATER)
		remember(all, c);
	fiber_cond_broadcast(&all->disconnected);
	pthread_mutex_unlock(&all->lock);
	for (struct callout *follower = c->followers, *next; follower; follower = next) {
		next = follower->next;
		follower->answer = c->answer;
		post(follower);
	}
	post(c);
}

/* Under the lock.  False: `c` has its answer already. */
static bool start_or_follow(struct node *n, struct callout *c)
{
	struct callout *first = n->callouts->running;

	if (recall(n->callouts, c))
		return false;
	while (first && !view_equal(first->key, c->key))
		first = first->next;
	c->is_loop = first && view_equal_nocase(view_str(c->request.helo), view_str(n->name));
	c->has_slot = !c->is_loop &&
		      limiter_acquire(n->requests->limiters[REQUEST_CALLOUT], c->request.client, NULL) == FAIL_NONE;
	if (!c->has_slot)
		return false;
	if (first) {
		LL_PREPEND(first->followers, c);
	} else {
		DL_APPEND(n->callouts->running, c);
		fiber_start(n->requests->check_loop, call_out, c);
	}
	return true;
}

static struct callout *create(struct worker *w, const struct callout_request *request,
			      const struct directory_target *target)
{
	struct callout *c = mem_alloc(sizeof(*c));
	struct buf key;

	*c = (struct callout){ .worker = w,
			       .request = *request,
			       .answer = { .result = CLIENT_LATER, .reply = "too many callouts are in progress" },
			       .has_catch_all = target->has_catch_all };
	arena_init(&c->arena);
	buf_init(&key, SIZE_MAX);
	buf_printf(&key, "%.*s %.*s", VIEW_FMT(target->old_route), VIEW_FMT(target->address));
	c->key = arena_copy(&c->arena, buf_view(&key));
	buf_finish(&key);
	c->route = view_sub(c->key, 0, target->old_route.len);
	c->answer.address = view_from(c->key, c->route.len + 1);
	return c;
}

/* A limited node has no routes, and leaves the mail to a server. */
static struct callout *create_if_needed(struct worker *w, const struct callout_request *request)
{
	struct directory *d = node_directory(w->node);
	struct directory_target target;
	struct callout *c = NULL;
	struct arena arena;

	arena_init(&arena);
	if (migration_find_target(d, request->recipient, &arena, &target) && !forward_is_return(request->recipient) &&
	    migration_state(d, target.waiting_user) != MIGRATION_SWITCHING &&
	    directory_holds(d, &w->node->id, CLUSTER_HOME))
		c = create(w, request, &target);
	arena_finish(&arena);
	directory_unref(&d);
	return c;
}

bool callout_start(struct worker *w, const struct callout_request *request)
{
	struct callout *c = create_if_needed(w, request);
	bool waits;

	if (!c)
		return false;
	pthread_mutex_lock(&w->node->callouts->lock);
	waits = start_or_follow(w->node, c);
	pthread_mutex_unlock(&w->node->callouts->lock);
	if (!waits)
		post(c);
	return true;
}
