/* cluster/links_members.c - the other members: dialled until there is a link, and what `cluster status` says of them. */
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#include "lib/base/backoff.h"
#include "lib/base/progname.h"
#include "lib/base/log.h"
#include "objstore/run.h"
#include "replicate/cluster/links_state.h"
#include "replicate/cluster/pass_node.h"
#include "replicate/cluster/place.h"
#include "replicate/cluster/reach.h"

#include "lib/base/banned.h"

#define WAIT_FIRST_S 0.2  /* after the first failure; twice as long after each more … */
#define WAIT_MAX_S   30.0 /* … up to this */
#define GREATER_S    0.3  /* the node with the greater id lets the other dial first */
#define PAUSE_MS     1000 /* between two ticks: this node did not run */

struct link_member *links_member(struct links *ls, const struct node_id *id)
{
	struct link_member *m;

	for (unsigned i = 0; i < ls->n_members; i++)
		if (node_id_equal(&ls->members[i].id, id))
			return &ls->members[i];
	if (ls->n_members == NODES_MAX)
		return NULL;
	m = &ls->members[ls->n_members++];
	*m = (struct link_member){ .id = *id };
	if (memcmp(ls->node.id.at, id->at, NODE_ID_LEN) > 0)
		m->next = ev_now(ls->loop) + GREATER_S;
	snprintf(m->state, sizeof(m->state), "not connected");
	return m;
}

/* Dialling. ---------------------------------------------------------------------------------------------------------- */

struct dialling {
	struct dial_call call;
	struct links *links;
	struct node_id id;
};

static void dialled(struct task *t)
{
	struct dialling *d = (struct dialling *)t;
	struct links *ls = d->links;

	if (d->call.fd < 0)
		links_note_failed(ls, &d->id, false, d->call.why.text);
	else if (ls->stopping || ls->membership.parted)
		(void)close(d->call.fd);
	else
		links_connected(ls, &d->id, &d->call.to, d->call.fd);
	mem_free(d);
}

/* Where it is dialled next: each of its addresses in turn, or the one that this machine was told; and how often all were.
 * False: it only dials out. */
static bool next_address(struct links *ls, const struct directory_node *n, const struct link_member *m,
			 struct host_port *out, unsigned *round)
{
	const struct host_port *here = addresses_find(ls->addresses, &n->id);
	struct host_port all[1 + NODE_ADDRESSES_MAX] = { m->found };
	unsigned count = m->found.text[0] != '\0';

	*round = m->tries;
	if (here) {
		*out = *here;
		return true;
	}
	count += reach_member(n, all + count);
	if (count == 0)
		return false;
	*round /= count;
	*out = all[m->tries % count];
	return true;
}

void links_dial_member(struct links *ls, const struct directory_node *n, struct link_member *m)
{
	struct dialling *d;
	struct host_port address;
	unsigned round;

	if (!next_address(ls, n, m, &address, &round)) {
		snprintf(m->state, sizeof(m->state), "has no address: waiting for it to connect");
		m->next = ev_now(ls->loop) + WAIT_MAX_S;
		return;
	}
	d = mem_zalloc(sizeof(*d));
	m->dialling = true;
	m->redial = false;
	m->address = address;
	snprintf(m->state, sizeof(m->state), "dialling");
	d->links = ls;
	d->id = n->id;
	d->call.to = address;
	d->call.first = round;
	d->call.done.run = dialled;
	dial_start(ls->dialler, &d->call);
}

/* ev_now is the wall clock: a time past the longest wait is from before it was set back. */
static bool is_time_to_dial(const struct links *ls, const struct link_member *m)
{
	double left = m->next - ev_now(ls->loop);

	return left <= 0 || left > 2 * WAIT_MAX_S;
}

void links_dial_all(struct links *ls)
{
	struct directory *d = links_directory(ls);
	struct directory_node me;
	bool left = directory_node(d, &ls->node.id, &me) && me.left;

	for (size_t i = 0; !left && !ls->membership.parted && i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node n;
		struct link_member *m;

		if (!directory_node_at(d, i, &n) || n.left || node_id_equal(&n.id, &ls->node.id))
			continue;
		m = links_member(ls, &n.id);
		if (m && !m->dialling && !peers_link(ls->peers, &n.id) && is_time_to_dial(ls, m))
			links_dial_member(ls, &n, m);
	}
	directory_unref(&d);
}

void links_forget_waits(struct links *ls)
{
	for (unsigned i = 0; i < ls->n_members; i++) {
		struct link_member *m = &ls->members[i];
		struct link *l = peers_link(ls->peers, &m->id);
		struct link_conn *c = l ? links_conn_of(ls, l) : NULL;
		const struct host_port *here = addresses_find(ls->addresses, &m->id);
		const bool dials_elsewhere = m->dialling && !(here && strcmp(here->text, m->address.text) == 0);

		m->next = 0;
		m->tries = 0;
		m->redial = dials_elsewhere || (c && c->dialled);
	}
}

/* What becomes of it. ------------------------------------------------------------------------------------------------ */

void links_note_up(struct links *ls, const struct node_id *id)
{
	struct log_line line;
	struct link_member *m = links_member(ls, id);

	log_begin(&line, LOG_INFO, "link-up");
	peers_log_node(&line, &ls->host, id);
	log_end(&line);
	if (!m)
		return;
	if (m->dialling && strcmp(m->address.text, m->found.text) != 0)
		m->found.text[0] = '\0';
	m->dialling = false;
	m->tries = 0;
	m->state[0] = '\0';
	m->release = PEER_IS_COMPATIBLE;
	links_note_accepted(ls, m);
}

void links_note_incompatible(struct links *ls, const struct link *l)
{
	struct link_member *m = links_member(ls, link_id(l));
	struct log_line line;

	if (!m || m->release == link_peer_release(l))
		return;
	m->release = link_peer_release(l);
	log_begin(&line, LOG_WARN, "upgrade-needed");
	peers_log_node(&line, &ls->host, &m->id);
	log_text(&line, "remedy", link_why(l));
	log_text(&line, "meaning", "until then the two nodes are partitioned, and both serve mail");
	log_end(&line);
}

/* The time in which this node did not run says nothing of the others: its container may have been paused. */
static void skip_pause(struct links *ls)
{
	int64_t now = ls->node.clock->steady_ms(ls->node.clock), paused = ls->ran_ms ? now - ls->ran_ms : 0;

	ls->ran_ms = now;
	if (paused < PAUSE_MS)
		return;
	for (unsigned i = 0; i < ls->n_members; i++) {
		struct link_member *m = &ls->members[i];

		if (m->heard_ms)
			m->heard_ms = now - m->heard_ms > paused ? m->heard_ms + paused : now;
	}
}

/* That it is lost is noticed later, after more changes. */
void links_note_heard(struct links *ls, const struct node_id *id)
{
	struct link_member *m = links_member(ls, id);

	if (!m)
		return;
	m->heard_ms = ls->node.clock->steady_ms(ls->node.clock);
	m->made = ls->node.changes(ls->node.ctx);
}

void links_note_failed(struct links *ls, const struct node_id *id, bool refuses, const char *why)
{
	struct link_member *m = links_member(ls, id);
	double wait;

	if (!m)
		return;
	m->dialling = false;
	if (peers_link(ls->peers, id))
		return; /* one of two links ended */
	pass_note_link_down(ls->node.pass, id);
	if (m->state[0] == '\0')
		m->lost = clock_unix_s(ls->node.clock);
	snprintf(m->state, sizeof(m->state), "%s", why);
	if (refuses)
		links_note_refusal(ls, m);
	wait = (double)backoff_after(m->tries + 1, (int64_t)(WAIT_FIRST_S * 1000), (int64_t)(WAIT_MAX_S * 1000)) / 1000;
	wait *= 0.75 + (double)rng_below(ls->node.rng, 512) / 1024;
	if (memcmp(ls->node.id.at, id->at, NODE_ID_LEN) > 0)
		wait += GREATER_S;
	m->tries++;
	m->next = ev_now(ls->loop) + wait;
	ev_timer_stop(ls->loop, &ls->tick);
	ev_timer_set(&ls->tick, wait < LINKS_TICK_S ? wait : LINKS_TICK_S, LINKS_TICK_S);
	ev_timer_start(ls->loop, &ls->tick);
}

/* The queue asks only when it has mail, and the link may have ended by then. */
static void note_synchronized(struct links *ls)
{
	for (struct link_member *m = ls->members; m < ls->members + ls->n_members; m++) {
		const struct link *l = m->was_synchronized ? NULL : peers_link(ls->peers, &m->id);
		struct link_stats stats;

		if (!l)
			continue;
		link_stats(l, &stats);
		m->was_synchronized = stats.compared && stats.fetches + stats.fills == 0 &&
				      exchange_announced(ls->node.exchange, link_slot(l)) == 0;
	}
}

void links_tick(struct links *ls)
{
	struct link_conn *c, *next;

	skip_pause(ls);
	note_synchronized(ls);
	links_tick_roaming(ls);
	DL_FOREACH_SAFE(ls->conns, c, next)
	if (c->link)
		link_tick(c->link);
	links_drop_redialled(ls);
	peers_tick(ls->peers);
	links_dial_all(ls);
	links_tick_relayed(ls);
	links_check_refusals(ls);
	links_tick_finding(ls);
	links_tick_record(ls);
}

void links_note_join(struct links *ls, unsigned slot, struct view user, const struct join_report *report)
{
	struct log_line line;
	struct link *l = peers_slot(ls->peers, slot);
	struct link_member *m = l ? links_member(ls, link_id(l)) : NULL;
	/* Where a user is written to on two nodes, they join a hundred times a second, and nobody sees anything of it. */
	bool shows = report->renumbered || report->mailboxes;

	log_begin(&line, report->retired ? LOG_ERROR : shows ? LOG_INFO : LOG_DEBUG, "joined");
	log_view(&line, "user", user);
	log_number(&line, "messages", report->messages);
	log_number(&line, "renumbered", report->renumbered);
	if (report->retired)
		log_number(&line, "uids-used-twice", report->retired);
	log_end(&line);
	if (!m)
		return;
	m->joined = clock_unix_s(ls->node.clock);
	snprintf(m->join, sizeof(m->join), "%.*s: %u messages, %u renumbered, %u mailboxes",
		 (int)(user.len < 60 ? user.len : 60), (const char *)user.at, report->messages, report->renumbered,
		 report->mailboxes);
	if (report->retired)
		snprintf(m->trouble, sizeof(m->trouble), "%u UIDs of %.*s were assigned twice and are retired",
			 report->retired, (int)(user.len < 60 ? user.len : 60), (const char *)user.at);
}

/* Status. ------------------------------------------------------------------------------------------------------------ */

static void describe_link(struct links *ls, struct link *l, struct peer_status *s)
{
	struct link_conn *c = links_conn_of(ls, l);
	struct link_stats stats;
	int64_t now = ls->node.clock->steady_ms(ls->node.clock);
	uint64_t lacking;

	link_stats(l, &stats);
	stats.fetches += exchange_announced(ls->node.exchange, link_slot(l));
	s->connected = true;
	s->connected_ms = now - stats.opened_ms;
	s->dialled = stats.dialled;
	s->heard_ms_ago = now - stats.heard_ms;
	s->heard = clock_unix_s(ls->node.clock) - s->heard_ms_ago / 1000;
	s->rtt_us = stats.rtt_us;
	s->clock_ahead_s = stats.clock_ahead_s;
	s->compared = stats.compared;
	s->is_comparing = stats.is_comparing;
	s->is_complete = link_lacking(l, &lacking) && lacking == 0;
	s->behind_changes = stats.unconfirmed; /* links_status adds what the loaded accounts know */
	s->cluster_home_comes = stats.cluster_home_comes;
	s->incoming_users = stats.fetches + stats.fills;
	s->incoming_messages = stats.fill_messages + stats.prefetches;
	s->incoming_octets = stats.fill_octets + stats.prefetch_bytes;
	s->thin = link_is_thin(l);
	snprintf(s->fetch_failure, sizeof(s->fetch_failure), "%s", stats.prefetch_failure ? stats.prefetch_failure : "");
	snprintf(s->state, sizeof(s->state),
		 stats.fetches ? "fetching states"
		 : stats.fills || stats.prefetches ? "fetching messages"
			       : "connected");
	if (!c)
		return;
	s->since = c->since;
	snprintf(s->address, sizeof(s->address), "%.*s", (int)PEER_TEXT_MAX - 1, c->address.text);
	links_octets(c->stream.fd, &s->sent_octets, &s->received_octets);
}

/* Dialling a server behind a router fails even while it is well, so the error alone would mislead. */
static void describe_absence(struct links *ls, const struct directory_node *server, const struct link_member *m,
			     char state[PEER_TEXT_MAX])
{
	static const char lead[] = "it has no open port, and is out of reach: ";
	char cause[PEER_TEXT_MAX];

	links_describe_search(ls, m, state);
	if (!state[0] || record_value(server->record, REACH_LAN_KEY).len == 0)
		return;
	memcpy(cause, state, sizeof(cause));
	(void)snprintf(state, PEER_TEXT_MAX, "%s%.*s", lead, (int)(PEER_TEXT_MAX - sizeof(lead)), cause);
}

unsigned links_fill_status(struct links *ls, struct peer_status *out, unsigned *slots, unsigned room)
{
	struct directory *d = links_directory(ls);
	struct behind made = ls->node.changes(ls->node.ctx);
	int64_t now;
	unsigned n = 0;

	skip_pause(ls);
	note_synchronized(ls);
	now = ls->node.clock->steady_ms(ls->node.clock);
	for (size_t i = 0; n < room && i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node node;
		struct link_member *m;
		struct link *l;
		struct peer_status *s = &out[n];

		if (!directory_node_at(d, i, &node) || node.left || node_id_equal(&node.id, &ls->node.id))
			continue;
		m = links_member(ls, &node.id);
		if (!m)
			continue;
		l = peers_link(ls->peers, &node.id);
		*s = (struct peer_status){ .id = node.id,
					   .rtt_us = -1,
					   .heard_ms_ago = m->heard_ms ? now - m->heard_ms : -1,
					   .since = m->lost,
					   .heard = m->lost,
					   .joined = m->joined,
					   .compared = m->was_synchronized,
					   .refuses = m->refuses,
					   .release = m->release };
		snprintf(s->name, sizeof(s->name), "%.*s", VIEW_FMT(view_sub(node.name, 0, SMTP_DOMAIN_MAX)));
		snprintf(s->join, sizeof(s->join), "%s", m->join);
		snprintf(s->state, sizeof(s->state), "%s", m->state);
		if (m->refuses)
			snprintf(s->trouble, sizeof(s->trouble),
				 "the peer reports that this node is not a cluster member; if this node was removed, "
				 "stop it, because its mail is not replicated: %s stop",
				 called());
		else
			snprintf(s->trouble, sizeof(s->trouble), "%s", m->trouble);
		memcpy(s->not_readmitted, m->not_readmitted, sizeof(s->not_readmitted));
		snprintf(s->address, sizeof(s->address), "%.*s", (int)PEER_TEXT_MAX - 1, m->address.text);
		slots[n] = l ? link_slot(l) : PEERS_MAX;
		s->behind_changes = made.changes - m->made.changes; /* at least: since it was heard, or we began */
		s->behind_octets = made.octets - m->made.octets;
		if (l)
			describe_link(ls, l, s);
		else if (node.n_grants == 0)
			describe_absence(ls, &node, m, s->state);
		n++;
	}
	directory_unref(&d);
	return n;
}

/* A lane in use elsewhere. ------------------------------------------------------------------------------------------- */

struct changing {
	struct job job;
	struct links *links;
	bool changed;
};

/* `renewed`: a node that is alone gives no UID again. */
static enum fail next_lane(struct links *ls, bool renewed, struct failure *why)
{
	struct directory_op op = { .kind = DIRECTORY_NODE_LANE, .id = ls->node.id };
	struct directory *d = links_directory(ls);
	bool has_lanes = membership_has_lanes(d), is_lost = membership_has_lost_lane(&ls->membership, d);

	directory_unref(&d);
	if (has_lanes) {
		if (!ls->membership.told_lost)
			log_say(LOG_INFO, "lane-lost", "meaning",
				"the data directory was moved or copied: this node continues with a new UID range", NULL);
		else
			log_say(LOG_ERROR, "lane-lost", "error",
				"other nodes have changes from this node that it has lost: this node continues with "
				"a new UID range", NULL);
		return is_lost ? ls->node.change(ls->node.ctx, &op, why) : FAIL_NONE;
	}
	if (renewed)
		return FAIL_NONE;
	log_say(LOG_WARN, "old-copy", "meaning",
		"the data directory was moved or copied, and no other node can tell whether it lacks newer mail", NULL);
	(void)objstore_note_other_run(ls->node.store, 0);
	return FAIL_NONE;
}

/* It may end before it has another lane, or find none: it has not forgotten then that this one is lost when it starts again. */
static void work_take_lane(struct job *j)
{
	struct changing *c = (struct changing *)j;
	const char *data = c->links->node.data;
	bool renewed;
	struct failure why;
	enum fail f = place_is_renewed(data, &renewed, &why);

	if (f == FAIL_NONE && !renewed)
		f = place_forget(data, &why);
	if (f == FAIL_NONE)
		f = next_lane(c->links, renewed, &why);
	c->changed = f == FAIL_NONE;
	if (f != FAIL_NONE)
		log_say(LOG_ERROR, "lane-not-changed", "error", why.text, "remedy",
			f == FAIL_REFUSED ? "remove this node from another node, then run init here and join again"
					  : "once its disk works again, this node continues automatically",
			NULL);
	else if (place_note(data, &why) != FAIL_NONE)
		log_say(LOG_WARN, "place-not-noted", "error", why.text, "meaning",
			"this node switches to another UID range at its next start", NULL);
}

static void work_note_lost(struct job *j)
{
	struct changing *c = (struct changing *)j;
	struct failure why;

	if (place_forget(c->links->node.data, &why) != FAIL_NONE)
		log_say(LOG_WARN, "place-not-noted", "error", why.text, "meaning",
			"if this node restarts before it has another UID range, it continues with the old range", NULL);
}

static void lost_noted(struct job *j)
{
	struct changing *c = (struct changing *)j;

	c->links->jobs--;
	membership_lane_noted(&c->links->membership);
	mem_free(c);
}

static void lane_taken(struct job *j)
{
	struct changing *c = (struct changing *)j;

	c->links->jobs--;
	membership_lane_taken(&c->links->membership, c->changed);
	mem_free(c);
}

static void begin_changing(struct membership_host *h, void (*work)(struct job *j), void (*done)(struct job *j))
{
	struct links *ls = (struct links *)((uint8_t *)h - offsetof(struct links, membership_host));
	struct changing *c = mem_zalloc(sizeof(*c));

	c->links = ls;
	c->job = (struct job){ .work = work, .done = done, .home = ls->node.q };
	ls->jobs++;
	jobs_submit(ls->node.jobs, &c->job);
}

void links_lane_lost(struct membership_host *h)
{
	begin_changing(h, work_note_lost, lost_noted);
}

void links_take_lane(struct membership_host *h)
{
	begin_changing(h, work_take_lane, lane_taken);
}

/* What the directory is to say of this node and others. -------------------------------------------------------------- */

struct duty {
	struct job job;
	struct links *links;
	struct directory_op op;
};

static void work_duty(struct job *j)
{
	struct duty *d = (struct duty *)j;
	struct failure why;

	if (d->links->node.change(d->links->node.ctx, &d->op, &why) != FAIL_NONE)
		log_say(LOG_WARN, "directory-not-changed", "error", why.text, "remedy",
			"none: it is retried automatically", NULL);
}

static void duty_done(struct job *j)
{
	struct duty *d = (struct duty *)j;

	d->links->jobs--;
	membership_changed(&d->links->membership);
	mem_free(d);
}

void links_change(struct membership_host *h, const struct directory_op *op)
{
	struct links *ls = (struct links *)((uint8_t *)h - offsetof(struct links, membership_host));
	struct duty *d = mem_zalloc(sizeof(*d));

	d->links = ls;
	d->op = *op;
	d->job = (struct job){ .work = work_duty, .done = duty_done, .home = ls->node.q };
	ls->jobs++;
	jobs_submit(ls->node.jobs, &d->job);
}
