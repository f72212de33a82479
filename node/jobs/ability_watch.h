/* node/jobs/ability_watch.h - finds out this server's abilities (replicate/cluster/abilities.h), and keeps the copy of
 * all servers' abilities in memory equal to their records.
 *
 * A round of probes (ability_probe.h) runs when a link comes up, when another server's abilities change, when real mail
 * contradicts a verdict, and at intervals of up to an hour.  ability_rules.h decides; the record changes only if a
 * verdict or the public address does.  A cluster's only server has no verdicts. */
#ifndef NODE_JOBS_ABILITY_WATCH_H
#define NODE_JOBS_ABILITY_WATCH_H

#include "replicate/cluster/host.h"

struct ability_watch;
struct home;

/* Loads the copy, adds the jobs, and serves the call `probe`.  Call it before anything asks the copy.  `is_copy`: the
 * data directory was restored or moved, so each `yes` must be earned again.  Blocks on disk. */
struct ability_watch *ability_watch_create(struct node_host *host, bool is_copy);
/* Call after scheduler_stop and pass_stop. */
void ability_watch_destroy(struct ability_watch **w);

/* Reports an account's new state.  Does not block. */
void ability_watch_note_account(struct ability_watch *w, struct view user, const struct home *h);
/* Reports a connection to the SMTP port, on the socket `fd`.  Does not block. */
void ability_watch_note_client(struct node_host *host, struct view address, int fd);

#endif
