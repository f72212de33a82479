/* queue/outbound/port_check.h - connects to a service as a client would, up to the login. */
#ifndef QUEUE_OUTBOUND_PORT_CHECK_H
#define QUEUE_OUTBOUND_PORT_CHECK_H

#include <jansson.h>

#include "lib/net/dial.h"

struct node_host;
struct node_service;

/* Checks the `service`, such as "imaps", at `to`, and its certificate for `name`.  Waits (lib/base/fiber.h).  Returns a
 * new object with these texts, each of which may be empty:
 *
 *     error          why the service cannot be used
 *     greeting       its first reply
 *     certificate    what is wrong with the certificate
 *
 * `replied` is true if there was a first reply, even a wrong one. */
json_t *port_check(const struct dial_policy *policy, const struct host_port *to, const char *service, struct view name);
/* Runs port_check for an array of objects with the texts `to`, `service` and `name`, several at a time.  *results is
 * an array in the same order, with null for a malformed `to`.  Waits (lib/base/resumable.h).  FAIL_LATER: the node is
 * shutting down. */
enum fail port_check_all(const struct node_host *host, const json_t *ports, json_t **results, struct failure *why);

/* True if `name` is a word of the greeting. */
bool port_greeting_names(struct view greeting, struct view name);
/* True if the host `name` greets with that name on the service's port.  False for a service whose greeting has none.
 * Waits (lib/base/fiber.h). */
bool port_greets_as(const struct dial_policy *policy, const struct node_service *service, const char *name);

/* As a service: only the greeting of an SMTP server, which may have no TLS. */
#define PORT_CHECK_GREETING "smtp-greeting"
/* As a service: only the TCP connection. */
#define PORT_CHECK_CONNECT "connect"

#endif
