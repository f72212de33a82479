/* node/jobs/ability_rules.h - decides a server's abilities (replicate/cluster/abilities.h) from a round of probes and
 * from real mail.  Pure.
 *
 * (A1) One success outweighs any number of failures.
 * (A2) A failure counts against this server only if it cannot be the other end's fault.  Otherwise it is a doubt,
 *      which withdraws nothing at first.
 * (A3) `yes` becomes `no` only after ABILITY_LOSS_ROUNDS rounds in a row that span ABILITY_LOSS_S.  Every other verdict
 *      holds at once.
 * (A4) What was learned at another public address does not count.
 * (A5) A server at a home address does not send while a better placed server may.
 *
 * All times are seconds since 1970 by this server's clock; 0: never. */
#ifndef NODE_JOBS_ABILITY_RULES_H
#define NODE_JOBS_ABILITY_RULES_H

#include "replicate/cluster/abilities.h"

/* All are ours. */
#define ABILITY_LOSS_ROUNDS 3u
#define ABILITY_LOSS_S      600
#define ABILITY_YES_KEPT_S  (7 * INT64_C(86400)) /* how long evidence counts, and how long `yes` outlasts a doubt */
#define ABILITY_NO_KEPT_S   INT64_C(86400)       /* how long `no` outlasts its reason */

enum probe_result { PROBE_UNTRIED, PROBE_FAILED, PROBE_PASSED };

/* What another server has found out about this one, and says of itself.  All zeros: it has not answered. */
struct ability_report {
	enum probe_result smtp, imap, peers;
	enum ability has_reverse_dns; /* an address of this server has a PTR record with its name */
	bool is_behind_nat;           /* the other server */
	int64_t greeted_s;            /* when port 25 of any host last greeted the other server */
	int64_t connected_s;          /* when any host last reached the other server's port 25 */
};

/* Another server of the cluster, linked or not. */
struct ability_peer {
	struct abilities abilities; /* as in its record */
	struct ability_report report;
	/* What this server has found out about it: */
	enum probe_result smtp;
	enum ability has_reverse_dns;
	bool is_dialled; /* this server has connected to its peer port */
};

struct ability_round {
	int64_t now_s;
	const struct ability_peer *peers;
	size_t n_peers;
	int64_t evidence_s[EVIDENCE_KINDS];
	bool has_moved; /* its public address differs from that of its verdicts */
};

/* What the rules remember of one ability between rounds. */
struct ability_history {
	int64_t passed_s;    /* when a probe last passed */
	int64_t failing_s;   /* since when all probes have failed */
	int64_t confirmed_s; /* when the verdict last had a reason, or the first round */
	int64_t losing_s;    /* since when `yes` has been contradicted … */
	unsigned n_losing;   /* … in this many rounds */
};

/* Begin with the stored verdicts, and zeros. */
struct ability_state {
	struct abilities verdicts;
	struct ability_history accepts, serves, sends;
	int64_t moved_s;
};

/* Updates the verdicts by one round. */
void ability_rules_apply(struct ability_state *s, const struct ability_round *r);

#endif
