/* backup/prune.h - removes expired runs, and the files that no run needs.  Blocks. */
#ifndef BACKUP_PRUNE_H
#define BACKUP_PRUNE_H

#include "backup/backup.h"

/* Prunes after a complete run.  Reuses the catalog read before that run, because a listing grows with every backup. */
enum fail backup_prune(struct backup *b, struct catalog *c, struct failure *why);

struct pruning {
	struct backup_target *target;
	struct backup *node; /* NULL: the files are not trusted */
	int64_t keep_s;      /* without a node: files that were uploaded within this time are ignored */
	bool is_dry_run;
	void (*progress)(const struct pruning *p); /* after each removal; may be NULL */

	/* Results. */
	unsigned runs, files; /* removed */
	uint64_t bytes;
	unsigned locked;      /* files that are due, but under retention */
	unsigned misdated;    /* runs that were not uploaded at about their date */
	unsigned overwritten; /* packs and refs that were uploaded long after their run */
};

/* By the same schedule, but without a node, and in a target where one that was taken over may have added files. */
enum fail backup_prune_append_only(struct pruning *p, int64_t now, struct failure *why);
/* Returns the number of runs of an append-only target that should have been pruned long ago, and takes them out of the
 * catalog.  Does not block. */
unsigned backup_count_overdue(struct catalog *c);

#endif
