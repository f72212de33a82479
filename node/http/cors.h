/* node/http/cors.h - which cross-origin scripts may read responses (https://fetch.spec.whatwg.org/#http-cors-protocol).
 *
 * Allowed are the pages of the cluster's other nodes (failover.h) and, for JMAP only, `http { origins }`.  No response
 * has Access-Control-Allow-Credentials, so these scripts cannot use the user's cookie: they must send Authorization. */
#ifndef NODE_HTTP_CORS_H
#define NODE_HTTP_CORS_H

#include "httpd/exchange.h"

/* For a route's `set_fields`.  Both allow the pages of other nodes; the second also allows the configured origins. */
void cors_allow_nodes(struct http_exchange *x);
/* The same, with the methods and header fields of DAV. */
void cors_allow_nodes_dav(struct http_exchange *x);
void cors_allow_clients(struct http_exchange *x);

/* Responds to a preflight request.  False: the request is not a preflight, and no response was sent. */
bool cors_answer_preflight(struct http_exchange *x);

#endif
