/* replicate/backlog.h - HEADs of one link that wait: the peer's for their accounts to be loaded (exchange.h, X1), or
 * ours for an answer (digest.c).
 *
 * A backlog holds the newest HEAD of each account, in the order in which the accounts were first announced.  An entry
 * takes about 100 bytes plus the user's name, and each call takes constant time.  One thread. */
#ifndef REPLICATE_BACKLOG_H
#define REPLICATE_BACKLOG_H

#include "replicate/replica.h"

struct backlog_entry;

/* Empty when zeroed. */
struct backlog {
	struct backlog_entry *entries;
};

/* Adds a copy of the HEAD.  False: it replaced an earlier HEAD of this user. */
bool backlog_put(struct backlog *b, struct view user, const struct replica_message *head);
/* Removes the user's HEAD, and returns it; NULL if there is none. */
struct replica_message *backlog_take(struct backlog *b, struct view user);
/* Removes the HEADs of the users for which keeps() is false.  Takes linear time. */
void backlog_filter(struct backlog *b, bool (*keeps)(void *ctx, struct view user), void *ctx);
void backlog_clear(struct backlog *b);

bool backlog_has(const struct backlog *b, struct view user);
size_t backlog_count(const struct backlog *b);
/* Returns the user of the oldest entry, lent until that is removed.  The backlog must not be empty. */
struct view backlog_oldest(const struct backlog *b);

#endif
