/* main/offline/stopped.h - a stopped node, opened for one command. */
#ifndef MAIN_OFFLINE_STOPPED_H
#define MAIN_OFFLINE_STOPPED_H

#include <sys/types.h>

#include "conf/conf.h"
#include "replicate/cluster/host.h"

/* Opens a stopped node's store as a host for the command line.  `conf` must outlive the host.  FAIL_CONFLICT: another
 * process has the store open. */
enum fail stopped_open(const struct conf *conf, struct node_host **out, struct failure *why);
/* Converts data of an earlier release (migrate/migrate.h), for a caller that changes the store without the host's
 * functions.  *newest is its reference to the directory. */
void stopped_migrate(struct node_host *h, struct directory **newest);
void stopped_close(struct node_host **h);

/* Serves one control call (admin/control.h) for the stopped node in a child process, which runs as the owner of the
 * data directory.  Commands can also change accounts there, if the node has no peers.  *fd is the caller's end of the
 * connection.  The process must be single-threaded. */
enum fail stopped_serve(const struct conf *conf, int *fd, pid_t *child, struct failure *why);

#endif
