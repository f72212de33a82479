#include "node/push/push.h"

#include <stdlib.h>
#include <uthash.h>

#include "lib/base/clock_steady.h"
#include "lib/base/json_get.h"
#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "mailbox/system_account.h"
#include "mailbox/users/released.h"
#include "node/push/announce.h"
#include "node/push/courier.h"
#include "node/push/subscription.h"
#include "replicate/cluster/watch.h"
#include "services/credentials/session_registry.h"

#include "lib/base/banned.h"

#define SOON_MS        250      /* after a change, which batches changes; ours */
#define RETRY_MS       60000    /* after a read or the write of a logout has failed */
#define FIRST_SWEEP_MS 3600000  /* after the start */
#define SWEEP_MS       86400000 /* between two removals of expired entries */

/* An account that may have verified subscriptions.  Any thread adds one; only the watch thread removes it. */
struct subscriber {
	UT_hash_handle hh;
	uint64_t start_clock; /* of the account when the node started; CLOCK_UNKNOWN until a state has been seen */
	struct announcer announcer;
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};
#define CLOCK_UNKNOWN UINT64_MAX

/* What the last scan found in a table of client records. */
struct scanned_table {
	struct oid tree;
	struct oid *records; /* sorted */
	size_t n;
};

struct push {
	struct node *node;
	struct watch *watch;
	struct courier *courier;
	pthread_mutex_t lock;
	struct subscriber *subscribers; /* under the lock; uthash by user */
	bool has_scanned;               /* under the lock; until then, every account may have subscriptions */
	atomic_bool is_sweep_wanted;
	/* Of the watch thread: */
	struct scanned_table tables[CLIENT_TABLES];
	int64_t sweep_ms;
	bool has_unrecorded_logout; /* found by the last sweep */
};

static int64_t log_trouble(struct push *p, struct view user, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "push-delayed");
	log_view(&l, "user", user);
	log_text(&l, "error", why->text);
	log_end(&l);
	return clock_steady_ms(p->node->clock) + RETRY_MS;
}

/* Subscribers. ----------------------------------------------------------------------------------------------------- */

/* Under the lock.  Returns NULL if the user is no subscriber and `adds` is false. */
static struct subscriber *find_subscriber(struct push *p, struct view user, bool adds)
{
	struct subscriber *s;

	HASH_FIND(hh, p->subscribers, user.at, user.len, s);
	if (s || !adds)
		return s;
	s = mem_zalloc(sizeof(*s) + user.len);
	s->start_clock = p->has_scanned ? 0 : CLOCK_UNKNOWN; /* a later subscription has a start of its own */
	s->len = user.len;
	memcpy(s->user, user.at, user.len);
	HASH_ADD(hh, p->subscribers, user, s->len, s);
	return s;
}

/* Returns the subscriber, or NULL.  `h` is a state of the account; the first that anybody sees is that at the start,
 * because an account actor reports its state before it changes it. */
static struct subscriber *note_state(struct push *p, struct view user, const struct home *h)
{
	struct subscriber *s;

	pthread_mutex_lock(&p->lock);
	s = find_subscriber(p, user, !p->has_scanned);
	if (s && s->start_clock == CLOCK_UNKNOWN)
		s->start_clock = home_clock(h);
	pthread_mutex_unlock(&p->lock);
	return s;
}

static void remove_subscriber(struct push *p, struct view user)
{
	struct subscriber *s;

	pthread_mutex_lock(&p->lock);
	s = find_subscriber(p, user, false);
	if (s)
		HASH_DEL(p->subscribers, s);
	pthread_mutex_unlock(&p->lock);
	if (s)
		announcer_finish(&s->announcer);
	mem_free(s);
}

void push_note(struct push *p, struct view user, const struct home *h)
{
	if (view_equal(user, CLUSTER_HOME) || note_state(p, user, h))
		watch_user(p->watch, user);
}

/* Scanning the system account. ------------------------------------------------------------------------------------- */

struct table_scan {
	const struct scanned_table *old;
	struct buf records; /* their ids */
};

static int by_id(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct oid));
}

static bool has_changed(void *ctx, const struct table_entry *e)
{
	struct table_scan *s = ctx;

	buf_put(&s->records, view_of(&e->id, sizeof(e->id)));
	return s->old->n == 0 || !bsearch(&e->id, s->old->records, s->old->n, sizeof(e->id), by_id);
}

static void take_record(struct push *p, const struct record *clients)
{
	json_t *verified = subscriptions_verified(clients);

	session_registry_gossip(p->node->host, clients);
	if (json_object_size(verified) > 0) {
		pthread_mutex_lock(&p->lock);
		(void)find_subscriber(p, clients->name, true);
		pthread_mutex_unlock(&p->lock);
		watch_user(p->watch, clients->name);
	}
	json_decref(verified);
}

/* Reads the records that have changed or, for a sweep, all. */
static enum fail scan_table(struct push *p, const struct home *h, struct source *source, unsigned i, bool sweeps,
			    struct failure *why)
{
	const struct client_text name = client_table_name(i);
	struct scanned_table *table = &p->tables[i], next = { 0 };
	struct table_scan scan = { .old = sweeps ? &next : table };
	struct table_records changed = { 0 };
	enum fail f;

	if (!home_table_id(h, view_str(name.s), &next.tree) || (!sweeps && oid_equal(&next.tree, &table->tree)))
		return FAIL_NONE;
	buf_init(&scan.records, SIZE_MAX);
	f = home_find_entries(h, source, view_str(name.s), has_changed, &scan, &changed, why);
	for (size_t k = 0; f == FAIL_NONE && k < changed.n; k++) {
		take_record(p, changed.at[k]);
		if (sweeps && session_registry_record_ends(p->node->host, changed.at[k]))
			p->has_unrecorded_logout = true;
		else if (sweeps)
			client_record_sweep(p->node->host, changed.at[k]);
	}
	if (f == FAIL_NONE && scan.records.len > 0) {
		next.n = scan.records.len / sizeof(struct oid);
		next.records = memcpy(mem_alloc(scan.records.len), scan.records.at, scan.records.len);
		qsort(next.records, next.n, sizeof(struct oid), by_id);
		mem_free(table->records);
		*table = next;
	}
	table_records_finish(&changed);
	buf_finish(&scan.records);
	return f;
}

static int64_t scan_all(struct push *p)
{
	const bool sweeps =
		atomic_exchange(&p->is_sweep_wanted, false) || clock_steady_ms(p->node->clock) >= p->sweep_ms;
	struct home *h = NULL;
	struct source source;
	struct failure why;
	enum fail f;

	if (sweeps) {
		p->sweep_ms = clock_steady_ms(p->node->clock); /* due until it succeeds */
		p->has_unrecorded_logout = false;
	}
	source_blocking(&source, p->node->store);
	f = home_load_user(&source, CLUSTER_HOME, &h, &why);
	for (unsigned i = 0; h && f == FAIL_NONE && i < CLIENT_TABLES; i++)
		f = scan_table(p, h, &source, i, sweeps, &why);
	home_unref(&h);
	if (f != FAIL_NONE)
		return log_trouble(p, CLUSTER_HOME, &why);
	pthread_mutex_lock(&p->lock);
	p->has_scanned = true;
	pthread_mutex_unlock(&p->lock);
	if (sweeps)
		p->sweep_ms = clock_steady_ms(p->node->clock) + (p->has_unrecorded_logout ? RETRY_MS : SWEEP_MS);
	return p->sweep_ms;
}

/* Announcing. ------------------------------------------------------------------------------------------------------ */

static void send_all(struct push *p, const struct record *clients, json_t *verified, const struct announcement *a)
{
	const char *id;
	json_t *subscription;

	json_object_foreach(verified, id, subscription) {
		json_t *payload = subscription_is_valid(p->node, clients, subscription)
					  ? subscription_state_change(clients->name, subscription, a)
					  : NULL;

		if (payload)
			push_send(p, clients->name, id, subscription, payload);
	}
}

static bool is_served(struct node *n, struct view user)
{
	struct directory *d = node_directory(n);
	const bool served = account_is_served(n->store, d, &n->id, user);

	directory_unref(&d);
	return served;
}

static int64_t announce_account(struct push *p, const struct record *clients, json_t *verified)
{
	struct objstore *store = p->node->store;
	struct announcement a = { .again_ms = WATCH_NEVER };
	struct subscriber *s = NULL;
	struct home *h = NULL;
	struct source source;
	struct failure why;
	struct oid head;
	enum fail f;

	if (!is_served(p->node, clients->name) || !account_pin_shown(store, clients->name, PIN_REQUEST, &head))
		return WATCH_NEVER;
	source_blocking(&source, store);
	f = home_load(&source, &head, &h, &why);
	if (f == FAIL_NONE)
		s = note_state(p, clients->name, h);
	if (s) {
		const struct announcing account = { p->node, clients->name, h, &source, s->start_clock };

		f = announcer_claim(&s->announcer, &account, &a, &why);
	}
	home_unref(&h);
	objstore_unpin(store, &head, PIN_REQUEST);
	if (f != FAIL_NONE)
		return log_trouble(p, clients->name, &why);
	send_all(p, clients, verified, &a);
	return a.again_ms;
}

static int64_t look_at_account(struct push *p, struct view user)
{
	struct record *clients = NULL;
	int64_t again_ms = WATCH_NEVER;
	struct failure why;
	const enum fail f = client_record_read(p->node->host, user, &clients, &why);
	json_t *verified = subscriptions_verified(clients);

	if (f != FAIL_NONE && f != FAIL_REFUSED) /* a limited node has no subscriptions */
		again_ms = log_trouble(p, user, &why);
	else if (clients && json_object_size(verified) > 0)
		again_ms = announce_account(p, clients, verified);
	else
		remove_subscriber(p, user);
	json_decref(verified);
	record_unref(&clients);
	return again_ms;
}

/* A node that is shutting down has closed its links, so it could not tell the others what it has announced. */
static int64_t look(void *ctx, struct view user, void **own)
{
	struct push *p = ctx;

	(void)own;
	if (atomic_load(&p->node->draining))
		return WATCH_NEVER;
	return view_equal(user, CLUSTER_HOME) ? scan_all(p) : look_at_account(p, user);
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

struct push *push_start(struct node *n)
{
	struct push *p = mem_zalloc(sizeof(*p));

	p->node = n;
	p->courier = courier_create(n);
	p->sweep_ms = clock_steady_ms(p->node->clock) + FIRST_SWEEP_MS;
	pthread_mutex_init(&p->lock, NULL);
	p->watch = watch_start(&(struct watch_owner){
		.host = n->host, .name = "announcer", .look = look, .ctx = p, .soon_ms = SOON_MS });
	watch_user(p->watch, CLUSTER_HOME);
	return p;
}

void push_send(struct push *p, struct view user, const char *id, const json_t *subscription, json_t *payload)
{
	courier_post(p->courier, json_get_text(subscription, "origin"), user, id, payload);
}

void push_sweep_clients(struct push *p)
{
	atomic_store(&p->is_sweep_wanted, true);
	watch_user(p->watch, CLUSTER_HOME);
}

void push_status(struct push *p, struct failure *out)
{
	courier_status(p->courier, out);
}

void push_stop(struct push *p)
{
	watch_stop(p->watch);
	courier_stop(p->courier);
}

void push_destroy(struct push **at)
{
	struct push *p = *at;

	*at = NULL;
	if (!p)
		return;
	while (p->subscribers)
		remove_subscriber(p, view_of(p->subscribers->user, p->subscribers->len));
	for (unsigned i = 0; i < CLIENT_TABLES; i++)
		mem_free(p->tables[i].records);
	watch_destroy(&p->watch);
	courier_destroy(&p->courier);
	pthread_mutex_destroy(&p->lock);
	mem_free(p);
}
