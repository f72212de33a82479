/* replicate/cluster/public_url.h - the base URL at which remote browsers reach this node. */
#ifndef REPLICATE_CLUSTER_PUBLIC_URL_H
#define REPLICATE_CLUSTER_PUBLIC_URL_H

#include "replicate/cluster/host.h"

/* Appends the scheme, host and port, such as "https://mail.example.org:8443".  Does not block. */
void public_url_put(const struct node_host *h, struct buf *out);

#endif
