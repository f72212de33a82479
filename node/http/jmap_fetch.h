/* node/http/jmap_fetch.h - lets a JMAP request on a thin node wait for bodies and outlines from other nodes.
 *
 * Call from a resumable job (lib/base/resumable.h), which holds no thread while it waits.  A call takes as long as
 * bytes arrive, and returns at once if no link can supply them. */
#ifndef NODE_HTTP_JMAP_FETCH_H
#define NODE_HTTP_JMAP_FETCH_H

#include "mime/outline.h"
#include "node/node_state.h"

/* Fetches a promised body.  True: it is stored now. */
bool jmap_fetch_body(struct node *n, const struct oid *id);
/* Fetches outlines into the summary cache. */
void jmap_fetch_outlines(struct node *n, struct view user, struct outline_request *r);

#endif
