/* replicate/cluster/returning.c - both ends of a forgotten member's return (returning.h). */
#include "replicate/cluster/returning.h"

#include "lib/base/log.h"
#include "replicate/cluster/joining_wire.h"
#include "replicate/cluster/stranded.h"
#include "replicate/cluster/tls_peer.h"
#include "replicate/readmission.h"

#include "lib/base/banned.h"

#define EXCHANGE_MS 900000 /* as for joining */

/* The member. ------------------------------------------------------------------------------------------------------ */

enum fail returning_ask(struct tls *tls, int fd, struct node_host *h, struct failure *why)
{
	struct joining_wire w = { .tls = tls, .fd = fd, .clock = h->clock };
	struct directory *d = h->directory(h);
	struct buf text;
	uint8_t type = 0;
	enum fail f;

	buf_init(&text, VOUCHER_CHAIN_LEN_MAX);
	voucher_put_chain(d, identity_id(h->identity), &text);
	directory_unref(&d);
	joining_begin(&w, EXCHANGE_MS);
	f = joining_send(&w, 'v', buf_view(&text), why);
	if (f == FAIL_NONE)
		f = joining_receive(&w, &type, &text, why);
	if (f == FAIL_NONE && type == 'd') {
		f = joining_send_directory(&w, h, tls_peer_key(tls), why);
		if (f == FAIL_NONE)
			f = joining_receive(&w, &type, &text, why);
	}
	if (f == FAIL_NONE && type == 's') {
		const struct node_id server = node_id_of_key(tls_peer_key(tls));

		stranded_report(&w, h, &server);
		f = fail_with(why, FAIL_REFUSED, "this node was removed from the cluster");
	}
	if (f == FAIL_NONE && type != 'k')
		f = fail_with(why, type == 'e' ? FAIL_REFUSED : FAIL_LATER, "%.*s", VIEW_FMT(buf_view(&text)));
	buf_finish(&text);
	return f;
}

/* The server. ------------------------------------------------------------------------------------------------------ */

struct returning_server {
	struct node_host *host;
	struct fetched *theirs;
};

static struct directory *newest_directory(void *server)
{
	const struct returning_server *s = server;

	return s->host->directory(s->host);
}

static enum fail share_accounts(void *server, struct failure *why)
{
	const struct returning_server *s = server;

	return s->host->share_homes(s->host, why);
}

static enum fail merge_directory(void *server, struct failure *why)
{
	const struct returning_server *s = server;

	return s->host->join_directory(s->host, s->theirs, why);
}

static enum fail change_directory(void *server, struct directory_op *op, struct failure *why)
{
	const struct returning_server *s = server;

	return s->host->change(s->host, op, why);
}

static void log_outcome(const struct voucher *v, enum fail f, const struct failure *why)
{
	const struct node_id id = node_id_of_key(&v->key);
	struct log_line line;

	log_begin(&line, f == FAIL_NONE ? LOG_INFO : LOG_WARN, f == FAIL_NONE ? "node-joined" : "node-not-joined");
	log_text(&line, "node", node_hex(&id).s);
	log_view(&line, "name", v->name);
	log_text(&line, "meaning", "this node had no record of that member");
	if (f != FAIL_NONE)
		log_text(&line, "error", why->text);
	log_end(&line);
}

/* The directory is received first, so that the steps finish even if they take longer than the member waits. */
void returning_serve(struct tls *tls, int fd, struct node_host *h, const struct vouched_node *node)
{
	static const struct oid none;
	struct joining_wire w = { .tls = tls, .fd = fd, .clock = h->clock };
	struct returning_server s = { h, fetched_create(h->store, &none, &none) };
	const struct readmission r = { .store = h->store,
				       .key = *identity_key(h->identity),
				       .name = view_str(h->name),
				       .node = *node,
				       .ctx = &s,
				       .directory = newest_directory,
				       .share = share_accounts,
				       .merge = merge_directory,
				       .change = change_directory };
	enum fail f = FAIL_NONE;
	struct failure why;

	joining_begin(&w, EXCHANGE_MS);
	if (!node->voucher.is_limited) {
		f = joining_send(&w, 'd', VIEW_NONE, &why);
		if (f == FAIL_NONE)
			f = joining_take_directory(&w, s.theirs, &why);
	}
	if (f == FAIL_NONE)
		f = readmission_run(&r, &why);
	if (f == FAIL_NONE)
		(void)joining_send(&w, 'k', VIEW_NONE, NULL);
	else
		(void)joining_send(&w, f == FAIL_REFUSED ? 'e' : 'l', view_str(why.text), NULL);
	log_outcome(&node->voucher, f, &why);
	fetched_destroy(&s.theirs);
}

void returning_serve_removed(struct tls *tls, int fd, struct node_host *h)
{
	struct joining_wire w = { .tls = tls, .fd = fd, .clock = h->clock };
	const struct node_id removed = node_id_of_key(tls_peer_key(tls));

	joining_begin(&w, EXCHANGE_MS);
	stranded_inquire(&w, h, &removed);
}
