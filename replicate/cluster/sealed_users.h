/* replicate/cluster/sealed_users.h - tells whether mail concerns a sealed user, for code that would otherwise store
 * some of its text.
 *
 * Any thread; only the last function blocks.  If the answer would need the disk, it is yes.  For a user whom other
 * servers hold, or whose account has not arrived, it comes from the directory. */
#ifndef REPLICATE_CLUSTER_SEALED_USERS_H
#define REPLICATE_CLUSTER_SEALED_USERS_H

#include "replicate/cluster/host.h"

struct msgtrace_entry;

/* True if the user's new mail is sealed.  `user` may be empty. */
bool sealed_users_include(struct node_host *host, struct view user);
/* True if mail to the address reaches such a user, directly or through aliases.  `address` may be empty. */
bool sealed_users_receive(struct node_host *host, struct view address);
/* Returns the first of those users; empty: there is none. */
struct view sealed_users_find(struct node_host *host, struct view address, struct arena *arena);
/* True if such a user sent or gets the message of a trace entry; for msgtrace_set_privacy. */
bool sealed_users_are_traced(void *node_host, const struct msgtrace_entry *entry);

/* For code that stores mail before an op names it; `h` is the account's state, or NULL.  FAIL_LATER: the user is
 * sealed, and another server may still send the state with the key.  Blocks. */
enum fail sealed_users_check_arrival(struct node_host *host, struct view user, const struct home *h,
				     struct failure *why);

#endif
