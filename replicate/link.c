/* replicate/link.c - one connection between two nodes: greeting, signs of life, and what goes where.
 *
 * Both sides send HELLO at once (but see link_open); after both, each tells its refs/cluster if either HELLO named another,
 * and the digest of its heads.  From then on all messages may come at any time. */
#include <stdarg.h>
#include <stdio.h>

#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "mailbox/system_account.h"
#include "objstore/promise.h"
#include "objstore/cold.h"
#include "objstore/repair.h"
#include "replicate/op_code.h"
#include "replicate/peers_state.h"
#include "replicate/step_bodies.h"

#include "lib/base/banned.h"

#define ANSWERS_MAX        (4u << 20) /* octets of answers that a peer may have without reading, beside what keepers send */
#define YIELDS_MAX         3u    /* newer links that yield to one link */
#define REPLACED_MAX       3u    /* live links that replace each other in a row, before their nodes count as clones */
#define TURN_MS            3000  /* the least turn of a clone: enough to compare the accounts over a distant link */
#define BOTH_DIAL_MS       30000 /* links that begin so close to each other: both sides dialled */
#define UPGRADE            "upgrade %s (protocol %u, format %u) to the release of %s (protocol %u, format %u)"
#define NO_MEMBER          "you are no member of this cluster any more" /* part of the protocol: link_dismissed */

/* Output. ------------------------------------------------------------------------------------------------------------ */

static bool put(struct link *l, const struct wire_message *m)
{
	if (l->access && ((m->type == WIRE_HEAD && !oid_is_none(&m->commit)) || m->type == WIRE_STEPS))
		access_note(l->access, m->ref, m->type == WIRE_HEAD ? &m->commit : &m->steps.result);
	compression_choose(l, m, peers_now_ms(l->peers));
	return wire_put(l->sending, m, &l->out);
}

void link_put(struct link *l, const struct wire_message *m)
{
	bool fits;

	if (l->over)
		return;
	fits = put(l, m);
	if (!fits && l->out.len >= l->peers->o.out_max)
		link_end(l, false, "the peer is not reading from the connection");
	else if (!fits)
		link_end(l, false, "a message of type %d is too long", (int)m->type);
	l->peers->o.host->stirred(l->peers->o.host, l);
}

void link_owed(struct link *l)
{
	if (!l->asked_ms)
		l->asked_ms = peers_now_ms(l->peers);
}

void link_end(struct link *l, bool say, const char *fmt, ...)
{
	va_list ap;

	if (l->over)
		return;
	va_start(ap, fmt);
	vsnprintf(l->why, sizeof(l->why), fmt, ap);
	va_end(ap);
	if (say) {
		struct wire_message m = { .type = WIRE_BYE, .text = view_str(l->why) };

		(void)wire_put(l->sending, &m, &l->out);
	} else {
		buf_clear(&l->out);
	}
	l->over = true;
	l->peers->o.host->stirred(l->peers->o.host, l);
}

struct buf *link_out(struct link *l)
{
	return &l->out;
}

static struct facts_peer facts_peer_of(const struct link *l)
{
	return (struct facts_peer){ l->id, l->member.limited };
}

/* A peer that lags is told more when it has read what is on its way. */
static void tell_facts(struct link *l)
{
	const struct peers_options *o = &l->peers->o;
	struct buf facts;

	if (!o->facts || l->slot == SLOT_NONE) /* before its HELLO, it is not known whether the peer is limited */
		return;
	buf_init(&facts, FACTS_FRAME_MAX);
	while (!l->over && l->out.len < FACTS_AHEAD_MAX &&
	       facts_tell(o->facts, facts_peer_of(l), &l->facts_told, clock_unix_s(o->clock), &facts)) {
		link_put(l, &(struct wire_message){ .type = WIRE_FACTS, .text = buf_view(&facts) });
		buf_clear(&facts);
	}
	buf_finish(&facts);
}

void peers_tell_facts(struct peers *p)
{
	for (unsigned i = 0; i < PEERS_MAX; i++)
		if (p->slots[i])
			tell_facts(p->slots[i]);
}

void link_sent(struct link *l)
{
	if (l->over)
		return;
	serve_go_on(l);
	tell_facts(l);
}

bool link_is_over(const struct link *l)
{
	return l->over;
}

const char *link_why(const struct link *l)
{
	return l->why;
}

bool link_dismissed(const struct link *l)
{
	return l->dismissed;
}

unsigned link_slot(const struct link *l)
{
	return l->slot;
}

enum peer_release link_peer_release(const struct link *l)
{
	return l->release;
}

uint32_t link_lane(const struct link *l)
{
	return l->lane;
}

bool link_is_thin(const struct link *l)
{
	return l->thin;
}

const struct node_id *link_id(const struct link *l)
{
	return &l->id;
}

/* Who is there. ------------------------------------------------------------------------------------------------------ */

struct link *peers_link(struct peers *p, const struct node_id *id)
{
	for (unsigned i = 0; i < PEERS_MAX; i++)
		if (p->slots[i] && node_id_equal(&p->slots[i]->id, id))
			return p->slots[i];
	return NULL;
}

struct link *peers_slot(struct peers *p, unsigned slot)
{
	return p->slots[slot];
}

bool peers_any(const struct peers *p)
{
	for (unsigned i = 0; i < PEERS_MAX; i++)
		if (p->slots[i])
			return true;
	return false;
}

bool peers_any_whole(const struct peers *p)
{
	for (unsigned i = 0; i < PEERS_MAX; i++)
		if (p->slots[i] && !p->slots[i]->member.limited)
			return true;
	return false;
}

bool peers_any_compared(const struct peers *p)
{
	for (unsigned i = 0; i < PEERS_MAX; i++)
		if (p->slots[i] && p->slots[i]->compared)
			return true;
	return false;
}

static bool take_slot(struct link *l)
{
	struct peers *p = l->peers;

	for (unsigned i = 0; i < PEERS_MAX; i++) {
		if (!p->slots[i]) {
			p->slots[i] = l;
			l->slot = i;
			return true;
		}
	}
	return false;
}

static void leave_slot(struct link *l)
{
	struct peers *p = l->peers;

	if (l->slot == SLOT_NONE)
		return;
	p->slots[l->slot] = NULL;
	if (p->o.trust)
		clock_trust_forget_peer(p->o.trust, l->slot);
	p->o.host->link_down(p->o.host, l->slot);
	l->slot = SLOT_NONE;
	reach_changed(p);
}

/* What it was doing ends, and its slot is free. */
static void retire(struct link *l)
{
	fetch_link_closed(l);
	step_transfer_link_closed(l);
	copy_check_link_closed(l);
	bodies_link_closed(l);
	need_link_closed(l);
	serve_link_closed(l);
	query_link_closed(l);
	leave_slot(l);
}

static void put_hello(struct link *l)
{
	struct wire_message m = { .type = WIRE_HELLO, .lanes = reach_linked(l->peers) };
	struct peers *p = l->peers;
	struct peer_member me;
	bool known = p->o.host->member(p->o.host, &p->o.me, &me);

	l->has_sent_hello = true;
	l->reach_told = m.lanes;
	l->lane_told = known ? me.lane : 0;
	l->thin_told = peers_is_thin(p);
	m.hello = (struct wire_hello){ .version = WIRE_VERSION,
				       .version_least = WIRE_VERSION,
				       .format = FORMAT_MAX,
				       .lane = l->lane_told,
				       .format_max = FORMAT_MAX,
				       .thin = l->thin_told };
	m.hello.directory = link_offered_directory(l);
	l->directory_told = m.hello.directory;
	link_put(l, &m);
}

/* A peer that was outdated greets first.  Release 1.1 accepts our HELLO in any format: it would count the link as up
 * until our BYE, and dial again at once, several times a second. */
struct link *link_open(struct peers *p, const struct node_id *id, bool dialled)
{
	struct link *l = mem_zalloc(sizeof(*l));
	struct peer_member peer;

	l->peers = p;
	l->id = *id;
	l->slot = SLOT_NONE;
	l->dialled = dialled;
	l->rtt_us = -1;
	l->hello_rtt_ms = PEER_HELLO_MS;
	l->sending = wire_context_create();
	l->receiving = wire_context_create();
	buf_init(&l->out, p->o.out_max * 2 + ANSWERS_MAX);
	l->opened_ms = l->heard_ms = peers_now_ms(l->peers);
	if (!p->o.host->member(p->o.host, id, &peer) || !peer.was_outdated)
		put_hello(l);
	return l;
}

void link_close(struct link **at)
{
	struct link *l = *at;

	*at = NULL;
	if (!l)
		return;
	l->over = true;
	retire(l);
	bodies_run(l->peers->bodies);
	access_unref(&l->access);
	wire_context_destroy(&l->sending);
	wire_context_destroy(&l->receiving);
	lane_set_unref(&l->reach);
	lane_set_unref(&l->reach_told);
	backlog_clear(&l->unconfirmed);
	backlog_clear(&l->offers);
	backlog_clear(&l->hand_in.unacked);
	buf_finish(&l->out);
	mem_free(l);
}

/* Clones redial at once, and would end each other's links before any large message has crossed. */
static bool has_turn(const struct link *l, int64_t now)
{
	const bool is_receiving = (l->fetches || l->fills || l->transfers.first) && now - l->progress_ms < TURN_MS;

	return l->n_replaced >= REPLACED_MAX && (now - l->opened_ms < TURN_MS || is_receiving);
}

/* Of two links with one node: the one that the lesser id dialled, or the newer (P3).  A node that dials again and
 * again is a clone, and gets its turn to send what it has. */
static bool yields(const struct link *l, struct link *before)
{
	bool ours_dials = memcmp(l->peers->o.me.at, l->id.at, NODE_ID_LEN) < 0;

	if (has_turn(before, peers_now_ms(l->peers)))
		return true;
	if (l->dialled == before->dialled)
		return false;
	return l->dialled != ours_dials && peers_now_ms(l->peers) - before->heard_ms < PING_SOON_MS &&
	       before->n_yielded++ < YIELDS_MAX;
}

static void note_reach(struct link *l, struct wire_message *m)
{
	lane_set_unref(&l->reach);
	l->reach = lane_set_ref(m->lanes);
	l->peers->o.host->reach(l->peers->o.host, l->slot, l->reach);
}

/* What both sides know of each other from now on. */
static void note_hello(struct link *l, struct wire_message *m)
{
	const struct wire_hello *h = &m->hello;
	struct peers_host *host = l->peers->o.host;
	struct peer_member me;

	l->lane = h->lane;
	l->thin = l->member.thin = h->thin;
	l->has_references = l->member.takes_references =
		!l->thin && !l->thin_told && !l->member.limited &&
		!(host->member(host, &l->peers->o.me, &me) && me.limited);
	if (l->thin)
		wire_name_messages(l->sending);
}

/* Peers learn a limited node's lane only from its HELLO, not from its directory. */
static void check_own_lane(struct link *l)
{
	struct peers *p = l->peers;
	struct peer_member me;

	if (p->o.host->member(p->o.host, &p->o.me, &me) && me.limited && me.lane != l->lane_told)
		link_end(l, true, "this node is switching to another UID range and reconnects");
}

/* A link needs our version and format (P4).  A rescue connection takes no states: it has no directory, and says format 1. */
static enum peer_release release_of(const struct wire_hello *h)
{
	const bool is_rescue = h->format == 1 && oid_is_none(&h->directory);

	if (h->version_least > WIRE_VERSION || h->format > FORMAT_MAX)
		return PEER_IS_TOO_NEW;
	if (h->version < WIRE_VERSION || (h->format < FORMAT_MAX && !is_rescue))
		return PEER_IS_OUTDATED;
	return PEER_IS_COMPATIBLE;
}

/* Both nodes show this text, so it names them. */
static void refuse_release(struct link *l, const struct wire_hello *h)
{
	struct peers_host *host = l->peers->o.host;
	struct peer_member me;
	const char *own_name = host->member(host, &l->peers->o.me, &me) ? me.name : "this node";

	if (l->release == PEER_IS_OUTDATED)
		link_end(l, true, UPGRADE, l->member.name, h->version, h->format, own_name, WIRE_VERSION, FORMAT_MAX);
	else
		link_end(l, true, UPGRADE, own_name, WIRE_VERSION, FORMAT_MAX, l->member.name, h->version, h->format);
}

static void take_hello(struct link *l, struct wire_message *m)
{
	const struct wire_hello *h = &m->hello;
	struct peers *p = l->peers;
	struct link *before = peers_link(p, &l->id);

	l->release = release_of(h);
	if (!l->has_sent_hello && l->release != PEER_IS_OUTDATED)
		put_hello(l);
	if (l->slot != SLOT_NONE) {
		link_end(l, true, "duplicate HELLO");
	} else if (!p->o.host->member(p->o.host, &l->id, &l->member)) {
		link_end(l, true, "the node is not a member of this cluster");
	} else if (l->release != PEER_IS_COMPATIBLE) {
		refuse_release(l, h);
	} else if (before && yields(l, before)) {
		link_end(l, true, "a link already exists%s",
			 peers_now_ms(l->peers) - before->opened_ms < BOTH_DIAL_MS && before->n_replaced < REPLACED_MAX
				 ? ", because both nodes connected at once"
				 : "; if this repeats, two nodes are running with the same node.key: stop the copy");
	} else {
		if (before) {
			if (peers_now_ms(p) - before->heard_ms < PING_SOON_MS)
				l->n_replaced = before->n_replaced + 1;
			link_end(before, false, "there is a newer link");
			retire(before);
		}
		if (!take_slot(l)) {
			link_end(l, true, "no more than %u links", PEERS_MAX);
			return;
		}
		note_hello(l, m);
		if (l->member.limited)
			l->access = access_create(&p->o, &p->reachable, &l->id);
		p->o.host->link_up(p->o.host, l->slot, &l->id, &l->member);
		note_reach(l, m);
		reach_changed(p);
		link_begin_directory(l, &h->directory);
		link_tell_clock(l);
		digest_begin(l);
		resume_link(l);
		prefetch_link_up(p->prefetch);
		bodies_run(p->bodies);
		tell_facts(l);
		check_own_lane(l); /* it may have changed since our HELLO */
	}
}

/* Input. ------------------------------------------------------------------------------------------------------------- */

/* Those of the peer's lanes whose bits are set. */
static struct lane_set *lanes_of_bits(const struct lane_set *reach, struct view bits)
{
	struct lanes lanes = { 0 };

	for (unsigned i = 0; reach && i < reach->n && i / 8 < bits.len; i++)
		if (bits.at[i / 8] >> i % 8 & 1)
			lanes_set(&lanes, reach->at[i], 1);
	return lane_set_of(&lanes);
}

/* The bits of `lanes` among those that the peer was told last. */
static struct view bits_of_lanes(const struct lane_set *told, const struct lane_set *lanes, uint8_t bits[WIRE_LANES_MAX / 8])
{
	size_t len = 0;

	memset(bits, 0, WIRE_LANES_MAX / 8);
	for (unsigned i = 0; told && i < told->n; i++) {
		if (!lane_set_has(lanes, told->at[i]))
			continue;
		bits[i / 8] |= (uint8_t)(1u << i % 8);
		len = i / 8 + 1;
	}
	return view_of(bits, len);
}

static void say_overstepped(struct link *l)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "peer-overstepped");
	peers_log_node(&line, l->peers->o.host, &l->id);
	log_text(&line, "error", "the peer refers to a user that it does not hold");
	log_end(&line);
}

/* Steps that only name a message need a link that transfers bodies, or else a store that takes promises, and a small message.
 * Otherwise their result is fetched. */
static bool can_apply(const struct link *l, const struct wire_steps *s)
{
	bool lacks = false;

	for (unsigned i = 0; i < s->n && !l->has_references; i++)
		for (unsigned k = 0; s->steps[i].op && k < s->steps[i].op->n_messages; k++) {
			if (step_is_reference(&s->steps[i].op->messages[k]))
				return false;
			lacks |= op_code_lacks_body(&s->steps[i].op->messages[k]);
		}
	return !lacks || (objstore_is_promisor(l->peers->o.store) && peers_leaves_bodies(l->peers));
}

/* Full nodes may speak of any user: one may be handing an account over, or know of a move sooner (mover.h). */
static bool accept_user(struct link *l, const struct wire_message *m)
{
	struct peers_host *h = l->peers->o.host;
	struct peer_member me;

	if (h->holds(h, &l->id, m->ref))
		return true;
	if (!l->peers->mover || l->member.limited || !h->member(h, &l->peers->o.me, &me) || me.limited)
		return false;
	if (m->type == WIRE_HEAD)
		resume_note_offer(l, m->ref);
	return true;
}

/* HEAD, STEPS, ACK, OTHERS: of a user that this peer may speak of. */
static void take_user(struct link *l, struct wire_message *m)
{
	struct peers_host *h = l->peers->o.host;
	struct replica_message *r;

	digest_note_answer(l, m);
	if (!accept_user(l, m)) {
		if (!l->member.limited || !h->holds(h, &l->peers->o.me, m->ref))
			return; /* the user may have moved, which one of the two nodes has yet to learn */
		if (!l->overstepped) /* said once: it may have been told of its grants a moment later */
			say_overstepped(l);
		l->overstepped = true;
		return;
	}
	if (l->access)
		access_note(l->access, m->ref, NULL); /* the account may be newer than the link */
	if (m->type == WIRE_HEAD || m->type == WIRE_STEPS)
		hand_in_note_state(l, m->ref, m->type == WIRE_STEPS ? &m->steps.result : &m->commit);
	if ((m->type == WIRE_HEAD || m->type == WIRE_STEPS) && view_equal(m->ref, CLUSTER_HOME))
		l->cluster_home_comes = true;
	if (m->type == WIRE_HEAD && m->want && l->thin)
		verifier_note_request(l->peers->verifier, m->ref, &m->commit);
	if (m->type == WIRE_STEPS && !can_apply(l, &m->steps)) {
		m->type = WIRE_HEAD;
		m->commit = m->steps.result;
	}
	r = replica_message_create(m->type, m->type == WIRE_STEPS ? &m->steps.result : &m->commit);
	r->want = m->want;
	r->complete = m->complete;
	r->partial = m->partial;
	if (m->type == WIRE_ACK) {
		copy_check_note_ack(l, m->ref);
		handover_note_ack(l, m);
	}
	if (m->type == WIRE_OTHERS)
		r->lanes = lanes_of_bits(l->reach, m->text);
	if (m->type == WIRE_STEPS) {
		r->base = m->steps.base;
		r->n = m->steps.n;
		r->steps = mem_array(r->n + 1, sizeof(r->steps[0]));
		for (unsigned i = 0; i < r->n; i++) {
			r->steps[i] = m->steps.steps[i];
			m->steps.steps[i].op = NULL;
			if (r->steps[i].op && op_brings_mail(r->steps[i].op))
				link_note_storing(l, m->ref, true);
		}
	}
	if (l->has_references)
		step_transfer_take(l, m->ref, r);
	else
		h->message(h, l->slot, m->ref, r);
}

static void take_facts(struct link *l, struct view octets)
{
	const struct peers_options *o = &l->peers->o;

	if (!o->facts)
		return;
	if (facts_take(o->facts, facts_peer_of(l), octets, clock_unix_s(o->clock)))
		peers_tell_facts(l->peers);
	else
		link_end(l, true, "protocol violation: malformed facts");
}

static void take_one(struct link *l, struct wire_message *m)
{
	if (l->slot == SLOT_NONE && m->type != WIRE_HELLO && m->type != WIRE_BYE) {
		link_end(l, true, "expected HELLO first");
		return;
	}
	switch (m->type) {
	case WIRE_HELLO:
		take_hello(l, m);
		break;
	case WIRE_BYE:
		l->dismissed = view_equal(m->text, VIEW(NO_MEMBER));
		link_end(l, false, "the peer says: %.*s", VIEW_FMT(view_sub(m->text, 0, 150)));
		break;
	case WIRE_PING:
		link_take_ping(l, m);
		break;
	case WIRE_PONG:
		link_take_pong(l, m);
		break;
	case WIRE_REACH:
		note_reach(l, m);
		reach_changed(l->peers);
		break;
	case WIRE_DIGEST:
		digest_take(l, &m->digest);
		break;
	case WIRE_HEAD:
	case WIRE_STEPS:
	case WIRE_ACK:
	case WIRE_OTHERS:
		if (m->ref.len)
			take_user(l, m);
		else if (m->type == WIRE_HEAD)
			link_take_directory(l, &m->commit);
		break;
	case WIRE_WANT:
		link_note_flow(l);
		serve_wants(l, m->wants, m->n);
		break;
	case WIRE_OBJECTS:
		l->progress_ms = l->heard_ms;
		fetch_objects(l, m->objects, m->n);
		bodies_run(l->peers->bodies);
		break;
	case WIRE_FACTS:
		take_facts(l, m->text);
		break;
	case WIRE_QUERY:
		query_take(l, m);
		break;
	case WIRE_ANSWER:
		query_take_answer(l, m);
		break;
	case WIRE_TYPES:
		break;
	}
}

/* Frames are cut off where they lie, and moved away once. */
bool link_take(struct link *l, struct buf *in)
{
	struct view rest = buf_view(in);
	enum fail f = FAIL_NONE;

	while (!l->over && f == FAIL_NONE) {
		struct wire_message m;
		struct failure why;

		f = wire_cut(l->receiving, &rest, &m, &why);
		if (f == FAIL_AGAIN)
			break;
		if (f != FAIL_NONE) {
			link_end(l, true, "protocol violation: %s", why.text);
			break;
		}
		l->heard_ms = peers_now_ms(l->peers);
		l->asked_ms = 0;
		take_one(l, &m);
		wire_message_finish(&m);
	}
	if (rest.len > 0 && (rest.len > l->partial_len || rest.len < in->len))
		l->heard_ms = l->progress_ms = peers_now_ms(l->peers); /* a long frame on a slow link is no silence */
	l->partial_len = rest.len;
	link_note_input(l);
	link_show_progress(l, l->heard_ms);
	buf_consume(in, l->over ? in->len : in->len - rest.len);
	return !l->over;
}

/* From keepers. ------------------------------------------------------------------------------------------------------ */

/* Nobody depends on it: a link that lags goes without. */
static void send_others(struct link *l, struct view user, const struct replica_message *m)
{
	uint8_t bits[WIRE_LANES_MAX / 8];
	struct view text = bits_of_lanes(l->reach_told, m->lanes, bits);

	if (l->out.len < l->peers->o.out_max)
		link_put(l, &(struct wire_message){ .type = WIRE_OTHERS, .ref = user, .commit = m->commit, .text = text });
}

/* (H1) A state is integrated only with its bodies or under refs/partial/, so this holds for all that was acknowledged.
 * The record of damage does not say whose mail is affected, and the peer may have the last intact copy. */
static bool has_all_bodies(const struct peers *p, struct view user)
{
	return !peers_is_thin(p) && !peers_is_partial(p->o.store, user) && !objstore_has_damage_record(p->o.store) &&
	       !objstore_cold_is_in_doubt(p->o.store);
}

void peers_send(struct peers *p, unsigned slot, struct view user, struct replica_message *m)
{
	struct link *l = p->slots[slot];
	struct wire_message w = { .type = m->type, .ref = user, .commit = m->commit, .want = m->want };

	if (l && !l->over && m->type == WIRE_OTHERS) {
		send_others(l, user, m);
	} else if (l && !l->over && m->type == WIRE_WANT) {
		copy_check_begin(l, user, m);
		return;
	} else if (l && !l->over) { /* else its keepers will hear of it */
		w.complete = m->type == WIRE_ACK && l->thin && has_all_bodies(p, user) &&
			     verifier_confirms(p->verifier, l, user, &m->commit);
		w.partial = m->type == WIRE_ACK && peers_is_partial(p->o.store, user);
		w.steps = (struct wire_steps){ m->base, m->commit, m->steps, m->n };
		if (m->type == WIRE_STEPS && (l->out.len >= p->o.out_max || !put(l, &w)))
			w.type = WIRE_HEAD; /* (P1), or it does not fit: the peer fetches it */
		if (w.type != WIRE_STEPS)
			link_put(l, &w);
		else
			p->o.host->stirred(p->o.host, l);
		if (m->type != WIRE_ACK)
			link_owed(l);
		else if (view_equal(user, CLUSTER_HOME))
			l->cluster_home_comes = false;
		if (m->type == WIRE_ACK && !w.partial)
			hand_in_note_ack(l, user, &m->commit);
		if (m->type == WIRE_ACK) {
			step_transfer_note_ack(l, user, &m->commit);
			link_note_storing(l, user, false);
		}
	}
	prefetch_note_change(p->prefetch, user); /* (R1) whatever is sent about a user is durable */
	replica_message_destroy(&m);
}

void link_check_thin(struct link *l)
{
	if (l->thin_told != peers_is_thin(l->peers))
		link_end(l, true, "this node %s and reconnects", l->thin_told ? "is no longer thin" : "has become thin");
}

void peers_directory_moved(struct peers *p)
{
	for (unsigned i = 0; i < PEERS_MAX; i++) {
		struct link *l = p->slots[i];
		unsigned n_leavers;

		if (!l)
			continue;
		n_leavers = l->member.n_leavers;
		link_put_directory(l);
		digest_directory_moved(l);
		if (!p->o.host->member(p->o.host, &l->id, &l->member))
			link_end(l, true, NO_MEMBER);
		else if (l->member.n_leavers != n_leavers)
			link_end(l, true, "a user of the laptop has left or returned, so the nodes reconnect");
		check_own_lane(l);
		link_check_thin(l);
	}
	reach_changed(p);
}

/* Time. -------------------------------------------------------------------------------------------------------------- */

void link_compared(struct link *l)
{
	l->comparing = false;
	if (l->compared || l->member.limited)
		return; /* of users whom it does not hold, a peer says nothing */
	l->compared = true;
	l->peers->o.host->compared(l->peers->o.host, l->slot);
}

void link_tick(struct link *l)
{
	int64_t now = peers_now_ms(l->peers), silent = now - l->heard_ms;

	if (l->over)
		return;
	if (l->slot == SLOT_NONE && now - l->opened_ms > PEER_HELLO_MS)
		link_end(l, false, "no greeting within %d seconds", PEER_HELLO_MS / 1000);
	else if (silent > PEER_SILENT_MS ||
		 (l->asked_ms && now - l->asked_ms > PEER_ANSWER_MS && silent > PEER_ANSWER_MS))
		link_end(l, false, "no data received for %d seconds", (int)(silent / 1000));
	else if (l->slot != SLOT_NONE && link_is_ping_due(l, now))
		link_ping(l);
	else if (l->slot != SLOT_NONE)
		link_keep_alive(l, now);
	link_show_progress(l, now);
	step_transfer_tick(l, now);
	copy_check_tick(l, now);
	bodies_link_tick(l, now);
	link_check_thin(l);
	serve_tick(l, now);
	hand_in_tick(l, now);
	if (!l->over && l->slot != SLOT_NONE)
		link_check_directory(l);
}
