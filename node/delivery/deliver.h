/* intake/deliver.h - from an accepted message to ops on its recipients' homes, and their answers back. */
#ifndef INTAKE_DELIVER_H
#define INTAKE_DELIVER_H

#include "node/worker.h"

/* FAIL_LATER if this node has left its cluster or was removed: mail that it accepted would reach nobody. */
FAIL_CHECK enum fail deliver_check_member(struct node *n, struct failure *why);

/* Whether mail for `address` may come in: smtp_host.recipient. */
enum fail deliver_check(struct node *n, struct view address, unsigned *mailboxes, struct failure *why);
/* The same for mail from another server, which keeps it.  FAIL_LATER also if it could be neither stored nor spooled. */
enum fail deliver_check_inbound(struct node *n, struct view address, unsigned *mailboxes, struct failure *why);

/* As deliver_check, and returns where the address leads. */
FAIL_CHECK enum fail deliver_resolve(struct node *n, const struct directory *dir, struct view address, struct arena *arena,
				     struct directory_targets *out, struct failure *why);
/* Whether this node can store the user's mail itself.  FAIL_NOTFOUND: no such user.  FAIL_LATER: it is no holder. */
FAIL_CHECK enum fail deliver_check_holder(struct node *n, const struct directory *dir, struct view user,
					  struct failure *why);
/* Whether the address is ours, but this node holds only some users and cannot deliver there: a node that holds all users
 * must do it. */
bool deliver_is_for_others(struct node *n, struct view address);

/* Delivers for all recipients; done(ctx) comes on the worker's thread, later than this returns, when every result in `d` is
 * final.  `d` must stay until then. */
void deliver(struct worker *w, struct smtp_delivery *d, void (*done)(void *ctx), void *ctx);

/* As deliver, for a message that was already accepted for other recipients: a Sieve reject becomes a bounce. */
void deliver_to_rest(struct worker *w, struct smtp_delivery *d, void (*done)(void *ctx), void *ctx);

/* As deliver, on a thread that is no worker's.  Blocks. */
void deliver_and_wait(struct node *n, struct smtp_delivery *d);

struct delivery_envelope;
/* As deliver_and_wait, for recipients that another node has resolved.  Passes nothing on. */
void deliver_envelope(struct node *n, struct delivery_envelope *e);

#endif
