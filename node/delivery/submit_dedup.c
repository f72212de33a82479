#include "node/delivery/submit_dedup.h"

#include <utlist.h>

#include "mime/field.h"
#include "queue/entry_presence.h"
#include "queue/route.h"

#include "lib/base/banned.h"

/* The submissions in progress that have a key; the first for each key. */
struct repeats {
	pthread_mutex_t lock;
	struct submit_dedup_check *open;
};

struct repeats *repeats_create(void)
{
	struct repeats *all = mem_zalloc(sizeof(*all));

	pthread_mutex_init(&all->lock, NULL);
	return all;
}

void repeats_destroy(struct repeats **at)
{
	struct repeats *all = *at;

	*at = NULL;
	if (!all)
		return;
	pthread_mutex_destroy(&all->lock);
	mem_free(all);
}

/* The key. --------------------------------------------------------------------------------------------------------- */

/* Returns the first header field with that name and a value, with its line end; or no bytes, at the message's start. */
static struct view find_field(struct view message, struct view name)
{
	struct field f;
	size_t at = 0;

	while (field_next(message, &at, &f))
		if (view_equal_nocase(f.name, name) && view_trim(f.value).len > 0)
			return f.whole;
	return view_head(message, 0);
}

/* A JMAP client that repeats its request creates the draft again, and this node then writes another Date. */
static struct view key_of(const struct smtp_delivery *d, struct arena *arena)
{
	const struct view message = view_from(view_of(d->message->at, d->message->len), d->added_len);
	const struct view date = d->jmap.len > 0 ? find_field(message, VIEW("Date")) : view_head(message, 0);
	const size_t date_at = (size_t)(date.at - message.at);
	struct oid before, after, id;
	struct buf text;

	if (find_field(message, VIEW("Message-ID")).len == 0)
		return VIEW_NONE;
	before = object_id(OBJECT_BLOB, view_head(message, date_at));
	after = object_id(OBJECT_BLOB, view_from(message, date_at + date.len));
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%s\n%s\n%.*s", oid_hex(&before).s, oid_hex(&after).s, VIEW_FMT(d->reverse_path));
	id = object_id(OBJECT_BLOB, buf_view(&text));
	buf_finish(&text);
	return arena_copy(arena, view_sub(view_str(oid_hex(&id).s), 0, QUEUE_KEY_LEN));
}

/* Lookup. ---------------------------------------------------------------------------------------------------------- */

static bool has_key(void *ctx, struct view name)
{
	const struct submit_dedup_check *r = ctx;

	return queue_id_has_key(name, r->key);
}

static bool is_local_delivery(const struct queue_recipient *q)
{
	return q->state == QUEUE_SENT &&
	       (q->answer.len == 0 || view_equal(q->route, ROUTE_LOCAL) || view_equal(q->route, QUEUE_ALIAS));
}

/* A message that failed or was canceled may be sent again.  So may one that is unreadable here, unless another server
 * has accepted it: the retry may be the last copy. */
static bool is_taken(const struct queue_recipient *q, bool is_unreadable)
{
	if (is_unreadable)
		return q->state == QUEUE_SENT && !is_local_delivery(q);
	return q->state != QUEUE_FAILED && q->state != QUEUE_DROPPED;
}

static void note_entry(struct submit_dedup_check *r, const struct record *record)
{
	struct queue_entry e;
	bool is_unreadable;

	if (!queue_entry_read(record, r->arena, &e))
		return;
	r->earlier[r->n_earlier++] = e;
	is_unreadable = queue_entry_is_unreadable(r->node->store, &e);
	for (size_t i = 0; i < r->delivery->n; i++)
		for (unsigned k = 0; k < e.n; k++) {
			if (!is_taken(&e.to[k], is_unreadable) ||
			    !view_equal_nocase(e.to[k].address, r->delivery->recipients[i].address))
				continue;
			r->is_known[i] = true;
			r->id = arena_copy(r->arena, e.id);
			if (is_local_delivery(&e.to[k]))
				r->delivered_as[i] = r->id;
		}
}

/* Finds the records with the key.  FAIL_AGAIN: the source would have to wait. */
static enum fail find(const struct submit_dedup_check *r, struct source *s, struct table_records *found)
{
	struct queue_table table = queue_table_of(r->key);
	struct home *h = NULL;
	enum fail f;

	f = home_load_user(s, r->delivery->user, &h, NULL);
	if (h)
		f = home_find_records(h, s, view_str(table.s), has_key, (void *)r, found, NULL);
	home_unref(&h);
	return f;
}

/* If the account cannot be read, the message counts as new: a duplicate is better than a loss. */
static void look(struct job *j)
{
	struct submit_dedup_check *r = (struct submit_dedup_check *)j;
	struct source s;

	source_blocking(&s, r->node->store);
	if (find(r, &s, &r->records) != FAIL_NONE)
		return;
	r->earlier = arena_alloc(r->arena, r->records.n * sizeof(r->earlier[0]));
	for (size_t i = 0; i < r->records.n; i++)
		note_entry(r, r->records.at[i]);
}

static enum fail read_now(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			  struct failure *why)
{
	return objstore_read_nowait(s->store, id, type, out, why);
}

/* True if the message is known to be new without blocking.  Nearly all are, and a job costs two thread wakeups. */
static bool is_new(const struct submit_dedup_check *r)
{
	struct source s = { .read = read_now, .store = r->node->store };
	struct table_records found = { 0 };
	bool none = find(r, &s, &found) == FAIL_NONE && found.n == 0;

	table_records_finish(&found);
	return none;
}

static void looked(struct job *j)
{
	struct submit_dedup_check *r = (struct submit_dedup_check *)j;

	r->found(r);
}

static void submit_look(struct submit_dedup_check *r)
{
	r->job = (struct job){ .work = look, .done = looked, .home = r->home };
	jobs_submit(r->node->jobs, &r->job);
}

/* Serializing duplicates. ------------------------------------------------------------------------------------------ */

static bool is_same(const struct submit_dedup_check *a, const struct submit_dedup_check *b)
{
	return view_equal(a->key, b->key) && view_equal(a->delivery->user, b->delivery->user);
}

/* Under the lock.  Returns false if `r` must wait for another submission. */
static bool is_first(struct repeats *all, struct submit_dedup_check *r)
{
	struct submit_dedup_check *o;

	DL_FOREACH(all->open, o) {
		if (!is_same(o, r))
			continue;
		r->waiting = o->waiting;
		o->waiting = r;
		return false;
	}
	DL_APPEND(all->open, r);
	return true;
}

/* Returns false if the lookup is deferred until another submission ends. */
static bool begin(struct submit_dedup_check *r)
{
	struct repeats *all = r->node->repeats;
	bool first;

	pthread_mutex_lock(&all->lock);
	r->waiting = NULL;
	first = is_first(all, r);
	pthread_mutex_unlock(&all->lock);
	return first;
}

void submit_dedup_begin(struct submit_dedup_check *r)
{
	r->is_known = arena_alloc(r->arena, r->delivery->n * sizeof(r->is_known[0]));
	r->delivered_as = arena_alloc(r->arena, r->delivery->n * sizeof(r->delivered_as[0]));
	r->key = r->delivery->lasting_id.len > 0 ? VIEW_NONE : key_of(r->delivery, r->arena);
	if (r->key.len > 0 && !begin(r))
		return;
	if (r->key.len == 0 || is_new(r))
		r->found(r);
	else
		submit_look(r);
}

void submit_dedup_end(struct submit_dedup_check *r)
{
	struct repeats *all = r->node->repeats;
	struct submit_dedup_check *waiting, *next;

	if (r->key.len == 0)
		return;
	table_records_finish(&r->records);
	pthread_mutex_lock(&all->lock);
	DL_DELETE(all->open, r);
	pthread_mutex_unlock(&all->lock);
	for (waiting = r->waiting; waiting; waiting = next) {
		next = waiting->waiting;
		if (begin(waiting))
			submit_look(waiting);
	}
}
