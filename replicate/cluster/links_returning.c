/* replicate/cluster/links_returning.c - the connections of returning.h, on the links' loop.
 *
 * When a member has no record of this node, the next connection to it presents this node's vouchers.  So they share the
 * addresses and the backoff of links.  A removed node does the same, to find its stranded mail (stranded.h).
 *
 * An accepted connection counts as unauthenticated, with the timeout and the limit of a handshake, until its vouchers
 * are verified.  Only then does it get a thread. */
#include <unistd.h>

#include "lib/base/backoff.h"
#include "replicate/cluster/joining_wire.h"
#include "replicate/cluster/links_state.h"
#include "replicate/cluster/returning.h"
#include "replicate/readmission.h"

#include "lib/base/banned.h"

#define NEWCOMER_TRIES   4u     /* about 3 s, in which a member normally hears of a new node from its inviter */
#define COMPARE_FIRST_MS 2000   /* between a removed node's comparisons with a server; doubled each time, */
#define COMPARE_MAX_MS   300000 /* up to this; ours */

struct return_thread {
	struct task done; /* must be first: the task is cast to this struct */
	struct links *links;
	struct tls *tls;
	int fd;
	bool dialled;
	bool is_removed;     /* if accepted: the peer was a member */
	struct node_id peer; /* if dialled, like the next two */
	enum fail outcome;
	struct failure why;
	struct vouched_node node; /* if accepted; borrows from `frame` */
	struct buf frame;
};

void links_note_forgotten(struct links *ls, const struct node_id *id)
{
	struct link_member *m = links_member(ls, id);
	struct directory *d = links_directory(ls);

	if (m && (m->knew_us || m->tries > NEWCOMER_TRIES) && readmission_is_wanted(d, ls->peers, &ls->node.id, id)) {
		m->needs_vouchers = true;
		m->tries -= m->tries > 0; /* the same address again */
		m->next = 0;
	}
	directory_unref(&d);
}

void links_note_removed(struct links *ls, const struct node_id *id)
{
	const int64_t now_ms = ls->node.clock->steady_ms(ls->node.clock);
	struct link_member *m = links_member(ls, id);
	struct directory *d = links_directory(ls);

	if (m && m->refuses && now_ms >= m->compares_ms && !directory_is_limited(d, id)) {
		m->compares_ms = now_ms + backoff_after(++m->comparisons, COMPARE_FIRST_MS, COMPARE_MAX_MS);
		m->needs_vouchers = true;
		m->tries -= m->tries > 0; /* the same address again */
		m->next = 0;
	}
	directory_unref(&d);
}

static void note_outcome(const struct return_thread *t, struct link_member *m)
{
	links_note_failed(t->links, &m->id, false,
			  m->refuses && t->outcome != FAIL_NONE ? t->why.text : TLS_PEER_NO_RECORD);
	if (t->outcome == FAIL_NONE) {
		m->tries = 0;
		m->next = 0;
	} else if (t->outcome == FAIL_REFUSED && m->knew_us && !peers_link(t->links->peers, &m->id)) {
		(void)snprintf(m->not_readmitted, sizeof(m->not_readmitted), "%.*s", (int)PEER_TEXT_MAX - 1,
			       t->why.text);
	}
}

static void finish_exchange(struct task *task)
{
	struct return_thread *t = (struct return_thread *)task;
	struct link_member *m = t->dialled ? links_member(t->links, &t->peer) : NULL;

	if (m)
		note_outcome(t, m);
	if (t->is_removed)
		t->links->serves_removed = false;
	t->links->jobs--;
	tls_destroy(&t->tls);
	(void)close(t->fd);
	buf_finish(&t->frame);
	mem_free(t);
}

static void *run_exchange(void *thread)
{
	struct return_thread *t = thread;
	struct links *ls = t->links;

	if (t->dialled)
		t->outcome = returning_ask(t->tls, t->fd, ls->node.host, &t->why);
	else if (t->is_removed)
		returning_serve_removed(t->tls, t->fd, ls->node.host);
	else
		returning_serve(t->tls, t->fd, ls->node.host, &t->node);
	runq_post(ls->node.q, &t->done);
	atomic_fetch_sub(&ls->newcomers, 1);
	return NULL;
}

/* Passes the socket to a thread, and frees the connection.  The count rises before the check, as for a newcomer.
 * `node` is NULL if the peer was removed. */
static void start_exchange(struct link_conn *c, const struct vouched_node *node)
{
	struct return_thread *t = mem_alloc(sizeof(*t));
	struct links *ls = c->links;
	pthread_t thread;

	*t = (struct return_thread){ .done.run = finish_exchange,
				     .links = ls,
				     .tls = c->stream.tls,
				     .fd = c->stream.fd,
				     .dialled = c->dialled,
				     .peer = c->id,
				     .is_removed = !node,
				     .frame = c->in };
	if (node)
		t->node = *node;
	stream_watch(&c->stream, 0);
	if (atomic_fetch_add(&ls->newcomers, 1) >= NEWCOMERS_MAX || atomic_load(&ls->lets_nobody_in) ||
	    pthread_create(&thread, NULL, run_exchange, t) != 0) {
		atomic_fetch_sub(&ls->newcomers, 1);
		mem_free(t);
		links_end_conn(c, "this node cannot handle another join request now");
		return;
	}
	pthread_detach(thread);
	ls->jobs++;
	ls->serves_removed |= !node;
	buf_init(&c->in, 0);
	links_release_conn(c);
}

static void check_vouchers(struct link_conn *c, struct view chain)
{
	const struct links_node *me = &c->links->node;
	struct joining_wire w = { .tls = c->stream.tls, .fd = c->stream.fd, .clock = me->clock };
	struct directory *d = links_directory(c->links);
	struct vouched_node node;
	struct failure why;
	const enum fail f = voucher_check_chain(d, identity_key(me->identity), tls_peer_key(w.tls), chain, &node, &why);

	directory_unref(&d);
	if (f == FAIL_NONE) {
		start_exchange(c, &node);
		return;
	}
	joining_begin(&w, 0); /* never waits */
	(void)joining_send(&w, f == FAIL_EXISTS ? 'k' : 'e', f == FAIL_EXISTS ? VIEW_NONE : view_str(why.text), NULL);
	links_end_conn(c, why.text);
}

/* True if the peer is a former member, and this node a server that can tell what the cluster has. */
static bool is_from_removed(struct link_conn *c)
{
	const struct node_key *key = tls_peer_key(c->stream.tls);
	struct directory *d = links_directory(c->links);
	const bool is = directory_has_record(d, key) && !directory_has_member(d, key) &&
			!directory_is_limited(d, &c->links->node.id);

	directory_unref(&d);
	return is;
}

/* Removed nodes get one thread among them, so that a stolen one cannot keep others from joining. */
static void take_vouchers(struct link_conn *c, struct view chain)
{
	if (!is_from_removed(c))
		check_vouchers(c, chain);
	else if (c->links->serves_removed)
		links_end_conn(c, "this node is busy with a removed node");
	else
		start_exchange(c, NULL);
}

static void read_vouchers(struct link_conn *c)
{
	enum stream_result r = STREAM_MOVED;
	struct failure why;

	while (r == STREAM_MOVED) {
		const bool has_head = c->in.len >= JOINING_HEAD_LEN;
		const size_t len = has_head ? joining_content_len(c->in.at) : 0;

		if (has_head && (c->in.at[0] != 'v' || len > VOUCHER_CHAIN_LEN_MAX))
			break;
		if (c->in.len >= JOINING_HEAD_LEN + len) {
			take_vouchers(c, view_sub(buf_view(&c->in), JOINING_HEAD_LEN, len));
			return;
		}
		r = stream_read(&c->stream, &c->in, JOINING_HEAD_LEN + len - c->in.len, &why);
	}
	if (r == STREAM_WAITS)
		stream_watch(&c->stream, c->stream.to_read);
	else
		links_end_conn(c, "the peer sent no proof of membership");
}

void links_step_returning(struct link_conn *c)
{
	if (c->dialled)
		start_exchange(c, &(struct vouched_node){ 0 });
	else
		read_vouchers(c);
}
