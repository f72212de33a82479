/* tests/sim/bodies.h - message bodies and thin nodes in the simulator (sim.h, B1 to B3).  For tests/sim/ only. */
#ifndef TESTS_SIM_BODIES_H
#define TESTS_SIM_BODIES_H

#include "state.h"

/* bodies.c: messages in parts, and where their bodies are. --------------------------------------------------------- */

/* Adds a new message to the op; most have an attachment that others have too, and are stored in parts. */
void bodies_add_message(struct sim *sim, struct op *op);
/* Returns an OP_STORE for the message, or NULL if it is in parts already or cannot be read. */
struct op *bodies_store_op(struct sim_node *n, const struct mailbox *m, const struct message *msg);

/* Calls `each` for the live, pending and deleted messages of the node's state; not for tombstones. */
void bodies_each(struct sim_node *n, unsigned user, void (*each)(void *ctx, const struct message *m), void *ctx);
/* Of the objects of a message that a node lacks: another node has some; no node has some. */
struct missing {
	bool elsewhere, nowhere;
};
struct missing bodies_missing(struct sim_node *n, const struct message *m);
/* True if a node that is up has the object, and one of its refs reaches it.  Garbage is no copy. */
bool bodies_is_anywhere(struct sim *sim, const struct oid *id);
/* For a message that no node has: true if a disk that may have had it was destroyed or rolled back (within.h, L1). */
bool bodies_was_on_lost_disk(struct sim *sim, const struct oid *blob);
/* Aborts unless `bytes` are the message with this id. */
void bodies_check_bytes(struct sim_node *n, const struct oid *blob, struct view bytes);

/* Prints the receipts of a state, and each entry as UID:MESSAGE@ORIGIN[,X=DELETION]. */
void bodies_say_state(struct sim_node *n, struct home *h);

/* The node accepts the message, or has a state that names it. */
void bodies_note_named(struct sim_node *n, const struct oid *blob);
/* The node has erased an account, so other servers have taken over what it had. */
void bodies_note_handed_over(const struct sim_node *n);
/* The node has a new durable state; and that state was made by an op of its own. */
void bodies_note_state(struct sim_node *n, unsigned user);
void bodies_note_own_op(struct sim_node *n);
/* As node/jobs/missing_watch.c: requests the bodies that the node lacks from all its peers, also from former holders.
 */
void bodies_ask_all_members(struct sim_node *n);
/* The two halves of node/jobs/lost_bodies.c. */
void bodies_reassemble(struct sim_node *n);
/* Aborts if the rules should have kept a body (B2). */
void bodies_give_up_lost(struct sim *sim);
/* The node has dropped these messages of a limited peer.  Only those whose bodies are gone are exempt from P3. */
void bodies_note_unproven(struct sim_node *n, unsigned user, const struct orphans *dropped);
/* (B1) */
void bodies_check_end(struct sim_node *n);
void bodies_disk_lost(struct sim_node *n);
void bodies_node_stops(struct sim_node *n);
void bodies_finish(struct sim *sim);

/* copies.c: the bytes of acknowledged mail. ------------------------------------------------------------------------ */

/* True if the node's store has that stored form, with all its pieces. */
bool copies_has_bytes(const struct sim_node *n, const struct oid *stored);
/* (K1) Message `i` of the op has just been acknowledged. */
void copies_check_bytes(const struct asked *a, const struct letter *l, unsigned i);
/* Looks at the disk of a node that is about to be rolled back, since its ACKs may still be under way. */
void copies_look_before_rollback(const struct sim_node *n);

/* thin.c: what thin nodes do, and what is done to them. ------------------------------------------------------------ */

/* Gives the node a random policy, which may be thin. */
void thin_choose_policy(struct sim_node *n, bool is_thin);
/* Completes n->env. */
void thin_start(struct sim_node *n);
/* A random step: a read, an eviction, a `store`, a `forget`, or an absence. */
void thin_something(struct sim *sim, unsigned node, unsigned user);
/* (B3) Reads all mail on a thin node. */
void thin_check_end(struct sim_node *n);

/* sealed.c: sealed accounts. --------------------------------------------------------------------------------------- */

/* Returns a new set with all keys of the simulation. */
struct seal_keys *sealed_keys(void);
/* Makes key `n` current on the node; 0 turns sealing off. */
void sealed_set_key(struct sim_node *n, unsigned user, uint8_t key);
/* One check of the account, as replicate/erasure/sealing.c makes it.  Returns true if there was work to do. */
bool sealed_work(struct sim_node *n, unsigned user);
/* A random step: one of the two above. */
void sealed_something(struct sim_node *n, unsigned user);
/* A server that reaches at most the thin nodes turns sealing on or off, and converts, while clients go on.
 * With `may_be_lost` it is then lost, or restored from an earlier image. */
void sealed_convert_apart(struct sim *sim, bool may_be_lost);
/* On the node's tick: replaces missing forms, as node/jobs/lost_bodies.c does. */
void sealed_substitute(struct sim_node *n);
/* True if that would change an account on some node. */
bool sealed_has_substitutes(struct sim *sim);
/* Has a cluster that is at rest finish converting and erasing, and checks S2. */
void sealed_finish(struct sim *sim);

#endif
