/* replicate/cluster/pass_call.c - chooses a holder, and opens a call to it (pass.h). */
#include <stdlib.h>
#include <xxhash.h>

#include "lib/base/log.h"
#include "mailbox/users/placement.h"
#include "replicate/cluster/pass_state.h"

#include "lib/base/banned.h"

#define DOUBTFUL_OPEN_MS 2000  /* for a node that has no link, or has just timed out */
#define SILENT_MS        30000 /* for which a node is avoided after a timeout */
#define SETTLE_MS        2000  /* for directories to agree, when a holder has declined at the end of a move */
#define RETRY_MS         250
#define LAPTOP_CALLS     3      /* attempts; they end within the minute that mail clients wait */
#define FAILING_CALLS    3u     /* unanswered in a row, before that is reported */
#define FAILING_MS       600000 /* for which it is reported after the last of them */

enum prospect { LINKED, LINKED_BUT_SILENT, UNLINKED, DOWN }; /* best first */

struct candidate {
	struct pass_member *member;
	struct view name;
	enum prospect prospect;
	uint64_t weight; /* rendezvous hashing: the loss of a holder moves only its own share of the users */
};

struct opening {
	struct pass *pass;
	const struct node_id *node; /* NULL: any holder */
	const struct pass_request *request;
	json_t *header;
	bool was_declined;
	struct pass_conn *conn; /* the result, or NULL and … */
	struct failure why;
};

static struct candidate assess(const struct opening *o, const struct directory_node *n)
{
	struct candidate c = { .name = n->name };
	const struct view user = o->request->user;

	c.weight = XXH3_64bits_withSeed(user.at, user.len, XXH3_64bits(n->id.at, NODE_ID_LEN));
	pthread_mutex_lock(&o->pass->lock);
	c.member = pass_member(o->pass, &n->id);
	if (pass_now_ms() < c.member->silent_until_ms)
		c.prospect = c.member->is_linked ? LINKED_BUT_SILENT : DOWN;
	else
		c.prospect = c.member->is_linked ? LINKED : UNLINKED;
	pthread_mutex_unlock(&o->pass->lock);
	return c;
}

static int by_preference(const void *left, const void *right)
{
	const struct candidate *a = left, *b = right;

	if (a->prospect != b->prospect)
		return a->prospect < b->prospect ? -1 : 1;
	return (a->weight > b->weight) - (a->weight < b->weight);
}

static bool was_tried(const struct pass_request *r, const struct node_id *id)
{
	for (unsigned i = 0; i < r->n_tried; i++)
		if (node_id_equal(&r->tried[i], id))
			return true;
	return false;
}

static size_t list_candidates(const struct opening *o, const struct directory *d, struct candidate *out)
{
	const struct node_id *me = identity_id(o->pass->host->identity);
	struct directory_node node;
	size_t n = 0;

	if (directory_is_limited(d, me) && !o->request->is_open_to_limited)
		return 0;
	if (o->node && directory_node(d, o->node, &node) && pass_may_call(o->pass, &node.key))
		out[n++] = assess(o, &node);
	for (size_t at = 0; !o->node && placement_next_holder(d, o->request->user, &at, &node);)
		if (!node_id_equal(&node.id, me) && !was_tried(o->request, &node.id))
			out[n++] = assess(o, &node);
	qsort(out, n, sizeof(out[0]), by_preference);
	return n;
}

/* Sends the header on `c`, which it takes over.  False: there was no answer. */
static bool propose(struct opening *o, struct pass_conn *c, int64_t deadline_ms)
{
	const int64_t left_ms = deadline_ms - pass_now_ms();
	json_t *answer = NULL;

	pass_set_timeout(c, left_ms > 0 ? (int)left_ms : 0);
	if (pass_write_json(c, o->header, &o->why) != FAIL_NONE ||
	    pass_read_json(c, PASS_HEADER_MAX, &answer, &o->why) != FAIL_NONE) {
		pass_close(&c);
		return false;
	}
	c->was_used = true;
	if (json_is_true(json_object_get(answer, "accepted"))) {
		pass_conn_use(c, PASS_IN_CALL);
		o->conn = c;
	} else {
		const char *reason = json_string_value(json_object_get(answer, "reason"));

		(void)fail_with(&o->why, FAIL_LATER, "%s", reason ? reason : "it declined");
		o->was_declined = true;
		pass_release(&c);
	}
	json_decref(answer);
	return true;
}

/* `error`: NULL if the peer has answered. */
static void note_outcome(struct pass_member *m, const struct failure *error, int64_t deadline_ms)
{
	const int64_t now_ms = pass_now_ms();

	pthread_mutex_lock(&m->pass->lock);
	if (error) {
		m->unanswered++;
		m->unanswered_ms = now_ms;
		m->last_call = *error;
		if (now_ms >= deadline_ms)
			m->silent_until_ms = now_ms + SILENT_MS;
	} else {
		m->unanswered = 0;
		m->silent_until_ms = 0;
	}
	pthread_mutex_unlock(&m->pass->lock);
}

bool pass_is_linked(struct pass *p, const struct node_id *node)
{
	bool is_linked;

	pthread_mutex_lock(&p->lock);
	is_linked = pass_member(p, node)->is_linked;
	pthread_mutex_unlock(&p->lock);
	return is_linked;
}

bool pass_is_failing(struct pass *p, const struct node_id *node, struct failure *why)
{
	const struct pass_member *m;
	bool is_failing;

	pthread_mutex_lock(&p->lock);
	m = pass_member(p, node);
	is_failing = m->is_linked && m->unanswered >= FAILING_CALLS && pass_now_ms() - m->unanswered_ms < FAILING_MS;
	if (is_failing)
		*why = m->last_call;
	pthread_mutex_unlock(&p->lock);
	return is_failing;
}

/* The peer may have closed an idle connection.  By (P2) it is safe to try another. */
static void call_member(struct opening *o, struct pass_member *m, int timeout_ms)
{
	const int64_t deadline_ms = pass_now_ms() + timeout_ms;
	bool is_answered = false, may_retry = true;

	while (!is_answered && may_retry && pass_now_ms() < deadline_ms) {
		struct pass_conn *c = pass_connect(m, deadline_ms, &o->why);

		may_retry = c && c->was_used;
		is_answered = c && propose(o, c, deadline_ms);
	}
	note_outcome(m, is_answered ? NULL : &o->why, deadline_ms);
}

/* A laptop calls while its own fetch saturates the link, where a few lost packets make a handshake time out. */
static void call_from_laptop(struct opening *o, struct pass_member *m)
{
	unsigned calls = 0;

	do
		call_member(o, m, PASS_OPEN_MS);
	while (!o->conn && !o->was_declined && ++calls < LAPTOP_CALLS);
}

static void try_candidate(struct opening *o, const struct candidate *c)
{
	if (c->prospect == DOWN)
		(void)fail_with(&o->why, FAIL_LATER, "it is not connected");
	else if (c->prospect != UNLINKED && o->request->is_open_to_limited)
		call_from_laptop(o, c->member);
	else
		call_member(o, c->member, c->prospect == LINKED ? PASS_OPEN_MS : DOUBTFUL_OPEN_MS);
	if (o->conn)
		return;
	fail_prefix(&o->why, "%.*s", VIEW_FMT(c->name));
	log_say(c->prospect < UNLINKED ? LOG_INFO : LOG_DEBUG, "pass-failed", "node", node_hex(&c->member->id).s,
		"service", o->request->service, "error", o->why.text, NULL);
}

static void try_candidates(struct opening *o)
{
	struct directory *d = o->pass->host->directory(o->pass->host);
	struct candidate *all = mem_array(directory_count(d, DIRECTORY_NODES) + 1, sizeof(all[0]));
	const size_t n = list_candidates(o, d, all);

	(void)fail_with(&o->why, FAIL_LATER, "there is no other node to ask");
	for (size_t i = 0; i < n && !o->conn; i++)
		try_candidate(o, &all[i]);
	mem_free(all);
	directory_unref(&d);
}

static void try_until_settled(void *opening)
{
	struct opening *o = opening;
	const int64_t end_ms = pass_now_ms() + SETTLE_MS;

	try_candidates(o);
	/* A node learns that its disk works again only by storing mail, so it is asked if no other accepts. */
	if (!o->conn && o->was_declined && json_object_del(o->header, "brings_mail") == 0)
		try_candidates(o);
	while (!o->conn && !o->node && o->was_declined && pass_now_ms() < end_ms) {
		(void)fiber_poll(NULL, 0, RETRY_MS);
		o->was_declined = false;
		try_candidates(o);
	}
}

static enum fail open_call(struct opening *o, struct pass_conn **out, struct failure *why)
{
	const struct pass_request *r = o->request;
	const enum fail f = pass_enter(o->pass, why);

	if (f != FAIL_NONE)
		return f;
	o->header =
		json_pack("{s:s, s:s%, s:b, s:s*, s:O*, s:o*}", "service", r->service, "user",
			  r->user.len ? (const char *)r->user.at : "", r->user.len, "holder", o->node == NULL, "client",
			  r->client, "fields", r->fields, "brings_mail", r->brings_mail ? json_true() : NULL);
	if (o->header && json_dumpb(o->header, NULL, 0, JSON_COMPACT) <= PASS_HEADER_MAX)
		resumable_wait(try_until_settled, o);
	else
		(void)fail_with(&o->why, FAIL_LATER, "the request is too large, or not UTF-8");
	json_decref(o->header);
	pass_leave(o->pass);
	if (r->was_declined)
		*r->was_declined = o->was_declined;
	if (!o->conn)
		return fail_with(why, FAIL_LATER, "%s", o->why.text);
	*out = o->conn;
	return FAIL_NONE;
}

enum fail pass_open(struct pass *p, const struct pass_request *r, struct pass_conn **out, struct failure *why)
{
	const enum fail f = open_call(&(struct opening){ .pass = p, .request = r }, out, why);

	if (f != FAIL_NONE)
		fail_prefix(why, "no server that holds %.*s is available", VIEW_FMT(r->user));
	return f;
}

enum fail pass_open_node(struct pass *p, const struct node_id *node, const struct pass_request *r,
			 struct pass_conn **out, struct failure *why)
{
	return open_call(&(struct opening){ .pass = p, .node = node, .request = r }, out, why);
}
