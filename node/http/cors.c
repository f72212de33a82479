#include "node/http/cors.h"

#include "node/http/failover.h"

#include "lib/base/banned.h"

#define PREFLIGHT_CACHED_S "600" /* ours */

/* Any header field may be sent: libraries add their own, and none but Authorization grants anything. */
static void allow(struct http_exchange *x)
{
	const struct view fields = http_field(x, "access-control-request-headers");

	http_set_field(x, "Access-Control-Allow-Origin", http_field(x, "origin"));
	if (http_request(x)->method != HTTP_OPTIONS) {
		http_set_field(x, "Access-Control-Expose-Headers",
			       VIEW("Content-Disposition, Retry-After, WWW-Authenticate"));
		return;
	}
	http_set_field(x, "Access-Control-Allow-Methods", VIEW("GET, POST"));
	http_set_field(x, "Access-Control-Allow-Headers",
		       fields.len > 0 ? fields : VIEW("Authorization, Content-Type"));
	http_set_field(x, "Access-Control-Max-Age", VIEW(PREFLIGHT_CACHED_S));
}

void cors_allow_nodes(struct http_exchange *x)
{
	http_set_field(x, "Vary", VIEW("Origin"));
	if (failover_is_origin(x))
		allow(x);
}

void cors_allow_nodes_dav(struct http_exchange *x)
{
	cors_allow_nodes(x);
	if (!failover_is_origin(x))
		return;
	if (http_request(x)->method == HTTP_OPTIONS)
		http_set_field(x, "Access-Control-Allow-Methods",
			       VIEW("GET, POST, PUT, DELETE, MOVE, PROPFIND, PROPPATCH, REPORT, MKCOL"));
	else
		http_set_field(x, "Access-Control-Expose-Headers", VIEW("ETag"));
}

void cors_allow_clients(struct http_exchange *x)
{
	struct conf *conf = node_conf(page_node(x));
	const struct view origin = http_field(x, "origin");

	cors_allow_nodes(x);
	if (origin.len > 0 && conf_origins_allow(&conf->origins, origin))
		allow(x);
	conf_unref(&conf);
}

bool cors_answer_preflight(struct http_exchange *x)
{
	if (http_request(x)->method != HTTP_OPTIONS)
		return false;
	http_answer_static(x, 204, NULL, VIEW_NONE);
	return true;
}
