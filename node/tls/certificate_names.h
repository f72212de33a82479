/* node/tls/certificate_names.h - the host names for which a node orders a certificate: its own, `client_host`,
 * `acme_names` in `tls`, and its web hosts: the names for MTA-STS and autoconfiguration that lead to it. */
#ifndef NODE_TLS_CERTIFICATE_NAMES_H
#define NODE_TLS_CERTIFICATE_NAMES_H

#include "node/node_state.h"

#define CERTIFICATE_NAMES_MAX 100u /* Let's Encrypt's limit */

struct certificate_names {
	const char **at; /* borrowed from the configuration, or in `arena` */
	unsigned n;
	bool has_own; /* the node's own name is among them */
	bool has_client_host;
	const char *omitted; /* the first web host beyond the limit, or NULL */
	struct arena arena;
};

/* Whether the node's own name belongs in the certificate. */
enum own_name {
	OWN_NAME_NEEDED,
	OWN_NAME_OPTIONAL, /* the node cannot be reached, but its certificate has the name: the CA may still reach it */
	OWN_NAME_OMITTED,  /* the node cannot be reached, so only dns-01 can validate the name */
};

/* Lists the names, omitting those without a DNS address, which would fail validation except by dns-01.  If the DNS does
 * not answer, none is omitted.  Free with certificate_names_finish.  Blocks. */
void certificate_names_find(struct node *n, const struct conf *conf, enum own_name own,
			    const struct certificate_names *web_hosts, struct certificate_names *out);
/* Replaces *names, which may be zeros, with the web hosts.  A name stays while the DNS does not answer.  Blocks. */
void certificate_names_find_web_hosts(struct node *n, const struct conf *conf, enum own_name own,
				      struct certificate_names *names);
void certificate_names_finish(struct certificate_names *names);

#endif
