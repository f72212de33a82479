/* queue/outbound/smtp/through_peer.c - the calling side of `dial` (through_peer.h).
 *
 * The SMTP client gets one end of a socket pair, and a fiber splices the other end to the call. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/domain.h"
#include "lib/base/json_get.h"
#include "queue/answer.h"
#include "queue/outbound/smtp/through_peer_state.h"
#include "replicate/cluster/pass_splice.h"

#include "lib/base/banned.h"

#define ANSWER_MS (DIAL_TIMEOUT_MS + 5000) /* for the other server to connect; ours */

/* Shared by the SMTP client and the fiber. */
struct spliced_socket {
	struct peer_socket socket;
	atomic_uint refs;
	struct through_peer *through;
	struct pass_conn *call;
	int inner_fd;
};

struct through_peer *through_peer_create(const struct sender_node *node, int ending, unsigned calls_max)
{
	struct through_peer *t = mem_alloc(sizeof(*t));

	*t = (struct through_peer){ .node = node,
				    .ending = ending,
				    .loop = fiber_loop_create("through-peer"),
				    .calling = slots_create(calls_max),
				    .serving = slots_create(calls_max) };
	return t;
}

void through_peer_destroy(struct through_peer **t)
{
	fiber_loop_destroy(&(*t)->loop);
	slots_destroy(&(*t)->calling);
	slots_destroy(&(*t)->serving);
	mem_free(*t);
	*t = NULL;
}

struct source_bytes through_peer_read_address(struct view text)
{
	struct source_bytes address = { 0 };
	struct network n;

	if (!network_read(text, &n) || n.bits != 8 * sizeof(n.at))
		return address;
	address.len = network_is_ipv4(&n) ? 4 : 16;
	memcpy(address.at, n.at + sizeof(n.at) - address.len, address.len);
	return address;
}

/* The splice. ------------------------------------------------------------------------------------------------------ */

static void unref(struct spliced_socket *s)
{
	if (atomic_fetch_sub(&s->refs, 1) == 1)
		mem_free(s);
}

void peer_socket_close(struct peer_socket **s)
{
	(void)close((*s)->fd);
	unref((struct spliced_socket *)*s);
	*s = NULL;
}

static void run_splice(void *spliced)
{
	struct spliced_socket *s = spliced;
	struct pass_splice splice = {
		.call = s->call, .fd = s->inner_fd, .idle_ms = THROUGH_PEER_IDLE_MS, .cancel_fd = s->through->ending
	};

	atomic_store(&s->socket.is_broken, !pass_splice_run(&splice));
	(void)close(s->inner_fd);
	pass_release(&s->call);
	slots_release(s->through->calling, 1);
	unref(s);
}

/* Takes over the call and its slot, unless it fails. */
static struct peer_socket *start_splice(struct through_peer *t, struct pass_conn *call, const json_t *answer,
					struct failure *why)
{
	struct spliced_socket *s;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) != 0) {
		(void)fail_errno(why, errno, "cannot create a socket pair");
		return NULL;
	}
	s = mem_alloc(sizeof(*s));
	*s = (struct spliced_socket){
		.socket = { .fd = ends[0], .source = through_peer_read_address(json_get_text(answer, "source")) },
		.refs = 2,
		.through = t,
		.call = call,
		.inner_fd = ends[1],
	};
	(void)snprintf(s->socket.name, sizeof(s->socket.name), "%s", json_get_string(answer, "name"));
	fiber_start(t->loop, run_splice, s);
	return &s->socket;
}

/* Connecting. ------------------------------------------------------------------------------------------------------ */

/* FAIL_LATER: the other server is not available.  FAIL_REFUSED: it cannot reach the MX host, or cannot send at all. */
static enum fail ask_to_dial(struct through_peer *t, const struct through_server *server, const struct host_port *to,
			     struct pass_conn **call, json_t **answer, struct failure *why)
{
	char address[HOST_PORT_MAX + 1], port[6];
	bool was_declined = false;
	struct pass_request request = { .service = THROUGH_PEER_SERVICE, .was_declined = &was_declined };
	enum fail f;

	host_port_split(to, address, port);
	request.fields = json_pack("{s:s, s:i}", "address", address, "port", (int)strtol(port, NULL, 10));
	f = pass_open_node(t->node->host->pass, &server->id, &request, call, why);
	json_decref(request.fields);
	if (f !=
	    FAIL_NONE) /* a server that lacks the service will never be known to send, so mail must not wait for it */
		return was_declined && !server->is_proven ? FAIL_REFUSED : FAIL_LATER;
	pass_set_timeout(*call, ANSWER_MS);
	if (pass_read_json(*call, PASS_HEADER_MAX, answer, why) != FAIL_NONE)
		return FAIL_LATER;
	if (json_object_get(*answer, "error")) {
		pass_release(call);
		return fail_with(why, json_get_bool(*answer, "busy") ? FAIL_LATER : FAIL_REFUSED, "%s",
				 json_get_string(*answer, "error"));
	}
	if (!domain_is_valid(json_get_text(*answer, "name")))
		return fail_with(why, FAIL_LATER, "it has no valid host name");
	return FAIL_NONE;
}

/* pass_open_node names the server too. */
static const char *without_name(const char *text, const char *name)
{
	const size_t len = strlen(name);

	return strncmp(text, name, len) == 0 && text[len] == ':' && text[len + 1] == ' ' ? text + len + 2 : text;
}

struct peer_socket *through_peer_connect(struct through_peer *t, const struct through_server *server,
					 const struct host_port *to, struct failure *why)
{
	struct peer_socket *socket = NULL;
	struct pass_conn *call = NULL;
	json_t *answer = NULL;
	struct failure cause;
	enum fail f;

	slots_take(t->calling, 1);
	f = ask_to_dial(t, server, to, &call, &answer, &cause);
	if (f == FAIL_NONE)
		socket = start_splice(t, call, answer, &cause);
	json_decref(answer);
	if (socket)
		return socket;
	pass_close(&call);
	slots_release(t->calling, 1);
	if (f == FAIL_REFUSED)
		(void)fail_with(why, FAIL_LATER, "%s", cause.text);
	else
		(void)fail_with(why, FAIL_LATER, ANSWER_AWAITS_SERVER "%s: %s", server->name,
				without_name(cause.text, server->name));
	return NULL;
}
