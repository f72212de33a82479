/* mailbox/purges.h - messages to erase on every node that holds the account: the account's table `.purged`.
 *
 * OP_PURGE removes the messages from the mailboxes and lists them here.  Each node, including one that reconnects
 * later, then erases them from its store and acknowledges with OP_PURGED.  The record is removed once all nodes have
 * done so.
 *
 * A node that is restored from an older image has the messages again, and no record tells it so.  So the account keeps
 * two things for good.  The table `.erased` has the ids of the messages of each completed purge, so that a merge takes
 * none of them from a state that is older.  The *purge level* says which purge was the newest to be completed, so that
 * nodes know when to erase their history again.
 *
 * Nothing here blocks. */
#ifndef MAILBOX_PURGES_H
#define MAILBOX_PURGES_H

#include "mailbox/nodes.h"
#include "mailbox/table.h"

#define PURGES_TABLE     VIEW(".purged")
#define ERASED_TABLE     VIEW(".erased")
#define PURGE_LEVEL_KEY  VIEW("purged") /* the setting; its value is `CLOCK LANE TIME` */
#define PURGE_PIECES_MAX 2048u          /* listed in a record; ours: they fit beside PURGE_MAX messages */

/* True if the account has purge records. */
bool home_has_purges(const struct home *h);

struct purge {
	struct view name;    /* of the record */
	struct stamp origin; /* the change that began the purge */
	int64_t created;     /* seconds since 1970 */
	struct oid *blobs;   /* of the messages */
	unsigned n_blobs;    /* 0: all of the account's mail */
	/* The trees and pieces that they are stored in, on any node (parts.h).  Other mail may share these. */
	struct oid *pieces;
	unsigned n_pieces;
	bool unlisted; /* there are more, so all of the account's garbage must be erased */
};

/* Parses a record of either table.  The ids are allocated in `arena`; the name is borrowed from the record. */
void purge_read(const struct record *r, struct arena *arena, struct purge *out);
bool purge_is_done_by(const struct record *r, const struct node_id *node);
bool purge_lists_piece(const struct record *r, const struct oid *id);

/* Returns the record of a new purge.  `blobs` must be sorted. */
struct record *purge_record(struct view name, int64_t created, const struct oid *blobs, unsigned n, struct stamp stamp);
/* Returns the record with these pieces too, or with `unlisted` if they are too many; NULL if that changes nothing. */
struct record *purge_with_pieces(const struct record *r, const struct oid *pieces, unsigned n, bool unlisted,
				 struct stamp stamp);

/* Returns the op that adds a completed purge of some messages to ERASED_TABLE. */
struct op *purge_erased_op(const struct purge *p);

struct purge_level {
	struct stamp origin; /* of the purge's record; zeros: there is no level */
	int64_t created;     /* seconds since 1970 */
};

struct purge_level home_purge_level(const struct home *h);
/* Returns the op that sets it. */
struct op *purge_level_op(struct purge_level level);
/* True if `old` is from before a purge that `h` knows to be completed, so that it may have the purged mail. */
bool home_predates_purge(const struct home *old, const struct home *h);

#endif
