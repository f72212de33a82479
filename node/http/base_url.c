#include "node/http/base_url.h"

#include "conf/host.h"
#include "node/http/pages.h"

#include "lib/base/banned.h"

static bool names_loopback(struct view host)
{
	return view_equal_nocase(host, VIEW("localhost")) || view_equal(host, VIEW("127.0.0.1")) ||
	       view_equal(host, VIEW("[::1]"));
}

static bool names_plain_listener(const struct http_request *r, const struct conf *conf)
{
	return r->port != 0 && r->port == host_listening_port(conf, LISTEN_HTTP, r->port);
}

/* A request without TLS may come from a proxy that does not say that its client used TLS.  An http:// URL would make
 * that client send its password in clear, so it takes evidence that there is no such proxy. */
static bool is_plain(struct http_exchange *x, const struct conf *conf)
{
	const struct http_request *r = http_request(x);

	return !r->secure && (r->host.len == 0 || names_loopback(r->host) || names_plain_listener(r, conf) ||
			      view_equal_nocase(http_field(x, "x-forwarded-proto"), VIEW("http")));
}

static struct view own_url(struct http_exchange *x, struct arena *arena)
{
	struct conf *conf = node_conf(page_node(x));
	const struct http_request *r = http_request(x);
	const bool plain = is_plain(x, conf);
	struct view host = r->host, url;
	unsigned port = r->port;
	struct buf text;

	if (host.len == 0) { /* HTTP/1.0 */
		host = plain ? VIEW("localhost") : view_str(conf->name);
		port = host_listening_port(conf, plain ? LISTEN_HTTP : LISTEN_HTTPS, plain ? 80 : 443);
	} else if (r->secure && names_loopback(host) && names_plain_listener(r, conf)) {
		host = view_str(conf->name); /* the proxy has replaced Host, as nginx does by default */
		port = 0;
	}
	buf_init(&text, SIZE_MAX);
	buf_puts(&text, plain ? "http://" : "https://");
	buf_put(&text, host);
	if (port != 0 && port != (plain ? 80u : 443u))
		buf_printf(&text, ":%u", port);
	url = arena_copy(arena, buf_view(&text));
	buf_finish(&text);
	conf_unref(&conf);
	return url;
}

struct view base_url(struct http_exchange *x, struct arena *arena)
{
	const char *passed = ((struct page_host *)http_host(x))->passed_base_url;

	return passed ? arena_copy(arena, view_str(passed)) : own_url(x, arena);
}
