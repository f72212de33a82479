/* tests/sim/histories.h - random histories, which `sim` runs by their seeds (seeds.c). */
#ifndef TESTS_SIM_HISTORIES_H
#define TESTS_SIM_HISTORIES_H

#include "sim.h"

/* The number of kinds of fault or repair on a node. */
#define TROUBLES 8u
void seeds_trouble_node(struct sim *sim, unsigned node, unsigned kind);
/* A random fault or repair, of the network or of a node. */
void seeds_trouble(struct sim *sim);

/* A cluster with continuous membership churn (large.c). */
struct large {
	unsigned nodes, full; /* concurrent nodes, and how many hold all users; the rest are laptops */
	unsigned life;        /* total nodes over the cluster's lifetime */
	unsigned users;
	unsigned steps;  /* minimum; the run ends when all nodes have joined */
	bool lanes_last; /* at the end each member can take another lane and invite a node */
};

/* Admits the initial set of concurrent nodes. */
void large_found(struct sim *sim, const struct large *o);
void large_live(struct sim *sim, const struct large *o);
/* In a large cluster, reconnects the offline nodes for a while, one at a time. */
void large_come_home(struct sim *sim);
/* Aborts if a member cannot take another lane or invite a node. */
void large_check_lanes(struct sim *sim);

/* Simulates outbound mail while nodes and links fail (sending.c).  `office`: the node that sends only through
 * others, or SIM_NODES_MAX.  *sent: the number of messages sent. */
void sending_live(struct sim *sim, unsigned office, uint64_t *sent);

/* Gives the address of the only user to one successor after another, and checks R1 to R4 (reuse.c). */
void reuse_live(struct sim *sim);
/* Runs a clone of some node for a while, and checks C1 (clones.c). */
void clones_live(struct sim *sim);
/* Clients that do not tell messages by their UIDs alone: on any node, among faults, or one step on that node. */
void clones_clients(struct sim *sim, unsigned steps);
void clones_client_on(struct sim *sim, unsigned node);
/* Rolls a node back together with its clock, and with its run if the snapshot `has_memory`.  If it `is_long_ago`,
 * the peers have forgotten its runs, and what was deleted since (snapshots.c). */
void snapshots_live(struct sim *sim, bool has_memory, bool is_long_ago);

#endif
