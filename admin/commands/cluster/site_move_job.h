/* admin/commands/cluster/site_move_job.h - the job that moves a site from this server to another (docs/cluster.md).
 *
 * It takes the steps of site_move_steps.h in order, as far as each is done.  A step looks at what is so, and does only
 * what is missing.  After a restart the job begins with the first step again, so it needs no stored position.
 *
 * A report is a JSON object, as `site status --json` prints it (docs/reference/cluster.md, "Site moves"). */
#ifndef ADMIN_COMMANDS_CLUSTER_SITE_MOVE_JOB_H
#define ADMIN_COMMANDS_CLUSTER_SITE_MOVE_JOB_H

#include "admin/cluster_query.h"

#define SITE_MOVE_QUERY "site-move"

struct site_move_job;

/* Adds the job. */
struct site_move_job *site_move_job_create(struct node_host *host);
/* Call after scheduler_stop. */
void site_move_job_destroy(struct site_move_job **job);
/* Has the job look at its move now.  Any thread; does not block. */
void site_move_job_wake(struct site_move_job *job);

/* Returns the job's latest report; NULL if this node is stopped, or is not moving away.  Does not block. */
json_t *site_move_own_report(struct node_host *host);
/* Makes the report of the cluster's move, on any full node.  Blocks, as cluster_query. */
enum fail site_move_report(struct node_host *host, json_t **out, struct failure *why);

cluster_query_handler site_move_answer;

#endif
