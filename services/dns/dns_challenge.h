/* services/dns/dns_challenge.h - the TXT records of ACME's dns-01 challenge (RFC 8555 8.4), at the DNS provider of
 * whichever local domain shares a zone with the host.  Calls block. */
#ifndef SERVICES_DNS_DNS_CHALLENGE_H
#define SERVICES_DNS_DNS_CHALLENGE_H

#include "replicate/cluster/host.h"

#define DNS_CHALLENGE_PREFIX "_acme-challenge."

/* True if the zone of the host `name` has a provider. */
bool dns_challenge_is_possible(struct node_host *host, const char *name);
/* Publishes the response for `name`, or withdraws it if `value` is empty.  Either removes what a crash has left. */
enum fail dns_challenge_set(struct node_host *host, const char *name, struct view value, struct failure *why);

#endif
