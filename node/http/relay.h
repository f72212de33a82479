/* node/http/relay.h - passes HTTP requests about a user's mail to a holder, if this node does not serve the user.
 *
 * (H1) A request is passed on only after this node has authenticated it, so a stranger costs the holder nothing.
 * (H2) The holder routes it as its own, and authenticates it again: the credentials open sealed mail.  If it disagrees,
 *      one of the two is behind, and the answer is 503.
 * (H3) What this node vouches for travels apart from the client's header fields, of which only a few are passed.
 * (H4) Each node holds one piece of a body at a time, so the slower end sets the pace.
 * (H5) A laptop passes JMAP and DAV requests on while the account is arriving.  It may be stolen, so the holder gives
 *      it only what replication would: that user's account.  For the same reason, it takes the laptop's word for a
 *      session.
 *
 * Logins, sessions and commands stay on the node that the client uses (session_keys.h). */
#ifndef NODE_HTTP_RELAY_H
#define NODE_HTTP_RELAY_H

#include "node/http/pages.h"

/* For a route that is paused in `begin`, and has authenticated a request about the mail of `user`.  Passes it on, and
 * responds in the route's place.  May call the route's `gone` before it returns. */
void relay_request(struct http_exchange *x, struct view user);
/* Does so if upstream_is_needed, or by (H5); else resumes the route. */
void relay_or_resume(struct http_exchange *x, struct view user);

/* Starts serving the requests that other nodes pass on (relay_serve.c). */
void relay_serve_start(struct node *n);

#endif
