/* replicate/cluster/pass_splice.c - copies a byte stream between a socket and a call (pass_splice.h).
 *
 * Each direction holds one chunk, and reads the next only when that is written.  An error of the socket is no error of
 * the splice: it ends the socket's stream, and further bytes for the socket are discarded. */
#include "replicate/cluster/pass_splice.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "replicate/cluster/pass_state.h"

#include "lib/base/banned.h"

#define PREFIX_LEN sizeof(uint32_t)
#define UNSENT_MAX (128 << 10) /* bytes that the kernel buffers beyond the receiver's window */
#define BURST_MAX  32u         /* rounds in a row, before other fibers get a turn */

enum splice_step { SPLICE_MOVED, SPLICE_WAITS, SPLICE_BROKEN };

struct splice_direction {
	struct buf chunk; /* towards the call: a whole frame, which fits one TLS record */
	bool has_input_ended;
	struct pollfd wait; /* after SPLICE_WAITS */
};

struct splicing {
	struct pass_splice *splice;
	struct splice_direction to_call, to_socket;
	struct buf prefix;      /* of the next frame from the call, while it is incomplete */
	size_t frame_left;      /* bytes of the current one */
	int cancel_fd;          /* -1: it was canceled */
	bool is_stopping;       /* the server gets no more input */
	int64_t moved_ms;       /* the last progress */
	int64_t linger_ends_ms; /* FIBER_FOREVER: not yet lingering */
};

static bool has_ended(const struct splice_direction *d)
{
	return d->has_input_ended && d->chunk.len == 0;
}

static enum splice_step wait_for(struct splice_direction *d, int fd, short events)
{
	d->wait = (struct pollfd){ .fd = fd, .events = events };
	return SPLICE_WAITS;
}

static enum splice_step step_of_tls(const struct splicing *s, struct splice_direction *d, enum tls_result r)
{
	if (r == TLS_WANT_READ || r == TLS_WANT_WRITE)
		return wait_for(d, s->splice->call->fd, r == TLS_WANT_READ ? POLLIN : POLLOUT);
	return r == TLS_MOVED ? SPLICE_MOVED : SPLICE_BROKEN;
}

/* From the socket to the call. ------------------------------------------------------------------------------------- */

/* After a stop the end is not passed on, so that the other node does not blame the server. */
static enum splice_step read_socket(struct splicing *s)
{
	struct splice_direction *d = &s->to_call;
	uint8_t *frame = buf_reserve(&d->chunk, d->chunk.max);
	const ssize_t n = recv(s->splice->fd, frame + PREFIX_LEN, d->chunk.max - PREFIX_LEN, 0);
	const size_t len = n > 0 ? (size_t)n : 0;
	const uint32_t prefix = htonl((uint32_t)len);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return wait_for(d, s->splice->fd, POLLIN);
	memcpy(frame, &prefix, PREFIX_LEN);
	d->has_input_ended = len == 0;
	d->chunk.len = len == 0 && s->is_stopping ? 0 : PREFIX_LEN + len;
	s->splice->socket_bytes += len;
	return SPLICE_MOVED;
}

static enum splice_step advance_to_call(struct splicing *s)
{
	struct splice_direction *d = &s->to_call;
	struct failure unused;

	if (has_ended(d))
		return wait_for(d, -1, 0);
	if (d->chunk.len == 0)
		return read_socket(s);
	return step_of_tls(s, d, tls_write(s->splice->call->tls, &d->chunk, &unused));
}

/* From the call to the socket. ------------------------------------------------------------------------------------- */

static void begin_frame(struct splicing *s)
{
	uint32_t prefix;

	memcpy(&prefix, s->prefix.at, PREFIX_LEN);
	buf_clear(&s->prefix);
	s->frame_left = ntohl(prefix);
	s->to_socket.has_input_ended = s->frame_left == 0;
	if (s->frame_left == 0)
		(void)shutdown(s->splice->fd, SHUT_WR);
}

static enum splice_step read_call(struct splicing *s)
{
	struct splice_direction *d = &s->to_socket;
	struct tls *tls = s->splice->call->tls;
	struct failure unused;
	enum tls_result r;

	if (s->frame_left == 0) {
		r = tls_read(tls, &s->prefix, PREFIX_LEN - s->prefix.len, &unused);
		if (s->prefix.len == PREFIX_LEN)
			begin_frame(s);
	} else {
		r = tls_read(tls, &d->chunk, s->frame_left, &unused);
		s->frame_left -= d->chunk.len;
		s->splice->call_bytes += d->chunk.len;
	}
	return step_of_tls(s, d, r);
}

static enum splice_step advance_to_socket(struct splicing *s)
{
	struct splice_direction *d = &s->to_socket;
	ssize_t n;

	if (has_ended(d))
		return wait_for(d, -1, 0);
	if (d->chunk.len == 0)
		return read_call(s);
	n = send(s->splice->fd, d->chunk.at, d->chunk.len, MSG_NOSIGNAL);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return wait_for(d, s->splice->fd, POLLOUT);
	buf_consume(&d->chunk, n < 0 ? d->chunk.len : (size_t)n);
	return SPLICE_MOVED;
}

/* Both directions. ------------------------------------------------------------------------------------------------- */

static void begin_to_linger(struct splicing *s)
{
	if (s->linger_ends_ms == FIBER_FOREVER)
		s->linger_ends_ms = pass_now_ms() + PASS_SPLICE_LINGER_MS;
}

/* The call is still read after a stop, because closing it with unread input would drop the last reply. */
static void cancel(struct splicing *s)
{
	s->cancel_fd = -1;
	s->is_stopping = s->splice->cancel_fd < 0;
	if (s->is_stopping)
		(void)shutdown(s->splice->fd, SHUT_WR);
	begin_to_linger(s);
}

/* Waits for either direction, or with `is_busy` only lets other fibers run.  False: the time is up. */
static bool await_progress(struct splicing *s, bool is_busy)
{
	struct pollfd fds[] = { { .fd = s->cancel_fd, .events = POLLIN }, s->to_call.wait, s->to_socket.wait };
	const int64_t idle_ends_ms = s->moved_ms + s->splice->idle_ms;
	const int64_t left_ms = (idle_ends_ms < s->linger_ends_ms ? idle_ends_ms : s->linger_ends_ms) - pass_now_ms();

	if (left_ms <= 0)
		return false;
	if (fiber_poll(fds, sizeof(fds) / sizeof(fds[0]), is_busy ? 1 : (int)left_ms) > 0 && fds[0].revents)
		cancel(s);
	return true;
}

static bool copy_both_ways(struct splicing *s)
{
	for (unsigned round = 1;; round++) {
		const enum splice_step inward = advance_to_socket(s), outward = advance_to_call(s);
		const bool has_moved = inward == SPLICE_MOVED || outward == SPLICE_MOVED;

		if (inward == SPLICE_BROKEN || outward == SPLICE_BROKEN || (s->is_stopping && has_ended(&s->to_call)))
			return false;
		if (has_ended(&s->to_call) && has_ended(&s->to_socket))
			return true;
		if (has_ended(&s->to_call) || has_ended(&s->to_socket))
			begin_to_linger(s);
		if (has_moved)
			s->moved_ms = pass_now_ms();
		if ((!has_moved || round % BURST_MAX == 0) && !await_progress(s, has_moved))
			return false;
	}
}

/* A delivery is in doubt from the time its final dot is written, so little may wait in buffers ahead of it. */
static void limit_buffering(int fd)
{
	const int yes = 1, unsent_max = UNSENT_MAX;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof(unsent_max));
}

bool pass_splice_run(struct pass_splice *splice)
{
	struct splicing s = {
		.splice = splice,
		.to_call.wait.fd = -1,
		.to_socket.wait.fd = -1,
		.cancel_fd = splice->cancel_fd >= 0 ? splice->cancel_fd : splice->call->member->pass->cancel_fd,
		.moved_ms = pass_now_ms(),
		.linger_ends_ms = FIBER_FOREVER,
	};
	bool is_complete;

	pass_conn_use(splice->call, PASS_AS_STREAM);
	limit_buffering(splice->call->fd);
	limit_buffering(splice->fd);
	buf_init(&s.prefix, PREFIX_LEN);
	buf_init(&s.to_call.chunk, TLS_RECORD_MAX);
	buf_init(&s.to_socket.chunk, TLS_RECORD_MAX);
	is_complete = copy_both_ways(&s);
	if (!is_complete)
		pass_cut(splice->call);
	buf_finish(&s.to_socket.chunk);
	buf_finish(&s.to_call.chunk);
	buf_finish(&s.prefix);
	return is_complete;
}
