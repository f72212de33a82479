/* services/dns/dns_failover.h - the job that keeps the address records of `client_host` on the servers that are up.
 *
 * It runs on every server, if the name is in a zone whose records are published.  A server's addresses are those of its
 * own name, and it is "listed" while `client_host` has one of them.  The servers need no majority, because they all
 * read the same record set at the provider.
 *
 * (F1) A server adds only its own addresses, and only once its certificate has the name, unless no listed server is up.
 * (F2) An address is withdrawn after a minute in which its server had no link to this one, and did not answer at
 *      its IMAP port.  The smaller side of a partition waits longer, so that the larger side keeps the name.
 * (F3) Only a listed server withdraws addresses, and never its own.  So the last address stays.
 * (F4) A server that is not listed returns once it has a link to every listed server, so that none would withdraw it
 *      again.  With (F3), a partition changes each record at most once.
 * (F5) After an outage of its own, it does not wait for listed servers that do not answer.  They may have failed
 *      meanwhile, and then no other server is left to withdraw them.
 * (F6) Nothing is changed if the name is an alias, or has an address that was never a server's, such as that of a
 *      load balancer.
 * (F7) A server is *barred* if clients cannot reach it, or it is being replaced, while another server serves them
 *      (host_roles.h).  It changes nothing, and a listed server withdraws its addresses at once, despite a link.
 * (F8) A server with a link adds its addresses only after the first verdict on its abilities. */
#ifndef SERVICES_DNS_DNS_FAILOVER_H
#define SERVICES_DNS_DNS_FAILOVER_H

#include "replicate/cluster/host.h"

/* In a node's record of DNS_NODES_TABLE: dns_failover_port.  Older releases have none, and are never withdrawn, since
 * they would not add themselves again. */
#define DNS_FAILOVER_PORT_KEY "client-port"

struct dns_failover;

/* Adds the job. */
struct dns_failover *dns_failover_create(struct node_host *host);
/* Call after scheduler_stop. */
void dns_failover_destroy(struct dns_failover **f);
/* Has the next run compare the records with the provider's.  Any thread; does not block. */
void dns_failover_retry(struct dns_failover *f);
/* Fails if the records cannot be kept up to date, and names the domain whose provider has them.  Any thread. */
enum fail dns_failover_check(struct dns_failover *f, char domain[SMTP_DOMAIN_MAX + 1], struct failure *why);
/* Returns the port at which other servers probe this one; 0 if it serves no remote mail clients. */
unsigned dns_failover_port(const struct node_host *host);

#endif
