#include "node/http/autoconfig.h"

#include "lib/base/banned.h"

/* The services that offer TLS, by their names in the configuration. */
static const struct {
	const char *service;
	struct autoconfig_server server;
} kinds[AUTOCONFIG_SERVERS_MAX] = {
	{ "imaps", { .protocol = "imap" } },       { "imap", { .protocol = "imap", .starttls = true } },
	{ "pop3s", { .protocol = "pop3" } },       { "pop3", { .protocol = "pop3", .starttls = true } },
	{ "submissions", { .protocol = "smtp" } }, { "submission", { .protocol = "smtp", .starttls = true } },
};

uint16_t autoconfig_port(const struct node_service *services, unsigned n, const char *name)
{
	for (unsigned i = 0; i < n; i++)
		if (strcmp(services[i].name, name) == 0)
			return services[i].port;
	return 0;
}

void autoconfig_pick_servers(const struct node_service *services, unsigned n, struct autoconfig_settings *out)
{
	out->n_servers = 0;
	for (size_t i = 0; i < AUTOCONFIG_SERVERS_MAX; i++) {
		const uint16_t port = autoconfig_port(services, n, kinds[i].service);

		if (port == 0)
			continue;
		out->servers[out->n_servers] = kinds[i].server;
		out->servers[out->n_servers++].port = port;
	}
}

const struct autoconfig_server *autoconfig_find_server(const struct autoconfig_settings *s, const char *protocol)
{
	for (unsigned i = 0; i < s->n_servers; i++)
		if (strcmp(s->servers[i].protocol, protocol) == 0)
			return &s->servers[i];
	return NULL;
}

/* The request. ----------------------------------------------------------------------------------------------------- */

/* Mail clients request autoconfig.example.org, autodiscover.example.org, or example.org itself. */
static struct view domain_of_host(struct view host)
{
	static const struct view prefixes[] = { { (const uint8_t *)"autoconfig.", 11 },
						{ (const uint8_t *)"autodiscover.", 13 } };

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
		if (view_starts_nocase(host, prefixes[i]))
			return view_from(host, prefixes[i].len);
	return host;
}

/* Every hosted domain accepts mail for postmaster, so this check reveals nothing about its users. */
static bool is_ours(struct node *n, struct view domain, struct arena *arena)
{
	struct directory *d = node_directory(n);
	struct directory_targets targets;
	struct failure why;
	struct buf address;
	bool ours;

	buf_init(&address, SIZE_MAX);
	buf_puts(&address, "postmaster@");
	buf_put(&address, domain);
	ours = domain.len > 0 && directory_resolve(d, buf_view(&address), arena, &targets, &why) != FAIL_REFUSED;
	buf_finish(&address);
	directory_unref(&d);
	return ours;
}

static bool has_certificate(struct node *n, struct view host)
{
	struct tls_context *tls = node_tls(n);
	bool has = tls && tls_context_names(tls, host);

	tls_context_unref(&tls);
	return has;
}

/* Clients would refuse a shared name that is not in the certificate yet. */
static struct view choose_host(struct node *n, struct arena *arena)
{
	struct conf *conf = node_conf(n);
	const struct view host = arena_copy(arena, view_str(conf_client_host(conf)));

	conf_unref(&conf);
	return has_certificate(n, host) ? host : view_str(n->name);
}

/* Without a listener of its own, the node may have been reached through a proxy that serves HTTPS. */
static uint16_t choose_dav_port(struct http_exchange *x)
{
	const struct node_host *h = page_node(x)->host;
	const struct http_request *r = http_request(x);
	const uint16_t own = autoconfig_port(h->services, h->n_services, "https");

	if (own != 0 || !r->secure)
		return own;
	return r->port != 0 ? r->port : 443;
}

bool autoconfig_find(struct http_exchange *x, struct view text, struct arena *arena, struct autoconfig_settings *out)
{
	struct node *n = page_node(x);
	struct address address = { .domain = domain_of_host(http_request(x)->host) };
	struct failure why;

	if (text.len > 0 && (address_read(text, arena, &address, &why) != FAIL_NONE || address.domain.len == 0)) {
		http_answer_text(x, 400, "This is not a mail address.");
		return false;
	}
	*out = (struct autoconfig_settings){ .address = address.whole,
					     .domain = address.domain,
					     .host = choose_host(n, arena),
					     .dav_port = choose_dav_port(x) };
	autoconfig_pick_servers(n->host->services, n->host->n_services, out);
	if (!is_ours(n, out->domain, arena))
		http_answer_text(x, 404, "This server does not host that domain.");
	else if (!autoconfig_find_server(out, "smtp") ||
		 !(autoconfig_find_server(out, "imap") || autoconfig_find_server(out, "pop3")))
		http_answer_text(x, 404,
				 "This server does not offer both mail access and submission to remote clients.");
	else if (!has_certificate(n, out->host))
		http_answer_text(x, 404, "The certificate of this server does not cover its name, %s.", n->name);
	else
		return true;
	return false;
}
