/* conf/conf_balancers.h - the section `proxy_protocol`: which connections come from a load balancer, and so begin
 * with a PROXY header (main/conn_proxy.h). */
#ifndef CONF_CONF_BALANCERS_H
#define CONF_CONF_BALANCERS_H

#include "conf/conf_text.h"
#include "lib/base/network.h"

struct conf_balancers {
	struct network *trusted;
	unsigned n_trusted;
	uint16_t *ports; /* of this node, on which they send the header; none: all */
	unsigned n_ports;
};

/* FAIL_REFUSED: the network is so wide that strangers could claim any address. */
enum fail conf_balancers_check_network(const struct network *n, const char *typed, struct failure *why);
/* Parses the setting "ports".  On failure, *line is the line of the invalid value. */
enum fail conf_balancers_take_ports(struct conf_balancers *b, const struct conf_setting *s, struct arena *arena,
				    unsigned *line, struct failure *why);

bool conf_balancers_has_address(const struct conf_balancers *b, const struct network *address);
bool conf_balancers_has_port(const struct conf_balancers *b, uint16_t port);

#endif
