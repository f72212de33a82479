/* node/http/autoconfig.h - mail client autoconfiguration: the servers that this node offers to a domain's users.
 *
 * The response is the same for every address of a domain, so it does not reveal which users exist.  No call blocks. */
#ifndef NODE_HTTP_AUTOCONFIG_H
#define NODE_HTTP_AUTOCONFIG_H

#include "lib/base/mem.h"
#include "node/http/pages.h"
#include "replicate/cluster/host.h"

struct autoconfig_server {
	const char *protocol; /* "imap", "pop3", "smtp" */
	uint16_t port;
	bool starttls; /* else implicit TLS */
};

#define AUTOCONFIG_SERVERS_MAX 6u

struct autoconfig_settings {
	struct view address; /* normalized like user names; empty: none was given */
	struct view domain;  /* a hosted domain */
	struct view host;    /* of all servers: a name in the certificate */
	struct autoconfig_server servers[AUTOCONFIG_SERVERS_MAX]; /* non-loopback only; per protocol, the best first */
	unsigned n_servers;
	uint16_t dav_port; /* of CalDAV and CardDAV, by HTTPS; 0: they are not offered */
};

/* Returns the port of a service; 0 if there is none. */
uint16_t autoconfig_port(const struct node_service *services, unsigned n, const char *name);
/* Sets out->servers to the mail servers among `services`. */
void autoconfig_pick_servers(const struct node_service *services, unsigned n, struct autoconfig_settings *out);
/* Returns the first server for a protocol; NULL if there is none. */
const struct autoconfig_server *autoconfig_find_server(const struct autoconfig_settings *s, const char *protocol);

/* Finds the settings for `address` or, if it is empty, for the domain of the requested host, such as
 * autoconfig.example.org.  `out` is allocated in `arena`.  False: there are none, and an error response was sent. */
bool autoconfig_find(struct http_exchange *x, struct view address, struct arena *arena,
		     struct autoconfig_settings *out);

/* These append the settings in the formats of Thunderbird, Outlook and Apple, respectively. */
void autoconfig_put_thunderbird(const struct autoconfig_settings *s, struct buf *out);
void autoconfig_put_outlook(const struct autoconfig_settings *s, struct buf *out);
void autoconfig_put_apple(const struct autoconfig_settings *s, struct buf *out);

#endif
