/* backup/backup.h - incremental backups of a cluster's mail, as encrypted git packs.
 *
 * A run uploads the objects that are missing from earlier runs of its generation, then the refs.  A final small file,
 * the run marker, commits the run (catalog.h).  An interrupted run is not a backup, and the next run resumes it.
 * Concurrent runs on two nodes at worst upload some objects twice.
 *
 * There are two key pairs (age.h).  Mail is encrypted to `mail`, whose secret key no node stores.  Lists of object ids
 * are encrypted to `lists`, which all nodes have, so any node can continue another's work.  All calls may block for a
 * long time. */
#ifndef BACKUP_BACKUP_H
#define BACKUP_BACKUP_H

#include "backup/catalog.h"
#include "lib/age/age.h"
#include "lib/base/clock_trust.h"
#include "objstore/objstore.h"

#define BACKUP_DIRECTORY_REF "refs/cluster"

struct backup {
	struct backup_target *target;
	struct objstore *store;
	struct age_key mail;  /* public key */
	struct age_key lists; /* secret key */
	const char *data;     /* the data directory, where lists are cached */
	const char *node;     /* node name */
	struct clock *clock;
	struct clock_trust *trust; /* gives the age of runs; NULL disables pruning */
	struct rng *rng;
	bool (*ends)(void *ctx);                                     /* true cancels; may be NULL */
	void (*progress)(void *ctx, uint64_t done, uint64_t octets); /* in bytes of messages; may be NULL */
	void *ctx;
	/* May replace an account's commit, and its PIN_BACKUP, with the one to back up; may be NULL. */
	enum fail (*filter)(void *filter_ctx, struct oid *commit, struct failure *why);
	void *filter_ctx;
	size_t inherited; /* set by reading a partial run: the accounts that come from earlier runs */
};

struct backup_result {
	int64_t time;          /* of the run, seconds since 1970 */
	uint64_t objects;      /* new objects */
	uint64_t octets;       /* bytes uploaded */
	size_t lacking;        /* messages missing or unreadable on the node that read them */
	size_t damaged;        /* users skipped because of a damaged tree, or because no holder was reached */
	unsigned overdue;      /* runs in an append-only target that should have been pruned long ago */
	bool generation;       /* the run started a new generation */
	bool is_placed;        /* the accounts came from their holders */
	bool is_partial;       /* … and an account or a server is missing (REFS_PARTIAL_WORD) */
	struct failure upkeep; /* pruning or compaction error for the administrator; class FAIL_NONE: none */
};

/* The refs of a run, or those of them that one node uploads. */
struct backup_share {
	struct catalog_stem generation, run;
	struct backup_tip {
		char *ref;
		struct oid id;
		bool is_skipped; /* it is damaged, has a gap, or has left this node */
	} *tips;
	size_t n_tips, room_tips;
	bool skips_gaps; /* leaves an account with a missing message to another node */
};

void backup_share_add(struct backup_share *s, const char *ref, const struct oid *id);
/* Frees the tips; the share can be filled again. */
void backup_share_finish(struct backup_share *s);
/* Uploads the present states of the refs as further packs of a run, and sets the tips' ids.  No other node may upload
 * for that run meanwhile.  Fails as backup_target_put does. */
enum fail backup_send_share(struct backup *b, struct backup_share *s, struct backup_result *out, struct failure *why);

/* The source of a run's accounts, if this node does not have them all (admin/backup/holders.h). */
struct backup_cluster {
	uint64_t mail; /* at least the backup_mail_size of all accounts; 0: unknown */
	unsigned servers;
	/* Has all accounts uploaded, and adds them to `all`, which has no tips yet.  Updates the counts of `sum`. */
	enum fail (*gather)(struct backup_cluster *c, struct backup_share *all, struct backup_result *sum,
			    struct failure *why);
};

/* Returns the bytes that a full backup of the store would take, roughly. */
uint64_t backup_mail_size(struct objstore *s);

/* Makes a backup.  If it is complete, and the target is not append-only, prunes old runs and the files that no run
 * needs.  Retention: all runs of the last day, one per day for a month, and one per month forever.  Fails
 * as backup_target_put does.  `cluster` is NULL without placement. */
enum fail backup_run(struct backup *b, struct backup_cluster *cluster, struct backup_result *out, struct failure *why);

struct backup_check_result {
	unsigned packs;
	unsigned damaged; /* damaged or missing packs; the log names them */
};

/* Downloads all packs that the run needs, and verifies their checksums.  The next run uploads the contents of damaged
 * packs again. */
enum fail backup_check(struct backup *b, const struct catalog *c, const struct catalog_file *run,
		       struct backup_check_result *out, struct failure *why);

#endif
