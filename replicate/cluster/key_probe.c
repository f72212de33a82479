#include "replicate/cluster/key_probe.h"

#include <poll.h>
#include <unistd.h>

#include "lib/base/clock_steady.h"
#include "lib/net/dial.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

/* The connection is pinned to the one key. */
static bool is_any(void *ctx, const struct node_key *key)
{
	(void)ctx;
	(void)key;
	return true;
}

static bool shake_hands(struct tls *tls, int fd)
{
	const int64_t end_ms = clock_system_steady_ms() + DIAL_TIMEOUT_MS;

	for (;;) {
		struct failure why;
		const enum tls_result r = tls_peer_shake(tls, &why);
		const int64_t left_ms = end_ms - clock_system_steady_ms();

		if ((r != TLS_WANT_READ && r != TLS_WANT_WRITE) || left_ms <= 0)
			return r == TLS_MOVED;
		(void)dial_await(fd, r == TLS_WANT_READ ? POLLIN : POLLOUT, -1, (int)left_ms);
	}
}

bool key_probe_answers(const struct identity *me, const struct host_port *address, const struct node_key *key)
{
	struct tls_context *context;
	struct failure why;
	struct tls *tls;
	bool answers;
	int fd;

	if (dial_and_wait(address, 0, &fd, &why) != FAIL_NONE)
		return false;
	context = tls_peer_context(me, is_any, NULL);
	tls = tls_peer_dial(context, fd, key);
	answers = shake_hands(tls, fd);
	tls_destroy(&tls);
	tls_context_unref(&context);
	(void)close(fd);
	return answers;
}
