/* node/tls/acme_renew.h - obtains and renews the node's certificate from a CA (lib/acme/acme.h), if `acme` in `tls` is
 * set.
 *
 * A job orders a certificate when the node has none for its names from the configured server, or when renewal is due:
 * as the server advises (acme_get_window) or, without such advice, after two thirds of the lifetime.  The job then
 * installs the certificate.  Orders never overlap, since only one process serves a data directory.
 *
 * Nothing is ordered while the node's name does not resolve: the CA would only count another failure.  A server that
 * cannot be reached from the Internet does not need that name, and proves the others through its peers.
 *
 * (C1) No request goes to the CA before its Retry-After is over, whether the node is reloaded or restarted.
 * (C2) A name that fails is left out of the certificate, and tried again with the same backoff as a failed order.
 * (C3) A certificate that covers such a name is kept, until it nears its end or the CA wants it replaced early.
 * (C4) A new server's first order waits for the verdict on whether it can be reached.
 *
 * DATA/acme.pem holds the key, the certificate and its chain.  Its first line names the ACME server, so that a change
 * of server in the configuration takes effect at once.  DATA/acme-account.pem is the ACME account key.  DATA/acme-tries
 * (acme_state.h) is written before an order begins, so a node in a restart loop does not order repeatedly. */
#ifndef NODE_TLS_ACME_RENEW_H
#define NODE_TLS_ACME_RENEW_H

#include "node/node_state.h"
#include "replicate/cluster/host.h"

struct certifying;

/* Adds the job.  Stopping the scheduler aborts an order in progress. */
struct certifying *certifying_create(struct node *n);
/* Reports a configuration reload: the administrator may have fixed the cause of a failure. */
void certifying_wake(struct certifying *c);
/* Copies the certificate's status to *out.  Any thread. */
void certifying_status(struct certifying *c, struct node_certificate *out);
/* Call after scheduler_stop. */
void certifying_destroy(struct certifying **c);

#endif
