/* conf/conf_trust.h - which clients `spam.trusted` exempts from sender authentication. */
#ifndef CONF_CONF_TRUST_H
#define CONF_CONF_TRUST_H

#include "conf/conf.h"

/* No remote server has such an address, so a connection from there was made or forwarded by a host of this site. */
#define CONF_TRUSTED_DEFAULT                                                                                           \
	"127.0.0.0/8, 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, 169.254.0.0/16, ::1, fc00::/7, fe80::/10"

enum client_trust {
	CLIENT_UNTRUSTED,
	CLIENT_HIDDEN, /* only a range of the default covers it, and it may be a port forwarder's: not exempt */
	CLIENT_TRUSTED,
};

/* Classifies a client's address.  Does not block. */
enum client_trust conf_trust_of(const struct conf *conf, const struct network *client);

#endif
