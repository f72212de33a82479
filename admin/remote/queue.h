/* admin/remote/queue.h - finds and changes queued messages, whichever server has them.
 *
 * A holder sends its records as they are, so that lists are searched, sorted and formatted in one place.  Calls that
 * take `ctx` block. */
#ifndef ADMIN_REMOTE_QUEUE_H
#define ADMIN_REMOTE_QUEUE_H

#include "admin/commands/queue/queue_find.h"
#include "admin/remote/call.h"
#include "queue/outbound/change.h"

typedef void queue_visitor(void *arg, const struct queue_found *f);

/* Calls each() once for each message in the cluster: as queue_each_of, or, if `address` is NULL, as queue_each for all
 * users.  Also fails as remote_call_all. */
enum fail queue_gather(struct command_ctx *ctx, const char *address, struct view id, queue_visitor *each, void *arg,
		       struct failure *why);

/* A message that was found, for later. */
struct queue_place {
	struct view user, id;
	json_t *remote; /* a reference to queue_found.remote */
};

void queue_place_init(struct queue_place *p, const struct queue_found *f, struct arena *arena);
void queue_place_finish(struct queue_place *p);
/* Calls each() for the message again.  Fails as queue_each_in. */
enum fail queue_place_visit(struct command_ctx *ctx, const struct queue_place *p, queue_visitor *each, void *arg,
			    struct failure *why);
/* As queue_change_apply. */
enum fail queue_place_change(struct command_ctx *ctx, const struct queue_place *p, struct queue_change *c,
			     struct failure *why);

/* True if the node that has found the message is attempting to deliver it to `r`, one of its recipients. */
bool queue_found_is_sending(struct node_host *host, const struct queue_found *f, const struct queue_recipient *r);
/* Runs a task on the server that `remote` came from, with the members `account` and `id` added to the request. */
enum fail queue_call_holder(struct command_ctx *ctx, const json_t *remote, struct remote_call *call,
			    struct failure *why);
/* For such a task: calls each() for the message.  Fails as queue_each_in. */
enum fail queue_visit_requested(struct command_ctx *ctx, const json_t *request, queue_visitor *each, void *arg,
				struct failure *why);

#endif
