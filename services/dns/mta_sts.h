/* services/dns/mta_sts.h - the MTA-STS policy of a local domain (RFC 8461 3.2), which names the nodes that accept its
 * mail. */
#ifndef SERVICES_DNS_MTA_STS_H
#define SERVICES_DNS_MTA_STS_H

#include "replicate/cluster/host.h"

struct mta_sts_policy {
	struct view text;
	struct view id; /* for the TXT record: a hash of the text, so all nodes agree on it */
};

/* Builds the policy, in `arena`.  Blocks on the disk.  FAIL_NOTFOUND: the domain is not ours.  FAIL_REFUSED: this node
 * holds only some users, or no node has a public name. */
enum fail mta_sts_policy(struct node_host *host, const char *domain, struct arena *arena, struct mta_sts_policy *out,
			 struct failure *why);

#endif
