/* replicate/cluster/links_roaming.c - reconnects at once after a suspend or a change of network.
 *
 * A laptop's connections die without notice, and its backoff is longest just when the network returns.  So a node that
 * is limited, or only connects outward, checks for both events at each tick:
 *
 * (N1) After a suspend, it closes all connections: peers and NAT routers have probably forgotten them.
 * (N2) After a change of network, it closes the connections whose local address is gone, and probes the others.  Most
 *      changes are harmless, and a slow link must not lose its transfer to them.
 * (N3) In both cases it dials every member without a link, also if an attempt over the old network is still waiting.
 *
 * The peer needs no notice: of two links that one node has dialled, it keeps the newer. */
#include <unistd.h>
#include <utlist.h>

#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/net/network_watch.h"
#include "replicate/cluster/abilities.h"
#include "replicate/cluster/links_state.h"

#include "lib/base/banned.h"

#define SUSPEND_MIN_MS 1000 /* a shorter suspend is ignored; ours, like the next two */
#define REACT_GAP_MS   1000 /* between reactions, because changes come in bursts */
#define PROBE_MS       3000 /* without any progress, a probed link is dead */

static bool may_roam(const struct links *ls)
{
	const bool is_unreachable =
		ls->n_listeners == 0 || ability_table_get(ls->node.host->abilities, &ls->node.id).serves == ABILITY_NO;
	struct directory *d = links_directory(ls);
	struct directory_node me;
	bool may = directory_node(d, &ls->node.id, &me) && (me.n_grants > 0 || is_unreachable);

	directory_unref(&d);
	return may;
}

static void begin_roaming(struct links *ls)
{
	struct failure why;

	ls->roaming.active = true;
	ls->roaming.fd = -1;
	if (network_watch_open(&ls->roaming.fd, &why) != FAIL_NONE)
		log_say(LOG_WARN, "network-not-watched", "error", why.text, "meaning",
			"after a change of network, this node may need minutes to reconnect", "remedy",
			"allow AF_NETLINK in the service's RestrictAddressFamilies", NULL);
}

void links_end_roaming(struct links *ls)
{
	if (ls->roaming.active && ls->roaming.fd >= 0)
		(void)close(ls->roaming.fd);
}

/* Probes. ---------------------------------------------------------------------------------------------------------- */

static void begin_probe(struct link_conn *c)
{
	links_octets(c->stream.fd, &c->probe.sent, &c->probe.received);
	c->probe.end_ms = clock_steady_ms(c->links->node.clock) + PROBE_MS;
	link_ask_lacking(c->link); /* a PING, even if another is unanswered */
}

/* The PING may be queued behind a long upload, so the probe goes on while TCP makes progress. */
static void check_probe(struct link_conn *c)
{
	uint64_t sent = c->probe.sent, received = c->probe.received;

	links_octets(c->stream.fd, &sent, &received);
	if (received > c->probe.received) {
		c->probe.end_ms = 0;
	} else if (sent > c->probe.sent) {
		c->probe.sent = sent;
		c->probe.end_ms = clock_steady_ms(c->links->node.clock) + PROBE_MS;
	} else if (clock_steady_ms(c->links->node.clock) >= c->probe.end_ms) {
		links_end_conn(c, "no answer after a change of network");
	}
}

/* Events. ---------------------------------------------------------------------------------------------------------- */

/* (N3) */
static void reset_backoff(struct links *ls)
{
	for (unsigned i = 0; i < ls->n_members; i++) {
		ls->members[i].dialling = false;
		ls->members[i].tries = 0;
		ls->members[i].next = 0;
	}
	links_search_soon(ls);
}

/* (N1) */
static void after_suspend(struct links *ls)
{
	while (ls->conns)
		links_end_conn(ls->conns, "this host was suspended");
	reset_backoff(ls);
}

/* (N2) */
static void after_network_change(struct links *ls)
{
	struct link_conn *c, *next;

	DL_FOREACH_SAFE(ls->conns, c, next) {
		if (network_source_is_gone(c->stream.fd))
			links_end_conn(c, "this host's address has changed");
		else if (c->link && c->probe.end_ms == 0)
			begin_probe(c);
	}
	reset_backoff(ls);
}

void links_tick_roaming(struct links *ls)
{
	struct link_roaming *r = &ls->roaming;
	struct link_conn *c, *next;
	const int64_t suspended_ms = clock_suspended_ms();
	const bool was_suspended = suspended_ms - r->suspended_ms >= SUSPEND_MIN_MS;

	if (was_suspended)
		r->suspended_ms = suspended_ms;
	if (!r->active && may_roam(ls))
		begin_roaming(ls);
	if (!r->active)
		return;
	if (was_suspended)
		after_suspend(ls);
	/* First, so that an answer from before the next change does not count as an answer after it. */
	DL_FOREACH_SAFE(ls->conns, c, next) {
		if (c->probe.end_ms > 0)
			check_probe(c);
	}
	if (r->fd >= 0 && clock_steady_ms(ls->node.clock) >= r->quiet_until_ms && network_watch_changed(r->fd)) {
		r->quiet_until_ms = clock_steady_ms(ls->node.clock) + REACT_GAP_MS;
		after_network_change(ls);
	}
}
