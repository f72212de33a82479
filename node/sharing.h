/* node/sharing.h - the index of shared mailboxes, for LIST (imapd/shared_namespace.h) and the JMAP session, and change
 * notifications for them.
 *
 * What a user shares is stored in that user's account (mailbox/acl.h).  This table is the reverse index: it is built
 * in the background after startup, from the accounts that share something, and updated as accounts change. */
#ifndef NODE_SHARING_H
#define NODE_SHARING_H

#include "mailbox/acl.h"
#include "node/node_state.h"

struct sharing;

/* The callbacks for each change to an account that shares something.  They must not block or call this module. */
struct sharing_listener {
	void (*owner_changed)(struct node *n, struct view owner);     /* on any thread */
	void (*grantee_affected)(struct node *n, struct view person); /* including those who have just lost access */
};

/* Starts building the index. */
struct sharing *sharing_start(struct node *n, const struct sharing_listener *listener);
/* Updates the index after an account has changed.  On the user's worker.  True if its grants may differ. */
bool sharing_note(struct sharing *s, struct view user, const struct home *h);
/* Tells the listener of the accounts that this node has begun or ceased to hold.  Any thread. */
void sharing_note_placement(struct sharing *s, const struct directory *was, const struct directory *is);
/* Removes an account whose ref was deleted. */
void sharing_forget(struct sharing *s, struct view user);
/* Calls each() for the users who let `person` list a mailbox with mail, as far as they are indexed yet.  `rights`: the
 * union of the rights on those mailboxes.  The names are valid only during the call. */
void sharing_each_owner(struct sharing *s, const struct acl_person *person,
			void (*each)(void *ctx, struct view owner, unsigned rights), void *ctx);
/* The same for calendars and address books.  `person` may be a set (mailbox/users/grantees.h). */
void sharing_each_collection_owner(struct sharing *s, const struct acl_person *person,
				   void (*each)(void *ctx, struct view owner, unsigned rights), void *ctx);
/* True if the initial scan is complete. */
bool sharing_is_complete(struct sharing *s);
/* Waits until it is.  A resumable job (lib/base/resumable.h) holds no thread meanwhile. */
void sharing_wait(struct sharing *s);
/* Returns the worker's table (uthash by name) of accounts that other users have open.  For main/conn_shared.c, on that
 * worker's thread. */
struct visited **sharing_visited(struct sharing *s, unsigned worker);
/* Stops the initial scan.  Blocks. */
void sharing_stop(struct sharing *s);
void sharing_destroy(struct sharing **s);

#endif
