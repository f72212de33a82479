/* replicate/cluster/pass_relay.c - the three ends of a relayed connection (pass_relay.h). */
#include "replicate/cluster/pass_relay.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>

#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "replicate/cluster/pass_state.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

#define GATEWAY_SERVICE "laptop-link"
#define HOLDER_SERVICE  "relayed"
#define RELAYED_PREFIX  "via "             /* no HOST:PORT has a space */
#define ANSWER_MS       (2 * PASS_OPEN_MS) /* for the gateway to call the holder */
#define BUFFER_BYTES    (32u << 10)        /* for each direction; ours */

/* The laptop. ------------------------------------------------------------------------------------------------------ */

bool pass_is_relayed(const struct host_port *address)
{
	return view_starts(view_str(address->text), VIEW(RELAYED_PREFIX));
}

static bool is_linked_directly(struct pass *p, const struct node_id *id)
{
	const struct pass_member *m;
	bool is;

	pthread_mutex_lock(&p->lock);
	m = pass_member(p, id);
	is = m->is_linked && !pass_is_relayed(&m->link_address);
	pthread_mutex_unlock(&p->lock);
	return is;
}

static enum fail read_gateway_answer(struct pass_conn *c, const struct directory_node *gateway, struct failure *why)
{
	json_t *answer = NULL;
	enum fail f;

	pass_set_timeout(c, ANSWER_MS);
	f = pass_read_json(c, PASS_HEADER_MAX, &answer, why);
	if (f == FAIL_NONE && json_object_get(answer, "error"))
		f = fail_with(why, FAIL_LATER, "%.*s", VIEW_FMT(json_get_text(answer, "error")));
	if (f != FAIL_NONE)
		fail_prefix(why, "%.*s", VIEW_FMT(gateway->name));
	json_decref(answer);
	return f;
}

static bool dial_through(struct pass *p, const struct directory_node *gateway, const struct node_id *to, int *fd,
			 struct failure *why)
{
	const struct pass_request request = { .service = GATEWAY_SERVICE,
					      .fields = json_pack("{s:s}", "to", node_hex(to).s),
					      .is_open_to_limited = true };
	struct pass_conn *c = NULL;
	const bool is_connected = pass_open_node(p, &gateway->id, &request, &c, why) == FAIL_NONE &&
				  read_gateway_answer(c, gateway, why) == FAIL_NONE;

	if (is_connected)
		*fd = pass_take_socket(&c);
	pass_release(&c);
	json_decref(request.fields);
	return is_connected;
}

enum fail pass_relay_dial(struct pass *p, const struct node_id *to, int *fd, struct host_port *address,
			  struct failure *why)
{
	struct directory *d = p->host->directory(p->host);
	struct directory_node gateway;
	bool is_connected = false;

	(void)fail_with(why, FAIL_LATER, "no other server is connected");
	for (size_t i = 0; !is_connected && i < directory_count(d, DIRECTORY_NODES); i++)
		is_connected = directory_node_at(d, i, &gateway) && directory_node_is_server(&gateway) &&
			       !node_id_equal(&gateway.id, to) && is_linked_directly(p, &gateway.id) &&
			       dial_through(p, &gateway, to, fd, why);
	if (is_connected)
		(void)snprintf(address->text, sizeof(address->text), RELAYED_PREFIX "%.*s", VIEW_FMT(gateway.name));
	directory_unref(&d);
	return is_connected ? FAIL_NONE : FAIL_LATER;
}

/* The gateway. ----------------------------------------------------------------------------------------------------- */

/* One socket, and the bytes from it that the other has yet to take. */
struct relay_side {
	int fd;
	size_t sent, len;
	uint8_t bytes[BUFFER_BYTES];
};

struct relay {
	int cancel_fd;
	struct relay_side sides[2];
};

static bool is_empty(const struct relay_side *s)
{
	return s->sent == s->len;
}

/* Moves what the sockets allow without waiting.  False: `from` has ended, or either has failed. */
static bool move_bytes(struct relay_side *from, const struct relay_side *to)
{
	ssize_t n;

	if (is_empty(from)) {
		n = recv(from->fd, from->bytes, sizeof(from->bytes), MSG_DONTWAIT);
		if (n <= 0)
			return n < 0 && (errno == EAGAIN || errno == EINTR);
		from->sent = 0;
		from->len = (size_t)n;
	}
	n = send(to->fd, from->bytes + from->sent, from->len - from->sent, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n < 0)
		return errno == EAGAIN || errno == EINTR;
	from->sent += (size_t)n;
	return true;
}

/* Links and calls end their output by TLS, never by a FIN, so the first FIN ends both directions.  There is no timeout:
 * the ends have their own, and (P1) cuts both calls. */
static void copy_until_closed(void *relay)
{
	struct relay *r = relay;
	struct relay_side *a = &r->sides[0], *b = &r->sides[1];

	while (move_bytes(a, b) && move_bytes(b, a)) {
		struct pollfd fds[] = {
			{ .fd = r->cancel_fd, .events = POLLIN },
			{ .fd = is_empty(a) ? a->fd : b->fd, .events = is_empty(a) ? POLLIN : POLLOUT },
			{ .fd = is_empty(b) ? b->fd : a->fd, .events = is_empty(b) ? POLLIN : POLLOUT },
		};

		if (fiber_poll(fds, sizeof(fds) / sizeof(fds[0]), -1) > 0 && fds[0].revents)
			return;
	}
}

static void relay_calls(struct pass *p, struct pass_conn *laptop, struct pass_conn *holder)
{
	struct relay *r = mem_zalloc(sizeof(*r));

	pass_conn_use(holder, PASS_RELAYING);
	tls_peer_abandon(laptop->tls);
	tls_peer_abandon(holder->tls);
	r->cancel_fd = p->cancel_fd;
	r->sides[0].fd = laptop->fd;
	r->sides[1].fd = holder->fd;
	resumable_wait(copy_until_closed, r);
	mem_free(r);
}

/* The caller chooses a server, never an address. */
static enum fail find_holder(struct pass *p, const json_t *fields, struct node_id *out, struct failure *why)
{
	struct directory *d = p->host->directory(p->host);
	struct directory_node n;
	enum fail f = FAIL_NONE;

	if (!node_id_of_hex(json_get_text(fields, "to"), out) || !directory_node(d, out, &n) ||
	    !directory_node_is_server(&n))
		f = fail_with(why, FAIL_LATER, "it knows no such server");
	else if (!is_linked_directly(p, out))
		f = fail_with(why, FAIL_LATER, "it is not connected to %.*s either", VIEW_FMT(n.name));
	directory_unref(&d);
	return f;
}

static void serve_gateway(void *pass, struct pass_conn *laptop, const struct pass_request *r)
{
	const struct pass_request request = { .service = HOLDER_SERVICE,
					      .fields = json_pack("{s:s}", "origin", laptop->origin.text) };
	json_t *answer = json_object();
	struct pass_conn *holder = NULL;
	struct failure why;
	struct node_id to;

	if (find_holder(pass, r->fields, &to, &why) != FAIL_NONE ||
	    pass_open_node(pass, &to, &request, &holder, &why) != FAIL_NONE)
		(void)json_object_set_new(answer, "error", json_make_text(view_str(why.text)));
	if (pass_write_json(laptop, answer, &why) == FAIL_NONE && holder) {
		relay_calls(pass, laptop, holder);
		pass_close(&laptop);
	}
	pass_close(&holder);
	pass_release(&laptop);
	json_decref(answer);
	json_decref(request.fields);
}

/* The holder. ------------------------------------------------------------------------------------------------------ */

/* The connection counts as a stranger's until its own handshake, so (P2) holds. */
static void serve_holder(void *listener, struct pass_conn *gateway, const struct pass_request *r)
{
	struct pass_relay_listener *l = listener;
	struct host_port origin;

	if (host_port_read(json_get_text(r->fields, "origin"), &origin, NULL) == FAIL_NONE)
		l->take(l, pass_take_socket(&gateway), &origin);
	pass_close(&gateway);
}

void pass_relay_serve(struct pass *p, struct pass_relay_listener *l)
{
	/* It names no user, because the laptop of one who has left must still hand in its mail. */
	pass_add_service(p, (struct pass_service){ GATEWAY_SERVICE, serve_gateway, p, PASS_ALL_MEMBERS });
	pass_serve(p, HOLDER_SERVICE, serve_holder, l);
}
