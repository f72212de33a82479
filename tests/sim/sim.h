/* tests/sim/sim.h - a whole cluster in one process under one seed.
 *
 * The code of each node is the real one, from the keepers of its users (replicate/keeper.h) and its links (replicate/peers.h) down to
 * the object store; clock, disk, network and chance are the simulator's.  A node's disk loses, keeps or tears what was not synced;
 * connections are streams of octets that are cut into any pieces, delayed, cut one way, and broken with each end learning of it
 * when it does; wall clocks jump.  Nothing happens but in sim_run and what calls it, so a seed is the same history each time.
 *
 * Nodes come and go: one is let in, for all users or for some; leaves; is removed, while it is there or after its disk is lost; or is
 * set back to an image of its disk, as files in another place, which it notices, or as a whole disk, which it does not (members.c).
 * That is any node, from any moment, any number of times, with or without peers.  Disks fill up.  All this is drawn from a stream of its own, in each third seed (seeds.c),
 * so that the others are the histories that they were before.  Larger clusters have histories of their own (large.c).
 *
 * Every state that a node makes durable, and so may show, is held against docs/merge.md at once (shown.c):
 *   P1  a mailbox's id, UIDVALIDITY and UID name one message for ever, on all nodes;
 *   P2  nothing appears below a UIDNEXT that the node has shown;
 *   P3  what went does not come back; what was acknowledged is there in the end unless somebody took it out;
 *   P4  a flag that was only ever set, or only ever taken away, is so in the end;
 *   P5  what changed is newer than the HIGHESTMODSEQ that was shown, to who stays and to who goes from node to node;
 *   H1  clients see no state in which a message has lost its UID, until the hold's time is over (merge.md, C1);
 *   A1  a join opens no mailbox that was private (tests/merge/private.h);
 *   K1  an acknowledged change is on a peer's disk too, with the bytes of its mail, or there was none, or it was late;
 *   G1  no node reports retained mail, unless some node was rolled back or cloned.
 * With thin nodes (bodies.c, thin.c):
 *   B1  in the end, each message can be read byte for byte on every node that is not thin;
 *   B2  no body is lost because a thin node dropped it, or because a server forgot it too early;
 *   B3  a read on a thin node gives the right bytes or a temporary error, and the right bytes in the end.
 * With sealed accounts (sealed.c):
 *   S1  a server that has had a message in any stored form, and has kept its disk, can read it in the end;
 *   S2  in the end all stored forms suit the account, and no node has the plaintext of a sealed one.
 * With placement (placed.c, placed_checks.c, placed_damage.c):
 *   M1  in the end no move or drain is open, and exactly the nodes that hold an account have it, even if it names lost bodies;
 *   M2  no server erases the last copy of an acknowledged message, or an account that no other server serves;
 *   M3  no node loses its lane, unless some node was restored or removed;
 *   M4  no server erases an account while its holder has a damaged copy of a message.
 * With an address that is given to new users (reuse.c):
 *   R1  its user has no mail of a user who was removed with the mail;
 *   R2  the first user's laptop gets no mail of a successor;
 *   R3  mail for a removed user is bounced, unless the removing node had it, or that user has read, moved or deleted it;
 *   R4  in the end, no node has any mail of a removed user, in the account or in its store.
 * With two running copies of a node (clones.c):
 *   C1  the changes and the mail of either reach another node while both run.
 * What is on no disk any more, as the only ones that had it were lost, is promised to nobody; all else is.  A node that leaves has
 * seen to it that another has all.  A node that holds some users alone has nothing of the others.
 * P1 needs a floor of UIDs, and so a clock that is not behind.  Where clocks jump, a rolled-back node's is therefore set a day ahead; with
 * `has_true_clocks`, none is touched.  snapshots.c has the rollbacks without that care.  within.h has the exceptions that the checks allow.
 * sim_settle checks the rest: P6, nothing pending, all idle, and fsck.  What is broken is said with the seed and the last steps, and
 * the process ends. */
#ifndef TESTS_SIM_H
#define TESTS_SIM_H

#include <stdbool.h>
#include <stdint.h>

#include "mailbox/op.h"
#include "node_set.h"

#define SIM_USERS_MAX 26u

struct sim;

struct sim_options {
	uint64_t seed;
	unsigned nodes, users; /* at the beginning */
	unsigned nodes_max;    /* that ever are; 0: 16 */
	bool verbose;          /* say every step on stdout */
	bool calm;             /* nothing takes long, and nothing is late, but for what was asked for */
	unsigned old_accounts; /* 1 to 5: the first users are of that format, so their accounts begin without the later marks */
	bool keeps_nothing;    /* keep_deleted is 0 on all nodes */
	bool has_true_clocks;  /* no clock ever jumps, not even after a rollback */
	bool thin;             /* messages are stored in parts, and some nodes are thin */
	bool servers_only;     /* with `thin`: no node is thin at first */
	bool sealed;           /* with `thin`: accounts are sealed and unsealed */
	bool placed;           /* nodes run a mover, and accounts are on some servers only */
	bool reused;           /* the users are the successive accounts of one address */
	bool large;            /* many nodes: they work at the same time, and those that hold some users only dial out */
};

struct sim *sim_create(const struct sim_options *o);
void sim_destroy(struct sim **sim);
/* Random, of the seed. */
unsigned sim_below(struct sim *sim, unsigned n);
/* The same, of another stream: so a history stays as it is where more comes to what may happen. */
unsigned sim_below_more(struct sim *sim, unsigned n);
/* Notes a step; said when something breaks. */
void sim_say(struct sim *sim, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Something is broken: says so, and ends the process. */
void sim_broken(struct sim *sim, const char *fmt, ...) __attribute__((format(printf, 2, 3), noreturn));

/* Time. ------------------------------------------------------------------------------------------------------------ */

void sim_run(struct sim *sim, int64_t ms);
/* Runs until all nodes that are up agree and nobody waits for anything; or it is broken. */
void sim_settle(struct sim *sim);

/* Faults. ---------------------------------------------------------------------------------------------------------- */

/* Nodes of the two sets do not hear each other any more, or again. */
void sim_cut(struct sim *sim, struct node_set one, struct node_set other);
void sim_join(struct sim *sim, struct node_set one, struct node_set other);
/* One direction. */
void sim_cut_way(struct sim *sim, unsigned from, unsigned to);
/* The connections between nodes, as they are now, break. */
void sim_break(struct sim *sim, struct node_set one, struct node_set other);
/* The power goes; at once, or after so many writes. */
void sim_crash(struct sim *sim, unsigned node);
void sim_crash_after(struct sim *sim, unsigned node, unsigned writes);
/* Those whose power went while a command ran. */
void sim_crash_dead(struct sim *sim);
void sim_stop(struct sim *sim, unsigned node);
void sim_start(struct sim *sim, unsigned node);
bool sim_is_up(const struct sim *sim, unsigned node);
/* One write or sync in so many fails; 0: none. */
void sim_disk_fails(struct sim *sim, unsigned node, unsigned one_in);
/* There is room for so many octets more; UINT64_MAX: for any. */
void sim_disk_fills(struct sim *sim, unsigned node, uint64_t room);
/* The node packs what its journal holds. */
void sim_collect(struct sim *sim, unsigned node);
void sim_clock_jumps(struct sim *sim, unsigned node, int64_t ms);
/* Joins the network again, mends disks, starts what is down; nodes that are gone for ever are removed. */
void sim_heal(struct sim *sim);

/* Members. --------------------------------------------------------------------------------------------------------- */

unsigned sim_nodes(const struct sim *sim);
/* `inviter` lets a new node in, which starts when all homes are shared.  False: not now. */
bool sim_invite(struct sim *sim, unsigned inviter);
/* The same, a node that holds just these users (bits). */
bool sim_invite_for(struct sim *sim, unsigned inviter, unsigned users);
bool sim_holds(const struct sim *sim, unsigned node, unsigned user);
/* False, of all below: not now.
 * Says `cluster leave` on the node, and ends it. */
bool sim_leave(struct sim *sim, unsigned node);
/* Says `cluster remove` on the first of the other.  That one goes on, if it is up, until sim_end_removed. */
bool sim_remove(struct sim *sim, unsigned by, unsigned node);
/* After that the inviter must have heard of all that are in use (docs/cluster.md). */
bool sim_may_invite(const struct sim *sim, unsigned inviter);
void sim_end_removed(struct sim *sim, int64_t after_ms);
/* The node is gone with its disk; nobody has been told yet. */
bool sim_lose(struct sim *sim, unsigned node);
void sim_remove_gone(struct sim *sim);
void sim_end_strangers(struct sim *sim);
bool sim_is_gone(const struct sim *sim, unsigned node);
/* Keeps what is on the node's disk now … */
void sim_image(struct sim *sim, unsigned node);
/* … and sets it back to that: as files in another place, which the node notices by itself, */
bool sim_restore(struct sim *sim, unsigned node);
/* or as a whole disk, which looks the same. */
bool sim_restore_unseen(struct sim *sim, unsigned node);
/* Restarts the node with another policy, which makes it thin, or ends that. */
bool sim_change_hold(struct sim *sim, unsigned node);
/* Stops the node, and starts it from a copy of its folder in another place. */
bool sim_move(struct sim *sim, unsigned node);
/* A machine that was off, or had no network, has it again, and dials at once. */
void sim_come_back(struct sim *sim, unsigned node);

/* Clients. --------------------------------------------------------------------------------------------------------- */

/* An op and its answer. */
struct sim_ask {
	bool answered;
	enum fail class;
	uint32_t uid; /* of the first message that came in; 0: none */
	uint32_t uidvalidity;
};

/* Hands the op (taken over) to the node's keeper of the user, and goes on; the answer is checked when it comes. */
void sim_submit(struct sim *sim, unsigned node, unsigned user, struct op *op);
/* The same; *answer, which stays until then, gets the answer. */
void sim_begin(struct sim *sim, unsigned node, unsigned user, struct op *op, struct sim_ask *answer);
/* The same, and waits for the answer. */
struct sim_ask sim_do(struct sim *sim, unsigned node, unsigned user, struct op *op);
/* Opens the user on the node, as a login does. */
void sim_open(struct sim *sim, unsigned node, unsigned user);
/* Nobody uses the user there any more: if nothing is under way, it leaves memory. */
void sim_forget(struct sim *sim, unsigned node, unsigned user);
/* What the node shows of the user; NULL: nothing yet.  Lent until the simulation goes on. */
struct home *sim_home(struct sim *sim, unsigned node, unsigned user);
struct source *sim_source(struct sim *sim, unsigned node);
/* A client with nothing but UIDs, flags and HIGHESTMODSEQ visits the node. */
void sim_wander(struct sim *sim, unsigned wanderer, unsigned node);

/* A user on that node shares a mailbox with somebody, or ends that. */
void sim_share(struct sim *sim, unsigned node);
/* Some client somewhere does something (clients.c); or one on that node. */
void sim_something(struct sim *sim);
void sim_something_on(struct sim *sim, unsigned node);

#endif
