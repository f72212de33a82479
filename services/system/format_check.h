/* services/system/format_check.h - whether a feature may be used yet (docs/internals/format.md, "Formats"). */
#ifndef SERVICES_SYSTEM_FORMAT_CHECK_H
#define SERVICES_SYSTEM_FORMAT_CHECK_H

#include "replicate/cluster/host.h"

/* Succeeds if the cluster has at least that format.  FAIL_LATER: `why` says that `feature`, such as "sealing", needs
 * it, and names the nodes to upgrade. */
enum fail format_check_cluster(struct node_host *h, unsigned format, const char *feature, struct failure *why);
/* The same for a feature that early builds of release 0.2.0 lack, although they have its format.  A node whose version
 * is not known, such as a laptop, is assumed to have it. */
enum fail format_check_builds(struct node_host *h, unsigned format, const char *feature, struct failure *why);

#endif
