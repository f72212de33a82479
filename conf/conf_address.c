/* conf/conf_address.c - parses listen addresses, and names the kinds of listeners (conf.h). */
#include "conf/conf.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include "lib/base/buf.h"

#include "lib/base/banned.h"

static bool unix_address(const char *path, struct listener *out)
{
	struct sockaddr_un *un = (struct sockaddr_un *)&out->address;
	size_t len = strlen(path);

	if (len == 0 || len >= sizeof(un->sun_path))
		return false;
	*un = (struct sockaddr_un){ .sun_family = AF_UNIX };
	memcpy(un->sun_path, path, len + 1);
	out->address_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len + 1);
	return true;
}

bool conf_ip_address(struct view host, uint16_t port, struct listener *out)
{
	struct sockaddr_in *in = (struct sockaddr_in *)&out->address;
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&out->address;
	bool six = host.len > 2 && host.at[0] == '[' && host.at[host.len - 1] == ']';
	char text[INET6_ADDRSTRLEN];

	if (six)
		host = view_sub(host, 1, host.len - 2);
	if (host.len >= sizeof(text))
		return false;
	memcpy(text, host.at, host.len);
	text[host.len] = '\0';
	out->address = (struct sockaddr_storage){ 0 };
	if (six) {
		in6->sin6_family = AF_INET6;
		in6->sin6_port = htons(port);
		out->address_len = sizeof(*in6);
		return inet_pton(AF_INET6, text, &in6->sin6_addr) == 1;
	}
	in->sin_family = AF_INET;
	in->sin_port = htons(port);
	out->address_len = sizeof(*in);
	return inet_pton(AF_INET, text, &in->sin_addr) == 1;
}

bool conf_address(const char *text, struct listener *out)
{
	struct view v = view_str(text);
	size_t colon = v.len;
	uint64_t port;

	if (view_starts(v, VIEW("unix:")))
		return unix_address(text + 5, out);
	while (colon > 0 && v.at[colon - 1] != ':')
		colon--;
	if (colon < 2 || !view_decimal(view_from(v, colon), 65535, &port) || port == 0)
		return false;
	return conf_ip_address(view_sub(v, 0, colon - 1), (uint16_t)port, out);
}

const struct listener *conf_listeners(const struct conf *conf, enum listener_kind k, unsigned *n)
{
	unsigned first = 0;

	while (first < conf->n_listeners && conf->listeners[first].kind != k)
		first++;
	for (*n = 0; first + *n < conf->n_listeners && conf->listeners[first + *n].kind == k;)
		++*n;
	return conf->listeners + first;
}

const char *listener_kind_name(enum listener_kind k)
{
	static const char *const names[LISTENER_KINDS] = {
		[LISTEN_SMTP] = "smtp",
		[LISTEN_LMTP] = "lmtp",
		[LISTEN_IMAP] = "imap",
		[LISTEN_IMAPS] = "imaps",
		[LISTEN_PEERS] = "peers",
		[LISTEN_SUBMISSION] = "submission",
		[LISTEN_SUBMISSIONS] = "submissions",
		[LISTEN_POP3] = "pop3",
		[LISTEN_POP3S] = "pop3s",
		[LISTEN_SIEVE] = "sieve",
		[LISTEN_HTTP] = "http",
		[LISTEN_HTTPS] = "https",
	};

	return names[k];
}
