/* conf/conf_sockets.c - parses the addresses of listeners and DNS resolvers (conf_keys.h). */
#include <arpa/inet.h>
#include <netinet/in.h>

#include "conf/conf_keys.h"
#include "lib/base/buf.h"

#include "lib/base/banned.h"

/* Resolves a relative socket path: "unix:lmtp" becomes "unix:/etc/posthorn/lmtp" for a configuration in that
 * directory. */
static const char *whole_address(struct loading *l, const char *text)
{
	const char *path = text + strlen("unix:");
	struct buf whole;

	if (!view_starts(view_str(text), VIEW("unix:")) || path[0] == '/' || path[0] == '\0')
		return text;
	buf_init(&whole, SIZE_MAX);
	buf_printf(&whole, "unix:%s", conf_resolve_path(l->c, path));
	text = arena_str(&l->c->arena, buf_view(&whole));
	buf_finish(&whole);
	return text;
}

static enum fail read_listener(struct loading *l, enum listener_kind kind, const struct conf_value *v,
			       struct listener *out, struct failure *why)
{
	const char *colon = strrchr(v->text, ':'), *port = colon ? colon + 1 : v->text;
	const char *text = whole_address(l, v->text);
	const struct sockaddr_un *un;
	uint64_t n;

	if (kind == LISTEN_PEERS && view_starts(view_str(v->text), VIEW("unix:")))
		return fail_with(why, FAIL_REFUSED,
				 "'%s': other nodes connect over TCP: give address:port or [address]:port", v->text);
	if (view_starts(view_str(text), VIEW("unix:")) && strlen(text) >= strlen("unix:") + sizeof(un->sun_path))
		return fail_with(why, FAIL_REFUSED, "a socket path is limited to %zu characters: '%s'",
				 sizeof(un->sun_path) - 1, text);
	if (v->spaced || !conf_address(text, out)) {
		if (!view_decimal(view_str(port), 65535, &n) || n == 0)
			port = "PORT";
		return fail_with(
			why, FAIL_REFUSED,
			"'%s' is not an address to listen on: give \"[::]:%s\" for all interfaces, \"127.0.0.1:%s\" for loopback only, \"unix:/path\", or {} for none",
			v->text, port, port);
	}
	out->kind = kind;
	out->text = text;
	out->line = v->line;
	return FAIL_NONE;
}

enum fail conf_take_listeners(struct loading *l, enum listener_kind kind, const struct conf_setting *s,
			      struct failure *why)
{
	unsigned n = s->adds ? l->n_listeners[kind] : 0;
	struct listener *all = arena_alloc(&l->c->arena, (n + s->n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < n; i++)
		all[i] = l->listeners[kind][i];
	for (unsigned i = 0; i < s->n; i++) {
		l->line = s->values[i].line;
		if (read_listener(l, kind, &s->values[i], &all[n++], why) != FAIL_NONE)
			return FAIL_REFUSED;
	}
	l->listeners[kind] = all;
	l->n_listeners[kind] = n;
	return FAIL_NONE;
}

/* Parses "192.0.2.53", "2001:db8::53", "[2001:db8::53]", "127.0.0.1:5353" or "[2001:db8::53]:5353". */
static bool parse_resolver(const char *text, struct listener *out)
{
	char bracketed[INET6_ADDRSTRLEN + 2];

	if (conf_ip_address(view_str(text), 53, out))
		return true;
	(void)snprintf(bracketed, sizeof(bracketed), "[%s]", text);
	return conf_ip_address(view_str(bracketed), 53, out) ||
	       (conf_address(text, out) && out->address.ss_family != AF_UNIX);
}

enum fail conf_take_resolvers(struct loading *l, const char *key, const struct conf_setting *s, struct failure *why)
{
	const char **all = arena_alloc(&l->c->arena, (s->n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < s->n; i++) {
		const char *text = s->values[i].text;
		struct listener server = { 0 };
		const struct sockaddr_in *in = (const struct sockaddr_in *)&server.address;
		const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&server.address;
		char host[INET6_ADDRSTRLEN], whole[INET6_ADDRSTRLEN + 8];
		unsigned port;

		l->line = s->values[i].line;
		if (!parse_resolver(text, &server))
			return fail_with(
				why, FAIL_REFUSED,
				"%s must be IP addresses of DNS servers, such as 192.0.2.53 or 127.0.0.1:5353, not '%s'",
				key, text);
		port = ntohs(in->sin_port); /* at the same offset in both families */
		(void)inet_ntop(in->sin_family,
				in->sin_family == AF_INET ? (const void *)&in->sin_addr : &in6->sin6_addr, host,
				sizeof(host));
		(void)snprintf(whole, sizeof(whole), "%s@%u", host, port);
		all[i] = (const char *)arena_copy(&l->c->arena, view_of((const uint8_t *)whole, strlen(whole) + 1)).at;
	}
	l->c->resolvers = all;
	l->c->n_resolvers = s->n;
	return FAIL_NONE;
}
