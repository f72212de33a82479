/* node/http/jmap_shared_states.h - the states of the other users' accounts that an event stream reports.
 *
 * A guest's state changes only with the shared mailboxes (acl_guest_view), so private mail causes no event. */
#ifndef NODE_HTTP_JMAP_SHARED_STATES_H
#define NODE_HTTP_JMAP_SHARED_STATES_H

#include "jmapd/jmapd.h"
#include "node/node_state.h"

/* Reads an account's newest state, as the owner sees it if `guest` is NULL.  The state is zero for a user without
 * mail.  Blocks on disk. */
struct jmap_state jmap_read_account_state(struct objstore *store, struct view owner, const struct acl_person *guest);

struct jmap_shared_states; /* immutable */

/* Reads the states of the login's accounts, except for those that are unchanged since `was`, which may be NULL.  `user`
 * and `person`: as in struct jmap_login.  Blocks on disk. */
struct jmap_shared_states *jmap_shared_states_create(struct node *n, struct view user, struct view person,
						     const struct jmap_shared_states *was);
void jmap_shared_states_destroy(struct jmap_shared_states **s);

bool jmap_shared_states_are_empty(const struct jmap_shared_states *s);
/* Appends the part of an event id that identifies the states; nothing if there are none. */
void jmap_shared_states_put_id(const struct jmap_shared_states *s, struct buf *out);
/* Adds the differences in these `types` to the StateChange *change, which is created if it is NULL.  `was` is NULL for
 * a client that knows nothing. */
void jmap_shared_states_diff(const struct jmap_shared_states *was, const struct jmap_shared_states *is, unsigned types,
			     json_t **change);

#endif
