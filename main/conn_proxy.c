#include "main/conn_proxy.h"

#include <arpa/inet.h>
#include <errno.h>
#include <unistd.h>
#include <utlist.h>

#include "admin/health/monitor.h"
#include "lib/base/log.h"
#include "lib/net/proxy_protocol.h"
#include "main/conn.h"
#include "main/conn_limit.h"

#include "lib/base/banned.h"

#define HEADER_TIMEOUT_S 5     /* the specification asks for at least 3, to cover a retransmission */
#define PORT_CHECK_S     1.0   /* a silent connection that ends sooner only checked that the port is open; ours */
#define LOG_INTERVAL_MS  60000 /* for each event and protocol; ours */
#define SPARE_WAITS      64u   /* beyond limits.connections, so that those clients are refused in their protocol */

/* A connection that waits for its header.  It counts as a connection of its protocol. */
struct proxy_wait {
	struct proxy_wait *prev, *next; /* of the worker's */
	struct worker *worker;
	enum listener_kind kind;
	struct network balancer;
	uint16_t port; /* the node's */
	ev_io readable;
	ev_timer deadline;
	double accepted; /* loop time */
	size_t len;
	uint8_t header[PROXY_HEADER_MAX];
};

/* Addresses. ------------------------------------------------------------------------------------------------------- */

static struct network address_of(const struct sockaddr_storage *from)
{
	struct network n = { { [10] = 0xff, 0xff }, 128 };

	if (from->ss_family == AF_INET)
		memcpy(n.at + NETWORK_IPV4_BITS / 8, &((const struct sockaddr_in *)from)->sin_addr, 4);
	else
		memcpy(n.at, &((const struct sockaddr_in6 *)from)->sin6_addr, sizeof(n.at));
	return n;
}

/* IPv4 is mapped, as accept(2) does on an IPv6 socket. */
static struct sockaddr_storage socket_address_of(const struct network *n)
{
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6 };
	struct sockaddr_storage address = { 0 };

	memcpy(&in6.sin6_addr, n->at, sizeof(n->at));
	memcpy(&address, &in6, sizeof(in6));
	return address;
}

static uint16_t local_port(int fd)
{
	struct sockaddr_in6 local = { 0 };
	socklen_t len = sizeof(local);

	(void)getsockname(fd, (struct sockaddr *)&local, &len);
	return ntohs(local.sin6_port); /* at the same offset in both families */
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

/* A misconfigured balancer fails with every health check, and strangers can send headers at will. */
static bool may_log(struct node *n, _Atomic int64_t *quiet_until_ms)
{
	const int64_t now_ms = n->clock->steady_ms(n->clock);
	int64_t until_ms = atomic_load(quiet_until_ms);

	return now_ms >= until_ms &&
	       atomic_compare_exchange_strong(quiet_until_ms, &until_ms, now_ms + LOG_INTERVAL_MS);
}

static void report(const struct proxy_wait *p, const struct failure *why)
{
	struct node *n = p->worker->node;
	struct failure fault;
	struct log_line line;
	struct buf address;

	buf_init(&address, SIZE_MAX);
	network_put(&address, &p->balancer);
	(void)fail_with(&fault, FAIL_REFUSED, "from %.*s to port %u: %s", VIEW_FMT(buf_view(&address)), p->port,
			why->text);
	health_monitor_note_proxy(n->host->health, &fault);
	if (may_log(n, &n->proxy_quiet_until_ms[p->kind].failed)) {
		log_begin(&line, LOG_WARN, "proxy-header-failed");
		log_view(&line, "address", buf_view(&address));
		log_text(&line, "protocol", listener_kind_name(p->kind));
		log_number(&line, "port", p->port);
		log_text(&line, "error", why->text);
		log_text(&line, "meaning", "the address is in proxy_protocol.trusted, so it must send a PROXY header");
		log_end(&line);
	}
	buf_finish(&address);
}

bool conn_proxy_refuses(struct node *n, enum listener_kind kind, const char *address, struct view input)
{
	struct proxy_header header;
	struct failure why;

	if (proxy_header_parse(input, &header, &why) != FAIL_NONE)
		return false;
	if (may_log(n, &n->proxy_quiet_until_ms[kind].untrusted))
		log_say(LOG_WARN, "proxy-header-untrusted", "address", address, "protocol", listener_kind_name(kind),
			"meaning",
			"if this is your load balancer, check proxy_protocol.trusted and proxy_protocol.ports", NULL);
	return true;
}

/* Waiting for the header. ------------------------------------------------------------------------------------------ */

/* Frees `p`, and returns its socket. */
static int end_wait(struct proxy_wait *p)
{
	struct worker *w = p->worker;
	const int fd = p->readable.fd;

	ev_io_stop(w->loop, &p->readable);
	ev_timer_stop(w->loop, &p->deadline);
	DL_DELETE(w->proxy_waits, p);
	atomic_fetch_sub(&w->node->connections[p->kind], 1);
	mem_free(p);
	return fd;
}

static void begin_session(struct proxy_wait *p, const struct proxy_header *header)
{
	const struct sockaddr_storage client = socket_address_of(header->is_local ? &p->balancer : &header->client);
	const bool is_on_this_host = network_has_loopback(&p->balancer);
	const enum listener_kind kind = p->kind;
	struct worker *w = p->worker;

	conn_accept_proxied(w, kind, end_wait(p), &client, is_on_this_host);
}

/* Reads what has arrived of the header (X3).  Fails as proxy_header_parse does, or with FAIL_LATER if the balancer has
 * closed the connection. */
static enum fail read_header(struct proxy_wait *p, struct proxy_header *header, struct failure *why)
{
	uint8_t *to = p->header + p->len;
	const ssize_t peeked = recv(p->readable.fd, to, sizeof(p->header) - p->len, MSG_PEEK);
	size_t wanted;
	enum fail f;

	if (peeked < 0 && (errno == EAGAIN || errno == EINTR))
		return FAIL_AGAIN;
	if (peeked <= 0)
		return fail_with(why, FAIL_LATER, "it ended without a complete PROXY header");
	f = proxy_header_parse(view_of(p->header, p->len + (size_t)peeked), header, why);
	if (f != FAIL_NONE && f != FAIL_AGAIN)
		return f;
	wanted = f == FAIL_NONE ? header->len - p->len : (size_t)peeked;
	if (recv(p->readable.fd, to, wanted, 0) != (ssize_t)wanted)
		return fail_with(why, FAIL_LATER, "it ended without a complete PROXY header");
	p->len += wanted;
	return f;
}

/* A balancer that sends no header and waits for a greeting may give up before the deadline.  That is reported too. */
static bool was_port_check(const struct proxy_wait *p)
{
	return p->len == 0 && ev_now(p->worker->loop) - p->accepted < PORT_CHECK_S;
}

static void advance(struct proxy_wait *p, bool is_overdue)
{
	struct proxy_header header = { 0 };
	struct failure why;
	const enum fail f = read_header(p, &header, &why);

	if (f == FAIL_NONE) {
		begin_session(p, &header);
		return;
	}
	if (f == FAIL_AGAIN && !is_overdue)
		return;
	if (f == FAIL_AGAIN)
		(void)fail_with(&why, FAIL_REFUSED, "no complete PROXY header arrived within %d s", HEADER_TIMEOUT_S);
	if (f != FAIL_LATER || !was_port_check(p))
		report(p, &why);
	(void)close(end_wait(p));
}

static void on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	(void)loop;
	(void)revents;
	advance(io->data, false);
}

/* Reads once more: it may be this loop that is late. */
static void on_deadline(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop;
	(void)revents;
	advance(t->data, true);
}

static void begin_wait(struct worker *w, enum listener_kind kind, int fd, const struct network *balancer, uint16_t port)
{
	struct proxy_wait *p = mem_zalloc(sizeof(*p));

	p->worker = w;
	p->kind = kind;
	p->balancer = *balancer;
	p->port = port;
	ev_now_update(w->loop);
	p->accepted = ev_now(w->loop);
	ev_io_init(&p->readable, on_readable, fd, EV_READ);
	ev_timer_init(&p->deadline, on_deadline, HEADER_TIMEOUT_S, 0);
	p->readable.data = p->deadline.data = p;
	ev_io_start(w->loop, &p->readable);
	ev_timer_start(w->loop, &p->deadline);
	DL_APPEND(w->proxy_waits, p);
	atomic_fetch_add(&w->node->connections[kind], 1);
	advance(p, false); /* the header is usually there already */
}

static void turn_away(int fd, const struct network *balancer)
{
	struct log_line line;
	struct buf address;

	buf_init(&address, SIZE_MAX);
	network_put(&address, balancer);
	log_begin(&line, LOG_WARN, "connection-refused");
	log_view(&line, "address", buf_view(&address));
	log_text(&line, "reason", "connections_max");
	log_end(&line);
	buf_finish(&address);
	(void)close(fd);
}

bool conn_proxy_accept(struct worker *w, enum listener_kind kind, int fd, const struct sockaddr_storage *from)
{
	struct network peer;
	struct conf *conf;
	uint16_t port = 0;
	bool has_header, has_room;

	if (from->ss_family == AF_UNIX)
		return false;
	peer = address_of(from);
	conf = node_conf(w->node);
	has_header = conf_balancers_has_address(&conf->balancers, &peer);
	if (has_header) {
		port = local_port(fd);
		has_header = conf_balancers_has_port(&conf->balancers, port);
	}
	has_room = has_header && conn_limit_admits(w->node, kind, conf->connections_max + SPARE_WAITS);
	conf_unref(&conf);
	if (has_room)
		begin_wait(w, kind, fd, &peer, port);
	else if (has_header)
		turn_away(fd, &peer);
	return has_header;
}

void conn_proxy_drain(struct worker *w)
{
	struct proxy_wait *p, *next;

	DL_FOREACH_SAFE(w->proxy_waits, p, next)
		(void)close(end_wait(p));
}
