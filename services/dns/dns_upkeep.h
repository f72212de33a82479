/* services/dns/dns_upkeep.h - the job that keeps published DNS records up to date, and creates and rotates DKIM keys.
 *
 * (U1) One node does it: the one with the lowest id among the connected full nodes that have registered in
 *      DNS_NODES_TABLE.  A node registers with its public address, for its A record.
 * (U2) It acts only while it has caught up with a majority of the full nodes.  So the smaller side of a partition,
 *      and a removed node that does not know of its removal, publish nothing.
 * (U3) The age of a key is measured by the trusted clock (lib/base/clock_trust.h).
 * (U4) It waits for the first verdict on a new server's abilities, so that no cache keeps a record that is wrong.
 *
 * Outbound mail activates a new key once its record is visible (queue/outbound/signatures.h). */
#ifndef SERVICES_DNS_DNS_UPKEEP_H
#define SERVICES_DNS_DNS_UPKEEP_H

#include "replicate/cluster/host.h"

struct dns_upkeep;

/* Adds the job, and that of dns_failover.h, which the other calls cover too. */
struct dns_upkeep *dns_upkeep_create(struct node_host *host);
/* Call after scheduler_stop. */
void dns_upkeep_destroy(struct dns_upkeep **u);
/* Has the next run retry what has failed.  Any thread; does not block. */
void dns_upkeep_retry(struct dns_upkeep *u);
/* Calls each() for every domain whose last attempt has failed.  Any thread. */
void dns_upkeep_each_failure(struct dns_upkeep *u, void (*each)(void *ctx, const char *domain, const char *error),
			     void *ctx);

#endif
