/* replicate/readmission.h - the steps by which a full member takes back a node that it has no record of
 * (docs/internals/replication.md, "Forgotten members").  Its hosts are the program (replicate/cluster/returning.c) and
 * the simulator. */
#ifndef REPLICATE_READMISSION_H
#define REPLICATE_READMISSION_H

#include "mailbox/voucher.h"

struct peers;

/* True if the node `me` should present its vouchers to a member that has no record of it.  Does not block. */
bool readmission_is_wanted(const struct directory *d, const struct peers *peers, const struct node_id *me,
			   const struct node_id *member);

struct readmission {
	struct objstore *store;
	struct node_key key; /* of this node, like `name` */
	struct view name;
	struct vouched_node node; /* from voucher_check_chain */
	void *ctx;                /* for the callbacks */
	/* Returns a reference to the newest directory. */
	struct directory *(*directory)(void *ctx);
	/* As ADMISSION_SHARE (membership.h). */
	enum fail (*share)(void *ctx, struct failure *why);
	/* Merges the returning node's directory.  It is never called for a limited node. */
	enum fail (*merge)(void *ctx, struct failure *why);
	enum fail (*change)(void *ctx, struct directory_op *op, struct failure *why);
};

/* Makes the node a member again.  Blocks.  After any failure, another attempt resumes the steps. */
enum fail readmission_run(const struct readmission *r, struct failure *why);

#endif
