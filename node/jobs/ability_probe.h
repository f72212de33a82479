/* node/jobs/ability_probe.h - servers test each other's ports and reverse DNS (docs/internals/placement.md, "probe").
 *
 * A server is sought at the public addresses of its name or, if that has none, at the public address of its link.
 * Private addresses are never probed, since they say nothing about the Internet.  No other host is contacted. */
#ifndef NODE_JOBS_ABILITY_PROBE_H
#define NODE_JOBS_ABILITY_PROBE_H

#include "node/jobs/ability_rules.h"
#include "replicate/cluster/host.h"

/* What a server tells those that it probes; it outlives the node's calls. */
struct ability_prober {
	struct node_host *host;
	_Atomic int64_t sends_passed_s, accepts_passed_s; /* as in struct ability_history */
};

/* Begins to answer the other servers' requests for probes. */
void ability_probe_serve(struct ability_prober *prober);

/* True if the node has an SMTP or IMAP listener that is not on loopback. */
bool ability_probe_is_possible(const struct node_host *host);

/* The results of one round.  All of it lives in the caller's arena. */
struct ability_probes {
	struct ability_peer *peers; /* one for each other server */
	struct view *seen_as; /* for each: the public address that this server's link comes from, as text; or empty */
	size_t n_peers, n_reports;
};

/* Has the linked servers probe this one, and meanwhile probes their port 25.  Blocks for about 10 s if a firewall drops
 * packets, but returns at a shutdown.  FAIL_LATER: a link has broken meanwhile, so failures mean nothing. */
enum fail ability_probe_round(struct node_host *host, struct arena *arena, struct ability_probes *out,
			      struct failure *why);

#endif
