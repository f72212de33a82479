/* services/dns/host_roles.h - decides from the servers' abilities which of them the DNS announces for each role.
 *
 * (R1) A server is fit for a role unless it is known to lack the ability.  So a site without verdicts, such as one on a
 *      private network, has the records of all its servers.
 * (R2) A server that clients cannot reach has yet to prove that it accepts mail.  If senders cannot reach it either,
 *      it has yet to prove that it sends: it probably has a home address.
 * (R3) If no server is fit for a role, all are: a wrong probe never empties a record set.  Likewise, no server
 *      is unlisted unless another serves clients.
 *
 * Nothing here blocks. */
#ifndef SERVICES_DNS_HOST_ROLES_H
#define SERVICES_DNS_HOST_ROLES_H

#include "lib/dnscheck/zone.h"
#include "replicate/cluster/abilities.h"
#include "replicate/cluster/host.h"

/* How long a new server's records and first certificate wait for its first verdict, which may never come; ours. */
#define HOST_ROLES_WAIT_S 90

/* Sets `takes_mail` and `fitness` of `n` hosts.  On entry, `takes_mail` says whether the host has a peer address, and
 * `is_unlisted` whether it has asked for that. */
void host_roles_assign(struct zone_host *hosts, const struct abilities *abilities, size_t n);

/* True if this node has other servers, and has yet to test with them whether it can be reached. */
bool host_roles_awaits_own_verdict(struct node_host *host);
/* True if the member has just joined, and its first verdict is due.  `registered` is its record of DNS_NODES_TABLE, or
 * NULL. */
bool host_roles_awaits_verdict(const struct directory_node *member, const struct record *registered, int64_t now_s);

#endif
