/* mailbox/users/placement.h - which servers hold a user's account (docs/internals/placement.md).
 *
 *     domains/example.org   holders 2            new users get so many holders
 *     users/a@example.org   holders ID ID        the servers that serve the account; `all`, or no line: every server
 *                           move-to ID ID        the holders that it is to get, while they copy it; may be `all`
 *                           each-guest NAME      a user with whom it shares a mailbox
 *     nodes/0f3a…           drain started|done   it gets no more users; once done, `all` does not include it
 *                           spool no             only with `drain`: no mail for a user may wait on its disk
 *
 * Each list is one line, so a merge chooses one list and never leaves it empty.  Placement concerns servers only: a
 * limited node holds its granted users, a thin full node holds all, and every full node holds the system account.
 *
 * `user` is an account's exact name, which the directory may no longer have.  Nothing here blocks. */
#ifndef MAILBOX_USERS_PLACEMENT_H
#define MAILBOX_USERS_PLACEMENT_H

#include "mailbox/directory.h"

#define PLACEMENT_HOLDERS_MAX 8u    /* in one list; ours */
#define PLACEMENT_EDITS_MAX   1000u /* users in one change of the directory; ours */

#define HOLDERS_KEY   "holders"
#define MOVE_KEY      "move-to"
#define GUEST_KEY     "each-guest"
#define DRAIN_KEY     "drain"
#define SPOOL_KEY     "spool"
#define PLACEMENT_ALL "all"

/* A node replicates an account (directory_holds) in any role but the first. */
enum placement_role {
	PLACEMENT_NONE,
	PLACEMENT_GUEST_COPY, /* for its own users, who are delegates of the account or use its shared mailboxes */
	PLACEMENT_INCOMING,   /* the account is moving to it */
	PLACEMENT_HOLDER,     /* it serves the account, delivers to it, and sends its queue */
};

/* A node that is in no table is alone, and the holder of all users. */
enum placement_role placement_role(const struct directory *d, const struct node_id *node, struct view user);
/* True if the node is a server that does not replicate the account.  Never without placement. */
bool placement_excludes(const struct directory *d, const struct node_id *node, struct view user);
/* Finds the next server, in order of id, that is a holder of the account.  *at is 0 at first.  False: there are no
 * more.  A cluster with a server always has one. */
bool placement_next_holder(const struct directory *d, struct view user, size_t *at, struct directory_node *out);
/* The same for the servers that will be its holders after the move; none if it is not moving. */
bool placement_next_target(const struct directory *d, struct view user, size_t *at, struct directory_node *out);
/* True if the account has a list of holders, as opposed to being on all servers. */
bool placement_is_listed(const struct directory *d, struct view user);
bool placement_is_moving(const struct directory *d, struct view user);
/* True if the node may create the account's first state: the account has never been elsewhere without being here. */
bool placement_begins_at(const struct directory *d, const struct node_id *node, struct view user);
/* False if every server holds every account, and always has.  Takes time in proportion to the nodes and domains. */
bool placement_is_used(const struct directory *d);

enum placement_drain { DRAIN_NONE, DRAIN_STARTED, DRAIN_DONE };
enum placement_drain placement_drain(const struct directory_node *n);
/* True if users may be placed on the node: it is a server, and not drained. */
bool placement_accepts(const struct directory_node *n);
/* True if the node is a drained server with `spool no`. */
bool placement_refuses_spool(const struct directory_node *n);
/* False if there is such a node.  The spool is in the system account, so what any server spools is on all of them. */
bool placement_may_spool(const struct directory *d);

/* Calls each() for the accounts in which a node may have another role in `is` than it had in `was`, or at any time in
 * between.  A name may come more than once.  False: that may be so for all accounts; each() was not called. */
bool placement_each_change(const struct directory *was, const struct directory *is,
			   void (*each)(void *ctx, struct view user), void *ctx);

/* Lists. ----------------------------------------------------------------------------------------------------------- */

struct placement_list {
	unsigned n; /* 0: all servers */
	struct node_id at[PLACEMENT_HOLDERS_MAX];
};

/* Reads the line `key` of a user's record.  The list may name nodes that are no longer servers. */
struct placement_list placement_list_of(const struct record *user, const char *key);
/* Returns where the user is going to be: the list of MOVE_KEY if there is one, or else that of HOLDERS_KEY. */
struct placement_list placement_goal(const struct record *user);
bool placement_list_has(const struct placement_list *l, const struct node_id *id);
/* Order does not matter. */
bool placement_list_equal(const struct placement_list *a, const struct placement_list *b);
/* Returns the number of users whose placement_goal names the node. */
size_t placement_load(const struct directory *d, const struct node_id *id);
/* Returns how many holders the user's domain asks for; 0: all servers. */
unsigned placement_wanted(const struct directory *d, struct view user);

/* Changing (placement_apply.c). ------------------------------------------------------------------------------------ */

/* One part of DIRECTORY_PLACE.  An edit that changes nothing, or whose user is gone, is skipped. */
struct placement_edit {
	enum placement_action {
		PLACE_MOVE,     /* starts a move to `list`, or cancels one.  FAIL_REFUSED: a node accepts no users */
		PLACE_REPLACE,  /* starts a move away from the nodes that accept no users */
		PLACE_COMPLETE, /* (M1) ends the move, if it still goes to `list` */
		PLACE_RESET,    /* forgets the placement; only for a node that is alone, and has all accounts */
		PLACE_GUESTS,   /* replaces the lines of GUEST_KEY */
	} action;
	struct view user;
	struct placement_list list;
	const struct view *guests;
	unsigned n_guests;
};

/* True if PLACE_REPLACE would start a move. */
bool placement_needs_replacement(const struct directory *d, const struct record *user);

#endif
