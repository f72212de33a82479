/* mailbox/every_message.h - finds the messages in all states of an account that the store still has.  Blocks. */
#ifndef MAILBOX_EVERY_MESSAGE_H
#define MAILBOX_EVERY_MESSAGE_H

#include "mailbox/mailbox.h"

struct every_message {
	struct objstore *store;
	struct rng *rng;
	/* Called for live, pending and deleted messages, possibly several times for each.  The views in `m` last until
	 * it returns.  Anything but FAIL_NONE ends the walk, and is its result. */
	enum fail (*each)(void *ctx, const struct message *m, struct failure *why);
	void *ctx;
};

/* Walks the commit `head` and its ancestors.  Trees and commits that are missing or damaged are skipped. */
enum fail every_message_walk(const struct every_message *e, const struct oid *head, struct failure *why);
/* The same for the states whose root trees are the entries of the tree `list`. */
enum fail every_message_walk_roots(const struct every_message *e, const struct oid *list, struct failure *why);

#endif
