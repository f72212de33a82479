/* queue/outbound/missed_states.h - the states that accounts went through between two queue scans.  Internal to
 * queue/outbound/.
 *
 * Removing a copy from Outbox cancels the message.  If another node has already sent it, and that update arrives before
 * the next scan, the latest state shows only a sent message without a copy, which looks normal.  The intermediate
 * states reveal that the cancellation came too late, so that the user can be notified. */
#ifndef QUEUE_OUTBOUND_MISSED_STATES_H
#define QUEUE_OUTBOUND_MISSED_STATES_H

#include "queue/outbound/attempt.h"
#include "queue/outbound/entry_cache.h"

#define MISSED_STATES_MAX 64u /* states per user; the newest are kept */

struct missed_states;

struct missed_states *missed_states_create(void);
void missed_states_destroy(struct missed_states **p);
/* Records a new state of the user's account.  Thread-safe; does not block. */
void missed_states_add(struct missed_states *p, struct view user, const struct oid *commit);

/* Per-user state between scans; initially all zeros. */
struct missed_states_user {
	struct oid newest;
	struct taken *taken; /* canceled messages whose outcome is not final yet */
};

/* Examines the states added since the last call, and records the recipients for which a cancellation came too late.
 * `tables`: the user's entry cache before this scan.  Blocks. */
enum fail missed_states_scan(struct missed_states *p, const struct sender_node *node, struct view user,
			     const struct entry_cache tables[QUEUE_TABLES], struct missed_states_user *seen,
			     struct failure *why);
void missed_states_user_finish(struct missed_states_user *seen);
/* Forgets the states of an account that this node does not serve. */
void missed_states_discard(struct missed_states *p, struct view user, struct missed_states_user *seen);

#endif
