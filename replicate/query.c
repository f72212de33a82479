/* replicate/query.c - sends queries to peers and collects their answers; answers the peers' queries (query.h). */
#include "replicate/mover_state.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define BUSY "it is too busy"

/* A peer's query, waiting in peers->queries.inbound.  The first of that list is being answered. */
struct inbound_query {
	struct job job;
	struct inbound_query *next;
	struct peers *peers;
	struct link *link; /* NULL: it has closed */
	uint64_t number;
	int64_t deadline_ms; /* when the peer gives up */
	struct buf kind, request, answer;
	struct failure why;
};

/* (P1) A link that lags carries no queries and no answers but refusals. */
static bool is_lagging(const struct link *l)
{
	return l->out.len >= l->peers->o.out_max;
}

/* Asking. ---------------------------------------------------------------------------------------------------------- */

static enum fail send_query(struct link *l, const struct peer_query *q, struct failure *why)
{
	if (!l || l->over)
		return fail_with(why, FAIL_LATER, "it is not connected");
	if (is_lagging(l))
		return fail_with(why, FAIL_LATER, BUSY);
	link_put(l, &(struct wire_message){
			    .type = WIRE_QUERY, .number = q->number, .kind = q->kind, .text = q->request });
	return FAIL_NONE;
}

static bool is_awaiting(const struct peer_query *q)
{
	for (unsigned i = 0; i < q->n; i++)
		if (q->answers[i].is_awaited)
			return true;
	return false;
}

static void end_finished(struct peers *p)
{
	for (struct peer_query **at = &p->queries.outbound; *at;) {
		struct peer_query *q = *at;

		if (is_awaiting(q)) {
			at = &q->next;
			continue;
		}
		*at = q->next;
		q->done(q);
	}
}

void peers_query(struct peers *p, struct peer_query *q)
{
	q->number = ++p->queries.sent;
	q->deadline_ms = peers_now_ms(p) + QUERY_TIMEOUT_MS;
	for (unsigned i = 0; i < q->n; i++) {
		struct peer_answer *a = &q->answers[i];

		buf_init(&a->body, QUERY_ANSWER_MAX);
		if (q->kind.len > QUERY_KIND_MAX || q->request.len > QUERY_REQUEST_MAX)
			(void)fail_with(&a->why, FAIL_REFUSED, "the query is too large");
		else
			a->is_awaited = send_query(peers_link(p, &a->id), q, &a->why) == FAIL_NONE;
	}
	q->next = p->queries.outbound;
	p->queries.outbound = q;
	end_finished(p);
}

/* Stops waiting for the peer's answer, and returns it to be filled in.  NULL: it was not awaited. */
static struct peer_answer *claim_answer(struct peer_query *q, const struct node_id *peer)
{
	for (unsigned i = 0; i < q->n; i++) {
		struct peer_answer *a = &q->answers[i];

		if (a->is_awaited && node_id_equal(&a->id, peer)) {
			a->is_awaited = false;
			return a;
		}
	}
	return NULL;
}

void query_take_answer(struct link *l, const struct wire_message *m)
{
	for (struct peer_query *q = l->peers->queries.outbound; q; q = q->next) {
		struct peer_answer *a = q->number == m->number ? claim_answer(q, &l->id) : NULL;

		if (a && m->failed)
			(void)fail_with(&a->why, FAIL_LATER, "%.*s", VIEW_FMT(m->text));
		else if (a)
			buf_put(&a->body, m->text);
	}
	end_finished(l->peers);
}

void query_tick(struct peers *p, int64_t now)
{
	for (struct peer_query *q = p->queries.outbound; q; q = q->next) {
		for (unsigned i = 0; i < q->n && now >= q->deadline_ms; i++) {
			struct peer_answer *a = &q->answers[i];

			if (a->is_awaited)
				(void)fail_with(&a->why, FAIL_LATER, "it did not answer within %d seconds",
						QUERY_TIMEOUT_MS / 1000);
			a->is_awaited = false;
		}
	}
	end_finished(p);
}

/* Answering. ------------------------------------------------------------------------------------------------------- */

static void refuse(struct link *l, uint64_t number, const char *why)
{
	link_put(l, &(struct wire_message){
			    .type = WIRE_ANSWER, .number = number, .failed = true, .text = view_str(why) });
}

static void remove_inbound(struct inbound_query **at)
{
	struct inbound_query *q = *at;

	*at = q->next;
	buf_finish(&q->kind);
	buf_finish(&q->request);
	buf_finish(&q->answer);
	mem_free(q);
}

static bool is_for_mover(const struct peers *p, struct view kind)
{
	return p->mover && view_equal(kind, COPIES_QUERY);
}

static void run_handler(struct job *j)
{
	struct inbound_query *q = (struct inbound_query *)j;
	const struct peers_options *o = &q->peers->o;

	if (is_for_mover(q->peers, buf_view(&q->kind)))
		q->why.class = mover_answer(q->peers->mover, buf_view(&q->request), &q->answer, &q->why);
	else if (view_equal(buf_view(&q->kind), VERIFY_QUERY))
		q->why.class = verifier_answer(q->peers->verifier, buf_view(&q->request), &q->answer, &q->why);
	else
		q->why.class = o->answer(o->answer_ctx, buf_view(&q->kind), buf_view(&q->request), &q->answer, &q->why);
	if (q->why.class == FAIL_NONE && !buf_fits(&q->answer))
		(void)fail_with(&q->why, FAIL_REFUSED, "its answer is too large");
}

static void send_answer(const struct inbound_query *q)
{
	if (q->why.class != FAIL_NONE)
		refuse(q->link, q->number, q->why.text);
	else if (is_lagging(q->link))
		refuse(q->link, q->number, BUSY);
	else
		link_put(q->link, &(struct wire_message){
					  .type = WIRE_ANSWER, .number = q->number, .text = buf_view(&q->answer) });
}

static void answer_next(struct peers *p);

static void on_answered(struct job *j)
{
	struct inbound_query *q = (struct inbound_query *)j;
	struct peers *p = q->peers;

	p->jobs--;
	if (q->link)
		send_answer(q);
	remove_inbound(&p->queries.inbound);
	answer_next(p);
	verifier_run(p->verifier);
}

/* Skips the queries whose peers have given up. */
static void answer_next(struct peers *p)
{
	struct inbound_query **first = &p->queries.inbound;

	while (*first && peers_now_ms(p) >= (*first)->deadline_ms)
		remove_inbound(first);
	if (!*first)
		return;
	p->jobs++;
	(*first)->job = (struct job){ .work = run_handler, .done = on_answered, .home = p->o.home };
	jobs_submit(p->o.jobs, &(*first)->job);
}

static struct inbound_query *create_inbound(struct link *l, const struct wire_message *m)
{
	struct inbound_query *q = mem_zalloc(sizeof(*q));

	q->peers = l->peers;
	q->link = l;
	q->number = m->number;
	q->deadline_ms = peers_now_ms(l->peers) + QUERY_TIMEOUT_MS;
	buf_init(&q->kind, QUERY_KIND_MAX);
	buf_init(&q->request, QUERY_REQUEST_MAX);
	buf_init(&q->answer, QUERY_ANSWER_MAX);
	buf_put(&q->kind, m->kind);
	buf_put(&q->request, m->text);
	return q;
}

void query_take(struct link *l, const struct wire_message *m)
{
	struct peers *p = l->peers;
	struct inbound_query **end = &p->queries.inbound;
	unsigned waiting = 0;

	for (; *end; end = &(*end)->next)
		waiting += (*end)->link == l;
	if (l->member.limited) { /* (Q1) */
		refuse(l, m->number, "it answers only nodes that hold all users");
	} else if (!p->o.answer && !is_for_mover(p, m->kind) && !view_equal(m->kind, VERIFY_QUERY)) {
		refuse(l, m->number, "it answers no queries");
	} else if (waiting >= QUERIES_PER_LINK_MAX) { /* (Q2) */
		refuse(l, m->number, BUSY);
	} else {
		*end = create_inbound(l, m);
		if (end == &p->queries.inbound)
			answer_next(p);
	}
}

void query_link_closed(struct link *l)
{
	struct peers *p = l->peers;
	struct inbound_query *running = p->queries.inbound;

	if (l->slot == SLOT_NONE)
		return; /* it carried no query, but another link with that peer may */
	if (running && running->link == l)
		running->link = NULL;
	for (struct inbound_query **at = running ? &running->next : &p->queries.inbound; *at;) {
		if ((*at)->link == l)
			remove_inbound(at);
		else
			at = &(*at)->next;
	}
	for (struct peer_query *q = p->queries.outbound; q; q = q->next) {
		struct peer_answer *a = claim_answer(q, &l->id);

		if (a)
			(void)fail_with(&a->why, FAIL_LATER, "the connection was lost");
	}
	end_finished(p);
}
