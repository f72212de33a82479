/* tests/sim/seeds.c - sim FIRST LAST [-v]: for each seed a cluster that lives through a random history (sim.h).
 *
 * Faults come while clients write, then all heals, and the cluster must come to rest; twice over.  Says every step with -v.
 *
 * sim --large FIRST LAST: larger clusters, in which machines come and go all the time (large.c).
 * sim --thin FIRST LAST: as without an option, but with messages in parts and thin nodes (bodies.c, thin.c).
 * sim --sealed FIRST LAST: the same, and accounts are sealed, unsealed, converted and erased (sealed.c).
 * sim --placed FIRST LAST: accounts move between servers, and servers are drained (placed.c).
 * sim --reused FIRST LAST: an address is given to new users (reuse.c).
 * sim --clones FIRST LAST: two copies of one node run at once (clones.c).
 * sim --rollbacks FIRST LAST: nodes are often rolled back, and used before they reach a peer.
 * sim --snapshots FIRST LAST: a node is rolled back with its clock or its memory (snapshots.c).
 * sim --sending FIRST LAST: mail goes out (sending.c). */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/log.h"
#include "bodies.h"
#include "histories.h"
#include "placed.h"

#include "lib/base/banned.h"

#define STEPS        60u
#define STEPS_LARGE  100u /* and one more for each node that ever is */
#define NODES_FEW    5u
#define NODES_MORE   9u
#define REMOVED_MS   5000 /* a node that was removed is ended after so long */

/* Histories that once went wrong, and what was wrong. */
static const struct {
	uint64_t seed;
	const char *why;
} regressions[] = {
	{ 49, "nodes that all had the same joined each other without an end" },
	{ 70, "a keeper waited for messages of a state that the disk had refused" },
	{ 133, "a directory that could not be joined was not asked for again" },
	{ 663, "a server was set back before a limited node had fetched a body: the check still expected the message" },
	{ 60139, "a state came that had been compared with one that lacked messages, and named one that never came" },
	{ 227287, "a mailbox was deleted, as its node crashed, with mail that had just come to it: the check took it for lost" },
};

static struct node_set some_nodes(struct sim *sim)
{
	return (struct node_set){ { 1u + sim_below(sim, (1u << sim_nodes(sim)) - 1) } };
}

static void cut_network(struct sim *sim)
{
	struct node_set one = some_nodes(sim), other = some_nodes(sim), all = node_set_first(sim_nodes(sim));

	switch (sim_below(sim, 5)) {
	case 0:
		sim_cut(sim, one, node_set_without(&all, &one));
		break;
	case 1:
		sim_cut(sim, one, other);
		break;
	case 2:
		sim_cut_way(sim, sim_below(sim, sim_nodes(sim)), sim_below(sim, sim_nodes(sim)));
		break;
	default:
		sim_join(sim, one, other);
	}
}

void seeds_trouble_node(struct sim *sim, unsigned node, unsigned kind)
{
	switch (kind) {
	case 0:
		sim_crash(sim, node);
		break;
	case 1:
		sim_crash_after(sim, node, sim_below(sim, 20));
		break;
	case 2:
		sim_stop(sim, node);
		break;
	case 3:
		sim_disk_fails(sim, node, sim_below(sim, 2) ? 4 : 0);
		break;
	case 4:
		sim_clock_jumps(sim, node, ((int64_t)sim_below(sim, 20) - 10) * 3600000);
		break;
	case 5:
		sim_collect(sim, node);
		break;
	default:
		sim_start(sim, node);
	}
}

void seeds_trouble(struct sim *sim)
{
	unsigned node = sim_below(sim, sim_nodes(sim)), kind = sim_below(sim, 5 + TROUBLES);

	if (kind < 4)
		cut_network(sim);
	else if (kind == 4)
		sim_break(sim, some_nodes(sim), some_nodes(sim));
	else
		seeds_trouble_node(sim, node, kind - 5);
}

/* What a person does with whole nodes, and disks that fill up (sim.h). */
static void upheave(struct sim *sim)
{
	unsigned node = sim_below_more(sim, sim_nodes(sim)), other = sim_below_more(sim, sim_nodes(sim));

	switch (sim_below_more(sim, 12)) {
	case 0:
		(void)sim_leave(sim, node);
		break;
	case 1:
		(void)sim_remove(sim, node, other);
		break;
	case 2:
		if (sim_lose(sim, node) && sim_below_more(sim, 2))
			sim_remove_gone(sim);
		break;
	case 3:
	case 4:
		(void)sim_restore(sim, node);
		break;
	case 5:
		(void)sim_restore_unseen(sim, node);
		break;
	case 6:
	case 7:
		sim_disk_fills(sim, node, sim_below_more(sim, 3) ? sim_below_more(sim, 300000) : UINT64_MAX);
		break;
	case 8:
		(void)sim_invite(sim, node);
		break;
	case 9:
		(void)sim_invite_for(sim, node, 1);
		break;
	default:
		sim_image(sim, node);
	}
	sim_crash_dead(sim);
}

static void live(struct sim *sim, bool upheavals)
{
	unsigned pace = 1 + sim_below(sim, 3) * sim_below(sim, 40), peace = sim_below(sim, 4) ? 6 : 20;

	for (unsigned i = 0; i < STEPS; i++) {
		sim_end_removed(sim, REMOVED_MS);
		if (upheavals && sim_below_more(sim, 8) == 0)
			upheave(sim);
		if (upheavals && sim_below_more(sim, 3) == 0)
			sim_share(sim, sim_below_more(sim, sim_nodes(sim)));
		if (sim->o.thin && sim->o.seed % 5 > 2 && sim_below_more(sim, 40) == 0)
			(void)sim_change_hold(sim, sim_below_more(sim, sim_nodes(sim)));
		if (sim->o.sealed && sim_below(sim, 20) == 0)
			sealed_convert_apart(sim, upheavals);
		if (sim->o.placed && sim_below(sim, 6) == 0)
			placed_something(sim, upheavals);
		if (sim_below(sim, peace) == 0)
			seeds_trouble(sim);
		else if (sim_below(sim, 60) == 0)
			(void)sim_invite(sim, sim_below(sim, sim_nodes(sim)));
		else
			sim_something(sim);
		sim_run(sim, sim_below(sim, 20) ? sim_below(sim, pace) + 1 : sim_below(sim, 8000));
	}
}

static void add_counts(const struct sim *sim, uint64_t *counts)
{
	for (unsigned i = 0; i < sizeof(sim->counts) / sizeof(uint64_t); i++)
		counts[i] += ((const uint64_t *)&sim->counts)[i];
}

/* Returns 1 to 5, whatever the small remainders of the seed decide. */
static unsigned old_format(uint64_t seed)
{
	return 1 + (unsigned)(seed / 120 % 5);
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *counts)
{
	bool upheavals = seed % 3 == 0; /* the others are as they were before there were any */
	struct sim_options o = { .seed = seed,
				 .nodes = 2 + (unsigned)(seed % 5) / 2,
				 .nodes_max = upheavals ? NODES_MORE : NODES_FEW,
				 .users = 1 + (unsigned)(upheavals ? seed % 2 : seed % 7 / 5),
				 .old_accounts = seed % 4 == 1 ? old_format(seed) : 0,
				 .verbose = verbose };
	struct sim *sim = sim_create(&o);

	for (unsigned times = 1 + (unsigned)seed % 2; times > 0; times--) {
		live(sim, upheavals);
		sim_heal(sim);
		sim_settle(sim);
	}
	add_counts(sim, counts);
	sim_destroy(&sim);
}

static void run_thin(uint64_t seed, bool verbose, bool sealed, uint64_t *counts)
{
	bool upheavals = seed % 3 == 0;
	struct sim_options o = { .seed = seed,
				 .nodes = 2 + (unsigned)(seed % 5 + sealed) / 2,
				 .nodes_max = upheavals ? NODES_MORE : NODES_FEW,
				 .users = 1 + (unsigned)(seed % 7 / 4),
				 .old_accounts = seed % 8 == 1 ? old_format(seed) : 0,
				 .thin = true,
				 .servers_only = sealed && seed % 11 < 3,
				 .sealed = sealed,
				 .verbose = verbose };
	struct sim *sim = sim_create(&o);

	if (seed % 4 == 2)
		(void)sim_invite_for(sim, 0, 1); /* a laptop */
	for (unsigned times = (sealed ? 1 : 2) + (unsigned)seed % 2; times > 0; times--) {
		live(sim, upheavals);
		sim_heal(sim);
		sim_settle(sim);
	}
	if (sealed)
		sealed_finish(sim);
	add_counts(sim, counts);
	sim_destroy(&sim);
}

static void run_placed(uint64_t seed, bool verbose, uint64_t *counts)
{
	bool upheavals = seed % 3 == 0;
	struct sim_options o = { .seed = seed,
				 .nodes = 2 + (unsigned)(seed % 5 + 1) / 2,
				 .nodes_max = upheavals ? NODES_MORE : NODES_FEW,
				 .users = 1,
				 .placed = true,
				 .verbose = verbose };
	struct sim *sim = sim_create(&o);

	sim_settle(sim);
	if (seed % 7 < 4)
		placed_add_user(sim, 1 + sim_below(sim, 2));
	if (seed % 4 == 2)
		(void)sim_invite_for(sim, 0, 1u << sim_below(sim, sim->o.users)); /* a laptop */
	for (unsigned times = 1 + (unsigned)seed % 2; times > 0; times--) {
		live(sim, upheavals);
		sim_heal(sim);
		sim_settle(sim);
	}
	for (unsigned user = 0; user < sim->o.users; user++)
		for (unsigned left = sim_nodes(sim); left > 0 && !placed_damage_and_move(sim, left - 1, user);)
			left--;
	add_counts(sim, counts);
	sim_destroy(&sim);
}

static void run_large(uint64_t seed, bool verbose, const struct large *large, uint64_t *counts)
{
	struct sim_options o = { .seed = seed, .nodes = 1, .nodes_max = large->life, .users = large->users, .verbose = verbose,
				 .large = true };
	struct sim *sim = sim_create(&o);

	large_found(sim, large);
	large_live(sim, large);
	large_come_home(sim);
	sim_heal(sim);
	sim_settle(sim);
	if (large->lanes_last)
		large_check_lanes(sim);
	add_counts(sim, counts);
	sim_destroy(&sim);
}

static void run_sending(uint64_t seed, bool verbose, uint64_t *counts, uint64_t *sent)
{
	struct sim_options o = { .seed = seed, .nodes = 2 + (unsigned)(seed % 2), .users = 1, .verbose = verbose };
	struct sim *sim = sim_create(&o);

	if (seed % 3 == 0)
		(void)sim_invite_for(sim, 0, 1); /* a laptop */
	while (sim->inviting)
		sim_run(sim, 20);
	sending_live(sim, seed % 5 > 2 ? (unsigned)(seed % 5) - 3 : SIM_NODES_MAX, sent);
	add_counts(sim, counts);
	sim_destroy(&sim);
}

/* As a whole disk, and mostly while it is partitioned, so that only its runs can tell. */
static void roll_back_apart(struct sim *sim, unsigned node)
{
	const struct node_set all = node_set_first(sim_nodes(sim)), alone = NODES(node);

	if (!sim_restore_unseen(sim, node))
		return;
	if (sim_below(sim, 4))
		sim_cut(sim, alone, node_set_without(&all, &alone));
	for (unsigned left = sim_below(sim, 8); left > 0; left--) {
		sim_something_on(sim, node);
		sim_run(sim, sim_below(sim, 2000));
	}
	sim_join(sim, all, all);
}

static void run_rollbacks(uint64_t seed, bool verbose, uint64_t *counts)
{
	struct sim_options o = { .seed = seed, .nodes = 1 + (unsigned)(seed % 5 + 1) / 2, .users = 1,
				 .keeps_nothing = seed % 3 == 1, .has_true_clocks = seed % 2, .verbose = verbose };
	struct sim *sim = sim_create(&o);

	sim_settle(sim);
	for (unsigned i = 0; i < 2 * STEPS; i++) {
		const unsigned node = sim_below(sim, sim_nodes(sim)), dice = sim_below(sim, 20);

		if (dice < 2)
			sim_image(sim, node);
		else if (dice < 3)
			roll_back_apart(sim, node);
		else if (dice < 5)
			seeds_trouble(sim);
		else
			sim_something(sim);
		sim_run(sim, sim_below(sim, 200));
	}
	sim_heal(sim);
	sim_settle(sim);
	add_counts(sim, counts);
	sim_destroy(&sim);
}

static void run_reused(uint64_t seed, bool verbose, uint64_t *counts)
{
	struct sim_options o = { .seed = seed, .nodes = 2 + (unsigned)(seed % 2), .users = 1, .reused = true, .verbose = verbose };
	struct sim *sim = sim_create(&o);

	if (seed % 3 > 0)
		(void)sim_invite_for(sim, 0, 1); /* a laptop */
	sim_settle(sim);
	reuse_live(sim);
	add_counts(sim, counts);
	sim_destroy(&sim);
}

static void run_clones(uint64_t seed, bool verbose, uint64_t *counts)
{
	struct sim_options o = { .seed = seed, .nodes = 2 + (unsigned)(seed % 2), .users = 1 + (unsigned)(seed % 3 / 2), .verbose = verbose };
	struct sim *sim = sim_create(&o);

	sim_settle(sim);
	clones_live(sim);
	add_counts(sim, counts);
	sim_destroy(&sim);
}

static void run_snapshots(uint64_t seed, bool verbose, uint64_t *counts)
{
	struct sim_options o = { .seed = seed, .nodes = 2 + (unsigned)(seed % 2), .users = 1,
				 .old_accounts = seed % 3 == 2 ? old_format(seed) : 0,
				 .keeps_nothing = seed % 7 == 2 || seed % 7 == 3, .verbose = verbose };
	struct sim *sim = sim_create(&o);

	sim_settle(sim);
	snapshots_live(sim, seed % 3 == 0, seed % 5 == 4);
	add_counts(sim, counts);
	sim_destroy(&sim);
}

/* What was asked for. ---------------------------------------------------------------------------------------------- */

struct asked_for {
	uint64_t first, last;
	bool verbose, is_large, is_sending, is_thin, is_sealed, is_placed, is_reused, has_clones, has_rollbacks, has_snapshots;
	struct large large;
};

static const struct option options[] = {
	{ "large", no_argument, NULL, 'l' },      { "nodes", required_argument, NULL, 'n' }, { "full", required_argument, NULL, 'f' },
	{ "life", required_argument, NULL, 'L' }, { "users", required_argument, NULL, 'u' }, { "steps", required_argument, NULL, 's' },
	{ "sending", no_argument, NULL, 'o' },    { "lanes-last", no_argument, NULL, 'e' }, { "verbose", no_argument, NULL, 'v' },     { "help", no_argument, NULL, 'h' },
	{ "thin", no_argument, NULL, 't' },       { "sealed", no_argument, NULL, 'S' },      { "placed", no_argument, NULL, 'p' },
	{ "reused", no_argument, NULL, 'r' },     { "clones", no_argument, NULL, 'c' },      { "rollbacks", no_argument, NULL, 'b' },
	{ "snapshots", no_argument, NULL, 'm' },  { 0 }
};

static _Noreturn void usage(void)
{
	fprintf(stderr, "usage: sim FIRST LAST [-v]\n"
			"       sim --large FIRST LAST [-v] [--nodes 10] [--full 4] [--life 16] [--users 4] [--steps 100 + life] [--lanes-last]\n"
			"       sim --thin FIRST LAST [-v]\n"
			"       sim --sealed FIRST LAST [-v]\n"
			"       sim --placed FIRST LAST [-v]\n"
			"       sim --reused FIRST LAST [-v]\n"
			"       sim --clones FIRST LAST [-v]\n"
			"       sim --rollbacks FIRST LAST [-v]\n"
			"       sim --snapshots FIRST LAST [-v]\n"
			"       sim --sending FIRST LAST [-v]\n"
			"  --nodes      at a time, of which --full hold all users, and the others one to three\n"
			"  --life       nodes that ever are; each takes a lane\n"
			"  --lanes-last in the end each member must be able to take another lane, and to let a node in\n");
	exit(2);
}

static unsigned number(const char *text, unsigned least, unsigned most)
{
	uint64_t n;

	if (!view_decimal(view_str(text), most, &n) || n < least)
		usage();
	return (unsigned)n;
}

static struct asked_for parse(int argc, char **argv)
{
	struct asked_for a = { .large = { .nodes = 10, .full = 4, .life = 16, .users = 4 } };
	int c;

	while ((c = getopt_long(argc, argv, "v", options, NULL)) != -1)
		switch (c) {
		case 'l':
			a.is_large = true;
			break;
		case 'n':
			a.large.nodes = number(optarg, 1, SIM_NODES_MAX);
			break;
		case 'f':
			a.large.full = number(optarg, 1, SIM_NODES_MAX);
			break;
		case 'L':
			a.large.life = number(optarg, 1, SIM_NODES_MAX);
			break;
		case 'u':
			a.large.users = number(optarg, 1, SIM_USERS_MAX);
			break;
		case 's':
			a.large.steps = number(optarg, 1, UINT32_MAX);
			break;
		case 'o':
			a.is_sending = true;
			break;
		case 't':
			a.is_thin = true;
			break;
		case 'S':
			a.is_thin = a.is_sealed = true;
			break;
		case 'p':
			a.is_placed = true;
			break;
		case 'r':
			a.is_reused = true;
			break;
		case 'c':
			a.has_clones = true;
			break;
		case 'b':
			a.has_rollbacks = true;
			break;
		case 'm':
			a.has_snapshots = true;
			break;
		case 'e':
			a.large.lanes_last = true;
			break;
		case 'v':
			a.verbose = true;
			break;
		default:
			usage();
		}
	if (argc != optind + 2)
		usage();
	a.first = number(argv[optind], 0, UINT32_MAX);
	a.last = number(argv[optind + 1], 0, UINT32_MAX);
	if (!a.large.steps)
		a.large.steps = STEPS_LARGE + a.large.life;
	return a;
}

int main(int argc, char **argv)
{
	struct asked_for a = parse(argc, argv);
	uint64_t counts[21] = { 0 }, sent = 0;
	const bool is_plain = !a.is_large && !a.is_sending && !a.is_thin && !a.is_placed && !a.is_reused && !a.has_clones && !a.has_rollbacks &&
			      !a.has_snapshots;

	setvbuf(stdout, NULL, _IOLBF, 0);
	for (size_t i = 0; i < sizeof(regressions) / sizeof(regressions[0]) && !a.verbose && is_plain; i++)
		run_seed(regressions[i].seed, false, counts);
	for (uint64_t seed = a.first; seed <= a.last; seed++)
		if (a.is_sending)
			run_sending(seed, a.verbose, counts, &sent);
		else if (a.is_thin)
			run_thin(seed, a.verbose, a.is_sealed, counts);
		else if (a.is_placed)
			run_placed(seed, a.verbose, counts);
		else if (a.is_reused)
			run_reused(seed, a.verbose, counts);
		else if (a.has_clones)
			run_clones(seed, a.verbose, counts);
		else if (a.has_rollbacks)
			run_rollbacks(seed, a.verbose, counts);
		else if (a.has_snapshots)
			run_snapshots(seed, a.verbose, counts);
		else if (a.is_large)
			run_large(seed, a.verbose, &a.large, counts);
		else
			run_seed(seed, a.verbose, counts);
	printf("%llu seeds, 0 failed: %llu states shown, %llu changes acknowledged, %llu joins with %llu messages renumbered, %llu fetches, "
	       "%llu states joined with something shared\n",
	       (unsigned long long)(a.last - a.first + 1), (unsigned long long)counts[0], (unsigned long long)counts[1],
	       (unsigned long long)counts[2], (unsigned long long)counts[3], (unsigned long long)counts[5], (unsigned long long)counts[10]);
	if (a.is_sending)
		printf("%llu messages went out\n", (unsigned long long)sent);
	if (a.is_thin)
		printf("%llu reads on demand, %llu bodies dropped, %llu messages stored in parts, %llu given up\n",
		       (unsigned long long)counts[11], (unsigned long long)counts[12], (unsigned long long)counts[13],
		       (unsigned long long)counts[14]);
	if (a.is_sealed)
		printf("%llu messages sealed or unsealed, %llu missing forms replaced, %llu erasures\n", (unsigned long long)counts[15],
		       (unsigned long long)counts[16], (unsigned long long)counts[17]);
	if (a.is_placed)
		printf("%llu moves completed, %llu accounts erased\n", (unsigned long long)counts[18], (unsigned long long)counts[19]);
	if (a.is_reused)
		printf("%llu users removed with their mail\n", (unsigned long long)counts[20]);
	if (a.has_clones)
		printf("%llu UIDs retired\n", (unsigned long long)counts[4]);
	return 0;
}
