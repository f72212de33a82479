/* node/http/laptop_sessions.h - lets a laptop's web sessions outlast a restart, though it has no system account.
 *
 * DATA/web-sessions is {"secret": HEX, "ended": {ID: EXPIRY, …}}.  Both are in one file, so that losing the logouts
 * ends all sessions.  Calls block on disk; any thread. */
#ifndef NODE_HTTP_LAPTOP_SESSIONS_H
#define NODE_HTTP_LAPTOP_SESSIONS_H

#include "lib/auth/web_session.h"
#include "replicate/cluster/host.h"

/* Appends the secret that signs the sessions, unless the session with this id has ended.  False: it has, or there is no
 * secret. */
bool laptop_sessions_read_secret(struct node_host *h, struct view id, struct buf *out);
/* Stores a secret if there is none. */
void laptop_sessions_ensure_secret(struct node_host *h);
/* Records a logout.  If that cannot be written, as on a full disk, all sessions end. */
void laptop_sessions_end(struct node_host *h, const struct web_session *s);

#endif
