/* groupware/account.h - what the files of this module share about an open account. */
#ifndef GROUPWARE_ACCOUNT_H
#define GROUPWARE_ACCOUNT_H

#include "groupware/cache.h"
#include "groupware/collection.h"

struct cached_account *account_cache(struct groupware_account *a);
/* Returns a hash of the ids of the keys that the account was opened with; 0 if there are none. */
uint64_t account_keys_hash(const struct groupware_account *a);
/* Sets is_denied, and returns FAIL_REFUSED. */
enum fail account_deny(struct groupware_account *a, const char *cause, struct failure *why);
/* Lends the state of the user's own account; NULL if the user is the owner, or this node does not have it. */
enum fail account_home_of_user(struct groupware_account *a, struct home **out, struct failure *why);

/* Lends the collection's mailbox in the current state; NULL for a default collection that was never written. */
enum fail collection_mailbox(struct collection *c, struct mailbox **out, struct failure *why);

/* Adds the records for a new collection's properties to its OP_REPLACE (properties.c). */
enum fail properties_add_first(struct groupware_account *a, struct collection_properties properties, struct op *op,
			       struct failure *why);

#endif
