/* mailbox/salvage.h - the last resort when a tree, a commit or a record is lost and nobody has a copy: a new state of
 * everything that can still be read.
 *
 * A part that is lost is replaced by its newest readable version from an earlier commit, or else left out.  The result
 * is a commit without parents.  It is for a single node only: a merge would take what is left out for deleted.  Blocks
 * for long. */
#ifndef MAILBOX_SALVAGE_H
#define MAILBOX_SALVAGE_H

#include "objstore/objstore.h"

enum salvage_loss {
	SALVAGE_REVERTED, /* an earlier version takes its place */
	SALVAGE_DROPPED,
};

struct salvage {
	struct objstore *store;
	struct change *change; /* gets the new objects, but no ref */
	/* Is told each loss; `path` consists of the names of tree entries, and is empty for the whole state. */
	void (*tell)(void *ctx, enum salvage_loss loss, struct view path);
	void *ctx;
};

/* Both return the new commit; zeros if no state at all can be read.  The account still needs home_renew: its UIDs may
 * have gone back. */
struct oid salvage_directory(const struct salvage *s);
struct oid salvage_account(const struct salvage *s, struct view user);

#endif
