#include "conf/host.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#include "lib/base/units.h"

#include "lib/base/banned.h"

/* Returns the listener's port; 0 if remote clients cannot reach it. */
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

uint16_t host_listening_port(const struct conf *conf, enum listener_kind kind, uint16_t wanted)
{
	unsigned n;
	const struct listener *l = conf_listeners(conf, kind, &n);
	uint16_t port = 0;

	for (unsigned i = 0; i < n && (port == 0 || port != wanted); i++)
		if (l[i].address.ss_family != AF_UNIX) /* IPv4 and IPv6 have it at the same offset */
			port = ntohs(((const struct sockaddr_in *)&l[i].address)->sin_port);
	return port;
}

void host_put_web_url(const struct conf *conf, const char *name, struct buf *out)
{
	uint16_t port = host_port(conf, LISTEN_HTTPS);

	if (port == 0 && conf->balancers.n_trusted == 0)
		port = host_listening_port(conf, LISTEN_HTTPS, 443);
	buf_printf(out, "https://%s", name);
	if (port != 0 && port != 443)
		buf_printf(out, ":%u", port);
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
	h->n_services = 0;
	for (unsigned kind = 0; kind < LISTENER_KINDS; kind++)
		if (kind != LISTEN_PEERS)
			add_service(h, conf, (enum listener_kind)kind);
}

static __attribute__((format(printf, 3, 4))) void add_limit(struct node_policy *p, const char *key, const char *fmt,
							    ...)
{
	struct node_limit *l = &p->limits[p->n_limits++];
	va_list args;

	assert(p->n_limits <= sizeof(p->limits) / sizeof(p->limits[0]));
	l->key = key;
	va_start(args, fmt);
	(void)vsnprintf(l->value, sizeof(l->value), fmt, args);
	va_end(args);
}

/* Formats the size exactly, in the configuration's syntax: "50M". */
static void add_size(struct node_policy *p, const char *key, size_t bytes)
{
	unsigned unit = 0;

	for (; unit < 2 && bytes % 1024 == 0; unit++)
		bytes /= 1024;
	add_limit(p, key, "%zu%s", bytes, (const char *[]){ "", "K", "M" }[unit]);
}

static int compare_rules(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Adds the effective rules, sorted, so that their order in the file makes no difference. */
static void add_expiry(struct node_policy *p, const struct expiry *e)
{
	char (*rules)[sizeof(p->limits[0].value)] = mem_array(e->n + 1, sizeof(rules[0]));
	struct buf all;
	unsigned n = 0;

	for (unsigned i = 0; i < e->n; i++) {
		const struct expiry_rule *r = &e->rules[i];
		struct view name = r->use == SPECIAL_NONE ? r->name : view_from(view_str(special_use_name(r->use)), 1);
		bool counts = r->after_s > 0;

		for (unsigned k = i + 1; k < e->n; k++)
			counts &= e->rules[k].use != r->use ||
				  (r->use == SPECIAL_NONE && !view_equal(e->rules[k].name, r->name));
		if (counts && r->after_s < p->shortest_retention_s)
			p->shortest_retention_s = r->after_s;
		if (counts)
			(void)snprintf(rules[n++], sizeof(rules[0]), "%.*s %s", VIEW_FMT(name),
				       units_duration(r->after_s).s);
	}
	qsort(rules, n, sizeof(rules[0]), compare_rules);
	buf_init(&all, SIZE_MAX);
	for (unsigned i = 0; i < n; i++)
		buf_printf(&all, "%s%s", i ? ", " : "", rules[i]);
	add_limit(p, "expire", "{%.*s}", VIEW_FMT(buf_view(&all)));
	buf_finish(&all);
	mem_free(rules);
}

/* Peers compare the limits by position: a new one goes last. */
void host_policy(struct conf *conf, struct node_policy *out)
{
	*out = (struct node_policy){ .conf = conf,
				     .ignored = conf->health_ignored,
				     .n_ignored = conf->n_health_ignored };
	out->is_thin = conf->hold.is_thin;
	out->hold = conf->hold;
	out->shortest_retention_s = conf->keep_deleted_s > 0 ? conf->keep_deleted_s : INT64_MAX;
	add_size(out, "limits.message_max", conf->message_max);
	add_limit(out, "limits.recipients", "%u", conf->recipients_max);
	add_limit(out, "limits.recipients_hour", "%u", conf->recipients_hour);
	add_limit(out, "limits.messages_address", "%u", conf->strangers.messages);
	add_limit(out, "limits.wrong_passwords", "%u", conf->strangers.wrong_passwords);
	add_limit(out, "limits.refused_mail", "%u", conf->strangers.refused_mail);
	add_limit(out, "keep_deleted", "%s", units_duration(conf->keep_deleted_s).s);
	add_expiry(out, &conf->expiry);
}
