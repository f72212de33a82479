#include "services/system/control_talk.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define TELL_AHEAD (256u << 10) /* bytes that wait to be sent */
#define HEARD_MAX  (256u << 20) /* bytes that the node says while we have more to tell */

struct control_talk {
	int fd;
	struct buf out, in;
	size_t taken;     /* bytes of `in` that were handed out */
	bool ended;       /* the node reads no more */
	struct buf *said; /* NULL: standard output and error */
};

struct control_talk *control_talk_continue(int fd)
{
	struct control_talk *t = mem_zalloc(sizeof(*t));

	(void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
	t->fd = fd;
	buf_init(&t->out, TELL_AHEAD + CONTROL_FRAME_MAX + 8);
	buf_init(&t->in, HEARD_MAX);
	return t;
}

void control_talk_close(struct control_talk **at)
{
	struct control_talk *t = *at;

	*at = NULL;
	if (!t)
		return;
	(void)close(t->fd);
	buf_finish(&t->out);
	buf_finish(&t->in);
	mem_free(t);
}

/* Reads what is there.  False: it ended. */
static bool listen_now(struct control_talk *t)
{
	uint8_t *to;
	ssize_t n;

	if (t->taken > t->in.len / 2) {
		buf_consume(&t->in, t->taken);
		t->taken = 0;
	}
	to = buf_reserve(&t->in, CONTROL_FRAME_MAX);
	n = to ? recv(t->fd, to, CONTROL_FRAME_MAX, 0) : 0;
	if (n > 0)
		t->in.len += (size_t)n;
	return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

static bool speak_now(struct control_talk *t)
{
	ssize_t n = send(t->fd, t->out.at, t->out.len, MSG_NOSIGNAL);

	if (n > 0)
		buf_consume(&t->out, (size_t)n);
	return n > 0 || errno == EAGAIN || errno == EINTR;
}

/* Sends what waits, and reads meanwhile. */
static bool send_waiting(struct control_talk *t)
{
	while (t->out.len > 0 && !t->ended) {
		struct pollfd p = { .fd = t->fd, .events = POLLIN | POLLOUT };

		if (poll(&p, 1, -1) < 0 && errno != EINTR)
			return false;
		if (p.revents & POLLIN)
			t->ended = !listen_now(t);
		if (!t->ended && p.revents & (POLLOUT | POLLERR | POLLHUP))
			t->ended = !speak_now(t);
	}
	return !t->ended;
}

enum fail control_tell(struct control_talk *t, uint8_t type, struct view content, struct failure *why)
{
	uint32_t len = htonl((uint32_t)content.len);

	buf_putc(&t->out, type);
	buf_put(&t->out, view_of(&len, 4));
	buf_put(&t->out, content);
	if ((t->out.len >= TELL_AHEAD && !send_waiting(t)) || t->ended)
		return fail_with(why, FAIL_LATER, "the node stopped listening: its log says why");
	return FAIL_NONE;
}

/* The next whole frame of what came; false: there is none. */
static bool next_frame(struct control_talk *t, uint8_t *type, struct view *content)
{
	struct view in = view_from(buf_view(&t->in), t->taken);
	uint32_t len;

	if (in.len < 5)
		return false;
	memcpy(&len, in.at + 1, 4);
	len = ntohl(len);
	if (in.len - 5 < len)
		return false;
	*type = in.at[0];
	*content = view_sub(in, 5, len);
	t->taken += 5 + (size_t)len;
	return true;
}

enum fail control_hear(struct control_talk *t, uint8_t *type, struct view *content, int *exit_code, struct failure *why)
{
	(void)send_waiting(t);
	for (;;) {
		struct pollfd p = { .fd = t->fd, .events = POLLIN };

		while (next_frame(t, type, content)) {
			if (*type == 'x' && content->len == 1) {
				*exit_code = content->at[0];
				return fail_with(why, FAIL_NOTFOUND, "the command has ended");
			}
			if (*type != 'o' && *type != 'e')
				return FAIL_NONE;
			if (t->said)
				buf_put(t->said, *content);
			else
				(void)fwrite(content->at, 1, content->len, *type == 'o' ? stdout : stderr);
		}
		if ((poll(&p, 1, -1) < 0 && errno != EINTR) || !listen_now(t))
			return fail_with(why, FAIL_LATER, "the node stopped answering: its log says why");
	}
}

void control_talk_capture(struct control_talk *t, struct buf *said)
{
	t->said = said;
}

void control_talk_drain(struct control_talk *t)
{
	struct failure unused;
	struct view content;
	uint8_t type;
	int code;

	(void)send_waiting(t);
	(void)shutdown(t->fd, SHUT_WR);
	while (control_hear(t, &type, &content, &code, &unused) == FAIL_NONE)
		;
}
