/* queue/outbound/burst_index.h - finds a message by its Message-ID or its blob among many that a mailbox got within
 * minutes, as from a mail merge.  Each is read once, although all of them are searched for.  The index is in memory,
 * and has the mailboxes that were searched last.  Internal to queue/outbound/.  Thread-safe. */
#ifndef QUEUE_OUTBOUND_BURST_INDEX_H
#define QUEUE_OUTBOUND_BURST_INDEX_H

#include "mailbox/mailbox.h"

struct burst_index;
struct burst_index *burst_index_create(void);
void burst_index_destroy(struct burst_index **index);

struct burst_query {
	struct view user;
	struct mailbox *mailbox;
	struct source *source;
	uint32_t first_uid, end_uid; /* the range to search; it excludes `end_uid` */
	struct oid wanted[2];        /* each a blob, or the hash of a Message-ID; or none */
	/* Gives the hash of the Message-ID, or none.  False: the message cannot be read now.  NULL for blobs. */
	bool (*read_id)(void *ctx, const struct message *msg, struct oid *hash);
	/* Decides on a candidate, which may also lie before the range. */
	bool (*matches)(void *ctx, const struct message *msg);
	void *ctx;
};

/* True if a message matches.  A damaged part of the mailbox has none.  Blocks. */
bool burst_index_find(struct burst_index *index, const struct burst_query *q);

#endif
