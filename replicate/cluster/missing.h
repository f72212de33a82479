/* replicate/cluster/missing.h - the record of mail that no node has: the file DATA/missing.
 *
 * node/jobs/missing_watch.h writes it.  `status`, `fsck` and purges read it, also after a restart and on a stopped
 * node.  It exists only while mail is missing, and has a line for each such account:
 *
 *     MESSAGES[!] IDS USER
 *
 * IDS are the objects that no node has, 40 digits each, without separators.  The "!" says that every member that may
 * have the user was asked, laptops too.  The record may be some seconds old, so an object counts only while it is
 * absent and its account is incomplete. */
#ifndef REPLICATE_CLUSTER_MISSING_H
#define REPLICATE_CLUSTER_MISSING_H

#include "mailbox/directory.h"
#include "mailbox/unreadable.h"
#include "objstore/oid_set.h"

struct node_host;

/* Who has denied having the objects. */
enum missing_deniers {
	DENIED_BY_SERVERS, /* a laptop that was offline may have them */
	DENIED_BY_ALL,
};

struct missing_account {
	struct view user;
	uint64_t messages;
	enum missing_deniers deniers;
	struct view ids; /* for missing_next_id */
};

/* Initializes `out` to the record.  It is empty if there is none, or if it cannot be read: the next round of the watch
 * replaces it.  Blocks. */
void missing_read(const char *data, struct buf *out);
/* Replaces the record, or removes it if `text` is empty.  Blocks.  Fails as datafile_replace. */
enum fail missing_write(const char *data, struct view text, struct failure *why);

/* Appends an account's line, unless the list is empty. */
void missing_put(struct buf *text, struct view user, const struct unreadable_list *missing,
		 enum missing_deniers deniers);
/* These cut an item off the front.  False: none is left, or it is malformed. */
bool missing_next(struct view *text, struct missing_account *out);
bool missing_next_id(struct view *ids, struct oid *out);

/* Adds to `out` the user's objects that all members have denied, according to the node's record.  Blocks. */
void missing_collect(const struct node_host *host, struct view user, struct oid_set *out);
/* True if the account still lacks one of these objects.  Blocks. */
bool missing_is_current(struct objstore *s, const struct missing_account *a);
/* True if a member other than `me` may have mail of this user. */
bool missing_has_source(const struct directory *d, const struct node_id *me, struct view user);

#endif
