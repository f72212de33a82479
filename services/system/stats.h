/* services/system/stats.h - a month of hourly counts of mail, and of disk use, behind `posthorn stats` and the
 * console's charts.
 *
 * Each node keeps its own in DATA/stats: a JSON array with a row for each hour in which the node ran,
 *
 *     [ hours since 1970, received, sent, rejected, deferred, bytes on disk ]
 *
 * The file is derived data.  A crash loses the last five minutes, and a damaged file is replaced. */
#ifndef SERVICES_SYSTEM_STATS_H
#define SERVICES_SYSTEM_STATS_H

#include <jansson.h>

#include "replicate/cluster/host.h"

#define STATS_DAYS 30

enum stats_series { STATS_RECEIVED, STATS_SENT, STATS_REJECTED, STATS_DEFERRED, STATS_SERIES };

struct stats_hour {
	int64_t hour; /* since 1970; 0: unused */
	uint64_t counts[STATS_SERIES];
	uint64_t disk; /* bytes, as last measured in that hour */
};

/* Reads the file, sets host->stats, and adds the job that samples the totals of the message trace.  Blocks on disk. */
void stats_start(struct node_host *host);
/* Call it after scheduler_stop, once no command or query runs. */
void stats_destroy(struct stats_recorder **r);

/* Returns the bytes that the store takes on disk, with history and journal. */
uint64_t stats_disk_use(const struct objstore_room *room);

/* The cluster_query_handler that returns this node's rows. */
enum fail stats_answer(struct node_host *h, const json_t *request, json_t **answer, struct failure *why);
/* Reads one row.  False: it has another shape. */
bool stats_read_row(const json_t *row, struct stats_hour *out);

#endif
