/* node/delivery/quota_check.h - the quota check (mailbox/quota.h) at RCPT, before the message is transferred. */
#ifndef NODE_DELIVERY_QUOTA_CHECK_H
#define NODE_DELIVERY_QUOTA_CHECK_H

#include "node/worker.h"

enum quota_check_result { QUOTA_CHECK_OK, QUOTA_CHECK_FULL, QUOTA_CHECK_PENDING };

/* Checks whether a message of `octets` bytes (0: unknown) exceeds the quota of every mailbox that the address resolves
 * to.  If any has space, all get the message, so that no user misses mail because a colleague is over quota.  Remote
 * addresses, and users whose holders do not answer, always count as having space.  QUOTA_CHECK_PENDING: done(ctx,
 * full) is called on this worker's thread after the return. */
enum quota_check_result quota_check_address(struct worker *w, struct view address, uint64_t octets,
					    void (*done)(void *ctx, bool full), void *ctx);
/* True if that check finds all mailboxes full.  Waits, as worker_call does. */
bool quota_check_address_wait(struct node *n, struct view address, uint64_t octets);
/* True if such a message exceeds the quota of a user whom this node serves.  Waits, as worker_call does. */
bool quota_check_user(struct node *n, struct view user, uint64_t octets);

#endif
