/* node/http/jmap_post.h - the POST of a one-click unsubscription (RFC 8058 3.2). */
#ifndef NODE_HTTP_JMAP_POST_H
#define NODE_HTTP_JMAP_POST_H

#include "node/node_state.h"

/* Posts `form` for `user` to an https URL on a public address, without cookies or credentials, and follows no
 * redirect.  Call from a resumable job.  Fails unless the status is 2xx, or if too many requests wait for other
 * hosts. */
enum fail jmap_post_form(struct node *n, struct view user, const char *url, const char *form, struct failure *why);

#endif
