/* tests/sim/placed.h - accounts that are on some servers only (sim.h, M1 to M4).  For tests/sim/ only. */
#ifndef TESTS_SIM_PLACED_H
#define TESTS_SIM_PLACED_H

#include "state.h"

/* placed.c: what administrators and clients do. -------------------------------------------------------------------- */

/* Starts the node's mover. */
void placed_start(struct sim_node *n);
/* Adds the next user, with so many holders, and waits until all nodes know of it. */
void placed_add_user(struct sim *sim, unsigned holders);
/* Runs `user move` on node `by`; the empty set means `all`.  False: it was refused. */
bool placed_move(struct sim *sim, unsigned by, unsigned user, struct node_set to);
/* Two holders each complete a move to the other, at the same moment. */
void placed_swap(struct sim *sim, unsigned one, unsigned other, unsigned user);
/* Runs `cluster drain` on node `by`, or cancels the drain that has begun.  False: it was refused. */
bool placed_toggle_drain(struct sim *sim, unsigned by, unsigned node);
/* A random step: moves, a drain, or a change of guests.  `may_leave`: a node may leave the cluster meanwhile. */
void placed_something(struct sim *sim, bool may_leave);
/* Returns the node where a client ends up that has connected to `node`, and begins its session there. */
unsigned placed_route(struct sim *sim, unsigned node, unsigned user);
/* Removes a member that is gone or has never joined, as an administrator does when a move waits for it. */
void placed_remove_absent(struct sim *sim);
/* The check of node/leaving.c: true if the heir is meant to keep all accounts of the node. */
bool placed_may_leave(const struct sim_node *n, const struct sim_node *heir);

/* placed_checks.c: where accounts are.  The nodes must be up. ------------------------------------------------------ */

bool placed_has_ref(const struct sim_node *n, unsigned user);
/* Without sim_options.placed, both are sim_holds.  The first is account_is_served.  The second is true if the node is
 * meant to have the account, unless that was only on disks that are lost. */
bool placed_serves(const struct sim_node *n, unsigned user);
bool placed_keeps(const struct sim_node *n, unsigned user);
/* Notes what has changed on the node's disk, and checks an erasure (M2). */
void placed_observe(struct sim_node *n);
/* The node's disk is lost, or is about to be restored. */
void placed_disk_lost(struct sim_node *n);
/* (M1) Returns what the node's mover has yet to do, or NULL. */
const char *placed_unrest(const struct sim_node *n);
/* Says what each node has of each account, and what its mover waits for. */
void placed_say_all(struct sim *sim);
/* (M3), and P3 for accounts that no node has. */
void placed_check_end(struct sim *sim);

/* placed_damage.c: copies that are damaged unnoticed.  The cluster is at rest before and after. -------------------- */

/* Flips a bit of one of the user's messages on `holder`, moves the user there alone through crashes and cuts, and
 * checks M4.  False: no other server has the account, or the holder has no message or cannot take the user. */
bool placed_damage_and_move(struct sim *sim, unsigned holder, unsigned user);

#endif
