#include "lib/net/accept.h"

#include <errno.h>
#include <stddef.h>

#include "lib/base/fail.h"
#include "lib/base/log.h"

#include "lib/base/banned.h"

#define TURN_MAX 32  /* connections accepted per loop iteration */
#define PAUSE_S  1.0 /* pause when out of descriptors: pending connections would make the loop spin */

static void pause_for_a_while(struct acceptor *a, int error)
{
	struct failure why;

	(void)fail_errno(&why, error, "accept");
	log_say(LOG_ERROR, "accept-failed", "protocol", a->protocol, "error", why.text, NULL);
	ev_io_stop(a->loop, &a->io);
	ev_timer_set(&a->pause, PAUSE_S, 0);
	ev_timer_start(a->loop, &a->pause);
}

static void on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	struct acceptor *a = (struct acceptor *)((uint8_t *)io - offsetof(struct acceptor, io));

	(void)loop;
	(void)revents;
	for (int i = 0; i < TURN_MAX && ev_is_active(io); i++) {
		struct sockaddr_storage from = { 0 };
		socklen_t len = sizeof(from);
		int fd = accept4(io->fd, (struct sockaddr *)&from, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd >= 0)
			a->take(a, fd, &from);
		else if (errno == EAGAIN || errno == EWOULDBLOCK)
			return;
		else if (errno != EINTR && errno != ECONNABORTED)
			pause_for_a_while(a, errno);
	}
}

static void on_pause_over(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct acceptor *a = (struct acceptor *)((uint8_t *)t - offsetof(struct acceptor, pause));

	(void)revents;
	ev_io_start(loop, &a->io);
}

void accept_start(struct acceptor *a, struct ev_loop *loop, int fd)
{
	a->loop = loop;
	ev_io_init(&a->io, on_readable, fd, EV_READ);
	ev_timer_init(&a->pause, on_pause_over, PAUSE_S, 0);
	ev_io_start(loop, &a->io);
}

void accept_stop(struct acceptor *a)
{
	ev_io_stop(a->loop, &a->io);
	ev_timer_stop(a->loop, &a->pause);
}
