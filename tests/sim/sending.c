/* tests/sim/sending.c - outbound mail: which node sends a message, and how often (histories.h).
 *
 * Each node handles queued mail by the same rules as queue/outbound/ (queue/outbound/ownership.h, queue/steps.h).  A
 * single remote server counts what it receives.  Invariants:
 *
 *  (O1) An accepted message is eventually sent, unless it was cancelled.
 *  (O2) It is sent once.  A duplicate is allowed only if the server's reply was lost, or after takeover by a node
 *       that could not hear from the first.  Without takeover the latter affects only laptops' mail, which is unowned.
 *  (O3) At the end all nodes report for each message whether it was sent.
 *
 * An *office* node reaches the remote server only while it is synchronized with another server
 * (queue/outbound/egress.h).  A link that ends after its final dot loses the reply. */
#include <stdio.h>

#include "histories.h"
#include "mailbox/table.h"
#include "queue/outbound/ownership.h"
#include "queue/steps.h"
#include "state.h"

#include "lib/base/banned.h"

#define STEPS      40u
#define LETTERS    64u
#define ROUTE      VIEW("direct")
#define SLICE_MS   5000
#define WATCHES_S  30     /* poll interval for another node's mail; queue/outbound/ polls more often */
#define ANSWER_MS  50     /* poll interval for a change to become durable */
#define WRITES_MS  3000   /* maximum from connecting to the final dot */
#define PATIENT_MS 600000 /* timeout for the reply to the final dot */
#define END_MS     (8 * 3600000)
#define LOOKS_MS   60000 /* poll interval for all mail to be sent */
#define HEARS_MS   30000 /* two nodes linked for this long are fully synchronized */

struct written { /* a message submitted by a user */
	char id[QUEUE_ID_LEN + 1];
	struct sim_ask accepted;
	bool owned; /* the accepting node may send it itself */
	unsigned sent;
	unsigned last;   /* the node that sent it last, … */
	int64_t last_at; /* … and when */
};

struct attempt {
	struct attempt *next;
	unsigned node;
	struct written *letter;
	struct record *record;
	struct arena arena;
	struct queue_entry entry;
	enum { WRITES, NOTES_DOT, DOT_IS_OUT, NOTES_RESULT } stage;
	int64_t at; /* time of the next event */
	struct sim_ask noted;
	enum queue_result result;
	bool was_unsure;
};

struct post {
	struct sim *sim;
	struct written letters[LETTERS];
	unsigned n_letters;
	struct attempt *attempts;
	struct sender {
		struct objstore *store;        /* of the current run */
		int64_t since;                 /* start time */
		struct oid seen[QUEUE_TABLES]; /* the tables at the last scan */
		int64_t look_at[QUEUE_TABLES]; /* time of the next scan, unless something changes */
		struct ownership_view *view;
		int64_t linked[SIM_NODES_MAX]; /* time of linking with each node; 0: not linked */
		int64_t heard[SIM_NODES_MAX];
	} senders[SIM_NODES_MAX];
	int64_t takeover_s;
	unsigned office; /* SIM_NODES_MAX: none */
};

/* Changes. --------------------------------------------------------------------------------------------------------- */

static void change(struct post *p, unsigned node, struct view id, struct view edits, struct sim_ask *answer)
{
	struct op *op = op_create(OP_RECORD);

	op->target = arena_copy(&op->arena, view_str(queue_table_of(id).s));
	op->name = arena_copy(&op->arena, id);
	op->edits = arena_copy(&op->arena, edits);
	*answer = (struct sim_ask){ 0 };
	sim_begin(p->sim, node, 0, op, answer);
}

static int64_t now_s(const struct post *p, unsigned node)
{
	return clock_unix_s(&p->sim->nodes[node].clock.clock);
}

static struct written *letter_of(struct post *p, struct view id)
{
	for (unsigned i = 0; i < p->n_letters; i++)
		if (view_equal(view_str(p->letters[i].id), id))
			return &p->letters[i];
	return NULL;
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

static void write_one(struct post *p)
{
	unsigned node = sim_below(p->sim, sim_nodes(p->sim));
	struct written *l = &p->letters[p->n_letters];
	struct node_hex me = node_hex(&p->sim->nodes[node].id);
	struct queue_recipient to = { .address = VIEW("bob@example.net"), .state = QUEUE_PENDING };
	struct queue_entry e = { .from = VIEW("ada@example.org"), .to = &to, .n = 1, .filed = true };
	struct op *op;
	struct buf edits, text;

	if (!p->sim->nodes[node].up || p->n_letters == LETTERS)
		return;
	*l = (struct written){ .owned = !p->sim->nodes[node].grants };
	p->n_letters++;
	snprintf(l->id, sizeof(l->id), "%032x", p->n_letters);
	e.created = to.at = now_s(p, node);
	e.owner = p->sim->nodes[node].grants ? VIEW_NONE : view_str(me.s);
	op = op_create(OP_RECORD);
	op->name = view_str(l->id);
	op->target = arena_copy(&op->arena, view_str(queue_table_of(op->name).s));
	buf_init(&text, 100);
	buf_printf(&text, "Subject: letter %u\r\n\r\n", p->n_letters);
	op_add_message(op, blob_create(buf_view(&text)), e.created, 0, NULL, 0);
	buf_finish(&text);
	buf_init(&edits, RECORD_LEN_MAX);
	queue_entry_put(&e, &edits);
	op->edits = arena_copy(&op->arena, buf_view(&edits));
	buf_finish(&edits);
	sim_say(p->sim, "%s takes letter %u", p->sim->nodes[node].name, p->n_letters);
	sim_begin(p->sim, node, 0, op, &l->accepted);
}

static struct record *record_on(struct post *p, unsigned node, struct view id)
{
	struct sim_node *n = &p->sim->nodes[node];
	struct home *h = sim_home(p->sim, node, 0);
	struct record *r = NULL;

	if (!h || home_read_record(h, &n->source, view_str(queue_table_of(id).s), id, &r, NULL) != FAIL_NONE)
		return NULL;
	return r;
}

static void take_back(struct post *p)
{
	struct written *l = &p->letters[p->n_letters ? sim_below(p->sim, p->n_letters) : 0];
	unsigned node = sim_below(p->sim, sim_nodes(p->sim));
	struct record *r = p->n_letters ? record_on(p, node, view_str(l->id)) : NULL;
	struct queue_entry e;
	struct arena arena;
	struct buf edits;

	arena_init(&arena);
	buf_init(&edits, RECORD_LEN_MAX);
	if (r && queue_entry_read(r, &arena, &e))
		queue_put_dropped(r, &e, now_s(p, node), &edits);
	if (edits.len > 0) {
		struct op *op = op_create(OP_RECORD);

		op->name = arena_copy(&op->arena, view_str(l->id));
		op->target = arena_copy(&op->arena, view_str(queue_table_of(op->name).s));
		op->edits = arena_copy(&op->arena, buf_view(&edits));
		sim_say(p->sim, "%s takes letter %s back", p->sim->nodes[node].name, l->id + QUEUE_ID_LEN - 2);
		sim_submit(p->sim, node, 0, op);
	}
	buf_finish(&edits);
	arena_finish(&arena);
	record_unref(&r);
}

/* Attempts. -------------------------------------------------------------------------------------------------------- */

static struct attempt *attempt_at(struct post *p, unsigned node, const struct written *l)
{
	struct attempt *a = p->attempts;

	while (a && (a->node != node || a->letter != l))
		a = a->next;
	return a;
}

static void begin_attempt(struct post *p, unsigned node, const struct record *r)
{
	struct written *l = letter_of(p, r->name);
	struct attempt *a;

	if (!l || attempt_at(p, node, l))
		return;
	a = mem_zalloc(sizeof(*a));
	arena_init(&a->arena);
	a->node = node;
	a->letter = l;
	a->record = record_ref((struct record *)r);
	(void)queue_entry_read(r, &a->arena, &a->entry);
	a->was_unsure = a->entry.to[0].state == QUEUE_DOT;
	a->at = p->sim->now + sim_below(p->sim, WRITES_MS);
	a->next = p->attempts;
	p->attempts = a;
}

enum link_need { ANY_LINK, SYNCHRONIZED_LINK };

/* True if the node is the office, and has no such link with a server. */
static bool is_cut_off(const struct post *p, unsigned node, enum link_need need)
{
	const struct ownership_view *v = p->senders[node].view;

	if (node != p->office)
		return false;
	for (unsigned i = 0; i < v->n_peers; i++) {
		const struct peer_status *peer = &v->peers[i];
		const bool is_server = !p->sim->nodes[i < node ? i : i + 1].grants;

		if (is_server && peer->connected && (need == ANY_LINK || (peer->compared && peer->incoming_users == 0)))
			return false;
	}
	return true;
}

/* True if `node` knows by now what node `of` did at time `at`. */
static bool has_heard(const struct post *p, unsigned node, unsigned of, int64_t at)
{
	int64_t since = p->senders[node].linked[of];

	return node == of || (since && since < at && p->sim->now - at > HEARS_MS);
}

/* (O2) */
static void server_gets_it(struct post *p, struct attempt *a)
{
	struct written *l = a->letter;
	const struct sim_node *n = &p->sim->nodes[a->node];

	sim_say(p->sim, "%s sends letter %s", n->name, l->id + QUEUE_ID_LEN - 2);
	if (l->sent++ && !a->was_unsure && has_heard(p, a->node, l->last, l->last_at))
		sim_broken(p->sim, "O2: %s sends a letter that it knows %s has sent", n->name,
			   p->sim->nodes[l->last].name);
	if (l->sent > 1 && !a->was_unsure && l->owned && p->takeover_s == QUEUE_NEVER)
		sim_broken(p->sim, "O2: %s sends a letter of another node, which it should never do", n->name);
	l->last = a->node;
	l->last_at = p->sim->now;
}

static void note_dot(struct post *p, struct attempt *a)
{
	struct buf edits;

	buf_init(&edits, RECORD_LEN_MAX);
	queue_put_dot(a->record, 0, &a->entry.to[0], ROUTE, now_s(p, a->node), &edits);
	change(p, a->node, a->record->name, buf_view(&edits), &a->noted);
	buf_finish(&edits);
	a->stage = NOTES_DOT;
}

/* Records the result as queue/outbound/ does: against the current record if the final dot was sent, which changed
 * it. */
static void note_result(struct post *p, struct attempt *a)
{
	struct record *r = a->stage == DOT_IS_OUT ? record_on(p, a->node, a->record->name) : record_ref(a->record);
	struct queue_attempt tried = { .route = ROUTE, .answer = VIEW("it was tried"), .was_unsure = a->was_unsure };
	struct queue_recipient next;
	struct buf edits;

	a->stage = NOTES_RESULT;
	a->noted = (struct sim_ask){ .answered = true, .class = FAIL_LATER };
	if (r && queue_entry_read(r, &a->arena, &a->entry)) {
		next = queue_after(&a->entry, &a->entry.to[0], &tried, a->result, now_s(p, a->node), &p->sim->rng.rng);
		buf_init(&edits, RECORD_LEN_MAX);
		queue_put_state(r, 0, &next, &edits);
		change(p, a->node, r->name, buf_view(&edits), &a->noted);
		buf_finish(&edits);
	}
	record_unref(&r);
}

/* Simulates the final dot and the server's reply. */
static void send_dot(struct post *p, struct attempt *a)
{
	unsigned luck = sim_below(p->sim, 20);

	a->stage = DOT_IS_OUT;
	a->result = luck > 2 ? QUEUE_ACCEPTED : luck == 2 ? QUEUE_DEFERRED : QUEUE_IN_DOUBT;
	a->at = p->sim->now + (a->result == QUEUE_IN_DOUBT ? PATIENT_MS : sim_below(p->sim, 500));
	if (luck > 2 || luck == 1)
		server_gets_it(p, a);
}

/* Advances the attempt.  Returns false when it has ended. */
static bool go_on(struct post *p, struct attempt *a)
{
	bool may = a->at <= p->sim->now;

	switch (a->stage) {
	case WRITES:
		if (may && !is_cut_off(p, a->node, SYNCHRONIZED_LINK) && sim_below(p->sim, 8) > 0) {
			note_dot(p, a);
		} else if (may) {
			a->result = QUEUE_DEFERRED;
			note_result(p, a);
		}
		return true;
	case NOTES_DOT:
		if (a->noted.answered && a->noted.class == FAIL_NONE)
			send_dot(p, a);
		return !a->noted.answered || a->noted.class == FAIL_NONE;
	case DOT_IS_OUT:
		if (is_cut_off(p, a->node, ANY_LINK))
			a->result = QUEUE_IN_DOUBT;
		if (may)
			note_result(p, a);
		return true;
	case NOTES_RESULT:
		return !a->noted.answered;
	}
	return false;
}

static void run_attempts(struct post *p)
{
	struct attempt **at = &p->attempts;

	while (*at) {
		struct attempt *a = *at;
		const struct sim_node *n = &p->sim->nodes[a->node];
		bool lives = n->up && n->store == p->senders[a->node].store;
		bool asks = (a->stage == NOTES_DOT || a->stage == NOTES_RESULT) && !a->noted.answered;

		if (asks || (lives && go_on(p, a))) {
			at = &a->next;
			continue;
		}
		*at = a->next;
		record_unref(&a->record);
		arena_finish(&a->arena);
		mem_free(a);
	}
}

/* Queue scans. ----------------------------------------------------------------------------------------------------- */

static void take_over(struct post *p, unsigned node, const struct record *r, const struct queue_entry *e)
{
	const int64_t first_at = now_s(p, node) + queue_takeover_delay_s(e, &p->senders[node].view->sight);
	struct node_hex me = node_hex(&p->sim->nodes[node].id);
	struct op *op = op_create(OP_RECORD);
	struct buf edits;

	buf_init(&edits, RECORD_LEN_MAX);
	queue_put_takeover(r, e, view_str(me.s), first_at, &edits);
	op->name = arena_copy(&op->arena, r->name);
	op->target = arena_copy(&op->arena, view_str(queue_table_of(r->name).s));
	op->edits = arena_copy(&op->arena, buf_view(&edits));
	buf_finish(&edits);
	sim_say(p->sim, "%s takes letter %.*s over", p->sim->nodes[node].name,
		VIEW_FMT(view_from(r->name, QUEUE_ID_LEN - 2)));
	sim_submit(p->sim, node, 0, op);
}

/* Returns the seconds until the record should be checked again. */
static int64_t look_at(struct post *p, unsigned node, const struct record *r)
{
	struct queue_entry e;
	struct arena arena;
	int64_t due = QUEUE_NEVER;

	arena_init(&arena);
	if (!queue_entry_read(r, &arena, &e))
		sim_broken(p->sim, "a letter cannot be read");
	if (!queue_entry_is_complete(&e))
		due = queue_due(&e.to[0], now_s(p, node)) - now_s(p, node);
	switch (queue_entry_is_complete(&e) ? TURN_OTHERS : ownership_of(p->senders[node].view, &e)) {
	case TURN_OURS:
		if (due <= 0)
			begin_attempt(p, node, r);
		due = due > 0 ? due : WATCHES_S;
		break;
	case TURN_TAKE:
		take_over(p, node, r, &e);
		break;
	case TURN_OTHERS:
	case TURN_DELIVER: /* there are only recipients outside */
		due = due == QUEUE_NEVER ? due : WATCHES_S;
		break;
	}
	arena_finish(&arena);
	return due;
}

static void look_at_table(struct post *p, unsigned node, struct home *h, unsigned i)
{
	struct queue_table name = queue_table_at(i);
	struct sender *s = &p->senders[node];
	struct table_records all = { 0 };
	struct oid tree;

	if (!home_table_id(h, view_str(name.s), &tree) ||
	    (oid_equal(&tree, &s->seen[i]) && p->sim->now < s->look_at[i]))
		return;
	if (home_read_table(h, &p->sim->nodes[node].source, view_str(name.s), &all, NULL) != FAIL_NONE)
		sim_broken(p->sim, "what waits cannot be read");
	s->seen[i] = tree;
	s->look_at[i] = QUEUE_NEVER;
	for (size_t k = 0; k < all.n; k++) {
		int64_t due = look_at(p, node, all.at[k]);
		int64_t at = due == QUEUE_NEVER ? due : p->sim->now + (due > 0 ? due : 0) * 1000;

		s->look_at[i] = at < s->look_at[i] ? at : s->look_at[i];
	}
	table_records_finish(&all);
}

/* Returns the peer status as replicate/cluster/ reports it. */
static struct peer_status status_of(const struct post *p, unsigned node, unsigned other)
{
	const struct sender *s = &p->senders[node];
	struct link *l = peers_link(p->sim->nodes[node].peers, &p->sim->nodes[other].id);
	struct peer_status status = { .id = p->sim->nodes[other].id, .connected = l, .heard_ms_ago = -1 };
	struct link_stats stats;

	if (l) {
		link_stats(l, &stats);
		status.compared = stats.compared;
		status.incoming_users =
			stats.fetches + stats.fills + exchange_announced(&p->sim->nodes[node].exchange, link_slot(l));
	}
	if (s->heard[other])
		status.heard_ms_ago = p->sim->now - s->heard[other];
	return status;
}

static void look_around(struct post *p, unsigned node)
{
	struct sender *s = &p->senders[node];

	s->view->n_peers = 0;
	for (unsigned i = 0; i < p->sim->n_nodes; i++) {
		struct peer_status *status = &s->view->peers[s->view->n_peers];

		if (i == node)
			continue;
		*status = status_of(p, node, i);
		s->linked[i] = !status->connected ? 0 : s->linked[i] ? s->linked[i] : p->sim->now;
		if (status->connected) {
			status->connected_ms = p->sim->now - s->linked[i];
			s->heard[i] = p->sim->now;
		}
		s->view->n_peers++;
	}
	s->view->sight.is_cut_off = is_cut_off(p, node, ANY_LINK);
	ownership_update(s->view, p->sim->nodes[node].directory, now_s(p, node) * 1000,
			 (p->sim->now - s->since) / 1000 * 1000);
}

static void begin_sender(struct post *p, unsigned node)
{
	struct sender *s = &p->senders[node];
	struct ownership_view *view = s->view ? s->view : mem_alloc(sizeof(*view));

	*s = (struct sender){ .store = p->sim->nodes[node].store, .since = p->sim->now, .view = view };
	ownership_init(view, &p->sim->nodes[node].id, p->takeover_s);
}

static void run_sender(struct post *p, unsigned node)
{
	const struct sim_node *n = &p->sim->nodes[node];
	struct sender *s = &p->senders[node];
	struct home *h;

	if (!n->up) {
		s->store = NULL;
		return;
	}
	if (!s->view || s->store != n->store)
		begin_sender(p, node);
	look_around(p, node);
	h = sim_home(p->sim, node, 0);
	for (unsigned i = 0; h && i < QUEUE_TABLES; i++)
		look_at_table(p, node, h, i);
}

/* Returns the latest time at which the next attempt advances. */
static int64_t next_of_attempts(const struct post *p)
{
	int64_t next = INT64_MAX;

	for (const struct attempt *a = p->attempts; a; a = a->next) {
		bool asks = a->stage == NOTES_DOT || a->stage == NOTES_RESULT;
		int64_t at = asks || a->at <= p->sim->now ? p->sim->now + ANSWER_MS : a->at;

		next = at < next ? at : next;
	}
	return next;
}

/* Advances time by `ms`. */
static void run(struct post *p, int64_t ms)
{
	int64_t end = p->sim->now + ms;

	while (p->sim->now < end) {
		int64_t next;

		for (unsigned i = 0; i < p->sim->n_nodes; i++) {
			sim_open(p->sim, i, 0);
			run_sender(p, i);
		}
		run_attempts(p);
		next = next_of_attempts(p);
		next = next < p->sim->now + SLICE_MS ? next : p->sim->now + SLICE_MS;
		sim_run(p->sim, (next < end ? next : end) - p->sim->now);
		sim_crash_dead(p->sim);
	}
}

/* Final checks. ---------------------------------------------------------------------------------------------------- */

static bool is_over(struct post *p, const struct written *l, bool all_know)
{
	struct record *r = record_on(p, 0, view_str(l->id));
	struct queue_entry e;
	struct arena arena;
	bool over;

	arena_init(&arena);
	over = r && queue_entry_read(r, &arena, &e) && queue_entry_is_complete(&e);
	if (over && all_know && (e.to[0].state == QUEUE_SENT) != (l->sent > 0))
		sim_broken(p->sim, "O3: letter %s is shown as %s, and %u were sent", l->id + QUEUE_ID_LEN - 2,
			   queue_state_name(e.to[0].state), l->sent);
	arena_finish(&arena);
	record_unref(&r);
	return over || (!r && l->accepted.class != FAIL_NONE);
}

static bool are_over(struct post *p, bool all_know)
{
	bool over = !p->attempts;

	for (unsigned i = 0; i < p->n_letters; i++)
		over &= is_over(p, &p->letters[i], all_know);
	return over;
}

static void trouble(struct sim *sim)
{
	unsigned node = sim_below(sim, sim_nodes(sim)), other = sim_below(sim, sim_nodes(sim));

	switch (sim_below(sim, 6)) {
	case 0:
	case 1:
		sim_cut(sim, NODES(node), NODES(other));
		break;
	case 2:
		sim_join(sim, node_set_first(sim_nodes(sim)), node_set_first(sim_nodes(sim)));
		break;
	case 3:
		sim_crash_after(sim, node, sim_below(sim, 20));
		break;
	case 4:
		sim_crash(sim, node);
		break;
	default:
		sim_start(sim, node);
	}
	sim_crash_dead(sim);
}

void sending_live(struct sim *sim, unsigned office, uint64_t *sent)
{
	struct post p = { .sim = sim,
			  .office = office,
			  .takeover_s = sim_below(sim, 3) ? QUEUE_TAKEOVER_S : QUEUE_NEVER };
	int64_t end;

	for (unsigned i = 0; i < STEPS; i++) {
		switch (sim_below(sim, 8)) {
		case 0:
			trouble(sim);
			break;
		case 1:
			take_back(&p);
			break;
		case 2:
			run(&p, sim_below(sim, 2 * QUEUE_TAKEOVER_S * 1000));
			break;
		default:
			write_one(&p);
		}
		run(&p, sim_below(sim, WRITES_MS) + 1);
	}
	sim_heal(sim);
	end = sim->now + END_MS;
	do { /* a node may learn only now that a message it cancelled may have been sent */
		while (!are_over(&p, false) && sim->now < end)
			run(&p, LOOKS_MS);
		sim_settle(sim);
	} while (!are_over(&p, false) && sim->now < end);
	if (!are_over(&p, true))
		sim_broken(sim, "O1: a letter still waits");
	for (unsigned i = 0; i < p.n_letters; i++)
		*sent += p.letters[i].sent;
	for (unsigned i = 0; i < SIM_NODES_MAX; i++)
		mem_free(p.senders[i].view);
}
