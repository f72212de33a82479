#include "local/import_wire.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"
#include "local/import_table.h"
#include "net/dial.h"
#include "net/tls.h"

#include "base/banned.h"

#define PATIENCE_MS 300000 /* a server may have to open a huge mailbox */
#define READ_ROOM   (256u << 10)
#define AWAY_S      120u /* that a server may need to start again */

struct import_wire {
	struct moving_wire wire; /* first: a wire is cast back */
	int fd;                  /* -1: none */
	struct host_port to;
	char host[HOST_PORT_MAX + 1], port[6];
	bool any_certificate, is_here;
	bool heard; /* TLS stands: what breaks now is the connection */
	struct tls_context *context;
	struct tls *tls;
};

static struct import_wire *wire_of(struct moving_wire *w)
{
	return (struct import_wire *)w;
}

static enum fail wait_for(struct import_wire *w, short events, struct failure *why)
{
	struct pollfd p = { .fd = w->fd, .events = events };
	int n;

	do
		n = poll(&p, 1, PATIENCE_MS);
	while (n < 0 && errno == EINTR);
	return n > 0 ? FAIL_NONE : fail_with(why, FAIL_LATER, "%s does not answer any more", w->host);
}

static enum fail lost(const struct import_wire *w, struct failure *why)
{
	return fail_with(why, FAIL_LATER, "%s closed the connection; to go on, run this again", w->host);
}

/* What TLS waits for; or the end. */
static enum fail after_tls(struct import_wire *w, enum tls_result r, struct failure *why)
{
	switch (r) {
	case TLS_WANT_READ:
		return wait_for(w, POLLIN, why);
	case TLS_WANT_WRITE:
		return wait_for(w, POLLOUT, why);
	case TLS_CLOSED:
		return lost(w, why);
	case TLS_BROKEN:
		fail_prefix(why, "%s", w->host);
		return w->heard ? FAIL_LATER : FAIL_REFUSED;
	case TLS_MOVED:
		w->heard = true;
		break;
	}
	return FAIL_NONE;
}

static enum fail read_wire(struct moving_wire *wire, struct buf *in, struct failure *why)
{
	struct import_wire *w = wire_of(wire);
	size_t before = in->len;

	while (in->len == before) {
		enum fail f;
		ssize_t n;

		if (w->tls) {
			f = after_tls(w, tls_read(w->tls, in, READ_ROOM, why), why);
			if (f != FAIL_NONE)
				return f;
			continue;
		}
		n = recv(w->fd, buf_reserve(in, READ_ROOM), READ_ROOM, 0);
		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
			return lost(w, why);
		if (n > 0)
			in->len += (size_t)n;
		else if (wait_for(w, POLLIN, why) != FAIL_NONE)
			return FAIL_LATER;
	}
	return FAIL_NONE;
}

static enum fail write_clear(struct import_wire *w, struct view octets, struct failure *why)
{
	while (octets.len) {
		ssize_t n = send(w->fd, octets.at, octets.len, MSG_NOSIGNAL);

		if (n < 0 && errno != EAGAIN && errno != EINTR)
			return lost(w, why);
		octets = view_from(octets, n > 0 ? (size_t)n : 0);
		if (n < 0 && wait_for(w, POLLOUT, why) != FAIL_NONE)
			return FAIL_LATER;
	}
	return FAIL_NONE;
}

static enum fail write_wire(struct moving_wire *wire, struct view octets, struct failure *why)
{
	struct import_wire *w = wire_of(wire);
	enum fail f = FAIL_NONE;
	struct buf out;

	if (!w->tls)
		return write_clear(w, octets, why);
	buf_init(&out, octets.len);
	buf_put(&out, octets);
	while (out.len && f == FAIL_NONE)
		f = after_tls(w, tls_write(w->tls, &out, why), why);
	if (out.at)
		explicit_bzero(out.at, out.room); /* it may have been a password */
	buf_finish(&out);
	return f;
}

static enum fail secure(struct moving_wire *wire, struct failure *why)
{
	struct import_wire *w = wire_of(wire);
	struct tls_demand demand = { .trust = w->any_certificate || w->is_here ? TLS_ANY : TLS_NAMED,
				     .name = view_str(w->host) };

	(void)why;
	w->context = tls_dial_context();
	w->tls = tls_dial(w->context, w->fd, &demand);
	wire->is_secure = true;
	return FAIL_NONE;
}

static bool is_this_machine(int fd)
{
	struct sockaddr_storage peer = { 0 };
	socklen_t len = sizeof(peer);
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)&peer;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&peer;

	if (getpeername(fd, (struct sockaddr *)&peer, &len) < 0)
		return false;
	if (peer.ss_family == AF_INET)
		return ntohl(v4->sin_addr.s_addr) >> 24 == 127;
	return peer.ss_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr);
}

static enum fail read_address(const char *host, struct host_port *out, struct failure *why)
{
	char with_port[HOST_PORT_MAX + 16];

	if (host_port_read(view_str(host), out, NULL) == FAIL_NONE)
		return FAIL_NONE;
	(void)snprintf(with_port, sizeof(with_port), "%s:993", host);
	return host_port_read(view_str(with_port), out, why);
}

static void disconnect(struct import_wire *w)
{
	tls_destroy(&w->tls);
	tls_context_unref(&w->context);
	if (w->fd >= 0)
		(void)close(w->fd);
	w->fd = -1;
	w->heard = w->wire.is_secure = false;
}

static enum fail connect_wire(struct import_wire *w, struct failure *why)
{
	enum fail f = dial_and_wait(&w->to, 0, &w->fd, why);

	if (f != FAIL_NONE)
		return f;
	w->is_here = is_this_machine(w->fd);
	if (strcmp(w->port, "143") != 0 && !(w->is_here && strcmp(w->port, "993") != 0))
		f = secure(&w->wire, why);
	w->wire.is_secure |= w->is_here;
	return f;
}

static enum fail connect_again(struct moving_wire *wire, struct failure *why)
{
	struct import_wire *w = wire_of(wire);
	unsigned waited_s = 0;
	enum fail f;

	import_progress_end();
	(void)fprintf(stderr, "posthorn: %s has broken off; connecting again\n", w->host);
	for (unsigned pause_s = 1;; pause_s *= 2) {
		disconnect(w);
		f = connect_wire(w, why);
		if (f != FAIL_LATER || waited_s >= AWAY_S)
			return f;
		(void)poll(NULL, 0, (int)pause_s * 1000);
		waited_s += pause_s;
	}
}

enum fail import_wire_open(const char *host, bool any_certificate, struct moving_wire **out, struct failure *why)
{
	struct import_wire *w;
	struct host_port to;
	enum fail f = read_address(host, &to, why);

	if (f != FAIL_NONE)
		return f;
	w = mem_zalloc(sizeof(*w));
	w->wire = (struct moving_wire){ read_wire, write_wire, secure, connect_again, false };
	w->fd = -1;
	w->to = to;
	w->any_certificate = any_certificate;
	host_port_split(&to, w->host, w->port);
	*out = &w->wire;
	return connect_wire(w, why);
}

void import_wire_close(struct moving_wire **at)
{
	struct import_wire *w = *at ? wire_of(*at) : NULL;

	*at = NULL;
	if (!w)
		return;
	disconnect(w);
	mem_free(w);
}
