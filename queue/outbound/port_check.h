/* queue/outbound/port_check.h - connects to a service as a client would, up to the login. */
#ifndef QUEUE_OUTBOUND_PORT_CHECK_H
#define QUEUE_OUTBOUND_PORT_CHECK_H

#include <jansson.h>

#include "lib/net/dial.h"

struct node_service;

/* Checks the `service`, such as "imaps", at `to`, and its certificate for `name`.  Waits (lib/base/fiber.h).  Returns a
 * new object with these texts, each of which may be empty:
 *
 *     error          why the service cannot be used
 *     greeting       its first reply
 *     certificate    what is wrong with the certificate */
json_t *port_check(const struct dial_policy *policy, const struct host_port *to, const char *service, struct view name);

/* True if `name` is a word of the greeting. */
bool port_greeting_names(struct view greeting, struct view name);
/* True if the host `name` greets with that name on the service's port.  False for a service whose greeting has none.
 * Waits (lib/base/fiber.h). */
bool port_greets_as(const struct dial_policy *policy, const struct node_service *service, const char *name);

/* As a service: only the greeting of an SMTP server, which may have no TLS. */
#define PORT_CHECK_GREETING "smtp-greeting"

#endif
