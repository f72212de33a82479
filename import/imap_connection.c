/* import/imap_connection.c - the socket and TLS below an IMAP import (imap_connection.h).
 *
 * A cleartext server speaks first, and a TLS server waits for the client's handshake, so each can be recognised: the
 * first by a greeting in place of a handshake, the second by its silence.  Without --tls the connection adapts to what
 * it finds; with --tls, a mismatch is an error that names the right mode. */
#include "import/imap_connection.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "import/sources/imap.h"
#include "lib/base/backoff.h"
#include "lib/base/mem.h"
#include "lib/net/dial.h"
#include "lib/net/tls.h"

#include "lib/base/banned.h"

#define PATIENCE_MS 300000 /* a server may have to open a huge mailbox */
#define GREETING_MS 60000  /* for the handshake and the greeting */
#define SILENCE_MS  2000   /* without a greeting, before a handshake is tried */
#define PROBE_MS    10000  /* for the answer to that handshake */
#define READ_ROOM   (256u << 10)
#define AWAY_S      120u /* time allowed for a server to restart */

struct import_wire {
	struct import_transport wire; /* first: a wire is cast back */
	int fd;                       /* -1: none */
	struct import_observer *observer;
	struct host_port to;
	char host[HOST_PORT_MAX + 1], port[6];
	bool any_certificate, verifies_local_host, is_here;
	enum import_tls mode; /* as the user chose it */
	bool is_implicit;     /* connections begin with a handshake */
	bool is_cleartext;    /* the server answered a handshake with a greeting */
	int timeout_ms;
	struct buf greeting; /* read with the handshake, and not yet passed on */
	bool heard;          /* TLS is established: later errors are connection failures */
	struct tls_context *context;
	struct tls *tls;
};

static struct import_wire *wire_of(struct import_transport *w)
{
	return (struct import_wire *)w;
}

static bool is_ready(const struct import_wire *w, short events, int timeout_ms)
{
	int error;

	do
		error = dial_await(w->fd, events, w->observer->cancel_fd, timeout_ms);
	while (error == EINTR);
	return error == 0;
}

static enum fail wait_for(struct import_wire *w, short events, struct failure *why)
{
	if (is_ready(w, events, w->timeout_ms))
		return FAIL_NONE;
	if (import_check_cancelled(w->observer, 0, why) != FAIL_NONE)
		return FAIL_LATER; /* the connection is unusable, and connect_again gives up */
	return fail_with(why, FAIL_LATER, "%s has not answered for %d s", w->host, w->timeout_ms / 1000);
}

static enum fail lost(const struct import_wire *w, struct failure *why)
{
	return fail_with(why, FAIL_LATER, "%s closed the connection; run the import again to resume", w->host);
}

/* Waits for the I/O that TLS needs, or returns its failure. */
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

static enum fail read_wire(struct import_transport *wire, struct buf *in, struct failure *why)
{
	struct import_wire *w = wire_of(wire);
	size_t before = in->len;

	if (import_check_cancelled(w->observer, 0, why) != FAIL_NONE) /* a fast server never makes us wait */
		return FAIL_LATER;
	buf_put(in, buf_view(&w->greeting));
	buf_clear(&w->greeting);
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
	w->timeout_ms = PATIENCE_MS;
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

static enum fail write_wire(struct import_transport *wire, struct view octets, struct failure *why)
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

static void start_tls(struct import_wire *w, enum tls_trust trust)
{
	struct tls_demand demand = { .trust = trust, .name = view_str(w->host) };

	w->context = tls_dial_context();
	w->tls = tls_dial(w->context, w->fd, &demand);
}

static enum fail secure(struct import_transport *wire, struct failure *why)
{
	struct import_wire *w = wire_of(wire);

	(void)why;
	start_tls(w, w->any_certificate || (w->is_here && !w->verifies_local_host) ? TLS_ANY : TLS_NAMED);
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

static enum fail read_address(const char *host, enum import_tls mode, struct host_port *out, struct failure *why)
{
	char with_port[HOST_PORT_MAX + 16];

	if (host_port_read(view_str(host), out, NULL) == FAIL_NONE)
		return FAIL_NONE;
	(void)snprintf(with_port, sizeof(with_port), "%s:%d", host,
		       mode == IMPORT_TLS_STARTTLS || mode == IMPORT_TLS_OFF ? 143 : 993);
	return host_port_read(view_str(with_port), out, why);
}

static void disconnect(struct import_wire *w)
{
	tls_destroy(&w->tls);
	tls_context_unref(&w->context);
	if (w->fd >= 0)
		(void)close(w->fd);
	w->fd = -1;
	w->heard = w->is_cleartext = w->wire.is_secure = false;
	buf_clear(&w->greeting);
}

static enum fail dial(struct import_wire *w, struct failure *why)
{
	enum fail f;

	disconnect(w);
	f = dial_by_policy(&(struct dial_policy){ .cancel_fd = w->observer->cancel_fd }, &w->to, &w->fd, why);
	w->is_here = f == FAIL_NONE && is_this_machine(w->fd);
	w->timeout_ms = GREETING_MS;
	return f;
}

/* After a failed handshake: TLS has taken "* OK " for the header of a record, and left the rest of that line. */
static bool has_unread_text(const struct import_wire *w)
{
	uint8_t rest[64];
	ssize_t n = recv(w->fd, rest, sizeof(rest), MSG_PEEK | MSG_DONTWAIT);

	for (ssize_t i = 0; i < n && rest[i] != '\n'; i++)
		if (rest[i] < ' ' && rest[i] != '\r')
			return false;
	return n > 0;
}

/* Completes the handshake, and reads the start of the greeting.  Sets `is_cleartext` if that came without TLS. */
static enum fail shake_hands(struct import_wire *w, struct failure *why)
{
	enum fail f = FAIL_NONE;

	while (f == FAIL_NONE && w->greeting.len == 0)
		f = after_tls(w, tls_read(w->tls, &w->greeting, READ_ROOM, why), why);
	w->is_cleartext = f == FAIL_REFUSED && has_unread_text(w);
	if (w->is_cleartext)
		return fail_with(why, FAIL_REFUSED, "%s sent a greeting without TLS; use --tls starttls", w->to.text);
	if (f == FAIL_LATER)
		fail_prefix(why, "TLS handshake");
	return f;
}

/* Tries a handshake with a silent server, which spoils the connection.  A TLS alert is an answer, too. */
static bool answers_handshake(struct import_wire *w)
{
	struct failure why;
	enum fail f;

	start_tls(w, TLS_ANY);
	w->timeout_ms = PROBE_MS;
	f = shake_hands(w, &why);
	return !w->is_cleartext && (f != FAIL_LATER || tls_describe(w->tls).len > 0);
}

/* Starts the new connection, with a handshake if `is_implicit`. */
static enum fail begin(struct import_wire *w, struct failure *why)
{
	enum fail f;

	if (!w->is_implicit) {
		w->wire.is_secure = w->mode == IMPORT_TLS_OFF || (w->mode == IMPORT_TLS_AUTO && w->is_here);
		return FAIL_NONE;
	}
	f = secure(&w->wire, why);
	return f == FAIL_NONE ? shake_hands(w, why) : f;
}

static enum fail connect_wire(struct import_wire *w, struct failure *why)
{
	enum fail f = dial(w, why);

	return f == FAIL_NONE ? begin(w, why) : f;
}

static bool guess_implicit(const struct import_wire *w)
{
	if (w->mode != IMPORT_TLS_AUTO)
		return w->mode == IMPORT_TLS_IMPLICIT;
	if (strcmp(w->port, "143") == 0 || strcmp(w->port, "110") == 0)
		return false;
	return strcmp(w->port, "993") == 0 || strcmp(w->port, "995") == 0 || !w->is_here;
}

/* Connects, and finds out whether the server expects a handshake first. */
static enum fail connect_first(struct import_wire *w, struct failure *why)
{
	enum fail f = dial(w, why);

	if (f != FAIL_NONE)
		return f;
	w->is_implicit = guess_implicit(w);
	if (w->is_implicit || is_ready(w, POLLIN, SILENCE_MS)) {
		f = begin(w, why);
	} else {
		w->is_implicit = answers_handshake(w);
		if (w->is_implicit && w->mode != IMPORT_TLS_AUTO)
			return fail_with(why, FAIL_REFUSED, "%s expects a TLS handshake; use --tls implicit",
					 w->to.text);
		f = connect_wire(w, why);
	}
	if (!w->is_cleartext || w->mode != IMPORT_TLS_AUTO)
		return f;
	w->is_implicit = false;
	return connect_wire(w, why);
}

static void pause_wire(struct import_transport *wire, uint32_t ms, const struct failure *reason)
{
	struct import_observer *o = wire_of(wire)->observer;
	struct failure note;

	if (import_check_cancelled(o, 0, &note) != FAIL_NONE)
		return;
	(void)fail_with(&note, FAIL_LATER, "%s; trying again in %u s", reason->text, (ms + 999) / 1000);
	o->notice(o, note.text);
	(void)import_check_cancelled(o, (int)ms, &note);
}

static enum fail connect_again(struct import_transport *wire, struct failure *why)
{
	struct import_wire *w = wire_of(wire);
	unsigned waited_s = 0;
	struct failure note;
	enum fail f = import_check_cancelled(w->observer, 0, why);

	if (f != FAIL_NONE)
		return f;
	(void)fail_with(&note, FAIL_LATER, "%s closed the connection; reconnecting", w->host);
	w->observer->notice(w->observer, note.text);
	for (unsigned pause_s = 1;; pause_s = (unsigned)backoff_next(pause_s, 1, AWAY_S)) {
		f = connect_wire(w, why);
		if (f != FAIL_LATER || waited_s >= AWAY_S)
			return f;
		if (import_check_cancelled(w->observer, (int)pause_s * 1000, why) != FAIL_NONE)
			return FAIL_REFUSED;
		waited_s += pause_s;
	}
}

enum fail import_tls_parse(const char *word, enum import_tls *out, struct failure *why)
{
	static const char *const words[] = { [IMPORT_TLS_IMPLICIT] = "implicit",
					     [IMPORT_TLS_STARTTLS] = "starttls",
					     [IMPORT_TLS_OFF] = "off" };

	for (enum import_tls mode = IMPORT_TLS_IMPLICIT; mode <= IMPORT_TLS_OFF; mode++)
		if (view_equal_nocase(view_trim(view_str(word)), view_str(words[mode]))) {
			*out = mode;
			return FAIL_NONE;
		}
	return fail_with(why, FAIL_REFUSED, "--tls takes implicit, starttls or off, not '%s'", word);
}

enum fail import_connection_open(const char *host, enum import_tls mode, bool any_certificate,
				 struct import_observer *observer, struct import_transport **out, struct failure *why)
{
	const struct import_connection_options options = { .tls = mode, .any_certificate = any_certificate };

	return import_connection_open_with(host, &options, observer, out, why);
}

enum fail import_connection_open_with(const char *host, const struct import_connection_options *options,
				      struct import_observer *observer, struct import_transport **out,
				      struct failure *why)
{
	struct import_wire *w;
	struct host_port to;
	enum fail f = read_address(host, options->tls, &to, why);

	if (f != FAIL_NONE)
		return f;
	w = mem_zalloc(sizeof(*w));
	w->wire = (struct import_transport){ read_wire, write_wire, secure, connect_again, pause_wire, false };
	w->observer = observer;
	w->mode = options->tls;
	buf_init(&w->greeting, READ_ROOM);
	w->fd = -1;
	w->to = to;
	w->any_certificate = options->any_certificate;
	w->verifies_local_host = options->verifies_local_host;
	host_port_split(&to, w->host, w->port);
	*out = &w->wire;
	return connect_first(w, why);
}

void import_connection_close(struct import_transport **at)
{
	struct import_wire *w = *at ? wire_of(*at) : NULL;

	*at = NULL;
	if (!w)
		return;
	disconnect(w);
	buf_finish(&w->greeting);
	mem_free(w);
}

int import_connection_take(struct import_transport **at, struct tls **tls)
{
	struct import_wire *w = wire_of(*at);
	const int fd = w->fd;

	*tls = w->tls;
	w->tls = NULL;
	w->fd = -1;
	import_connection_close(at);
	return fd;
}
