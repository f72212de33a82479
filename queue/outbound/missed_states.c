#include "queue/outbound/missed_states.h"

#include <pthread.h>
#include <uthash.h>
#include <utlist.h>

#include "queue/outbound/account_io.h"
#include "queue/outbound/outbox_index.h"

#include "lib/base/banned.h"

struct states {
	UT_hash_handle hh;
	struct oid at[MISSED_STATES_MAX]; /* the oldest first */
	unsigned n;
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};

struct taken {
	struct taken *next;
	struct oid state; /* the first without its copy in Outbox */
	size_t len;
	uint8_t id[] COUNTED_BY(len);
};

struct missed_states {
	pthread_mutex_t lock;
	struct states *users;
};

struct missed_states *missed_states_create(void)
{
	struct missed_states *p = mem_zalloc(sizeof(*p));

	pthread_mutex_init(&p->lock, NULL);
	return p;
}

static void remove_states(struct missed_states *p, struct states *s)
{
	HASH_DEL(p->users, s);
	mem_free(s);
}

void missed_states_destroy(struct missed_states **at)
{
	struct missed_states *p = *at;
	struct states *s, *next;

	*at = NULL;
	HASH_ITER(hh, p->users, s, next) {
		remove_states(p, s);
	}
	pthread_mutex_destroy(&p->lock);
	mem_free(p);
}

void missed_states_add(struct missed_states *p, struct view user, const struct oid *commit)
{
	struct states *s;

	pthread_mutex_lock(&p->lock);
	HASH_FIND(hh, p->users, user.at, user.len, s);
	if (!s) {
		s = mem_zalloc(sizeof(*s) + user.len);
		s->len = user.len;
		memcpy(s->user, user.at, user.len);
		HASH_ADD_KEYPTR(hh, p->users, s->user, s->len, s);
	}
	if (s->n == MISSED_STATES_MAX)
		memmove(s->at, s->at + 1, --s->n * sizeof(s->at[0]));
	s->at[s->n++] = *commit;
	pthread_mutex_unlock(&p->lock);
}

/* Moves the user's pending states to `out`, which holds MISSED_STATES_MAX, and returns their number. */
static unsigned take_states(struct missed_states *p, struct view user, struct oid *out)
{
	struct states *s;
	unsigned n = 0;

	pthread_mutex_lock(&p->lock);
	HASH_FIND(hh, p->users, user.at, user.len, s);
	if (s) {
		n = s->n;
		memcpy(out, s->at, n * sizeof(out[0]));
		remove_states(p, s);
	}
	pthread_mutex_unlock(&p->lock);
	return n;
}

/* Copies removed from Outbox. -------------------------------------------------------------------------------------- */

struct gone {
	UT_hash_handle hh;
	struct oid blob;
	unsigned state; /* the first without it */
};

struct walk {
	struct source source;
	const struct oid *states;
	unsigned state;    /* the index of the current state */
	struct home *home; /* the previous state; NULL: unknown */
	struct gone *gone;
};

static void note_gone(void *ctx, const struct message *was, const struct message *is)
{
	struct walk *w = ctx;
	struct gone *g;

	if (!was || (was->flags & FLAG_DELETED) || (is && !(is->flags & FLAG_DELETED)))
		return;
	HASH_FIND(hh, w->gone, &was->blob, sizeof(was->blob), g);
	if (g)
		return;
	g = mem_zalloc(sizeof(*g));
	g->blob = was->blob;
	g->state = w->state;
	HASH_ADD(hh, w->gone, blob, sizeof(g->blob), g);
}

static void forget_gone(struct walk *w)
{
	struct gone *g, *next;

	HASH_ITER(hh, w->gone, g, next) {
		HASH_DEL(w->gone, g);
		mem_free(g);
	}
}

/* Sets *out to NULL if there is no Outbox. */
static enum fail find_outbox(struct walk *w, struct home *h, struct mailbox **out, struct failure *why)
{
	enum fail f = home_find(h, &w->source, OUTBOX, out, why);

	if (f == FAIL_NOTFOUND)
		*out = NULL;
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail compare(struct walk *w, struct home *next, struct failure *why)
{
	struct mailbox *was, *is;
	uint64_t at = 0;
	enum fail f = find_outbox(w, w->home, &was, why);

	if (f == FAIL_NONE)
		f = find_outbox(w, next, &is, why);
	if (f != FAIL_NONE || !was || !is || oid_equal(mailbox_tree(was), mailbox_tree(is)) ||
	    !guid_equal(&mailbox_info(was)->id, &mailbox_info(is)->id))
		return f;
	return mailbox_diff(was, is, &w->source, &at, note_gone, w, why);
}

static enum fail go_to_state(struct walk *w, const struct oid *commit, struct failure *why)
{
	struct home *next = NULL;
	enum fail f = home_load(&w->source, commit, &next, why);

	if (f == FAIL_NONE && w->home)
		f = compare(w, next, why);
	home_unref(&w->home);
	w->home = next;
	return f;
}

/* Adds to seen->taken the cached entries whose Outbox copy is gone. */
static void note_taken(struct walk *w, const struct entry_cache *k, struct missed_states_user *seen)
{
	for (size_t i = 0; i < k->n; i++) {
		const struct entry_cache_item *e = &k->at[i];
		struct taken *t;
		struct gone *g;

		HASH_FIND(hh, w->gone, &e->shown, sizeof(e->shown), g);
		if (!g)
			continue;
		t = mem_zalloc(sizeof(*t) + e->len);
		t->state = w->states[g->state];
		t->len = e->len;
		memcpy(t->id, e->name, e->len);
		LL_PREPEND(seen->taken, t);
	}
}

static bool has_shown(const struct entry_cache tables[QUEUE_TABLES])
{
	for (unsigned i = 0; i < QUEUE_TABLES; i++)
		if (tables[i].has_shown)
			return true;
	return false;
}

static enum fail look_through(struct walk *w, unsigned n, const struct entry_cache tables[QUEUE_TABLES],
			      struct missed_states_user *seen, struct failure *why)
{
	enum fail f = FAIL_NONE;

	if (has_shown(tables) && !oid_is_none(&seen->newest))
		f = go_to_state(w, &seen->newest, why);
	for (; w->home && w->state < n && f == FAIL_NONE; w->state++)
		f = go_to_state(w, &w->states[w->state], why);
	for (unsigned i = 0; i < QUEUE_TABLES && w->gone; i++)
		note_taken(w, &tables[i], seen);
	forget_gone(w);
	home_unref(&w->home);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f; /* a state that is no longer kept */
}

/* Late cancellations. ---------------------------------------------------------------------------------------------- */

/* True if the outcome is final for all recipients. */
static bool put_late(const struct record *was, const struct record *is, struct arena *arena, struct buf *edits)
{
	struct queue_entry before, now;
	bool decided = true;

	/* Without `shown`, a node removed the copy; with `recalled`, the cancellation is already recorded. */
	if (!queue_entry_read(was, arena, &before) || !queue_entry_read(is, arena, &now) || !before.shown ||
	    !oid_is_none(&now.recalled))
		return true;
	for (unsigned i = 0; i < before.n && i < now.n; i++)
		if (queue_is_open(&now.to[i]))
			decided = false;
		else if (queue_is_open(&before.to[i]) && now.to[i].state == QUEUE_SENT)
			queue_put_recall(was, i, RECALL_DROPPED, edits);
	return decided;
}

/* FAIL_NOTFOUND: the message or the old state is gone. */
static enum fail note_if_late(const struct sender_node *node, struct view user, const struct taken *t, bool *decided,
			      struct failure *why)
{
	struct view id = view_of(t->id, t->len);
	struct queue_table table = queue_table_of(id);
	struct record *was = NULL, *is = NULL;
	struct home *h = NULL;
	struct source source;
	struct arena arena;
	struct buf edits;
	enum fail f;

	source_blocking(&source, node->host->store);
	arena_init(&arena);
	buf_init(&edits, 2 * RECORD_LEN_MAX);
	f = home_load(&source, &t->state, &h, why);
	if (f == FAIL_NONE)
		f = home_read_record(h, &source, view_str(table.s), id, &was, why);
	if (f == FAIL_NONE)
		f = account_io_read_record(node->host, user, view_str(table.s), id, &is, why);
	if (f == FAIL_NONE)
		*decided = put_late(was, is, &arena, &edits);
	if (edits.len > 0)
		f = account_io_change_entry(node, user, id, buf_view(&edits), why);
	buf_finish(&edits);
	arena_finish(&arena);
	record_unref(&was);
	record_unref(&is);
	home_unref(&h);
	return f;
}

static enum fail note_late(const struct sender_node *node, struct view user, struct missed_states_user *seen,
			   struct failure *why)
{
	struct taken *t, *next;

	LL_FOREACH_SAFE(seen->taken, t, next) {
		bool decided = true;
		enum fail f = note_if_late(node, user, t, &decided, why);

		if (f != FAIL_NONE && f != FAIL_NOTFOUND)
			return f;
		if (!decided)
			continue;
		LL_DELETE(seen->taken, t);
		mem_free(t);
	}
	return FAIL_NONE;
}

enum fail missed_states_scan(struct missed_states *p, const struct sender_node *node, struct view user,
			     const struct entry_cache tables[QUEUE_TABLES], struct missed_states_user *seen,
			     struct failure *why)
{
	struct oid states[MISSED_STATES_MAX];
	unsigned n = take_states(p, user, states);
	struct walk w = { .states = states };
	enum fail f;

	if (n == 0)
		return FAIL_NONE;
	source_blocking(&w.source, node->host->store);
	f = look_through(&w, n, tables, seen, why);
	seen->newest = states[n - 1];
	return f == FAIL_NONE ? note_late(node, user, seen, why) : f;
}

void missed_states_discard(struct missed_states *p, struct view user, struct missed_states_user *seen)
{
	struct oid states[MISSED_STATES_MAX];

	(void)take_states(p, user, states);
	missed_states_user_finish(seen);
	*seen = (struct missed_states_user){ 0 };
}

void missed_states_user_finish(struct missed_states_user *seen)
{
	struct taken *t, *next;

	LL_FOREACH_SAFE(seen->taken, t, next) {
		mem_free(t);
	}
	seen->taken = NULL;
}
