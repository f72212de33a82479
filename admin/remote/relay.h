/* admin/remote/relay.h - the caller's end of one call (protocol.h). */
#ifndef ADMIN_REMOTE_RELAY_H
#define ADMIN_REMOTE_RELAY_H

#include "admin/remote/protocol.h"

/* Sends the request, relays frames until the answer comes, and ends the call on `conn`.  With `earlier` (struct
 * remote_caller), the server need not have call->user.  Blocks.  Fails as the task does, or as the connection. */
enum fail remote_relay(struct command_ctx *ctx, struct pass_conn *conn, struct remote_call *call, json_t *earlier,
		       struct failure *why);

#endif
