/* replicate/cluster/pass_dial.c - makes the connections of pass.h.
 *
 * Callers do not dial.  They wait at the peer's pool, which is filled by dialling fibers, by calls that end, and by the
 * peer itself: a node behind NAT is asked over its link to *dial back*, and then sends {"reverse":true} as its first
 * frame. */
#include <stdio.h>

#include "lib/base/log.h"
#include "lib/net/dial.h"
#include "replicate/cluster/pass_relay.h"
#include "replicate/cluster/pass_state.h"
#include "replicate/cluster/reach.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

#define DIALS_MAX      8u   /* to one peer at a time: it bounds its unfinished handshakes */
#define DIALS_BACK_MAX 32u  /* the same for dialling back */
#define DIAL_BACK_MS   1000 /* without a connection, before the peer is asked to dial back, or asked again */

struct destination {
	struct node_key key;
	struct host_port at[NODE_ADDRESSES_MAX];
	unsigned n;
};

static void find_destination(struct pass_member *m, struct destination *out)
{
	struct directory *d = m->pass->host->directory(m->pass->host);
	struct directory_node node = { 0 };

	(void)directory_node(d, &m->id, &node);
	out->key = node.key;
	pthread_mutex_lock(&m->pass->lock);
	out->at[0] = m->override.text[0] && !pass_is_relayed(&m->link_address) ? m->override : m->link_address;
	pthread_mutex_unlock(&m->pass->lock);
	out->n = out->at[0].text[0] ? 1 : 0;
	if (out->n == 0 && node.record)
		out->n = reach_member(&node, out->at);
	directory_unref(&d);
}

/* NULL: see `why`. */
static struct pass_conn *dial_member(struct pass_member *m, struct failure *why)
{
	struct pass *p = m->pass;
	const struct dial_policy policy = { .cancel_fd = p->cancel_fd };
	struct pass_conn *c = NULL;
	struct destination to;

	find_destination(m, &to);
	(void)fail_with(why, FAIL_LATER, "it has no address");
	for (unsigned i = 0; i < to.n && !c; i++) {
		int fd;
		const enum fail f = pass_is_relayed(&to.at[i]) ? pass_relay_dial(p, &m->id, &fd, &to.at[i], why)
							       : dial_by_policy(&policy, &to.at[i], &fd, why);

		if (f != FAIL_NONE)
			continue;
		c = pass_conn_create(p, &m->id, tls_peer_dial_pass(p->tls, fd, &to.key), fd);
		if (pass_handshake(c, why) != FAIL_NONE)
			pass_close(&c);
	}
	return c;
}

/* Dialling back. --------------------------------------------------------------------------------------------------- */

static void dial_back(void *member)
{
	struct pass_member *m = member;
	json_t *offer = json_pack("{s:b}", "reverse", true);
	struct failure why;
	struct pass_conn *c = dial_member(m, &why);

	if (c && pass_write_json(c, offer, &why) == FAIL_NONE) {
		pass_await_call(c);
	} else {
		log_say(LOG_INFO, "pass-failed", "node", node_hex(&m->id).s, "error", why.text, NULL);
		pass_close(&c);
	}
	json_decref(offer);
	pthread_mutex_lock(&m->pass->lock);
	m->dialling_back--;
	pthread_mutex_unlock(&m->pass->lock);
	pass_leave(m->pass);
}

enum fail pass_answer_dial_back(struct node_host *h, const json_t *request, json_t **answer, struct failure *why)
{
	const char *hex = json_string_value(request);
	struct pass *p = h->pass;
	struct node_id id;

	if (!hex || !node_id_of_hex(view_str(hex), &id))
		return fail_with(why, FAIL_REFUSED, "the query names no node");
	pthread_mutex_lock(&p->lock);
	for (struct pass_member *m = p->members; m && !p->is_draining; m = m->next) {
		if (node_id_equal(&m->id, &id) && m->dialling_back < DIALS_BACK_MAX) {
			m->dialling_back++;
			pass_start_fiber(p, dial_back, m);
		}
	}
	pthread_mutex_unlock(&p->lock);
	*answer = json_true();
	return FAIL_NONE;
}

/* The answer does not matter: a caller asks again until it has a connection, or its time is up. */
static void ask_to_dial_back(void *member)
{
	struct pass_member *m = member;
	struct node_host *h = m->pass->host;
	struct peer_answer answer = { .id = m->id };
	char me[sizeof(struct node_hex) + 2];

	(void)snprintf(me, sizeof(me), "\"%s\"", node_hex(identity_id(h->identity)).s);
	h->query(h, &(struct peer_query){
			    .kind = VIEW(PASS_DIAL_BACK_QUERY), .request = view_str(me), .answers = &answer, .n = 1 });
	buf_finish(&answer.body);
	pass_leave(m->pass);
}

/* Waiting for a connection. ---------------------------------------------------------------------------------------- */

static void dial_for_pool(void *member);

/* Requires the lock. */
static void dial_if_needed(struct pass_member *m, unsigned needed)
{
	if (m->dialling >= needed || m->dialling >= DIALS_MAX || m->pass->is_draining)
		return;
	m->dialling++;
	pass_start_fiber(m->pass, dial_for_pool, m);
}

static void dial_for_pool(void *member)
{
	struct pass_member *m = member;
	struct failure why;
	struct pass_conn *c = dial_member(m, &why);

	pthread_mutex_lock(&m->pass->lock);
	m->dialling--;
	m->last_dial = c ? (struct failure){ 0 } : why;
	if (!c) {
		m->failed_dials++;
		fiber_cond_broadcast(&m->changed);
	} else if (m->waiting > 1) {
		dial_if_needed(m, m->waiting - 1);
	}
	pthread_mutex_unlock(&m->pass->lock);
	if (c)
		pass_pool_put(c);
	pass_leave(m->pass);
}

/* Waits until the pool has a connection.  Requires the lock. */
static enum fail await_pool(struct pass_member *m, int64_t deadline_ms, struct failure *why)
{
	const unsigned failed_before = m->failed_dials;
	int64_t ask_ms = pass_now_ms() + DIAL_BACK_MS;
	bool has_asked = false;

	while (!m->pool) {
		const bool can_dial_back = m->is_linked && !m->link_address.text[0];
		const bool is_failing = m->last_dial.class != FAIL_NONE;
		const int64_t now_ms = pass_now_ms();

		if (m->pass->is_draining)
			return fail_with(why, FAIL_LATER, "this node is shutting down");
		if (now_ms >= deadline_ms)
			return fail_with(why, FAIL_LATER, "the connection timed out");
		if (!is_failing || m->failed_dials == failed_before)
			dial_if_needed(m, m->waiting);
		else if (!can_dial_back)
			return fail_with(why, FAIL_LATER, "%s", m->last_dial.text);
		if (can_dial_back && (now_ms >= ask_ms || (is_failing && !has_asked))) {
			pass_start_fiber(m->pass, ask_to_dial_back, m);
			has_asked = true;
			ask_ms = now_ms + DIAL_BACK_MS;
		}
		(void)fiber_cond_wait(&m->changed, &m->pass->lock,
				      can_dial_back && ask_ms < deadline_ms ? ask_ms : deadline_ms);
	}
	return FAIL_NONE;
}

struct pass_conn *pass_connect(struct pass_member *m, int64_t deadline_ms, struct failure *why)
{
	struct pass_conn *c = NULL;

	pthread_mutex_lock(&m->pass->lock);
	m->waiting++;
	if (await_pool(m, deadline_ms, why) == FAIL_NONE)
		c = pass_pool_take(m);
	m->waiting--;
	pthread_mutex_unlock(&m->pass->lock);
	return c;
}
