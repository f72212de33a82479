/* cluster/joining_wire.c - the frames of joining, sent and received in bounded time (joining_wire.h). */
#include "replicate/cluster/joining_wire.h"

#include <errno.h>
#include <poll.h>

#include "lib/base/units.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

void joining_begin(struct joining_wire *w, int64_t patience_ms)
{
	w->until = w->clock->steady_ms(w->clock) + patience_ms;
	w->silence_ms = JOINING_SILENCE_MAX;
}

/* Until the socket can do what TLS waits for.  FAIL_LATER: it cannot, in time. */
static enum fail wait_for(struct joining_wire *w, enum tls_result wanted, struct failure *why)
{
	int64_t left = w->until - w->clock->steady_ms(w->clock);
	struct pollfd p[] = { { .fd = w->fd, .events = wanted == TLS_WANT_WRITE ? POLLOUT : POLLIN },
			      { .fd = w->cancel_fd ? *w->cancel_fd : -1, .events = POLLIN } };
	int n;

	if (left > w->silence_ms)
		left = w->silence_ms;
	n = left > 0 ? poll(p, 2, (int)left) : 0;
	if ((n > 0 && !p[1].revents) || (n < 0 && errno == EINTR))
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "the peer does not respond");
}

enum fail joining_shake(struct joining_wire *w, struct failure *why)
{
	enum tls_result r;

	while ((r = tls_peer_shake(w->tls, why)) == TLS_WANT_READ || r == TLS_WANT_WRITE)
		if (wait_for(w, r, why) != FAIL_NONE)
			return FAIL_LATER;
	if (r == TLS_CLOSED)
		return fail_with(why, FAIL_LATER, "the peer closed the connection");
	return r == TLS_MOVED ? FAIL_NONE : FAIL_LATER;
}

/* Until `in` has `len` octets. */
static enum fail receive(struct joining_wire *w, struct buf *in, size_t len, struct failure *why)
{
	enum fail f = FAIL_NONE;

	while (f == FAIL_NONE && in->len < len) {
		switch (tls_read(w->tls, in, len - in->len, why)) {
		case TLS_MOVED:
			break;
		case TLS_WANT_READ:
			f = wait_for(w, TLS_WANT_READ, why);
			break;
		case TLS_WANT_WRITE:
			f = wait_for(w, TLS_WANT_WRITE, why);
			break;
		case TLS_CLOSED:
			f = fail_with(why, FAIL_LATER, "the peer closed the connection");
			break;
		case TLS_BROKEN:
			f = FAIL_LATER;
			break;
		}
	}
	return f;
}

uint32_t joining_content_len(const uint8_t head[JOINING_HEAD_LEN])
{
	return (uint32_t)head[1] << 24 | (uint32_t)head[2] << 16 | (uint32_t)head[3] << 8 | head[4];
}

enum fail joining_receive(struct joining_wire *w, uint8_t *type, struct buf *content, struct failure *why)
{
	struct buf head;
	uint32_t len = 0;
	enum fail f;

	buf_init(&head, JOINING_HEAD_LEN);
	f = receive(w, &head, JOINING_HEAD_LEN, why);
	if (f == FAIL_NONE) {
		*type = head.at[0];
		len = joining_content_len(head.at);
	}
	buf_finish(&head);
	if (f != FAIL_NONE)
		return f;
	if (len > JOINING_FRAME_MAX || len > content->max)
		return fail_with(why, FAIL_REFUSED,
				 "the peer sent too much data: check that both nodes run the same version");
	buf_clear(content);
	return receive(w, content, len, why);
}

enum fail joining_send(struct joining_wire *w, uint8_t type, struct view content, struct failure *why)
{
	struct buf out;
	enum fail f = FAIL_NONE;

	buf_init(&out, JOINING_HEAD_LEN + JOINING_FRAME_MAX);
	buf_putc(&out, type);
	for (unsigned shift = 32; shift > 0; shift -= 8)
		buf_putc(&out, (uint8_t)(content.len >> (shift - 8)));
	buf_put(&out, content);
	if (!buf_fits(&out))
		f = fail_with(why, FAIL_REFUSED, "%s is too large for a frame", units_size(content.len).s);
	while (f == FAIL_NONE && out.len > 0) {
		enum tls_result r = tls_write(w->tls, &out, why);

		if (r == TLS_WANT_READ || r == TLS_WANT_WRITE)
			f = wait_for(w, r, why);
		else if (r != TLS_MOVED)
			f = FAIL_LATER;
	}
	buf_finish(&out);
	return f;
}
