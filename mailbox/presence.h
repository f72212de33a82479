/* mailbox/presence.h - whether this node has the bytes of a message (docs/internals/replication.md,
 * "Releasing a copy").
 *
 * A state may arrive before its bodies, and a disk or a bucket may lose them, so an entry in a mailbox is not a copy of
 * the message.  Everything that counts, skips or releases a copy asks here.  Sealed messages need no key.  All calls
 * block on disk. */
#ifndef MAILBOX_PRESENCE_H
#define MAILBOX_PRESENCE_H

#include "mailbox/mailbox.h"

/* From best to worst.  A message in parts has the answer of its worst piece. */
enum presence {
	PRESENCE_HERE,     /* durable in the journal, a pack or the bucket, and not known to be damaged */
	PRESENCE_PROMISED, /* absent, and expected from a peer, which only that peer can confirm */
	PRESENCE_MISSING,  /* damaged, or absent without a promise */
};

struct presence_probe {
	struct objstore *store;
	bool is_partial; /* the account is under OBJSTORE_PARTIAL: absent bodies are promised, as on a thin node */
	/* Optional.  Called for each object that is not here: the blob, a piece, or the tree of pieces. */
	void (*lacks)(void *ctx, const struct oid *id, enum object_type type, enum presence presence);
	void *ctx;
};

/* Returns what the store knows of the message, without reading its bytes or using the network.  Of `m`, only `blob`
 * and `parts` are used. */
enum presence presence_of(const struct presence_probe *p, const struct message *m);

/* The same, but PRESENCE_HERE means that every byte was read and hashed just now, also from the bucket.  The store
 * records the damage that is met.  FAIL_LATER: the bucket is unavailable, so there is no answer. */
enum fail presence_verify(const struct presence_probe *p, const struct message *m, enum presence *out,
			  struct failure *why);

#endif
