/* main/serving_control.c - accepts commands: from the control socket, each on a thread of its own, and from other
 * nodes. */
#include "main/serving.h"

#include <unistd.h>

#include "admin/control.h"
#include "admin/remote/serve.h"
#include "lib/base/log.h"
#include "node/requests.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

#define CONTROL_CALLS_MAX (2 * REQUESTS_CONTROL_MAX) /* connections: also those being refused, and `status` */

struct control_call {
	struct serving *serving;
	int fd;
};

static void *serve_control(void *arg)
{
	struct control_call *call = arg;

	control_serve(call->fd, &call->serving->host, call->serving->node.requests->limiters[REQUEST_CONTROL]);
	atomic_fetch_sub(&call->serving->control_calls, 1);
	mem_free(call);
	return NULL;
}

static void serve_remote_task(void *serving, struct pass_conn *c, const struct pass_request *r)
{
	struct serving *s = serving;

	(void)r;
	remote_serve(&s->host, s->node.requests->limiters[REQUEST_CONTROL], c);
}

static void take_control(struct acceptor *a, int fd, const struct sockaddr_storage *from)
{
	struct serving *s = (struct serving *)((uint8_t *)a - offsetof(struct serving, control));
	struct control_call *call;
	pthread_t thread;

	(void)from;
	if (atomic_load(&s->control_calls) >= CONTROL_CALLS_MAX) {
		log_say(LOG_WARN, "control-busy", NULL);
		(void)close(fd);
		return;
	}
	call = mem_zalloc(sizeof(*call));
	*call = (struct control_call){ s, fd };
	atomic_fetch_add(&s->control_calls, 1);
	if (pthread_create(&thread, NULL, serve_control, call) != 0) {
		log_say(LOG_ERROR, "control-failed", "error", "cannot create a thread", NULL);
		atomic_fetch_sub(&s->control_calls, 1);
		(void)close(fd);
		mem_free(call);
		return;
	}
	pthread_detach(thread);
}

void serving_start_control(struct serving *s)
{
	s->control.take = take_control;
	s->control.protocol = "control";
	accept_start(&s->control, s->loop, s->control_fd);
	pass_serve(s->host.pass, REMOTE_SERVICE, serve_remote_task, s);
}
