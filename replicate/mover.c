/* replicate/mover.c - the mover's list of accounts, and its rounds (mover.h).
 *
 * One of two things is under way at a time.  A *scan* finds the accounts that a new directory concerns.  A *round*
 * takes those that are due through these steps: announce (M4), examine, query, conclude, visit their workers. */
#include <assert.h>

#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "replicate/mover_state.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define RETRY_MIN_MS 200 /* an account is looked at again after a quarter of its wait, but within these bounds */
#define RETRY_MAX_MS 15000
#define SKIPS_MAX    4096u /* entries that are not due, passed over for one round */

/* How long an obstacle lasts before mover_status reports it. */
#define MISSING_MS 2000
#define STALLED_MS (5 * 60 * 1000)
#define COPYING_MS (24 * 3600 * 1000)

struct mover {
	struct exchange *exchange;
	mover_change_fn *change;
	void *ctx;
	struct directory *newest, *scanned; /* references */
	bool is_active;                     /* placement has been in use since the start */
	bool has_scanned;
	bool is_busy;
	atomic_bool is_leaving;
	struct job job;
	struct directory *scanning;  /* a reference; while set, the job owns `entries` */
	struct mover_entry *entries; /* by name, in the order of their turns */
	struct backlog strays;       /* accounts to be added to them */
	size_t drain_blockers;       /* entries with blocks_drain */
	int64_t link_ms;             /* when a link last came up: entries that waited then are due */
	int64_t drain_due_ms;
	struct mover_round *round;
	unsigned visits;                       /* that have not ended */
	void (*after_visits)(struct mover *m); /* the round's next step */
	pthread_mutex_t lock;                  /* for `status` */
	struct {
		struct failure stalled, missing;
	} status;
	const struct mover_entry *stalled, *missing; /* whom `status` is about */
};

static int64_t now_ms(const struct mover *m)
{
	return peers_now_ms(m->exchange->peers);
}

static struct mover *mover_of_job(struct job *j)
{
	return (struct mover *)((uint8_t *)j - offsetof(struct mover, job));
}

static void submit(struct mover *m, void (*work)(struct job *j), void (*done)(struct job *j))
{
	m->job = (struct job){ .work = work, .done = done, .home = m->exchange->links };
	jobs_submit(m->exchange->peers->o.jobs, &m->job);
}

static void begin_work(struct mover *m)
{
	m->is_busy = true;
	m->exchange->peers->jobs++;
}

static void end_work(struct mover *m)
{
	m->is_busy = false;
	m->exchange->peers->jobs--;
	mover_tick(m);
}

/* Entries. --------------------------------------------------------------------------------------------------------- */

static void set_blocks_drain(struct mover *m, struct mover_entry *e, bool blocks)
{
	m->drain_blockers += (size_t)blocks - (size_t)e->blocks_drain;
	e->blocks_drain = blocks;
}

/* Makes the account due now. */
static struct mover_entry *add_entry(struct mover *m, struct view user)
{
	struct mover_entry *e;

	HASH_FIND(hh, m->entries, user.at, user.len, e);
	if (!e) {
		e = mem_zalloc(sizeof(*e) + user.len + 1);
		memcpy(e->user, user.at, user.len);
		HASH_ADD(hh, m->entries, user, user.len, e);
	}
	e->since_ms = e->due_ms = now_ms(m);
	e->goal_ms = 0;
	set_blocks_drain(m, e, true);
	return e;
}

static void remove_entry(struct mover *m, struct mover_entry *e)
{
	set_blocks_drain(m, e, false);
	HASH_DEL(m->entries, e);
	account_copy_finish(&e->goal);
	mem_free(e);
}

static void add_strays(struct mover *m)
{
	while (backlog_count(&m->strays) > 0) {
		const struct mover_entry *e = add_entry(m, backlog_oldest(&m->strays));
		struct replica_message *head = backlog_take(&m->strays, view_str(e->user));

		replica_message_destroy(&head);
	}
}

/* Scans. ----------------------------------------------------------------------------------------------------------- */

/* At the start nothing needs to be announced, since each link compares all heads. */
static void add_changed(void *mover, struct view user)
{
	struct mover *m = mover;

	add_entry(m, user)->must_announce |= m->scanning != m->scanned;
}

static void add_ref(void *mover, const char *ref, const struct oid *id)
{
	struct buf user;

	(void)id;
	buf_init(&user, USER_NAME_MAX);
	if (account_of_ref(ref, &user) && user.len > 0)
		add_changed(mover, buf_view(&user));
	buf_finish(&user);
}

static void scan(struct job *j)
{
	struct mover *m = mover_of_job(j);
	struct objstore *store = m->exchange->peers->o.store;

	if (m->has_scanned && placement_each_change(m->scanned, m->scanning, add_changed, m))
		return;
	objstore_each_ref(store, OBJSTORE_MAIL, add_ref, m);
	objstore_each_ref(store, OBJSTORE_PARTIAL, add_ref, m);
	objstore_each_ref(store, RELEASED_PREFIX, add_ref, m);
	for (size_t i = 0; i < directory_count(m->scanning, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(m->scanning, DIRECTORY_USERS, i)->name;

		if (directory_holds(m->scanning, &m->exchange->me, user))
			add_changed(m, user);
	}
}

static void end_scan(struct job *j)
{
	struct mover *m = mover_of_job(j);

	directory_unref(&m->scanned);
	m->scanned = m->scanning;
	m->scanning = NULL;
	m->has_scanned = true;
	end_work(m);
}

/* The end of a round. ---------------------------------------------------------------------------------------------- */

/* Keeps one finding about the same entry for as long as it lasts. */
static void note_finding(struct mover *m, const struct mover_item *item, bool applies, const struct mover_entry **about,
			 struct failure *finding)
{
	if (*about ? *about != item->entry : !applies)
		return;
	*about = applies ? item->entry : NULL;
	pthread_mutex_lock(&m->lock);
	finding->class = FAIL_NONE;
	if (applies)
		(void)fail_with(finding, FAIL_LATER, "%s: %s", item->entry->user, item->obstacle.text);
	pthread_mutex_unlock(&m->lock);
}

static void note_obstacle(struct mover *m, const struct mover_item *item, int64_t now)
{
	const enum fail class = item->duty == DUTY_NONE ? FAIL_NONE : item->obstacle.class;
	struct mover_entry *e = item->entry;
	bool is_stalled;

	if (class == FAIL_NONE || class == FAIL_AGAIN)
		e->blocked_ms = 0;
	else if (e->blocked_ms == 0)
		e->blocked_ms = now;
	is_stalled = e->blocked_ms ? class != FAIL_NOTFOUND && now - e->blocked_ms >= STALLED_MS
				   : class == FAIL_AGAIN && now - e->since_ms >= COPYING_MS;
	note_finding(m, item, is_stalled, &m->stalled, &m->status.stalled);
	note_finding(m, item, class == FAIL_NOTFOUND && now - e->blocked_ms >= MISSING_MS, &m->missing,
		     &m->status.missing);
}

static void end_item(struct mover *m, struct mover_item *item, int64_t now)
{
	struct mover_entry *e = item->entry;
	const int64_t pause_ms = (now - (e->since_ms > m->link_ms ? e->since_ms : m->link_ms)) / 4;

	note_obstacle(m, item, now);
	for (unsigned i = 0; item->copies && i < m->round->query.n; i++)
		account_copy_finish(&item->copies[i]);
	mem_free(item->copies);
	account_copy_finish(&item->own);
	e->looked_ms = m->round->now_ms;
	e->due_ms = now + (pause_ms < RETRY_MIN_MS ? RETRY_MIN_MS : pause_ms > RETRY_MAX_MS ? RETRY_MAX_MS : pause_ms);
	set_blocks_drain(m, e, item->own.role == PLACEMENT_HOLDER && item->own.condition != COPY_ABSENT);
	if (item->duty == DUTY_NONE)
		remove_entry(m, e);
}

static void end_round(struct mover *m)
{
	struct mover_round *r = m->round;

	for (unsigned i = 0; i < r->n; i++)
		end_item(m, &r->items[i], now_ms(m));
	for (unsigned i = 0; i < r->query.n; i++)
		buf_finish(&r->answers[i].body);
	if (r->loses_lane && !m->exchange->membership->parted)
		membership_lane_lost(m->exchange->membership, r->me.lane);
	buf_finish(&r->request);
	directory_unref(&r->directory);
	mem_free(r);
	m->round = NULL;
	end_work(m);
}

/* Rounds. ---------------------------------------------------------------------------------------------------------- */

void mover_visited(struct mover *m)
{
	if (--m->visits == 0)
		m->after_visits(m);
}

/* Once the links are closed, the workers may have ended. */
static void visit_workers(struct mover *m, void (*then)(struct mover *m))
{
	m->after_visits = then;
	m->visits = 1;
	for (const struct mover_item *item = m->round->items; item < m->round->items + m->round->n; item++) {
		if ((item->announcement == ANNOUNCE_NOTHING && !item->loads) || m->exchange->membership->parted)
			continue;
		m->visits++;
		exchange_visit(m->exchange, item);
	}
	mover_visited(m);
}

static void conclude(struct job *j)
{
	struct mover *m = mover_of_job(j);
	struct mover_round *r = m->round;
	struct directory_op op = { .kind = DIRECTORY_PLACE, .edits = r->edits };
	struct failure why;

	mover_conclude(r);
	op.n_edits = r->n_edits;
	if (op.n_edits == 0)
		return;
	if (m->change(m->ctx, &op, &why) != FAIL_NONE) {
		for (unsigned i = 0; i < r->n; i++)
			(void)fail_with(&r->items[i].obstacle, FAIL_LATER, "%s", why.text);
		return;
	}
	for (unsigned i = 0; i < r->n_edits; i++) {
		struct log_line line;

		log_begin(&line, LOG_INFO, r->edits[i].action == PLACE_COMPLETE ? "user-moved" : "holder-replaced");
		log_view(&line, "user", r->edits[i].user);
		log_end(&line);
	}
}

static void concluded(struct job *j)
{
	visit_workers(mover_of_job(j), end_round);
}

static void answered(struct peer_query *q)
{
	struct mover *m = ((struct mover_round *)((uint8_t *)q - offsetof(struct mover_round, query)))->mover;

	if (m->exchange->membership->parted)
		end_round(m);
	else
		submit(m, conclude, concluded);
}

static void examine(struct job *j)
{
	mover_examine(mover_of_job(j)->round);
}

static void examined(struct job *j)
{
	struct mover *m = mover_of_job(j);

	m->round->query.request = buf_view(&m->round->request);
	peers_query(m->exchange->peers, &m->round->query);
}

static void announced(struct mover *m)
{
	for (unsigned i = 0; i < m->round->n; i++)
		m->round->items[i].announcement = ANNOUNCE_NOTHING;
	submit(m, examine, examined);
}

static void add_item(struct mover *m, struct mover_entry *e)
{
	struct mover_item *item = &m->round->items[m->round->n++];

	item->entry = e;
	item->user = view_str(e->user);
	item->is_being_fetched = resume_is_coming(m->exchange->peers, item->user);
	if (e->must_announce)
		item->announcement =
			directory_holds(m->scanned, &m->exchange->me, item->user) ? ANNOUNCE_AND_ASK : ANNOUNCE_HEAD;
	e->must_announce = false;
}

static struct mover_round *create_round(struct mover *m, const struct directory_node *me)
{
	struct mover_round *r = mem_zalloc(sizeof(*r));
	struct peers *p = m->exchange->peers;

	r->mover = m;
	r->store = p->o.store;
	r->directory = directory_ref(m->scanned);
	r->me = *me;
	r->now_ms = now_ms(m);
	r->may_change = standing_check(&m->exchange->membership->standing, NULL) == FAIL_NONE;
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (p->slots[slot])
			r->linked[r->n_linked++] = p->slots[slot]->id;
	buf_init(&r->request, QUERY_REQUEST_MAX);
	r->query = (struct peer_query){ .kind = COPIES_QUERY, .answers = r->answers, .done = answered };
	return r;
}

/* Entries take turns by moving to the end of the list.  False: none is due. */
static bool begin_round(struct mover *m, const struct directory_node *me)
{
	const int64_t now = now_ms(m);
	unsigned left = HASH_COUNT(m->entries) < SKIPS_MAX ? HASH_COUNT(m->entries) : SKIPS_MAX;

	for (; left > 0 && !(m->round && m->round->n == COPIES_USERS_MAX); left--) {
		struct mover_entry *e = m->entries;

		HASH_DEL(m->entries, e);
		HASH_ADD(hh, m->entries, user, strlen(e->user), e);
		if (now < e->due_ms && e->looked_ms >= m->link_ms)
			continue;
		if (!m->round)
			m->round = create_round(m, me);
		add_item(m, e);
	}
	if (!m->round)
		return false;
	begin_work(m);
	visit_workers(m, announced);
	return true;
}

/* Draining. -------------------------------------------------------------------------------------------------------- */

static void complete_drain(struct job *j)
{
	struct mover *m = mover_of_job(j);
	struct directory_op op = { .kind = DIRECTORY_NODE_DRAIN, .id = m->exchange->me, .drain = DRAIN_DONE };
	struct failure why;

	if (m->change(m->ctx, &op, &why) == FAIL_NONE)
		log_say(LOG_INFO, "node-drained", "meaning", "other servers serve all users of this node", NULL);
	else
		log_say(LOG_WARN, "node-not-drained", "error", why.text, NULL);
}

static void end_drain(struct job *j)
{
	end_work(mover_of_job(j));
}

static bool is_drained(const struct mover *m, const struct directory_node *me)
{
	return placement_drain(me) == DRAIN_STARTED && m->drain_blockers == 0 && now_ms(m) >= m->drain_due_ms &&
	       standing_check(&m->exchange->membership->standing, NULL) == FAIL_NONE;
}

/* Events. ---------------------------------------------------------------------------------------------------------- */

/* A directory that keeps changing must not keep rounds from running, so a round may follow each scan. */
void mover_tick(struct mover *m)
{
	const bool was_scan = m->job.work == scan;
	struct directory_node me;
	bool is_member;

	if (!m->is_active || m->is_busy || m->exchange->membership->parted)
		return;
	is_member = directory_node(m->scanned, &m->exchange->me, &me) && !me.left;
	add_strays(m);
	if (is_member && m->has_scanned && (was_scan || m->scanned == m->newest) && begin_round(m, &me))
		return;
	if (!m->has_scanned || m->scanned != m->newest) {
		m->scanning = directory_ref(m->newest);
		begin_work(m);
		submit(m, scan, end_scan);
	} else if (is_member && is_drained(m, &me)) {
		m->drain_due_ms = now_ms(m) + RETRY_MAX_MS;
		begin_work(m);
		submit(m, complete_drain, end_drain);
	}
}

/* Names the placement that the account is to have, which stays the same from the start of a move or drain to its end.
 */
static struct oid occasion_of(const struct directory *d, struct view user)
{
	struct directory_user record;
	struct directory_node n;
	struct oid occasion;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	if (directory_user(d, user, &record)) {
		const struct placement_list goal = placement_goal(record.record);

		buf_put(&text, view_of(goal.at, goal.n * sizeof(goal.at[0])));
	}
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		buf_putc(&text, directory_node_at(d, i, &n) && placement_accepts(&n));
	occasion = object_id(OBJECT_BLOB, buf_view(&text));
	buf_finish(&text);
	return occasion;
}

static bool find_ended_occasion(void *directories, struct view user, struct oid *ended)
{
	struct directory **d = directories;
	const struct oid next = occasion_of(d[1], user);

	*ended = occasion_of(d[0], user);
	return !oid_equal(ended, &next);
}

void mover_note_directory(struct mover *m, struct directory *d)
{
	if (!m)
		return;
	if (m->is_active)
		verifier_end_occasions(m->exchange->peers->verifier, find_ended_occasion,
				       (struct directory *[]){ m->newest, d });
	directory_unref(&m->newest);
	m->newest = directory_ref(d);
	m->drain_due_ms = 0;
	m->is_active = m->is_active || placement_is_used(d);
	if (!m->is_active) {
		directory_unref(&m->scanned);
		m->scanned = directory_ref(d);
	}
	mover_tick(m);
}

void mover_note_link(struct mover *m)
{
	if (m)
		m->link_ms = now_ms(m);
}

void mover_note_stray(struct mover *m, struct view user)
{
	if (m)
		(void)backlog_put(&m->strays, user, &(struct replica_message){ 0 });
}

void mover_note_leaving(struct mover *m, bool is_leaving)
{
	if (m)
		atomic_store(&m->is_leaving, is_leaving);
}

/* A partial copy says which bodies it lacks, so that a move does not wait for those that no server has (M6). */
static bool may_name_absent(const struct mover *m, const struct account_copy *copy)
{
	return copy->condition == COPY_PARTIAL && copy->role >= PLACEMENT_INCOMING && !atomic_load(&m->is_leaving);
}

/* (M2) Only a holder's answer lets another node erase its copy.  A store with damage is read too, which repairs it. */
static bool must_verify(const struct account_copy *copy)
{
	return copy->role == PLACEMENT_HOLDER &&
	       (copy->condition == COPY_COMPLETE || copy->condition == COPY_UNRELIABLE);
}

static void verify_copy(struct mover *m, const struct directory *d, struct view user, struct account_copy *copy,
			int64_t *budget)
{
	struct oid_list *absent = may_name_absent(m, copy) ? &copy->absent : NULL;
	enum copy_verdict verdict;
	struct oid occasion;

	if (!absent && !must_verify(copy))
		return;
	occasion = occasion_of(d, user);
	verdict = verifier_check(m->exchange->peers->verifier, user, &occasion, budget, absent);
	if (copy->condition != COPY_UNRELIABLE && verdict != VERDICT_INTACT)
		copy->condition = verdict == VERDICT_DAMAGED ? COPY_UNRELIABLE : COPY_PARTIAL;
}

enum fail mover_answer(struct mover *m, struct view request, struct buf *out, struct failure *why)
{
	struct membership_host *host = m->exchange->membership->host;
	struct directory *d = host->directory(host);
	int64_t budget = VERIFY_QUERY_BUDGET;
	size_t room = COPIES_ABSENT_MAX;
	enum fail f = FAIL_NONE;

	for (unsigned n = 0; request.len > 0; n++) {
		struct account_copy copy;
		struct oid commit;
		struct view user;

		if (n == COPIES_USERS_MAX || !account_copy_take_name(&request, &user)) {
			f = fail_with(why, FAIL_REFUSED, "the query is malformed");
			break;
		}
		account_copy_read(m->exchange->peers->o.store, d, &m->exchange->me, user, &copy, &commit);
		verify_copy(m, d, user, &copy, &budget);
		if (copy.condition == COPY_COMPLETE && atomic_load(&m->is_leaving))
			copy.condition = COPY_RELEASED; /* (M2) it may be relying on the node that asks */
		account_copy_fit(&copy, &room);
		account_copy_put(out, &copy);
		account_copy_finish(&copy);
	}
	directory_unref(&d);
	return f;
}

void mover_status(struct mover *m, struct failure *stalled, struct failure *missing)
{
	pthread_mutex_lock(&m->lock);
	*stalled = m->status.stalled;
	*missing = m->status.missing;
	pthread_mutex_unlock(&m->lock);
}

static void note_any(void *found, const char *ref, const struct oid *id)
{
	(void)ref;
	(void)id;
	*(bool *)found = true;
}

void mover_start(struct exchange *x, struct directory *d, mover_change_fn *change, void *ctx)
{
	struct mover *m = mem_alloc(sizeof(*m));

	*m = (struct mover){ x, change, ctx, directory_ref(d), directory_ref(d), placement_is_used(d) };
	objstore_each_ref(x->peers->o.store, RELEASED_PREFIX, note_any, &m->is_active);
	pthread_mutex_init(&m->lock, NULL);
	x->mover = x->peers->mover = m;
}

void mover_stop(struct exchange *x)
{
	struct mover *m = x->mover;

	assert(!m->is_busy);
	x->mover = x->peers->mover = NULL;
	while (m->entries)
		remove_entry(m, m->entries);
	backlog_clear(&m->strays);
	directory_unref(&m->newest);
	directory_unref(&m->scanned);
	pthread_mutex_destroy(&m->lock);
	mem_free(m);
}
