/* queue/outbound/smtp/through_peer_serve.c - the serving side of `dial` (through_peer.h).
 *
 * Only full members can make the call.  Even they reach nothing but port 25 in the public Internet, so that one
 * compromised server does not open the networks of the others. */
#include <unistd.h>

#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/dnscheck/address.h"
#include "lib/net/address_guard.h"
#include "lib/net/own_address.h"
#include "queue/outbound/smtp/through_peer_state.h"
#include "replicate/cluster/abilities.h"
#include "replicate/cluster/pass_splice.h"

#include "lib/base/banned.h"

#define IPV4_24(a, b, c) { { [10] = 0xff, 0xff, (a), (b), (c) }, NETWORK_IPV4_BITS + 24 }

struct served_dial {
	struct through_peer *through;
	struct pass_conn *call;
	struct source_bytes to;
	json_int_t port;
};

bool through_peer_admits(struct view address)
{
	/* RFC 5737 and RFC 3849.  No private network has them, and trials use them as the Internet. */
	struct network documentation[] = {
		IPV4_24(192, 0, 2), IPV4_24(198, 51, 100), IPV4_24(203, 0, 113), { { 0x20, 0x01, 0x0d, 0xb8 }, 32 }
	};
	const struct address_guard guard = { documentation, sizeof(documentation) / sizeof(documentation[0]) };
	struct network n = { .at = { [10] = 0xff, 0xff }, .bits = 8 * sizeof(n.at) };

	if (address.len != 4 && address.len != 16)
		return false;
	memcpy(n.at + sizeof(n.at) - address.len, address.at, address.len);
	return address_guard_admits(&guard, &n, NULL, 0);
}

/* FAIL_REFUSED: this node will not, or cannot, reach the address.  FAIL_LATER: it is stopping. */
static enum fail connect_for_peer(const struct served_dial *s, int *fd, struct failure *why)
{
	struct node_host *host = s->through->node->host;
	const struct view address = view_of(s->to.at, s->to.len);
	const enum dial_versions versions = s->through->node->ip_versions(host);
	struct host_port to;

	if (s->port != THROUGH_PEER_PORT)
		return fail_with(why, FAIL_REFUSED, "%s connects only to port %u", host->name, THROUGH_PEER_PORT);
	if (!through_peer_admits(address))
		return fail_with(why, FAIL_REFUSED, "%s connects only to public addresses", host->name);
	if (ability_table_get(host->abilities, identity_id(host->identity)).sends == ABILITY_NO)
		return fail_with(why, FAIL_REFUSED, "%s cannot send mail", host->name);
	if (!dial_allows(versions, address))
		return fail_with(why, FAIL_REFUSED, "outbound_ip disables IPv%d on %s", address.len == 4 ? 4 : 6,
				 host->name);
	to = dial_address(address, THROUGH_PEER_PORT);
	own_address_note_route(address);
	if (dial_by_policy(&(struct dial_policy){ .cancel_fd = s->through->ending }, &to, fd, why) == FAIL_NONE)
		return FAIL_NONE;
	return node_host_is_draining(host) ? fail_with(why, FAIL_LATER, "it is shutting down") : FAIL_REFUSED;
}

/* Takes over `answer`. */
static bool send_answer(struct pass_conn *call, json_t *answer)
{
	const enum fail f = pass_write_json(call, answer, NULL); /* the caller reports a failure */

	json_decref(answer);
	return f == FAIL_NONE;
}

static void refuse(struct pass_conn *call, enum fail class, const char *error)
{
	(void)send_answer(
		call, json_pack("{s:o, s:b}", "error", json_make_text(view_str(error)), "busy", class == FAIL_LATER));
}

static json_t *describe_connection(const struct served_dial *s)
{
	uint8_t bytes[16];
	const struct view source = own_address_toward(view_of(s->to.at, s->to.len), bytes);
	struct arena arena;
	json_t *answer;

	arena_init(&arena);
	answer = json_pack("{s:s, s:o}", "name", s->through->node->hostname, "source",
			   json_make_text(source.len > 0 ? zone_address_text(source, &arena) : VIEW("")));
	arena_finish(&arena);
	return answer;
}

/* The SMTP client speaks only after a greeting. */
static void splice_to_mx(const struct served_dial *s, int fd)
{
	struct node_host *host = s->through->node->host;
	struct pass_splice splice = { .call = s->call, .fd = fd, .idle_ms = THROUGH_PEER_IDLE_MS, .cancel_fd = -1 };

	(void)pass_splice_run(&splice);
	if (splice.socket_bytes > 0 && splice.call_bytes > 0)
		ability_table_note(host->abilities, EVIDENCE_GREETED, clock_unix_s(host->clock));
}

static void run_dial(void *served)
{
	struct served_dial *s = served;
	struct failure why;
	int fd = -1;
	const enum fail f = connect_for_peer(s, &fd, &why);

	if (f != FAIL_NONE)
		refuse(s->call, f, why.text);
	else if (send_answer(s->call, describe_connection(s)))
		splice_to_mx(s, fd);
	if (fd >= 0)
		(void)close(fd);
	slots_release(s->through->serving, 1);
	pass_release(&s->call);
	mem_free(s);
}

/* Encryption would hold up the loop that the handlers wait on, so the call moves to another. */
static void serve_dial(void *through, struct pass_conn *c, const struct pass_request *r)
{
	struct through_peer *t = through;
	struct served_dial *s;

	if (!slots_try(t->serving, 1)) {
		refuse(c, FAIL_LATER, "it has too many connections for other servers");
		pass_release(&c);
		return;
	}
	s = mem_alloc(sizeof(*s));
	*s = (struct served_dial){ .through = t,
				   .call = c,
				   .to = through_peer_read_address(json_get_text(r->fields, "address")),
				   .port = json_get_number(r->fields, "port") };
	fiber_start(t->loop, run_dial, s);
}

void through_peer_serve(struct through_peer *t)
{
	pass_serve(t->node->host->pass, THROUGH_PEER_SERVICE, serve_dial, t);
}
