/* node/jobs/missing_watch.c - finds the bodies that no node has (missing_watch.h). */
#include "node/jobs/missing_watch.h"

#include <semaphore.h>
#include <uthash.h>

#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "objstore/oid_set.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/links.h"
#include "replicate/cluster/missing.h"
#include "replicate/cluster/unreceived.h"
#include "replicate/partial.h"

#include "lib/base/banned.h"

#define BATCH_MAX 256u  /* objects that are asked for at a time */
#define REASK_MS  30000 /* between inquiries after the first two; a peer may have been repaired */
#define INQUIRIES 2u    /* (W2) */

/* An incomplete account. */
struct watched {
	UT_hash_handle hh;
	uint64_t round;        /* in which it was last incomplete */
	size_t n_absent;       /* objects, at the last walk; SIZE_MAX: there was none */
	struct oid_set denied; /* by all, at the last inquiry */
	unsigned inquiries;    /* since n_absent changed, or a server was not linked */
	bool has_asked_all;    /* in these inquiries, laptops too */
	int64_t asked_ms;      /* monotonic */
	uint8_t user[];
};

/* The objects of an account that are missing. */
struct verdict {
	struct oid_set missing;
	enum missing_deniers deniers;
};

/* One batch of objects, and the members whose denials count.  The links' thread has it until `answered` is posted. */
struct inquiry {
	struct need need; /* first: it is cast back */
	struct oid ids[BATCH_MAX];
	bool came[BATCH_MAX];
	uint64_t deniers[BATCH_MAX]; /* bits: indexes into `asked` */
	struct node_id asked[PEERS_MAX];
	unsigned n_asked;
	bool asks_all; /* every member that may have the user */
	sem_t answered;
};

struct missing_watch {
	struct node *node;
	struct watched *accounts; /* uthash by user */
	uint64_t round;
	struct buf record; /* as on disk */
	bool is_failing;   /* the record could not be written */
	enum unreceived_stage first_copy;
	struct inquiry inquiry;

	/* Of the current round. */
	struct periodic *job;
	struct directory *directory;
	struct peer_status *peers;
	unsigned n_peers;
};

/* Asking the members. ---------------------------------------------------------------------------------------------- */

static bool is_linked(const struct missing_watch *w, const struct node_id *id)
{
	for (unsigned i = 0; i < w->n_peers; i++)
		if (node_id_equal(&w->peers[i].id, id))
			return w->peers[i].connected;
	return false;
}

static bool is_other_member(const struct missing_watch *w, const struct directory_node *n)
{
	return !n->left && !node_id_equal(&n->id, &w->node->id);
}

/* (W2) False: a server is not linked.  Every server counts, since a former holder may have the only copy. */
static bool choose_members(struct missing_watch *w, struct view user)
{
	struct inquiry *q = &w->inquiry;
	struct directory_node n;

	q->n_asked = 0;
	q->asks_all = true;
	for (size_t i = 0; i < directory_count(w->directory, DIRECTORY_NODES); i++) {
		if (!directory_node_at(w->directory, i, &n) || !is_other_member(w, &n) ||
		    !directory_may_have(w->directory, &n.id, user))
			continue;
		if (is_linked(w, &n.id) && q->n_asked < PEERS_MAX)
			q->asked[q->n_asked++] = n.id;
		else if (n.joining) /* it has no mail of other nodes */
			continue;
		else if (directory_node_is_server(&n))
			return false;
		else
			q->asks_all = false;
	}
	return true;
}

static void note_denial(struct need *need, const struct node_id *peer, const struct oid *id)
{
	struct inquiry *q = (struct inquiry *)need;
	unsigned member = 0;

	while (member < q->n_asked && !node_id_equal(&q->asked[member], peer))
		member++;
	for (unsigned i = 0; i < need->n && member < q->n_asked; i++)
		if (oid_equal(&q->ids[i], id))
			q->deniers[i] |= UINT64_C(1) << member;
}

static void note_answered(struct need *need)
{
	(void)sem_post(&((struct inquiry *)need)->answered);
}

/* Adds those of the batch that all members deny to `denied`.  False: an object has come. */
static bool ask_batch(struct missing_watch *w, unsigned n, struct oid_set *denied)
{
	struct inquiry *q = &w->inquiry;
	bool any_came = false;

	memset(q->came, 0, sizeof(q->came));
	memset(q->deniers, 0, sizeof(q->deniers));
	q->need = (struct need){ .ids = q->ids, .came = q->came, .n = n, .done = note_answered, .denied = note_denial };
	links_need(w->node->links, &q->need);
	while (sem_wait(&q->answered) != 0)
		continue;
	for (unsigned i = 0; i < n; i++) {
		any_came |= q->came[i];
		if (!q->came[i] && (unsigned)__builtin_popcountll(q->deniers[i]) == q->n_asked)
			(void)oid_set_add(denied, &q->ids[i], NULL);
	}
	return !any_came;
}

/* (W3) */
static bool is_promised_by_origin(const struct missing_watch *w, const struct unreadable *u)
{
	struct directory_node n;

	return u->origin.clock > 0 && directory_node_of_lane(w->directory, u->origin.lane, &n) &&
	       is_other_member(w, &n) && !is_linked(w, &n.id);
}

/* Stops at the first object that comes: replication is the better way to fetch the rest. */
static void ask_members(struct missing_watch *w, const struct unreadable_list *absent, struct oid_set *denied)
{
	for (size_t i = 0; i < absent->n && !periodic_is_stopping(w->job);) {
		unsigned n = 0;

		for (; i < absent->n && n < BATCH_MAX; i++)
			if (!is_promised_by_origin(w, &absent->at[i]))
				w->inquiry.ids[n++] = absent->at[i].object;
		if (n > 0 && !ask_batch(w, n, denied)) {
			links_resume(w->node->links);
			return;
		}
	}
}

/* Adds to the verdict what was denied both now and at the last inquiry. */
static void confirm(const struct watched *a, const struct unreadable_list *absent, const struct oid_set *denied,
		    struct verdict *v)
{
	const size_t n_before = v->missing.n;
	bool is_unanimous = a->has_asked_all;

	for (const struct unreadable *u = absent->at; u && u < absent->at + absent->n; u++)
		if (oid_set_find(denied, &u->object) && oid_set_find(&a->denied, &u->object))
			(void)oid_set_add(&v->missing, &u->object, NULL);
		else if (oid_set_find(&v->missing, &u->object))
			is_unanimous = false;
	if (is_unanimous)
		v->deniers = DENIED_BY_ALL;
	else if (v->missing.n > n_before)
		v->deniers = DENIED_BY_SERVERS;
}

static void inquire(struct missing_watch *w, struct watched *a, const struct unreadable_list *absent, struct verdict *v)
{
	const int64_t now_ms = w->node->clock->steady_ms(w->node->clock);
	struct oid_set denied;

	if (w->inquiry.asks_all && !a->has_asked_all) /* the last laptop has come, and must deny twice too */
		a->inquiries = 0;
	a->has_asked_all = w->inquiry.asks_all;
	if (a->inquiries >= INQUIRIES && now_ms - a->asked_ms < REASK_MS)
		return;
	oid_set_init(&denied, a->denied.secret);
	ask_members(w, absent, &denied);
	if (a->inquiries > 0)
		confirm(a, absent, &denied, v);
	oid_set_finish(&a->denied);
	a->denied = denied;
	a->inquiries++;
	a->asked_ms = now_ms;
}

/* One account. ----------------------------------------------------------------------------------------------------- */

static struct watched *watched_of(struct missing_watch *w, struct view user)
{
	struct watched *a;

	HASH_FIND(hh, w->accounts, user.at, user.len, a);
	if (a)
		return a;
	a = mem_zalloc(sizeof(*a) + user.len);
	memcpy(a->user, user.at, user.len);
	a->n_absent = SIZE_MAX;
	oid_set_init(&a->denied, rng_u64(w->node->rng));
	HASH_ADD_KEYPTR(hh, w->accounts, a->user, user.len, a);
	return a;
}

/* Drops the accounts that were not incomplete in that round. */
static void drop_watched(struct missing_watch *w, uint64_t round)
{
	struct watched *a, *next;

	HASH_ITER(hh, w->accounts, a, next) {
		if (a->round == round)
			continue;
		HASH_DEL(w->accounts, a);
		oid_set_finish(&a->denied);
		mem_free(a);
	}
}

/* Returns the account's line of the record, with its newline; empty if it has none.  (W4) */
static struct view read_verdict(const struct missing_watch *w, struct view user, struct verdict *v)
{
	struct view rest = buf_view(&w->record);
	struct missing_account a;
	struct oid id;

	for (struct view line = rest; missing_next(&rest, &a); line = rest) {
		if (!view_equal(a.user, user))
			continue;
		while (missing_next_id(&a.ids, &id))
			(void)oid_set_add(&v->missing, &id, NULL);
		v->deniers = a.deniers;
		return view_sub(line, 0, line.len - rest.len);
	}
	return VIEW_NONE;
}

static void keep_missing(struct unreadable_list *absent, const struct oid_set *missing)
{
	size_t n = 0;

	for (size_t i = 0; i < absent->n; i++)
		if (oid_set_find(missing, &absent->at[i].object))
			absent->at[n++] = absent->at[i];
	absent->n = n;
}

static void log_missing(struct view user, const struct unreadable_list *missing)
{
	struct log_line l;

	log_begin(&l, LOG_ERROR, "mail-missing");
	log_view(&l, "user", user);
	log_number(&l, "messages", unreadable_count_messages(missing));
	log_text(&l, "meaning", "no node has the content of these messages; posthorn status says what to do");
	log_end(&l);
}

/* Reduces `absent` to what no member has. */
static void judge(struct missing_watch *w, struct view user, bool may_ask, struct unreadable_list *absent,
		  struct verdict *v)
{
	struct watched *a = watched_of(w, user);

	if (absent->n == 0 && a->n_absent > 0)
		links_resume(w->node->links); /* a repair has brought the rest, and only a fetch removes the ref */
	if (absent->n != a->n_absent || !choose_members(w, user))
		a->inquiries = 0;
	else if (may_ask) /* (W1) */
		inquire(w, a, absent, v);
	keep_missing(absent, &v->missing);
}

static void log_failure(struct view user, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "upkeep-failed");
	log_view(&l, "user", user);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", "the search for messages that no node has did not complete; it will be retried");
	log_end(&l);
}

/* Appends the account's new line to `record`. */
static enum fail examine(struct missing_watch *w, struct view user, bool may_ask, struct verdict *v, struct buf *record,
			 struct failure *why)
{
	struct objstore *store = w->node->store;
	struct watched *a = watched_of(w, user);
	const struct oid mark = partial_mark_of(store, user);
	const bool had_verdict = v->missing.n > 0;
	const bool has_source = missing_has_source(w->directory, &w->node->id, user);
	struct unreadable_list absent;
	enum fail f = unreadable_find(store, user, false, &absent, why);
	const size_t n_absent = absent.n;

	if (f == FAIL_NONE && has_source)
		judge(w, user, may_ask, &absent, v);
	else if (f == FAIL_NONE && n_absent == 0 && a->n_absent == 0)
		f = partial_complete(store, user, &mark, why); /* without a peer, no fetch does that */
	if (f == FAIL_NONE) {
		a->n_absent = n_absent;
		missing_put(record, user, &absent, has_source ? v->deniers : DENIED_BY_ALL);
		if (absent.n > 0 && !had_verdict)
			log_missing(user, &absent);
	}
	unreadable_finish(&absent);
	return f;
}

static void visit_user(struct missing_watch *w, struct view user, bool is_receiving, struct buf *record)
{
	enum fail f = FAIL_LATER;
	struct verdict verdict = { .deniers = DENIED_BY_SERVERS };
	struct failure why;
	struct view line;

	if (!account_is_stored(w->node->store, user))
		return;
	watched_of(w, user)->round = w->round;
	oid_set_init(&verdict.missing, rng_u64(w->node->rng));
	line = read_verdict(w, user, &verdict);
	if ((line.len > 0 || !is_receiving) && !periodic_is_stopping(w->job))
		f = examine(w, user, !is_receiving, &verdict, record, &why);
	if (f != FAIL_NONE)
		buf_put(record, line);
	if (f != FAIL_NONE && f != FAIL_LATER && f != FAIL_CONFLICT) /* these two are transient */
		log_failure(user, &why);
	oid_set_finish(&verdict.missing);
}

/* The watch. ------------------------------------------------------------------------------------------------------- */

static void save(struct missing_watch *w, struct view record)
{
	struct failure why;
	const bool was_failing = w->is_failing;

	if (!was_failing && view_equal(record, buf_view(&w->record)))
		return;
	buf_clear(&w->record);
	buf_put(&w->record, record);
	w->is_failing = missing_write(w->node->host->data, record, &why) != FAIL_NONE;
	if (w->is_failing && !was_failing)
		log_say(LOG_WARN, "damage-not-recorded", "error", why.text, NULL);
}

void missing_watch_run(struct missing_watch *w, struct periodic *job, struct view users, bool is_receiving)
{
	struct buf record;

	buf_init(&record, SIZE_MAX);
	w->round++;
	unreceived_tend(w->node->host, &w->first_copy);
	if (users.len > 0) {
		w->job = job;
		w->directory = node_directory(w->node);
		w->peers = mem_array(NODES_MAX, sizeof(w->peers[0]));
		w->n_peers = links_status(w->node->links, w->peers, NODES_MAX);
		while (users.len > 0)
			visit_user(w, view_cut(&users, '\0'), is_receiving, &record);
		mem_free(w->peers);
		directory_unref(&w->directory);
	}
	drop_watched(w, w->round);
	save(w, buf_view(&record));
	buf_finish(&record);
}

struct missing_watch *missing_watch_create(struct node *n)
{
	struct missing_watch *w = mem_zalloc(sizeof(*w));

	w->node = n;
	(void)sem_init(&w->inquiry.answered, 0, 0);
	missing_read(n->host->data, &w->record);
	return w;
}

void missing_watch_destroy(struct missing_watch **w)
{
	if (!*w)
		return;
	drop_watched(*w, UINT64_MAX);
	(void)sem_destroy(&(*w)->inquiry.answered);
	buf_finish(&(*w)->record);
	mem_free(*w);
	*w = NULL;
}
