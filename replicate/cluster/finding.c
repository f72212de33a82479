/* replicate/cluster/finding.c - both ends of the exchange with a server that may be new (finding.h). */
#include "replicate/cluster/finding.h"

#include <unistd.h>

#include "lib/base/log.h"
#include "lib/net/dial.h"
#include "mailbox/voucher.h"
#include "replicate/cluster/joining_wire.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

#define PROOF_MS     15000  /* for the handshake and the vouchers; ours: 5 KiB at most in practice */
#define DIRECTORY_MS 900000 /* as for joining */

static const uint8_t own_format = FORMAT_MAX;

/* The member. ------------------------------------------------------------------------------------------------------ */

static bool is_wanted(const struct finding_search *s, const struct node_id *server)
{
	for (unsigned i = 0; i < s->n_wanted; i++)
		if (node_id_equal(&s->wanted[i], server))
			return true;
	return false;
}

/* (F1)  FAIL_REFUSED: the server is not trusted. */
static enum fail receive_proof(struct joining_wire *w, const struct directory *d, const struct node_key *me,
			       struct failure *why)
{
	struct buf chain;
	uint8_t type = 0;
	enum fail f;

	buf_init(&chain, VOUCHER_CHAIN_LEN_MAX);
	f = joining_receive(w, &type, &chain, why);
	if (f == FAIL_NONE)
		f = voucher_check_server(d, me, tls_peer_key(w->tls), type == 'v' ? buf_view(&chain) : VIEW_NONE, why);
	buf_finish(&chain);
	return f;
}

static enum fail receive_directory(struct finding_search *s, struct joining_wire *w, struct failure *why)
{
	static const struct oid none;
	enum fail f;

	s->directory = fetched_create(s->host->store, &none, &none);
	joining_begin(w, DIRECTORY_MS);
	f = joining_send(w, 'd', view_of(&own_format, 1), why);
	if (f == FAIL_NONE)
		f = joining_take_directory(w, s->directory, why);
	if (f != FAIL_NONE)
		fetched_destroy(&s->directory);
	return f;
}

/* A known server has proved itself in the handshake.  All else is left to a link, which also tells this node, with that
 * server's authority, whether it was removed or forgotten. */
static enum finding_obstacle_kind meet(struct finding_search *s, struct joining_wire *w, const struct directory *d,
				       struct failure *why)
{
	enum fail f;

	s->server = node_id_of_key(tls_peer_key(w->tls));
	if (directory_has_record(d, tls_peer_key(w->tls))) {
		s->has_found = is_wanted(s, &s->server);
		return FINDING_NO_OBSTACLE;
	}
	f = receive_proof(w, d, identity_key(s->host->identity), why);
	if (tls_peer_is_forgotten(w->tls))
		return FINDING_UNKNOWN_THERE;
	if (tls_peer_is_unknown(w->tls))
		return FINDING_REMOVED_THERE;
	if (f != FAIL_NONE)
		return f == FAIL_REFUSED ? FINDING_UNTRUSTED : FINDING_NO_OBSTACLE;
	s->has_found = receive_directory(s, w, why) == FAIL_NONE;
	return s->has_found ? FINDING_NO_OBSTACLE : FINDING_BROKEN_OFF;
}

void finding_ask(struct finding_search *s, const struct host_port *address)
{
	const struct dial_policy policy = { .cancel_fd = s->cancel_fd };
	struct joining_wire w = { .clock = s->host->clock, .cancel_fd = &s->cancel_fd };
	struct finding_obstacle met = { .address = *address };

	if (dial_by_policy(&policy, address, &w.fd, &met.why) != FAIL_NONE)
		return;
	w.tls = tls_peer_dial_find(s->tls, w.fd);
	joining_begin(&w, PROOF_MS);
	if (joining_shake(&w, &met.why) == FAIL_NONE) {
		struct directory *d = s->host->directory(s->host);

		met.kind = meet(s, &w, d, &met.why);
		directory_unref(&d);
	}
	tls_destroy(&w.tls);
	(void)close(w.fd);
	s->address = *address;
	if (met.kind > s->obstacle.kind)
		s->obstacle = met;
}

/* The server. ------------------------------------------------------------------------------------------------------ */

static enum fail send_proof(struct joining_wire *w, struct node_host *h)
{
	struct directory *d = h->directory(h);
	struct failure why;
	struct buf chain;
	enum fail f;

	buf_init(&chain, VOUCHER_CHAIN_LEN_MAX);
	voucher_put_chain(d, identity_id(h->identity), &chain);
	directory_unref(&d);
	f = joining_send(w, 'v', buf_view(&chain), &why);
	buf_finish(&chain);
	return f;
}

/* The member may have been removed since the handshake (F2). */
static enum fail check_request(struct node_host *h, const struct node_key *key, struct view format, struct failure *why)
{
	struct directory *d = h->directory(h);
	const bool is_member = directory_has_member(d, key);

	directory_unref(&d);
	if (!is_member)
		return fail_with(why, FAIL_REFUSED, "the node has left or was removed");
	if (!view_equal(format, view_of(&own_format, 1)))
		return fail_with(why, FAIL_REFUSED, "install the same release on both nodes");
	return FAIL_NONE;
}

static void answer_request(struct joining_wire *w, struct node_host *h, struct view format)
{
	const struct node_key *key = tls_peer_key(w->tls);
	const struct node_id member = node_id_of_key(key);
	struct failure why;
	enum fail f = check_request(h, key, format, &why);

	joining_begin(w, DIRECTORY_MS);
	if (f == FAIL_NONE)
		f = joining_send_directory(w, h, key, &why);
	else
		(void)joining_send(w, 'e', view_str(why.text), NULL);
	if (f == FAIL_NONE)
		log_say(LOG_INFO, "directory-sent", "peer", node_hex(&member).s, "meaning",
			"that member was away, and did not know this server", NULL);
	else
		log_say(LOG_INFO, "directory-not-sent", "peer", node_hex(&member).s, "error", why.text, NULL);
}

void finding_serve(struct tls *tls, int fd, int cancel_fd, struct node_host *h)
{
	struct joining_wire w = { .tls = tls, .fd = fd, .clock = h->clock, .cancel_fd = &cancel_fd };
	struct failure why;
	struct buf format;
	uint8_t type = 0;

	buf_init(&format, sizeof(own_format));
	joining_begin(&w, PROOF_MS);
	if (send_proof(&w, h) == FAIL_NONE && joining_receive(&w, &type, &format, &why) == FAIL_NONE && type == 'd')
		answer_request(&w, h, buf_view(&format));
	buf_finish(&format);
}
