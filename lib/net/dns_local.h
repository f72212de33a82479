/* lib/net/dns_local.h - asks the DNS as the other computers on this network do.
 *
 * A router may give a name another address than the public DNS does.  The resolver of dns.h can miss that: it may be
 * configured to bypass the router, and it rejects such an answer in a signed zone. */
#ifndef LIB_NET_DNS_LOCAL_H
#define LIB_NET_DNS_LOCAL_H

#include "lib/net/dns.h"

/* Returns a source that asks the servers of /etc/resolv.conf, without a cache, DNSSEC or /etc/hosts.  Its answers have
 * only `outcome` and the records.  A query waits (lib/base/fiber.h) for a few seconds, or until *cancelled is set. */
struct dns_source dns_local_source(const atomic_bool *cancelled);

#endif
