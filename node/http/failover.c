#include "node/http/failover.h"

#include "conf/host.h"
#include "mailbox/users/placement.h"
#include "services/system/node_report.h"

#include "lib/base/banned.h"

/* The page fetches attachments itself, from any node, and shows them by blob: URLs.  Workers come from 'self' alone. */
#define BLOB_POLICY "; img-src 'self' blob: data:; media-src blob:; worker-src 'self'"
/* The editor of formatted mail needs style attributes.  Style sheets, which could restyle the page, stay forbidden. */
#define EDITOR_POLICY "; style-src-attr 'unsafe-inline'"

static bool next_node(struct node *n, const struct directory *dir, size_t *at, struct directory_node *out)
{
	while (*at < directory_count(dir, DIRECTORY_NODES))
		if (directory_node_at(dir, (*at)++, out) && !out->left && out->n_grants == 0 &&
		    !node_id_equal(&out->id, &n->id))
			return true;
	return false;
}

/* A port on loopback is of use only to a browser that reaches this node on loopback too, without a proxy. */
static uint16_t https_port_of(struct node *n, const struct node_id *id, uint16_t asked_port)
{
	struct conf *conf = node_conf(n);
	const uint16_t own_port = host_port(conf, LISTEN_HTTPS);
	json_t *report = node_report_read(n->host, id);
	json_int_t port = json_integer_value(json_object_get(report, "https"));

	if (port == 0 && own_port == 0 && asked_port != 0 &&
	    asked_port == host_listening_port(conf, LISTEN_HTTPS, asked_port))
		port = json_integer_value(json_object_get(report, "https_loopback"));
	json_decref(report);
	conf_unref(&conf);
	return port > 0 && port <= UINT16_MAX ? (uint16_t)port : own_port;
}

static json_t *url_of(struct view name, uint16_t port)
{
	return port == 0 || port == 443 ? json_sprintf("https://%.*s/", VIEW_FMT(name))
					: json_sprintf("https://%.*s:%u/", VIEW_FMT(name), port);
}

static bool is_shared_name(struct node *n, struct view host)
{
	struct conf *conf = node_conf(n);
	bool is_shared = conf->client_host && view_equal_nocase(host, view_str(conf->client_host));

	for (unsigned i = 0; i < conf->n_acme_names && !is_shared; i++)
		is_shared = view_equal_nocase(host, view_str(conf->acme_names[i]));
	conf_unref(&conf);
	return is_shared;
}

json_t *failover_urls(struct node *n, const struct directory *dir, struct view user, const struct api_call *call)
{
	const struct view own_name = view_str(n->name);
	json_t *list = json_array();
	struct directory_node other;
	size_t n_holders = 0;

	for (size_t at = 0; next_node(n, dir, &at, &other);) {
		const bool is_holder = placement_role(dir, &other.id, user) == PLACEMENT_HOLDER;

		(void)json_array_insert_new(list, is_holder ? n_holders++ : json_array_size(list),
					    url_of(other.name, https_port_of(n, &other.id, call->port)));
	}
	if (json_array_size(list) > 0 && is_shared_name(n, call->host) && !view_equal_nocase(call->host, own_name))
		(void)json_array_append_new(list, url_of(own_name, https_port_of(n, &n->id, call->port)));
	return list;
}

bool failover_is_origin(struct http_exchange *x)
{
	const struct view origin = http_field(x, "origin");
	struct node *n = page_node(x);
	struct directory_node other;
	struct directory *dir;
	bool known = false;

	if (!view_starts(origin, VIEW("https://")))
		return false;
	dir = node_directory(n);
	for (size_t at = 0; !known && next_node(n, dir, &at, &other);)
		known = view_equal_nocase(api_host_of(origin), other.name);
	directory_unref(&dir);
	return known || is_shared_name(n, api_host_of(origin));
}

void failover_set_content_policy(struct http_exchange *x)
{
	struct node *n = page_node(x);
	struct directory *dir = node_directory(n);
	struct directory_node other;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_puts(&text, HTTP_CONTENT_POLICY BLOB_POLICY EDITOR_POLICY "; connect-src 'self'");
	for (size_t at = 0; next_node(n, dir, &at, &other);)
		buf_printf(&text, " https://%.*s:*", VIEW_FMT(other.name));
	if (is_shared_name(n, http_request(x)->host))
		buf_printf(&text, " https://%s:*", n->name);
	http_set_field(x, "Content-Security-Policy", buf_view(&text));
	buf_finish(&text);
	directory_unref(&dir);
}
