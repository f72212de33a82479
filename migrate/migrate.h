/* migrate/migrate.h - converts the data directory of an earlier release, once.
 *
 * Formats 1 to 6 are one grammar, so no mail is rewritten.  What remains is done here, in this order:
 *
 * 1. posthorn-format is raised, which keeps older programs out.
 * 2. A full member notes the format in the directory, where nodes of release 1.1 look for it.
 * 3. A limited node erases the credentials of other users (credentials.c).
 * 4. Mailbox names are composed (mailbox_names.c).
 *
 * Each step finds out from the data whether it is due, and each of its writes is atomic.  So after a crash or a
 * failure, the next call does the rest.  Only the last step has to read every account; DATA/migrated records that it is
 * done. */
#ifndef MIGRATE_MIGRATE_H
#define MIGRATE_MIGRATE_H

#include "replicate/cluster/host.h"

/* A node whose store is open, and which has no links or workers yet. */
struct migration {
	struct objstore *store;
	const char *data; /* the path of the data directory */
	struct view node; /* its name */
	const struct node_id *id;
	struct clock *clock;
	struct rng *rng;
	struct directory **directory; /* the caller's reference to the newest; replaced if a step changes it */
	struct failure credentials;   /* result: why step 3 failed; FAIL_NONE if it did not */
};

/* Runs the steps that are due.  Blocks, possibly for long the first time.  Failures are logged and leave the data
 * usable, so that a node with a full disk still starts. */
void migrate_run(struct migration *m);
/* Makes the next migrate_run read every account again.  Call it before a backup fills the store.  Blocks.
 * FAIL_FULL, FAIL_LATER: the disk failed. */
enum fail migrate_expect_old_data(const char *data, struct failure *why);
/* Runs the last step for one account of a running node, after a command has brought old mailboxes back.  Blocks.  Fails
 * as change_home of the host does. */
enum fail migrate_account(struct node_host *host, struct view user, struct failure *why);

#endif
