#include "node/jobs/waking.h"

#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "mailbox/nodes.h"
#include "mailbox/snooze.h"
#include "mailbox/users/released.h"
#include "node/node_accounts.h"

#include "lib/base/banned.h"

#define SOON_MS     200
#define REST_MS     500
#define TURN_MS     5000  /* (W2) */
#define TURNS_MAX   6     /* in a large cluster, the other nodes share the last turn */
#define CLOCK_MS    10000 /* between looks at the clock, which may be set, or stop while the machine sleeps */
#define CANCEL_MS   60000 /* a time is stored before its message is moved, so it is kept this long without one */
#define FAILING_MS  60000 /* shorter failures are no health finding */
#define NOTHING_DUE INT64_MAX

/* What is remembered of an account between visits. */
struct sleeper {
	struct oid commit;
	struct snoozes snoozes;
	bool is_unchecked;        /* for duplicates (W4), since `snoozes` was read */
	bool is_logged;           /* the current failure */
	int64_t failing_since_ms; /* steady; 0: the last visit has succeeded */
	int64_t due_since_ms;     /* steady: since when `snoozes` has had work; 0: it has none */
};

struct wake_visit {
	const struct waking_owner *owner;
	struct node *node;
	struct view user;
	struct sleeper *sleeper;
	const struct snoozes *snoozes;
	struct source source;
	struct home *home;
	struct mailbox *inbox;
	uint32_t lane;
	int64_t now_s, now_ms; /* trusted (W1); steady */
	struct failure why;
};

struct uid_list {
	struct uid_range *at;
	unsigned n;
};

/* Changes. --------------------------------------------------------------------------------------------------------- */

static void uid_list_add(struct uid_list *l, uint32_t uid)
{
	if ((l->n & (l->n - 1)) == 0)
		l->at = mem_grow(l->at, l->n ? 2 * (size_t)l->n : 1, sizeof(l->at[0]));
	if (l->n > 0 && l->at[l->n - 1].last + 1 == uid)
		l->at[l->n - 1].last = uid;
	else
		l->at[l->n++] = (struct uid_range){ uid, uid };
}

static struct op *op_on_uids(enum op_kind kind, const struct mailbox *m, const struct uid_list *uids)
{
	struct op *op = op_create(kind);

	op->mailbox = mailbox_info(m)->id;
	op->uids = arena_alloc(&op->arena, uids->n * sizeof(op->uids[0]));
	memcpy(op->uids, uids->at, uids->n * sizeof(op->uids[0]));
	op->n_uids = uids->n;
	return op;
}

static enum fail apply_edits(struct wake_visit *v, struct snooze_edits *edits)
{
	enum fail f = FAIL_NONE;
	struct op *op;

	while (f == FAIL_NONE && (op = snooze_edits_take_op(edits)))
		f = node_change_home(v->node, v->user, op, NULL, &v->why);
	return f;
}

/* Waking. ---------------------------------------------------------------------------------------------------------- */

static int64_t due_time(const struct snooze *s)
{
	return s->kind == SNOOZE_WAITS ? s->until : s->until + SNOOZE_KEPT_S;
}

/* What is due in one state. */
struct due_mail {
	struct mailbox *snoozed; /* NULL: there is no such mailbox */
	struct uid_list uids;
	bool *is_there; /* for each line of the table: its message is among `uids` */
};

/* A message with \Deleted has left, for a client that moves by COPY. */
static enum fail find_due(struct wake_visit *v, struct due_mail *due)
{
	enum fail f = home_find(v->home, &v->source, VIEW(SNOOZE_MAILBOX), &due->snoozed, &v->why);
	struct mailbox_cursor at;
	struct message m;

	if (f == FAIL_NONE)
		mailbox_seek_uid(due->snoozed, 1, &at);
	while (f == FAIL_NONE && (f = mailbox_next(&at, &v->source, &m, NULL, &v->why)) == FAIL_NONE) {
		const struct snooze *s = snoozes_find(v->snoozes, &m.blob, SNOOZE_WAITS);

		if (!s || s->until > v->now_s || m.flags & FLAG_DELETED)
			continue;
		uid_list_add(&due->uids, m.uid);
		due->is_there[s - v->snoozes->at] = true;
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static bool is_announced(const struct snoozes *all, const struct snooze *waiting)
{
	for (const struct snooze *s = waiting; s < all->at + all->n && oid_equal(&s->message, &waiting->message); s++)
		if (s->kind == SNOOZE_WOKE && s->until == waiting->until)
			return true;
	return false;
}

/* A retry must not change the table again: each change brings a visit, and makes the other nodes wait anew (W2).
 * FAIL_EXISTS: another node was first, or the user has chosen another time. */
static enum fail announce_wake(struct wake_visit *v, const struct due_mail *due, struct snooze_edits *edits)
{
	for (size_t i = 0; i < v->snoozes->n; i++) {
		const struct snooze *s = &v->snoozes->at[i];

		if (!due->is_there[i])
			continue;
		snooze_edits_add(edits, '?', s);
		if (!is_announced(v->snoozes, s))
			snooze_edits_add(edits, '+', &(struct snooze){ s->message, SNOOZE_WOKE, s->until });
	}
	return apply_edits(v, edits);
}

static enum fail move_to_inbox(struct wake_visit *v, const struct due_mail *due)
{
	struct op *op = op_on_uids(OP_FLAGS, due->snoozed, &due->uids);
	unsigned moved = 0;
	struct log_line l;
	enum fail f;

	op->flag_mode = FLAGS_REMOVE;
	op->flags = FLAG_SEEN;
	f = node_change_home(v->node, v->user, op, NULL, &v->why);
	if (f != FAIL_NONE)
		return f;
	op = op_on_uids(OP_MOVE, due->snoozed, &due->uids);
	op->target = VIEW("INBOX");
	f = node_change_home(v->node, v->user, op, &moved, &v->why);
	if (f != FAIL_NONE || moved == 0)
		return f;
	log_begin(&l, LOG_INFO, "snooze-ended");
	log_view(&l, "user", v->user);
	log_number(&l, "messages", moved);
	log_end(&l);
	return FAIL_NONE;
}

/* Records the moves for (W4), and removes the lines that are done, cancelled or old. */
static enum fail close_lines(struct wake_visit *v, const struct due_mail *due, struct snooze_edits *edits)
{
	const struct stamp before = { home_clock(v->home), v->lane };
	const bool cancels = v->now_ms - v->sleeper->due_since_ms >= CANCEL_MS &&
			     !(due->snoozed && mailbox_has_pending(due->snoozed));

	for (size_t i = 0; i < v->snoozes->n; i++) {
		const struct snooze *s = &v->snoozes->at[i];

		if (due->is_there[i])
			snooze_edits_add(edits, '+',
					 &(struct snooze){ s->message, SNOOZE_MOVED, s->until, s->stamp, before });
		if (due->is_there[i] || (due_time(s) <= v->now_s && (cancels || s->kind != SNOOZE_WAITS)))
			snooze_edits_add(edits, '-', s);
	}
	return apply_edits(v, edits);
}

/* (W3) */
static enum fail wake_due(struct wake_visit *v)
{
	struct due_mail due = { .is_there = mem_zalloc(v->snoozes->n * sizeof(bool)) };
	enum fail f = find_due(v, &due);
	struct snooze_edits edits;

	snooze_edits_init(&edits);
	if (f == FAIL_NONE)
		f = announce_wake(v, &due, &edits);
	if (f == FAIL_NONE && due.uids.n > 0)
		f = move_to_inbox(v, &due);
	if (f == FAIL_NONE)
		f = close_lines(v, &due, &edits);
	snooze_edits_finish(&edits);
	mem_free(due.uids.at);
	mem_free(due.is_there);
	return f == FAIL_EXISTS ? FAIL_NONE : f; /* the change that was first brings another visit */
}

/* Duplicates (W4). ------------------------------------------------------------------------------------------------- */

static bool has_moved_it(const struct snooze *move, const struct message *m)
{
	return m->origin.lane == move->before.lane && m->origin.clock > move->before.clock &&
	       m->origin.clock < move->stamp.clock;
}

/* True if two nodes have carried out the same snooze. */
static bool are_rivals(const struct snooze *a, const struct snooze *b)
{
	return a->kind == SNOOZE_MOVED && b->kind == SNOOZE_MOVED && oid_equal(&a->message, &b->message) &&
	       a->set.clock == b->set.clock && a->set.lane == b->set.lane && a->before.lane != b->before.lane;
}

/* The deleted mail of INBOX that came there after a snooze with rivals. */
struct departures {
	struct message *at;
	size_t n;
};

/* *oldest: the stamp of the first such snooze. */
static bool has_rivals(const struct snoozes *s, struct stamp *oldest)
{
	bool found = false;

	for (size_t i = 1; i < s->n; i++) {
		if (!are_rivals(&s->at[i - 1], &s->at[i]))
			continue;
		if (!found || stamp_is_newer(*oldest, s->at[i].set))
			*oldest = s->at[i].set;
		found = true;
	}
	return found;
}

static enum fail find_departures(struct wake_visit *v, struct stamp since, struct departures *out)
{
	struct mailbox_cursor at;
	struct mailbox *deleted;
	struct message m;
	enum fail f = mailbox_deleted(v->inbox, &v->source, &deleted, &v->why);

	if (f == FAIL_NONE)
		mailbox_seek_uid(deleted, 1, &at);
	while (f == FAIL_NONE && (f = mailbox_next(&at, &v->source, &m, NULL, &v->why)) == FAIL_NONE) {
		if (m.origin.clock <= since.clock)
			continue;
		if ((out->n & (out->n - 1)) == 0)
			out->at = mem_grow(out->at, out->n ? 2 * out->n : 1, sizeof(out->at[0]));
		out->at[out->n++] = m;
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static bool has_departed(const struct departures *gone, const struct snooze *move, const struct guid *guid)
{
	for (size_t i = 0; i < gone->n; i++)
		if (guid_equal(&gone->at[i].guid, guid) && has_moved_it(move, &gone->at[i]))
			return true;
	return false;
}

/* True if one node has woken `m`, and the copy that another node woke has left INBOX. */
static bool is_duplicate(const struct snoozes *s, const struct departures *gone, const struct message *m)
{
	const struct snooze *last = snoozes_find(s, &m->blob, SNOOZE_MOVED), *first = last;

	if (!last)
		return false;
	while (first > s->at && first[-1].kind == SNOOZE_MOVED && oid_equal(&first[-1].message, &m->blob))
		first--;
	for (const struct snooze *own = first; own <= last; own++)
		for (const struct snooze *other = first; other <= last && has_moved_it(own, m); other++)
			if (are_rivals(own, other) && has_departed(gone, other, &m->guid))
				return true;
	return false;
}

static enum fail find_duplicates(struct wake_visit *v, const struct departures *gone, struct uid_list *out)
{
	struct mailbox_cursor at;
	struct message m;
	enum fail f;

	mailbox_seek_uid(v->inbox, 1, &at);
	while ((f = mailbox_next(&at, &v->source, &m, NULL, &v->why)) == FAIL_NONE)
		if (is_duplicate(v->snoozes, gone, &m))
			uid_list_add(out, m.uid);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* They become deleted mail, as if a client had removed them. */
static enum fail remove_duplicates(struct wake_visit *v)
{
	struct departures gone = { 0 };
	struct uid_list uids = { 0 };
	struct stamp since = { 0 };
	enum fail f;

	if (!has_rivals(v->snoozes, &since)) {
		v->sleeper->is_unchecked = false;
		return FAIL_NONE;
	}
	f = find_departures(v, since, &gone);
	if (f == FAIL_NONE && gone.n > 0)
		f = find_duplicates(v, &gone, &uids);
	if (f == FAIL_NONE)
		f = node_expunge(v->node, v->user, &mailbox_info(v->inbox)->id, uids.at, uids.n, &v->why);
	/* The merge may have taken the duplicate's UID away. */
	v->sleeper->is_unchecked = f != FAIL_NONE || mailbox_has_pending(v->inbox);
	mem_free(uids.at);
	mem_free(gone.at);
	return f;
}

/* Visits. ---------------------------------------------------------------------------------------------------------- */

static int64_t next_due(const struct snoozes *s, int64_t after_s)
{
	int64_t next = NOTHING_DUE;

	for (size_t i = 0; i < s->n; i++)
		if (due_time(&s->at[i]) > after_s && due_time(&s->at[i]) < next)
			next = due_time(&s->at[i]);
	return next;
}

static bool has_due(const struct wake_visit *v)
{
	return next_due(v->snoozes, -1) <= v->now_s;
}

int64_t waking_patience_ms(const struct directory *d, const struct node_id *me, struct view user, unsigned writer)
{
	int64_t turn = 1;

	if (writer == directory_lane(d, me))
		return 0;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && turn < TURNS_MAX; i++) {
		struct directory_node n;

		if (!directory_node_at(d, i, &n) || n.left || n.lane == writer)
			continue;
		if (directory_node_is_server(&n) && placement_role(d, &n.id, user) != PLACEMENT_HOLDER)
			continue;
		if (node_id_equal(&n.id, me))
			break;
		turn++;
	}
	return turn * TURN_MS;
}

static enum fail update_sleeper(struct wake_visit *v)
{
	struct sleeper *s = v->sleeper;
	struct snoozes read;
	enum fail f;

	if (snoozes_are_of(&s->snoozes, v->home))
		return FAIL_NONE;
	f = snoozes_read(v->home, &v->source, &read, &v->why);
	if (f != FAIL_NONE)
		return f;
	snoozes_finish(&s->snoozes);
	s->snoozes = read;
	s->is_unchecked = true;
	s->due_since_ms = 0;
	return FAIL_NONE;
}

/* Lowers *next_ms to this node's turn, if that is still to come. */
static enum fail visit_home(struct wake_visit *v, const struct directory *d, int64_t *next_ms)
{
	struct sleeper *s = v->sleeper;
	enum fail f = update_sleeper(v);
	int64_t turn_ms;

	if (f == FAIL_NONE)
		f = home_find(v->home, &v->source, VIEW("INBOX"), &v->inbox, &v->why);
	if (f == FAIL_NONE && s->is_unchecked)
		f = remove_duplicates(v);
	if (f != FAIL_NONE)
		return f;
	if (!has_due(v)) {
		s->due_since_ms = 0;
		return FAIL_NONE;
	}
	if (s->due_since_ms == 0)
		s->due_since_ms = v->now_ms;
	turn_ms = s->due_since_ms + waking_patience_ms(d, &v->node->id, v->user, mailbox_writer(v->inbox));
	if (turn_ms <= v->now_ms)
		return wake_due(v);
	*next_ms = turn_ms;
	return FAIL_NONE;
}

static void log_failure(const struct wake_visit *v)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "snooze-failed");
	log_view(&l, "user", v->user);
	log_text(&l, "error", v->why.text);
	log_text(&l, "meaning", "snoozed mail has not returned to INBOX; it will be retried");
	log_end(&l);
}

/* FAIL_LATER is usually transient, so it is logged only if it lasts. */
static void note_outcome(const struct wake_visit *v, enum fail f)
{
	struct sleeper *s = v->sleeper;
	bool is_lasting;

	if (f == FAIL_NONE) {
		s->failing_since_ms = 0;
		s->is_logged = false;
		return;
	}
	if (s->failing_since_ms == 0)
		s->failing_since_ms = v->now_ms;
	is_lasting = v->now_ms - s->failing_since_ms >= FAILING_MS;
	if (!s->is_logged && (f != FAIL_LATER || is_lasting)) {
		log_failure(v);
		s->is_logged = true;
	}
	if (is_lasting)
		v->owner->report_failure(v->node, &v->why);
}

static void visit_commit(struct wake_visit *v, const struct directory *d, const struct oid *commit, int64_t *next_ms)
{
	enum fail f;

	source_blocking(&v->source, v->node->store);
	v->lane = directory_lane(d, &v->node->id);
	f = home_load(&v->source, commit, &v->home, &v->why);
	if (f == FAIL_NONE)
		f = visit_home(v, d, next_ms);
	home_unref(&v->home);
	v->sleeper->commit = f == FAIL_NONE ? *commit : (struct oid){ 0 };
	note_outcome(v, f);
}

/* All accounts look at the clock at the same instants, so that an idle node wakes up seldom. */
static int64_t next_look_ms(const struct wake_visit *v)
{
	const int64_t next_s = next_due(v->snoozes, v->now_s);

	if (next_s - v->now_s < CLOCK_MS / 1000)
		return v->now_ms + (next_s - v->now_s) * 1000;
	return (v->now_ms / CLOCK_MS + 1) * CLOCK_MS;
}

static void forget_sleeper(void *ctx, void *own)
{
	struct sleeper *s = own;

	(void)ctx;
	snoozes_finish(&s->snoozes);
	mem_free(s);
}

static int64_t look_at_sleeper(void *ctx, struct view user, void **own)
{
	const struct waking_owner *owner = ctx;
	struct node *n = owner->node;
	struct sleeper *s = *own ? *own : mem_zalloc(sizeof(*s));
	struct wake_visit v = { .owner = owner, .node = n, .user = user, .sleeper = s, .snoozes = &s->snoozes };
	struct directory *d = node_directory(n);
	int64_t next_ms = WATCH_NEVER;
	bool is_needed = false;
	struct oid commit;

	v.now_s = clock_trust_for_deadline(n->host->trust);
	v.now_ms = n->clock->steady_ms(n->clock);
	if (account_is_elsewhere(n->store, d, &n->id, user)) { /* this node may become a holder without a change */
		is_needed = account_index_may_have(n->host->accounts, user, ACCOUNT_SNOOZES);
		s->due_since_ms = 0;
	} else if (directory_holds(d, &n->id, user) && account_pin_head(n->store, user, PIN_REQUEST, &commit)) {
		if (!oid_equal(&commit, &s->commit) || has_due(&v))
			visit_commit(&v, d, &commit, &next_ms);
		objstore_unpin(n->store, &commit, PIN_REQUEST);
		is_needed = s->snoozes.n > 0 || oid_is_none(&s->commit);
	}
	directory_unref(&d);
	*own = is_needed ? s : NULL;
	if (is_needed)
		return next_ms < next_look_ms(&v) ? next_ms : next_look_ms(&v);
	forget_sleeper(ctx, s);
	return WATCH_NEVER;
}

struct watch *waking_start(struct waking_owner *owner)
{
	return watch_start(&(struct watch_owner){ .host = owner->node->host,
						  .name = "waking",
						  .traits = ACCOUNT_SNOOZES,
						  .look = look_at_sleeper,
						  .forget = forget_sleeper,
						  .ctx = owner,
						  .soon_ms = SOON_MS,
						  .rest_ms = REST_MS });
}
