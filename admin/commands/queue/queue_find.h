/* admin/commands/queue/queue_find.h - finds queued messages in the accounts that this node holds. */
#ifndef ADMIN_COMMANDS_QUEUE_QUEUE_FIND_H
#define ADMIN_COMMANDS_QUEUE_QUEUE_FIND_H

#include "admin/command_table.h"
#include "queue/entry.h"

struct queue_found {
	struct view user; /* the account that has the entry */
	struct queue_entry entry;
	const struct record *record;
	json_t *remote; /* NULL, unless another server has found it (remote/queue.h) */
};

/* Calls each() for the messages of one user, or of all (NULL), whose ids begin with `id`; stops early if the output is
 * no longer read.  The order is oldest first, but only within each batch if a user has thousands.  The argument of
 * each() is valid until it returns.  An unreadable account is skipped, and its failure is returned at the end. */
enum fail queue_each(struct command_ctx *ctx, const char *user, struct view id,
		     void (*each)(void *arg, const struct queue_found *f), void *arg, struct failure *why);

/* As queue_each, for the account with exactly this name, as in struct queue_found.  That may be the system account,
 * which has forwarded mail and notices. */
enum fail queue_each_in(struct node_host *host, struct cancel cancel, struct view account, struct view id,
			void (*each)(void *arg, const struct queue_found *f), void *arg, struct failure *why);
/* Calls each() for the messages of an address: those that the user sent, including to a forwarding alias, and those
 * that the alias forwards.  Sieve redirects are other senders' mail and are excluded. */
enum fail queue_each_of(struct command_ctx *ctx, const char *address,
			void (*each)(void *arg, const struct queue_found *f), void *arg, struct failure *why);

#endif
