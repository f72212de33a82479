/* groupware/cache.h - what a node keeps of an account between requests, and the turns that requests take.
 *
 * Requests of one account run at the same time, each on a state of its own.  They wait for each other only to use an
 * index, and to write. */
#ifndef GROUPWARE_CACHE_H
#define GROUPWARE_CACHE_H

#include "groupware/groupware.h"

enum turn_kind { TURN_TO_INDEX, TURN_TO_WRITE, TURN_KINDS };

struct cached_account;
struct resource_index;

/* Returns the account's entry, which stays until it is released. */
struct cached_account *cache_acquire(struct groupware *g, struct view user);
void cache_release(struct cached_account **c);

void cache_take_turn(struct cached_account *c, enum turn_kind kind);
void cache_end_turn(struct cached_account *c, enum turn_kind kind);

/* Returns the head of the account's list of indexes.  During TURN_TO_INDEX. */
struct resource_index **cache_indexes(struct cached_account *c);

/* Keep and find a number that was derived from the state with the hash `state`.  It outlasts the account's entry, so a
 * client that polls seldom makes no index be read again.  It may be forgotten at any time. */
void cache_remember(struct cached_account *c, uint64_t state, uint64_t value);
bool cache_recall(struct cached_account *c, uint64_t state, uint64_t *out);

#endif
