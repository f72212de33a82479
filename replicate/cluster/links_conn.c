/* cluster/links_conn.c - sockets with other nodes: accepted or dialled, shaken hands, then a link.
 *
 * What is to be sent is written once a turn of the loop, so that messages of one turn share a TLS record. */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "replicate/cluster/links_state.h"
#include "replicate/cluster/pass_node.h"

#include "lib/base/banned.h"

#define HANDSHAKE_S   10.0
#define WAITING_MAX   ((size_t)64 << 20)  /* octets of messages that workers have not taken: then nothing is read */
#define PARTING_S     5.0                 /* for the last words to go out */
#define IN_MAX        ((size_t)WIRE_FRAME_MAX + TLS_RECORD_MAX)
#define READS_MAX     16    /* records, before the loop turns: it has others to serve */
#define OUT_SEND_MS   60000 /* TCP: unacknowledged for so long, the connection is dead */
#define STRANGERS_MAX 60u   /* that have dialled us and not shown who they are; HANDSHAKE_S each */

static void conn_step(struct link_conn *c);

/* Ending. ------------------------------------------------------------------------------------------------------------ */

static void conn_free(struct link_conn *c)
{
	ev_timer_stop(c->links->loop, &c->patience);
	stream_close(&c->stream);
	buf_finish(&c->in);
	DL_DELETE(c->links->conns, c);
	mem_free(c);
}

void links_release_conn(struct link_conn *c)
{
	c->stream.tls = NULL;
	c->stream.fd = -1;
	conn_free(c);
}

void links_end_conn(struct link_conn *c, const char *why)
{
	struct links *ls = c->links;
	struct node_id id = c->link ? *link_id(c->link) : c->id;
	bool known = c->link || c->dialled, refuses = c->stream.tls && tls_peer_is_unknown(c->stream.tls);
	bool is_forgotten = c->stream.tls && tls_peer_is_forgotten(c->stream.tls);
	bool is_incompatible = c->link && link_peer_release(c->link) != PEER_IS_COMPATIBLE; /* logged only once */
	bool is_search = c->stream.tls && tls_peer_is_for(c->stream.tls, TLS_FINDING); /* also reaches its own node */
	char words[PEER_TEXT_MAX]; /* the link's own words go with it */
	struct log_line line;

	(void)snprintf(words, sizeof(words), "%s", is_incompatible ? link_why(c->link) : why);
	if (is_incompatible)
		links_note_incompatible(ls, c->link);
	log_begin(&line, (c->link || !c->dialled) && !is_incompatible && !is_search ? LOG_INFO : LOG_DEBUG,
		  known ? "link-ended" : "stranger-left");
	if (known)
		peers_log_node(&line, &ls->host, &id);
	log_text(&line, "address", c->address.text);
	log_text(&line, "reason", words);
	log_end(&line);
	if (c->link)
		membership_link_ends(&ls->membership, c->link);
	link_close(&c->link);
	if (c->stream.tls && tls_peer_is_unexpected(c->stream.tls) && !pass_is_relayed(&c->address))
		links_note_other_node(ls, &c->address);
	conn_free(c);
	if (known)
		links_note_failed(ls, &id, refuses, words);
	if (is_forgotten)
		links_note_forgotten(ls, &id);
	else if (known && refuses)
		links_note_removed(ls, &id);
}

void links_close_all(struct links *ls)
{
	while (ls->conns)
		links_end_conn(ls->conns, "this node is closing its links");
}

/* Newcomers: on a thread of their own, as their exchange waits. ------------------------------------------------------ */

struct newcomer {
	struct links *links;
	struct tls *tls;
	int fd;
};

static void *serve_newcomer(void *arg)
{
	struct newcomer *n = arg;

	n->links->node.newcomer(n->links->node.ctx, n->tls, n->fd);
	tls_destroy(&n->tls);
	close(n->fd);
	atomic_fetch_sub(&n->links->newcomers, 1);
	mem_free(n);
	return NULL;
}

static void hand_over_newcomer(struct link_conn *c)
{
	struct newcomer *n;
	pthread_t thread;

	if (atomic_load(&c->links->newcomers) >= NEWCOMERS_MAX) {
		links_end_conn(c, "too many concurrent join requests");
		return;
	}
	atomic_fetch_add(&c->links->newcomers, 1); /* before the look: links_end_newcomers does both the other way round */
	if (atomic_load(&c->links->lets_nobody_in)) {
		atomic_fetch_sub(&c->links->newcomers, 1);
		links_end_conn(c, "this node is about to stop");
		return;
	}
	n = mem_zalloc(sizeof(*n));
	*n = (struct newcomer){ c->links, c->stream.tls, c->stream.fd };
	if (pthread_create(&thread, NULL, serve_newcomer, n) != 0) {
		atomic_fetch_sub(&c->links->newcomers, 1);
		mem_free(n);
		links_end_conn(c, "cannot start a thread for a joining node");
		return;
	}
	pthread_detach(thread);
	stream_watch(&c->stream, 0); /* before the descriptor may be closed by the other */
	c->stream.tls = NULL;
	c->stream.fd = -1;
	links_end_conn(c, "handling a join request");
}

/* Octets. ------------------------------------------------------------------------------------------------------------ */

/* False: the connection is gone. */
static bool flush(struct link_conn *c)
{
	struct failure why = { 0 };
	enum stream_result r;
	bool reads;

	c->dirty = false;
	r = stream_write(&c->stream, link_out(c->link), &why);
	if (r == STREAM_BROKEN || r == STREAM_CLOSED) {
		links_end_conn(c, r == STREAM_CLOSED ? "the peer closed the connection" : why.text);
		return false;
	}
	if (link_is_over(c->link) && link_out(c->link)->len == 0) {
		links_end_conn(c, link_why(c->link));
		return false;
	}
	link_sent(c->link);
	if (link_is_over(c->link) && !ev_is_active(&c->patience)) {
		ev_timer_set(&c->patience, PARTING_S, 0);
		ev_timer_start(c->links->loop, &c->patience);
	}
	/* Nothing more is taken from a peer that is shown the door. */
	reads = !link_is_over(c->link) && !c->held;
	stream_watch(&c->stream, (reads ? c->stream.to_read : 0) | (r == STREAM_WAITS ? c->stream.to_write : 0));
	return true;
}

/* A peer must not fill the memory with what workers are slower to take in. */
static bool hold(struct link_conn *c)
{
	struct links *ls = c->links;

	c->held = atomic_load(&ls->node.exchange->waiting) > WAITING_MAX;
	if (c->held) {
		c->dirty = true; /* nothing is watched for its sake */
		if (!ev_is_active(&ls->retry))
			ev_timer_again(ls->loop, &ls->retry);
	}
	return c->held;
}

static void take_input(struct link_conn *c)
{
	enum stream_result r = STREAM_MOVED;

	if (hold(c))
		return;
	for (int i = 0; i < READS_MAX && !link_is_over(c->link); i++) {
		struct failure why = { 0 };
		size_t had = c->in.len;

		r = stream_read(&c->stream, &c->in, TLS_RECORD_MAX, &why);
		if (r == STREAM_CLOSED || r == STREAM_BROKEN) {
			links_end_conn(c, r == STREAM_CLOSED ? "the peer closed the connection" : why.text);
			return;
		}
		if (r == STREAM_WAITS) {
			link_note_input(c->link);
			break;
		}
		(void)link_take(c->link, &c->in);
		if (link_slot(c->link) != PEERS_MAX) /* a peer whose HELLO is refused counts as silent, as in a partition */
			links_note_heard(c->links, link_id(c->link));
		if (link_is_over(c->link))
			break; /* flushed, then ended */
		if (c->in.len - had < TLS_RECORD_MAX && c->stream.drained)
			break; /* no more has come, as a rule; if it has, the loop tells */
	}
	c->dirty = true;
	if (r == STREAM_MOVED && !c->stream.drained && !link_is_over(c->link))
		ev_feed_event(c->links->loop, &c->stream.readable, EV_READ);
}

/* The handshake. ----------------------------------------------------------------------------------------------------- */

static void note_rtt(struct link_conn *c)
{
	struct tcp_info info = { .tcpi_min_rtt = UINT32_MAX }; /* stays so if the kernel does not report it */
	socklen_t len = sizeof(info);

	if (getsockopt(c->stream.fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0)
		link_note_least_rtt(c->link, info.tcpi_min_rtt);
}

static void hand_over_to_pass(struct link_conn *c)
{
	stream_watch(&c->stream, 0);
	pass_accept(c->links->node.pass, c->stream.tls, c->stream.fd, &c->address);
	links_release_conn(c);
}

static void shaken(struct link_conn *c)
{
	struct links *ls = c->links;
	struct node_id id;

	c->shaken = true;
	if (tls_peer_purpose(c->stream.tls) == TLS_RETURNING) {
		links_step_returning(c);
		return;
	}
	ev_timer_stop(ls->loop, &c->patience);
	if (tls_peer_purpose(c->stream.tls) == TLS_JOINING) {
		hand_over_newcomer(c);
		return;
	}
	if (tls_peer_purpose(c->stream.tls) == TLS_FINDING) {
		links_serve_finding(c);
		return;
	}
	if (tls_peer_purpose(c->stream.tls) == TLS_PASSING) {
		hand_over_to_pass(c);
		return;
	}
	id = node_id_of_key(tls_peer_key(c->stream.tls));
	if (node_id_equal(&id, &ls->node.id)) {
		links_end_conn(c, "the peer is this node itself, or a copy of its data directory");
		return;
	}
	c->since = clock_unix_s(ls->node.clock);
	tls_read_ahead(c->stream.tls);
	c->link = link_open(ls->peers, &id, c->dialled);
	note_rtt(c);
	stream_watch(&c->stream, EV_READ);
	take_input(c);
}

static void shake(struct link_conn *c)
{
	struct failure why = { 0 };
	enum tls_result r = tls_peer_shake(c->stream.tls, &why);

	if (r == TLS_MOVED)
		shaken(c);
	else if (r == TLS_WANT_READ || r == TLS_WANT_WRITE)
		stream_watch(&c->stream, r == TLS_WANT_READ ? EV_READ : EV_WRITE);
	else
		links_end_conn(c, r == TLS_CLOSED ? "the peer closed the connection during the handshake" : why.text);
}

static void conn_step(struct link_conn *c)
{
	if (!c->shaken)
		shake(c);
	else if (!c->link)
		links_step_returning(c);
	else
		take_input(c);
}

/* Sockets. ----------------------------------------------------------------------------------------------------------- */

static void on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	(void)loop;
	(void)revents;
	conn_step((struct link_conn *)((uint8_t *)io - offsetof(struct link_conn, stream.readable)));
}

static void on_writable(struct ev_loop *loop, ev_io *io, int revents)
{
	struct link_conn *c = (struct link_conn *)((uint8_t *)io - offsetof(struct link_conn, stream.writable));

	(void)loop;
	(void)revents;
	if (c->link && c->stream.to_read == EV_READ)
		c->dirty = true;
	else
		conn_step(c);
}

static void on_patience_over(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct link_conn *c = (struct link_conn *)((uint8_t *)t - offsetof(struct link_conn, patience));

	(void)loop;
	(void)revents;
	links_end_conn(c, c->link ? link_why(c->link) : "no connection within 10 seconds");
}

static void tune(int fd)
{
	int yes = 1;
	unsigned ms = OUT_SEND_MS;

	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof(ms));
}

static struct link_conn *conn_create(struct links *ls, int fd)
{
	struct link_conn *c = mem_zalloc(sizeof(*c));

	c->links = ls;
	tune(fd);
	stream_open(&c->stream, fd, on_readable, on_writable);
	stream_enter(&c->stream, ls->loop);
	buf_init(&c->in, IN_MAX);
	ev_timer_init(&c->patience, on_patience_over, HANDSHAKE_S, 0);
	ev_timer_start(ls->loop, &c->patience);
	DL_APPEND(ls->conns, c);
	return c;
}

void links_connected(struct links *ls, const struct node_id *id, const struct host_port *address, int fd)
{
	struct link_conn *c = conn_create(ls, fd);
	struct directory *d = links_directory(ls);
	struct link_member *m = links_member(ls, id);
	struct directory_node n;

	c->dialled = true;
	c->id = *id;
	c->address = *address;
	if (m && directory_node(d, id, &n)) {
		stream_secure(&c->stream, (m->needs_vouchers ? tls_peer_dial_return : tls_peer_dial)(ls->tls, fd, &n.key));
		m->needs_vouchers = false;
		shake(c);
	} else {
		links_end_conn(c, "the peer is no longer a member");
	}
	directory_unref(&d);
}

static void name_address(struct link_conn *c, const struct sockaddr_storage *from)
{
	char text[INET6_ADDRSTRLEN] = "?";
	const void *at = from->ss_family == AF_INET6 ? (const void *)&((const struct sockaddr_in6 *)from)->sin6_addr
						     : (const void *)&((const struct sockaddr_in *)from)->sin_addr;
	unsigned port = ntohs(((const struct sockaddr_in *)from)->sin_port); /* at one place in both */

	inet_ntop(from->ss_family, at, text, sizeof(text));
	(void)snprintf(c->address.text, sizeof(c->address.text), from->ss_family == AF_INET6 ? "[%s]:%u" : "%s:%u",
		       text, port);
}

/* Who holds connections open and says nothing must not keep members out, who need a moment: the oldest makes room. */
static void make_room(struct links *ls)
{
	struct link_conn *c, *oldest = NULL;
	unsigned n = 0;

	DL_FOREACH(ls->conns, c)
	if (!c->link && !c->dialled) {
		oldest = oldest ? oldest : c;
		n++;
	}
	if (n >= STRANGERS_MAX)
		links_end_conn(oldest, "too many unauthenticated connections");
}

struct link_conn *links_accept(struct links *ls, int fd)
{
	struct link_conn *c;

	make_room(ls);
	c = conn_create(ls, fd);
	stream_secure(&c->stream, tls_peer_accept(ls->tls, fd));
	stream_watch(&c->stream, EV_READ);
	return c;
}

static void take(struct acceptor *a, int fd, const struct sockaddr_storage *from)
{
	name_address(links_accept(((struct link_listener *)a)->links, fd), from);
}

void links_listen(struct links *ls)
{
	ls->n_listeners = ls->node.n_listeners;
	ls->listeners = mem_array(ls->n_listeners, sizeof(ls->listeners[0]));
	for (unsigned i = 0; i < ls->n_listeners; i++) {
		struct link_listener *l = &ls->listeners[i];

		l->links = ls;
		l->acceptor.take = take;
		l->acceptor.protocol = "peers";
		accept_start(&l->acceptor, ls->loop, ls->node.listeners[i]);
	}
}

void links_unlisten(struct links *ls)
{
	for (unsigned i = 0; i < ls->n_listeners; i++)
		accept_stop(&ls->listeners[i].acceptor);
}

/* Output. ------------------------------------------------------------------------------------------------------------ */

struct link_conn *links_conn_of(struct links *ls, const struct link *l)
{
	struct link_conn *c;

	DL_FOREACH(ls->conns, c)
	if (c->link == l)
		return c;
	return NULL;
}

void links_stirred(struct links *ls, struct link *l)
{
	struct link_conn *c = links_conn_of(ls, l);

	if (c)
		c->dirty = true;
}

void links_octets(int fd, uint64_t *sent, uint64_t *received)
{
	struct tcp_info info = { 0 };
	socklen_t len = sizeof(info);

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0)
		return;
	*sent = info.tcpi_bytes_acked;
	*received = info.tcpi_bytes_received;
}

void links_drop_redialled(struct links *ls)
{
	struct link_conn *c, *next;

	DL_FOREACH_SAFE(ls->conns, c, next)
	{
		struct link_member *m = c->link && c->dialled ? links_member(ls, link_id(c->link)) : NULL;
		const struct host_port *here = m && !pass_is_relayed(&c->address) ? addresses_find(ls->addresses, &m->id) : NULL;

		if (!m || !(m->redial || (here && strcmp(here->text, c->address.text) != 0)))
			continue;
		m->redial = false;
		links_end_conn(c, "its address was changed");
		m->next = 0;
	}
}

void links_read_held(struct links *ls)
{
	struct link_conn *c, *next;

	DL_FOREACH_SAFE(ls->conns, c, next)
	if (c->held) {
		c->held = false;
		stream_watch(&c->stream, EV_READ);
		take_input(c);
	}
}

void links_flush(struct links *ls)
{
	struct link_conn *c, *next;

	DL_FOREACH_SAFE(ls->conns, c, next)
	if (c->link && c->dirty)
		flush(c);
}
