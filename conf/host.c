#include "conf/host.h"

#include <arpa/inet.h>

#include "base/banned.h"

/* The port at which other machines reach it; 0: they do not. */
static uint16_t port_of(const struct listener *l)
{
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)&l->address;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&l->address;

	if (l->address.ss_family == AF_INET && ntohl(v4->sin_addr.s_addr) >> 24 != 127)
		return ntohs(v4->sin_port);
	if (l->address.ss_family == AF_INET6 && !IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr))
		return ntohs(v6->sin6_port);
	return 0;
}

uint16_t host_port(const struct conf *conf, enum listener_kind kind)
{
	unsigned n;
	const struct listener *l = conf_listeners(conf, kind, &n);
	uint16_t port = 0;

	for (unsigned i = 0; i < n && port == 0; i++)
		port = port_of(&l[i]);
	return port;
}

static void add_service(struct node_host *h, const struct conf *conf, enum listener_kind kind)
{
	const uint16_t port = host_port(conf, kind);

	if (port != 0)
		h->services[h->n_services++] = (struct node_service){ listener_kind_name(kind), port };
}

void host_describe(struct node_host *h, const struct conf *conf)
{
	h->name = conf->name;
	h->data = conf->data;
	h->conf_path = conf->path;
	h->listeners = conf_listeners(conf, LISTEN_PEERS, &h->n_listeners);
	h->dns = (struct dns_settings){ .servers = conf->resolvers, .n_servers = conf->n_resolvers };
	h->trusted = conf->trusted;
	h->n_trusted = conf->n_trusted;
	h->keep_deleted_s = conf->keep_deleted_s;
	h->n_services = 0;
	for (unsigned kind = 0; kind < LISTENER_KINDS; kind++)
		if (kind != LISTEN_PEERS)
			add_service(h, conf, (enum listener_kind)kind);
}
