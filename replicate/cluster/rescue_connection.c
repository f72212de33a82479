/* replicate/cluster/rescue_connection.c - the smallest use of a link: HELLO, then WANT and OBJECTS, then BYE.
 *
 * Our HELLO names no directory and no lanes, so the member has nothing to fetch or merge.  Whatever else it sends is
 * decoded, as later frames depend on it, and dropped.  Objects are asked for WINDOW at a time; the rest of a large one
 * is asked for afterwards, so that only one is held in memory. */
#include "replicate/cluster/rescue_connection.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "lib/base/clock_steady.h"
#include "lib/base/limits.h"
#include "lib/net/dial.h"
#include "replicate/cluster/tls_peer.h"
#include "replicate/wire.h"

#include "lib/base/banned.h"

#define WINDOW 64u

struct rescue_link {
	const struct rescue_request *order;
	struct tls *tls;
	int fd;
	struct wire_context *sending, *receiving;
	struct buf in;
	int64_t deadline_ms;        /* for the awaited answer; monotonic clock */
	struct wire_message answer; /* the current OBJECTS frame */
	unsigned taken;             /* objects consumed from it */
	struct failure *trouble;
	enum fail stored; /* the restorer's failure, which is not the member's fault */
	struct failure *why;
};

/* Frames. ---------------------------------------------------------------------------------------------------------- */

static bool give_up(struct rescue_link *l, const char *text)
{
	(void)fail_with(l->trouble, FAIL_LATER, "%s", text);
	return false;
}

/* Waits for the socket if TLS needs that.  False: the connection has failed or timed out. */
static bool may_go_on(struct rescue_link *l, enum tls_result r, const struct failure *broken)
{
	struct pollfd p = { .fd = l->fd, .events = r == TLS_WANT_WRITE ? POLLOUT : POLLIN };
	int64_t left_ms = l->deadline_ms - clock_system_steady_ms();

	if (r == TLS_CLOSED || r == TLS_BROKEN)
		return give_up(l, r == TLS_CLOSED ? "the node closed the connection" : broken->text);
	if (left_ms <= 0)
		return give_up(l, "the node does not answer");
	if (r != TLS_MOVED && poll(&p, 1, (int)left_ms) < 0 && errno != EINTR)
		return give_up(l, "cannot wait for the node");
	return true;
}

static bool send_frame(struct rescue_link *l, const struct wire_message *m)
{
	struct failure broken;
	struct buf out;
	bool good;

	l->deadline_ms = clock_system_steady_ms() + NEED_SILENT_MS;
	buf_init(&out, WIRE_FRAME_MAX);
	good = wire_put(l->sending, m, &out) || give_up(l, "a request is too long");
	while (good && out.len > 0)
		good = may_go_on(l, tls_write(l->tls, &out, &broken), &broken);
	buf_finish(&out);
	return good;
}

/* Reads frames until one of `type` arrives. */
static bool await_frame(struct rescue_link *l, enum wire_type type, struct wire_message *out)
{
	l->deadline_ms = clock_system_steady_ms() + PEER_ANSWER_MS;
	for (;;) {
		struct failure broken;
		enum fail f = wire_take(l->receiving, &l->in, out, &broken);

		if (f == FAIL_AGAIN) {
			if (!may_go_on(l, tls_read(l->tls, &l->in, TLS_RECORD_MAX, &broken), &broken))
				return false;
			continue;
		}
		if (f != FAIL_NONE)
			return give_up(l, broken.text);
		if (out->type == type)
			return true;
		if (out->type == WIRE_BYE)
			f = fail_with(l->trouble, FAIL_LATER, "the node says: %.*s", VIEW_FMT(out->text));
		wire_message_finish(out);
		if (f != FAIL_NONE)
			return false;
	}
}

static bool greet(struct rescue_link *l)
{
	struct wire_message m = { .type = WIRE_HELLO,
				  .hello = { .version = WIRE_VERSION,
					     .version_least = WIRE_VERSION,
					     .format = 1,
					     .format_max = FORMAT_MAX } };
	bool is_compatible;

	if (!send_frame(l, &m) || !await_frame(l, WIRE_HELLO, &m))
		return false;
	is_compatible = wire_hello_has_our_version(&m.hello);
	wire_message_finish(&m);
	return is_compatible || give_up(l, "the node uses another protocol version; install the same release on both");
}

/* Objects. --------------------------------------------------------------------------------------------------------- */

static void forget_answer(struct rescue_link *l)
{
	if (l->answer.type == WIRE_OBJECTS)
		wire_message_finish(&l->answer);
	l->answer = (struct wire_message){ 0 };
	l->taken = 0;
}

/* Returns the answer to `want`, which must be the oldest outstanding request; NULL on failure. */
static const struct wire_object *next_piece(struct rescue_link *l, const struct wire_want *want)
{
	const struct wire_object *o;

	while (l->taken == l->answer.n) {
		struct wire_message m;

		forget_answer(l);
		if (!await_frame(l, WIRE_OBJECTS, &m))
			return NULL;
		l->answer = m;
	}
	o = &l->answer.objects[l->taken++];
	if (oid_equal(&o->id, &want->id) && (o->lacking || (o->from == want->from && (o->octets.len || !o->len))))
		return o;
	(void)give_up(l, "the node sent an object that was not requested");
	return NULL;
}

static bool keep(struct rescue_link *l, unsigned i, enum object_type type, struct view bytes)
{
	struct oid id = object_id(type, bytes);

	if (!oid_equal(&id, &l->order->ids[i]))
		return give_up(l, "the node sent an object with the wrong hash");
	l->stored = restorer_add(l->order->restorer, type, bytes, l->why);
	l->order->came[i] = l->stored == FAIL_NONE;
	return l->stored == FAIL_NONE;
}

static bool fetch_large(struct rescue_link *l, unsigned i)
{
	struct wire_want want = { .id = l->order->ids[i] };
	const struct wire_object *o;
	struct buf bytes;
	bool good;

	buf_init(&bytes, OBJECT_LEN_MAX);
	do {
		want.from = bytes.len;
		good = send_frame(l, &(struct wire_message){ .type = WIRE_WANT, .wants = &want, .n = 1 });
		o = good ? next_piece(l, &want) : NULL;
		if (o)
			buf_put(&bytes, o->octets);
	} while (o && !o->lacking && bytes.len < o->len && buf_fits(&bytes));
	good = o && (o->lacking || keep(l, i, o->type, buf_view(&bytes)));
	buf_finish(&bytes);
	return good;
}

/* Fetches the next WINDOW objects from *next on. */
static bool fetch_window(struct rescue_link *l, unsigned *next)
{
	struct wire_want wants[WINDOW];
	unsigned index[WINDOW], n = 0, n_large = 0;
	bool good;

	for (; *next < l->order->n && n < WINDOW; ++*next) {
		index[n] = *next;
		if (!l->order->came[*next])
			wants[n++] = (struct wire_want){ .id = l->order->ids[*next] };
	}
	good = n == 0 || send_frame(l, &(struct wire_message){ .type = WIRE_WANT, .wants = wants, .n = n });
	for (unsigned k = 0; k < n && good; k++) {
		const struct wire_object *o = next_piece(l, &wants[k]);

		if (o && !o->lacking && o->octets.len < o->len)
			index[n_large++] = index[k];
		else
			good = o && (o->lacking || keep(l, index[k], o->type, o->octets));
	}
	for (unsigned k = 0; k < n_large && good; k++)
		good = fetch_large(l, index[k]);
	return good;
}

/* The connection. -------------------------------------------------------------------------------------------------- */

static bool is_expected(void *ctx, const struct node_key *key)
{
	static const struct node_id any;
	const struct rescue_link *l = ctx;
	struct node_id id = node_id_of_key(key);

	return node_id_equal(&l->order->member->id, &any) || node_id_equal(&l->order->member->id, &id);
}

static void converse(struct rescue_link *l)
{
	bool good = greet(l);

	for (unsigned next = 0; good && next < l->order->n;)
		good = fetch_window(l, &next);
	if (good)
		(void)send_frame(l,
				 &(struct wire_message){ .type = WIRE_BYE, .text = VIEW("it only repairs its store") });
}

enum fail rescue_connection_fetch(const struct rescue_request *order, struct failure *trouble, struct failure *why)
{
	struct rescue_link l = { .order = order, .trouble = trouble, .why = why };
	struct tls_context *context;

	if (dial_and_wait(&order->member->address, 0, &l.fd, trouble) != FAIL_NONE)
		return FAIL_NONE;
	*trouble = (struct failure){ 0 }; /* clear the error of an address tried earlier */
	context = tls_peer_context(order->me, is_expected, &l);
	l.tls = tls_peer_dial(context, l.fd, NULL);
	l.sending = wire_context_create();
	l.receiving = wire_context_create();
	buf_init(&l.in, 2 * (size_t)WIRE_FRAME_MAX);
	converse(&l);
	forget_answer(&l);
	buf_finish(&l.in);
	wire_context_destroy(&l.receiving);
	wire_context_destroy(&l.sending);
	tls_destroy(&l.tls);
	tls_context_unref(&context);
	(void)close(l.fd);
	return l.stored;
}
