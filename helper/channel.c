#include "helper/channel.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <time.h>

#include "lib/base/clock.h"
#include "lib/base/fiber.h"

#include "lib/base/banned.h"

#define US_PER_S INT64_C(1000000)

/* Counts the CPU time that the helper has used since the last look.  Quick calls never get here. */
static void count_cpu(struct channel *c)
{
	struct timespec used;
	clockid_t clock;
	int64_t cpu_us;

	if (c->helper <= 0 || clock_getcpuclockid(c->helper, &clock) != 0 || clock_gettime(clock, &used) != 0)
		return;
	cpu_us = used.tv_sec * US_PER_S + used.tv_nsec / 1000;
	if (c->cpu_us > 0 && cpu_us > c->cpu_us) {
		c->cpu_left_us -= cpu_us - c->cpu_us;
		c->stalled_us = 0;
	}
	c->cpu_us = cpu_us;
}

/* A slice counts for no more than its length: a helper must not time out because the node was stopped with it. */
static bool await_slice(struct channel *c, short events)
{
	const int64_t slice_us = (int64_t)CHANNEL_SLICE_MS * 1000, begin_us = clock_steady_us(clock_system());
	const int ready = fiber_poll(&(struct pollfd){ .fd = c->fd, .events = events }, 1, CHANNEL_SLICE_MS);
	const int64_t took_us = clock_steady_us(clock_system()) - begin_us;
	const int64_t counted_us = took_us < slice_us ? took_us : slice_us;

	c->left_us -= counted_us;
	c->stalled_us += counted_us;
	if (ready <= 0)
		count_cpu(c);
	return ready > 0;
}

static enum channel_result await(struct channel *c, short events)
{
	enum channel_result result = CHANNEL_OK;
	struct jobs *replaced = NULL;

	while (c->has_timeout && result == CHANNEL_OK) {
		if (c->cancel && atomic_load(c->cancel))
			result = CHANNEL_CANCELLED;
		else if (c->cpu_left_us <= 0)
			result = CHANNEL_CPU_SPENT;
		else if (c->left_us <= 0 || c->stalled_us >= CHANNEL_STALL_S * US_PER_S)
			result = CHANNEL_TIMEOUT;
		else if (await_slice(c, events))
			break;
		else if (!replaced && !c->keeps_thread)
			replaced = jobs_begin_long_wait();
	}
	jobs_end_long_wait(replaced);
	return result;
}

static int flags_of(const struct channel *c)
{
	return MSG_NOSIGNAL | (c->has_timeout ? MSG_DONTWAIT : 0);
}

static void skip_sent(struct msghdr *m, size_t sent)
{
	while (m->msg_iovlen > 0 && sent >= m->msg_iov->iov_len) {
		sent -= m->msg_iov->iov_len;
		m->msg_iov++;
		m->msg_iovlen--;
	}
	if (sent > 0) {
		m->msg_iov->iov_base = (uint8_t *)m->msg_iov->iov_base + sent;
		m->msg_iov->iov_len -= sent;
	}
}

enum channel_result channel_send(struct channel *c, const struct view *frames, unsigned n)
{
	struct iovec pieces[2 * CHANNEL_FRAMES_MAX];
	uint32_t lengths[CHANNEL_FRAMES_MAX];
	struct msghdr m = { .msg_iov = pieces };
	enum channel_result result = CHANNEL_OK;

	assert(n <= CHANNEL_FRAMES_MAX);
	for (unsigned i = 0; i < n; i++) {
		assert(frames[i].len <= UINT32_MAX);
		lengths[i] = (uint32_t)frames[i].len;
		pieces[m.msg_iovlen++] = (struct iovec){ &lengths[i], sizeof(lengths[i]) };
		pieces[m.msg_iovlen++] = (struct iovec){ (void *)frames[i].at, frames[i].len };
	}
	while (m.msg_iovlen > 0 && result == CHANNEL_OK) {
		const ssize_t sent = sendmsg(c->fd, &m, flags_of(c));

		if (sent >= 0) {
			c->sent += (size_t)sent;
			skip_sent(&m, (size_t)sent);
		} else {
			result = errno == EAGAIN || errno == EINTR ? await(c, POLLOUT) : CHANNEL_CLOSED;
		}
	}
	return result;
}

static enum channel_result receive_exactly(struct channel *c, void *to, size_t len)
{
	enum channel_result result = CHANNEL_OK;

	for (size_t done = 0; done < len && result == CHANNEL_OK;) {
		const ssize_t got = recv(c->fd, (uint8_t *)to + done, len - done, flags_of(c));

		if (got > 0)
			done += (size_t)got;
		else
			result = got < 0 && (errno == EAGAIN || errno == EINTR) ? await(c, POLLIN) : CHANNEL_CLOSED;
	}
	return result;
}

enum channel_result channel_receive(struct channel *c, struct buf *out)
{
	enum channel_result result = await(c, POLLIN);
	uint32_t len = 0;

	buf_clear(out);
	if (result == CHANNEL_OK)
		result = receive_exactly(c, &len, sizeof(len));
	if (result != CHANNEL_OK || len == 0)
		return result;
	if (!buf_reserve(out, len))
		return CHANNEL_TOO_LONG;
	result = receive_exactly(c, out->at, len);
	out->len = result == CHANNEL_OK ? len : 0;
	return result;
}
